//! The texts of the problems that only lines have.

use holdfast_api::ProblemType;
use holdfast_inventory::{Inventory, SkuId};

use super::Reply;

fn about(kind: ProblemType, name: &str, detail: String) -> Reply {
    Reply::new(kind, detail).with(|problem| problem.sku = Some(name.to_owned()))
}

pub(crate) fn no_line(name: &str) -> Reply {
    about(ProblemType::NoLine, name, format!("{name} has no line, or its line has ended."))
}

/// `no-line`, as of this state.
pub(crate) fn no_line_in(inventory: &Inventory, sku: SkuId) -> Reply {
    no_line(inventory.sku_or_removed(sku).map_or("?", |sku| sku.name.as_str())).at(inventory.last_index(), inventory.clock())
}

pub(crate) fn in_line(name: &str, waiting: u32) -> Reply {
    about(ProblemType::InLine, name, format!("Units of {name} go to its line, which has {waiting} waiting. Join the line instead."))
        .with(|problem| problem.waiting = Some(waiting))
}

pub(crate) fn full(name: &str) -> Reply {
    about(ProblemType::LineFull, name, format!("The line of {name} has no tickets left. Only the operator can make room."))
}

pub(crate) fn too_many_units(most: u32) -> Reply {
    let detail = if most == 1 { "The quantity must be 1.".into() } else { format!("The quantity must be from 1 to {most}.") };
    Reply::malformed_at("/quantity", detail).with(|problem| problem.limit = Some(most.into()))
}

pub(crate) fn other_place() -> Reply {
    let detail = "The buyer has a place with another quantity or confirm. To change a waiting place, leave it and join again.";
    Reply::new(ProblemType::PlaceState, detail)
}

pub(crate) fn served() -> Reply {
    Reply::new(ProblemType::PlaceState, "The place has an order already. Read the place, and release its order.")
}

pub(crate) fn unknown_place() -> Reply {
    Reply::new(ProblemType::UnknownPlace, "This place does not exist, or its line has ended. Check the id.")
}

pub(crate) fn fixed() -> Reply {
    let detail = "Once somebody has joined, order, draw_at and beacon stay, and max_quantity cannot fall. A line is drawn only once, and an \
                  ended one stays so. For other terms, create a new SKU.";
    Reply::new(ProblemType::LineFixed, detail)
}

pub(crate) fn draw_past() -> Reply {
    Reply::malformed_at("/draw_at", "draw_at has passed, so nobody could join the draw. Check its date and its time zone.")
}

/// Joining and leaving share the problems of orders, but have no key to repeat.
pub(crate) fn without_key(reply: Reply) -> Reply {
    let mentions = [" with the same key", " with the same Idempotency-Key", " with this Idempotency-Key"];
    reply.with(|problem| problem.detail = mentions.iter().fold(problem.detail.to_string(), |text, key| text.replace(key, "")).into())
}
