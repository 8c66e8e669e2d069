//! Every node's reaction to membership changes: it persists the member records, admits peers by them, detects its own removal, and
//! announces its new addresses.

use std::sync::Arc;
use std::time::Duration;

use holdfast_inventory::{Addresses, MemberCommand, NodeId, RecordChange};
use holdfast_storage::{DataDir, KnownMembers};
use tokio::sync::watch;
use tokio::time::sleep;

use crate::health::alarm::Alarm;
use crate::members::{Dialer, Gate, Known, Purpose, join};
use crate::node::weak_node::WeakNode;
use crate::system::blocking::blocking;
use crate::wire::{JoinRequest, MemberRequest};
use crate::{LeaderView, MemberError, RaftNode, limits};

/// The task that passes changed member records to the `Gate`, which admits peer connections by them, and writes them to the data directory.
pub(crate) struct Keeper {
    pub(crate) data: DataDir,
    pub(crate) gate: Arc<Gate>,
    pub(crate) known: watch::Receiver<Known>,
    /// This node's own addresses, as the other members know them.
    pub(crate) own: watch::Receiver<Addresses>,
    pub(crate) alarm: Alarm,
}

impl Keeper {
    /// Runs until the node stops. The file of members may lag behind the state, which is harmless: it only helps the next start.
    pub(crate) async fn run(mut self) {
        loop {
            let known = self.known.borrow_and_update().clone();
            let own = self.own.borrow_and_update().clone();
            if !known.records.is_empty() {
                self.gate.set_member_records(&known.records);
                let stored = KnownMembers { at: known.at, records: (*known.records).clone(), peers: (*known.peers).clone(), own };
                let data = self.data.clone();
                if let Ok(Err(error)) = blocking(move || data.set_members(&stored)).await {
                    return self.alarm.fault(format!("cannot record the members: {error}"));
                }
            }
            tokio::select! {
                Ok(()) = self.known.changed() => {}
                Ok(()) = self.own.changed() => {}
                else => return,
            }
        }
    }
}

/// Detects that this node was removed from the cluster. A removed member gets no more messages, so a node without a vote or without a
/// leader dials the others periodically. If it was removed, the peer refuses the handshake, and that stops this node.
pub(crate) async fn look_out(dialer: Dialer, own: u64, leader: watch::Receiver<LeaderView>, known: watch::Receiver<Known>) {
    loop {
        sleep(Duration::from_millis(limits::LOOKOUT_MS)).await;
        let records = known.borrow().records.clone();
        let votes = records.membership().votes(NodeId(own));
        if records.is_empty() || (votes && leader.borrow().leader.is_some()) {
            continue;
        }
        for other in dialer.others() {
            if dialer.dial(other, "", Purpose::Inquiry).await.is_ok() {
                break;
            }
        }
    }
}

/// Announces this node's addresses through another member, and retries until they are accepted or refused. This is for a founder that has
/// stored no member records. It may have been down when the cluster got them, and then no leader would find it at a new address.
pub(crate) async fn tell_first_addresses(node: WeakNode, configured: Addresses) {
    loop {
        sleep(Duration::from_millis(limits::LOOKOUT_MS)).await;
        let Some(node) = node.upgrade() else { return };
        if matches!(node.tell_members(&configured).await, Ok(()) | Err(MemberError::Refused(_))) {
            return;
        }
    }
}

/// Tells the cluster the addresses in this node's configuration, if they have changed since its last start.
pub(crate) async fn tell_addresses(node: WeakNode, configured: Addresses, own: watch::Sender<Addresses>) {
    while *own.borrow() != configured {
        let Some(node) = node.upgrade() else { return };
        match node.move_to(&configured).await {
            Ok(()) => {
                tracing::info!("this node has its new addresses in the cluster's records");
                node.0.dialer.set_moving(false);
                own.send_replace(configured.clone());
            }
            Err(MemberError::Refused(refusal)) => {
                tracing::warn!(%refusal, "the other nodes go on to look for this one at its old addresses");
                return;
            }
            Err(_) => {}
        }
        drop(node);
        sleep(Duration::from_millis(limits::RECONCILE_MEMBERSHIP_EVERY_MS)).await;
    }
}

impl RaftNode {
    async fn move_to(&self, addresses: &Addresses) -> Result<(), MemberError> {
        if !self.may_serve() {
            return Err(MemberError::NoLeader);
        }
        // Try through any member first: the leader admits this node's connections only once it knows the new address.
        match self.tell_members(addresses).await {
            Err(MemberError::NoLeader | MemberError::Unknown) => {}
            answer => return answer,
        }
        let command = MemberCommand::Set { node: self.0.own, change: RecordChange::Addresses(addresses.clone()) };
        self.ask_leader(&MemberRequest::Change { command, no_spare: false }, limits::RECORDS_CALL_MS).await.map(drop)
    }

    /// Asks another member to pass this node's `addresses` to the leader.
    async fn tell_members(&self, addresses: &Addresses) -> Result<(), MemberError> {
        let request = JoinRequest::Move(addresses.clone());
        for other in self.0.dialer.others().into_iter().map(NodeId) {
            if let Ok(answer) = join::ask(other, &request, &self.0.dialer).await {
                return answer.map(drop);
            }
        }
        Err(MemberError::NoLeader)
    }
}
