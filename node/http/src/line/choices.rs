//! The goods that a buyer chooses when joining the waiting line of a sale, and how the board shows them.

use holdfast_api::ChoiceBoard;
use holdfast_api::limits::MAX_CHOICES;
use holdfast_inventory::{self as core, Choices, Inventory, SkuId};

use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;
use crate::skus::{is_unlimited, known_skus};

const _: () = assert!(MAX_CHOICES == core::MAX_CHOICES);

pub(super) fn check_count(names: &[String]) -> Result<(), Reply> {
    if names.len() <= MAX_CHOICES {
        return Ok(());
    }
    let detail = format!("A place may have {MAX_CHOICES} choices, and this one has {}.", names.len());
    Err(Reply::malformed_at("/choices", detail).with(|problem| problem.limit = Some(MAX_CHOICES as u64)))
}

/// Resolves the names of the goods that a buyer chose to SKU ids. The state machine checks later that they belong to the line.
pub(super) async fn find<P: Port>(app: &App<P>, names: &[String]) -> Result<Choices, Reply> {
    Ok(known_skus(app, names, "/choices").await?.into_iter().collect())
}

/// Converts the board's figures for one choice of goods to the API's type. `None` if that SKU no longer exists.
pub(super) fn to_api(choice: &core::ChoiceBoard, board: &core::Board, cutoff: Option<u32>, inventory: &Inventory) -> Option<ChoiceBoard> {
    let (sku, mut shown) = (inventory.sku(choice.sku)?, ChoiceBoard::default());
    (shown.sku, shown.title) = (sku.name.as_str().to_owned(), sku.settings.title.as_deref().map(str::to_owned));
    (shown.waiting, shown.available, shown.held, shown.is_final) = (choice.waiting, choice.available, choice.held, choice.is_final);
    shown.together = inventory.side_by_side(sku.id);
    shown.served_to = choice.served_to.map(|rank| rank.0);
    (shown.held_back, shown.cutoff) = (board.held_back.contains(&sku.id), cutoff);
    shown.unlimited = has_no_limit(inventory, sku.id, choice.available);
    Some(shown)
}

/// Whether nothing limits a SKU of which a line has so many units `available`. A presale or a ranking may leave it fewer than it has.
pub(super) fn has_no_limit(inventory: &Inventory, sku: SkuId, available: u64) -> bool {
    inventory.offer(sku).is_some_and(|offer| is_unlimited(&offer, inventory) && available >= offer.pool)
}
