//! Keeps each SKU's minimum standing correct when the SKU is moved, removed or retired.
//!
//! The access policy stores the minimums by SKU name. So after a SKU is removed, a second log entry must delete its minimum, or a new SKU
//! with that name would inherit it. A failed deletion is repeated before the name is reused, and at the next change of limits.

use holdfast_api::{Limits, PatchLimits};
use holdfast_inventory::{AuditAction, Inventory, SkuId};
use holdfast_node_access::{Identity, PolicyDoc, PolicyRefusal};

use super::Caller;
use super::refusal::Refusal;
use crate::port::Port;
use crate::reply::Reply;
use crate::spec::Permission;

/// The standing that a buyer needs for `sku`: the highest minimum on its path.
pub(super) fn asked(limits: &Limits, inventory: &Inventory, sku: SkuId) -> u32 {
    let standings = inventory.path(sku).into_iter().filter_map(|sku| limits.standing.get(inventory.sku(sku)?.name.as_str()));
    standings.copied().max().unwrap_or(0)
}

impl<P: Port> Caller<P> {
    /// Deletes the minimum standing stored for `name`, unless a SKU still has that name.
    pub(crate) async fn drop_standing(&self, name: &str) -> Result<(), Reply> {
        if self.gate.policy.limits(&self.port).is_some_and(|limits| limits.standing.contains_key(name)) {
            let action = AuditAction::new("limit change", "", &format!("standing {name}=off"));
            self.change_policy(action, |policy, _| Ok((self.without_ended_skus(policy)?, ()))).await?;
        }
        Ok(())
    }

    /// The policy without the minimum standings of SKUs that no longer exist.
    pub(crate) fn without_ended_skus(&self, policy: &PolicyDoc) -> Result<PolicyDoc, PolicyRefusal> {
        let ended = policy.limits().standing.into_keys().filter(|name| self.port.inventory().sku_id(name).is_none());
        policy.patch_limits(&PatchLimits { standing: ended.map(|name| (name, None)).collect(), ..PatchLimits::default() })
    }

    /// Checks that the caller may move goods to `sale`. A move that lowers their minimum standing needs an operator, like any change of
    /// limits.
    pub(crate) fn may_move(&self, goods: SkuId, sale: Option<SkuId>) -> Result<(), Reply> {
        let identity = self.identity_or_nobody();
        let is_bound = matches!(identity, Identity::Key { .. }) && !Permission::Operate.allows(identity);
        let Some(limits) = self.gate.policy.limits(&self.port).filter(|_| is_bound) else { return Ok(()) };
        let (name, before, above) = {
            let inventory = self.port.inventory();
            let Some(name) = inventory.sku(goods).map(|goods| goods.name.to_string()) else { return Ok(()) };
            (name, asked(&limits, &inventory, goods), sale.map_or(0, |sale| asked(&limits, &inventory, sale)))
        };
        if above.max(limits.standing.get(&name).copied().unwrap_or(0)) >= before {
            return Ok(());
        }
        let detail = format!(
            "The sale of {name} asks for a standing of {before}, which {name} would lose. Ask an operator to move it, or to give it that \
             standing with `holdfast limit standing`."
        );
        let refused = self.breach(Refusal::of(identity, Permission::Operate));
        refused.map_err(|reply| {
            reply.with(|problem| (problem.detail, problem.sku, problem.limit) = (detail.into(), Some(name), Some(before.into())))
        })
    }
}
