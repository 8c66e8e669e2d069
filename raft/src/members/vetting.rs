//! Tells a member from a copy of its disk, before either side of a connection records the other.
//!
//! A copy has the cluster's secret and the member's disk id, so its handshake proves nothing. Only the address differs. The rule is: **a
//! member is the process that answers at the member's address.** A *start* is one run of a node, identified by its disk, its incarnation
//! and a nonce. Before a node admits a start of a peer, it makes an *inquiry*: it dials the peer's address, with a handshake that records
//! no start on either side. This has two results:
//!
//! * The node learns which start runs there. A caller with another start is a copy, and is refused for good.
//! * The peer says what it knows of this node's own disk. An older copy stops at that point, so no peer records it, and the real disk can
//!   return.
//!
//! **If nothing answers at the address**, the caller may be a copy, or a member that has moved or joined while this node was away. A node
//! with a working leader knows every member's address, so it refuses the caller until the address answers. A node without one admits the
//! caller, whose vote or log it may need. So does a node that cannot resolve the address.
//!
//! **A caller may claim that this node's disk is an older copy.** This node then makes an inquiry too, and stops only if the member at the
//! caller's address says the same. If nothing answers there, it raises an alarm. If it knows no address of the caller, it stops: old images
//! do not know the members that joined after they were made.
//!
//! Limits:
//!
//! * If a copy starts while no member that has seen a later start is up, it is accepted as the real disk. The original is refused from then
//!   on, until `holdfast readmit` overrules that.
//! * A copy on a new address whose configuration names the real peers cannot be told from a member that moves, unless the original answers.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::{Instant, timeout};

use super::dial::Dialer;
use super::handshake::HandshakeError;
use super::hello::{Purpose, Refusal, SeenStart};
use crate::planted::{self, Planted};
use crate::wire::{self, Confirmed, WireError};
use crate::{Timing, limits};

/// What this node has found out by its *inquiries*: calls to a member's address that verify that a peer is the member, and not a copy of
/// its disk.
#[derive(Debug)]
pub(crate) struct Vetting {
    /// The term and the log index that this node's disk held at startup, to compare with what peers remember of it. `None` if this node is
    /// exempt from that check.
    own_disk: Option<Confirmed>,
    /// How long after its last contact with a working leader this node still relies on the addresses that it knows.
    informed_for: Duration,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    /// For each peer, the start (one run of the node) that is verified not to be a copy, and so needs no further check.
    passed: BTreeMap<u64, SeenStart>,
    /// The last contact with a leader that a majority follows, or the start of this node.
    leader_at: Instant,
    /// When this node last checked a caller's claim that this node's disk is an older copy.
    claim_at: Option<Instant>,
    /// The last caller that claimed that this node's disk is an older copy but did not answer at its own address, and when that happened.
    unchecked: Option<(u64, Instant)>,
}

/// Which process answers at a caller's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Answer {
    Caller,
    /// Another process that runs on the same disk id, so the caller is a copy.
    OtherStart,
    Nobody,
    /// This node has never been able to resolve the host name.
    Unresolved,
}

impl Vetting {
    pub(crate) fn new(own_disk: Option<Confirmed>, timing: Timing) -> Self {
        let state = State { passed: BTreeMap::new(), leader_at: Instant::now(), claim_at: None, unchecked: None };
        Self { own_disk, informed_for: timing.lasting(), state: Mutex::new(state) }
    }

    /// Records a contact with a leader that a majority follows.
    pub(crate) fn saw_leader(&self, at: Instant) {
        let mut state = self.lock();
        state.leader_at = state.leader_at.max(at);
    }

    /// Whether this node must stop if a peer remembers a higher term or log index of its disk than the disk has.
    pub(crate) fn checks_own_disk(&self) -> bool {
        self.own_disk.is_some()
    }

    /// The start (one run of the node) of `peer` that has passed the check for copies, and that this node may therefore admit.
    pub(super) fn passed(&self, peer: u64) -> Option<SeenStart> {
        self.lock().passed.get(&peer).copied()
    }

    pub(super) fn pass(&self, peer: u64, start: SeenStart) {
        self.lock().passed.insert(peer, start);
    }

    /// The alarm text for operators if a caller recently claimed that this node's disk is an older copy, and the claim could not be
    /// checked.
    pub(crate) fn alarm(&self) -> Option<String> {
        let (caller, _) = self.lock().unchecked.filter(|(_, at)| at.elapsed() < Duration::from_millis(limits::CLAIM_ALARM_MS))?;
        Some(format!(
            "a caller that claims to be node {caller} refuses this node's data directory, but does not answer at the address of node {caller}: \
             if it is a copy, stop it; if it is the real node {caller}, stop this node, which runs on an older copy"
        ))
    }

    /// The reason to stop if this node's disk had a lower term or log index at startup than `peer` remembers. Applies only to the first
    /// contact, because afterwards the peer also remembers what this node has written since startup.
    fn own_lack(&self, peer: u64, remembered: Confirmed) -> Option<String> {
        self.own_disk.filter(|_| self.passed(peer).is_none())?.lack(remembered)
    }

    fn is_informed(&self) -> bool {
        self.lock().leader_at.elapsed() < self.informed_for
    }

    /// Limits how often this node calls back to check a claim that its disk is an older copy. Two nodes that refuse each other would
    /// otherwise call each other back without a pause.
    fn may_check_claim(&self) -> bool {
        let mut state = self.lock();
        state.claim_at.take_if(|at| at.elapsed() >= Duration::from_millis(limits::CLAIM_CHECK_EVERY_MS));
        let is_due = state.claim_at.is_none();
        state.claim_at.get_or_insert_with(Instant::now);
        is_due
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Dialer {
    /// Makes an inquiry: dials the address of `to` to learn which start (one run of a node) answers there, and returns that start. Stops
    /// this node if the peer finds that this node's disk is an older copy, or refuses the disk for another reason.
    pub(crate) async fn inquire(&self, to: u64, fallback: &str) -> Result<SeenStart, HandshakeError> {
        let (mut connection, peer) = self.for_probes().dial_once(to, fallback, Purpose::Inquiry).await?;
        let vetting = &self.gate.vetting;
        if vetting.passed(to).is_none() && !planted::is(Planted::RecordBeforeAsking) {
            match wire::ping(&mut connection, 0).await {
                Ok(pong) => {
                    if let Some(reason) = vetting.own_lack(to, pong.yours) {
                        self.gate.stop(to, &reason);
                        return Err(HandshakeError::Refused(Refusal::OlderCopy));
                    }
                }
                Err(WireError::Io(error)) if error.kind() == ErrorKind::TimedOut => return Err(WireError::Io(error).into()),
                // A starting peer remembers nothing, and closes the connection instead of responding.
                Err(_) => {}
            }
        }
        vetting.pass(to, peer.start);
        Ok(peer.start)
    }

    async fn call_back(&self, caller: u64, start: SeenStart) -> Answer {
        let inquiry = timeout(Duration::from_millis(limits::CALL_BACK_MS), Box::pin(self.inquire(caller, "")));
        match inquiry.await {
            Ok(Ok(found)) if found == start => Answer::Caller,
            Ok(Ok(found)) if found.disk == start.disk => Answer::OtherStart,
            Ok(Err(HandshakeError::Wire(WireError::Io(error)))) if error.kind() == ErrorKind::NotFound => Answer::Unresolved,
            _ => Answer::Nobody,
        }
    }

    /// Verifies that a caller is not a copy of a member, by calling back at the member's address. Returns the refusal if the check fails.
    /// `is_recorded` says whether this node has admitted the caller's `start` before, perhaps before its own restart.
    pub(super) async fn vet(&self, caller: u64, start: SeenStart, is_recorded: bool) -> Option<Refusal> {
        let vetting = &self.gate.vetting;
        if vetting.passed(caller) == Some(start) {
            return None;
        }
        let answer = if planted::is(Planted::AdmitAnyCaller) { Answer::Unresolved } else { self.call_back(caller, start).await };
        match answer {
            _ if self.gate.is_stopped() => Some(Refusal::NotReady),
            Answer::Caller => None,
            Answer::OtherStart => Some(Refusal::OlderCopy),
            Answer::Nobody if !is_recorded && vetting.is_informed() => Some(Refusal::WrongNode),
            Answer::Nobody | Answer::Unresolved => {
                vetting.pass(caller, start);
                None
            }
        }
    }

    /// Refuses a member's request for a new address while another process with the same disk id answers at its old address. The caller is
    /// then a copy.
    pub(super) async fn vet_move(&self, caller: u64, start: SeenStart) -> Option<Refusal> {
        let is_copy = !planted::is(Planted::AdmitAnyCaller) && self.call_back(caller, start).await == Answer::OtherStart;
        is_copy.then_some(Refusal::OlderCopy)
    }

    /// Verifies a caller's refusal of this node's disk with an inquiry at the caller's address. The inquiry stops this node if the member
    /// there refuses the disk too. Returns true if the caller must be believed unchecked, because no address of it is known.
    pub(super) async fn check_claim(&self, caller: u64, start: SeenStart) -> bool {
        if self.addresses(caller, "").is_empty() || planted::is(Planted::ObeyAnyCaller) {
            return true;
        }
        let vetting = &self.gate.vetting;
        if vetting.may_check_claim() && matches!(self.call_back(caller, start).await, Answer::Nobody | Answer::Unresolved) {
            vetting.lock().unchecked = Some((caller, Instant::now()));
        }
        false
    }
}
