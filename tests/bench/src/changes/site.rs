//! A cluster that sells to the load while its members change.

use std::sync::Arc;

use anyhow::Result;
use holdfast_harness::cluster::Cluster;
use holdfast_harness::nodes::Nodes;
use holdfast_harness::options::ClusterOptions;
use holdfast_harness::turn::Turn;
use tokio::time::sleep;

use super::limits::WARM;
use super::load::Load;
use super::wares;

/// The cluster and its buyers.
#[derive(Debug)]
pub(super) struct Site {
    pub(super) cluster: Cluster,
    pub(super) load: Load,
    nodes: Arc<Nodes>,
}

impl Site {
    /// Starts both. Returns when the load has run for a moment.
    pub(super) async fn open(turn: &Turn, options: ClusterOptions, per_second: f64) -> Result<Site> {
        let cluster = Cluster::start(turn, options).await?;
        wares::open(cluster.admin(1), cluster.ids().len()).await?;
        let nodes = cluster.nodes();
        let load = Load::begin(Arc::clone(&nodes), per_second)?;
        sleep(WARM).await;
        Ok(Site { cluster, load, nodes })
    }

    /// Sends the buyers to all running nodes but `without`, as an operator who writes the list of the load balancer anew.
    pub(super) fn list_all_but(&self, without: &[u64]) {
        let (listed, wanted): (Vec<u64>, Vec<u64>) =
            (self.nodes.ids(), self.cluster.up().into_iter().filter(|id| !without.contains(id)).collect());
        wanted.iter().filter(|id| !listed.contains(id)).for_each(|id| self.nodes.add(self.cluster.node(*id)));
        listed.iter().filter(|id| !wanted.contains(id)).for_each(|id| self.nodes.remove(*id));
    }
}
