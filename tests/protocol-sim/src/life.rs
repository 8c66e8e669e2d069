//! The allowed status changes of an order.

use holdfast_inventory::{BY_THE_LINE, Event, EventKind, Inventory, LateConfirm, Millis, OrderLine, OrderRef, Stamp, Status};

use super::history::{Attempt, History, LineWish, Wish};
use super::sold::Sold;
use super::tally::{Seen, Tally};
use super::violation::{Checked, hold};

/// Whether an order is what the attempt that made it asked for, at its node. `lowered`: the quantity to which its place was lowered since.
pub(super) fn is_as_asked(sold: &Sold, status: Status, attempt: &Attempt, lowered: Option<u32>, history: &History) -> Checked {
    if let Wish::Line(wish @ LineWish::Join { buyer, quantity, confirm, .. }) = &attempt.wish {
        let is_chosen = wish.goods().iter().any(|&sku| *sold.lines == [OrderLine { sku, units: lowered.unwrap_or(*quantity) }]);
        let same = sold.buyer == *buyer && is_chosen && sold.node == BY_THE_LINE;
        hold!(Acknowledged, same && status.is_live() && (!confirm || status == Status::Confirmed), "{:?} became {sold:?}", attempt.wish);
        return Ok(());
    }
    let Wish::Order { key, buyer, lines, terms } = &attempt.wish else {
        hold!(NoPhantom, false, "an order came of {:?}", attempt.wish);
        return Ok(());
    };
    let same = sold.key == history.key(buyer, key) && sold.buyer == *buyer && sold.lines == *lines;
    hold!(Acknowledged, same, "{:?} became {sold:?}", attempt.wish);
    let node = if attempt.changes_offer() { BY_THE_LINE.0 } else { attempt.node as u64 + 1 };
    hold!(Acknowledged, sold.node.0 == node, "asked at {}, admitted by {}", attempt.node + 1, sold.node);
    hold!(OneLife, matches!(status, Status::Held { .. } | Status::Confirmed), "{sold:?} begins as {status:?}");
    hold!(OneLife, !terms.confirm || status == Status::Confirmed, "{sold:?} was bought at once");
    // A hold that replaces another depends on that one too, and is checked with it.
    if let Some(ttl) = terms.options.hold_ttl().filter(|ttl| *ttl == Millis(0) || terms.options.replaces().is_none()) {
        let asked = if ttl == Millis(0) { Status::Confirmed } else { Status::Held { until: sold.created + ttl, extended: false } };
        hold!(OneLife, status == asked, "{sold:?} was to be held for {ttl}");
    }
    Ok(())
}

/// Whether the entry that accepted an order notes on it what was asked for, and nothing else.
pub(super) fn is_noted(order: OrderRef, attempt: &Attempt, events: &[Event]) -> Checked {
    let Wish::Order { terms, .. } = &attempt.wish else { return Ok(()) };
    let asked = (terms.options.reference(), terms.options.metadata());
    let noted = events.iter().find_map(|event| match &event.kind {
        EventKind::Noted { order: of, reference, metadata } if *of == order => Some((reference.as_deref(), metadata.as_deref())),
        // An order with seats has one annotation for all.
        EventKind::Annotated { order: of, options } if *of == order => {
            Some((options.reference(), options.metadata())).filter(|noted| *noted != (None, None))
        }
        _ => None,
    });
    let is_asked = noted.map_or(asked == (None, None), |noted| noted == asked && asked != (None, None));
    hold!(Acknowledged, is_asked, "{order} was to have {asked:?} noted, and has {noted:?}");
    Ok(())
}

/// Whether an order may go from its status to the next at a stamp.
pub(super) fn is_an_arrow(order: OrderRef, sold: &Sold, to: Status, stamp: Stamp, head: &Inventory, tally: &mut Tally) -> Checked {
    let from = sold.status();
    match (from, to) {
        // Before a hold ends, history is told the deadline that an outage or a postponement has given it.
        (Status::Held { .. }, _) if to == from && sold.statuses.len() > 1 => {}
        (Status::Held { until, extended }, Status::Held { until: later, extended: again }) => {
            hold!(OneLife, !extended && again && later >= until, "{order} goes from {from:?} to {to:?}");
            hold!(LogTime, stamp < until, "{order} is extended at {stamp} and ended at {until}");
        }
        (Status::Held { until, .. }, Status::Confirmed | Status::Released) => {
            hold!(LogTime, stamp < until, "{order} is {} at {stamp} and ended at {until}", to.word());
        }
        (Status::Held { until, .. }, Status::Expired) => {
            hold!(LogTime, stamp >= until, "{order} expires at {stamp} and was held until {until}");
            tally.saw(Seen::Expired);
        }
        (Status::Confirmed, Status::Cancelled) => {}
        (Status::Expired, Status::Confirmed) => {
            let allows = |sku| head.sku(sku).is_some_and(|sku| sku.settings.late_confirm == LateConfirm::Reacquire);
            hold!(OneLife, sold.lines_now().iter().all(|line| allows(line.sku)), "{order} is confirmed late and may not be");
            tally.saw(Seen::LateConfirm);
        }
        _ => hold!(OneLife, false, "{order} goes from {from:?} to {to:?}"),
    }
    Ok(())
}
