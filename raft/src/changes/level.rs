//! The leader raises the cluster's [`Level`] by itself: in a new cluster, on the data of an older release, and at the end of an upgrade.
//!
//! Each member *offers* a level: the newest that its build knows, or [`Level::PREVIOUS`] while its configuration holds the upgrade back.
//!
//! * **From the previous release's level**, every member must offer the new one. A silent member may still run the previous release, or may
//!   be the one that holds the upgrade, and a raise cannot be taken back.
//! * **Below that level** nothing is served, and the leader logs nothing else. A majority must do, because a disk may be lost for good. So
//!   the leader skips a member that stays silent. If that member returns with an older build, its peers refuse it until it is upgraded.
//!
//! The last member that holds the upgrade cannot be removed or replaced while it answers, because that would raise the level unasked.
//!
//! Every step is decided from the state alone, so the next leader completes what a dead one has begun.

use std::time::Duration;

use futures_util::future::join_all;
use holdfast_inventory::{
    Bootstrap, Command, DiskId, FirstMember, Inventory, Level, MemberCommand, NodeId, Params, Secret, Standing, Who, codec,
};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::node::weak_node::WeakNode;
use crate::system::chance;
use crate::wire::{CallBody, MemberAnswer, MemberReply, MemberRequest};
use crate::{LeaderView, MemberError, ProposeError, RaftNode, limits};

/// The author of a raise in the audit log.
const AUTHOR: &str = "upgrade";

/// Runs until the cluster has the level that this node offers. `params` are those of a new cluster. The task holds only a weak handle to the
/// node while it waits, so that a dropped node can stop.
pub(crate) async fn run(node: WeakNode, mut leader: watch::Receiver<LeaderView>, params: Params) {
    let mut leads_since = None;
    loop {
        let is_self = leader.borrow_and_update().is_self;
        let Some(node) = node.upgrade() else { return };
        if node.read(Inventory::level) >= node.0.offered {
            return;
        }
        if is_self {
            let led = leads_since.get_or_insert_with(Instant::now).elapsed();
            if let Err(error) = node.raise_level(&params, led).await {
                tracing::debug!(%error, "cannot raise the level yet");
            }
            let pause = if node.may_serve() { limits::OFFERS_EVERY_MS } else { limits::FIRST_COMMAND_RETRY_MS };
            drop(node);
            sleep(Duration::from_millis(pause)).await;
        } else {
            leads_since = None;
            drop(node);
            if leader.changed().await.is_err() {
                return;
            }
        }
    }
}

/// The level to which a cluster at `level` rises now, if any. An offer is `None` if the member is silent. `led` is how long this node has
/// been the leader.
fn next_level(level: Level, offers: &[Option<Level>], led: Duration) -> Option<Level> {
    let lowest = offers.iter().flatten().copied().min()?;
    let skips_silent = level < Level::PREVIOUS && led >= Duration::from_millis(limits::PASSED_OVER_MS);
    let is_decided = lowest == Level::PREVIOUS || skips_silent || !offers.contains(&None);
    (is_decided && lowest > level).then_some(lowest)
}

impl RaftNode {
    /// Whether the cluster has reached the lowest level at which a node serves. Takes no lock of the state.
    pub fn may_serve(&self) -> bool {
        self.0.dialer.gate.levels().used() >= Level::PREVIOUS
    }

    /// Refuses a command that begins to take away the last member that holds the upgrade.
    pub(super) async fn keep_hold(&self, command: &MemberCommand) -> Result<(), MemberError> {
        let records = self.current_records();
        let leaving = match command {
            MemberCommand::Remove { node } => Some(*node),
            MemberCommand::Admit(new) if records.get(new.node).is_none() => new.replaces,
            _ => None,
        };
        let stays = |node: &NodeId| matches!(records.standing(*node), Some(Standing::Joining | Standing::Member));
        let Some(node) = leaving.filter(stays) else { return Ok(()) };
        // The previous release offers its level too, but it has no key that asks for that.
        let may_hold = node == self.0.own || self.0.dialer.known_level(node.0) == Some(Level::NEWEST);
        if self.read(Inventory::level) > Level::PREVIOUS || !may_hold || !self.offers_previous(node).await {
            return Ok(());
        }
        let others: Vec<NodeId> = records.iter().map(|record| record.node).filter(|other| *other != node && stays(other)).collect();
        let is_still_held = join_all(others.into_iter().map(|other| self.offers_previous(other))).await.contains(&true);
        if is_still_held { Ok(()) } else { Err(MemberError::LastHolder { node }) }
    }

    async fn offers_previous(&self, member: NodeId) -> bool {
        let offer = if member == self.0.own { Some(self.0.offered) } else { self.offer_of(member.0).await };
        offer == Some(Level::PREVIOUS)
    }

    async fn raise_level(&self, params: &Params, led: Duration) -> Result<(), ProposeError> {
        let others = join_all(self.0.dialer.others().into_iter().map(|member| self.offer_of(member))).await;
        let offers = [vec![Some(self.0.offered)], others].concat();
        // An earlier leader may have logged the raise, so the decision is repeated on all that is committed.
        let next = || next_level(self.read(Inventory::level), &offers, led);
        if next().is_none() || !self.has_caught_up().await {
            return Ok(());
        }
        let Some(to) = next() else { return Ok(()) };
        if offers.contains(&None) {
            tracing::warn!(%to, "the level rises although a member does not answer: start it with the build that the others run");
        }
        if !self.read(Inventory::is_bootstrapped) {
            return self.found(params, to).await;
        }
        if self.read(Inventory::level) < Level::PREVIOUS {
            self.raise_older_data().await?;
        }
        if to > Level::PREVIOUS {
            self.write(&codec::encode(&Command::RaiseLevel { to }.by(Some(Who::new(AUTHOR)))), None).await?;
            tracing::info!(level = %to, "the upgrade is finished: the level is raised, and the previous release cannot be put back");
        }
        Ok(())
    }

    async fn found(&self, params: &Params, to: Level) -> Result<(), ProposeError> {
        let bootstrap = Command::Bootstrap(Bootstrap { params: params.clone(), secret: Secret(chance::random()) });
        self.write(&codec::encode(&bootstrap), None).await?;
        self.write(&codec::encode(&Command::RaiseWithMembers { to, records: self.first_members() }), None).await?;
        tracing::info!(level = %to, "the cluster is founded");
        Ok(())
    }

    /// Raises the state of an older release to [`Level::PREVIOUS`]. The entry has the stamp of the state's last one. With today's stamp it
    /// would first expire the holds by the old rules. Instead, the next entry sees the stop as an outage, which keeps them.
    async fn raise_older_data(&self) -> Result<(), ProposeError> {
        // The next entry must follow at once, so wait for cluster time.
        self.0.stamps.stamp().ok_or_else(|| self.not_yet())?;
        let (from, clock) = self.read(|state| (state.level(), state.clock()));
        // The age of a backup is no outage. A restored state is known by having no session, not even a closed one.
        let has_served = self.read(|state| state.members().iter().any(|node| state.session_of(*node).is_some()));
        let raise = Command::RaiseWithMembers { to: Level::PREVIOUS, records: self.first_members() };
        self.write(&codec::encode(&raise), has_served.then_some(clock)).await?;
        tracing::info!(%from, level = %Level::PREVIOUS, "the level of an older release's data is raised");
        Ok(())
    }

    /// `None` if the member does not answer.
    async fn offer_of(&self, member: u64) -> Option<Level> {
        let known = self.0.dialer.known_level(member)?;
        if known < Level::NEWEST {
            // The previous release cannot decode the request.
            return Some(known);
        }
        let asked = self.0.calls.call(member, CallBody::Members(MemberRequest::Level), Duration::from_millis(limits::RECORDS_CALL_MS));
        match codec::decode::<MemberAnswer>(&asked.await.ok()??) {
            Ok(Ok(MemberReply::Offers(level))) => Some(level),
            _ => None,
        }
    }

    /// The member records of a state that has none, one for each member of Raft's membership. The weights come from this leader's
    /// configuration, because such a cluster has distributed its stock by those.
    pub(super) fn first_members(&self) -> Vec<FirstMember> {
        let weight = |node: &NodeId, founded: u32| self.0.configured.get(node).map_or(founded, |member| member.weight);
        let members = self.status().members;
        let record = members.iter().map(|(node, member)| FirstMember {
            node: *node,
            disk: DiskId(member.node.disk),
            weight: weight(node, member.node.weight),
            votes: member.voter,
        });
        record.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEW: Option<Level> = Some(Level::NEWEST);
    const HELD: Option<Level> = Some(Level::PREVIOUS);
    const LONG: Duration = Duration::from_millis(limits::PASSED_OVER_MS);

    #[test]
    fn an_upgrade_waits_for_every_member_however_long_it_is_silent() {
        assert_eq!(next_level(Level::PREVIOUS, &[NEW, NEW, NEW], Duration::ZERO), NEW);
        assert_eq!(next_level(Level::PREVIOUS, &[NEW, HELD, NEW], LONG), None);
        assert_eq!(next_level(Level::PREVIOUS, &[NEW, None, NEW], LONG * 1_000), None);
        assert_eq!(next_level(Level::NEWEST, &[NEW, HELD, NEW], LONG), None);
    }

    #[test]
    fn a_cluster_that_cannot_serve_awaits_a_silent_member_for_a_time_and_only_if_it_matters() {
        for level in (0..Level::PREVIOUS.0).map(Level) {
            assert_eq!(next_level(level, &[NEW, NEW, NEW], Duration::ZERO), NEW);
            assert_eq!(next_level(level, &[NEW, None, NEW], LONG / 2), None);
            assert_eq!(next_level(level, &[NEW, None, NEW], LONG), NEW);
            assert_eq!(next_level(level, &[NEW, None, HELD], Duration::ZERO), HELD);
        }
    }
}
