//! A seeded random history with every kind of key, and a way to collect the results of every kind of read from a log.

use holdfast_inventory::{
    AuditAction, AuditEntry, AuditResult, BuyerHash, Event, EventKind, KeyHash, LogIndex, NodeId, Order, OrderLine, OrderLines,
    OrderOption, OrderRef, SkuId, Stamp, Status, Who, reference_hash,
};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::limits::{LIST_MAX, MAX_SINGLE_MARKS};
use crate::{BuyerChain, OrderLog, Query};

pub(in crate::orders) const ENTRIES: u64 = 36;
const BUYERS: usize = 5;
const SKUS: u32 = 3;

/// A generated history for tests: the events of entries 1 to [`ENTRIES`].
pub(in crate::orders) struct Story {
    entries: Vec<Vec<Event>>,
}

/// Generates events, and tracks the orders to which the next event may refer.
struct Teller {
    chance: SmallRng,
    heads: [Option<OrderRef>; BUYERS],
    held: Vec<OrderRef>,
    confirmed: Vec<OrderRef>,
}

/// The buyer's name, which is also the reference of the buyer's orders.
pub(in crate::orders) fn name(buyer: usize) -> String {
    format!("buyer-{buyer}")
}

pub(in crate::orders) fn hash(buyer: usize) -> BuyerHash {
    BuyerHash(u128::from(!reference_hash(&name(buyer))) << 64 | 7)
}

impl Teller {
    fn events(&mut self, at: OrderRef) -> Vec<EventKind> {
        let buyer = self.chance.random_range(0..BUYERS);
        let changed = |order, status| EventKind::Changed { order, status, content: None };
        match self.chance.random_range(0..10) {
            0..3 if !self.held.is_empty() => {
                let order = self.held.swap_remove(self.chance.random_range(0..self.held.len()));
                self.confirmed.push(order);
                vec![changed(order, Status::Confirmed), EventKind::annotated(order, OrderOption::Payment("pay".into()).into())]
            }
            3 if !self.confirmed.is_empty() => vec![changed(self.confirmed.remove(0), Status::Cancelled)],
            4 if !self.confirmed.is_empty() => {
                let (order, left) = (self.confirmed[0], lines(0..1));
                vec![EventKind::Reduced { order, returned: OrderLines::new(), left, status: Status::Confirmed, content: None }]
            }
            5 | 6 => self.heads[buyer].take().map(|latest| EventKind::BuyerForgotten { buyer: hash(buyer), latest }).into_iter().collect(),
            7 => vec![EventKind::Acted(Box::new(AuditEntry {
                who: Who::anyone(),
                action: AuditAction::new("sku close", "tee", ""),
                result: AuditResult::Done,
            }))],
            _ => self.order(at, buyer),
        }
    }

    fn order(&mut self, at: OrderRef, buyer: usize) -> Vec<EventKind> {
        // The first order of entry 30 has so many SKUs that the index by SKU stores them as a list, so that the tests cover that form too.
        let sku = self.chance.random_range(0..SKUS);
        let lines =
            lines(if (at.index.0, at.position) == (30, 0) { 0..u32::try_from(MAX_SINGLE_MARKS).unwrap() + 1 } else { sku..sku + 1 });
        let previous = self.heads[buyer].replace(at);
        let order = Order { at, buyer: name(buyer).as_str().into(), lines, created: Stamp(7), node: NodeId(1), key: KeyHash(9), previous };
        self.held.push(at);
        let status = Status::Held { until: Stamp(u64::MAX), extended: false };
        vec![EventKind::Accepted { order, status }, EventKind::Noted { order: at, reference: Some(name(buyer).into()), metadata: None }]
    }
}

fn lines(skus: std::ops::Range<u32>) -> OrderLines {
    skus.map(|sku| OrderLine { sku: SkuId(sku), units: 1 }).collect()
}

impl Story {
    pub(in crate::orders) fn new(seed: u64) -> Self {
        let mut teller = Teller { chance: SmallRng::seed_from_u64(seed), heads: [None; BUYERS], held: Vec::new(), confirmed: Vec::new() };
        let entry = |index: u64| {
            let at = |position: usize| OrderRef { index: LogIndex(index), position: position.try_into().unwrap() };
            let mut kinds = teller.order(at(0), usize::try_from(index).unwrap() % BUYERS);
            for _ in 0..3 {
                kinds.extend(teller.events(at(kinds.len())));
            }
            (0..).zip(kinds).map(|(position, kind)| Event { position, kind }).collect()
        };
        Self { entries: (1..=ENTRIES).map(entry).collect() }
    }

    pub(in crate::orders) fn events(&self, index: u64) -> &[Event] {
        &self.entries[usize::try_from(index).unwrap() - 1]
    }

    pub(in crate::orders) fn append(&self, log: &OrderLog, index: u64) {
        log.append(LogIndex(index), Stamp(index), self.events(index)).unwrap();
    }

    /// The orders of a buyer, oldest first.
    pub(in crate::orders) fn orders_of(&self, buyer: usize) -> Vec<OrderRef> {
        let own = |event: &Event| match &event.kind {
            EventKind::Accepted { order, .. } if *order.buyer == *name(buyer) => Some(order.at),
            _ => None,
        };
        self.entries.iter().flatten().filter_map(own).collect()
    }

    /// The buyer's latest order after the entry `last`, unless the state has forgotten it.
    fn head(&self, buyer: usize, last: u64) -> Option<OrderRef> {
        let newest = (1..=last).flat_map(|index| self.events(index)).rev().find_map(|event| match &event.kind {
            EventKind::Accepted { order, .. } if *order.buyer == *name(buyer) => Some(Some(order.at)),
            EventKind::BuyerForgotten { buyer: forgotten, .. } if *forgotten == hash(buyer) => Some(None),
            _ => None,
        });
        newest.flatten()
    }

    /// Runs every kind of read on a log that ends with the entry `last`. Returns the results as text, so that two logs can be compared.
    pub(in crate::orders) fn reads(&self, log: &OrderLog, last: u64) -> Vec<String> {
        let all = Query { limit: LIST_MAX, ..Query::default() };
        let chain = |buyer| BuyerChain { hash: hash(buyer), name: name(buyer), head: self.head(buyer, last) };
        let by_buyer = (0..BUYERS).map(|buyer| Query { buyer: Some(chain(buyer)), ..all.clone() });
        let by_reference = (0..BUYERS).map(|buyer| Query { reference: Some(name(buyer)), ..all.clone() });
        let by_sku = [0, SKUS].map(|sku| Query { skus: vec![SkuId(sku)], ..all.clone() });
        let mut reads: Vec<String> = by_buyer.chain(by_reference).chain(by_sku).map(|query| format!("{:?}", log.list(&query))).collect();
        reads.extend(self.orders_of(1).into_iter().map(|order| format!("{:?}", log.order_history(order))));
        reads.push(format!("{:?}", log.audit_entries(None, LIST_MAX, &[])));
        reads.push(format!("{:?}", log.pages((LogIndex(1), 0), LogIndex(last), usize::MAX)));
        reads
    }
}
