//! Copies of disks that run beside their originals, and old images that run in their place.
//!
//! Two cases are allowed by design, so they are not drawn. A copy on a new address that dials the real peers while its original stays down is
//! a move. An image is accepted if no member that it can reach knows better.

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::{join_all, try_join_all};
use holdfast_inventory::NodeId;
use holdfast_workload::half_broken::longest_pause;
use holdfast_workload::limits::SOUND_SELL_WITHIN;
use tokio::time::{Instant, sleep};

use super::{Script, until};
use crate::cluster::{host, twin};
use crate::limits::{AWAY_MS, PINGS_SPREAD_WITHIN, SCENARIO_BEGINS_MS, TEST_CLUSTER_STRAYS_AFTER};
use crate::network;
use crate::progress::MachineTask;

impl Script<'_> {
    /// Starts copies of one node or of all, while the originals run. One original may restart meanwhile.
    pub(super) async fn copies_beside(&self, has_own_addresses: bool) -> Result<()> {
        let copied = self.take_images(|nodes| *self.actor.any(&[1, nodes, nodes])).await?;
        let restarting = self.actor.one_in(2).then_some(copied[0]);
        let others: Vec<u64> = self.nodes().into_iter().filter(|node| Some(*node) != restarting).collect();
        let stray = (has_own_addresses && copied.len() > 1 && self.actor.one_in(2)).then(|| *self.actor.any(&copied));
        let starts = async {
            self.pause(AWAY_MS).await;
            self.run(copied.iter().map(|node| MachineTask::StartTwin { twin: twin(*node), has_own_addresses })).await;
            if let Some(node) = stray {
                self.lead_copies_to(node).await;
            }
        };
        let restarts = async {
            self.pause(AWAY_MS).await;
            self.restart(restarting.as_slice(), "beside its copy").await
        };
        let sales = join_all(others.iter().map(|node| longest_pause(&self.actor, *node, Instant::now())));
        let ((), restarted, pauses) = tokio::join!(starts, restarts, sales);
        restarted?;
        ensure!(pauses.iter().all(|pause| *pause <= SOUND_SELL_WITHIN), "I40: nodes {others:?} sold nothing for {pauses:.2?}");
        for node in &copied {
            let (has_served, is_refused) = (self.cluster.twins[&twin(*node)].has_served.get(), self.is_refused(*node)?);
            ensure!(has_own_addresses || is_refused, "I40: the clone of {} runs beside its original", host(*node));
            ensure!(has_served || is_refused, "the copy of {} has neither started nor ended", host(*node));
        }
        self.fired(match (has_own_addresses, copied.len()) {
            (true, 1) => "test-copy-of-one",
            (true, _) => "test-copies-of-all",
            (false, 1) => "clone-of-one",
            (false, _) => "clones-of-all",
        });
        if restarting.is_some() {
            self.fired("restart-beside-copy");
        }
        if stray.is_some_and(|node| network::has_had_effect(&host(twin(node)), &host(node))) {
            self.fired("test-cluster-dials-original");
        }
        self.run(copied.iter().map(|node| MachineTask::KillTwin(twin(*node)))).await;
        self.restart(&copied, "after its copy has gone").await
    }

    /// Lets a test cluster dial an original, whose copy it has recorded as a later start. So it takes the original for an old image.
    async fn lead_copies_to(&self, node: u64) {
        sleep(TEST_CLUSTER_STRAYS_AFTER).await;
        self.run([MachineTask::KillTwin(twin(node))]).await;
        network::redirect(&host(twin(node)), Some(host(node)));
    }

    /// Replaces one node, or all but one, by old images at the same addresses. Then puts the real disks back.
    pub(super) async fn images_instead(&self, is_majority: bool) -> Result<()> {
        let copied = self.take_images(|nodes| if is_majority { nodes - 1 } else { 1 }).await?;
        // Each original gets an entry that its image lacks, and all members learn that.
        self.sell_at(&copied, "after its disk was copied").await?;
        sleep(PINGS_SPREAD_WITHIN).await;
        self.run(copied.iter().map(|node| MachineTask::Kill(*node))).await;
        self.pause(AWAY_MS).await;
        for &node in &copied {
            network::redirect(&host(node), Some(host(twin(node))));
        }
        self.run(copied.iter().map(|node| MachineTask::StartTwin { twin: twin(*node), has_own_addresses: false })).await;
        try_join_all(copied.iter().map(|node| self.await_refusal(*node))).await?;
        self.fired(if is_majority { "images-of-a-majority" } else { "image-of-one" });
        for &node in &copied {
            network::redirect(&host(node), None);
        }
        self.run(copied.iter().map(|node| MachineTask::Start(*node))).await;
        self.sell_at(&self.nodes().into_iter().chain(copied).collect::<Vec<_>>(), "with the real disks back").await
    }

    /// Copies the disks of `count` running members to their twins, and returns these members. If the plan has a join, that is before or after
    /// it. Afterwards the originals may restart, so that the copies lack a start.
    async fn take_images(&self, count: impl FnOnce(usize) -> usize) -> Result<Vec<u64>> {
        let (has_join, is_before_join) = (!self.shop.plan.acts.is_empty(), self.actor.one_in(3));
        if !(has_join && is_before_join) {
            self.await_join().await?;
            self.pause(SCENARIO_BEGINS_MS).await;
        }
        let nodes = self.nodes();
        let count = count(nodes.len());
        let copied = self.draw(nodes, count);
        for node in &copied {
            self.cluster.twins[&twin(*node)].disk.copy_from(&self.cluster.members[node].disk);
        }
        self.await_join().await?;
        if has_join {
            self.fired(if is_before_join { "copied-before-join" } else { "copied-after-join" });
        }
        if self.actor.one_in(3) {
            self.restart(&copied, "after its disk was copied").await?;
            self.fired("copied-before-restart");
        }
        Ok(copied)
    }

    /// Returns when the new node of the plan, if it has one, votes and sells.
    async fn await_join(&self) -> Result<()> {
        let Some(new) = self.cluster.spares().next() else { return Ok(()) };
        let votes = async || {
            let (_, records) = self.cluster.members[&new].running.borrow().as_ref()?.member_records();
            (records.membership().votes(NodeId(new)) && !records.membership().is_joint()).then_some(())
        };
        until(votes).await.with_context(|| format!("I21: {} has not joined", host(new)))?;
        self.sell_at(&[new], "after it has joined").await
    }

    /// Requires that the image of a node is refused during its start, so before it votes or takes an entry.
    async fn await_refusal(&self, node: u64) -> Result<()> {
        let image = &self.cluster.twins[&twin(node)];
        until(async || (image.has_served.get() || !image.is_up.get()).then_some(())).await;
        ensure!(!image.has_served.get() && self.is_refused(node)?, "I40: an old image of {} is not refused", host(node));
        Ok(())
    }

    /// Whether a member has refused the copy of a node. It has no other reason to end.
    fn is_refused(&self, node: u64) -> Result<bool> {
        match &*self.cluster.twins[&twin(node)].left.borrow() {
            Some(reason) if !reason.contains("refused by node") => bail!("I22: the copy of {} ended by itself: {reason}", host(node)),
            left => Ok(left.is_some()),
        }
    }
}
