//! Rounds in which every system has its turn.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result};
use holdfast_harness::skip;
use holdfast_harness::turn::Turn;

use super::bares::Bares;
use super::cell::{Cell, Load, Measured, Round, System};
use super::disk::{self, Disk};
use super::etcd::Etcd;
use super::extra::Extra;
use super::growth::Growth;
use super::holdfast::Holdfast;
use super::limits::BATCH_ORDERS;
use super::part::Part;
use super::peer::{Peer, Site};
use super::postgresql::{HotRow, SkipLocked};
use super::purchases::Side;
use super::recommended::Recommended;
use super::results::Results;
use super::row::{BARE, CONNECTIONS, Target, USUAL_CONNECTIONS};
use super::stack::Redis;
use super::{builds, crowds, floor, purchases, refusals, sides, syncs, wrk};
use crate::start::Verdict;

/// A comparison, as it was asked for.
#[derive(Clone, Debug)]
pub struct Compare {
    /// This program: it runs the bare handler and the service before Redis.
    pub program: String,
    /// The program under test.
    pub holdfast: String,
    /// The build that it is divided by.
    pub against: Option<String>,
    /// Numbers of connections at which two builds are compared.
    pub connections: Vec<u32>,
    /// Milliseconds that are added to each sync, one after the other.
    pub syncs: Vec<u32>,
    /// Whether builds are compared at a follower.
    pub follower: bool,
    /// Whether long runs of purchases ask only the leader.
    pub leader: bool,
    /// The lowest ratio of their rates.
    pub at_least: Option<f64>,
    /// The part of the time, in per cent, for which `builds` stops the nodes of side 0.
    pub slower: Option<u32>,
    /// Holds that stay open while purchases are paid later.
    pub open_holds: u32,
    /// Purchases a second of each of two builds that run at once.
    pub rate: u32,
    /// What the part `joined` measures.
    pub sides: Vec<Side>,
    /// Purchases in each of its runs that pay later.
    pub purchases: u32,
    /// Purchases a second of its sides with a fixed rate.
    pub joined_rate: u32,
    /// Clients of a database in long runs of purchases; `None`: a ladder finds the best number.
    pub clients: Option<u32>,
    /// The commands of the shops with an SDK.
    pub shops: Vec<String>,
    /// Only the crowds that have this text in their name are measured.
    pub crowd: String,
    /// How often everything is measured.
    pub rounds: u32,
    /// How long each cell is.
    pub seconds: u32,
    /// How long batches are sent.
    pub batch_seconds: u32,
    /// What is measured.
    pub parts: Vec<Part>,
    /// How much is stored for growth.
    pub growth: Growth,
}

/// A comparison under way.
#[derive(Debug)]
pub struct Run<'a> {
    asked: &'a Compare,
    bares: Bares,
    turn: Turn,
    disks: &'a [Disk],
    /// The best number of clients, found in the first round.
    plateaus: BTreeMap<Cell, u32>,
    round: Round,
    /// Which round this is, from 0.
    number: usize,
    results: Results,
}

impl Compare {
    /// The programs of side 0 and side 1.
    pub fn builds(&self) -> Result<[&str; 2]> {
        Ok([&self.holdfast, self.against.as_deref().context("name the other build with --against")?])
    }

    /// All rounds. Ends every process that it starts, also if it is dropped.
    pub async fn run(&self) -> Result<Results> {
        let results = Results { syncs: self.syncs.clone(), ..Results::default() };
        if let Some(reason) = wrk::why_not().await {
            skip::not_run(&reason)?;
            return Ok(results.nothing_over_http(&reason));
        }
        let mut disks = Vec::new();
        if self.parts.iter().any(|part| part.slows_syncs()) {
            for &added_ms in &self.syncs {
                disks.push(Disk::slowed_by(added_ms).await?);
            }
        }
        let (turn, bares) = (Turn::take().await?, Bares::start(&self.program).await?);
        let mut run = Run { asked: self, bares, turn, disks: &disks, plateaus: BTreeMap::new(), round: Round::new(), number: 0, results };
        let rounds = if self.parts.iter().any(|part| Part::USUAL.contains(part)) { self.rounds } else { 0 };
        for number in 0..rounds as usize {
            eprintln!("round {} of {}", number + 1, self.rounds);
            run.number = number;
            let whole = run.all().await;
            let round = std::mem::take(&mut run.round);
            run.results.rounds.push(round);
            // What was measured before is told all the same.
            if let Err(error) = whole {
                run.results.broken = Some(format!("in round {}: {error:#}", number + 1));
                return Ok(run.results);
            }
        }
        let (rest, ended) = (run.long_ones().await, run.bares.end().await);
        run.results.broken = rest.and(ended).err().map(|error| format!("after the rounds: {error:#}"));
        Ok(run.results)
    }
}

impl Run<'_> {
    async fn long_ones(&mut self) -> Result<()> {
        for &part in self.asked.parts.iter().filter(|part| !Part::USUAL.contains(part)) {
            let mut rows = self.long_one(part).await?;
            if rows.iter().map(Extra::verdict).max() == Some(Verdict::Undecided) {
                eprintln!("not decided yet: doubling the rounds");
                rows.iter_mut().zip(self.long_one(part).await?).for_each(|(row, more)| row.values.extend(more.values));
            }
            self.results.extra.extend(rows);
        }
        Ok(())
    }

    async fn long_one(&mut self, part: Part) -> Result<Vec<Extra>> {
        let (asked, turn) = (self.asked, &self.turn);
        let rows = match part {
            Part::Purchases => purchases::compared(asked, turn).await,
            Part::PaidLater => purchases::paid_later(asked, turn).await,
            Part::Joined => purchases::joined::measure(asked, turn).await,
            Part::Sdks => purchases::shops(asked, turn).await,
            Part::Sustained => purchases::sustained::measure(asked, turn).await,
            Part::Growth => asked.growth.measure(turn, &asked.holdfast, &self.bares).await,
            Part::Builds => builds::orders::single(asked, turn, self.disks).await,
            Part::BuildsLone => builds::purchases::lone(asked, turn).await,
            Part::BuildsSustained => builds::purchases::sustained(asked, turn).await,
            Part::BuildsKeys => sides::keys(asked, turn).await,
            Part::Sales => sides::sales(asked, turn).await,
            Part::Crowds => crowds::measure(asked, turn).await,
            Part::Seats => sides::seats(asked, turn).await,
            _ => {
                let holdfast = Holdfast::start(turn, &asked.holdfast).await?;
                let rows =
                    if part == Part::Reads { sides::reads(asked, &holdfast).await } else { floor::measure(&self.bares, &holdfast).await };
                self.results.remarks.extend(holdfast.moved().await?);
                holdfast.end().await.and(rows)
            }
        };
        rows.with_context(|| format!("{part:?}"))
    }

    async fn all(&mut self) -> Result<()> {
        if self.asked.parts.iter().any(|part| Part::USUAL.contains(part) && !part.is_peer()) {
            self.own().await?;
        }
        if self.asked.parts.iter().any(|part| part.is_peer()) {
            for disk in self.disks {
                self.peers(disk).await.with_context(|| disk.to_string())?;
            }
        }
        Ok(())
    }

    /// The product beside the bare handler.
    async fn own(&mut self) -> Result<()> {
        let holdfast = Holdfast::start(&self.turn, &self.asked.holdfast).await?;
        let measured = self.product(&holdfast).await;
        let whole = holdfast.with_testimony(measured).await;
        // Of a round that breaks off too: a lead that moved may be why.
        let moved = holdfast.moved().await.unwrap_or_else(|error| Some(format!("who leads in the end is unknown: {error:#}")));
        if let Some(moved) = moved {
            self.results.leave_out(self.number, &mut self.round, &moved);
        }
        whole?;
        holdfast.end().await
    }

    async fn peers(&mut self, disk: &Disk) -> Result<()> {
        // None is the product.
        for part in in_turn(&[Some(Part::Etcd), Some(Part::Redis), None, Some(Part::SkipLocked), Some(Part::Postgresql)], self.number) {
            match part {
                None => self.peer::<Recommended>(disk).await?,
                Some(part) if !self.wants(part) => {}
                Some(Part::Etcd) => self.peer::<Etcd>(disk).await?,
                Some(Part::Redis) => self.peer::<Redis>(disk).await?,
                Some(Part::SkipLocked) => self.peer::<SkipLocked>(disk).await?,
                Some(_) => self.peer::<HotRow>(disk).await?,
            }
        }
        Ok(())
    }

    async fn product(&mut self, holdfast: &Holdfast) -> Result<()> {
        if self.wants(Part::Orders) {
            self.orders(holdfast).await?;
        }
        if self.wants(Part::SoldOut) {
            self.beside(holdfast, Load::SoldOut, &[BARE, System::Leader]).await?;
        }
        if self.wants(Part::Availability) {
            self.beside(holdfast, Load::Availability, &[BARE, System::Leader]).await?;
        }
        if self.wants(Part::Single) {
            self.single(holdfast).await?;
        }
        if self.wants(Part::Pairs) {
            self.beside(holdfast, Load::ReadOrders, &[System::Leader]).await?;
            self.beside(holdfast, Load::Pairs, &[System::Leader]).await?;
        }
        if self.wants(Part::Batches) {
            self.batches(holdfast).await?;
        }
        Ok(())
    }

    fn wants(&self, part: Part) -> bool {
        self.asked.parts.contains(&part)
    }

    async fn orders(&mut self, holdfast: &Holdfast) -> Result<()> {
        for (connections, ..) in CONNECTIONS {
            let systems = [BARE, System::Leader, System::Follower, System::Spread];
            self.beside(holdfast, Load::Orders(connections), &systems).await?;
        }
        self.beside(holdfast, Load::Orders(USUAL_CONNECTIONS), &[System::Bare(1)]).await
    }

    /// One load, one system after the other; another begins in each round.
    async fn beside(&mut self, holdfast: &Holdfast, load: Load, systems: &[System]) -> Result<()> {
        for system in in_turn(systems, self.number) {
            let measured = match system {
                System::Bare(_) => self.bares.subject(system)?.measure(load, 0, self.asked.seconds).await?,
                System::Leader if load == Load::SoldOut => refusals::measure(holdfast, self.asked.seconds).await?,
                _ => holdfast.subject(system)?.measure(load, 0, self.asked.seconds).await?,
            };
            self.keep(load, system, measured);
        }
        Ok(())
    }

    async fn single(&mut self, holdfast: &Holdfast) -> Result<()> {
        for writers in [1, 3] {
            let lasting = Duration::from_secs(self.asked.seconds.into()) / 2;
            let measured = syncs::measure(writers, lasting).await?;
            self.keep(Load::Syncs(writers), System::Disk, measured);
        }
        self.beside(holdfast, Load::Single, &[BARE, System::Leader, System::Follower]).await
    }

    /// Last of all on one cluster: it leaves millions of orders.
    async fn batches(&mut self, holdfast: &Holdfast) -> Result<()> {
        let bare = self.bares.subject(BARE)?.measure(Load::Batches, 0, self.asked.seconds).await?;
        self.keep(Load::Batches, BARE, bare);
        let measured = holdfast.batches(&self.asked.holdfast, BATCH_ORDERS, self.asked.batch_seconds).await?;
        self.keep(Load::Batches, System::Spread, measured);
        Ok(())
    }

    async fn peer<P: Peer>(&mut self, disk: &Disk) -> Result<()> {
        if let Some(reason) = P::why_not().await {
            skip::not_run(&reason)?;
            self.results.not_run.insert(P::SYSTEM, reason);
            return Ok(());
        }
        let site = Site { turn: &self.turn, program: &self.asked.program, holdfast: &self.asked.holdfast, disk };
        let peer = P::start(&site).await.with_context(|| format!("{} does not start", P::SYSTEM))?;
        let lone = peer.measure(1, 1).await?;
        disk.confirm(&lone).context(P::SYSTEM)?;
        self.keep(Load::SingleOn(disk.added_ms), P::SYSTEM, lone);
        let cell = Cell { load: Load::PlateauOn(disk.added_ms), system: P::SYSTEM };
        let clients = match self.plateaus.get(&cell) {
            Some(&clients) => clients,
            None => peer.plateau().await?,
        };
        self.plateaus.insert(cell, clients);
        let measured = peer.measure(clients, self.asked.seconds).await?;
        if measured.unexpected > 0 {
            let (name, failed) = (format!("failed requests: {}: {}", cell.load, cell.system), measured.unexpected as f64);
            self.results.extra.push(Extra::new(name, vec![failed], Some(Target::AtMost(0.0))).or(Verdict::Violated));
        }
        if P::LADDER.last() == Some(&clients) && self.number == 0 {
            self.results.remarks.push(format!("{}: {}: more than {clients} clients were not tried", cell.load, cell.system));
        }
        self.keep(cell.load, cell.system, measured);
        peer.end().await?;
        disk::settle().await
    }

    fn keep(&mut self, load: Load, system: System, measured: Measured) {
        let p50 = measured.p50_ms.map(|p50| format!(", p50 {p50:.2} ms")).unwrap_or_default();
        let other = if measured.unexpected > 0 { format!(", {} other answers", measured.unexpected) } else { String::new() };
        eprintln!("  {load}: {system}: {:.0}/s{p50}{other}", measured.per_second);
        self.round.insert(Cell { load, system }, measured);
    }
}

/// All of them, in each round beginning with another: none is always the first.
pub(super) fn in_turn<T: Copy>(all: &[T], round: usize) -> Vec<T> {
    let mut all = all.to_vec();
    let first = round % all.len();
    all.rotate_left(first);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_round_begins_with_another() {
        assert_eq!(in_turn(&[1, 2, 3], 0), [1, 2, 3]);
        assert_eq!(in_turn(&[1, 2, 3], 4), [2, 3, 1]);
    }
}
