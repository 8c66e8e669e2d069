//! The problems of waiting lines.

use holdfast_api::{self as api, ProblemType, Time};
use holdfast_inventory::{BeaconFormat, Inventory, LineId, SkuId, Stamp};

use super::Reply;

/// Why a place whose order was never held is not left by a plain call.
pub(crate) const BOUGHT_AT_ITS_TURN: &str =
    "The place has bought its order already. To keep that and let the buyer join again, leave it with ?keep_order=true.";

fn about(kind: ProblemType, name: &str, detail: String) -> Reply {
    Reply::new(kind, detail).with(|problem| problem.sku = Some(name.to_owned()))
}

pub(crate) fn no_line(name: &str) -> Reply {
    about(ProblemType::NoLine, name, format!("{name} has no queue, or its queue has ended."))
}

/// The problem `no-line` for a line that has ended.
pub(crate) fn no_line_at(inventory: &Inventory, line: LineId) -> Reply {
    no_line_in(inventory, line.sku, inventory.presale_of_line(line))
}

/// The problem `no-line` for a SKU or a presale without a waiting line. It carries the log index and cluster time of `inventory`.
pub(crate) fn no_line_in(inventory: &Inventory, sku: SkuId, presale: Option<&str>) -> Reply {
    let name = |sku| inventory.sku_or_removed(sku).map_or("?", |sku| sku.name.as_str());
    let reply = match inventory.path(sku).last().filter(|top| **top != sku) {
        Some(top) => about(ProblemType::NoLine, name(sku), format!("The SKU is in a sale, so only {} can have a queue.", name(*top))),
        None if let Some(presale) = presale => {
            about(ProblemType::NoLine, name(sku), format!("The presale {presale} has no queue, or its queue has ended."))
        }
        None => no_line(name(sku)),
    };
    reply.at(inventory.last_index(), inventory.clock())
}

pub(crate) fn in_line(name: &str, waiting: u32) -> Reply {
    let detail = match waiting {
        0 => format!("Units of {name} are kept for its raffle. Join that instead."),
        _ => format!("Units of {name} go to its queue, which has {waiting} waiting. Join the queue instead."),
    };
    about(ProblemType::InLine, name, detail).with(|problem| problem.waiting = Some(waiting))
}

pub(crate) fn tickets_used(name: &str, most: u32) -> Reply {
    let detail = format!("This buyer has had all the tickets of the queue of {name} that one buyer gets: {most}.");
    about(ProblemType::LineFull, name, detail).with(|problem| problem.limit = Some(most.into()))
}

pub(crate) fn too_many_units(most: u32) -> Reply {
    let detail = if most == 1 { "The quantity must be 1.".into() } else { format!("The quantity must be from 1 to {most}.") };
    Reply::malformed_at("/quantity", detail).with(|problem| problem.limit = Some(most.into()))
}

pub(crate) fn other_place() -> Reply {
    let detail = "The buyer has a place with another quantity, other choices or another confirm. Lower the quantity of a waiting place, or leave it and join again.";
    Reply::new(ProblemType::PlaceState, detail)
}

pub(crate) fn served() -> Reply {
    Reply::new(
        ProblemType::PlaceState,
        "The place has an order already. Read the place, and release its order. `line remove --file` keeps its buyer from joining again.",
    )
}

pub(crate) fn over() -> Reply {
    Reply::new(ProblemType::PlaceState, "The place does not wait any more. Join the queue again.")
}

pub(crate) fn choice_stays(name: &str) -> Reply {
    let detail = format!(
        "The place waits for {name}, which is not finally sold out. Keep its choices in their order, and add new ones behind them."
    );
    Reply::new(ProblemType::PlaceState, detail)
        .with(|problem| (problem.sku, problem.pointer) = (Some(name.to_owned()), Some("/choices".into())))
}

pub(crate) fn removed(for_good: bool) -> Reply {
    let detail = if for_good {
        "This buyer was removed from the queue, and cannot join it again."
    } else {
        "This buyer was removed from the raffle, and can join the queue again after the raffle has closed."
    };
    Reply::new(ProblemType::PlaceState, detail).with(|problem| problem.rule = Some("removed".to_owned()))
}

pub(crate) fn never_joined() -> Reply {
    Reply::new(ProblemType::UnknownPlace, "This buyer has no place in the queue. Check the buyer's id.")
}

pub(crate) fn unknown_place() -> Reply {
    Reply::new(ProblemType::UnknownPlace, "This place does not exist, or its queue has ended. Check the id.")
}

pub(crate) fn fixed() -> Reply {
    let detail = "Once somebody has joined, order, draw_at, beacon and beacon_format stay, max_quantity cannot fall, joins cannot be put \
                  off, and a waiting list that has begun stays. A raffle is drawn only once. For other terms, end the queue and set a new one.";
    Reply::new(ProblemType::LineFixed, detail)
}

pub(crate) fn draw_past() -> Reply {
    Reply::malformed_at("/draw_at", "draw_at has passed, so nobody could join the raffle. Check its date and its time zone.")
}

pub(crate) fn draw_after_close(draw_at: Stamp, closes_at: Stamp) -> Reply {
    let (draw_at, closes_at) = (Time(draw_at.0), Time(closes_at.0));
    let detail =
        format!("The sale would close at {closes_at}, so its raffle at {draw_at} could serve nobody. closes_at must be after draw_at.");
    Reply::malformed_at("", detail)
}

pub(crate) fn offer_shortened() -> Reply {
    let detail = "From draw_at on, the time for which an offer is held cannot fall. That is the queue's offer_ttl_ms, or without one \
                  the SKU's hold_ttl_ms. If it is 0, it stays so.";
    Reply::new(ProblemType::LineFixed, detail)
}

pub(crate) fn misspelled(format: BeaconFormat) -> Reply {
    let words = format.to_string().parse().map_or_else(|_| format.to_string(), api::BeaconFormat::in_words);
    Reply::malformed_at("/beacon", format!("The number must be {words}. The raffle is not drawn."))
}

pub(crate) fn buyers_wait(name: &str, waiting: u32) -> Reply {
    let detail = format!(
        "The queue of {name} has {waiting} waiting, who would lose their places. Close {name} to stop selling and keep them, or end the queue first."
    );
    about(ProblemType::SkuInUse, name, detail).with(|problem| problem.waiting = Some(waiting))
}

/// Removes mentions of the idempotency key from a problem. Calls on waiting lines reuse the problems of orders, but have no such key.
pub(crate) fn without_key(reply: Reply) -> Reply {
    let mentions = [" with the same key", " with the same Idempotency-Key", " with this Idempotency-Key"];
    reply.with(|problem| problem.detail = mentions.iter().fold(problem.detail.to_string(), |text, key| text.replace(key, "")).into())
}
