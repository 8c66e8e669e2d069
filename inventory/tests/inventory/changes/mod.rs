//! Tests [`Level::L11_CHANGES`]: replacements, house seats, write-offs, setting a stock and removing seat plans, case by case and against a
//! model. The model for changes that involve seats is in the module `seats`.

mod ages;
mod apart;
mod bounds;
mod chains;
mod desk;
mod exchanges;
mod house;
mod lines;
mod model;
mod offers;
pub(crate) mod pictures;
mod plans;
mod replacing;
mod stock;
mod write_offs;

use std::fmt::Debug;

use holdfast_inventory::*;

use crate::seats::{Venue, chosen};
use crate::world::order;

/// An order request that a test is still building, with its options.
#[derive(Clone)]
pub(crate) struct Draft {
    /// If the order's idempotency key is empty, `Venue::request` gives it a new one.
    order: OrderRequest<'static>,
    options: OrderOptions,
}

pub(crate) fn cart(buyer: &str, lines: &[(SkuId, u32)]) -> Draft {
    Draft { order: order(buyer, "", lines), options: OrderOptions::NONE }
}

pub(crate) fn paid(buyer: &str, lines: &[(SkuId, u32)]) -> Draft {
    Draft { order: OrderRequest { confirm: true, ..order(buyer, "", lines) }, options: OrderOptions::NONE }
}

/// A draft of an order for these seats that is confirmed at once.
pub(crate) fn seated(buyer: &str, sku: SkuId, seats: &[u32]) -> Draft {
    paid(buyer, &[(sku, seats.len().try_into().unwrap())]).preferring(chosen(sku, seats))
}

pub(crate) fn house(buyer: &str, sku: SkuId, seats: &[u32]) -> Draft {
    seated(buyer, sku, seats).with(OrderOption::House)
}

pub(crate) fn adding(request: Request<'static>, option: OrderOption) -> Request<'static> {
    let mut options = request.options().clone();
    options.set(option);
    request.with(options)
}

pub(crate) fn writing_off(request: Request<'static>) -> Request<'static> {
    adding(request, OrderOption::WriteOff)
}

/// The name of an enum value's variant, taken from its `Debug` text.
pub(crate) fn word(value: &impl Debug) -> String {
    format!("{value:?}").split([' ', '(']).next().unwrap().into()
}

impl Draft {
    pub(crate) fn with(mut self, option: OrderOption) -> Self {
        self.options.set(option);
        self
    }

    pub(crate) fn preferring(mut self, preference: SeatPreference) -> Self {
        let preferences = [self.options.seat_preferences(), &[preference]].concat();
        self.options.set_seat_preferences(preferences);
        self
    }

    fn keyed(mut self, key: &str) -> Self {
        self.order.key = key.to_owned().into();
        self
    }

    fn request(self) -> Request<'static> {
        Request::Order(self.order).with(self.options)
    }
}

impl Venue {
    pub(crate) fn raised(mut self) -> Self {
        self.apply(Command::RaiseLevel { to: Level::L11_CHANGES });
        self
    }

    pub(crate) fn with_chains(mut self) -> Self {
        self.apply(Command::RaiseLevel { to: Level::L12_CHAINS });
        self
    }

    /// Creates a venue at the level that has changes, with one SKU whose seat plan has rows of these lengths.
    pub(crate) fn hall(lengths: &[usize], more: &[SkuOption]) -> (Self, SkuId) {
        let (venue, sku) = Self::with(lengths, more);
        (venue.raised(), sku)
    }

    /// Creates a venue with a shoe sale of ample capacity, and two sizes in it with `pairs` units each. Returns the sale and both sizes.
    pub(crate) fn shoes(pairs: u64) -> (Self, [SkuId; 3]) {
        let mut venue = Self::new().raised();
        let shoe = venue.create("shoe", 100, &[SkuOption::IsSale]).unwrap();
        let [small, large] = ["42", "43"].map(|name| venue.create(name, pairs, &[SkuOption::InSale(Some(shoe))]).unwrap());
        (venue, [shoe, small, large])
    }

    /// Creates a venue with one SKU, `cap`, that is in no sale.
    pub(crate) fn caps(stock: u64) -> (Self, SkuId) {
        let mut venue = Self::new().raised();
        let cap = venue.create("cap", stock, &[]).unwrap();
        (venue, cap)
    }

    pub(crate) fn request(&self, draft: Draft) -> Request<'static> {
        if draft.order.key.is_empty() { draft.keyed(&self.key()).request() } else { draft.request() }
    }

    /// Builds the option `Former`, which describes the order `old` as a node would read it now. With `any_age`, the option also works if
    /// the state has forgotten the order.
    pub(crate) fn former(&self, old: OrderRef, any_age: bool) -> OrderOption {
        let read = any_age.then(|| (self.state().last_index(), self.statuses[&old]));
        Former::option(&self.world.contents[&old], self.seats.get(&old).map_or(&[], |seats| seats), read)
    }

    /// Builds the request that replaces `old` with `draft`. The request works even if the state has forgotten `old`.
    pub(crate) fn replacement(&self, old: OrderRef, draft: Draft) -> Request<'static> {
        self.request(draft.with(OrderOption::Replaces(old)).with(self.former(old, true)))
    }

    /// Like [`ask`](Self::ask), and checks that a refusal changes nothing.
    pub(crate) fn attempt(&mut self, request: Request<'static>) -> Result<OrderRef, Refusal> {
        let before = self.contents();
        let result = self.ask(request);
        if result.is_err() {
            assert_eq!((self.contents(), &self.events), (before, &Vec::new()), "a refusal changes nothing: {result:?}");
        }
        result
    }

    /// Formats everything in the state that a request could change, so that a test can compare the state before and after.
    fn contents(&self) -> String {
        let state = self.state();
        let skus: Vec<_> = (0..state.sku_numbers()).map(|sku| state.sku_or_removed(SkuId(sku))).collect();
        let legs = |sku: SkuId| (0..4).map(move |from| state.seat_map(sku, Journey { from, to: from + 1 }));
        let maps: Vec<_> = state.skus().flat_map(|sku| legs(sku.id)).collect();
        let orders: Vec<_> = state.orders().map(|at| (state.order(at).map(|now| now.status), state.is_replaced(at))).collect();
        let counts: Vec<_> = state.skus().map(|sku| ["ann", "bob"].map(|buyer| self.bought(buyer, sku.id))).collect();
        format!("{skus:?} {maps:?} {orders:?} {counts:?} {:?}", state.gauges())
    }

    pub(crate) fn buy(&mut self, draft: Draft) -> Result<OrderRef, Refusal> {
        self.attempt(self.request(draft))
    }

    pub(crate) fn replace(&mut self, old: OrderRef, draft: Draft) -> Result<OrderRef, Refusal> {
        self.attempt(self.replacement(old, draft))
    }

    pub(crate) fn status(&self, order: OrderRef) -> Status {
        self.state().order(order).unwrap().status.status
    }

    pub(crate) fn bought(&self, buyer: &str, sku: SkuId) -> u32 {
        self.state().buyer_units(self.state().buyer_hash(buyer), sku)
    }

    /// Returns a SKU's stock and its free, held and confirmed units. Works for a retired SKU too.
    pub(crate) fn numbers(&self, sku: SkuId) -> [u64; 4] {
        self.state().sku_or_removed(sku).map(|sku| [sku.stock, sku.available(), sku.held, sku.confirmed]).unwrap()
    }

    /// The kinds of the last entry's events.
    fn story(&self) -> String {
        self.events.iter().map(|event| word(&event.kind)).collect::<Vec<_>>().join(" ")
    }

    /// The last entry's adjustments.
    pub(crate) fn deltas(&self) -> Vec<(SkuId, i64)> {
        let delta = |event: &Event| if let EventKind::Adjusted { sku, delta, .. } = event.kind { Some((sku, delta)) } else { None };
        self.events.iter().filter_map(delta).collect()
    }

    pub(crate) fn set(&mut self, sku: SkuId, settings: SettingsPatch) {
        self.operate(Command::PatchSku(PatchSku { sku, if_version: self.state().sku(sku).unwrap().version, settings })).unwrap();
    }

    pub(crate) fn set_limit(&mut self, sku: SkuId, units: u32) {
        self.set(sku, SettingsPatch { per_buyer_limit: Some(Some(units)), ..SettingsPatch::default() });
    }

    pub(crate) fn set_hold(&mut self, sku: SkuId, millis: u64) {
        self.set(sku, SettingsPatch { hold_ttl: Some(Millis(millis)), ..SettingsPatch::default() });
    }

    /// Sets the closing time to now.
    pub(crate) fn close(&mut self, sku: SkuId) {
        self.set(sku, SettingsPatch { closes_at: Some(Some(self.state().clock())), ..SettingsPatch::default() });
    }

    pub(crate) fn set_sale(&mut self, sku: SkuId, open: bool) {
        self.operate(Command::SetSale { sku, open }).unwrap();
    }

    /// Lets the SKU open in an hour, with the presale `fans` from now on. Returns the opening.
    pub(crate) fn presell(&mut self, sku: SkuId, up_to: Option<u64>, per_buyer_limit: Option<u32>) -> Stamp {
        let (now, opening) = (self.state().clock(), self.state().clock() + Millis(crate::seats::HOUR));
        self.set(sku, SettingsPatch { opens_at: Some(Some(opening)), ..SettingsPatch::default() });
        let presale = Presale { name: "fans".into(), opens_at: now, closes_at: None, up_to, per_buyer_limit };
        self.change(sku, SkuOption::Presales(vec![presale])).unwrap();
        opening
    }

    pub(crate) fn retire(&mut self, sku: SkuId) {
        self.set_sale(sku, false);
        self.operate(Command::Operate(Box::new(OperatorCommand::RetireSku { sku, if_version: None }))).unwrap();
    }

    /// Builds a command that sets the SKU's stock unconditionally, with a new idempotency key.
    pub(crate) fn count(&self, sku: SkuId, stock: u64) -> SetStock {
        SetStock { sku, stock, if_stock: None, close_if_short: false, reason: "count".into(), reference: None, key: self.key().into() }
    }

    pub(crate) fn set_stock(&mut self, set: SetStock) -> Result<SkuDone, SkuRefusal> {
        let before = self.contents();
        let result = self.operate(Command::Operate(Box::new(OperatorCommand::SetStock(set))));
        assert!(result.is_ok() || self.contents() == before, "a refusal changes nothing: {result:?}");
        result
    }

    pub(crate) fn keep_up(&mut self, command: OperatorCommand) -> Result<(), UpkeepRefusal> {
        let CommandOutcome::Upkeep(result) = self.apply(Command::Operate(Box::new(command)).by(Some(Who::anyone()))) else {
            panic!("no upkeep")
        };
        result.map(drop)
    }

    pub(crate) fn remove_plan(&mut self, plan: PlanId, forget_names: bool) -> Result<(), UpkeepRefusal> {
        self.keep_up(OperatorCommand::RemovePlan { plan, forget_names })
    }

    pub(crate) fn open_line(&mut self, sku: SkuId, order: LineOrder, per_second: Option<u32>) {
        let terms = LineTerms { order, offer_ttl: None, per_second, max_quantity: 4, max_places: 100_000 };
        self.operate(Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) })).unwrap();
    }

    /// Lets `buyer` join the waiting line of `sku`, asking for `quantity` units of `goods`.
    pub(crate) fn join(&mut self, sku: SkuId, buyer: &str, (goods, quantity): (SkuId, u32), confirm: bool) -> PlaceRef {
        let join = Request::Join(Join { sku, buyer: buyer.to_owned().into(), quantity, confirm, apply_before: Stamp(u64::MAX) });
        let choices = (goods != sku).then(|| OrderOption::Choices([goods].into_iter().collect()));
        match self.batch(vec![join.with(choices.into_iter().collect())])[0] {
            Outcome::Placed { place, .. } => place,
            other => panic!("no place: {other:?}"),
        }
    }

    /// The order that a place has got.
    pub(crate) fn offer(&self, place: PlaceRef) -> Option<OrderRef> {
        self.state().place(place).unwrap().order
    }
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let tests: [Catch<Planted>; 12] = [
        (Planted::IgnoreIfStock, stock::of_two_jobs_that_saw_one_stock_only_the_first_sets_it, "StockStale"),
        (Planted::ShortfallStaysOpen, stock::a_shortfall_is_refused_or_closes_the_sku, "Closed"),
        (Planted::SeatsStayFree, exchanges::a_new_seat_is_free_or_in_the_old_order, "a refusal changes nothing"),
        (Planted::HashReadAt, replacing::a_retry_gets_its_order_whatever_its_node_has_read, "KeyReused"),
        (Planted::RenewHold, replacing::a_hold_keeps_its_deadline_unless_added_goods_have_a_shorter_hold_time, "its deadline"),
        (Planted::SwapPastLine, lines::an_exchange_does_not_take_what_its_entry_has_freed_for_the_line, "InLine"),
        (Planted::RefundReplaced, replacing::a_replaced_order_can_be_neither_paid_nor_cancelled, "Replaced"),
        (Planted::EventsUnbounded, bounds::the_fullest_entry_has_a_position_for_each_event, "above the bound"),
        (Planted::BlockOnGoods, write_offs::returned_seats_are_blocked_in_the_sku_that_has_the_plan, "off sale"),
        (Planted::WriteOffTwice, write_offs::a_cancel_writes_its_units_off_once, "a repeated cancel"),
        (Planted::ApartFirstFree, apart::a_party_gets_the_smallest_span_then_the_fewest_pieces_then_the_earliest, "the smallest span"),
        (Planted::ForgetPlanId, plans::the_orders_of_a_removed_plan_can_still_be_cancelled, "own bytes"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
