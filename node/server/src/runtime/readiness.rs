//! Whether this node can sell, and if not, why. `/readyz` shows the reason to anybody, so it names no address.

use std::sync::atomic::Ordering;

use holdfast_inventory::MonotonicTime;
use holdfast_node_process::locks::read;
use holdfast_raft::{BadLink, LinkFault, RaftNode};

use super::superseded::why_superseded;
use super::{Runtime, limits};

impl Runtime {
    /// Whether this node can sell, or the reason why not. A bad link is appended to the reason, because it is the likely cause.
    pub(super) fn readiness(&self, raft: &RaftNode) -> Result<(), String> {
        if self.draining.load(Ordering::Acquire) {
            return Err(why_superseded(raft).unwrap_or_else(|| "the node is shutting down".into()));
        }
        if let Some(link) = lossy_link_to_leader(raft) {
            return Err(format!("orders may not reach the leader: {link}"));
        }
        let with_link = |reason: String| match raft.bad_links().first() {
            Some(link) => format!("{reason}; {link}"),
            None => reason,
        };
        self.can_commit(raft).map_err(with_link)?;
        let (state, own) = (read(raft.inventory()), self.config.node);
        if !state.is_bootstrapped() {
            return Err("the cluster is still being set up".into());
        }
        if !raft.may_serve() {
            return Err(self.why_too_old());
        }
        if state.member_records().get(own).is_some_and(|record| record.drained) {
            return Err(format!("an operator has drained this node: `holdfast member resume {own}` lets it sell again"));
        }
        let session = state.session_of(own).is_some_and(|s| s.open && s.incarnation == raft.identity().incarnation);
        if session { Ok(()) } else { Err(with_link("the node has no session yet: it is still catching up with the log".into())) }
    }

    fn can_commit(&self, raft: &RaftNode) -> Result<(), String> {
        if raft.leader().borrow().leader.is_none() {
            return Err(format!("there is no leader: {}", raft.why_no_leader()));
        }
        if self.clock.is_settling() {
            let waits = "it waits for the wall clocks of a majority of the voters, which wait up to two minutes for their time services";
            return Err(format!("this leader has no cluster time yet: {waits}"));
        }
        if !self.has_recent_read_index() {
            let is_behind = self.is_behind.load(Ordering::Acquire);
            let cause = if is_behind { "it is still catching up with the log".into() } else { raft.why_no_leader() };
            return Err(format!("no majority has confirmed this node's state lately: {cause}"));
        }
        let proposed_at = Some(self.proposed_at.load(Ordering::Acquire)).filter(|at| *at != 0);
        match proposed_at.map(|at| self.clock.moment().since(MonotonicTime(at))).filter(|waited| *waited >= limits::UNCOMMITTED_READY_FOR) {
            Some(waited) => Err(format!("none of this node's orders has been committed for {} s", waited.0 / 1_000)),
            None => Ok(()),
        }
    }
}

/// The link to the leader, if it loses large packets. Small messages, such as read indexes and the command that opens a session, get
/// through such a link, but a full batch does not.
pub(super) fn lossy_link_to_leader(raft: &RaftNode) -> Option<BadLink> {
    let leader = raft.leader().borrow().leader?;
    raft.bad_links().into_iter().find(|link| link.node == leader && link.fault == LinkFault::LosesLarge)
}
