//! After all faults are healed: waits until every change of members is complete, and checks what became of them.

use std::collections::BTreeMap;
use std::rc::Rc;

use holdfast_client::api::{MemberList, MemberSeat, Standing, paths};
use holdfast_workload::Request;
use tokio::time::Instant;

use crate::call;
use crate::cluster::{Cluster, host};
use crate::limits::{ATTEMPT_WITHIN, CHANGED_WITHIN, LOOK_EVERY, RETURNED_WITHIN};
use crate::progress::Progress;

/// The members at the end of a run.
#[derive(Clone, Debug)]
pub(crate) struct Members {
    /// All of them.
    pub(crate) present: Vec<u64>,
    /// Those that are not drained.
    pub(crate) sellers: Vec<u64>,
}

impl Members {
    /// Members that never changed.
    pub(crate) fn founders(nodes: u64) -> Self {
        Self { present: (1..=nodes).collect(), sellers: (1..=nodes).collect() }
    }
}

/// Waits until the cluster has done what was asked of it. An error says what it did not do.
pub(crate) async fn settle(cluster: &Rc<Cluster>, progress: &Progress) -> Result<Members, String> {
    let (deadline, mut idle) = (Instant::now() + CHANGED_WITHIN, Idle::default());
    let list = loop {
        let waits_for = match list(cluster).await {
            Some(list) => match unsettled(cluster, &list) {
                Some(unsettled) => {
                    idle.look(cluster, &list)?;
                    unsettled
                }
                None => break list,
            },
            None => "no leader lists the members".to_owned(),
        };
        if Instant::now() > deadline {
            return Err(format!("I21: the members did not settle within {CHANGED_WITHIN:?} of the healing: {waits_for}"));
        }
        tokio::time::sleep(LOOK_EVERY).await;
    };
    let wishes = progress.wishes.borrow();
    if let Some(contradiction) = list.members.iter().find_map(|record| wishes.contradiction(record)) {
        return Err(format!("I21: {contradiction}"));
    }
    let present = list.members.iter().filter(|record| record.standing == Standing::Member);
    let sellers = present.clone().filter(|record| !record.drained).map(|record| record.id).collect();
    Ok(Members { present: present.map(|record| record.id).collect(), sellers })
}

/// Since when running members have had sessions, and units perhaps, although they shall not sell.
#[derive(Default)]
struct Idle(BTreeMap<u64, Instant>);

impl Idle {
    /// An error if a member keeps its session for too long. Nobody can sell the units of that session.
    fn look(&mut self, cluster: &Cluster, list: &MemberList) -> Result<(), String> {
        let is_idle = |record: &&MemberSeat| record.sells && (record.drained || record.standing == Standing::Leaving);
        let runs = |record: &&MemberSeat| cluster.members[&record.id].running.borrow().is_some();
        let now = Instant::now();
        let idle = list.members.iter().filter(is_idle).filter(runs);
        self.0 = idle.map(|record| (record.id, self.0.get(&record.id).copied().unwrap_or(now))).collect();
        match self.0.iter().find(|(_, since)| now - **since > RETURNED_WITHIN) {
            Some((node, _)) => Err(format!("I18: {} shall not sell, and keeps its session for {RETURNED_WITHIN:?}", host(*node))),
            None => Ok(()),
        }
    }
}

/// The leader's list.
async fn list(cluster: &Cluster) -> Option<MemberList> {
    let leader = cluster.leader()?;
    let answer = call::ask(leader, &Request::get(paths::MEMBERS).admin(), ATTEMPT_WITHIN).await.ok()?;
    serde_json::from_str(&answer.body).ok().filter(|list: &MemberList| list.leader.is_some())
}

/// What is not as it shall be yet.
fn unsettled(cluster: &Cluster, list: &MemberList) -> Option<String> {
    if let Some(change) = list.changes.first() {
        return Some(change.detail.clone());
    }
    let records: BTreeMap<u64, &MemberSeat> = list.members.iter().map(|record| (record.id, record)).collect();
    let is_off = |record: &&&MemberSeat| match record.standing {
        Standing::Member => record.votes != record.shall_vote || record.sells == record.drained,
        Standing::Gone => false,
        Standing::Joining | Standing::Leaving => true,
    };
    if let Some(record) = records.values().find(is_off) {
        return Some(format!("{record:?}"));
    }
    cluster.members.iter().find_map(|(node, machine)| match records.get(node).map(|record| record.standing) {
        Some(Standing::Member) => machine.running.borrow().is_none().then(|| format!("member {node} does not run")),
        // A new node knows only those before it. If they are all gone, nobody can admit or refuse it.
        None if (1..*node).all(|known| records.get(&known).is_none_or(|record| record.standing == Standing::Gone)) => None,
        // A removed node, a wiped one and one that was not admitted leave by themselves.
        _ => machine.is_up.get().then(|| format!("{} is no member, and runs", host(*node))),
    })
}
