//! What the buyers of one run have received so far. The page draws the hall and the rates from this, and not from the nodes' own figures.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use holdfast_client::api::{OrderInfo, OrderStatus};
use holdfast_client::bench::Histogram;
use serde::Serialize;
use serde_json::{Value, json};

use super::hall::Hall;
use super::verdict::{Receipt, Verdict, seats_of};

/// The marks of seats. A sold seat has the last digit of the id of the node that took its order.
const FREE: u8 = b'.';
const HELD: u8 = b'h';
pub(super) const FAULTY: u8 = b'!';

#[derive(Serialize)]
#[serde(tag = "name", rename_all = "lowercase")]
pub(super) enum Phase {
    Idle,
    Selling,
    Checking,
    Done { verdict: Verdict },
    Failed { reason: String },
}

pub(super) struct Progress {
    pub(super) phase: Phase,
    pub(super) receipts: Vec<Receipt>,
    /// The number of buyers so far. Each ends as paid, refused or failed.
    pub(super) arrived: usize,
    pub(super) paid: usize,
    pub(super) refused: usize,
    /// Those who got no definite response, or whose confirm was refused.
    pub(super) failed: usize,
    /// How often the page has killed a leader during the sale.
    pub(super) kills: usize,
    began: Instant,
    /// A mark for each seat of the plan.
    seats: Vec<u8>,
    /// The number of orders by node and second.
    orders: BTreeMap<u64, BTreeMap<u64, u32>>,
    /// The time from a buyer's arrival to the hold, with all retries.
    waits: Histogram,
}

impl Progress {
    pub(super) fn new(phase: Phase, hall: &Hall) -> Self {
        Self {
            phase,
            receipts: Vec::new(),
            arrived: 0,
            paid: 0,
            refused: 0,
            failed: 0,
            kills: 0,
            began: Instant::now(),
            seats: vec![FREE; hall.numbers.len()],
            orders: BTreeMap::new(),
            waits: Histogram::default(),
        }
    }

    pub(super) fn count_order(&mut self, node: u64, waited: Duration) {
        *self.orders.entry(node).or_default().entry(self.began.elapsed().as_secs()).or_default() += 1;
        self.waits.record(waited);
    }

    /// Keeps a response as a receipt, and marks its seats.
    pub(super) fn keep(&mut self, hall: &Hall, buyer: &str, order: OrderInfo) {
        self.mark(hall, seats_of(&order), if order.status == OrderStatus::Confirmed { b'0' + (order.node % 10) as u8 } else { HELD });
        self.receipts.push(Receipt { buyer: buyer.to_owned(), order });
    }

    pub(super) fn mark<'a>(&mut self, hall: &Hall, seats: impl IntoIterator<Item = &'a String>, mark: u8) {
        for number in seats.into_iter().filter_map(|seat| hall.numbers.get(seat)) {
            self.seats[*number] = mark;
        }
    }

    pub(super) fn to_json(&self) -> Value {
        json!({
            "phase": self.phase,
            "second": self.began.elapsed().as_secs(),
            "seats": String::from_utf8_lossy(&self.seats),
            "orders": self.orders,
            "arrived": self.arrived,
            "paid": self.paid,
            "refused": self.refused,
            "kills": self.kills,
            "median_wait_seconds": self.waits.percentile(50.0).as_secs_f64(),
            "longest_wait_seconds": self.waits.max().as_secs_f64(),
        })
    }
}
