//! The rules for presales. An order that names a running presale may buy before the SKU's opening time; all other rules still apply.

use crate::planted::planted;
use crate::state::tables::records::Buyer;
use crate::state::{Hashes, Inventory, Sku};
use crate::{Fingerprint, Level, Presale, Refusal, SkuId, Stamp};

/// The SKU's presale of this name, if it sells at `clock`.
#[inline]
pub(in crate::state) fn running<'a>(sku: &'a Sku, name: Option<&str>, clock: Stamp) -> Option<&'a Presale> {
    named(sku, name).filter(|presale| (presale.opens_at..presale.ends_at(sku.settings.opens_at)).contains(&clock))
}

/// The SKU's presale of this name, whatever its hours, if the SKU has not opened by `clock`.
pub(in crate::state) fn before_opening<'a>(sku: &'a Sku, name: Option<&str>, clock: Stamp) -> Option<&'a Presale> {
    named(sku, name).filter(|_| sku.settings.opens_at > Some(clock))
}

/// The presales of the SKU that sell at `clock`.
pub(in crate::state) fn all_running(sku: &Sku, clock: Stamp) -> impl Iterator<Item = &Presale> {
    sku.settings
        .options
        .presales()
        .iter()
        .filter(move |presale| (presale.opens_at..presale.ends_at(sku.settings.opens_at)).contains(&clock))
}

/// The units that `up_to` lets the presale still sell.
pub(in crate::state) fn room(sku: &Sku, presale: &Presale) -> u64 {
    presale.up_to.map_or(u64::MAX, |most| most.saturating_sub(sku.held + sku.confirmed))
}

/// Whether the SKU has a presale that has not ended by `clock`.
pub(in crate::state) fn any_to_end(sku: &Sku, clock: Stamp) -> bool {
    sku.settings.options.presales().iter().any(|presale| clock < presale.ends_at(sku.settings.opens_at))
}

#[inline]
pub(in crate::state) fn named<'a>(sku: &'a Sku, name: Option<&str>) -> Option<&'a Presale> {
    name.and_then(|name| sku.settings.options.presales().iter().find(|presale| *presale.name == *name))
}

/// Checks that `units` more keep the buyer within the presale's per-buyer limit.
pub(in crate::state) fn validate_limit(sku: &Sku, presale: &Presale, buyer: Option<&Buyer>, units: u32) -> Result<(), Refusal> {
    let bought = buyer.map_or(0, |buyer| buyer.units(sku.id));
    let exceeded = presale.per_buyer_limit.filter(|limit| bought.saturating_add(units) > *limit);
    exceeded.map_or(Ok(()), |limit| Err(Refusal::BuyerLimit { sku: sku.id, limit, bought }))
}

/// Checks that `units` more keep the SKU's held and confirmed units within `up_to`, the most that the presale may sell.
pub(in crate::state) fn validate_ceiling(sku: &Sku, presale: &Presale, units: u32) -> Result<(), Refusal> {
    if presale.up_to.is_some_and(|most| (sku.held + sku.confirmed).saturating_add(units.into()) > most) {
        return Err(full(sku));
    }
    Ok(())
}

/// The refusal of an order for which no presale has room.
pub(in crate::state) fn full(sku: &Sku) -> Refusal {
    Refusal::PresaleFull { sku: sku.id, opens_at: sku.settings.opens_at.unwrap_or_default() }
}

impl Inventory {
    /// Whether goods are among those that the presale of this name sells, if their top sale has one.
    pub fn presale_sells(&self, name: &str, goods: SkuId) -> bool {
        let only = self.upwards(goods).last().map_or_default(|top| top.settings.options.presale_goods(name));
        planted!(PresaleSellsAll => return true);
        only.is_empty() || self.upwards(goods).any(|sku| only.binary_search(&sku.id).is_ok())
    }

    /// Refuses goods that the named presale does not sell, until their top sale opens.
    #[inline]
    pub(in crate::state) fn validate_presale_goods(&self, goods: &Sku, name: Option<&str>, clock: Stamp) -> Result<(), Refusal> {
        if name.is_none_or(|name| goods.is_sale() || self.presale_sells(name, goods.id)) {
            return Ok(());
        }
        let opening = self.upwards(goods.id).last().and_then(|top| top.settings.opens_at).filter(|at| clock < *at);
        opening.map_or(Ok(()), |opens_at| Err(Refusal::NotOpen { sku: goods.id, opens_at }))
    }

    /// Whether a late confirm may take units before the SKU's opening time. It must respect the limits of its order's presale, even if that
    /// presale has ended. Otherwise expired holds could bypass those limits. Below [`Level::HOLDS_KEEP_PRESALE`] the state does not record
    /// the order's presale, so any presale that has begun is accepted.
    pub(in crate::state) fn fits_own_presale(&self, sku: &Sku, own: Option<Fingerprint>, buyer: Option<&Buyer>, units: u32) -> bool {
        let presales = sku.settings.options.presales();
        let takes_any = self.level < Level::HOLDS_KEEP_PRESALE;
        planted!(LateConfirmInAnyPresale => let takes_any = true);
        let is_own = |presale: &&Presale| takes_any || own == Some(Hashes::new(*self.secret()).presale(&presale.name));
        let fits = |presale: &Presale| {
            presale.opens_at <= self.clock
                && validate_limit(sku, presale, buyer, units).and_then(|()| validate_ceiling(sku, presale, units)).is_ok()
        };
        planted!(LateConfirmPastPresale => return true);
        takes_any && presales.is_empty() || presales.iter().filter(is_own).any(fits)
    }

    /// The most units that the named presale may sell. None if it has no ceiling, or is not running at `clock`.
    pub(crate) fn presale_ceiling(&self, sku: SkuId, name: &str, clock: Stamp) -> Option<u64> {
        running(self.skus.get(sku)?, Some(name), clock)?.up_to
    }
}
