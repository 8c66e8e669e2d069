//! Which kinds of faults a round has, and how its cluster is built.
//!
//! The number of the round decides, and no chance: any four rounds in a row have every kind but F32 and F48, which have clusters of
//! their own.

use super::fault::FaultKind::{
    self, F21, F27, F28, F29, F30, F31, F32, F33, F34, F35, F36, F37, F38, F39, F40, F41, F42, F43, F45, F49, F50, F51,
};
use super::faults;
use super::limits::{APART_EVERY_ROUNDS, PLAIN_EVERY_ROUNDS, SMALL_BATCHES_EVERY_ROUNDS};
use super::machine::Machine;

/// The routines of four rounds in a row. The odd rounds have no past, so their faults hit a new cluster.
/// Only one round drops history (F49), so that the others can check all of it at their end.
const ROUTINES: [&[FaultKind]; 4] = [
    &[F28, F29, F30, F31, F33, F34, F35, F36, F37, F38, F39, F43, F45, F50, F51],
    &[F31, F50],
    &[F28, F30, F31, F33, F34, F35, F36, F37, F38, F39, F43, F45, F49, F50, F51],
    &[F29, F30, F33, F34, F35, F36, F37, F38, F43, F50],
];

/// The plan of one round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoundPlan {
    /// Its number in the run.
    pub number: u64,
    /// Its faults and routines.
    pub kinds: Vec<FaultKind>,
    /// Whether cables join the nodes, and not proxies.
    pub on_cables: bool,
}

impl RoundPlan {
    /// The round with faults one after another, if any of `asked` belongs there. Some faults need proxies and one needs cables, so two rounds
    /// with the ones and two with the other take turns.
    pub fn of(asked: &[FaultKind], number: u64) -> Option<RoundPlan> {
        let (needs_proxies, place) = (|kind: &FaultKind| faults::needs_proxies(*kind), (number % 4) as usize);
        let on_cables = asked.contains(&F27) && (place >= 2 || !asked.iter().any(needs_proxies));
        let fits = |kind: &FaultKind| match *kind {
            F27 => on_cables,
            kind if faults::has_own_cluster(kind) => false,
            F40 => asked.contains(&F39) && ROUTINES[place].contains(&F39),
            // No node can join without a secret.
            F21 | F41 | F42 => has_secret(number, on_cables),
            kind if faults::is_routine(kind) => ROUTINES[place].contains(&kind),
            kind => !(on_cables && needs_proxies(&kind)),
        };
        let kinds: Vec<FaultKind> = asked.iter().copied().filter(fits).collect();
        (!kinds.is_empty()).then_some(RoundPlan { number, kinds, on_cables })
    }

    /// The same for the kinds that are still `due`, if any of them belongs there. Every routine of `asked` goes on beside them. Routines
    /// begin their acts during faults, so without a due fault the round has all.
    pub fn with(due: &[FaultKind], asked: &[FaultKind], number: u64) -> Option<RoundPlan> {
        let has_fault = due.iter().any(|kind| !faults::is_routine(*kind) && !faults::has_own_cluster(*kind));
        let kinds: Vec<FaultKind> =
            asked.iter().copied().filter(|kind| !has_fault || due.contains(kind) || faults::is_routine(*kind)).collect();
        RoundPlan::of(&kinds, number).filter(|plan| due.iter().any(|kind| plan.has(*kind)))
    }

    /// The clusters of single kinds that come before that round.
    pub fn apart(asked: &[FaultKind], number: u64) -> Vec<RoundPlan> {
        let is_due = asked.iter().all(|kind| faults::has_own_cluster(*kind)) || number.is_multiple_of(APART_EVERY_ROUNDS);
        let kinds = asked.iter().filter(|kind| is_due && faults::has_own_cluster(**kind));
        kinds.map(|kind| RoundPlan { number, kinds: vec![*kind], on_cables: false }).collect()
    }

    /// How many nodes found its cluster.
    pub fn founders(&self) -> u8 {
        if self.has(FaultKind::F48) { 5 } else { 3 }
    }

    /// Whether the round has this kind.
    pub fn has(&self, kind: FaultKind) -> bool {
        self.kinds.contains(&kind)
    }

    /// The faults that the nemesis causes.
    pub fn faults(&self) -> Vec<FaultKind> {
        self.kinds.iter().copied().filter(|kind| !faults::is_routine(*kind) && *kind != F32).collect()
    }

    /// Whether the cluster forgets keys and orders as early as it can.
    pub fn forgets(&self) -> bool {
        [F36, F37, F38, F39, F43, F45, F49, F51].into_iter().any(|kind| self.has(kind))
    }

    /// Whether the cluster has a past that it has forgotten when the faults begin.
    pub fn has_past(&self) -> bool {
        [F36, F39, F45, F49, F51].into_iter().any(|kind| self.has(kind))
    }

    /// Whether the cluster has a secret, and so encrypts the traffic between its nodes.
    pub fn has_secret(&self) -> bool {
        has_secret(self.number, self.on_cables)
    }

    /// Whether batches are so small that a burst exceeds what the nodes admit.
    pub fn has_small_batches(&self) -> bool {
        self.has(FaultKind::F25) && self.number.is_multiple_of(SMALL_BATCHES_EVERY_ROUNDS)
    }

    /// The founder that holds the upgrade at first. The odd rounds have one, but for F32, which allows no other restart.
    pub fn holder(&self) -> Option<u64> {
        (self.number % 2 == 1 && !self.has(F32)).then(|| self.number / 2 % u64::from(self.founders()) + 1)
    }
}

/// Nodes on cables listen off loopback, so they need one.
fn has_secret(number: u64, on_cables: bool) -> bool {
    on_cables || number % PLAIN_EVERY_ROUNDS != 1
}

/// The possible kinds of faults, and the reasons against the others.
pub fn possible(asked: &[FaultKind], machine: &Machine) -> (Vec<FaultKind>, Vec<(FaultKind, String)>) {
    let (mut can, mut cannot) = (Vec::new(), Vec::new());
    // A scrub needs erasures.
    let implied = (asked.contains(&F40) && !asked.contains(&F39)).then_some(F39);
    for kind in asked.iter().copied().chain(implied) {
        match faults::why_not(kind, machine) {
            None => can.push(kind),
            Some(reason) => cannot.push((kind, reason)),
        }
    }
    (can, cannot)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::chaos::fault::FaultKind::{F1, F6, F48};

    #[test]
    fn four_rounds_have_every_kind_and_never_proxies_with_cables() {
        let plans: Vec<RoundPlan> = (0..4).filter_map(|number| RoundPlan::of(FaultKind::ALL, number)).collect();
        let all: BTreeSet<FaultKind> = plans.iter().flat_map(|plan| plan.kinds.clone()).chain([F32, F48]).collect();
        assert_eq!(all.len(), FaultKind::ALL.len());
        for plan in plans {
            assert_eq!(plan.on_cables, plan.has(F27));
            assert_eq!([plan.has(F21), plan.has(F42)], [plan.has_secret(); 2]);
            assert_ne!(plan.on_cables, plan.has(F6));
            assert_eq!((plan.has(F40), plan.has(F41)), (plan.has(F39), plan.has_secret()));
        }
        assert_eq!(possible(&[F40], &Machine::default()).0, [F40, F39]);
        assert_eq!(RoundPlan::of(&[F27], 0), Some(RoundPlan { number: 0, kinds: vec![F27], on_cables: true }));
        assert_eq!(RoundPlan::of(&[F1], 2), Some(RoundPlan { number: 2, kinds: vec![F1], on_cables: false }));
    }

    #[test]
    fn a_round_for_due_kinds_has_them_with_its_routines_or_is_left_out() {
        let with = |due: &[FaultKind], number| RoundPlan::with(due, FaultKind::ALL, number);
        assert_eq!(with(&[F6], 2).unwrap().kinds, [F6, F28, F30, F31, F33, F34, F35, F36, F37, F38, F39, F43, F45, F49, F50, F51]);
        assert!(with(&[F28], 1).is_none() && with(&[F32], 0).is_none() && with(&[F28], 2).unwrap().has(F1));
        assert!((0..4).all(|number| with(FaultKind::ALL, number) == RoundPlan::of(FaultKind::ALL, number)));
    }

    #[test]
    fn a_run_begins_with_the_clusters_of_single_kinds_and_with_every_routine_but_drops() {
        let apart = |asked: &[FaultKind], number| RoundPlan::apart(asked, number).into_iter().map(|plan| plan.kinds).collect::<Vec<_>>();
        assert_eq!(apart(FaultKind::ALL, 0), [[F32], [F48]]);
        assert!(apart(FaultKind::ALL, 1).is_empty() && apart(&[F1], 0).is_empty());
        let first = RoundPlan::of(FaultKind::ALL, 0).unwrap();
        assert!(FaultKind::ALL.iter().filter(|kind| faults::is_routine(**kind)).all(|kind| first.has(*kind) == (*kind != F49)));
        assert!(RoundPlan::of(FaultKind::ALL, 2).unwrap().has(F49));
        assert!(apart(&[F32], 3) == [[F32]] && RoundPlan::of(&[F32], 3).is_none());
    }
}
