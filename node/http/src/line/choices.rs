//! The goods that a buyer chooses when joining the waiting line of a sale, and how the board shows them.

use holdfast_api::ChoiceBoard;
use holdfast_api::limits::MAX_CHOICES;
use holdfast_inventory::{self as core, Choices, Inventory};

use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;
use crate::skus::{is_unlimited, known_sku};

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
    let mut choices = Choices::new();
    for (place, name) in names.iter().enumerate() {
        let pointer = format!("/choices/{place}");
        let choice = known_sku(app, name, &pointer).await?;
        if choices.contains(&choice) {
            return Err(Reply::malformed_at(pointer, format!("{name} is among the choices twice. Name it once.")));
        }
        choices.push(choice);
    }
    Ok(choices)
}

/// Converts the board's figures for one choice of goods to the API's type. `None` if that SKU no longer exists.
pub(super) fn to_api(choice: &core::ChoiceBoard, inventory: &Inventory) -> Option<ChoiceBoard> {
    let (sku, mut shown) = (inventory.sku(choice.sku)?, ChoiceBoard::default());
    (shown.sku, shown.title) = (sku.name.as_str().to_owned(), sku.settings.title.as_deref().map(str::to_owned));
    (shown.waiting, shown.available, shown.held, shown.is_final) = (choice.waiting, choice.available, choice.held, choice.is_final);
    shown.together = inventory.side_by_side(sku.id);
    shown.served_to = choice.served_to.map(|rank| rank.0);
    shown.unlimited = is_unlimited(&inventory.offer(sku.id)?, inventory);
    Some(shown)
}
