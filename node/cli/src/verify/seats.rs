//! Checks that no two orders of a running node have the same seat on the same leg. The nodes' seat maps are not compared here, because the
//! comparison of digests covers them.

use std::collections::HashMap;
use std::iter::successors;
use std::ops::Range;

use holdfast_client::api::{LineInfo, OrderInfo, OrderStatus, Seating, SkuInfo};

/// The seating plan and stops of each SKU with seats, by SKU name. A SKU may inherit them from a sale above it.
#[derive(Default)]
pub(super) struct Seatings(HashMap<String, Seating>);

/// Tracks which held or confirmed orders own each seat, to find a seat that is sold twice.
pub(super) struct Owners<'a> {
    seatings: &'a Seatings,
    /// The owners of each seat, keyed by the seat map's SKU and the seat's name.
    tickets: HashMap<(&'a str, String), Vec<Ticket>>,
    /// An error message about the first seat that was found to have two owners.
    pub(super) twice: Option<String>,
}

struct Ticket {
    order: String,
    legs: Range<usize>,
}

impl Seatings {
    pub(super) fn of(skus: &[SkuInfo]) -> Self {
        let by_name: HashMap<&str, &SkuInfo> = skus.iter().map(|sku| (&*sku.sku, sku)).collect();
        let on_path = |sku: &SkuInfo| {
            let path = successors(Some(sku), |sku| by_name.get(sku.sale.as_deref()?).copied());
            Some((sku.sku.clone(), path.take(skus.len()).find_map(|sku| sku.seating.clone())?))
        };
        Self(skus.iter().filter_map(on_path).collect())
    }
}

impl<'a> Owners<'a> {
    pub(super) fn new(seatings: &'a Seatings) -> Self {
        Self { seatings, tickets: HashMap::new(), twice: None }
    }

    /// Records the seats of an order. Skips lines of retired SKUs, because a new SKU may have reused the name. Skips a pending
    /// exchange too, which does not hold the seats that it shares with the paid order.
    pub(super) fn add(&mut self, order: &OrderInfo) {
        let (seatings, is_live) =
            (self.seatings, matches!(order.status, OrderStatus::Held | OrderStatus::Confirmed) && !order.pending_exchange);
        for line in order.lines.iter().filter(|line| is_live && !order.retired.contains(&line.sku)) {
            let Some((map, legs)) = seatings.0.get(&line.sku).and_then(|seating| Some((&*seating.sku, legs(seating, line)?))) else {
                continue;
            };
            for seat in &line.seats {
                let tickets = self.tickets.entry((map, seat.clone())).or_default();
                if let Some(other) = tickets.iter().find(|other| other.legs.start < legs.end && legs.start < other.legs.end) {
                    self.twice
                        .get_or_insert_with(|| format!("seat {seat} of {map} belongs to the orders {} and {}", order.id, other.order));
                }
                tickets.push(Ticket { order: order.id.clone(), legs: legs.clone() });
            }
        }
    }
}

fn legs(seating: &Seating, line: &LineInfo) -> Option<Range<usize>> {
    let stop = |name: Option<&String>| seating.stops.iter().position(|stop| Some(stop) == name);
    if seating.stops.is_empty() { Some(0..1) } else { Some(stop(line.from.as_ref())?..stop(line.to.as_ref())?) }
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::Time;

    use super::*;

    fn order(id: &str, sku: &str, (from, to): (&str, &str)) -> OrderInfo {
        let mut line = LineInfo::new(sku, 1);
        (line.seats, line.from, line.to) = (vec!["1-A".into()], Some(from.into()), Some(to.into()));
        OrderInfo::new(id.into(), OrderStatus::Confirmed, "ann".into(), vec![line], Time(0), 1, 7)
    }

    #[test]
    fn a_seat_with_two_live_orders_on_one_leg_is_found() {
        let mut seating = Seating::default();
        (seating.sku, seating.stops) = ("train".into(), ["A", "B", "C"].map(String::from).into());
        let seatings = Seatings(["adult", "child"].map(|sku| (sku.to_owned(), seating.clone())).into());
        let (mut cancelled, mut retired) = (order("3", "adult", ("A", "C")), order("4", "adult", ("A", "C")));
        (cancelled.status, retired.retired) = (OrderStatus::Cancelled, vec!["adult".into()]);
        let mut owners = Owners::new(&seatings);
        for order in [order("1", "adult", ("A", "B")), order("2", "adult", ("B", "C")), cancelled, retired] {
            owners.add(&order);
        }
        assert_eq!(owners.twice, None);
        owners.add(&order("5", "child", ("B", "C")));
        assert_eq!(owners.twice.as_deref(), Some("seat 1-A of train belongs to the orders 5 and 2"));
    }
}
