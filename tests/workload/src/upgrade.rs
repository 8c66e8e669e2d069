//! What must hold when no member holds the upgrade back any more (I52).

use anyhow::{Context, Result, ensure};

use crate::{Actor, Request, keys};

/// The author of a raise in the audit log.
pub(crate) const AUTHOR: &str = "upgrade";

/// From this level on, payments have amounts, and a plain opening ends neither a pause nor a call-off.
const UPGRADED: u64 = 16;

/// Whether some node has applied the upgrade.
pub(crate) async fn is_upgraded(actor: &Actor) -> Result<bool> {
    Ok(actor.must(&Request::get("/v1/cluster").admin()).await?["level"].as_u64() >= Some(UPGRADED))
}

/// The level of the cluster, as far as `node` has applied the log.
pub async fn level_at(actor: &Actor, node: u64) -> Result<u16> {
    let status = actor.must(&Request::get("/v1/cluster").admin().at(node)).await?;
    Ok(status["level"].as_u64().context("a status without a level")?.try_into()?)
}

/// Checks that all `members` reach the `newest` level without a request, and that their audit logs have exactly one raise. Call it after
/// the last fault.
pub async fn is_finished(actor: &Actor, members: &[u64], newest: u16) -> Result<()> {
    for &node in members {
        let has_risen = async || {
            let level = level_at(actor, node).await?;
            ensure!(level == newest, "I52: nobody holds the upgrade, and node {node} stays at level {level}");
            let acts = keys::all_acts(actor, node).await?;
            let raises: Vec<_> = acts.iter().filter(|act| act.act.starts_with("level raise")).map(|act| (&*act.who, &*act.act)).collect();
            ensure!(raises == [(AUTHOR, &*format!("level raise {newest}"))], "I52: the audit log of node {node} has the raises {raises:?}");
            Ok(())
        };
        actor.eventually(has_risen).await?;
    }
    Ok(())
}
