//! F32: links and disks are slow from before the bootstrap, and nothing heals them while the cluster is judged.
//!
//! Each phase has a slowness of its own. The cluster must bear the change and then sell without an election or a new session. Then its
//! leader is killed, and it must sell and read again in time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_client::oracle::{Asked, Heard};
use holdfast_workload::closing;
use holdfast_workload::shop::HOT;
use rand::rngs::StdRng;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::chaos::crowd::Crowd;
use crate::chaos::fault::{FaultKind, Made};
use crate::chaos::limits::{SLOW_PROBE_EVERY, SLOW_PROBED_BEYOND, SLOW_STEADY};
use crate::chaos::site::Site;
use crate::chaos::slowness::{self, Slowness};
use crate::chaos::tally::Tally;
use crate::http::{self, Call};
use crate::nodes::Node;

/// What stays as it is without a fault.
#[derive(Debug, PartialEq, Eq)]
struct Steady {
    term: u64,
    sessions: BTreeMap<u64, u64>,
}

/// Runs phases until `until`, at least two, or until one fails. Returns when all is fast again and every node serves.
pub async fn endure(site: &mut Site, crowd: &Arc<Crowd>, until: Instant, random: &mut StdRng, tally: &mut Tally) -> Result<()> {
    let ids = site.ids();
    for number in (0..).take_while(|number| *number < 2 || Instant::now() < until) {
        let (variant, slowness) = match number {
            0 => ("the slowest", Slowness::worst(&ids)),
            _ if number % 2 == 1 => ("uneven", Slowness::uneven(&ids, random)),
            _ => ("equal", Slowness::equal(&ids, random)),
        };
        let made = phase(site, crowd, &slowness, variant).await.with_context(|| slowness.to_string());
        if !tally.note(FaultKind::F32, made) {
            break;
        }
    }
    slowness::heal(&site.cluster, &site.links)?;
    site.cluster.start_all().await?;
    crowd.set_calm(true);
    Ok(())
}

async fn phase(site: &mut Site, crowd: &Arc<Crowd>, slowness: &Slowness, variant: &'static str) -> Result<Made> {
    let before = steady(crowd).await?;
    slowness.apply(&site.cluster, &site.links)?;
    let from_us = crowd.recorder.now_us();
    sleep(SLOW_STEADY).await;
    let after = steady(crowd).await?;
    ensure!(before == after, "I20: without a fault, {before:?} became {after:?}");
    let (accepted, fastest) = accepted_since(crowd, from_us).with_context(|| format!("I20: no order was accepted in {SLOW_STEADY:?}"))?;
    if fastest < slowness.fastest_commit() {
        return Ok(Made::not_run(format!("{slowness}: an order took only {fastest:.0?}")));
    }

    let leader = site.cluster.leader().await?;
    crowd.set_calm(false);
    let (killed, bound) = (Instant::now(), slowness.failover());
    site.kill(leader).await?;
    let others: Vec<Node> = crowd.nodes.all().into_iter().filter(|node| node.id != leader).collect();
    let [sold, read] = works_again(crowd, &others, killed, bound + SLOW_PROBED_BEYOND).await?;
    let tell = |after: Option<Duration>| after.map_or(format!("not in {:.2?}", bound + SLOW_PROBED_BEYOND), |it| format!("after {it:.2?}"));
    let told = format!("the leader, node {leader}, killed: sold {}, read {}, bound {bound:.2?}", tell(sold), tell(read));
    ensure!([sold, read].iter().all(|after| after.is_some_and(|after| after <= bound)), "I20: {told}");

    slowness::spawn(&mut site.cluster, leader)?;
    for id in site.ids() {
        site.cluster.ready(id).await?;
    }
    crowd.set_calm(true);
    Ok(Made::fired(variant, format!("{slowness}: {accepted} orders in term {}, the fastest in {fastest:.0?}; {told}", after.term)))
}

/// The highest term of any node, and the sessions once all nodes have one.
async fn steady(crowd: &Crowd) -> Result<Steady> {
    let (admins, ids) = (crowd.nodes.admins(), crowd.nodes.ids());
    let sessions = crowd.eventually(async || closing::sessions(crowd, &ids, &ids).await).await?;
    let mut term = 0;
    for admin in admins {
        term = term.max(http::call(admin, &Call::get("/v1/cluster")).await?.expect(200)?["term"].as_u64().context("no term")?);
    }
    Ok(Steady { term, sessions })
}

/// How many new orders that were sent since `from_us` are accepted, and the time of the fastest; `None` if there is none.
fn accepted_since(crowd: &Crowd, from_us: u64) -> Option<(usize, Duration)> {
    let book = crowd.recorder.book();
    let orders = book.history.calls().iter().filter(|call| call.began_us >= from_us && matches!(call.asked, Asked::Order { .. }));
    // Only a new order has a commit of its own. Answers in a batch do not show whether they are repeated, but a repetition comes later.
    let mut first = BTreeMap::new();
    for call in orders {
        if let Heard::Order { id, replayed: false, .. } = call.heard {
            first.entry(id).or_insert(call.ended_us - call.began_us);
        }
    }
    Some((first.len(), Duration::from_micros(*first.values().min()?)))
}

/// The times from `killed` until an order is accepted and until a linearizable read is answered. Calls start at a fixed rate, because one
/// that waits for the dead leader says nothing about the next.
async fn works_again(crowd: &Arc<Crowd>, nodes: &[Node], killed: Instant, within: Duration) -> Result<[Option<Duration>; 2]> {
    let (mut calls, mut first) = (JoinSet::new(), [None::<Duration>; 2]);
    let mut turns = nodes.iter().copied().cycle();
    loop {
        if let Some(node) = turns.next().filter(|_| first.contains(&None) && killed.elapsed() < within) {
            for (which, request) in [crowd.wish(None, &[(HOT, 1)], false), crowd.looking(HOT)].into_iter().enumerate() {
                let buyer = crowd.fork();
                calls.spawn(async move {
                    (which, buyer.attempt(node.id, &request).await.is_ok_and(|answer| answer.is_ok()).then(|| killed.elapsed()))
                });
            }
        } else if calls.is_empty() {
            return Ok(first);
        }
        sleep(SLOW_PROBE_EVERY).await;
        while let Some(done) = calls.try_join_next() {
            let (which, after) = done.context("a probe panicked")?;
            first[which] = first[which].into_iter().chain(after).min();
        }
    }
}
