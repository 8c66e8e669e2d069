//! Chooses and causes faults, repairs them, and waits until the cluster sells again.

use std::time::Duration;

use anyhow::Result;
use holdfast_workload::shop::HOT;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use tokio::time::{Instant, sleep};

use super::fault::{FaultKind, Made};
use super::faults::{self, Surroundings, crash};
use super::limits::{BETWEEN_FAULTS_MS, LIVE_AGAIN_WITHIN, OFTEN_EVERY, PROBE_WITHIN};
use super::probe;
use super::site::Site;
use super::tally::Tally;

/// Chooses the faults of a round from the seed and the round number. Every kind comes once before any is repeated. A round is rarely long
/// enough for all kinds, so even rounds start with one half of them and odd rounds with the other. Kinds that come often come in between.
#[derive(Debug)]
pub struct Nemesis {
    /// Whether it stops as soon as each of its kinds has fired.
    pub ends_early: bool,
    /// Each of these is one of [`OFTEN_EVERY`] faults.
    often: Vec<FaultKind>,
    drawn: usize,
    kinds: Vec<FaultKind>,
    deck: Vec<FaultKind>,
    /// A kind that was drawn too early. It comes as soon as it can.
    postponed: Option<FaultKind>,
    random: StdRng,
    made: Vec<When>,
}

/// Keeps the random numbers of neighbouring seeds apart.
const ROUNDS_APART: u64 = 1_000_003;

/// The time of a fault, from its start until every node served again, in microseconds of the recorder.
#[derive(Clone, Debug)]
pub struct When {
    /// Description of the fault, and of a second one at the same time.
    pub told: String,
    /// Whether a leader was killed.
    pub killed_leader: bool,
    /// From.
    pub from_us: u64,
    /// To.
    pub to_us: u64,
}

impl Nemesis {
    /// For these kinds and this round of a run.
    pub fn new(kinds: Vec<FaultKind>, seed: u64, round: u64) -> Nemesis {
        let (often, mut kinds): (Vec<_>, Vec<_>) = kinds.into_iter().partition(|kind| faults::is_often(*kind));
        kinds.shuffle(&mut StdRng::seed_from_u64(seed));
        let mut random = StdRng::seed_from_u64(seed.wrapping_mul(ROUNDS_APART).wrapping_add(round));
        let mut deck = kinds.clone();
        let (last, first) = deck.split_at_mut(kinds.len() / 2);
        first.shuffle(&mut random);
        last.shuffle(&mut random);
        if round % 2 == 1 {
            deck.rotate_left(kinds.len() / 2);
        }
        let drawn = random.random_range(0..OFTEN_EVERY);
        Nemesis { ends_early: false, often, drawn, kinds, deck, postponed: None, random, made: Vec::new() }
    }

    /// Begins with these kinds, and among them with those that need this round's proxies or cables. A scrub is drawn before all, because
    /// it waits for an erasure, and only every other round has those.
    pub fn prefer(&mut self, first: &[FaultKind]) {
        let needs_this_round = |kind: FaultKind| faults::needs_proxies(kind) || kind == FaultKind::F27;
        self.deck.sort_by_key(|kind| (*kind == FaultKind::F40, first.contains(kind).then(|| needs_this_round(*kind))));
    }

    /// The faults since the last call.
    pub fn take_made(&mut self) -> Vec<When> {
        std::mem::take(&mut self.made)
    }

    fn draw(&mut self) -> Option<FaultKind> {
        self.drawn += 1;
        let turn = self.drawn % if self.kinds.is_empty() { self.often.len().max(1) } else { OFTEN_EVERY };
        if let Some(kind) = self.often.get(turn) {
            return Some(*kind);
        }
        if self.deck.is_empty() {
            self.deck.clone_from(&self.kinds);
            self.deck.shuffle(&mut self.random);
        }
        self.deck.pop()
    }

    /// Sometimes chooses a second fault, of network or clients, that does not prevent the first.
    fn draw_second(&mut self, first: FaultKind) -> Option<FaultKind> {
        if faults::is_around(first) || faults::needs_fair_links(first) || self.random.random_range(0..4) > 0 {
            return None;
        }
        // F44 needs the other nodes to be sound.
        let around: Vec<FaultKind> =
            self.kinds.iter().copied().filter(|kind| faults::is_around(*kind) && *kind != FaultKind::F44).collect();
        (!around.is_empty()).then(|| around[self.random.random_range(0..around.len())])
    }

    /// Causes faults until `until`. Returns when all are repaired and every node serves.
    ///
    /// Halfway, a held upgrade is released right before a fault, which so races with the raise.
    pub async fn rage(&mut self, site: &mut Site, around: &Surroundings, until: Instant, tally: &mut Tally) -> Result<()> {
        let halfway = until - until.duration_since(Instant::now()) / 2;
        while Instant::now() < until {
            if self.ends_early && self.often.iter().chain(&self.kinds).all(|kind| tally.fired.contains_key(kind)) {
                break;
            }
            sleep(Duration::from_millis(self.random.random_range(BETWEEN_FAULTS_MS))).await;
            let Some(kind) = self.postponed.take_if(|kind| faults::is_ready(*kind, around)).or_else(|| self.draw()) else { continue };
            if !faults::is_ready(kind, around) {
                self.postponed = Some(kind);
                continue;
            }
            let second = self.draw_second(kind);
            let mut random = StdRng::seed_from_u64(self.random.random());
            let mut other = StdRng::seed_from_u64(self.random.random());
            let from_us = around.crowd.recorder.now_us();
            around.crowd.set_calm(false);
            if Instant::now() >= halfway {
                site.release_upgrade(&around.crowd).await?;
            }
            let ((made, left), made_second) = tokio::join!(
                async {
                    let made = one(kind, site, around, &mut random).await;
                    // Nodes restart when their fault ends. A burst may last longer, until all its buyers have an answer.
                    let left = site.left_unasked();
                    (made, left.and_then(|left| site.start_down().map(|()| left)))
                },
                async {
                    match second {
                        Some(second) => Some(faults::make_around(second, around, &mut other).await),
                        None => None,
                    }
                }
            );
            for (id, status) in left? {
                tally.violations.push(format!("node {id} exited by itself during {kind}: {status}"));
            }
            let killed_leader = kind == FaultKind::F1 && matches!(&made, Ok(Made::Fired { variant: crash::LEADER, .. }));
            let told = told(kind, &made);
            tally.note(kind, made);
            if let (Some(second), Some(made)) = (second, made_second) {
                tally.note(second, made);
            }
            Self::heal(site, around, kind, tally).await?;
            let told = second.iter().fold(told, |told, second| format!("{told}, with {second}"));
            self.made.push(When { told, killed_leader, from_us, to_us: around.crowd.recorder.now_us() });
        }
        if let Some(kind) = self.postponed.filter(|kind| !tally.fired.contains_key(kind)) {
            tally.made(kind, &Made::not_run("the round ended before its time came"));
        }
        around.crowd.set_calm(false);
        site.release_upgrade(&around.crowd).await?;
        around.crowd.set_calm(true);
        Ok(())
    }

    async fn heal(site: &mut Site, around: &Surroundings, kind: FaultKind, tally: &mut Tally) -> Result<()> {
        around.links.heal();
        for (id, status) in site.left_unasked()? {
            tally.violations.push(format!("node {id} exited by itself during {kind}: {status}"));
        }
        let healed = Instant::now();
        site.start_down()?;
        match probe::live_again(&around.crowd, healed).await {
            Some(after) => {
                tally.live_again.push(after);
                if after > LIVE_AGAIN_WITHIN {
                    tally.violations.push(format!("I20: no new order for {after:.2?} after {kind}"));
                }
            }
            None => tally.violations.push(format!("I20: no new order was accepted after {kind}")),
        }
        for id in site.ids() {
            site.cluster.ready(id).await?;
        }
        for node in around.crowd.nodes.all() {
            if let Err(told) = probe::serves(&around.crowd, node, (HOT, PROBE_WITHIN)).await {
                tally.violations.push(format!("I20: after {kind} {told}"));
            }
        }
        around.crowd.set_calm(true);
        Ok(())
    }
}

async fn one(kind: FaultKind, site: &mut Site, around: &Surroundings, random: &mut StdRng) -> Result<Made> {
    if faults::is_around(kind) {
        faults::make_around(kind, around, random).await
    } else {
        faults::make(kind, site, &around.crowd, random).await
    }
}

fn told(kind: FaultKind, made: &Result<Made>) -> String {
    match made {
        Ok(Made::Fired { proof, .. }) => format!("{kind}: {proof}"),
        Ok(Made::NotRun(_)) | Err(_) => kind.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chaos::plan::RoundPlan;

    fn rest(kinds: &[FaultKind]) -> Vec<FaultKind> {
        kinds.iter().copied().filter(|kind| !faults::is_often(*kind)).collect()
    }

    #[test]
    fn a_seed_repeats_its_draws_and_every_kind_comes_once_before_any_comes_twice() {
        let draws = |seed| {
            let mut nemesis = Nemesis::new(FaultKind::ALL.to_vec(), seed, 5);
            std::iter::from_fn(|| nemesis.draw()).take(3 * FaultKind::ALL.len()).collect::<Vec<_>>()
        };
        assert_eq!(draws(1), draws(1));
        assert_ne!(draws(1), draws(2));
        let all = rest(FaultKind::ALL);
        for round in rest(&draws(3)).chunks_exact(all.len()) {
            let mut kinds = round.to_vec();
            kinds.sort_unstable();
            assert_eq!(kinds, all);
        }
    }

    #[test]
    fn changes_of_members_and_of_the_leader_come_at_regular_intervals_and_alone_if_asked_for() {
        let mut nemesis = Nemesis::new(FaultKind::ALL.to_vec(), 1, 0);
        let draws: Vec<_> = std::iter::from_fn(|| nemesis.draw()).take(10 * OFTEN_EVERY).collect();
        for often in [FaultKind::F21, FaultKind::F22] {
            assert_eq!(draws.iter().filter(|kind| **kind == often).count(), 10);
            let mut nemesis = Nemesis::new(vec![often], 1, 0);
            assert!((0..OFTEN_EVERY).all(|_| nemesis.draw() == Some(often)));
        }
        assert_eq!(Nemesis::new(Vec::new(), 1, 0).draw(), None);
    }

    #[test]
    fn two_rounds_begin_with_every_kind_once_and_a_round_is_the_same_alone() {
        let all = RoundPlan::of(FaultKind::ALL, 4).unwrap().faults();
        let draws = |round: u64| {
            let half = if round == 5 { rest(&all).len() / 2 } else { rest(&all).len().div_ceil(2) };
            let mut nemesis = Nemesis::new(all.clone(), 7, round);
            std::iter::from_fn(|| nemesis.draw()).filter(|kind| !faults::is_often(*kind)).take(half).collect::<Vec<_>>()
        };
        let mut kinds = [draws(4), draws(5)].concat();
        kinds.sort_unstable();
        assert_eq!(kinds, rest(&all));
        assert_eq!(draws(4), draws(4));
        assert_ne!(draws(4), draws(6));
    }

    #[test]
    fn kinds_that_have_not_fired_come_first() {
        for seed in 0..20 {
            let mut nemesis = Nemesis::new(RoundPlan::of(FaultKind::ALL, 2).unwrap().faults(), seed, 2);
            nemesis.prefer(&[FaultKind::F5, FaultKind::F27]);
            let draws: Vec<_> = std::iter::from_fn(|| nemesis.draw()).filter(|kind| !faults::is_often(*kind)).take(3).collect();
            assert_eq!(draws, [FaultKind::F40, FaultKind::F27, FaultKind::F5]);
        }
    }

    #[test]
    fn a_second_fault_is_one_of_the_surroundings_and_spares_what_needs_fair_links() {
        let mut nemesis = Nemesis::new(FaultKind::ALL.to_vec(), 1, 0);
        let mut seconds = |first| (0..200).filter_map(|_| nemesis.draw_second(first)).collect::<Vec<_>>();
        assert!(seconds(FaultKind::F6).is_empty());
        assert!(seconds(FaultKind::F18).is_empty());
        assert!(seconds(FaultKind::F21).is_empty());
        let with_a_kill = seconds(FaultKind::F1);
        assert!(!with_a_kill.is_empty() && with_a_kill.into_iter().all(faults::is_around));
    }
}
