//! Sets the venue's picture on the sale after an import. Seats sell without a picture, so nothing here fails the import.

use holdfast_api::{SkuInfo, SkuPatch};
use holdfast_client::Client;
use holdfast_inventory::Level;
use thiserror::Error;

use super::venue::{Category, Venue};
use crate::failure::Failure;
use crate::sku;

const ALONE: &str = "pages draw each category by itself";

/// Why an import does not set the sale's picture. The import shows the text as a note.
#[derive(Debug, Error)]
pub(super) enum NoPicture {
    #[error("The hall is too large for one picture, so {ALONE}.")]
    TooLarge,
    #[error(
        "The file lacks the seats of {sku}, so the picture of {sale} stays as it is. For one picture of all seats, import a file that has them all."
    )]
    LacksSeats { sku: String, sale: String },
    #[error("Below level {} {ALONE}. For one picture, have an operator run `holdfast level raise`, and repeat this.", Level::PLAN_UPKEEP.0)]
    LevelTooLow,
}

/// The picture that the sale should get, or `None` if it has that picture already. `imported` are the SKUs of the file.
pub(super) async fn wanted<'a>(
    client: &Client,
    venue: &'a Venue,
    sale: &SkuInfo,
    existing: &[SkuInfo],
    imported: &[&String],
) -> Result<Option<&'a Category>, NoPicture> {
    let picture = venue.picture.as_ref().ok_or(NoPicture::TooLarge)?;
    if sale.picture.as_ref() == Some(&picture.id) {
        return Ok(None);
    }
    let is_left_out = |sku: &&SkuInfo| sku.sale.as_ref() == Some(&sale.sku) && sku.seating.is_some() && !imported.contains(&&sku.sku);
    if let Some(other) = existing.iter().find(is_left_out) {
        return Err(NoPicture::LacksSeats { sku: other.sku.clone(), sale: sale.sku.clone() });
    }
    // Below level 11, storing a picture would raise the cluster's level, which rules out going back to an older release. An import must not
    // do that as a side effect, so skip the picture.
    let level = client.settings().await.ok().and_then(|settings| settings.level).unwrap_or(0);
    if level < Level::PLAN_UPKEEP.0 {
        return Err(NoPicture::LevelTooLow);
    }
    Ok(Some(picture))
}

pub(super) async fn set(client: &Client, sale: &str, picture: &Category) -> Result<(), Failure> {
    let mut patch = SkuPatch::default();
    patch.picture = Some(Some(client.add_plan(&picture.plan).await?.id));
    sku::patch(client, sale, &patch).await.map(drop)
}
