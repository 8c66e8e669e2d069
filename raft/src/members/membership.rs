//! The membership of Raft, with what the leader knows about each member.

use std::collections::BTreeMap;

use holdfast_inventory::{LogIndex, Millis, NodeId};
use openraft::{Instant, RaftMetrics};

use crate::MemberStatus;
use crate::adapter::types::{TypeConfig, log_index};
use crate::health::entry_ages::EntryAges;

/// The members, each with what the leader knows about it. `tenure` is how long the leader has led.
pub(crate) fn status(metrics: &RaftMetrics<TypeConfig>, ages: &EntryAges, tenure: Millis) -> BTreeMap<NodeId, MemberStatus> {
    let membership = metrics.membership_config.membership();
    let voters: Vec<u64> = membership.voter_ids().collect();
    let one = |(id, node): (&u64, &crate::PeerNode)| {
        let replication = metrics.replication.as_ref().and_then(|members| members.get(id));
        // Holdfast counts entries from 1, so `LogIndex(0)` means that the member has acknowledged no entry.
        let matched = replication.map(|at| at.as_ref().map_or(LogIndex(0), log_index));
        let last = metrics.last_log_index.map_or(0, |index| index + 1);
        let responded = metrics.heartbeat.as_ref().and_then(|members| members.get(id)).and_then(Option::as_ref);
        let lag_ms = |matched: LogIndex| match matched.0 {
            // The member has acknowledged nothing to this leader, so it lags at least since the start of the leader's term.
            0 => tenure.0,
            // openraft counts entries from 0, so `next` is openraft's index of the first entry that the member lacks. The lag is the age of
            // that entry.
            next if next < last => u64::try_from(ages.age(next).as_millis()).unwrap_or(u64::MAX),
            _ => 0,
        };
        let status = MemberStatus {
            node: node.clone(),
            voter: voters.contains(id),
            matched,
            lag: matched.map(|matched| last.saturating_sub(matched.0)),
            lag_ms: matched.map(lag_ms),
            last_heard_ms: responded.map(|at| elapsed_ms(&**at)),
        };
        (NodeId(*id), status)
    };
    membership.nodes().map(one).collect()
}

/// Milliseconds since `at`.
pub(crate) fn elapsed_ms(at: &impl Instant) -> u64 {
    u64::try_from(at.elapsed().as_millis()).unwrap_or(u64::MAX)
}
