//! `holdfast sku audit`: shows where all units are, and whether they add up.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{AuditInfo, SkuKind};

use super::audits::audits;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, or_dash, units};
use crate::seats;

#[derive(Debug, Args)]
pub(super) struct AuditArgs {
    /// Name of the SKU. Default: all SKUs.
    sku: Option<String>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl AuditArgs {
    /// Prints the audits. Fails if one does not add up, so that scripts can rely on the exit code.
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let audits = match &self.sku {
            Some(sku) => vec![client.audit_info(sku).await?],
            None => audits(client).await?,
        };
        match &audits[..] {
            [audit] if self.endpoints.json && self.sku.is_some() => output::json(audit)?,
            _ if self.endpoints.json => output::json(&audits)?,
            _ => audits.iter().try_for_each(show)?,
        }
        match audits.iter().find(|audit| !conserved(audit)) {
            Some(AuditInfo { sku, .. }) => Err(Failure::Failed(format!(
                "the units of {sku} do not add up: close it (holdfast sku close {}), and keep the data directories of all nodes",
                output::word(sku)
            ))),
            None if audits.len() > 1 && !self.endpoints.json => output::line(&format!("The units of all {} SKUs add up.", audits.len())),
            None => Ok(()),
        }
    }
}

/// Whether the SKU's units add up and, for a sale, match the sums of its SKUs. Recomputes this instead of only trusting the node's
/// `conserved` flag.
pub(crate) fn conserved(audit: &AuditInfo) -> bool {
    audit.conserved && audit.adds_up()
}

fn show(audit: &AuditInfo) -> Result<(), Failure> {
    let slices = audit.slices.iter().map(|slice| format!("node {} has {} (session {})", slice.node, slice.units, slice.session));
    let mut fields = vec![("sku", audit.sku.clone())];
    fields.extend(audit.sale.clone().map(|sale| ("in sale", sale)));
    fields.extend(seats::fields(audit.seating.as_ref()));
    fields.extend([
        ("stock", units(audit.stock, audit.unlimited)),
        ("pool", units(audit.pool, audit.unlimited)),
        ("slices", or_dash(Some(slices.collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty()))),
        ("held", audit.held.to_string()),
        ("confirmed", audit.confirmed.to_string()),
    ]);
    if audit.kind == SkuKind::Sale {
        let goods: Vec<_> = audit.skus.iter().filter(|sku| sku.kind == SkuKind::Goods).collect();
        let (held, confirmed) = (goods.iter().map(|sku| sku.held).sum::<u64>(), goods.iter().map(|sku| sku.confirmed).sum::<u64>());
        fields.push(("under it", format!("{} with {held} held and {confirmed} confirmed", output::counted(goods.len() as u64, "SKU"))));
        let retired = goods.iter().filter(|sku| sku.retired).map(|sku| format!("{}:{}", output::word(&sku.sku), sku.confirmed));
        fields.extend(Some(retired.collect::<Vec<_>>().join(" ")).filter(|sold| !sold.is_empty()).map(|sold| ("retired", sold)));
    }
    fields.extend([
        ("conserved", if conserved(audit) { "yes" } else { "NO" }.to_owned()),
        ("index", audit.index.to_string()),
        ("digest", audit.digest.clone()),
    ]);
    output::fields(&fields)
}
