//! Validates the lines of an order or a late confirm: opening hours, limits, waiting buyers and available units.
//!
//! The *written* lines are those in the request. The *implied* lines add the same units for each sale above a written SKU. A SKU's *path*
//! is the SKU and the sales above it.
//!
//! If several lines are refused, the refusal that comes first in precedence wins, and on a tie that of the first line. Within one path,
//! however, the stricter SKU decides: the one with fewer units or the later opening. Otherwise a buyer would read "1 left" for a sold-out
//! sale.

use std::borrow::Cow;

use super::exchange::Credit;
use crate::planted::{self, Planted};
use crate::state::sales::presales;
use crate::state::tables::records::Buyer;
use crate::state::{Inventory, Sku};
use crate::{BuyerHash, Fingerprint, OrderLine, Presale, Refusal, SaleState, SessionId, SkuId, Stamp};

/// The context in which an order's lines are validated: the time, the session and the buyer.
#[derive(Clone, Copy)]
pub(in crate::state) struct Basket<'a> {
    pub(in crate::state) hours: Hours<'a>,
    /// The session whose slices are available to the order, in addition to the pool. With None, the slices of all sessions are.
    pub(in crate::state) session: Option<SessionId>,
    pub(in crate::state) buyer: Option<&'a Buyer>,
    /// The units that the order supplies itself: the units of the order that it replaces, and the house seats that it unblocks.
    pub(in crate::state) credit: Option<&'a Credit>,
}

/// Which opening hours apply to the validation.
#[derive(Clone, Copy)]
pub(in crate::state) enum Hours<'a> {
    /// Each SKU must be on sale at this stamp, either to everybody or in the named presale.
    At(Stamp, Option<&'a str>),
    /// For a late confirm. The closing time is ignored. So is an operator's stop, unless it is a shortfall or a call-off. Before the opening time,
    /// the order must be admitted by its presale; the value is the hash of that presale's name.
    Late(Option<Fingerprint>),
    /// Opening hours and stops are ignored.
    Any,
}

impl Inventory {
    /// Validates the lines in the request (`written`), and the lines that they imply for the sales above their SKUs. Returns both.
    #[inline]
    pub(in crate::state) fn validate_lines<'a>(
        &self,
        basket: Basket<'_>,
        written: &'a [OrderLine],
    ) -> Result<Cow<'a, [OrderLine]>, Refusal> {
        let all = self.with_implied(written);
        if planted::is(Planted::JudgeLinesApart) && all.len() > written.len() && written.len() > 1 {
            return written.chunks(1).try_for_each(|line| self.validate_lines(basket, line).map(drop)).map(|()| all);
        }
        let judged = |(at, line): (usize, &OrderLine)| self.validate_line(basket, *line, at < written.len()).err();
        let refusals = all.iter().enumerate().filter_map(judged);
        let decides = |refusal: &Refusal| all.len() == written.len() || !refusals.clone().any(|other| self.is_stricter(&other, refusal));
        let first = refusals.clone().filter(decides).min_by_key(Refusal::precedence);
        first.map_or(Ok(all), Err)
    }

    /// The refusal that these lines are certain to get, on any node and at every stamp from `earliest` to `latest`, if there is one.
    pub(crate) fn certain_refusal(
        &self,
        lines: &[OrderLine],
        presale: Option<&str>,
        buyer: Option<BuyerHash>,
        (earliest, latest): (Stamp, Stamp),
    ) -> Option<Refusal> {
        let buyer = buyer.and_then(|buyer| self.buyers.get(buyer));
        let judged = |hours| self.validate_lines(Basket { hours, session: None, buyer, credit: None }, lines).err();
        let first = judged(Hours::At(earliest, presale))?;
        let mut presales = lines.iter().filter_map(|line| presales::named(self.skus.get(self.top(line.sku))?, presale));
        let begins_between = presales.any(|presale| earliest < presale.opens_at && presale.opens_at <= latest);
        if !begins_between && judged(Hours::At(latest, presale)) == Some(first) { Some(first) } else { judged(Hours::Any) }
    }

    #[inline]
    fn validate_line(&self, basket: Basket<'_>, line: OrderLine, is_written: bool) -> Result<(), Refusal> {
        let Basket { hours, session, buyer, credit } = basket;
        let Some(sku) = self.skus.get(line.sku) else { return Err(Refusal::UnknownSku { sku: line.sku }) };
        if is_written && sku.is_sale() {
            return Err(Refusal::NotGoods { sku: sku.id });
        }
        let presale = match hours {
            Hours::At(clock, name) if let Some(credit) = credit => {
                return self.validate_changed_line(basket, credit, (clock, name), sku, line.units);
            }
            Hours::At(clock, name) => validate_hours(sku, clock, name)?,
            Hours::Late(_) if sku.is_short || sku.is_called_off() => return Err(Refusal::Closed { sku: sku.id }),
            Hours::Late(presale) => self.validate_late_presale(sku, presale, buyer, line.units).map(|()| None)?,
            Hours::Any => None,
        };
        validate_limit(sku, buyer, line.units)?;
        presale.map_or(Ok(()), |presale| presales::validate_limit(sku, presale, buyer, line.units))?;
        self.validate_waiting(sku, if let Hours::At(clock, _) = hours { clock } else { self.clock })?;
        validate_units(sku, session, u64::from(line.units))?;
        presale.map_or(Ok(()), |presale| presales::validate_ceiling(sku, presale, line.units))
    }

    /// Refuses a direct order if the SKU's waiting line has first claim to the units.
    #[inline]
    pub(super) fn validate_waiting(&self, sku: &Sku, clock: Stamp) -> Result<(), Refusal> {
        // While the SKU is closed, only a late confirm gets here. It may go ahead of the waiting buyers: the line of a closed SKU serves
        // nobody, so the units would go unused. But a pause keeps every turn.
        if let Some(waiting) = sku.waiting
            && (waiting > 0 && !self.waits_only_for_closed_goods(sku.id, clock) || self.is_kept_for_draw(sku.id))
            && (sku.closed_since(self.clock).is_none() || self.waits_for_pause(sku.id))
            && !self.yields_to_presales(sku.id, clock)
            && !planted::is(Planted::SellPastTheLine)
        {
            return Err(Refusal::InLine { sku: sku.id, waiting });
        }
        Ok(())
    }

    /// Whether both refusals are on the same path, and `one` reports fewer units, a later opening, or a halt in place of an opening.
    pub(in crate::state) fn is_stricter(&self, one: &Refusal, other: &Refusal) -> bool {
        let share_a_path = |one: SkuId, other: SkuId| self.path(one).contains(&other) || self.path(other).contains(&one);
        match (*one, *other) {
            (Refusal::NotOpen { sku: one, opens_at: later }, Refusal::NotOpen { sku, opens_at }) => {
                later > opens_at && share_a_path(one, sku)
            }
            (Refusal::Closed { sku: one }, Refusal::NotOpen { sku, .. }) => {
                self.skus.get(one).is_some_and(|one| one.halt.is_some()) && share_a_path(one, sku)
            }
            (Refusal::SoldOut { sku: one, .. }, Refusal::InsufficientStock { sku, .. }) => share_a_path(one, sku),
            (Refusal::InsufficientStock { sku: one, available: fewer }, Refusal::InsufficientStock { sku, available }) => {
                fewer < available && share_a_path(one, sku)
            }
            _ => false,
        }
    }
}

/// Checks that the SKU is on sale at `clock`. Returns the presale if the order is admitted only because of it.
#[inline]
pub(super) fn validate_hours<'a>(sku: &'a Sku, clock: Stamp, presale: Option<&str>) -> Result<Option<&'a Presale>, Refusal> {
    match sku.view(None).sale_state(clock) {
        SaleState::Open => Ok(None),
        SaleState::Closed => Err(Refusal::Closed { sku: sku.id }),
        // Before the opening time, `sale_state` reports "not open" even for a stopped SKU, so check for a stop here.
        SaleState::NotOpen { opens_at } => match presales::running(sku, presale, clock) {
            Some(_) if sku.stopped.is_some() && !planted::is(Planted::PresaleIgnoresStop) => Err(Refusal::Closed { sku: sku.id }),
            Some(presale) => Ok(Some(presale)),
            None => Err(Refusal::NotOpen { sku: sku.id, opens_at }),
        },
    }
}

/// Checks that `units` more keep the buyer within the SKU's per-buyer limit.
#[inline]
pub(in crate::state) fn validate_limit(sku: &Sku, buyer: Option<&Buyer>, units: u32) -> Result<(), Refusal> {
    if let Some(limit) = sku.settings.per_buyer_limit {
        let bought = buyer.map_or(0, |buyer| buyer.units(sku.id));
        let most = (limit + u32::from(planted::is(Planted::LimitOffByOne))) - u32::from(planted::is(Planted::LimitTooStrict));
        if bought.saturating_add(units) > most {
            return Err(Refusal::BuyerLimit { sku: sku.id, limit, bought });
        }
    }
    Ok(())
}

/// Checks that the session's slice and the pool together have enough units.
#[inline]
pub(super) fn validate_units(sku: &Sku, session: Option<SessionId>, units: u64) -> Result<(), Refusal> {
    let sliced = session.map_or(sku.sliced(), |session| sku.slice(session));
    if sku.pool.saturating_add(sliced) >= units || planted::is(Planted::SellWhatIsNotThere) {
        return Ok(());
    }
    match sku.available() {
        available if available >= units => Err(Refusal::Refilling { sku: sku.id }),
        0 => Err(Refusal::SoldOut { sku: sku.id, is_final: sku.held == 0 }),
        available => Err(Refusal::InsufficientStock { sku: sku.id, available }),
    }
}
