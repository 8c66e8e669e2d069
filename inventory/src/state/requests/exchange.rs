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

use super::basket::{Basket, validate_hours, validate_limit, validate_units};
use super::entered::passes_hours;
use crate::planted::{self, Planted};
use crate::state::sales::presales;
use crate::state::{Inventory, Sku};
use crate::{Level, OrderLine, OrderOptions, Passes, Refusal, Seated, SkuId, Stamp};

/// The units that an order supplies itself, from the replaced order and from house seats. `old` includes the implied lines.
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
}

impl Credit {
    /// It is the buyer's turn, so only earlier ranks can have a claim. `validate_turn` checks those.
    pub(super) fn in_turn(self) -> Self {
        Self { passes: self.passes | Passes::LINE, ..self }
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
        Credit { old, is_same_buyer, house, exchanged, brought: self.brought_units(new, options), passes: options.passes() }
    }

    /// Validates one line, the order's own or an implied one, of an order that replaces another or takes house seats. `name` is the presale
    /// that the order names, if any. The replaced order's units have not been freed yet.
    pub(super) fn validate_changed_line(
        &self,
        Basket { session, buyer, .. }: Basket<'_>,
        credit: &Credit,
        (clock, name): (Stamp, Option<&str>),
        sku: &Sku,
        units: u32,
    ) -> Result<(), Refusal> {
        let is_exchange = credit.exchanged.contains(&self.top(sku.id));
        let (old, brought, passes) = (units_of(&credit.old, sku.id), units_of(&credit.brought, sku.id), credit.passes);
        let presale = match validate_hours(sku, clock, name) {
            Err(Refusal::Closed { .. }) if is_exchange && !sku.is_stopped() && (units <= old || self.may_enter(credit, sku, clock)) => None,
            _ if passes_hours(passes, sku, clock, brought > 0) => None,
            presale => presale?,
        };
        let own = if credit.is_same_buyer { old } else { 0 };
        if units > own && !passes.has(Passes::LIMIT) {
            // The state may have forgotten how many units the buyer has bought. So subtract no more of the old order's units than it still
            // counts.
            let more = units - own.min(buyer.map_or(0, |buyer| buyer.units(sku.id)));
            validate_limit(sku, buyer, more)?;
            presale.map_or(Ok(()), |presale| presales::validate_limit(sku, presale, buyer, more))?;
        }
        self.validate_change_by_line(sku, clock, is_exchange, passes)?;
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

    /// Refuses a change if the SKU's waiting line has first claim to the units.
    fn validate_change_by_line(&self, sku: &Sku, clock: Stamp, is_exchange: bool, passes: Passes) -> Result<(), Refusal> {
        let Some(waiting) = sku.waiting.filter(|_| !passes.has(Passes::LINE)) else { return Ok(()) };
        if passes.has(Passes::HOURS | Passes::PRESALE) && self.is_awaited(sku)
            || is_exchange && self.has_claim(sku.id) && !planted::is(Planted::SwapPastLine)
        {
            return Err(Refusal::InLine { sku: sku.id, waiting });
        }
        if is_exchange { Ok(()) } else { self.validate_waiting(sku, clock) }
    }

    /// Whether an exchange (an order that takes no additional units from the top sale) may add units of a SKU that is past its closing
    /// time. It may if the whole sale has ended, or if it takes house seats in that sale.
    fn may_enter(&self, credit: &Credit, sku: &Sku, clock: Stamp) -> bool {
        let top = self.top(sku.id);
        let has_ended = self.skus.get(top).and_then(|top| top.settings.closes_at).is_some_and(|at| at <= clock);
        self.level < Level::ENDED_GOODS_TAKE_NO_EXCHANGE || has_ended || credit.house.iter().any(|line| self.top(line.sku) == top)
    }
}

/// The total number of units of `sku` in these order lines.
pub(in crate::state) fn units_of(lines: &[OrderLine], sku: SkuId) -> u32 {
    lines.iter().filter(|line| line.sku == sku).fold(0, |sum, line| sum.saturating_add(line.units))
}

/// Converts seats to an order line for the SKU that owns the seating plan.
pub(super) fn line_of(seated: &Seated) -> OrderLine {
    OrderLine { sku: seated.map, units: u32::try_from(seated.seats.len()).unwrap_or(u32::MAX) }
}
