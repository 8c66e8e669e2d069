//! What a buyer's token allows: to place, read, release and extend the buyer's own orders, and to change her offers.
//!
//! In mode `observe` a violation is only counted, and the request is served.

use std::sync::Arc;

use holdfast_api::ProblemType;
use holdfast_inventory::{Sku, SkuId};
use holdfast_node_access::Identity;

use super::Caller;
use super::caller::Who;
use super::refusal::Refusal;
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::normalized;

/// The `presale_of` of a token that enters the presale of its name in every sale.
const EVERY_SALE: &str = "*";

impl<P: Port> Caller<P> {
    /// Checks that a buyer's token orders only for its own buyer, and neither confirms the order nor sets its hold time.
    pub(crate) fn may_place(&self, buyer: &str, is_confirmed: bool, has_hold_ttl: bool) -> Result<(), Reply> {
        let Some(own) = self.token_of() else { return Ok(()) };
        if buyer != own {
            return self.breach(Refusal::OtherBuyer);
        }
        if is_confirmed {
            return self.breach(Refusal::ShopsOnly("An order that is confirmed at once"));
        }
        if has_hold_ttl { self.breach(Refusal::ShopsOnly("An order with a hold time of its own")) } else { Ok(()) }
    }

    /// Checks that the caller may replace an order that is not an offer, or sell house seats. A buyer's token may do neither.
    pub(crate) fn may_change(&self) -> Result<(), Reply> {
        if self.token_of().is_none() { Ok(()) } else { self.breach(Refusal::ShopsOnly("Any change but that of a queue's offer")) }
    }

    /// Checks that the caller may extend a hold until a time. A buyer could otherwise keep units for the longest hold.
    pub(crate) fn may_set_deadline(&self) -> Result<(), Reply> {
        if self.token_of().is_none() { Ok(()) } else { self.breach(Refusal::ShopsOnly("An extension until a time")) }
    }

    /// Checks that the caller may read the refunds of all buyers at the api listener. Browsers may reach that, so it always takes a key.
    pub(crate) fn may_read_refunds(&self) -> Result<(), Reply> {
        if matches!(self.identity_or_nobody(), Identity::Key { .. }) {
            return Ok(());
        }
        let detail = "At the api listener, only a shop's key can read refunds. While the cluster asks for no keys, use the admin listener.";
        Err(Reply::new(ProblemType::Forbidden, detail))
    }

    /// Checks that the caller may name a presale in an order's body. A buyer may not, or any buyer could enter any presale.
    pub(crate) fn may_name_presale(&self) -> Result<(), Reply> {
        if self.token_of().is_none() || planted::is(Planted::PresaleFromBody) {
            return Ok(());
        }
        self.breach(Refusal::ShopsOnly("An order that names a presale in its body"))
    }

    /// Checks that the caller may join the line of a presale of `sku`. A buyer's token must entitle to it.
    pub(crate) fn may_join_presale(&self, sku: SkuId, presale: &str) -> Result<(), Reply> {
        if self.token_of().is_none() || self.presale_of_token([sku].into_iter()).is_some_and(|own| **own == *presale) {
            return Ok(());
        }
        self.check_presale_of([sku].into_iter())?;
        self.breach(Refusal::ShopsOnly("A join of a presale that the token does not name"))
    }

    /// Refuses a token that names no sale, in an order for which its presale would matter. It entitles to nothing, and its shop must learn why.
    pub(crate) fn check_presale_of(&self, skus: impl Iterator<Item = SkuId>) -> Result<(), Reply> {
        let Identity::Buyer { presale: Some(presale), sale: None, .. } = self.identity_or_nobody() else { return Ok(()) };
        let inventory = self.port.inventory();
        let mut tops = skus.filter_map(|sku| inventory.sku(*inventory.path(sku).last()?));
        let is_named = |top: &Sku| top.settings.options.presales().iter().any(|one| *one.name == **presale);
        if !tops.any(|top| top.settings.opens_at > Some(inventory.clock()) && is_named(top)) {
            return Ok(());
        }
        let detail = "The token names a presale, but not its sale. Sign it with presale_of: the name of the sale, or * for every sale.";
        Err(Reply::new(ProblemType::Forbidden, detail))
    }

    /// The presale to which the caller's token entitles its buyer in an order of these SKUs.
    ///
    /// An order's presale applies to all its lines. So a token that is limited to one sale grants no presale if the order also has goods of
    /// another sale that has not opened yet.
    pub(crate) fn presale_of_token(&self, skus: impl Iterator<Item = SkuId>) -> Option<&Arc<str>> {
        let Who::Known(known) = &self.who else { return None };
        let Identity::Buyer { presale: Some(presale), sale: Some(sale), .. } = &known.identity else { return None };
        let sale = normalized(sale);
        if sale == EVERY_SALE {
            return Some(presale);
        }
        let inventory = self.port.inventory();
        let mut has_own = false;
        for top in skus.filter_map(|sku| inventory.sku(*inventory.path(sku).last()?)) {
            if top.name.as_str() == sale {
                has_own = true;
            } else if top.settings.opens_at > Some(inventory.clock()) {
                return None;
            }
        }
        has_own.then_some(presale)
    }

    /// The tag of a join, which the shop must vouch for: that of the caller's token, or else the one in the request's body.
    pub(crate) fn vouched_tag(&self, in_body: Option<&str>) -> Result<Option<Arc<str>>, Reply> {
        let Identity::Buyer { tag, .. } = self.identity_or_nobody() else { return Ok(in_body.map(Arc::from)) };
        if in_body.is_some() {
            self.breach(Refusal::ShopsOnly("A join with a tag in its body"))?;
        }
        Ok(tag.clone())
    }

    /// Whether the caller may read the tags of places. In every mode, the api listener shows them only to a key.
    pub(crate) fn sees_tags(&self, on_admin: bool) -> bool {
        match self.identity_or_nobody() {
            Identity::Key { .. } => true,
            Identity::Nobody => on_admin,
            Identity::Buyer { .. } => false,
        }
    }

    /// Checks that the caller may see and change an order of `buyer`. If not, the response is the same as for an unknown order.
    pub(crate) fn may_see(&self, buyer: &str) -> Result<(), Reply> {
        match self.token_of() {
            Some(own) if own != buyer => self.breach(Refusal::OthersOrder),
            _ => Ok(()),
        }
    }

    /// The buyer whose orders a list or a stream shows; `None` for all buyers. That is `asked`, the buyer that the request names, except
    /// that a caller with a token may see only the token's buyer.
    pub(crate) fn shown_buyer(&self, asked: Option<String>) -> Result<Option<String>, Reply> {
        let Some(own) = self.token_of() else { return Ok(asked) };
        match asked {
            None if self.is_enforced() => Ok(Some(own.to_owned())),
            Some(other) if other != own => self.breach(Refusal::OtherBuyer).map(|()| Some(other)),
            asked => Ok(asked),
        }
    }

    /// The buyer's name, if the caller has authenticated with a token.
    pub(super) fn token_of(&self) -> Option<&str> {
        match &self.who {
            Who::Known(known) => match &known.identity {
                Identity::Buyer { buyer, .. } => Some(buyer),
                Identity::Nobody | Identity::Key { .. } => None,
            },
            Who::Open | Who::Anyone => None,
        }
    }

    pub(super) fn is_enforced(&self) -> bool {
        matches!(&self.who, Who::Known(known) if known.is_enforced)
    }

    #[cold]
    pub(super) fn breach(&self, refusal: Refusal) -> Result<(), Reply> {
        if let Who::Known(known) = &self.who
            && !known.is_enforced
        {
            self.gate.observe(known.call, refusal);
            return Ok(());
        }
        self.metrics.access_refusals.add(refusal.label(), 1);
        Err(refusal.reply())
    }
}
