//! One SKU on a single machine that does one thing at a time, written from `docs/guarantees.md`. It shares no code with the product.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The SKU as `histories.py` creates it.
const STOCK: i64 = 40;
const PER_BUYER_LIMIT: i64 = 6;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    Held,
    Confirmed,
    Released,
    Cancelled,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize)]
pub struct Order {
    buyer: u32,
    units: i64,
    status: Status,
}

/// A request. An order is named by its Idempotency-Key.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Request {
    Order {
        key: u32,
        order: Order,
    },
    Step {
        key: u32,
        to: Status,
    },
    Adjust(i64),
    /// A read has its answer with it.
    Availability {
        available: i64,
        held: i64,
    },
    Audit {
        stock: i64,
        held: i64,
        confirmed: i64,
    },
}

/// What the caller has learned. A refusal is named by its problem type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Answer {
    Done,
    Replayed,
    Unknown,
    SoldOut,
    InsufficientStock,
    BuyerLimit,
    OrderState,
    UnknownOrder,
    AdjustmentRefused,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sku {
    stock: i64,
    orders: BTreeMap<u32, Order>,
}

impl Sku {
    pub fn new() -> Self {
        Self { stock: STOCK, orders: BTreeMap::new() }
    }

    /// Carries out `request`. Returns whether it may get `answer`.
    pub fn allows(&mut self, request: Request, answer: Answer) -> bool {
        let is_right = match request {
            Request::Order { key, order } => self.order(key, order, answer),
            Request::Step { key, to } => self.step(key, to) == answer,
            Request::Adjust(delta) if self.available() + delta < 0 => answer == Answer::AdjustmentRefused,
            Request::Adjust(delta) => {
                self.stock += delta;
                answer == Answer::Done
            }
            Request::Availability { available, held } => (available, held) == (self.available(), self.in_status(Status::Held)),
            Request::Audit { stock, held, confirmed } => {
                (stock, held, confirmed) == (self.stock, self.in_status(Status::Held), self.in_status(Status::Confirmed))
            }
        };
        is_right || answer == Answer::Unknown
    }

    /// Guarantees 1, 3 and 4.
    fn order(&mut self, key: u32, order: Order, answer: Answer) -> bool {
        if self.orders.contains_key(&key) {
            return answer == Answer::Replayed;
        }
        let (available, has) = (self.available(), self.units(|other| other.buyer == order.buyer && is_live(other)));
        let (lacks, exceeds) = (available < order.units, has + order.units > PER_BUYER_LIMIT);
        if !lacks && !exceeds {
            self.orders.insert(key, order);
        }
        match answer {
            // A node may have repeated the attempt itself.
            Answer::Done | Answer::Replayed => !lacks && !exceeds,
            Answer::SoldOut => available == 0,
            Answer::InsufficientStock => lacks,
            Answer::BuyerLimit => exceeds,
            _ => false,
        }
    }

    /// Guarantee 11. Each step is safe to repeat.
    fn step(&mut self, key: u32, to: Status) -> Answer {
        let Some(order) = self.orders.get_mut(&key) else { return Answer::UnknownOrder };
        let from = if to == Status::Cancelled { Status::Confirmed } else { Status::Held };
        if order.status == from {
            order.status = to;
        }
        if order.status == to { Answer::Done } else { Answer::OrderState }
    }

    fn available(&self) -> i64 {
        self.stock - self.units(is_live)
    }

    fn in_status(&self, status: Status) -> i64 {
        self.units(|order| order.status == status)
    }

    fn units(&self, counts: impl Fn(&Order) -> bool) -> i64 {
        self.orders.values().filter(|order| counts(order)).map(|order| order.units).sum()
    }
}

fn is_live(order: &Order) -> bool {
    matches!(order.status, Status::Held | Status::Confirmed)
}
