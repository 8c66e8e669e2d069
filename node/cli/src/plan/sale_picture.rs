//! Gives the sale of an import its picture. The seats sell without one, so nothing here refuses an import.

use holdfast_api::{SkuInfo, SkuPatch};
use holdfast_client::Client;
use holdfast_inventory::Level;

use super::venue::{Category, Venue};
use crate::failure::Failure;
use crate::sku;

const ALONE: &str = "pages draw each category by itself";

/// The picture that the sale should get, or a note on why it gets none. `imported` are the SKUs of the file.
pub(super) async fn wanted<'a>(
    client: &Client,
    venue: &'a Venue,
    sale: &SkuInfo,
    existing: &[SkuInfo],
    imported: &[&String],
) -> Result<Option<&'a Category>, String> {
    let picture = venue.picture.as_ref().ok_or_else(|| format!("The hall is too large for one picture, so {ALONE}."))?;
    if sale.picture.as_ref() == Some(&picture.id) {
        return Ok(None);
    }
    let is_left_out = |sku: &&SkuInfo| sku.sale.as_ref() == Some(&sale.sku) && sku.seating.is_some() && !imported.contains(&&sku.sku);
    if let Some(other) = existing.iter().find(is_left_out) {
        let way_out = "For one picture of all seats, import a file that has them all";
        return Err(format!("The file lacks the seats of {}, so the picture of {} stays as it is. {way_out}.", other.sku, sale.sku));
    }
    // An import of a released script must not raise the level, which rules out a rollback.
    let level = client.settings().await.ok().and_then(|settings| settings.level).unwrap_or(0);
    if level < Level::L11_CHANGES.0 {
        return Err(format!(
            "Below level {} {ALONE}. For one picture, have an operator run `holdfast level raise`, and repeat this.",
            Level::L11_CHANGES.0
        ));
    }
    Ok(Some(picture))
}

pub(super) async fn set(client: &Client, sale: &str, picture: &Category) -> Result<(), Failure> {
    let mut patch = SkuPatch::default();
    patch.picture = Some(Some(client.add_plan(&picture.plan).await?.id));
    sku::patch(client, sale, &patch).await.map(drop)
}
