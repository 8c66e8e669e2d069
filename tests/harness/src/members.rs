//! Changes of members as an operator makes them: one call to any node, and then the list of members shows how far the cluster is.

use std::fmt;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use holdfast_client::api::{ChangeKind, MemberList, MemberSeat, Standing};
use hyper::Method;
use serde_json::json;
use tokio::time::{Instant, sleep};

use crate::http::{Answer, Call};
use crate::limits::{ATTEMPT_WITHIN, CALL_WITHIN, CHANGED_WITHIN, POLL_EVERY};
use crate::nodes::{Lines, Nodes};

/// What an operator wants of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wanted {
    /// It receives the log and sells.
    Joined,
    /// It votes, or does not.
    Vote(bool),
    /// It sells nothing, or sells again.
    Drained(bool),
    /// Its share of the stock.
    Weight(u32),
    /// It is removed for ever.
    Gone,
}

impl fmt::Display for Wanted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Wanted::Joined => f.write_str("joined"),
            Wanted::Vote(true) => f.write_str("has a vote"),
            Wanted::Vote(false) => f.write_str("has no vote"),
            Wanted::Drained(true) => f.write_str("is drained"),
            Wanted::Drained(false) => f.write_str("sells again"),
            Wanted::Weight(weight) => write!(f, "has weight {weight}"),
            Wanted::Gone => f.write_str("is removed"),
        }
    }
}

impl Wanted {
    /// The call that asks for it; `None` if the member asks by itself.
    pub fn call(self, id: u64) -> Option<Call> {
        let path = format!("/v1/cluster/members/{id}");
        let set = |key: &str, value: serde_json::Value| Call::new(Method::PATCH, path.clone()).json(&json!({ key: value }));
        match self {
            Wanted::Joined => None,
            Wanted::Vote(vote) => Some(set("vote", vote.into())),
            Wanted::Drained(drained) => Some(set("drained", drained.into())),
            Wanted::Weight(weight) => Some(set("weight", weight.into())),
            Wanted::Gone => Some(Call::new(Method::DELETE, path)),
        }
    }

    /// Whether the list shows that it is done.
    fn is_done(self, list: &MemberList, id: u64) -> bool {
        let Some(record) = list.members.iter().find(|record| record.id == id).filter(|_| list.leader.is_some()) else { return false };
        match self {
            Wanted::Joined => record.standing == Standing::Member && record.sells,
            Wanted::Vote(vote) => record.votes == vote && !are_votes_changing(list),
            Wanted::Drained(true) => record.drained && !record.sells,
            Wanted::Drained(false) => !record.drained && record.sells,
            Wanted::Weight(weight) => record.weight == weight,
            Wanted::Gone => record.standing == Standing::Gone,
        }
    }

    /// Whether it is done and nothing else is under way. A node that joins then also has the vote and the place that it asked for.
    pub fn is_complete(self, list: &MemberList, id: u64) -> bool {
        let is_at_rest = |record: &MemberSeat| match self {
            Wanted::Gone => true,
            Wanted::Joined => record.votes == record.shall_vote && record.replaces.is_none(),
            _ => record.standing == Standing::Member,
        };
        self.is_done(list, id) && list.changes.is_empty() && list.members.iter().filter(|record| record.id == id).all(is_at_rest)
    }
}

/// Whether old and new voters still decide together.
fn are_votes_changing(list: &MemberList) -> bool {
    list.changes.iter().any(|change| matches!(change.change, ChangeKind::Promote | ChangeKind::Demote | ChangeKind::Remove))
}

/// The list of members by a random node. `None` without a leader's answer.
pub async fn list(nodes: &Nodes, lines: &mut Lines) -> Option<MemberList> {
    let answer = lines.at(nodes.pick().admin).send(&Call::get("/v1/cluster/members"), ATTEMPT_WITHIN).await.ok()?;
    serde_json::from_slice(&answer.body).ok().filter(|list: &MemberList| list.leader.is_some())
}

/// The leader, as a random node names it.
pub async fn leader(nodes: &Nodes) -> Option<u64> {
    list(nodes, &mut Lines::default()).await?.leader
}

/// Waits until the list shows `what`, and returns it. An error has the last list.
pub async fn until(nodes: &Nodes, what: &str, within: Duration, shows: impl Fn(&MemberList) -> bool) -> Result<MemberList> {
    let (mut lines, mut last) = (Lines::default(), None);
    let waited = crate::wait::until(what, within, async || {
        last = list(nodes, &mut lines).await.or(last.take());
        last.clone().filter(&shows)
    });
    waited.await.with_context(|| format!("the last list of a leader: {last:?}"))
}

/// Waits until node `id` is admitted, and returns its record.
pub async fn record(nodes: &Nodes, id: u64) -> Result<MemberSeat> {
    let own = |list: &MemberList| list.members.iter().find(|record| record.id == id).cloned();
    own(&until(nodes, &format!("the admission of node {id}"), CHANGED_WITHIN, |list| own(list).is_some()).await?).context("no record")
}

/// Asks for a change until a node accepts it. From then on the cluster must complete it by itself. Returns how long it took.
pub async fn change(nodes: &Nodes, id: u64, wanted: Wanted) -> Result<Duration> {
    let (began, mut lines) = (Instant::now(), Lines::default());
    let (mut call, mut said, mut last) = (wanted.call(id), "nothing".to_owned(), None);
    while began.elapsed() < CHANGED_WITHIN {
        if let Some(asked) = &call {
            match lines.at(nodes.pick().admin).send(asked, CALL_WITHIN).await {
                Ok(Answer { status: 200, .. }) => call = None,
                Ok(answer) => said = String::from_utf8_lossy(&answer.body).into_owned(),
                Err(error) => said = format!("{error:#}"),
            }
        }
        // A shop's key may have called only this node. Follow the refusal's advice.
        if let Some(drain) = Wanted::Drained(true).call(id).filter(|_| call.is_some() && said.contains("holdfast member drain")) {
            let _repeated_with_the_wish = lines.at(nodes.pick().admin).send(&drain, CALL_WITHIN).await;
        }
        last = list(nodes, &mut lines).await.or(last);
        if last.as_ref().is_some_and(|list| wanted.is_done(list, id)) {
            return Ok(began.elapsed());
        }
        sleep(POLL_EVERY).await;
    }
    let is_asked = if call.is_none() { "accepted" } else { "refused" };
    bail!("not true after {CHANGED_WITHIN:?}: node {id} {wanted}; the wish was {is_asked}, last refusal: {said}; the list: {last:?}")
}

/// Waits until exactly the present nodes are members, each sells and votes, and nothing is left to be done.
pub async fn settled(nodes: &Nodes) -> Result<()> {
    until(nodes, "settled members", CHANGED_WITHIN, |list| is_settled(list, &nodes.ids())).await.map(drop)
}

fn is_settled(list: &MemberList, ids: &[u64]) -> bool {
    let present = || list.members.iter().filter(|record| record.standing != Standing::Gone);
    let works = |record: &MemberSeat| record.standing == Standing::Member && record.votes && record.sells;
    present().map(|record| record.id).eq(ids.iter().copied()) && present().all(works) && !are_votes_changing(list)
}

/// Whether every selling member has at least half of its part of the units in slices, and every other node none.
pub fn slices_fit(list: &MemberList, slices: &[(u64, u64)]) -> bool {
    let sells = |record: &&MemberSeat| record.standing == Standing::Member && !record.drained;
    let weights: u64 = list.members.iter().filter(sells).map(|record| u64::from(record.weight)).sum();
    let (total, units) = (slices.iter().map(|(_, units)| units).sum::<u64>(), |node| {
        slices.iter().filter(|(id, _)| *id == node).map(|(_, units)| units).sum::<u64>()
    });
    list.members.iter().all(|record| {
        if sells(&record) { 2 * units(record.id) * weights >= total * u64::from(record.weight) } else { units(record.id) == 0 }
    })
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::MemberChange;

    use super::*;

    fn record(id: u64, standing: Standing) -> MemberSeat {
        let (votes, sells) = (standing == Standing::Member, standing == Standing::Member);
        let (api, admin, peer, behind, silent_ms, replaces, drained) = Default::default();
        MemberSeat { id, standing, votes, shall_vote: true, drained, sells, weight: 1, replaces, api, admin, peer, behind, silent_ms }
    }

    fn list_of(members: Vec<MemberSeat>) -> MemberList {
        MemberList { leader: Some(1), members, changes: Vec::new() }
    }

    #[test]
    fn slices_fit_by_weight_and_only_members_that_sell_have_any() {
        let member = |id| record(id, Standing::Member);
        let list = list_of(vec![member(1), MemberSeat { weight: 3, ..member(2) }, MemberSeat { drained: true, ..member(3) }]);
        assert!(slices_fit(&list, &[(1, 25), (2, 75)]) && slices_fit(&list, &[(1, 60), (2, 40)]));
        assert!(!slices_fit(&list, &[(1, 70), (2, 30)]), "less than half of its part");
        assert!(!slices_fit(&list, &[(1, 25), (2, 75), (3, 1)]) && !slices_fit(&list, &[(2, 75)]));
    }

    #[test]
    fn a_change_is_done_only_when_a_leader_lists_it_without_a_rest() {
        let waits = MemberSeat { votes: false, ..record(1, Standing::Member) };
        assert!(!Wanted::Joined.is_complete(&list_of(vec![waits]), 1), "its vote is still to come");
        assert!(!Wanted::Gone.is_complete(&list_of(vec![record(1, Standing::Leaving)]), 1));
        let mut list = list_of(vec![record(1, Standing::Member), record(2, Standing::Gone)]);
        assert!(Wanted::Vote(true).is_complete(&list, 1) && !Wanted::Vote(false).is_complete(&list, 1));
        assert!(Wanted::Gone.is_done(&list, 2) && !Wanted::Gone.is_done(&list, 1) && !Wanted::Gone.is_done(&list, 3));
        assert!(Wanted::Vote(true).is_done(&list, 1) && !Wanted::Drained(true).is_done(&list, 1));
        assert!(is_settled(&list, &[1]) && !is_settled(&list, &[1, 2]) && !is_settled(&list, &[]));
        list.changes = vec![MemberChange { member: 1, change: ChangeKind::Promote, detail: String::new(), blocked: false }];
        assert!(!Wanted::Vote(true).is_done(&list, 1) && !is_settled(&list, &[1]) && !Wanted::Joined.is_complete(&list, 1));
        list.leader = None;
        assert!(!Wanted::Gone.is_done(&list, 2));
    }
}
