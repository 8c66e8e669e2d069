//! Rounds in which each side has a new system to itself.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use holdfast_harness::limits::READY_WITHIN;
use holdfast_harness::turn::Turn;
use holdfast_harness::{proc, skip, wait};
use tokio::time::sleep;

use super::{long_run, shop};
use crate::compare::cell::{Load, Measured, System};
use crate::compare::disk;
use crate::compare::holdfast::Holdfast;
use crate::compare::limits::{JOINED_BUYERS, PURCHASE_CONNECTIONS, WRITER_RESTS_FOR};
use crate::compare::peer::{Peer, Site};
use crate::compare::postgresql::{JoinedPostgreSql, ReplicatedPostgreSql, SkipLocked};
use crate::compare::recommended::Recommended;
use crate::compare::run::{Compare, in_turn};
use crate::compare::stack::{DurableRedis, JoinedRedis, Redis, UsualRedis};
use crate::compare::subject::{Subject, watch};
use crate::generator;

/// The name of the thread that writes the order log, in every release.
pub(super) const WRITER: &str = "order-writer";

/// What is measured in a round. `--sides` chooses among those of the part `joined`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum Side {
    /// Three nodes and the lean generator. Holds are paid later.
    Three,
    /// The same with the nodes of --against.
    OtherThree,
    /// One node under the same load.
    One,
    /// The same with the node of --against.
    OtherOne,
    /// Three nodes under that load at --joined-rate.
    Rate,
    /// The same with the nodes of --against.
    OtherRate,
    /// Three nodes and the Rust client. Holds are paid at once.
    Client,
    /// The same nodes with the client of --against.
    OtherClient,
    /// Many purchases in a statement, with two standbys. A commit waits for one of them.
    #[value(name = "postgresql-three")]
    ReplicatedPostgreSql,
    /// The same without standbys.
    #[value(name = "postgresql-one")]
    JoinedPostgreSql,
    /// One purchase at a time, with SKIP LOCKED.
    #[value(name = "postgresql-single")]
    PostgreSql,
    /// Pipelined calls without HTTP.
    #[value(name = "redis-one")]
    JoinedRedis,
    /// The same with two replicas. An answer waits for no sync and no replica.
    #[value(name = "redis-three")]
    UsualRedis,
    /// The same, but an answer waits until the primary and a replica have synced. It needs Redis 7.2.
    #[value(name = "redis-durable")]
    DurableRedis,
    /// Single requests to a service before Redis.
    #[value(name = "redis-single")]
    Redis,
    /// Single requests from `wrk`.
    #[value(skip)]
    Purchases,
    /// The same with the other build.
    #[value(skip)]
    OtherBuild,
    /// The shop at this position of `--shop`.
    #[value(skip)]
    Shop(usize),
}

pub(super) type Round = BTreeMap<Side, Measured>;

impl Side {
    pub(super) fn is_other_build(self) -> bool {
        matches!(self, Side::OtherBuild | Side::OtherThree | Side::OtherOne | Side::OtherRate | Side::OtherClient)
    }
}

/// Leaves out the other build if none is named, and a peer that is not installed.
pub(super) async fn rounds(asked: &Compare, turn: &Turn, sides: &[Side]) -> Result<Vec<Round>> {
    let sides: Vec<Side> = sides.iter().copied().filter(|side| asked.against.is_some() || !side.is_other_build()).collect();
    ensure!(!sides.is_empty(), "name the other build with --against");
    let (mut rounds, mut plateaus) = (Vec::new(), BTreeMap::new());
    for number in 0..asked.rounds as usize {
        let mut round = Round::new();
        for side in in_turn(&sides, number) {
            let holdfast = if side.is_other_build() && side != Side::OtherClient { asked.builds()?[1] } else { &asked.holdfast };
            let (site, clients) = (Site { turn, program: &asked.program, holdfast }, plateaus.entry(side).or_insert(asked.clients));
            let measured = match side {
                Side::PostgreSql => peer::<SkipLocked>(&site, clients, asked.seconds).await?,
                Side::JoinedPostgreSql => peer::<JoinedPostgreSql>(&site, clients, asked.seconds).await?,
                Side::ReplicatedPostgreSql => peer::<ReplicatedPostgreSql>(&site, clients, asked.seconds).await?,
                Side::Redis => peer::<Redis>(&site, clients, asked.seconds).await?,
                Side::JoinedRedis => peer::<JoinedRedis>(&site, clients, asked.seconds).await?,
                Side::UsualRedis => peer::<UsualRedis>(&site, clients, asked.seconds).await?,
                Side::DurableRedis => peer::<DurableRedis>(&site, clients, asked.seconds).await?,
                _ => {
                    let nodes = if matches!(side, Side::One | Side::OtherOne) { 1 } else { Holdfast::NODES };
                    let cluster = Recommended::start_nodes(&site, nodes).await?;
                    let measured = cluster.holdfast.with_testimony(own(asked, side, &cluster).await).await?;
                    cluster.end().await.map(|()| Some(measured))?
                }
            };
            let Some(measured) = measured else { continue };
            let Measured { per_second, unexpected, processor_us, more, .. } = &measured;
            eprintln!("  {side:?}: {per_second:.0}/s, {unexpected} failed requests; µs: {processor_us:.1?} {more:.1?}");
            ensure!(*per_second > 0.0, "{side:?}: no request succeeded");
            round.insert(side, measured);
        }
        rounds.push(round);
    }
    Ok(rounds)
}

/// `clients` keeps its best number of clients, which another server finds in the first round.
async fn peer<P: Peer>(site: &Site<'_>, clients: &mut Option<u32>, seconds: u32) -> Result<Option<Measured>> {
    if let Some(reason) = P::why_not().await {
        return skip::not_run(&reason).map(|()| None);
    }
    let best = if let Some(best) = *clients {
        best
    } else {
        let server = P::start(site).await?;
        let best = server.plateau().await?;
        server.end().await?;
        disk::settle().await.map(|()| *clients.insert(best))?
    };
    let server = P::start(site).await?;
    let measured = server.measure(best, seconds).await?;
    server.end().await?;
    disk::settle().await.map(|()| Some(measured))
}

/// A side of the product. `holdfast bench` is that of `--program`, unless the other build's client is measured.
async fn own(asked: &Compare, side: Side, cluster: &Recommended) -> Result<Measured> {
    let nodes = cluster.holdfast.nodes(System::Spread);
    let program = if side == Side::OtherClient { asked.builds()?[1] } else { &asked.holdfast };
    let joined = if asked.amounts && !side.is_other_build() { "--joined --amounts" } else { "--joined" };
    let bench = async |options: String| generator::purchases(program, &nodes, &options, asked.seconds).await;
    match side {
        Side::Three | Side::OtherThree | Side::One | Side::OtherOne => long_run::measure(asked, &cluster.holdfast, joined, None).await,
        Side::Rate | Side::OtherRate => long_run::measure(asked, &cluster.holdfast, joined, Some(asked.joined_rate)).await,
        Side::Client | Side::OtherClient => bench(format!("{joined} --buyers {JOINED_BUYERS}")).await,
        Side::Shop(place) => shop::measure(&asked.shops[place], &nodes, asked.seconds).await,
        _ => sell(asked, cluster).await,
    }
}

/// Load by `wrk`. Processor time counts until the writers of the order logs have caught up, and that of the busiest is kept.
async fn sell(asked: &Compare, cluster: &Recommended) -> Result<Measured> {
    let subject = subject(asked, cluster)?;
    let writers = || subject.watched.iter().map(|(_, id)| proc::thread_seconds(*id, WRITER)).fold(0.0, f64::max);
    let rests = async || {
        let before = writers();
        sleep(WRITER_RESTS_FOR).await;
        (writers() <= before).then_some(())
    };
    let wrk = subject.wrk(Load::Purchases(PURCHASE_CONNECTIONS), asked.seconds);
    let whole = async {
        let told = wrk.run().await?;
        wait::until("the writers of the order logs to catch up", READY_WITHIN, rests).await.map(|()| told)
    };
    let mut measured = watch(&subject.watched, whole).await?;
    ensure!(subject.watched.iter().all(|(_, id)| has_writer(*id)), "a node has no thread named {WRITER}");
    // In a short round it may stay below one tick of the kernel's clock.
    if writers() > 0.0 {
        measured.serial_us.insert(WRITER.to_owned(), writers() * 1e6 / (measured.per_second * f64::from(asked.seconds)));
    }
    if let Some(moved) = cluster.holdfast.moved().await? {
        eprintln!("  {moved}");
    }
    Ok(measured)
}

fn has_writer(id: u32) -> bool {
    let name = |thread: u32| std::fs::read_to_string(format!("/proc/{id}/task/{thread}/comm")).unwrap_or_default();
    proc::listed(id, "task").into_iter().any(|thread| name(thread).trim_end() == WRITER)
}

pub(super) fn subject(asked: &Compare, cluster: &Recommended) -> Result<Subject> {
    cluster.holdfast.subject(if asked.leader { System::Leader } else { System::Recommended })
}
