//! The facts that each node reports about its configuration and its machine. The commands `status` and `doctor` evaluate them; nothing here
//! raises an alarm.

use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_api::{MemberLag, NodeFacts, RoundTrip, Time};
use holdfast_inventory::{Level, NodeId};
use holdfast_node_http::Gate;
use holdfast_node_http::port::SentFacts;
use holdfast_node_process::locks::{locked, read};
use holdfast_raft::RaftNode;
use tokio::time::timeout;

use super::message::{Message, Reply};
use super::{Runtime, Serving, limits};
use crate::disk_space::free_bytes;
use crate::free_memory;
use crate::memory_room::MemoryRoom;

impl Runtime {
    /// Gives the runtime the HTTP gate, which knows the access mode that this node enforces. Only the first call has an effect.
    pub(crate) fn report_access_of(&self, gate: &Arc<Gate<Serving>>) {
        self.gate.get_or_init(|| Arc::downgrade(gate));
    }

    /// The facts (configuration and machine) of each member that answers `within` the given time.
    pub(crate) async fn facts(&self, raft: &RaftNode, within: Duration) -> Vec<(NodeId, NodeFacts)> {
        let mut members = read(raft.inventory()).members().to_vec();
        members.retain(|node| *node != self.config.node);
        members.push(self.config.node);
        let ask = async |node| Some((node, timeout(within, self.facts_of(raft, node, within)).await.ok()??));
        join_all(members.into_iter().map(ask)).await.into_iter().flatten().collect()
    }

    async fn facts_of(&self, raft: &RaftNode, node: NodeId, within: Duration) -> Option<NodeFacts> {
        if node == self.config.node {
            return self.own_facts(raft).await;
        }
        let Ok(Reply::Facts(facts)) = self.ask_node(raft, node, &Message::Facts, within).await else { return None };
        facts.read()
    }

    /// A sentence for each replaced key that is still in use here, and that has ended or has not.
    pub(super) fn replaced_keys(&self, has_ended: bool) -> Vec<String> {
        let keys = self.gate.get().and_then(Weak::upgrade).map_or_default(|gate| gate.replaced_keys());
        keys.iter().filter(|key| key.has_ended == has_ended).map(ToString::to_string).collect()
    }

    /// The answer to [`Message::Facts`].
    pub(super) async fn sent_facts(&self, raft: &RaftNode) -> Reply {
        let facts = self.own_facts(raft).await;
        facts.map_or_else(|| Reply::Refused("the node is starting or stopping".into()), |facts| Reply::Facts(SentFacts::new(&facts)))
    }

    /// This node's own facts. `None` while the HTTP gate does not exist.
    async fn own_facts(&self, raft: &RaftNode) -> Option<NodeFacts> {
        let mut facts = NodeFacts::default();
        (facts.access, facts.shop_keys_idle_ms) =
            self.gate.get()?.upgrade().map(|gate| (gate.enforced_mode(), Some(gate.shop_keys_idle_ms())))?;
        // Skipped in a simulation, whose result must not depend on the real machine.
        if !cfg!(feature = "simulation") {
            let data = self.config.data.clone();
            let measure = move || (free_bytes(&data), free_memory::bytes());
            (facts.disk_free_bytes, facts.memory_free_bytes) = holdfast_raft::blocking(measure).await.ok()?;
        }
        facts.disk_reserve_bytes = self.space_view().reserve_bytes;
        facts.memory_room_orders = locked(&self.memory).room.map(MemoryRoom::further_orders);
        facts.lasting_refusals = self.metrics.lasting_refusals();
        facts.warnings = self.replaced_keys(false);
        if let Some(tls) = self.metrics.listeners.tls() {
            (facts.certificate_ends_at, facts.tls_files_unusable) = (Some(tls.expires), tls.has_unusable_files);
            facts.certificate_alarm_at = Some(tls.alarm_at);
        }
        (facts.tls_only, facts.election_timeout_ms) = (self.config.tls_only, self.config.election_timeout.0);
        facts.backup_growth_bytes = self.shared_disk.growth_bytes();
        (facts.newest_level, facts.holds_upgrade) = (Level::NEWEST.0, self.config.hold_upgrade);
        add_consensus(&mut facts, raft);
        facts.is_journaled = raft.orders().is_journaled();
        let clean = raft.cleanliness();
        let state = read(raft.inventory());
        // A later erasure would be the last one, and an earlier one would be due for longer.
        facts.is_scrubbing_drop = state.history_begin().is_some_and(|begin| {
            state.last_erasure().is_some_and(|last| last.stamp == begin.dropped_at)
                && [clean.log, clean.orders].iter().filter_map(|part| part.due_since).min() == Some(begin.dropped_at)
                && state.clock() - begin.dropped_at < limits::DROP_SCRUBBED_WITHIN
        });
        let records = state.gauges();
        (facts.remembered_orders, facts.max_orders) = (records.keys + records.keyless_orders, state.params().max_orders);
        facts.last_backup_at = state.last_backup().map(|backup| Time(backup.stamp.0));
        facts.differing_settings = self.differing_settings(&state).iter().map(|differing| differing.key.to_owned()).collect();
        Some(facts)
    }
}

fn add_consensus(facts: &mut NodeFacts, raft: &RaftNode) {
    let (links, clean) = (raft.links(), raft.cleanliness());
    let micros = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
    (facts.has_cluster_secret, facts.peers_encrypted) = (links.is_encrypted, links.is_encrypted);
    (facts.accepts_other_secret, facts.sync_us) = (links.accepts_other_secret, links.sync.map(micros));
    facts.round_trips = links.round_trips.iter().map(|(node, time)| RoundTrip::new(node.0, micros(*time))).collect();
    facts.lags = raft.status().members.iter().filter_map(|(node, member)| Some(MemberLag::new(node.0, member.lag_ms?))).collect();
    (facts.log_unscrubbed, facts.orders_unscrubbed) = (clean.log.due_since.is_some(), clean.orders.due_since.is_some());
}
