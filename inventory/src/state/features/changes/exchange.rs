//! Validates the lines of an order that supplies some of its own units: those of the order that it replaces, and house seats (blocked seats
//! that the order unblocks for itself).
//!
//! An *exchange* is an order that does not increase the units taken from a top sale, or from a SKU outside any sale. An exchange is allowed
//! after the closing time, and may pass waiting buyers whom the line could not serve anyway. An order that takes more units is validated
//! like a new order. If an order spans several top sales or SKUs, this is decided separately for each.
//!
//! While a sale is open, an exchange cannot add units of one of its SKUs that is past its own closing time. Such a SKU is a time slot that
//! is over.
//!
//! Per-buyer limits and presale ceilings refuse an order only if it increases the count that they limit.

use crate::order::units_of;
use crate::state::ledger::requests::basket::{Basket, refuse_by_hours, validate_limit, validate_units};
use crate::state::selling::{Caller, Exception, Reason};

use crate::state::sales::presales;
use crate::state::{Inventory, Sku};
use crate::{Level, OrderLine, OrderOptions, Passes, Refusal, Seated, SkuId, Stamp};

/// The units that an order supplies itself, from the replaced order and from house seats. `old` includes the implied lines.
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(in crate::state) struct Credit {
    old: Vec<OrderLine>,
    is_same_buyer: bool,
    /// The house seats, as units of the SKUs that own the seating plans. Unblocking them increases the stock of those SKUs only.
    house: Vec<OrderLine>,
    /// The top-level SKUs for which the order is an exchange: it takes no additional units from them.
    exchanged: Vec<SkuId>,
    /// The units that an imported order adds to the stock, with those for the sales above its SKUs.
    pub(super) brought: Vec<OrderLine>,
    passes: Passes,
    /// The order's own and implied lines, if staff enter it.
    entered: Option<Vec<OrderLine>>,
    /// Whether the order replaces the offer of a waiting line.
    is_offer: bool,
    /// Whether that is the line of a presale, whose rules then apply even after it has ended.
    keeps_presale: bool,
    is_brought_back: bool,
}

impl Credit {
    /// It is the buyer's turn, so only earlier ranks can have a claim. `validate_turn` checks those.
    pub(super) fn in_turn(self, keeps_presale: bool) -> Self {
        Self { is_offer: true, keeps_presale, ..self }
    }

    fn caller(&self, is_exchange: bool) -> Caller {
        if self.passes.has(Passes::HOURS | Passes::PRESALE | Passes::LINE) {
            Caller::Entered
        } else if self.is_offer {
            Caller::ChangedOffer
        } else if is_exchange {
            Caller::Exchange
        } else {
            Caller::Order
        }
    }
}

impl Inventory {
    pub(super) fn credit(
        &self,
        new: &[OrderLine],
        old: &[OrderLine],
        house: &[Seated],
        is_same_buyer: bool,
        options: &OrderOptions,
    ) -> Credit {
        let old = self.with_implied(old).into_owned();
        let house: Vec<OrderLine> = house.iter().map(line_of).collect();
        let house_under = |top| house.iter().filter(|line| self.top(line.sku) == top).map(|line| line.units).sum::<u32>();
        let all = self.with_implied(new);
        let tops = all.iter().filter(|line| self.top(line.sku) == line.sku);
        let exchanged =
            tops.filter(|top| top.units <= units_of(&old, top.sku).saturating_add(house_under(top.sku))).map(|top| top.sku).collect();
        Credit {
            old,
            is_same_buyer,
            house,
            exchanged,
            brought: self.brought_units(new, options),
            passes: options.passes(),
            entered: options.entered().map(|_| all.into_owned()),
            is_offer: false,
            keeps_presale: false,
            is_brought_back: options.is_brought_back(),
        }
    }

    /// Validates one line, the order's own or an implied one, of an order that replaces another or takes house seats. `name` is the presale
    /// that the order names, if any. The replaced order's units have not been freed yet.
    pub(super) fn validate_changed_line(
        &self,
        Basket { session, buyer }: Basket<'_>,
        credit: &Credit,
        name: Option<&str>,
        sku: &Sku,
        units: u32,
    ) -> Result<(), Refusal> {
        let is_exchange = credit.exchanged.contains(&self.top(sku.id));
        let (old, brought, passes) = (units_of(&credit.old, sku.id), units_of(&credit.brought, sku.id), credit.passes);
        let clock = self.clock;
        let named = if credit.keeps_presale { presales::before_opening(sku, name, clock) } else { presales::running(sku, name, clock) };
        let overrides_presale = passes.has(Passes::PRESALE) && presales::all_running(sku, clock).next().is_some();
        let is_met = |exception: Exception| match exception {
            Exception::InPresale => named.is_some(),
            Exception::AddsNothing => is_exchange && (units <= old || self.may_enter(credit, sku, clock)),
            Exception::BringsUnits => brought > 0,
            Exception::OverridesHours => passes.has(Passes::HOURS),
            Exception::OverridesPresale => overrides_presale,
            Exception::OverridesLine => passes.has(Passes::LINE),
        };
        let caller = credit.caller(is_exchange);
        let stop = self.stop(sku, caller, clock, is_met).filter(|reason| !credit.is_brought_back || *reason == Reason::CalledOff);
        let stop = stop.filter(|reason| credit.entered.as_ref().is_none_or(|all| !self.passes_by_goods(sku, *reason, all)));
        let by_line = refuse_by_hours(sku, stop, clock, named.is_some())?;
        if units > old && !passes.has(Passes::HOURS | Passes::PRESALE) {
            self.validate_presale_goods(sku, name, clock)?;
        }
        let own_presale = name.filter(|_| caller != Caller::Entered);
        let by_line =
            by_line.or_else(|| self.refusal_by_presale_line((sku, own_presale), caller, clock, credit.entered.as_deref(), is_met));
        let presale = named.filter(|_| !passes.has(Passes::HOURS) && !overrides_presale);
        let own = if credit.is_same_buyer { old } else { 0 };
        if units > own && !passes.has(Passes::LIMIT) {
            // The state may have forgotten how many units the buyer has bought. So subtract no more of the old order's units than it still
            // counts.
            let more = units - own.min(buyer.map_or(0, |buyer| buyer.units(sku.id)));
            validate_limit(sku, buyer, more)?;
            presale.map_or(Ok(()), |presale| presales::validate_limit(sku, presale, buyer, more))?;
        }
        by_line.map_or(Ok(()), Err)?;
        let added = units.saturating_sub(old);
        let house = units_of(&credit.house, sku.id).saturating_add(brought);
        validate_units(sku, session, added.saturating_sub(house).into()).map_err(|refusal| match (refusal, old.saturating_add(house)) {
            // Report as available both the free units and those that the order supplies itself.
            (Refusal::SoldOut { .. } | Refusal::InsufficientStock { .. }, brought @ 1..)
                if self.level >= Level::REFUSALS_COUNT_OWN_UNITS =>
            {
                Refusal::InsufficientStock { sku: sku.id, available: sku.available().saturating_add(brought.into()) }
            }
            _ => refusal,
        })?;
        presale.filter(|_| added > 0).map_or(Ok(()), |presale| presales::validate_ceiling(sku, presale, added))
    }

    /// Whether an exchange (an order that takes no additional units from the top sale) may add units of a SKU that is past its closing
    /// time. It may if the whole sale has ended, or if it takes house seats in that sale.
    fn may_enter(&self, credit: &Credit, sku: &Sku, clock: Stamp) -> bool {
        let top = self.top(sku.id);
        let has_ended = self.skus.get(top).and_then(|top| top.settings.closes_at).is_some_and(|at| at <= clock);
        self.level < Level::ENDED_GOODS_TAKE_NO_EXCHANGE || has_ended || credit.house.iter().any(|line| self.top(line.sku) == top)
    }
}

/// Converts seats to an order line for the SKU that owns the seating plan.
pub(super) fn line_of(seated: &Seated) -> OrderLine {
    OrderLine { sku: seated.map, units: u32::try_from(seated.seats.len()).unwrap_or(u32::MAX) }
}
