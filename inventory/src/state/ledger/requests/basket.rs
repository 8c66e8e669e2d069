//! Validates the lines of an order or a late confirm: opening hours, limits, waiting buyers and available units.
//!
//! The *written* lines are those in the request. The *implied* lines add the same units for each sale above a written SKU. A SKU's *path*
//! is the SKU and the sales above it.
//!
//! If several lines are refused, the refusal that comes first in precedence wins, and on a tie that of the first line. Within one path,
//! however, the stricter SKU decides: the one with fewer units or the later opening. Otherwise a buyer would read "1 left" for a sold-out
//! sale.

use std::borrow::Cow;

use crate::planted::planted;
use crate::state::sales::presales;
use crate::state::selling::{Caller, Exception, Reason};
use crate::state::tables::records::Buyer;
use crate::state::{Inventory, Sku};
use crate::{BuyerHash, Fingerprint, OrderLine, Passes, Refusal, SaleState, SessionId, SkuId, Stamp};

/// For whom an order's lines are validated.
#[derive(Clone, Copy)]
pub(in crate::state) struct Basket<'a> {
    /// The session whose slices are available to the order, in addition to the pool. With None, the slices of all sessions are.
    pub(in crate::state) session: Option<SessionId>,
    pub(in crate::state) buyer: Option<&'a Buyer>,
}

/// Which opening hours apply to the validation.
#[derive(Clone, Copy)]
pub(in crate::state) enum Hours<'a> {
    /// Each SKU must be on sale at this stamp, either to everybody or in the named presale.
    At(Stamp, Option<&'a str>),
    /// For a late confirm.
    Late(&'a Late<'a>),
    /// Opening hours and stops are ignored.
    Any,
}

/// What a late confirm has besides its lines.
pub(in crate::state) struct Late<'a> {
    /// The hash of the name of its presale, which must admit it before the opening time.
    pub(in crate::state) presale: Option<Fingerprint>,
    /// Its own and its implied lines.
    pub(in crate::state) all: &'a [OrderLine],
    /// The rules that staff override.
    pub(in crate::state) passes: Passes,
}

impl Inventory {
    /// Validates the lines in the request (`written`), and the lines that they imply for the sales above their SKUs. Returns both.
    #[inline]
    pub(super) fn validate_basket<'a>(
        &self,
        basket: Basket<'_>,
        hours: Hours<'_>,
        written: &'a [OrderLine],
    ) -> Result<Cow<'a, [OrderLine]>, Refusal> {
        self.validate_each_line(written, |sku, units| self.validate_line(basket, hours, sku, units))
    }

    /// Calls `validate` for each written and implied line whose SKU exists. Returns those lines, or the refusal that wins.
    #[inline]
    pub(in crate::state) fn validate_each_line<'a>(
        &self,
        written: &'a [OrderLine],
        validate: impl Fn(&Sku, u32) -> Result<(), Refusal> + Copy,
    ) -> Result<Cow<'a, [OrderLine]>, Refusal> {
        let all = self.with_implied(written);
        planted!(JudgeLinesApart if all.len() > written.len() && written.len() > 1
            => return written.chunks(1).try_for_each(|line| self.validate_each_line(line, validate).map(drop)).map(|()| all));
        let judged = |(at, line): (usize, &OrderLine)| match self.skus.get(line.sku) {
            None => Some(Refusal::UnknownSku { sku: line.sku }),
            Some(sku) if at < written.len() && sku.is_sale() => Some(Refusal::NotGoods { sku: sku.id }),
            Some(sku) => validate(sku, line.units).err(),
        };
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
        let buyer = buyer.and_then(|buyer| self.ledger.buyers.get(buyer));
        let judged = |hours| self.validate_basket(Basket { session: None, buyer }, hours, lines).err();
        let first = judged(Hours::At(earliest, presale))?;
        let mut presales = lines.iter().filter_map(|line| presales::named(self.skus.get(self.top(line.sku))?, presale));
        let begins_between = presales.any(|presale| earliest < presale.opens_at && presale.opens_at <= latest);
        if !begins_between && judged(Hours::At(latest, presale)) == Some(first) { Some(first) } else { judged(Hours::Any) }
    }

    #[inline]
    fn validate_line(&self, Basket { session, buyer }: Basket<'_>, hours: Hours<'_>, sku: &Sku, units: u32) -> Result<(), Refusal> {
        let mut presale = None;
        let by_line = match hours {
            Hours::At(clock, name) => {
                presale = presales::running(sku, name, clock);
                let stop = self.stop(sku, Caller::Order, clock, |exception| exception == Exception::InPresale && presale.is_some());
                let by_line = refuse_by_hours(sku, stop, clock, presale.is_some())?;
                self.validate_presale_goods(sku, name, clock)?;
                by_line.or_else(|| presale.and_then(|_| self.refusal_by_presale_line((sku, name), Caller::Order, clock, None, |_| false)))
            }
            Hours::Late(late) => {
                let overrides_hours = late.passes.has(Passes::HOURS | Passes::PRESALE);
                let is_met = |exception| {
                    exception == Exception::InPresale && (overrides_hours || self.fits_own_presale(sku, late.presale, buyer, units))
                };
                match self.stop(sku, Caller::LateConfirm, self.clock, is_met) {
                    Some(Reason::NotOpen) => return Err(presales::full(sku)),
                    Some(reason) if !reason.is_of_line() => return Err(Refusal::Closed { sku: sku.id }),
                    Some(reason) if late.passes.has(Passes::LINE) || self.passes_by_goods(sku, reason, late.all) => None,
                    Some(_) => Some(in_line(sku)),
                    None if late.passes.has(Passes::LINE) => None,
                    None => self.refusal_by_presale_line((sku, None), Caller::LateConfirm, self.clock, Some(late.all), |_| false),
                }
            }
            Hours::Any => self.stop_by_line(sku, Caller::Order, self.clock, |_| false).map(|_| in_line(sku)),
        };
        if !matches!(hours, Hours::Late(late) if late.passes.has(Passes::LIMIT)) {
            validate_limit(sku, buyer, units)?;
        }
        presale.map_or(Ok(()), |presale| presales::validate_limit(sku, presale, buyer, units))?;
        by_line.map_or(Ok(()), Err)?;
        validate_units(sku, session, u64::from(units))?;
        presale.map_or(Ok(()), |presale| presales::validate_ceiling(sku, presale, units))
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

/// Turns the reason that stops an order into its refusal. That of a waiting line is returned as a value, because the buyer's limits
/// take precedence over it. A SKU that is closed before its opening reports the opening, unless the order is `in_presale`.
#[inline]
pub(in crate::state) fn refuse_by_hours(
    sku: &Sku,
    stop: Option<Reason>,
    clock: Stamp,
    in_presale: bool,
) -> Result<Option<Refusal>, Refusal> {
    let Some(reason) = stop else { return Ok(None) };
    match sku.view(None).sale_state(clock) {
        _ if reason.is_of_line() => Ok(Some(in_line(sku))),
        SaleState::NotOpen { opens_at } if !in_presale => Err(Refusal::NotOpen { sku: sku.id, opens_at }),
        _ => Err(Refusal::Closed { sku: sku.id }),
    }
}

fn in_line(sku: &Sku) -> Refusal {
    Refusal::InLine { sku: sku.id, waiting: sku.waiting.unwrap_or(0) }
}

/// Checks that `units` more keep the buyer within the SKU's per-buyer limit.
#[inline]
pub(in crate::state) fn validate_limit(sku: &Sku, buyer: Option<&Buyer>, units: u32) -> Result<(), Refusal> {
    if let Some(limit) = sku.settings.per_buyer_limit {
        let bought = buyer.map_or(0, |buyer| buyer.units(sku.id));
        planted!(LimitOffByOne if bought.saturating_add(units) == limit + 1 => return Ok(()));
        planted!(LimitTooStrict => let units = units.saturating_add(1));
        if bought.saturating_add(units) > limit {
            return Err(Refusal::BuyerLimit { sku: sku.id, limit, bought });
        }
    }
    Ok(())
}

/// Checks that the session's slice and the pool together have enough units.
#[inline]
pub(in crate::state) fn validate_units(sku: &Sku, session: Option<SessionId>, units: u64) -> Result<(), Refusal> {
    let sliced = session.map_or(sku.sliced(), |session| sku.slice(session));
    planted!(SellWhatIsNotThere => return Ok(()));
    if sku.pool.saturating_add(sliced) >= units {
        return Ok(());
    }
    match sku.available() {
        available if available >= units => Err(Refusal::Refilling { sku: sku.id }),
        0 => Err(Refusal::SoldOut { sku: sku.id, is_final: sku.held == 0 }),
        available => Err(Refusal::InsufficientStock { sku: sku.id, available }),
    }
}
