//! Sets the venue's picture on the sale after an import. Seats sell without a picture, so nothing here fails the import.

use holdfast_api::{SkuInfo, SkuPatch};
use holdfast_client::Client;
use thiserror::Error;

use super::venue::{Category, Venue};
use crate::failure::Failure;
use crate::sku;

/// Why an import does not set the sale's picture. The import shows the text as a note.
#[derive(Debug, Error)]
pub(super) enum NoPicture {
    #[error("The hall is too large for one picture, so pages draw each category by itself.")]
    TooLarge,
    #[error(
        "The file lacks the seats of {sku}, so the picture of {sale} stays as it is. For one picture of all seats, import a file that has them all."
    )]
    LacksSeats { sku: String, sale: String },
}

/// The picture that the sale should get, or `None` if it has that picture already. `imported` are the SKUs of the file.
pub(super) fn wanted<'a>(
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
    Ok(Some(picture))
}

pub(super) async fn set(client: &Client, sale: &str, picture: &Category) -> Result<(), Failure> {
    let mut patch = SkuPatch::default();
    patch.picture = Some(Some(client.add_plan(&picture.plan).await?.id));
    sku::patch(client, sale, &patch).await.map(drop)
}
