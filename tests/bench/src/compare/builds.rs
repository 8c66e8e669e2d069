//! Rate and processor time of orders ÷ those of the other build. Side 0 is that of `--program`.

use anyhow::Result;
use holdfast_harness::turn::Turn;

use super::cell::{Load, System};
use super::disk::Disk;
use super::extra::{Extra, Pairs};
use super::held_back::slow_down;
use super::holdfast::Holdfast;
use super::limits::ROUNDS_A_CLUSTER;
use super::prepared::{interleave, order, prepare, send};
use super::run::Compare;
use super::sides::{end, judged, processor_time, warm};

/// Rate and processor time of single orders, on each disk.
pub async fn orders(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let (requests, mut rows) = (prepare(|buyer| Some(order(buyer, "")))?, Vec::new());
    for &added_ms in &asked.syncs {
        let disk = &Disk::slowed_by(added_ms).await?;
        for &connections in &asked.connections {
            let series = async |rounds: u32| {
                let sides = both(asked, turn, disk).await?;
                let subject = async |side: usize| sides[side].subject_now(asked.follower).await;
                let nodes = subject(0).await?.watched.into_iter().map(|(_, id)| id).collect();
                let slowed = asked.slower.map(|per_cent| slow_down(nodes, per_cent));
                // A slice would hold only a few slow commits, and its start would align them.
                let pairs = if disk.added_ms == 0 {
                    interleave(rounds, asked.seconds, connections, [&requests; 2], subject).await?
                } else {
                    warm(rounds, async |side| send(&subject(side).await?, &requests, connections, asked.seconds).await).await?
                };
                drop(slowed);
                end(sides).await.map(|()| pairs)
            };
            let pairs = Pairs::in_series(asked.rounds, ROUNDS_A_CLUSTER, series).await?;
            let what = format!("{connections} connections, {disk} ÷ the other build");
            rows.extend(judged(&format!("orders, {what}"), &pairs, asked.at_least));
            rows.push(processor_time(&what, &pairs));
        }
    }
    Ok(rows)
}

/// A new cluster of each build on `disk`.
pub(super) async fn both(asked: &Compare, turn: &Turn, disk: &Disk) -> Result<[Holdfast; 2]> {
    let [one, other] = asked.builds()?;
    let sides = [Holdfast::start_on(turn, one, disk).await?, Holdfast::start_on(turn, other, disk).await?];
    if disk.added_ms > 0 {
        for side in &sides {
            disk.confirm(&side.subject(System::Leader)?.measure(Load::Orders(1), 1).await?)?;
        }
    }
    Ok(sides)
}
