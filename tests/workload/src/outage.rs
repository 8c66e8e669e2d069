//! Checks that the cluster's last outage has cost no hold its time (I13). The oracle bounds how much time a hold may gain.

use anyhow::{Result, ensure};
use holdfast_client::api::{ClusterHealth, OrderStatus, Outage, paths};
use holdfast_client::oracle::{Change, Ledger};

use crate::{Actor, Request};

/// Most time that a hold gains beyond the length of its outages.
const MAX_BONUS_MS: u64 = 600_000;

/// Tells the oracle of an outage. Returns the last one, unless its report covers several.
pub(crate) async fn last(actor: &Actor) -> Result<Option<Outage>> {
    let health: ClusterHealth = actor.get(&Request::get(paths::HEALTH).admin()).await?;
    if health.last_outage.is_some() {
        actor.recorder.book().history.note_outage();
    }
    Ok(health.last_outage.filter(|outage| outage.count == 1))
}

pub(crate) fn check(actor: &Actor, outage: &Outage, ledger: &Ledger) -> Result<()> {
    let began = outage.began_at.0;
    for entry in ledger.entries().iter().filter(|entry| entry.at_ms >= outage.ended_at.0) {
        let Change::Order(number, status) = entry.change else { continue };
        let order = &ledger.orders()[number as usize];
        let Some(until) = order.expires_at_ms.filter(|until| order.at_ms <= began && began < *until) else { continue };
        let due = until + outage.away_ms + outage.away_ms.min(MAX_BONUS_MS);
        ensure!(status != OrderStatus::Expired || entry.at_ms >= due, "I13: {order:?} is kept until {due}, and ends in {entry:?}");
        actor.count("a hold that an outage has kept");
    }
    Ok(())
}
