//! Tests [`Level::L15_PAYMENTS`]: case by case, and with random late payments and changes of choices in `model`.

mod choices;
mod extending;
mod honouring;
mod late;
mod model;
mod outages;
mod refunds;

use holdfast_inventory::*;

use crate::changes::adding;
use crate::seats::Venue;

const MINUTE: u64 = 60_000;
/// By then a hold that is due has been swept.
const SOON: u64 = 1_000;
const REFUND: Result<OrderRef, Refusal> = Err(Refusal::HoldExpired { refund_required: true });

/// One SKU whose holds last a minute.
fn caps(stock: u64) -> (Venue, SkuId) {
    let (venue, cap) = Venue::caps(stock);
    let mut venue = venue.with_payments();
    venue.set_hold(cap, MINUTE);
    (venue, cap)
}

/// A sale with two sizes, whose holds last a minute.
pub(crate) fn shoes(pairs: u64) -> (Venue, [SkuId; 3]) {
    let (venue, skus) = Venue::shoes(pairs);
    let mut venue = venue.with_payments();
    skus[1..].iter().for_each(|size| venue.set_hold(*size, MINUTE));
    (venue, skus)
}

impl Venue {
    pub(crate) fn with_payments(mut self) -> Self {
        self.apply(Command::RaiseLevel { to: Level::L15_PAYMENTS });
        self
    }

    /// Lets time pass without an outage.
    pub(crate) fn wait(&mut self, millis: u64) {
        self.apply(Command::SkipTime { until: Stamp(self.world.clock) });
        self.pass(millis);
    }

    /// The time that a hold has left.
    fn left(&self, order: OrderRef) -> Option<u64> {
        if let Status::Held { until, .. } = self.status(order) { Some((until - self.state().clock()).0) } else { None }
    }

    pub(crate) fn paying(&self, order: OrderRef, payment: &str, more: &[OrderOption]) -> Request<'static> {
        more.iter().cloned().fold(adding(self.step(order, Request::Confirm), OrderOption::Payment(payment.into())), adding)
    }

    pub(crate) fn pay(&mut self, order: OrderRef, payment: &str, more: &[OrderOption]) -> Result<OrderRef, Refusal> {
        self.ask(self.paying(order, payment, more))
    }

    /// What a node says that has read the order's history just now.
    pub(crate) fn history_read(&self, order: OrderRef) -> OrderOption {
        OrderOption::HistoryRead { read_at: self.state().last_index(), status: self.statuses[&order] }
    }

    pub(crate) fn choose(&mut self, place: PlaceRef, goods: &[SkuId]) -> Result<bool, Refusal> {
        let request = Request::ChangePlace(ChangePlace { place, change: PlaceChange::Choose, apply_before: Stamp(u64::MAX) });
        match self.batch(vec![request.with(OrderOption::Choices(goods.iter().copied().collect()).into())])[0] {
            Outcome::Placed { changed, .. } => Ok(changed),
            Outcome::Refused(refusal) => Err(refusal),
            other => panic!("no place: {other:?}"),
        }
    }
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 13] = [
        (Planted::OutageTakesHolds, outages::a_hold_keeps_its_time_and_gains_the_outage_once_more, "the time left"),
        (Planted::BonusUnbounded, outages::the_bonus_is_at_most_ten_minutes_in_a_life, "the bonus"),
        (Planted::RestoreIsOutage, outages::a_failover_a_restore_and_a_test_clock_are_no_outage, "a restore"),
        (Planted::PostponingTakesOffers, outages::an_offer_waits_for_the_new_opening_and_a_cart_does_not, "the offer"),
        (Planted::UntilUnbounded, extending::a_hold_lasts_until_the_time_within_the_longest_hold_and_one_extension, "HoldTooLong"),
        (Planted::LateTakesSharedCapacity, late::a_late_payment_passes_only_buyers_who_do_not_need_its_units, "shared capacity"),
        (Planted::LateTakesSharedCapacity, model::late_payments_and_new_choices_overtake_nobody, "a late payment"),
        (Planted::ReseatNamed, late::other_seats_are_given_only_on_request_and_never_for_named_ones, "named seats"),
        (Planted::HonourRefused, honouring::a_refused_payment_cannot_be_honoured, "a refused payment"),
        (Planted::ReturnWithoutRefund, refunds::each_cancel_and_return_makes_one_record, "one record"),
        (Planted::RefundMissesPayment, refunds::a_cancel_that_lacks_a_payment_is_outdated, "OrderChanged"),
        (Planted::DropLiveChoice, choices::only_goods_that_are_finally_sold_out_can_be_dropped, "ChoiceStays"),
        (Planted::NewChoiceNotQueued, model::late_payments_and_new_choices_overtake_nobody, "the winners"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
