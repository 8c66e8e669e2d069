//! Waits for a membership change, and shows its progress.

use std::io::{self, IsTerminal as _, Write as _};

use holdfast_client::api::{MemberChanged, MemberList, MemberSeat, ProblemType, Standing};
use holdfast_client::{Client, ClientError};
use tokio::time::sleep;

use super::majority;
use crate::failure::Failure;
use crate::limits::MEMBER_PAUSE;

/// The member state that a command waits for, with its messages.
pub(super) struct Goal {
    is_reached: fn(&MemberSeat, &MemberList) -> bool,
    /// Printed after "node 2: " when the cluster has accepted the request.
    pub(super) asked: &'static str,
    /// Printed after "node 2 " if the user interrupts the wait.
    pub(super) goes_on: &'static str,
    /// Printed after "node 2 " when the change is complete.
    pub(super) done: &'static str,
}

impl Goal {
    /// Whether the goal can no longer be reached, because the member was removed.
    fn is_out_of_reach(&self, record: &MemberSeat) -> bool {
        record.standing == Standing::Gone && !(self.is_reached)(record, &MemberList::default())
    }
}

pub(super) const JOINED: Goal = Goal {
    is_reached: |record, _| record.standing == Standing::Member && (record.sells || record.drained),
    asked: "to join",
    goes_on: "will sell",
    done: "has joined",
};

pub(super) const DRAINED: Goal = Goal {
    is_reached: |record, _| record.drained && !record.sells,
    asked: "to be drained",
    goes_on: "will be drained",
    done: "is drained: it sells nothing and has no stock",
};

pub(super) const RESUMED: Goal = Goal {
    is_reached: |record, _| !record.drained && record.sells,
    asked: "to sell again",
    goes_on: "will sell again",
    done: "sells again",
};

pub(super) const PROMOTED: Goal = Goal {
    is_reached: |record, list| record.votes && !votes_change(record, list),
    asked: "to get a vote",
    goes_on: "will get its vote",
    done: "votes",
};

pub(super) const DEMOTED: Goal = Goal {
    is_reached: |record, list| !record.votes && !votes_change(record, list),
    asked: "to lose its vote",
    goes_on: "will lose its vote",
    done: "has no vote any more",
};

pub(super) const REMOVED: Goal = Goal {
    is_reached: |record, _| record.standing == Standing::Gone,
    asked: "to be removed",
    goes_on: "will be removed",
    done: "is removed, and its id is never used again",
};

/// Whether a change of this member's vote is still in progress (joint consensus).
fn votes_change(record: &MemberSeat, list: &MemberList) -> bool {
    list.changes.iter().any(|change| change.member == record.id && super::is_of_vote(change.change))
}

/// Requests a change, and retries while another change of voters is in progress.
pub(super) async fn until_asked(ask: &impl AsyncFn() -> Result<MemberChanged, ClientError>) -> Result<MemberChanged, ClientError> {
    let mut progress = Progress::default();
    loop {
        match ask().await {
            Err(ClientError::Refused(problem)) if problem.kind() == Some(ProblemType::VotesChanging) => progress.show(&problem.detail),
            answer => return answer,
        }
        sleep(MEMBER_PAUSE).await;
    }
}

/// Waits until the member reaches `goal`, and meanwhile shows what the change is waiting for.
pub(super) async fn until_done(client: &Client, node: u64, goal: &Goal) -> Result<MemberSeat, Failure> {
    let mut progress = Progress::default();
    loop {
        match client.members().await {
            Ok(list) => {
                let record = list.members.iter().find(|record| record.id == node);
                if let Some(record) = record.filter(|record| list.leader.is_some() && (goal.is_reached)(record, &list)) {
                    progress.clear();
                    return Ok(record.clone());
                }
                if record.is_some_and(|record| goal.is_out_of_reach(record)) {
                    return Err(Failure::Failed(format!("node {node} was removed meanwhile: `holdfast member list` shows the members")));
                }
                let lack = if list.leader.is_none() { majority::ask(client).await } else { None };
                progress.show(&lack.unwrap_or_else(|| waits_for(&list, node, goal)));
            }
            Err(error @ (ClientError::Unavailable { .. } | ClientError::Unknown { .. })) => {
                progress.show(&format!("no answer yet: {error}"));
            }
            Err(error) => return Err(error.into()),
        }
        sleep(MEMBER_PAUSE).await;
    }
}

fn waits_for(list: &MemberList, node: u64, goal: &Goal) -> String {
    let own = list.changes.iter().filter(|change| change.member == node);
    // A member may have two pending changes, such as a demotion and a drain. Show the longer text, which names the cause of the wait.
    let detail = own.map(|change| &change.detail).max_by_key(|detail| detail.len());
    match (list.leader, detail) {
        (None, _) => "The cluster has no leader at the moment.".to_owned(),
        (_, None) => format!("Node {node} {} soon.", goal.goes_on),
        (_, Some(detail)) => detail.clone(),
    }
}

/// Shows on standard error what a membership change is waiting for. On a terminal it rewrites one line. Otherwise it prints a new line
/// whenever the reason for the wait changes.
#[derive(Default)]
struct Progress {
    shown: String,
}

impl Progress {
    fn show(&mut self, text: &str) {
        let text = &*holdfast_node_process::terminal::one_line(text);
        if io::stderr().is_terminal() {
            write(&format!("\r\x1b[K{text}"));
        } else if reason(&self.shown) != reason(text) {
            write(&format!("{text}\n"));
        }
        text.clone_into(&mut self.shown);
    }

    fn clear(&self) {
        if !self.shown.is_empty() && io::stderr().is_terminal() {
            write("\r\x1b[K");
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.clear();
    }
}

/// Strips the numbers from a progress message, so that messages that differ only in their counters compare as equal.
fn reason(text: &str) -> String {
    text.chars().filter(|letter| !letter.is_ascii_digit() && *letter != ',').collect()
}

/// Writes to standard error. Ignores errors, because a membership change must not fail if its progress cannot be shown.
fn write(text: &str) {
    io::stderr().write_all(text.as_bytes()).ok();
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::{ChangeKind, MemberChange};

    use super::*;

    fn record() -> MemberSeat {
        MemberSeat {
            id: 2,
            standing: Standing::Member,
            votes: true,
            shall_vote: true,
            drained: false,
            sells: true,
            weight: 1,
            replaces: None,
            api: String::new(),
            admin: String::new(),
            peer: String::new(),
            behind: Some(0),
            silent_ms: Some(3),
        }
    }

    fn list(change: Option<ChangeKind>) -> MemberList {
        let of_two = |change| MemberChange { member: 2, change, detail: "Node 2 is on its way.".into(), blocked: false };
        MemberList { leader: Some(1), members: vec![record()], changes: change.into_iter().map(of_two).collect() }
    }

    #[test]
    fn a_goal_is_reached_only_when_everything_is_done() {
        let reached = |goal: &Goal, record: MemberSeat, change| (goal.is_reached)(&record, &list(change));
        assert!(!reached(&DRAINED, MemberSeat { drained: true, ..record() }, None), "it still has a session");
        assert!(reached(&DRAINED, MemberSeat { drained: true, sells: false, ..record() }, None));
        assert!(!reached(&PROMOTED, record(), Some(ChangeKind::Promote)), "the old voters still decide too");
        assert!(reached(&PROMOTED, record(), None) && !reached(&DEMOTED, record(), None));
        assert!(!reached(&REMOVED, MemberSeat { standing: Standing::Leaving, ..record() }, None));
        assert!(reached(&REMOVED, MemberSeat { standing: Standing::Gone, ..record() }, None));
    }

    #[test]
    fn nobody_waits_for_the_vote_of_a_removed_member() {
        let gone = MemberSeat { standing: Standing::Gone, votes: false, shall_vote: false, sells: false, ..record() };
        assert_eq!(
            [PROMOTED, DRAINED, RESUMED, DEMOTED, REMOVED].map(|goal| goal.is_out_of_reach(&gone)),
            [true, true, true, false, false]
        );
        assert!(!PROMOTED.is_out_of_reach(&MemberSeat { votes: false, ..record() }));
    }

    #[test]
    fn a_wait_always_has_a_reason() {
        assert_eq!(waits_for(&list(Some(ChangeKind::Drain)), 2, &DRAINED), "Node 2 is on its way.");
        assert_eq!(waits_for(&list(None), 2, &RESUMED), "Node 2 will sell again soon.");
        assert_eq!(waits_for(&MemberList::default(), 2, &RESUMED), "The cluster has no leader at the moment.");
    }

    #[test]
    fn only_a_new_reason_is_a_new_line() {
        assert_eq!(reason("Node 4 is joining, 3,100 entries behind."), reason("Node 4 is joining, 900 entries behind."));
        assert_ne!(reason("Node 4 is joining, 3,100 entries behind."), reason("Node 4 is joining."));
    }
}
