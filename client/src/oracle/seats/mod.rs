//! Judges seats by the buyers' requests and responses, and by the change feed. [`judge_with_sales`](super::judge_with_sales) counts the same
//! orders as units.
//!
//! On each leg a seat has one live order at most, and none if it is blocked (I2). An order has one seat for each unit, and returns only its
//! own seats (I12). It gets what was asked for, and a party sits together (I7). Every answer shows the seats of its order (I5, I8). Maps
//! are true at their index (I16), and so are refusals (I17). It does not judge *which* free seats are the best ones.
//!
//! | module | holds |
//! |---|---|
//! | `map` | the owner of each seat and leg |
//! | `replay` | the feed by itself, and against what was asked for |
//! | `answers` | orders, maps and refusals in answers |

mod answers;
mod map;
mod replay;

use std::collections::BTreeMap;

use holdfast_api::{
    AvailabilityInfo, ChangeEvent, FeedChange, NewLine, OrderInfo, PlanRow, Problem, ProblemKind, ProblemType, ReturnLine, SeatMap,
};

use self::answers::{Claim, Said};
use self::map::Map;
use self::replay::Replay;
use super::answer::Answer;
use super::judgement::Judgement;

/// The SKUs with a seating plan, and their buyers' requests and responses. The run must not reuse the name of such a SKU.
#[derive(Clone, Debug, Default)]
pub struct SeatBook {
    /// The initial seat maps, with all seats free, by the SKU that has the seating plan.
    maps: BTreeMap<String, Map>,
    /// Maps each SKU with seats to the SKU that has its seating plan: to itself if it has its own plan, otherwise to the sale whose plan it
    /// shares.
    map_of: BTreeMap<String, String>,
    /// The requested orders, by idempotency key.
    wishes: BTreeMap<String, Wish>,
    /// The lines of each partial return, by the id of its order.
    returns: BTreeMap<String, Vec<Vec<Asked>>>,
    /// The orders that responses showed, each with its idempotency key if the call placed the order.
    shown: Vec<(Option<String>, OrderInfo)>,
    claims: Vec<Claim>,
}

/// What all attempts of one idempotency key ask for.
#[derive(Clone, Debug)]
struct Wish {
    buyer: String,
    lines: Vec<Asked>,
}

/// A line of an order or a partial return.
#[derive(Clone, Debug, Default)]
struct Asked {
    sku: String,
    quantity: u32,
    seats: Vec<String>,
    apart: bool,
    from: Option<String>,
    to: Option<String>,
}

impl SeatBook {
    /// Adds a SKU that has a seating plan: goods or a sale. `stops` is the route of a train, and empty otherwise.
    pub fn map(&mut self, sku: &str, rows: &[PlanRow], stops: &[&str]) {
        self.maps.insert(sku.to_owned(), Map::new(rows, stops));
        self.goods(sku, sku);
    }

    /// Adds goods that lie under a sale with a plan.
    pub fn goods(&mut self, sku: &str, sale: &str) {
        self.map_of.insert(sku.to_owned(), sale.to_owned());
    }

    /// Records the order that is requested with the idempotency key `key`. `lines` must name each SKU once. Record either all orders of a
    /// buyer, or none. Orders that a waiting line creates need not be recorded.
    pub fn ask(&mut self, key: &str, buyer: &str, lines: &[NewLine<'_>]) {
        let asked = |line: &NewLine<'_>| Asked {
            sku: line.sku.to_string(),
            quantity: line.quantity,
            seats: line.seats.iter().map(ToString::to_string).collect(),
            apart: line.apart,
            from: line.from.as_deref().map(str::to_owned),
            to: line.to.as_deref().map(str::to_owned),
        };
        self.wishes.insert(key.to_owned(), Wish { buyer: buyer.to_owned(), lines: lines.iter().map(asked).collect() });
    }

    /// Records a requested partial return, once for all its attempts. Record either all partial returns of an order, or none.
    pub fn ask_return(&mut self, order: &str, lines: &[ReturnLine<'_>]) {
        let asked = |line: &ReturnLine<'_>| {
            let seats = line.seats.iter().map(ToString::to_string).collect();
            Asked { sku: line.sku.to_string(), quantity: line.quantity, seats, ..Asked::default() }
        };
        self.returns.entry(order.to_owned()).or_default().push(lines.iter().map(asked).collect());
    }

    /// Notes the answer to an attempt with the idempotency key `key`. Problems that say nothing about seats are skipped.
    pub fn answered(&mut self, key: &str, answer: Answer<'_>) {
        if matches!(answer.status, 200 | 201) {
            self.shown.extend(serde_json::from_slice(answer.body).ok().map(|order| (Some(key.to_owned()), order)));
            return;
        }
        let Ok(problem) = serde_json::from_slice::<Problem>(answer.body) else { return };
        let is_about_seats = matches!(
            problem.any_kind(),
            Some(
                ProblemKind::SeatTaken
                    | ProblemKind::NotTogether
                    | ProblemKind::Released(ProblemType::SoldOut | ProblemType::InsufficientStock)
            )
        );
        if let Some(map) = problem.sku.clone().filter(|sku| is_about_seats && self.maps.contains_key(sku)) {
            self.claims.push(Claim { index: problem.index.unwrap_or(0), map, said: Said::Refusal(key.to_owned(), Box::new(problem)) });
        }
    }

    /// Notes an order in the answer to a step, a partial return or a read.
    pub fn shown(&mut self, order: OrderInfo) {
        self.shown.push((None, order));
    }

    /// Notes a map that was read.
    pub fn looked(&mut self, map: SeatMap) {
        self.claims.push(Claim { index: map.index, map: map.sku.clone(), said: Said::Map(Box::new(map)) });
    }

    /// Records a read of availability. The SKU must have a seating plan, be on sale, have no waiting line, and be limited by no other SKU's
    /// stock.
    pub fn counted(&mut self, availability: AvailabilityInfo) {
        self.claims.push(Claim { index: availability.index, map: availability.sku.clone(), said: Said::Count(Box::new(availability)) });
    }

    /// Whether an event is about one of the SKUs with seats. [`judge`](Self::judge) needs no others.
    pub fn concerns(&self, event: &ChangeEvent) -> bool {
        match &event.change {
            FeedChange::StockAdjusted { sku, .. } => self.maps.contains_key(sku),
            FeedChange::OrderReduced { returned, .. } if returned.iter().any(|line| self.map_of.contains_key(&line.sku)) => true,
            change => change.order().is_some_and(|order| order.lines.iter().any(|line| self.map_of.contains_key(&line.sku))),
        }
    }

    /// Replays the feed, which must begin before the first order and end after the last answer. The result has only two counts: `orders`,
    /// and `calls`, the number of responses that were judged.
    pub fn judge(&self, feed: &[ChangeEvent]) -> Judgement {
        let mut replay = Replay::new(self);
        let mut claims: Vec<&Claim> = self.claims.iter().collect();
        claims.sort_by_key(|claim| claim.index);
        let mut claims = claims.into_iter().peekable();
        for entry in feed.chunk_by(|one, next| one.index == next.index) {
            let index = entry[0].index;
            while let Some(claim) = claims.next_if(|claim| claim.index < index) {
                replay.check_claim(claim);
            }
            // A log entry can have several events, and a refusal does not say between which of them it was decided. So it is justified if
            // it was true at any point in its entry.
            let mut open: Vec<&Claim> = std::iter::from_fn(|| claims.next_if(|claim| claim.index == index)).collect();
            for event in entry {
                open.retain(|claim| !(matches!(claim.said, Said::Refusal(..)) && replay.is_true(claim)));
                replay.take(event);
            }
            for claim in open {
                replay.check_claim(claim);
            }
        }
        claims.for_each(|claim| replay.check_claim(claim));
        replay.check_shown();
        (replay.judgement.counts.orders, replay.judgement.counts.calls) = (replay.orders.len(), self.shown.len() + self.claims.len());
        replay.judgement
    }
}
