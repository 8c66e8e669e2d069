//! The leader's side of a membership change: refuses a change that could not be completed, and otherwise logs the command.

use std::time::Duration;

use holdfast_inventory::membership_reconciler::{MembershipReconciler, Objection};
use holdfast_inventory::{Command, CommandOutcome, MemberCommand, MemberDone, Who, codec};

use tokio::time::{Instant, sleep};

use crate::wire::{HeldHistory, MemberAnswer, MemberReply, MemberRequest};
use crate::{MemberError, ProposeError, RaftNode, RecordList, limits};

impl RaftNode {
    pub(super) async fn lead(&self, request: MemberRequest) -> MemberAnswer {
        let leads = self.0.leader.borrow().is_self;
        match request {
            MemberRequest::History => Ok(MemberReply::History(HeldHistory::of(&self.0.orders))),
            MemberRequest::Level => Ok(MemberReply::Offers(self.0.offered)),
            _ if !leads => Err(MemberError::NoLeader),
            MemberRequest::List => Ok(MemberReply::Listed(self.list().await)),
            MemberRequest::Change { command, no_spare } => self.change_member(command, no_spare, None).await.map(MemberReply::Done),
            MemberRequest::ChangeBy { who, command, no_spare } => {
                self.change_member(command, no_spare, Some(who)).await.map(MemberReply::Done)
            }
            MemberRequest::Transfer { to } => self.hand_over(to).await.map(MemberReply::Leads),
        }
    }

    async fn list(&self) -> RecordList {
        let look = self.look(self.current_records()).await;
        let mut list = self.applied_records();
        for status in &mut list.records {
            if let Some(peer) = look.peers.get(&status.record.node) {
                (status.behind, status.silent) = (Some(peer.behind), peer.silent);
            }
        }
        RecordList { leader: Some(self.0.own), pending: self.membership_reconciler().plan(self.moment(), &look.view()).pending, ..list }
    }

    async fn change_member(&self, command: MemberCommand, no_spare: bool, by: Option<Who>) -> Result<MemberDone, MemberError> {
        if !self.may_serve() {
            return Err(MemberError::NoLeader);
        }
        self.keep_hold(&command).await?;
        self.vet(&command, no_spare).await?;
        match self.propose(codec::encode(&Command::Member(command).by(by)).into()).await {
            Ok((_, _, CommandOutcome::Member(Ok(done)))) => Ok(done),
            Ok((_, _, CommandOutcome::Member(Err(refusal)))) => {
                let look = self.look(self.current_records()).await;
                Err(self.membership_reconciler().explain(&look.view(), refusal).into())
            }
            Ok(_) => Err(MemberError::Unknown),
            Err(error) => Err(unproposed(&error)),
        }
    }

    /// Validates a command with the membership reconciler. If a member blocks the change, retries briefly, because that member may only be
    /// slow to respond.
    async fn vet(&self, command: &MemberCommand, no_spare: bool) -> Result<(), Objection> {
        let until = Instant::now() + Duration::from_millis(limits::SILENCE_MS);
        loop {
            let records = self.current_records();
            let with_history = MembershipReconciler::needs_history(&records, Some(command));
            let look = self.look_with(records, with_history).await;
            match self.membership_reconciler().vet(&look.view(), command, no_spare) {
                Err(Objection::Blocked(_)) if Instant::now() < until => sleep(Duration::from_millis(limits::MEMBER_RETRY_MS)).await,
                vetted => return vetted,
            }
        }
    }
}

fn unproposed(error: &ProposeError) -> MemberError {
    match error {
        ProposeError::NotLeader { .. } | ProposeError::TooLong(_) => MemberError::NoLeader,
        ProposeError::Unknown | ProposeError::Stopped => MemberError::Unknown,
    }
}
