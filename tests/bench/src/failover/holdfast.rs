//! Three nodes of the product, with the settings it has by default.

use std::net::SocketAddr;

use anyhow::Result;
use holdfast_harness::buyer::Wanted;
use holdfast_harness::cluster::Cluster;
use holdfast_harness::http::Call;
use holdfast_harness::operator;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;

use super::System;

const SKU: &str = "failover";
const STOCK: u64 = 1_000_000_000;

/// Three nodes of the product.
#[derive(Debug)]
pub struct Holdfast {
    cluster: Cluster,
}

impl Holdfast {
    /// Starts them from `program` and opens a sale.
    pub async fn start(turn: &Turn, program: &str) -> Result<Holdfast> {
        let cluster = Cluster::start(turn, ClusterOptions::new(program)).await?;
        operator::create_sku(cluster.admin(1), SKU, STOCK).await?;
        Ok(Holdfast { cluster })
    }
}

impl System for Holdfast {
    fn name(&self) -> String {
        "Holdfast, orders".into()
    }

    fn nodes(&self) -> Vec<SocketAddr> {
        self.cluster.apis()
    }

    fn write(number: u64) -> Call {
        Wanted::one(&format!("b{number}"), &format!("k{number}"), SKU).call()
    }

    async fn leader(&self) -> Result<usize> {
        Ok(usize::try_from(self.cluster.leader().await?)? - 1)
    }

    async fn kill(&mut self, node: usize) -> Result<()> {
        self.cluster.kill(node as u64 + 1).await
    }

    async fn restart(&mut self, node: usize) -> Result<()> {
        let id = node as u64 + 1;
        self.cluster.spawn(id)?;
        self.cluster.ready(id).await
    }

    async fn end(self) -> Result<()> {
        self.cluster.end().await
    }
}
