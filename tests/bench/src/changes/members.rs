//! What operators want of the members, by the calls behind `holdfast member`.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use holdfast_client::api::{MemberList, MemberSeat, Standing};
use hyper::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::limits::{ASKED_WITHIN, CHANGED_WITHIN, LISTED_WITHIN};
use holdfast_harness::cluster::Cluster;
use holdfast_harness::http::{Answer, Call, Connection};
use holdfast_harness::limits::POLL_EVERY;
use holdfast_harness::operator::Audit;
use holdfast_harness::wait;

/// What is wanted of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Wish {
    /// It is a member and has what it asked for when it joined.
    Joined,
    Voter,
    Learner,
    Drained,
    Selling,
    Weight(u32),
    Gone,
}

impl Wish {
    /// The call for it; none for a node that asks by itself.
    fn call(self, node: u64) -> Option<Call> {
        let path = format!("/v1/cluster/members/{node}");
        let set = |body: Value| Some(Call::new(Method::PATCH, path.as_str()).json(&body));
        match self {
            Wish::Joined => None,
            Wish::Voter => set(json!({ "vote": true })),
            Wish::Learner => set(json!({ "vote": false })),
            Wish::Drained => set(json!({ "drained": true })),
            Wish::Selling => set(json!({ "drained": false })),
            Wish::Weight(weight) => set(json!({ "weight": weight })),
            Wish::Gone => Some(Call::new(Method::DELETE, path)),
        }
    }

    /// Whether the list shows it carried out. Nothing else may be under way.
    pub(super) fn is_met(self, node: u64, list: &MemberList) -> bool {
        let Some(record) = list.members.iter().find(|record| record.id == node) else { return false };
        let is_here = record.standing == Standing::Member;
        list.changes.is_empty()
            && match self {
                Wish::Joined => is_here && record.sells && record.votes == record.shall_vote && record.replaces.is_none(),
                Wish::Voter => is_here && record.votes,
                Wish::Learner => is_here && !record.votes,
                Wish::Drained => is_here && record.drained && !record.sells,
                Wish::Selling => is_here && !record.drained && record.sells,
                Wish::Weight(weight) => is_here && record.weight == weight,
                Wish::Gone => record.standing == Standing::Gone,
            }
    }
}

/// Asks the node at `admin` for a change, until the cluster has accepted it. An error says what it answered at last.
pub(super) async fn ask(admin: SocketAddr, node: u64, wish: Wish) -> Result<()> {
    let (call, until) = (wish.call(node).context("a node joins by itself")?, Instant::now() + ASKED_WITHIN);
    loop {
        let answer = Connection::to(admin).send(&call, ASKED_WITHIN).await;
        match answer {
            Ok(answer) if answer.status == 200 => return Ok(()),
            Ok(answer) if may_pass(&answer) && Instant::now() < until => {}
            Ok(answer) => drop(answer.expect(200)?),
            Err(error) => return Err(error),
        }
        sleep(POLL_EVERY).await;
    }
}

/// Another change of votes is in its way, a voter is just starting, or there is no leader.
fn may_pass(answer: &Answer) -> bool {
    answer.status == 503 || matches!(answer.problem().as_deref(), Some("votes-changing" | "quorum-at-risk"))
}

/// The leader's list, by the first running node that gives it.
pub(super) async fn list(cluster: &Cluster) -> Option<MemberList> {
    for id in cluster.up() {
        let answer = Connection::to(cluster.admin(id)).send(&Call::get("/v1/cluster/members"), LISTED_WITHIN).await;
        let list: Option<MemberList> = answer.ok().and_then(|answer| serde_json::from_slice(&answer.body).ok());
        if let Some(list) = list.filter(|list| list.leader.is_some()) {
            return Some(list);
        }
    }
    None
}

/// Waits until the change is complete. An error has the last list.
pub(super) async fn done(cluster: &Cluster, node: u64, wish: Wish) -> Result<MemberList> {
    let mut last = None;
    let met = wait::until(&format!("node {node} to be as wanted: {wish:?}"), CHANGED_WITHIN, async || {
        last = list(cluster).await.or(last.take());
        last.clone().filter(|list| wish.is_met(node, list))
    })
    .await;
    met.with_context(|| format!("{last:?}"))
}

/// Asks for a change at any running node and waits until it is complete.
pub(super) async fn change(cluster: &Cluster, node: u64, wish: Wish) -> Result<()> {
    let by = cluster.up().into_iter().find(|id| *id != node).context("no other node runs")?;
    ask(cluster.admin(by), node, wish).await.with_context(|| format!("node {node}: {wish:?}"))?;
    done(cluster, node, wish).await.map(drop)
}

/// Hands the leadership to node `to`.
pub(super) async fn let_lead(cluster: &Cluster, to: u64) -> Result<()> {
    let call = Call::post("/v1/cluster/leader", &json!({ "to": to }));
    let (what, mut last) = (format!("node {to} to lead"), None);
    let leads = wait::until(&what, CHANGED_WITHIN, async || {
        let answer = Connection::to(cluster.admin(to)).send(&call, ASKED_WITHIN).await;
        let leads = answer.as_ref().is_ok_and(|answer| answer.status == 200);
        last = Some(answer);
        leads.then_some(())
    });
    leads.await.with_context(|| format!("{last:?}"))
}

/// Whether every selling member has at least half of its part of the units in slices, and every other node none.
pub(super) fn slices_fit(list: &MemberList, audit: &Audit) -> bool {
    let sells = |record: &&MemberSeat| record.standing == Standing::Member && !record.drained;
    let weights: u64 = list.members.iter().filter(sells).map(|record| u64::from(record.weight)).sum();
    let (sliced, units) = (audit.sliced(), |node| audit.slices.iter().filter(|(id, _)| *id == node).map(|(_, units)| units).sum::<u64>());
    list.members.iter().all(|record| {
        if sells(&record) { 2 * units(record.id) * weights >= sliced * u64::from(record.weight) } else { units(record.id) == 0 }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(id: u64, weight: u32) -> MemberSeat {
        let (api, admin, peer) = (String::new(), String::new(), String::new());
        let (standing, behind, silent_ms) = (Standing::Member, Some(0), Some(0));
        let (votes, shall_vote, drained, sells, replaces) = (true, true, false, true, None);
        MemberSeat { id, standing, votes, shall_vote, drained, sells, weight, replaces, api, admin, peer, behind, silent_ms }
    }

    fn audit(slices: &[(u64, u64)]) -> Audit {
        let (pool, held, confirmed, conserved, index, digest) = (0, 0, 0, true, 1, String::new());
        Audit { stock: 0, pool, slices: slices.to_vec(), held, confirmed, conserved, index, digest }
    }

    #[test]
    fn slices_fit_by_weight_and_only_members_that_sell_have_any() {
        let drained = MemberSeat { drained: true, ..record(3, 1) };
        let list = MemberList { leader: Some(1), members: vec![record(1, 1), record(2, 3), drained], changes: Vec::new() };
        assert!(slices_fit(&list, &audit(&[(1, 25), (2, 75)])));
        assert!(slices_fit(&list, &audit(&[(1, 60), (2, 40)])), "more than half of its part");
        assert!(!slices_fit(&list, &audit(&[(1, 70), (2, 30)])));
        assert!(!slices_fit(&list, &audit(&[(1, 25), (2, 75), (3, 1)])));
        assert!(!slices_fit(&list, &audit(&[(2, 75)])));
    }

    #[test]
    fn a_wish_is_met_only_when_nothing_is_under_way() {
        let list = |record| MemberList { leader: Some(1), members: vec![record], changes: Vec::new() };
        assert!(Wish::Voter.is_met(4, &list(record(4, 1))) && !Wish::Learner.is_met(4, &list(record(4, 1))));
        assert!(!Wish::Joined.is_met(4, &list(MemberSeat { votes: false, ..record(4, 1) })), "its vote is still to come");
        assert!(!Wish::Gone.is_met(4, &list(MemberSeat { standing: Standing::Leaving, ..record(4, 1) })));
        let change = holdfast_client::api::MemberChange {
            member: 4,
            change: holdfast_client::api::ChangeKind::Promote,
            detail: String::new(),
            blocked: false,
        };
        assert!(!Wish::Voter.is_met(4, &MemberList { changes: vec![change], ..list(record(4, 1)) }));
    }
}
