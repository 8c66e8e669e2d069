//! Purchases for minutes, in the recommended set-up: ÷ bare ones, another build and `PostgreSQL`, and the end of a long run ÷ its start.
//!
//! The cost of a purchase grows with what a system has stored, and some of it comes seconds late. So each figure has a new system to itself,
//! and the sides do not alternate in slices. Such rounds are too few for an interval: the ratios have aims, and only the counts are bounds.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_harness::limits::READY_WITHIN;
use holdfast_harness::operator::Audit;
use holdfast_harness::turn::Turn;
use holdfast_harness::{proc, skip, wait};
use tokio::time::{Instant, sleep, sleep_until};

use super::cell::{Load, Measured, System};
use super::disk::{self, Disk};
use super::extra::Extra;
use super::limits::{LAST_WINDOW_MARGIN_SECONDS, PURCHASE_CONNECTIONS, RUSH_CONNECTIONS, RUSH_SECONDS, WARNINGS_SHOWN, WRITER_RESTS_FOR};
use super::peer::{Peer, Site};
use super::postgresql::SkipLocked;
use super::recommended::{LIMITED_SKU, Recommended};
use super::row::Target;
use super::run::{Compare, in_turn};
use super::sides::nodes_us;
use super::subject::Subject;
use crate::start::Verdict;

/// The name of the thread that writes the order log, in every release.
const WRITER: &str = "order-writer";

/// What is measured in a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Purchases,
    OtherBuild,
    BarePurchases,
    PostgreSql,
    /// Holds that nobody confirms, for some seconds.
    Rush,
}

type Round = BTreeMap<Side, Measured>;

/// Purchases beside bare ones, the other build if there is one, and `PostgreSQL` if it is installed.
pub(super) async fn compared(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let disk = Disk::default();
    let site = Site { turn, program: &asked.program, holdfast: &asked.holdfast, disk: &disk };
    let mut sides = vec![Side::Purchases, Side::BarePurchases, Side::Rush];
    sides.extend(asked.against.as_ref().map(|_| Side::OtherBuild));
    let mut clients = 0;
    if let Some(reason) = SkipLocked::why_not().await {
        skip::not_run(&reason)?;
    } else {
        let server = SkipLocked::start(&site).await?;
        clients = server.plateau().await?;
        server.end().await?;
        sides.push(Side::PostgreSql);
    }
    let (mut rounds, purchases) = (Vec::new(), Load::Purchases(PURCHASE_CONNECTIONS));
    for number in 0..asked.rounds as usize {
        let mut round = Round::new();
        for side in in_turn(&sides, number) {
            let measured = match side {
                Side::Purchases => sell(asked, &site, purchases, asked.seconds).await?,
                Side::OtherBuild => sell(asked, &Site { holdfast: asked.builds()?[1], ..site }, purchases, asked.seconds).await?,
                Side::BarePurchases => sell(asked, &site, Load::BarePurchases(PURCHASE_CONNECTIONS), asked.seconds).await?,
                Side::Rush => sell(asked, &site, Load::Orders(RUSH_CONNECTIONS), RUSH_SECONDS).await?,
                Side::PostgreSql => {
                    let server = SkipLocked::start(&site).await?;
                    let measured = server.measure(clients, asked.seconds).await?;
                    server.end().await?;
                    disk::settle().await.map(|()| measured)?
                }
            };
            eprintln!(
                "  {side:?}: {:.0}/s, {} failed requests; µs: {:.1?}",
                measured.per_second, measured.unexpected, measured.processor_us
            );
            ensure!(measured.per_second > 0.0, "{side:?}: no request succeeded");
            round.insert(side, measured);
        }
        rounds.push(round);
    }
    Ok(rows(&rounds, asked.at_least))
}

/// Measures a new cluster, and the time of the busiest writer of an order log until it has caught up.
async fn sell(asked: &Compare, site: &Site<'_>, load: Load, seconds: u32) -> Result<Measured> {
    let cluster = Recommended::start(site).await?;
    let subject = subject(asked, &cluster)?;
    let writers = || subject.watched.iter().map(|(_, id)| proc::thread_seconds(*id, WRITER)).fold(0.0, f64::max);
    let mut measured = cluster.holdfast.with_testimony(subject.measure(load, 0, seconds).await).await?;
    let rests = async || {
        let before = writers();
        sleep(WRITER_RESTS_FOR).await;
        (writers() <= before).then_some(before)
    };
    let written = wait::until("the writers of the order logs to catch up", READY_WITHIN, rests).await?;
    ensure!(written > 0.0, "no thread named {WRITER} has taken processor time");
    measured.serial_us.insert(WRITER.to_owned(), written * 1e6 / (measured.per_second * f64::from(seconds)));
    cluster.end().await.map(|()| measured)
}

fn subject(asked: &Compare, cluster: &Recommended) -> Result<Subject> {
    cluster.holdfast.subject(if asked.leader { System::Leader } else { System::Recommended })
}

/// The table. It leaves out the rows of a side that was not measured. `at_least` is the aim for the ratio to the other build.
fn rows(rounds: &[Round], at_least: Option<f64>) -> Vec<Extra> {
    type Figure = fn(&Measured) -> Option<f64>;
    let [rate, p99, nodes, writer]: [Figure; 4] =
        [|one| Some(one.per_second), |one| one.p99_ms, |one| Some(nodes_us(one)), |one| one.serial_us.get(WRITER).copied()];
    let of =
        |name: &str, side, figure: Figure| Extra::new(name, rounds.iter().filter_map(|round| figure(round.get(&side)?)).collect(), None);
    let over = |name: &str, side, figure: Figure, aim| {
        let ratio = |round: &Round| Some(figure(round.get(&Side::Purchases)?)? / figure(round.get(&side)?)?);
        Extra::new(name, rounds.iter().filter_map(ratio).collect(), aim)
    };
    // An older build may shed requests: that lowers its rate, and is no fault of this one.
    let failed = rounds.iter().flatten().filter(|(side, _)| **side != Side::OtherBuild).map(|(_, measured)| measured.unexpected).sum();
    let all = [
        of("purchases a second", Side::Purchases, rate),
        of("… p99 of their requests, ms", Side::Purchases, p99),
        of("… µs each, all nodes", Side::Purchases, nodes),
        of("… µs each, writer of the order log", Side::Purchases, writer),
        over("purchases ÷ the other build", Side::OtherBuild, rate, at_least.map(Target::AtLeast)),
        of("… a second, the other build", Side::OtherBuild, rate),
        over("writer's time a purchase ÷ the other build", Side::OtherBuild, writer, None),
        of("… µs, the other build", Side::OtherBuild, writer),
        over("purchases ÷ bare hold and confirm", Side::BarePurchases, rate, Some(Target::AtLeast(0.8))),
        of("… bare ones a second", Side::BarePurchases, rate),
        over("purchases ÷ PostgreSQL, SKIP LOCKED", Side::PostgreSql, rate, Some(Target::AtLeast(2.5))),
        of("… a second, PostgreSQL", Side::PostgreSql, rate),
        of("bare holds a second, in a rush", Side::Rush, rate),
        none_of("failed requests", failed),
    ];
    all.into_iter().filter(|row| !row.values.is_empty()).collect()
}

fn none_of(name: &str, count: u64) -> Extra {
    Extra::new(name, vec![count as f64], Some(Target::AtMost(0.0))).or(Verdict::Violated)
}

/// One run without a pause. Each round is a window of it.
pub(super) async fn sustained(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    ensure!(asked.rounds > 1, "it compares the last round with the first, so it needs --rounds 2 or more");
    let cluster = Recommended::start(&Site { turn, program: &asked.program, holdfast: &asked.holdfast, disk: &Disk::default() }).await?;
    let (holdfast, subject) = (&cluster.holdfast, subject(asked, &cluster)?);
    let earlier = holdfast.warnings()?;
    let seconds = asked.rounds.saturating_mul(asked.seconds).saturating_add(LAST_WINDOW_MARGIN_SECONDS);
    let wrk = subject.wrk(Load::Purchases(PURCHASE_CONNECTIONS), 0, seconds);
    let (told, windows) = holdfast.with_testimony(tokio::try_join!(wrk.run(), windows(asked, &cluster, &subject))).await?;
    let warnings: Vec<String> = holdfast.warnings()?.into_iter().filter(|line| !earlier.contains(line)).collect();
    warnings.iter().take(WARNINGS_SHOWN).for_each(|line| eprintln!("  {line}"));
    cluster.end().await?;
    let last_over_first = |figure: fn(&Window) -> f64| vec![figure(&windows[windows.len() - 1]) / figure(&windows[0])];
    Ok(vec![
        Extra::new("sustained purchases a second, by round", windows.iter().map(|window| window.per_second).collect(), None),
        Extra::new("… last round ÷ first", last_over_first(|window| window.per_second), None),
        Extra::new("… p99 of their requests, ms", told.p99_ms.into_iter().collect(), None),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_ratio_has_its_own_side_and_only_failures_of_the_other_build_do_not_count() {
        let measured = |per_second, writer_us, unexpected| {
            let serial_us = BTreeMap::from([(WRITER.to_owned(), writer_us)]);
            Measured { per_second, unexpected, serial_us, ..Measured::default() }
        };
        let sides = [
            (Side::Purchases, measured(90.0, 6.0, 1)),
            (Side::OtherBuild, measured(45.0, 24.0, 8)),
            (Side::BarePurchases, measured(120.0, 2.0, 2)),
        ];
        let rows = rows(&[sides.into()], Some(0.97));
        let judged: Vec<_> = rows
            .iter()
            .filter(|row| row.target.is_some() || row.name.contains('÷'))
            .map(|row| (row.name.as_str(), row.values[0]))
            .collect();
        let expected = [
            ("purchases ÷ the other build", 2.0),
            ("writer's time a purchase ÷ the other build", 0.25),
            ("purchases ÷ bare hold and confirm", 0.75),
            ("failed requests", 3.0),
        ];
        assert_eq!(judged, expected);
        assert!(rows.iter().any(|row| row.name == expected[0].0 && row.target == Some(Target::AtLeast(0.97))));
    }
}
