//! Checks the round of a draw that drand decides. The node calls nobody: the request brings the signature.

use holdfast_api::{LineBoard, Time};
use holdfast_inventory::{BeaconFormat, Inventory, LineOrder, SkuId, Stamp};
use holdfast_node_access::drand::{FORMAT, Round, is_signature};

use super::board::hours;
use crate::reply::Reply;

/// Refuses a round that cannot decide the draw. Without the format of a signature, any beacon is free text.
pub(super) fn check_round(order: &LineOrder, inventory: &Inventory, sku: SkuId, presale: Option<&str>) -> Result<(), Reply> {
    let LineOrder::DrawWithFormat { at, beacon, format: BeaconFormat::Hex(digits) } = order else { return Ok(()) };
    let (draw_at, round) = (Time(at.0), Round::named(beacon).filter(|_| holdfast_api::BeaconFormat::Hex(*digits) == FORMAT));
    // An earlier release took any text. The other settings of such a line must stay changeable.
    let fixed = super::operate::running(inventory, sku, presale).filter(|board| board.joined > 0).map(|board| board.terms.order);
    let Some(round) = round.filter(|_| fixed.is_none_or(|fixed| fixed.beacon() != order.beacon())) else { return Ok(()) };
    let due = round.time();
    if due <= draw_at {
        let detail =
            format!("This round is public from {due}, before joining ends. Choose a later one, such as {}.", Round::for_draw(draw_at));
        return Err(Reply::malformed_at("/beacon", detail));
    }
    if inventory.sku(sku).and_then(|sku| hours(sku, presale).1).is_some_and(|closes_at| closes_at <= Stamp(due.0)) {
        return Err(Reply::malformed_at("/draw_at", format!("drand publishes the number at {due}, when the sale has closed.")));
    }
    Ok(())
}

/// Refuses any number but the signature of the board's round, if it has one.
pub(super) fn check_number(board: &LineBoard, number: &str) -> Result<(), Reply> {
    match Round::of(board) {
        Some(round) if !is_signature(round, number) => {
            Err(Reply::malformed_at("/beacon", format!("This is not the signature of {round}. Nothing has changed.")))
        }
        _ => Ok(()),
    }
}
