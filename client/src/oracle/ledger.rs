//! The ledger: every change that the cluster reports in its change feed, in log order.

use std::collections::HashMap;

use holdfast_api::{self as api, ChangeEvent, FeedChange as Told, OrderInfo, OrderStatus};

use super::body::Line;
use super::call::Content;
use super::names::{Name, Names};
use super::reductions::Reduction;

/// A position in the log: the index, and the position within the entry.
pub type Place = (u64, u16);

/// An order of the ledger, as it was accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LedgerOrder {
    /// Its id.
    pub id: Name,
    /// Log index of its acceptance.
    pub index: u64,
    /// Stamp of its acceptance, in milliseconds of cluster time.
    pub at_ms: u64,
    /// Its first deadline, in milliseconds of cluster time; `None` if it was sold at once.
    pub expires_at_ms: Option<u64>,
    /// The buyer.
    pub buyer: Name,
    /// Its lines, one for each SKU, in the order of the request.
    pub lines: Box<[Line]>,
    /// The node that admitted it.
    pub node: u64,
    /// Its idempotency key, if the ledger has it.
    pub key: Option<Name>,
    /// A hash of the order's content, for comparison with the clients' answers; `None` if the ledger was not read from a feed.
    pub content: Option<Content>,
}

/// The change in an entry of the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// The order with this number in [`Ledger::orders`] gets this status.
    Order(u32, OrderStatus),
    /// A partial return, given by its position in [`Ledger::reductions`].
    Reduced(u32),
    /// Stock was adjusted.
    Adjusted {
        /// The SKU.
        sku: Name,
        /// Units added; negative if removed.
        delta: i64,
        /// Stock after the adjustment.
        stock: u64,
        /// The operator's reference.
        reference: Option<Name>,
    },
    /// No unit of this SKU can be bought any more.
    SoldOut(Name),
}

/// One entry of the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Its position in the Raft log.
    pub place: Place,
    /// Its stamp, in milliseconds of cluster time.
    pub at_ms: u64,
    /// What changed.
    pub change: Change,
}

/// All changes, in log order. Takes about 300 bytes for an order.
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    orders: Vec<LedgerOrder>,
    entries: Vec<Entry>,
    by_id: HashMap<Name, u32>,
    pub(super) reductions: Vec<Reduction>,
    /// For each order number, the positions of its partial returns in `reductions`.
    pub(super) reduced: HashMap<u32, Vec<u32>>,
    /// Faults found while reading: an order whose content changed or does not add up, an event that cannot be parsed.
    pub(super) flaws: Vec<String>,
}

impl Ledger {
    /// Adds the next event of the feed.
    pub fn push(&mut self, event: &ChangeEvent, names: &mut Names) {
        let place = (event.index, event.position);
        let change = match &event.change {
            Told::OrderHeld { order, .. }
            | Told::OrderConfirmed { order, .. }
            | Told::OrderReleased { order, .. }
            | Told::OrderExpired { order, .. }
            | Told::OrderCancelled { order, .. } => self.push_order(event, order, names),
            Told::OrderReduced { order, returned, .. } => {
                let Some(number) = self.push_reduction(event, order, returned, names) else { return };
                Change::Reduced(number)
            }
            Told::StockAdjusted { sku, delta, stock, reference, .. } => Change::Adjusted {
                sku: names.number(sku),
                delta: *delta,
                stock: *stock,
                reference: reference.as_ref().map(|reference| names.number(reference)),
            },
            Told::SoldOut { sku, .. } => Change::SoldOut(names.number(sku)),
            Told::BackInStock { .. } | Told::PlaceServed { .. } | Told::LineDrawn { .. } => return,
            _ => {
                self.flaws.push(format!("an event of unknown type at index {}, position {}", event.index, event.position));
                return;
            }
        };
        self.entries.push(Entry { place, at_ms: event.at.0, change });
    }

    fn push_order(&mut self, event: &ChangeEvent, reported: &OrderInfo, names: &mut Names) -> Change {
        let status = match event.change {
            Told::OrderConfirmed { .. } => OrderStatus::Confirmed,
            Told::OrderReleased { .. } => OrderStatus::Released,
            Told::OrderExpired { .. } => OrderStatus::Expired,
            Told::OrderCancelled { .. } => OrderStatus::Cancelled,
            _ => OrderStatus::Held,
        };
        let order = LedgerOrder {
            id: names.number(&reported.id),
            index: event.index,
            at_ms: reported.created_at.0,
            expires_at_ms: reported.expires_at.map(|at| at.0),
            buyer: names.number(&reported.buyer),
            lines: lines_of(&reported.lines, names),
            node: reported.node,
            key: None,
            content: Some(Content::of(reported)),
        };
        self.check_erased(reported, event.index);
        if reported.status != status {
            self.flaws.push(format!(
                "{} has status {} in an event that makes it {status}, at index {}",
                reported.id, reported.status, event.index
            ));
        }
        if let Some(&number) = self.by_id.get(&order.id) {
            let known = &self.orders[number as usize];
            if (known.buyer, self.left(known), known.at_ms, known.node) != (order.buyer, &*order.lines, order.at_ms, order.node) {
                self.flaws.push(format!("{} has different content at index {}", reported.id, event.index));
            }
            return Change::Order(number, status);
        }
        Change::Order(self.accept(order), status)
    }

    /// Records a flaw if an erased order still has its reference or metadata.
    pub(super) fn check_erased(&mut self, reported: &OrderInfo, index: u64) {
        if reported.buyer.is_empty() && (reported.reference.is_some() || reported.metadata.is_some()) {
            self.flaws.push(format!("{} is erased, and keeps a text at index {index}", reported.id));
        }
    }

    pub(super) fn set_buyer(&mut self, number: u32, buyer: Name) {
        self.orders[number as usize].buyer = buyer;
    }

    /// Adds an order and returns its number. Then add the entry that accepts it with [`enter`](Self::enter). This is for callers that build
    /// the ledger from another source than the change feed.
    ///
    /// # Panics
    /// With more than 2^32 orders.
    #[allow(clippy::expect_used, reason = "2^32 orders are 400 GB")]
    pub fn accept(&mut self, order: LedgerOrder) -> u32 {
        let number = u32::try_from(self.orders.len()).expect("fewer than 2^32 orders");
        if self.by_id.insert(order.id, number).is_some() {
            self.flaws.push(format!("an order id is used twice, the second time at index {}", order.index));
        }
        self.orders.push(order);
        number
    }

    /// Adds the next entry directly, for callers that build the ledger from another source than the change feed.
    pub fn enter(&mut self, entry: Entry) {
        self.entries.push(entry);
    }

    /// All orders, in order of acceptance.
    pub fn orders(&self) -> &[LedgerOrder] {
        &self.orders
    }

    /// All partial returns of orders, in log order.
    pub fn reductions(&self) -> &[Reduction] {
        &self.reductions
    }

    /// All entries.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// The number of the order with this id.
    pub fn number(&self, id: Name) -> Option<u32> {
        self.by_id.get(&id).copied()
    }

    /// An entry in one readable line.
    pub fn tell(&self, entry: &Entry, names: &Names) -> String {
        let Entry { place: (index, position), at_ms, change } = entry;
        let order = |number: u32| {
            let order = self.orders.get(number as usize);
            let [id, buyer] =
                [order.map(|order| order.id), order.map(|order| order.buyer)].map(|name| name.map_or("?", |name| names.text(name)));
            format!("{id} of {buyer}")
        };
        let text = match change {
            Change::Order(number, status) => format!("{} {status}", order(*number)),
            Change::Reduced(number) => {
                let reduction = self.reductions.get(*number as usize);
                format!("{} reduced", reduction.map_or_else(|| "?".to_owned(), |reduction| order(reduction.order)))
            }
            Change::Adjusted { sku, delta, stock, .. } => format!("{} adjusted by {delta} to {stock}", names.text(*sku)),
            Change::SoldOut(sku) => format!("{} sold out", names.text(*sku)),
        };
        format!("{index}-{position} at {at_ms}: {text}")
    }

    /// The first difference between this ledger and another node's. Both must have been read with the same `Names`.
    pub fn difference(&self, other: &Self) -> Option<String> {
        let at = self.entries.iter().zip(&other.entries).position(|(one, two)| one != two);
        if let Some(at) = at {
            return Some(format!("{:?} against {:?}", self.entries[at], other.entries[at]));
        }
        if self.entries.len() != other.entries.len() {
            return Some(format!("{} entries against {}", self.entries.len(), other.entries.len()));
        }
        let differs = self.orders.iter().zip(&other.orders).find(|(one, two)| one != two);
        if let Some((one, two)) = differs {
            return Some(format!("{one:?} against {two:?}"));
        }
        let differs = self.reductions.iter().zip(&other.reductions).find(|(one, two)| one != two);
        if let Some((one, two)) = differs {
            return Some(format!("{one:?} against {two:?}"));
        }
        (self.flaws != other.flaws).then(|| format!("flaws {:?} against {:?}", self.flaws, other.flaws))
    }

    /// Faults found while reading.
    pub(super) fn flaws(&self) -> &[String] {
        &self.flaws
    }
}

/// Converts the API's order lines to the oracle's, in which each SKU is a `Name`.
pub(super) fn lines_of(lines: &[api::LineInfo], names: &mut Names) -> Box<[Line]> {
    lines.iter().map(|line| Line { sku: names.number(&line.sku), units: line.quantity }).collect()
}
