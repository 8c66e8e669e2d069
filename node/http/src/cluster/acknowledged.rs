//! Lists as CSV what an outvoted node may have told its callers. The rows come from its history, because a replay with sound memory would
//! decide otherwise.
//!
//! History names the node that took an order, but not the one that took a confirm or a cancel. So the list has the changes of all orders.

use std::io;

use holdfast_api::Time;
use holdfast_inventory::{Event, EventKind, Inventory, LogIndex, NodeId, OrderLine, OrderRef, Stamp, Status};
use holdfast_node_export::{Cell, csv};
use holdfast_storage::OrderLog;

const HEADINGS: [&str; 9] = ["order", "index", "at", "status", "buyer", "lines", "seats", "reference", "payment"];

/// What one node has acknowledged.
pub struct Acknowledged<'a> {
    /// That node.
    pub node: NodeId,
    /// Its state, which has the names of SKUs and seats.
    pub state: &'a Inventory,
    /// Its history.
    pub orders: &'a OrderLog,
}

impl Acknowledged<'_> {
    /// The first line of the file.
    pub fn headings() -> String {
        let mut text = String::from(csv::BYTE_ORDER_MARK);
        csv::headings(&mut text, &HEADINGS, b',');
        text
    }

    /// The rows of one entry. Blocks.
    pub fn rows(&self, index: LogIndex) -> io::Result<String> {
        let (events, mut text) = (self.orders.events_of(index)?.unwrap_or_default(), String::new());
        let stamp = self.orders.events((index, 0), 0)?.first().map_or(Stamp(0), |(_, stamp, _)| *stamp);
        for (at, event) in events.iter().enumerate() {
            let (order, status, buyer, lines): (_, _, &str, &[OrderLine]) = match &event.kind {
                // The offers of a waiting line belong to no member.
                EventKind::Accepted { order, status } if order.node == self.node || !self.state.members().contains(&order.node) => {
                    (order.at, status, &order.buyer, &order.lines)
                }
                EventKind::Reduced { order, status, left, .. } => (*order, status, "", left),
                EventKind::Changed { order, status, .. } | EventKind::Amended { order, status, .. } if *status != Status::Expired => {
                    (*order, status, "", &[])
                }
                _ => continue,
            };
            let name = |line: &OrderLine| self.state.sku_or_removed(line.sku).map_or("?", |sku| sku.name.as_str());
            let lines: Vec<String> = lines.iter().map(|line| format!("{} × {}", line.units, name(line))).collect();
            let id = self.state.order_id(order);
            let mut row = vec![Cell::text(id), Cell::Number(index.0), Cell::Time(Time(stamp.0)), Cell::text(status.word())];
            row.extend([Cell::text(buyer), Cell::text(lines.join(", "))]);
            row.extend(self.notes(order, &events[at..]).map(Cell::text));
            csv::row(&mut text, &row, b',');
        }
        Ok(text)
    }

    /// The seats, the reference and the payment in the first of `events`, and in the notes on `order` that follow it.
    fn notes(&self, order: OrderRef, events: &[Event]) -> [String; 3] {
        let own = |event: &Event| event.kind.options().filter(|(of, _)| *of == order).map(|(_, options)| options);
        let (mut seats, mut reference, mut payment) = (Vec::new(), String::new(), String::new());
        for options in own(&events[0]).into_iter().chain(events[1..].iter().map_while(own)) {
            seats.extend(options.seats().iter().filter_map(|seated| Some(self.state.seating(seated.map)?.names(&seated.seats))).flatten());
            reference.extend(options.reference());
            payment.extend(options.payment());
        }
        [seats.join(", "), reference, payment]
    }
}
