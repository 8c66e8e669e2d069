//! A cluster that sells to the load while its members change.

use anyhow::Result;
use tokio::time::sleep;

use super::limits::WARM;
use super::load::Load;
use super::wares;
use holdfast_harness::cluster::Cluster;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;

/// The cluster and its buyers.
#[derive(Debug)]
pub(super) struct Site {
    pub(super) cluster: Cluster,
    pub(super) load: Load,
}

impl Site {
    /// Starts both. Returns when the load has run for a moment.
    pub(super) async fn open(turn: &Turn, options: ClusterOptions, per_second: f64) -> Result<Site> {
        let cluster = Cluster::start(turn, options).await?;
        wares::open(cluster.admin(1), cluster.ids().len()).await?;
        let load = Load::begin(&cluster.apis(), per_second)?;
        sleep(WARM).await;
        Ok(Site { cluster, load })
    }

    /// Sends the buyers to all running nodes but `without`, as an operator who writes the list of the load balancer anew.
    pub(super) fn list_all_but(&self, without: &[u64]) {
        let nodes = self.cluster.up().into_iter().filter(|id| !without.contains(id));
        self.load.list(&nodes.map(|id| self.cluster.api(id)).collect::<Vec<_>>());
    }
}
