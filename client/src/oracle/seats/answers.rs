//! Compares answers with the replay: the seats of orders (I5, I8), maps and counts (I16), and refusals (I17).

use std::collections::HashMap;

use holdfast_api::{AvailabilityInfo, Problem, ProblemKind, ProblemType, SeatMap};

use super::map::{Legs, Map, Use};
use super::replay::Replay;
use super::{Asked, Wish};
use crate::oracle::judgement::Invariant;

/// What a response claimed about a SKU's seats at a log index: a refusal, a seat map or a count of free seats.
#[derive(Clone, Debug)]
pub(super) struct Claim {
    pub(super) index: u64,
    /// The SKU that has the plan.
    pub(super) map: String,
    pub(super) said: Said,
}

#[derive(Clone, Debug)]
pub(super) enum Said {
    /// The idempotency key of a refused order, and its problem.
    Refusal(String, Box<Problem>),
    Map(Box<SeatMap>),
    Count(Box<AvailabilityInfo>),
}

impl Replay<'_> {
    /// Reports a violation if `claim` contradicts the replayed seat map. The replay must have reached the claim's index.
    pub(super) fn check_claim(&mut self, claim: &Claim) {
        if self.is_true(claim) {
            return;
        }
        let wish = if let Said::Refusal(key, _) = &claim.said { self.book.wishes.get(key) } else { None };
        let invariant = if matches!(claim.said, Said::Refusal(..)) { Invariant::I17 } else { Invariant::I16 };
        let map = self.maps.get(&claim.map);
        self.judgement.violation(invariant, || {
            let free_on = |map: &Map, leg: usize| map.free(&(leg..leg + 1)).collect::<Vec<_>>();
            let free = map.map(|map| map.route().map(|leg| free_on(map, leg)).collect::<Vec<_>>());
            format!("not true: {claim:?}, asked {wish:?}; the free seats of each leg are {free:?}")
        });
    }

    pub(super) fn is_true(&self, claim: &Claim) -> bool {
        let Some(map) = self.maps.get(&claim.map) else { return false };
        match &claim.said {
            Said::Refusal(key, problem) => self.book.wishes.get(key).is_some_and(|wish| self.is_justified(map, wish, problem)),
            Said::Map(shown) => map.legs(shown.from.as_deref(), shown.to.as_deref()).is_some_and(|legs| is_shown(map, &legs, shown)),
            Said::Count(shown) => map.legs(shown.from.as_deref(), shown.to.as_deref()).is_some_and(|legs| {
                let free = map.free(&legs).count() as u64;
                (shown.available, shown.sold_out, shown.is_final) == (free, free == 0, free == 0 && !map.has_hold(&legs))
            }),
        }
    }

    fn is_justified(&self, map: &Map, wish: &Wish, problem: &Problem) -> bool {
        let party: Vec<&Asked> = wish.lines.iter().filter(|line| self.book.map_of.get(&line.sku) == problem.sku.as_ref()).collect();
        let Some(first) = party.first() else { return false };
        let Some(legs) = map.legs(first.from.as_deref(), first.to.as_deref()) else { return false };
        let (size, free) = (party.iter().map(|line| u64::from(line.quantity)).sum::<u64>(), map.free(&legs).count() as u64);
        match problem.any_kind() {
            Some(ProblemKind::Released(ProblemType::SoldOut)) => free == 0 && !(problem.is_final == Some(true) && map.has_hold(&legs)),
            Some(ProblemKind::Released(ProblemType::InsufficientStock)) => problem.available == Some(free) && free < size,
            Some(ProblemKind::NotTogether) => {
                let most = map.longest_run(&legs) as u64;
                first.seats.is_empty() && !first.apart && problem.available == Some(most) && most < size
            }
            Some(ProblemKind::SeatTaken) => {
                let seats = problem.pointer.as_deref().and_then(|pointer| map.numbers(named_by(pointer, wish)?));
                seats.is_some_and(|seats| seats.iter().all(|seat| !map.is(*seat, &legs, Use::Free)))
            }
            _ => false,
        }
    }

    /// Checks that each order in a response shows lines that it had at the response's index or later. Later is allowed because a node reads
    /// the lines after the status. Call this after replaying the whole feed.
    pub(super) fn check_shown(&mut self) {
        let (book, mut ids) = (self.book, HashMap::new());
        for (key, order) in &book.shown {
            let Some(life) = self.orders.get(&*order.id) else {
                if order.lines.iter().any(|line| book.map_of.contains_key(&line.sku)) {
                    self.judgement.violation(Invariant::I5, || format!("an order with seats is not in the feed: {order:?}"));
                }
                continue;
            };
            let current = life.lines.partition_point(|(from, _)| *from < order.index).saturating_sub(1);
            if !life.lines[current..].iter().any(|(_, lines)| **lines == order.lines) {
                self.judgement.violation(Invariant::I5, || format!("an answer has other seats than {:?}: {order:?}", life.lines));
            }
            let Some(key) = key else { continue };
            let wish = book.wishes.get(key);
            if *ids.entry(key).or_insert(&order.id) != &order.id || !wish.is_some_and(|wish| self.fulfils(life.lines[0].1, &wish.lines)) {
                self.judgement.violation(Invariant::I8, || format!("the key {key} with {wish:?} gets another order: {order:?}"));
            }
        }
    }
}

fn is_shown(map: &Map, legs: &Legs, shown: &SeatMap) -> bool {
    let blocked = || map.seats().filter(|seat| map.is(*seat, legs, Use::Blocked));
    shown.free.iter().eq(map.free(legs))
        && (shown.available, shown.seats as usize) == (shown.free.count(), map.seats().len())
        && shown.blocked.as_ref().is_none_or(|bits| bits.iter().eq(blocked()))
}

/// Finds the seat of `wish` that a JSON pointer such as `/lines/0/seats/1` refers to, as a slice of one name.
fn named_by<'w>(pointer: &str, wish: &'w Wish) -> Option<&'w [String]> {
    let (line, seat) = pointer.strip_prefix("/lines/")?.split_once("/seats/")?;
    wish.lines.get(line.parse::<usize>().ok()?)?.seats.get(seat.parse::<usize>().ok()?).map(std::slice::from_ref)
}
