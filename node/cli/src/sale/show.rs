//! `holdfast sale show` and `list`.
//!
//! Settings and stock come from `SkuInfo`. The units that buyers can get also depend on the sales above a SKU, so they come from
//! `AvailabilityInfo`.

use holdfast_client::Client;
use holdfast_client::api::{AvailabilityInfo, Consistency, SkuInfo, SkuKind, SkuQuery};
use serde::Serialize;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, or_dash, units, word};
use crate::{presale, seats, sku};

/// The output of `--json`.
#[derive(Serialize)]
struct Shown {
    #[serde(flatten)]
    sale: SkuInfo,
    availability: AvailabilityInfo,
    /// The SKUs under the sale. Set by `sale show`, but not by `sale list`.
    #[serde(skip_serializing_if = "Option::is_none")]
    skus: Option<Vec<SkuInfo>>,
}

pub(super) async fn one(client: &Client, name: &str, endpoints: &Endpoints) -> Result<(), Failure> {
    let availability = client.availability_info(name, Consistency::Linearizable).await?;
    let (sale, skus) = (super::find(client, name).await?, super::under(client, name).await?);
    if endpoints.json {
        return output::json(&Shown { sale, availability, skus: Some(skus) });
    }
    let mut blocks = vec![output::field_lines(&fields(&sale, Some(&availability)))];
    // `skus` omits retired goods, but their sold units still count in the sale's total.
    let listed: u64 = skus.iter().filter(|sku| sku.kind == SkuKind::Goods).map(|sku| sku.confirmed).sum();
    let has_retired = listed < sale.confirmed && client.audit_info(name).await?.skus.iter().any(|sku| sku.retired);
    blocks.push(if skus.is_empty() {
        vec![format!("The sale is empty. To fill it: holdfast sku create SKU --sale {} --stock UNITS", word(name))]
    } else {
        let rows: Vec<_> = skus.iter().map(|sku| sku_row(sku, &availability)).collect();
        output::table_lines(["SKU", "SALE", "STATE", "STOCK", "AVAILABLE", "HELD", "CONFIRMED", "PER BUYER"], &rows)
    });
    blocks.extend(has_retired.then(|| vec![format!("Its numbers include retired SKUs: see `holdfast sku audit {}`.", word(name))]));
    blocks.extend((!sale.presales.is_empty()).then(|| presale::table(&[(&sale, Some(&availability))])));
    output::lines(&blocks.join(&String::new()))?;
    sku::hazards::warn(&[vec![sale], skus].concat());
    Ok(())
}

pub(super) async fn all(client: &Client, json: bool) -> Result<(), Failure> {
    let mut query = SkuQuery::default();
    query.kind = Some(SkuKind::Sale);
    let sales = sku::matching(client, query).await?;
    let availabilities = sku::availabilities(client, &sales, Consistency::Local).await?;
    let sales: Vec<_> =
        sales.into_iter().zip(availabilities).map(|(sale, availability)| Shown { sale, availability, skus: None }).collect();
    if json {
        return output::json(&sales);
    }
    let row = |Shown { sale, availability, .. }: &Shown| {
        let goods = availability.skus.iter().filter(|sku| sku.kind == SkuKind::Goods).count();
        [
            sale.sku.clone(),
            or_dash(sale.sale.as_ref()),
            sku::state(sale),
            goods.to_string(),
            units(sale.stock, sale.unlimited),
            units(availability.available, availability.unlimited),
            sale.held.to_string(),
            sale.confirmed.to_string(),
        ]
    };
    let rows: Vec<_> = sales.iter().map(row).collect();
    output::table(["SALE", "IN", "STATE", "SKUS", "CAPACITY", "AVAILABLE", "HELD", "CONFIRMED"], &rows)
}

/// The fields to print for a sale: its settings and, if `availability` is given, its available, held and confirmed units.
pub(super) fn fields(sale: &SkuInfo, availability: Option<&AvailabilityInfo>) -> Vec<(&'static str, String)> {
    let mut fields = vec![("sale", sale.sku.clone()), ("title", or_dash(sale.title.as_ref()))];
    fields.extend(sale.sale.clone().map(|above| ("in sale", above)));
    fields.extend(seats::fields(sale.seating.as_ref()));
    fields.extend(sale.picture.clone().map(|id| ("picture", id)));
    fields.extend([("state", sku::state(sale)), ("capacity", units(sale.stock, sale.unlimited))]);
    if let Some(now) = availability {
        fields.push(("available", units(now.available, now.unlimited)));
        fields.extend([("held", sale.held.to_string()), ("confirmed", sale.confirmed.to_string())]);
        fields.extend(now.waiting.map(|waiting| ("in queue", waiting.to_string())));
    }
    fields.extend([("per buyer", or_dash(sale.per_buyer_limit)), ("opens", or_dash(sale.opens_at)), ("closes", or_dash(sale.closes_at))]);
    fields
}

fn sku_row(sku: &SkuInfo, of_sale: &AvailabilityInfo) -> [String; 8] {
    let now = of_sale.skus.iter().find(|now| now.sku == sku.sku);
    [
        sku.sku.clone(),
        sku::part(sku.kind, sku.sale.as_deref()),
        sku::state(sku),
        units(sku.stock, sku.unlimited),
        or_dash(now.map(|now| units(now.available, now.unlimited))),
        sku.held.to_string(),
        sku.confirmed.to_string(),
        or_dash(now.and_then(|now| now.per_buyer_limit)),
    ]
}
