//! Five voters with two faults at once. Some links of the leader half work, and another node is down or has such links too. The links among
//! the remaining three are sound.

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use holdfast_workload::half_broken::{Handicap, longest_pause};
use holdfast_workload::limits::SOUND_SELL_WITHIN;
use rand::SeedableRng;
use rand::rngs::SmallRng;
use tokio::time::{Instant, sleep};

use super::Script;
use crate::cluster::host;
use crate::limits::{MAJORITY_SELLS_WITHIN, SCENARIO_BEGINS_MS};
use crate::progress::MachineTask;
use crate::{network, trace};

impl Script<'_> {
    pub(super) async fn two_faults(&self) -> Result<()> {
        self.pause(SCENARIO_BEGINS_MS).await;
        let (leader, nodes) = (self.leader().await?, self.nodes());
        let mut sound = self.draw(nodes.iter().copied().filter(|node| *node != leader).collect(), nodes.len() - 1);
        let (second, is_down) = (sound.remove(0), !self.actor.one_in(4));
        let mut links = self.draw_links(leader, &sound);
        if !is_down {
            links.extend(self.draw_links(second, &sound));
        }
        let handicaps = links.iter().map(|&(node, other, handicap)| MachineTask::Handicap(node, other, handicap));
        self.run(handicaps.chain(is_down.then_some(MachineTask::Kill(second)))).await;

        // The first order after this time must come within the longest pause.
        sleep(MAJORITY_SELLS_WITHIN.saturating_sub(SOUND_SELL_WITHIN)).await;
        let pauses = join_all(nodes.iter().map(|node| longest_pause(&self.actor, *node, Instant::now()))).await;
        let down = is_down.then_some(second);
        let told = format!("with leader {leader}, node {down:?} down and links {links:?}, the nodes sold nothing for {pauses:.2?}");
        trace::log(format_args!("{told}"));
        // A leader that still commits may stay. Then another majority than the sound one sells.
        ensure!(2 * pauses.iter().filter(|pause| **pause <= SOUND_SELL_WITHIN).count() > nodes.len(), "I41: {told}");
        let is_felt = links.iter().all(|(node, other, _)| network::has_had_effect(&host(*node), &host(*other)));
        if is_felt && self.nodes().contains(&second) != is_down {
            self.fired(if is_down { "node-down-and-bad-links" } else { "bad-links-of-two-nodes" });
        }
        Ok(())
    }

    /// Handicaps for the links from `node` to some `others`, mostly to two. Half of the time they are alike.
    fn draw_links(&self, node: u64, others: &[u64]) -> Vec<(u64, u64, Handicap)> {
        let mut random = SmallRng::seed_from_u64(self.actor.number(0..u64::MAX));
        let alike = self.actor.one_in(2).then(|| Handicap::draw(&mut random));
        let others = self.draw(others.to_vec(), *self.actor.any(&[1, 2, 2, 2, 2, 3]));
        others.into_iter().map(|other| (node, other, alike.unwrap_or_else(|| Handicap::draw(&mut random)))).collect()
    }
}
