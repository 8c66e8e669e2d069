//! Chooses and checks the round of a draw that drand decides. The node calls nobody: the request brings the signature.

use holdfast_api::{LineBoard, LineSettings};
use holdfast_inventory::{Inventory, SkuId, Stamp};
use holdfast_node_access::drand::{FORMAT, Round, SHORTHAND};

use crate::reply::Reply;

/// Replaces the beacon `drand` by a round, and refuses a round that cannot decide the draw.
pub(super) fn fix_round(asked: &mut LineSettings, inventory: &Inventory, sku: SkuId) -> Result<(), Reply> {
    let Some((draw_at, beacon)) = asked.draw_at.zip(asked.beacon.as_deref()) else { return Ok(()) };
    let round = match asked.beacon_format {
        None if beacon == SHORTHAND => Some(Round::for_draw(draw_at)),
        None | Some(FORMAT) => Round::named(beacon),
        Some(_) => None,
    };
    // An earlier release took any text. The other settings of such a line must stay changeable.
    let fixed = inventory.board(sku).filter(|board| board.joined > 0).map(|board| board.terms.order);
    let Some(round) = round.filter(|_| fixed.is_none_or(|order| order.beacon() != Some(beacon))) else { return Ok(()) };
    let due = round.time();
    if due <= draw_at {
        let detail = format!("This round is public from {due}, before joining ends. The beacon \"{SHORTHAND}\" chooses a later one.");
        return Err(Reply::malformed_at("/beacon", detail));
    }
    if inventory.sku(sku).and_then(|sku| sku.settings.closes_at).is_some_and(|closes_at| closes_at <= Stamp(due.0)) {
        return Err(Reply::malformed_at("/draw_at", format!("drand publishes the number at {due}, when the sale has closed.")));
    }
    (asked.beacon, asked.beacon_format) = (Some(round.to_string()), Some(FORMAT));
    Ok(())
}

/// Refuses any number but the signature of the board's round, if it has one.
pub(super) fn check_number(board: &LineBoard, number: &str) -> Result<(), Reply> {
    match Round::of(board) {
        Some(round) if !round.has_signature(number) => {
            Err(Reply::malformed_at("/beacon", format!("This is not the signature of {round}. Nothing has changed.")))
        }
        _ => Ok(()),
    }
}
