//! A history of orders for tests of the order log.

use holdfast_inventory::{
    AuditAction, AuditEntry, AuditResult, BuyerHash, Event, EventKind, KeyHash, Level, LogIndex, NodeId, Order, OrderLine, OrderLines,
    OrderRef, SkuId, Stamp, Status, Who,
};
use holdfast_storage::OrderLog;

pub fn open(root: &std::path::Path) -> OrderLog {
    let data = super::started(root);
    data.raise_level(Level::NEWEST).unwrap();
    data.orders().unwrap()
}

/// Removes the texts of the `erased` orders from the files of the log, which must have the entry `index`.
pub fn scrub(log: &OrderLog, erased: &holdfast_inventory::ErasedOrders, index: LogIndex) {
    let deadline = std::time::Instant::now() + std::time::Duration::from_mins(1);
    log.request_scrub(erased, index);
    while log.scrubbed_index() < index {
        assert!(std::time::Instant::now() < deadline, "the scrub does not end");
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
}

pub fn append(log: &OrderLog, index: u64, events: &[Event]) {
    log.append(LogIndex(index), stamp(index), events).unwrap();
}

pub fn at(index: u64, position: u16) -> OrderRef {
    OrderRef { index: LogIndex(index), position }
}

pub fn stamp(index: u64) -> Stamp {
    Stamp(1_000 + index)
}

pub fn order(at: OrderRef, buyer: &str, skus: &[u32], previous: Option<OrderRef>) -> Order {
    let lines = skus.iter().map(|sku| OrderLine { sku: SkuId(*sku), units: 1 }).collect();
    let created = stamp(at.index.0);
    Order { at, buyer: buyer.into(), lines, created, node: NodeId(1), key: KeyHash(7), previous }
}

pub fn accepted(order: Order) -> Event {
    let status = Status::Held { until: Stamp(9_999), extended: false };
    Event { position: order.at.position, kind: EventKind::Accepted { order, status } }
}

pub fn changed(position: u16, order: OrderRef, status: Status) -> Event {
    Event { position, kind: EventKind::Changed { order, status, content: None } }
}

pub fn forgotten(position: u16, buyer: u128, latest: OrderRef) -> Event {
    Event { position, kind: EventKind::BuyerForgotten { buyer: BuyerHash(buyer), latest } }
}

pub fn noted(order: OrderRef, reference: &str) -> Event {
    let kind = EventKind::Noted { order, reference: Some(reference.into()), metadata: Some("{}".into()) };
    Event { position: order.position + 1, kind }
}

/// The event of a partial return that leaves a confirmed order with the lines `left`, as pairs of SKU and units. The returned lines stay
/// empty, because no test here reads them.
pub fn reduced(position: u16, order: OrderRef, left: &[(u32, u32)]) -> Event {
    let left = left.iter().map(|(sku, units)| OrderLine { sku: SkuId(*sku), units: *units }).collect();
    Event { position, kind: EventKind::Reduced { order, returned: OrderLines::new(), left, status: Status::Confirmed, content: None } }
}

/// An entry that accepts three orders and confirms those of the previous entry.
pub fn sold(index: u64) -> Vec<Event> {
    let accepted = (0..3).map(|position| accepted(order(at(index, position), "ann", &[1], None)));
    let confirmed = (0..3).filter(|_| index > 1).map(|position| changed(3 + position, at(index - 1, position), Status::Confirmed));
    accepted.chain(confirmed).collect()
}

/// Whether `log` has the three orders that [`sold`] accepts in entry `index`. If `index` is before `last`, the log's last entry, they must
/// also be confirmed by the next entry.
pub fn is_sold(log: &OrderLog, index: u64, last: u64) -> bool {
    (0..3).all(|position| {
        let stored = log.order(at(index, position)).unwrap();
        stored.is_some_and(|stored| index >= last || (stored.status.status, stored.status.since) == (Status::Confirmed, stamp(index + 1)))
    })
}

/// An audit event: the operator `who` closed a SKU.
pub fn acted(position: u16, who: &str) -> Event {
    let audit_entry = AuditEntry { who: Who::new(who), action: AuditAction::new("sku close", "tee", ""), result: AuditResult::Done };
    Event { position, kind: EventKind::Acted(Box::new(audit_entry)) }
}
