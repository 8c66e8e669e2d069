//! The product as the manual recommends it: all three nodes are asked, with a shop's key, and encrypt their traffic.

use anyhow::{Result, ensure};
use holdfast_harness::admission::{Admission, Admissions};
use holdfast_harness::operator::{create_sku_with, granted, peers_encrypted};
use serde_json::json;

use super::cell::{Load, Measured, System};
use super::disk::Disk;
use super::holdfast::Holdfast;
use super::limits::{BUYER_LIMIT, LADDER, STOCK};
use super::peer::{Peer, Site};

/// What purchases buy. It has a limit per buyer.
pub const LIMITED_SKU: &str = "limited";

/// A cluster in mode `keys`.
#[derive(Debug)]
pub struct Recommended {
    pub(super) holdfast: Holdfast,
    _admissions: Admissions,
}

impl Recommended {
    /// Starts a cluster of `nodes` nodes.
    pub(super) async fn start_nodes(site: &Site<'_>, nodes: u16) -> Result<Recommended> {
        let holdfast = Holdfast::start_nodes(site.turn, site.holdfast, &Disk::default(), nodes).await?;
        ensure!(peers_encrypted(holdfast.admin()).await?, "the nodes do not encrypt their traffic");
        create_sku_with(holdfast.admin(), &json!({ "sku": LIMITED_SKU, "stock": STOCK, "per_buyer_limit": BUYER_LIMIT })).await?;
        granted(holdfast.admin(), LIMITED_SKU, nodes.into()).await?;
        let (mut admissions, shop) = holdfast.require_keys(site.holdfast).await?;
        for node in holdfast.nodes(System::Spread) {
            admissions.set(node.api, Admission { tls: None, key: Some(shop.clone()) });
        }
        Ok(Recommended { holdfast, _admissions: admissions })
    }
}

impl Peer for Recommended {
    const SYSTEM: System = System::Recommended;
    const LADDER: &'static [u32] = &LADDER;

    async fn why_not() -> Option<String> {
        None
    }

    async fn start(site: &Site<'_>) -> Result<Recommended> {
        Recommended::start_nodes(site, Holdfast::NODES).await
    }

    async fn measure(&self, clients: u32, seconds: u32) -> Result<Measured> {
        let measured = self.holdfast.subject(Self::SYSTEM)?.measure(Load::Purchases(clients), seconds).await;
        self.holdfast.with_testimony(measured).await
    }

    async fn end(self) -> Result<()> {
        self.holdfast.end().await
    }
}
