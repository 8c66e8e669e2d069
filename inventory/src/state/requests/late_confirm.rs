//! A *late confirm*: the `Confirm` of an order whose hold has expired.
//!
//! It is refused unless the SKU of every line allows it. It is then validated like a new order against the limits, its presale and the
//! available units, but it ignores `max_orders`, and fewer reasons stop it (`selling/table.rs`). It must get the same seats as before. That
//! also applies if its SKUs have moved to or from a seat map since.

use std::borrow::Cow;

use super::basket::{Basket, Hours};
use super::transition::{Ended, Found, shared};
use crate::planted::{self, Planted};
use crate::state::entry::EntryContext;
use crate::state::requests::batch::Proposer;
use crate::state::tables::records::Phase;
use crate::state::tables::sku::{Taken, Use};
use crate::state::{Inventory, Sku, hooks};
use crate::{LateConfirm, OrderLine, Refusal, Seated, Transition};

/// The refusal of a payment that has come too late.
pub(super) const EXPIRED: Refusal = Refusal::HoldExpired { refund_required: true };

impl Inventory {
    pub(super) fn confirm_late(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        step: &Transition<'_>,
        found: &Found,
        seats: &[Seated],
    ) -> Result<(), Refusal> {
        // If this entry has just expired the order, `found` still has its buyer and lines. Otherwise the command must carry them.
        let own = found.held.as_ref().map(|held| (Ended::from(&*held.order), found.seats.as_deref().unwrap_or_default()));
        let order = own.or_else(|| self.checked_content(&found.record, step, seats).map(|content| (Ended::from(content), seats)));
        let (order, seats) = order.ok_or(EXPIRED)?;
        match hooks::validate_seats(self, order.lines, seats, Use::Free) {
            Err(Refusal::Seats { .. }) if planted::is(Planted::LateConfirmTakesSold) => {}
            checked => checked.map_err(|_| EXPIRED)?,
        }
        let all = self.validate_late(proposer, found, order)?;
        // Validation is done: change the state.
        self.take_units(cx, proposer, if planted::is(Planted::LateConfirmSkipsSale) { order.lines } else { &all }, Taken::Confirmed, None);
        if !planted::is(Planted::LateConfirmWithoutSeats) {
            hooks::move_seats(self, seats, Use::Free, Use::Confirmed);
        }
        if !planted::is(Planted::LateConfirmUncounted) {
            self.count(order.buyer, found.at, &all);
        }
        self.set_phase(cx, found.at, Phase::Confirmed, order.lines, order.created);
        self.record_change(cx, found.at, found.held.as_ref().map(|held| held.order.clone()), shared(seats));
        Ok(())
    }

    /// Validates a late confirm. Returns the order's own lines and the implied lines of the sales above them. If the units are in other
    /// nodes' slices, the caller may retry. Every other refusal requires a refund.
    fn validate_late<'a>(&self, proposer: Proposer, found: &Found, order: Ended<'a>) -> Result<Cow<'a, [OrderLine]>, Refusal> {
        let allowed = |sku: &Sku| sku.settings.late_confirm == LateConfirm::Reacquire;
        if !order.lines.iter().all(|line| self.skus.get(line.sku).is_some_and(allowed)) {
            return Err(EXPIRED);
        }
        let buyer = self.buyers.get(self.buyer_hash(order.buyer));
        let hours = Hours::Late(self.presales.get(found.at).copied());
        self.validate_basket(Basket { session: Some(proposer.session), buyer }, hours, order.lines).map_err(|refusal| match refusal {
            Refusal::Refilling { .. } => refusal,
            _ => EXPIRED,
        })
    }
}
