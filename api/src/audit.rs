//! The audit of a SKU: where every unit is.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{Seating, SkuKind};

/// Answer to `GET /v1/skus/{sku}/audit`. It is linearizable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Audit)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct AuditInfo {
    /// The SKU's name.
    pub sku: String,
    /// All units ever added, minus those removed.
    pub stock: u64,
    /// Units in the shared pool, assigned to no node.
    pub pool: u64,
    /// Units assigned to nodes, by session. Empty slices are omitted.
    pub slices: Vec<SliceUnits>,
    /// Units in held orders.
    pub held: u64,
    /// Units in confirmed orders.
    pub confirmed: u64,
    /// Whether `stock = pool + Σ slice + held + confirmed`, and whether a sale's `held` and `confirmed` are the sums of its goods.
    pub conserved: bool,
    /// Log index at which these numbers were read.
    pub index: u64,
    /// Digest of the replicated state at that index: 32 hexadecimal digits, equal on every node.
    pub digest: String,
    /// Whether it is a sale. Absent for goods.
    #[serde(default, skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale directly above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale: Option<String>,
    /// Whether its stock is "no limit", which only a train, a sale and the SKUs in it can have. Then `stock` is the cluster's `stock.max_stock`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// Its seats, if it has a plan itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seating: Option<Seating>,
    /// Of a sale: every SKU under it, in order of creation, and then the retired ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skus: Vec<SkuUnits>,
}

/// Answer to `GET /v1/audits`. Each audit is linearizable, and has its own log index.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct AuditPage {
    /// The audits of this page, in order of creation. The SKUs that the audit of a sale lists count towards `limit`, so a page that has a
    /// sale may end early.
    pub audits: Vec<AuditInfo>,
    /// Cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// The units of a SKU under a sale.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SkuUnits {
    /// The SKU's name.
    pub sku: String,
    /// Whether it is a sale. Absent for goods.
    #[serde(default, skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale directly above it.
    pub sale: String,
    /// Whether its stock is "no limit", which only a train, a sale and the SKUs in it can have. Then `stock` is the cluster's `stock.max_stock`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// All units ever added, minus those removed.
    pub stock: u64,
    /// Units that no order has.
    pub available: u64,
    /// Units in held orders.
    pub held: u64,
    /// Units in confirmed orders.
    pub confirmed: u64,
    /// Whether it was retired. It still counts towards its sale, and another SKU may have its name.
    #[serde(default, skip_serializing_if = "is_false")]
    pub retired: bool,
}

/// Units that one node may sell by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct SliceUnits {
    /// The node.
    pub node: u64,
    /// The node's session.
    pub session: u64,
    /// Units in the slice.
    pub units: u64,
}

impl AuditInfo {
    /// Whether the numbers of this answer add up. Does not trust `conserved`.
    pub fn adds_up(&self) -> bool {
        let own = is_sum(self.stock, [self.pool, self.held, self.confirmed].into_iter().chain(self.slices.iter().map(|slice| slice.units)));
        let under = |sale: &str| taken(self.skus.iter().filter(|sku| sku.sale == sale));
        // A retired sale may share its name with a later one, so sales of one name are added up.
        let named = |sale: &str| taken(self.skus.iter().filter(|sku| sku.sku == sale && !sku.kind.is_goods()));
        let adds_up = |sku: &SkuUnits| {
            is_sum(sku.stock, [sku.available, sku.held, sku.confirmed]) && (sku.kind.is_goods() || named(&sku.sku) == under(&sku.sku))
        };
        own && (self.kind.is_goods() || under(&self.sku) == (self.held.into(), self.confirmed.into())) && self.skus.iter().all(adds_up)
    }
}

/// The held and the confirmed units of these SKUs.
fn taken<'a>(skus: impl Iterator<Item = &'a SkuUnits>) -> (u128, u128) {
    skus.fold((0, 0), |(held, confirmed), sku| (held + u128::from(sku.held), confirmed + u128::from(sku.confirmed)))
}

fn is_sum(sum: u64, parts: impl IntoIterator<Item = u64>) -> bool {
    parts.into_iter().map(u128::from).sum::<u128>() == u128::from(sum)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn goods(stock: u64, pool: u64, held: u64, confirmed: u64) -> AuditInfo {
        let audit = serde_json::json!({ "sku": "tour", "stock": stock, "pool": pool, "slices": [], "held": held, "confirmed": confirmed,
            "conserved": true, "index": 9, "digest": "0".repeat(32) });
        serde_json::from_value(audit).unwrap()
    }

    #[test]
    fn a_sale_adds_up_only_with_the_sums_of_what_is_under_it() {
        let under = |sku: &str, kind, sale: &str| SkuUnits {
            sku: sku.into(),
            kind,
            sale: sale.into(),
            stock: 3,
            held: 1,
            confirmed: 2,
            ..SkuUnits::default()
        };
        let skus = vec![under("floor", SkuKind::Sale, "tour"), under("adult", SkuKind::Goods, "floor")];
        let mut audit = AuditInfo { kind: SkuKind::Sale, skus, ..goods(9, 6, 1, 2) };
        assert!(audit.adds_up());
        (audit.skus[1].held, audit.skus[1].available) = (0, 1);
        assert!(!audit.adds_up(), "the inner sale holds a unit of nothing");
        (audit.skus[0].held, audit.skus[0].available) = (0, 1);
        assert!(!audit.adds_up(), "the top sale holds a unit of nothing");
    }

    #[test]
    fn one_unit_astray_does_not_add_up() {
        let slices = vec![SliceUnits { node: 1, session: 5, units: 2 }, SliceUnits { node: 2, session: 6, units: 3 }];
        let mut audit = AuditInfo { slices, ..goods(11, 1, 4, 1) };
        assert!(audit.adds_up());
        audit.slices[1].units = 4;
        assert!(!audit.adds_up());
    }
}
