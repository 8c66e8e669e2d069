//! Reports a caller's identity and permissions. They come from the gate's own rules, so a web page can offer exactly the allowed actions.

use holdfast_api::{CallerInfo, Holdings};
use holdfast_inventory::SkuId;
use holdfast_node_access::{Identity, Mode};

use super::caller::Who;
use super::refusal::Refusal;
use super::{Caller, standings};
use crate::port::Port;
use crate::reply::Reply;
use crate::spec::{Call, Permission};

impl<P: Port> Caller<P> {
    /// The caller's identity, and which of `calls` it may make.
    pub(crate) fn introduction(&self, calls: impl Iterator<Item = &'static Call>) -> CallerInfo {
        let mut info = CallerInfo::default();
        info.mode = self.gate.policy.keyring(&self.port).mode();
        let identity = self.identity_or_nobody();
        match identity {
            Identity::Nobody => {}
            Identity::Key { name, role } => (info.key, info.role) = (Some(name.to_string()), Some(*role)),
            Identity::Buyer { buyer, .. } => info.buyer = Some(buyer.clone()),
        }
        info.operations =
            calls.filter(|call| !call.is_enforced_in(info.mode) || call.may.allows(identity)).map(|call| call.id.to_owned()).collect();
        info
    }

    /// Creates `Holdings` with only the buyer filled in, from the caller's token. Fails if the caller has no token. It always fails on a
    /// node without an access secret, which cannot verify tokens.
    pub(crate) fn bearer(&self) -> Result<Holdings, Reply> {
        let Identity::Buyer { buyer, .. } = self.identity_or_nobody() else {
            return Err(Refusal::NoKey(Permission::Buyer).reply());
        };
        let mut holdings = Holdings::default();
        holdings.buyer.clone_from(buyer);
        Ok(holdings)
    }

    /// Whether the caller's standing is high enough to order `sku`.
    pub(crate) fn has_standing(&self, sku: SkuId) -> bool {
        let (Identity::Buyer { standing, .. }, Some(limits)) = (self.identity_or_nobody(), self.gate.policy.limits(&self.port)) else {
            return true;
        };
        let is_enforced = self.gate.policy.keyring(&self.port).mode() == Mode::Keys;
        !is_enforced || standing.unwrap_or(0) >= standings::asked(&limits, &self.port.inventory(), sku)
    }

    pub(crate) fn identity_or_nobody(&self) -> &Identity {
        match &self.who {
            Who::Known(known) => &known.identity,
            Who::Open | Who::Anyone => &Identity::Nobody,
        }
    }
}
