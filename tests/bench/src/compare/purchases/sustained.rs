//! Purchases for minutes without a pause: their cost, latency and memory.

use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_harness::limits::READY_WITHIN;
use holdfast_harness::operator::Audit;
use holdfast_harness::turn::Turn;
use holdfast_harness::{proc, wait};
use tokio::time::{Instant, sleep_until};

use super::none_of;
use super::side::subject;
use crate::compare::cell::Load;
use crate::compare::extra::Extra;
use crate::compare::limits::{LAST_WINDOW_MARGIN_SECONDS, PURCHASE_CONNECTIONS, WARNINGS_SHOWN};
use crate::compare::peer::{Peer, Site};
use crate::compare::recommended::{LIMITED_SKU, Recommended};
use crate::compare::row::Target;
use crate::compare::run::Compare;
use crate::compare::space;
use crate::compare::subject::Subject;

/// One run without a pause. Each round is a window of it.
pub(in crate::compare) async fn measure(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    ensure!(asked.rounds > 1, "it compares the last round with the first, so it needs --rounds 2 or more");
    let cluster = Recommended::start(&Site { turn, program: &asked.program, holdfast: &asked.holdfast }).await?;
    let (holdfast, subject) = (&cluster.holdfast, subject(asked, &cluster)?);
    let (earlier, empty) = (holdfast.warnings()?, space::memory(holdfast)?);
    let seconds = asked.rounds.saturating_mul(asked.seconds).saturating_add(LAST_WINDOW_MARGIN_SECONDS);
    let wrk = subject.wrk(Load::Purchases(PURCHASE_CONNECTIONS), seconds);
    let (told, windows) = holdfast.with_testimony(tokio::try_join!(wrk.run(), windows(asked, &cluster, &subject))).await?;
    let bytes = (space::memory(holdfast)? - empty) / told.expected as f64;
    let warnings: Vec<String> = holdfast.warnings()?.into_iter().filter(|line| !earlier.contains(line)).collect();
    warnings.iter().take(WARNINGS_SHOWN).for_each(|line| eprintln!("  {line}"));
    cluster.end().await?;
    let last_over_first = |figure: fn(&Window) -> f64| vec![figure(&windows[windows.len() - 1]) / figure(&windows[0])];
    Ok(vec![
        Extra::new("sustained purchases a second, by round", windows.iter().map(|window| window.per_second).collect(), None),
        Extra::new("… last round ÷ first", last_over_first(|window| window.per_second), None),
        Extra::new("… p99 of their requests, ms", told.p99_ms.into_iter().collect(), None),
        Extra::new("… bytes of a node's memory each", vec![bytes], None),
        Extra::new("… µs each, all nodes", windows.iter().map(|window| window.nodes_us).collect(), None),
        Extra::new("processor time a purchase, last round ÷ first", last_over_first(|window| window.nodes_us), Some(Target::AtMost(1.15))),
        none_of("warnings and errors in the nodes' logs", warnings.len() as u64),
        none_of("failed requests", told.unexpected),
    ])
}

/// The purchases of one round, and the processor time of all nodes for each.
struct Window {
    per_second: f64,
    nodes_us: f64,
}

/// Counts by the cluster's audit, because `wrk` reports only at its end.
async fn windows(asked: &Compare, cluster: &Recommended, subject: &Subject) -> Result<Vec<Window>> {
    let read = async || {
        let audit = wait::until("an audit", READY_WITHIN, async || Audit::of(cluster.holdfast.admin(), LIMITED_SKU).await.ok()).await?;
        let spent: f64 = subject.watched.iter().map(|(_, id)| proc::processor_seconds(*id)).sum();
        anyhow::Ok((Instant::now(), audit.confirmed as f64, spent))
    };
    let (mut before, began, mut windows) = (read().await?, Instant::now(), Vec::new());
    for round in 1..=asked.rounds {
        sleep_until(began + Duration::from_secs(asked.seconds.into()) * round).await;
        let now = read().await?;
        let (seconds, purchases, spent) = ((now.0 - before.0).as_secs_f64(), now.1 - before.1, now.2 - before.2);
        ensure!(purchases > 0.0, "no purchase was confirmed in round {round}");
        let window = Window { per_second: purchases / seconds, nodes_us: spent * 1e6 / purchases };
        eprintln!("  round {round}: {:.0}/s, {:.0} µs each", window.per_second, window.nodes_us);
        windows.push(window);
        before = now;
    }
    Ok(windows)
}
