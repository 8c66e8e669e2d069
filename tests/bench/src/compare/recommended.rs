//! The product as the manual recommends it: all three nodes are asked, with a shop's key, and encrypt their traffic.

use anyhow::{Result, ensure};
use holdfast_harness::admission::{Admission, Admissions};
use holdfast_harness::operator::peers_encrypted;

use super::cell::{Load, Measured, System};
use super::holdfast::Holdfast;
use super::limits::LADDER;
use super::peer::{Peer, Site};

/// Three nodes in mode `keys`.
#[derive(Debug)]
pub struct Recommended {
    holdfast: Holdfast,
    _admissions: Admissions,
}

impl Peer for Recommended {
    const SYSTEM: System = System::Recommended;
    const LADDER: &'static [u32] = &LADDER;

    async fn why_not() -> Option<String> {
        None
    }

    async fn start(site: &Site<'_>) -> Result<Recommended> {
        let holdfast = Holdfast::start_on(site.turn, site.holdfast, site.disk).await?;
        ensure!(peers_encrypted(holdfast.admin()).await?, "the nodes do not encrypt their traffic");
        let (mut admissions, shop) = holdfast.require_keys(site.holdfast).await?;
        for node in holdfast.nodes(System::Spread) {
            admissions.set(node.api, Admission { tls: None, key: Some(shop.clone()) });
        }
        Ok(Recommended { holdfast, _admissions: admissions })
    }

    async fn measure(&self, clients: u32, seconds: u32) -> Result<Measured> {
        let measured = self.holdfast.subject(Self::SYSTEM)?.measure(Load::Plateau, clients, seconds).await;
        self.holdfast.with_testimony(measured).await
    }

    async fn end(self) -> Result<()> {
        self.holdfast.end().await
    }
}
