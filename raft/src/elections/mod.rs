//! Starts elections, in place of openraft's timer.
//!
//! openraft's timer has one fixed timeout. If it is short, each candidate on a slow disk or network gives up before its votes arrive, and
//! nobody is ever elected. If it is long, every failover is slow. So the module `timer` has two timeouts. A short one detects a dead
//! leader. The other grows with the disk's sync time, and lets an election finish.
//!
//! Every election begins with a pre-vote, which writes nothing. A node refuses pre-votes as long as it would not start an election itself.
//! A node with bad links to a majority waits longer before it starts an election, so that it leads only if no other node can.
//!
//! Timing decides only when somebody is elected. Raft's safety does not depend on it.

mod starvation;
mod timer;
mod why;

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, RaftState, ServerState};
use rand::RngExt;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, sleep_until, timeout};

pub(crate) use self::starvation::Starvation;
use self::timer::{Seen, Timer};
pub(crate) use self::why::Voters;
use crate::adapter::types::TypeConfig;
use crate::health::links::Links;
use crate::health::sync_times::SyncTimes;
use crate::members::{Dialer, membership};
use crate::store::machine::Consensus;
use crate::system::chance;
use crate::{Timing, limits};

/// Runs the election timer, and starts an election whenever it expires. Returns when consensus stops.
pub(crate) async fn run(consensus: Consensus, syncs: SyncTimes, dialer: Dialer, links: Links, starvation: Starvation, timing: Timing) {
    let (mut timer, began) = (Timer::new(timing), Instant::now());
    let draw_jitter = || Duration::from_millis(chance::rng().random_range(0..=timing.election_max_ms.saturating_sub(timing.lease_ms())));
    let (mut jitter, mut planned) = (draw_jitter(), began);
    let mut logged = None;
    while let Some(seen) = look(&consensus, began).await {
        let now = Instant::now();
        timer.note_look(seen, planned, now);
        starvation.note(now.saturating_duration_since(planned));
        let (members, leads, acked) = {
            let metrics = consensus.metrics();
            let metrics = metrics.borrow_watched();
            (Arc::clone(&metrics.membership_config), metrics.state == ServerState::Leader, metrics.last_quorum_acked)
        };
        if let Some(at) = if leads { acked.map(|at| now - at.elapsed()) } else { seen.has_leader.then_some(seen.contact) } {
            dialer.gate.vetting.saw_leader(at);
        }
        let handicap = if links.reach_a_majority(members.membership(), now) { Duration::ZERO } else { timing.lasting() };
        let due = timer.due(seen, syncs.election(), jitter) + handicap;
        if now < due {
            // Sleep in short steps. A late wake-up reveals a pause of this node, and a message from a leader may end a long wait early.
            planned = due.min(now + Duration::from_millis(timing.heartbeat_ms));
            sleep_until(planned).await;
            continue;
        }
        if members.voter_ids().any(|voter| voter == dialer.gate.node())
            && logged.replace(seen.contact).is_none_or(|at| at + timing.lease() <= seen.contact)
        {
            tracing::info!(term = seen.term, silent_ms = (now - seen.contact).as_millis(), "no leader answers: asking for votes");
        }
        let refused = dialer.contacts().next_refusal();
        if consensus.trigger().elect(true).await.is_err() {
            return;
        }
        // A new pre-vote discards the votes that were granted so far, so wait for late responses. If a peer refuses, retry soon: it may
        // refuse only because the old leader's lease has not quite expired there.
        if timeout(2 * timing.lease(), refused).await.is_ok() {
            let pause = chance::rng().random_range(limits::PRE_VOTE_PAUSE_MS..=2 * limits::PRE_VOTE_PAUSE_MS);
            sleep(Duration::from_millis(pause)).await;
        }
        (jitter, planned) = (draw_jitter(), Instant::now());
    }
}

/// Runs `read` on the state of openraft's core task, queued with that task's other work. openraft's metrics would not do, because they are
/// stale while it syncs a vote. Returns `None` if consensus has stopped.
///
/// openraft's `with_raft_state` does the same, but logs an error if the caller has stopped waiting.
pub(crate) async fn read_core<T: Send + 'static>(
    consensus: &Consensus,
    read: impl FnOnce(&RaftState<TypeConfig>) -> T + Send + 'static,
) -> Option<T> {
    let (result, received) = oneshot::channel();
    consensus.external_request(move |state| drop(result.send(read(state)))).await.ok()?;
    received.await.ok()
}

async fn look(consensus: &Consensus, began: Instant) -> Option<Seen> {
    let seen = read_core(consensus, move |state| {
        let (vote, now) = (state.vote_ref(), Instant::now());
        let leads = state.server_state == ServerState::Leader;
        let heard = state.vote_last_modified().map_or(began, |heard| now - heard.elapsed());
        Seen {
            term: vote.leader_id.term,
            has_leader: vote.committed,
            contact: if leads { now } else { heard },
            is_sole_candidate: !leads && state.membership_state.effective().voter_ids().count() == 1,
        }
    });
    seen.await
}

/// Whether this node refuses a pre-vote that openraft would grant.
///
/// openraft refuses pre-votes only during the leader's lease, which is too short in two cases. On a follower, the lease expires while the
/// follower syncs its vote to disk. On the leader, the lease counts from when a heartbeat was sent, so on a slow network it expires between
/// two answers.
pub(crate) fn refuses_pre_votes(consensus: &Consensus, syncs: &SyncTimes, timing: Timing) -> bool {
    let is_electing = syncs.election().is_some_and(|election| election.at.elapsed() < timer::patience(timing, election));
    let acked = consensus.metrics().borrow_watched().last_quorum_acked;
    is_electing || acked.is_some_and(|at| membership::elapsed_ms(&*at) < timing.silence_ms())
}
