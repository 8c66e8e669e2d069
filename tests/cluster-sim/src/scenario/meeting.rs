//! Two clusters of one name and secret meet: a member of one is down, and its address leads to a node of the other.
//!
//! The twins found the second cluster. The cluster of the buyers may supersede it, as after a restore, so the oracle judges the one that must
//! go on selling.

use anyhow::{Context, Result, ensure};
use holdfast_storage::ClusterId;
use holdfast_workload::{Answer, Request};
use serde_json::json;
use tokio::time::sleep;

use super::{Script, until};
use crate::cluster::{host, twin};
use crate::limits::{ATTEMPT_WITHIN, PINGS_SPREAD_WITHIN};
use crate::progress::MachineTask;
use crate::{call, network};

const SKU: &str = "of-the-other-cluster";

impl Script<'_> {
    pub(super) async fn meeting(&self) -> Result<()> {
        let nodes = self.nodes();
        let other = self.found_other_cluster(&nodes).await?;
        let superseded = *self.actor.any(&[None, Some(ClusterId(!other.0)), Some(other), Some(other)]);
        if let Some(old) = superseded {
            self.run([MachineTask::Supersede(*self.actor.any(&nodes), old)]).await;
            self.sell_at(&nodes, "after a restart").await?;
            sleep(PINGS_SPREAD_WITHIN).await;
        }
        let (own, theirs, is_caller) = (*self.actor.any(&nodes), twin(*self.actor.any(&nodes)), self.actor.one_in(2));
        let (down, called) = if is_caller { (own, theirs) } else { (theirs, own) };
        self.run([if is_caller { MachineTask::Kill(down) } else { MachineTask::KillTwin(down) }]).await;
        network::redirect(&host(down), Some(host(called)));
        let met = async || self.cluster.machine(called).running.borrow().as_ref()?.other_cluster();
        until(met).await.with_context(|| format!("{} has not noticed the other cluster", host(called)))?;
        self.fired(if superseded == Some(other) { "superseded-cluster-met" } else { "other-cluster-met" });
        sleep(PINGS_SPREAD_WITHIN).await;
        self.sell_at(&self.nodes(), "after it has met another cluster").await?;
        for twin in nodes.iter().map(|node| twin(*node)).filter(|twin| *twin != down) {
            if superseded == Some(other) {
                let answer = self.order_at(twin).await;
                ensure!(answer.as_ref().is_some_and(|answer| !answer.is_ok()), "{} is superseded, and answers {answer:?}", host(twin));
            } else {
                self.sell_at_twin(twin).await?;
            }
        }
        network::redirect(&host(down), None);
        self.run(nodes.iter().map(|node| MachineTask::KillTwin(twin(*node)))).await;
        Ok(())
    }

    /// Starts the twins on empty disks. Returns the id of their cluster when all of them sell.
    async fn found_other_cluster(&self, nodes: &[u64]) -> Result<ClusterId> {
        self.run(nodes.iter().map(|node| MachineTask::StartTwin { twin: twin(*node), has_own_addresses: true })).await;
        let (first, create) = (twin(nodes[0]), Request::post("/v1/skus", &json!({ "sku": SKU, "stock": 10_000 })).admin());
        let created = async || call::ask(first, &create, ATTEMPT_WITHIN).await.ok().filter(|it| it.is_ok() || it.is("sku-exists"));
        until(created).await.context("I20: the other cluster creates no SKU")?;
        for node in nodes {
            self.sell_at_twin(twin(*node)).await?;
        }
        let running = self.cluster.twins[&first].running.borrow();
        running.as_ref().and_then(holdfast_node_server::simulated::SimulatedNode::cluster).context("the other cluster has no id")
    }

    async fn sell_at_twin(&self, twin: u64) -> Result<()> {
        let sold = until(async || self.order_at(twin).await.filter(Answer::is_ok)).await;
        sold.map(drop).with_context(|| format!("I40: {} of the other cluster sells nothing", host(twin)))
    }

    /// An order that the oracle does not see.
    async fn order_at(&self, twin: u64) -> Option<Answer> {
        let key = format!("stranger-{}", self.actor.number(0..u64::MAX));
        let order = Request::post("/v1/orders", &json!({ "buyer": key, "lines": [{ "sku": SKU, "quantity": 1 }], "confirm": true }));
        call::ask(twin, &order.keyed(&key), ATTEMPT_WITHIN).await.ok()
    }
}
