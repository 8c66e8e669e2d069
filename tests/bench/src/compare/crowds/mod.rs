//! Orders beside a crowd that repeats one read ÷ orders beside a crowd that reads the availability of one SKU, all at the leader.
//!
//! Every read that needs no key or only a token has a crowd. `stage` makes what they read, at its largest.

mod stage;

use anyhow::{Result, ensure};
use holdfast_harness::turn::Turn;
use tempfile::NamedTempFile;
use tokio::time::sleep;

use super::cell::{Measured, System};
use super::extra::{Extra, Pairs};
use super::holdfast::Holdfast;
use super::limits::{CROWD_BUYERS, CROWD_LEAD, CROWD_READERS};
use super::prepared::{order, prepare, send, wrk};
use super::row::Target;
use super::run::Compare;
use super::sides::failed;
use super::subject::Subject;
use crate::start::Verdict;

/// Readers who all ask for the same kind of thing.
struct Crowd {
    name: &'static str,
    requests: NamedTempFile,
}

/// The orders beside a crowd, and the reads a second that it was given.
type Beside = (Measured, f64);

/// Two rows for each crowd, then the failed orders and the elections.
pub(super) async fn measure(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let holdfast = Holdfast::start(turn, &asked.holdfast).await?;
    let rows = holdfast.with_testimony(rounds(asked, &holdfast).await).await;
    holdfast.end().await.and(rows)
}

async fn rounds(asked: &Compare, holdfast: &Holdfast) -> Result<Vec<Extra>> {
    let (_admissions, key) = holdfast.require_keys(&asked.holdfast).await?;
    let (plain, mut crowds) = stage::set(holdfast, &key).await?;
    crowds.retain(|crowd| crowd.name.contains(&asked.crowd));
    ensure!(!crowds.is_empty(), "no crowd has {:?} in its name", asked.crowd);
    let (leader, orders) = (holdfast.subject(System::Leader)?, prepare(|buyer| Some(order(buyer, &key)))?);
    let mut measured: Vec<_> = crowds.iter().map(|_| (Pairs(Vec::new()), Vec::new())).collect();
    let mut of_alone = Pairs(Vec::new());
    for round in 0..asked.rounds {
        let alone = send(&leader, &orders, CROWD_BUYERS, asked.seconds).await?;
        let control = beside(&leader, &orders, &plain, asked.seconds).await?.0;
        eprint!("  {} ÷ nobody:", plain.name);
        of_alone.add([control.clone(), alone])?;
        let mut in_turn: Vec<_> = crowds.iter().zip(&mut measured).collect();
        // The speed of a machine drifts, so no crowd is always the one furthest from the control.
        if round % 2 == 1 {
            in_turn.reverse();
        }
        for (crowd, (pairs, reads)) in in_turn {
            let (sold, read) = beside(&leader, &orders, crowd, asked.seconds).await?;
            eprint!("  {}, {read:.0} reads/s:", crowd.name);
            pairs.add([sold, control.clone()])?;
            reads.push(read);
        }
    }
    // Shows that the control is not starved itself.
    let mut rows = vec![Extra::new("orders beside readers of one SKU ÷ beside nobody", of_alone.ratios(), None)];
    let mut all = of_alone;
    for (crowd, (pairs, reads)) in crowds.iter().zip(measured) {
        let name = format!("orders beside readers of {} ÷ of one SKU", crowd.name);
        rows.push(Extra::new(name, pairs.ratios(), Some(Target::AtLeast(0.5))).or(Verdict::Missed));
        rows.push(Extra::new("… reads with 2xx a second", reads, None));
        all.0.extend(pairs.0);
    }
    let moved = u8::from(holdfast.moved().await?.is_some());
    rows.extend([failed(&all), Extra::new("… the lead has moved", vec![moved.into()], Some(Target::AtMost(0.0))).or(Verdict::Violated)]);
    Ok(rows)
}

async fn beside(leader: &Subject, orders: &NamedTempFile, crowd: &Crowd, seconds: u32) -> Result<Beside> {
    // They begin before the orders, and end after them.
    let readers = wrk(leader, &crowd.requests, CROWD_READERS, seconds + 2);
    let buy = async {
        sleep(CROWD_LEAD).await;
        send(leader, orders, CROWD_BUYERS, seconds).await
    };
    let (read, sold) = tokio::try_join!(readers.run(), buy)?;
    ensure!(read.seconds > f64::from(seconds), "the readers of {} ended early", crowd.name);
    Ok((sold, read.expected as f64 / read.seconds))
}
