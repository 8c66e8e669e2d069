//! Nodes that come to the site, and that leave it for ever.

use anyhow::{Context, Result};

use super::Site;
use crate::chaos::limits::HOSTS;
use crate::cluster::left_with;
use crate::disk::PowerCutDisk;
use crate::limits::{LOG_TAIL_LINES, STOPPED_WITHIN};
use crate::process::tail;

/// The exit code of a node that was removed.
const EXIT_REMOVED: i32 = 4;

impl Site {
    /// Whether so many more nodes can be added.
    pub fn has_hosts_for(&self, nodes: usize) -> bool {
        self.cables.is_none() || self.cluster.ids().len() + nodes <= usize::from(HOSTS)
    }

    /// Prepares one more node, with its own disk and links, which is to join. `None` if all hosts are taken.
    pub async fn add(&mut self) -> Result<Option<u64>> {
        let next = self.cluster.ids().len() + 1;
        if !self.has_hosts_for(1) {
            return Ok(None);
        }
        let id = if self.disks.is_empty() {
            self.cluster.add()?
        } else {
            let disk = PowerCutDisk::create(self.room.path(), &format!("disk-{next}")).await?;
            let root = disk.path().to_owned();
            self.disks.push(disk);
            self.cluster.add_under(root)?
        };
        self.protection.admit(&self.cluster);
        if self.cables.is_none() {
            self.links.add(&self.cluster, id, &self.ids()).await?;
        }
        Ok(Some(id))
    }

    /// Waits until a node that joined is ready, and sends it buyers.
    pub async fn welcome(&mut self, id: u64) -> Result<()> {
        self.cluster.ready(id).await?;
        self.nodes.add(self.cluster.node(id));
        Ok(())
    }

    /// Kills a node that is joining, and gives its disk up.
    pub async fn lose(&mut self, id: u64) -> Result<()> {
        self.lost.push(id);
        self.kill(id).await
    }

    /// Sends a removed node no more buyers. Fails unless it exits by itself, with the code for removed nodes.
    pub async fn farewell(&mut self, id: u64) -> Result<()> {
        self.nodes.remove(id);
        let left = self.cluster.left(id, STOPPED_WITHIN).await.and_then(|code| left_with(code, EXIT_REMOVED));
        left.with_context(|| format!("node {id} was removed:\n{}", tail(&self.cluster.log(id), LOG_TAIL_LINES)))
    }
}
