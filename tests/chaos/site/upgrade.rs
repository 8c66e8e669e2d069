//! A founder that holds the upgrade back, and is restarted without that key between two faults (I52).

use anyhow::{Result, ensure};
use holdfast_inventory::Level;
use holdfast_workload::{Actor, upgrade};

use super::Site;
use crate::cluster::Start;

const KEY: &str = "hold_upgrade";

impl Site {
    /// Lets node `id` hold the upgrade from its first start on.
    pub(super) fn hold_upgrade(&mut self, id: u64) -> Result<()> {
        self.holder = Some(id);
        self.cluster.set_at(id, "cluster", KEY, Some(true.into()))
    }

    /// Checks that the level has not risen, and ends the hold. A holder that was replaced after its death has ended its hold by that.
    pub async fn release_upgrade(&mut self, actor: &Actor) -> Result<()> {
        let Some(holder) = self.holder.filter(|holder| self.ids().contains(holder)) else { return Ok(()) };
        for id in self.ids() {
            let level = upgrade::level_at(actor, id).await?;
            ensure!(level == Level::PREVIOUS.0, "I52: node {holder} holds the upgrade, and node {id} has level {level}");
        }
        self.end_hold_of(holder).await
    }

    /// Restarts node `id` without its key, if it has one. The cluster refuses to remove it before.
    pub async fn end_hold_of(&mut self, id: u64) -> Result<()> {
        let Some(holder) = self.holder.take_if(|holder| *holder == id) else { return Ok(()) };
        self.cluster.set_at(holder, "cluster", KEY, None)?;
        println!("node {holder} restarts, and holds the upgrade no longer");
        self.restart_as(holder, &Start::default()).await
    }
}
