//! `Order`: buys units or holds them; all lines or none.
//!
//! The checks run in the order of [`Refusal`]'s variants: first the idempotency key (a replay, or a reused key), then the request's
//! deadline (`apply_before`), the limits on remembered orders, the lines (`basket.rs`) and their seats. The HTTP
//! interface rejects malformed requests: no line, too many lines, a repeated SKU, or a quantity or an option out of bounds. If one gets
//! here anyway, it is refused as "unknown SKU".

use std::borrow::Cow;
use std::sync::Arc;

use super::action::NewOrder;
use super::basket::{Basket, Hours};
use crate::planted::planted;
use crate::state::batch_hashes::RequestHashes;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::batch::Proposer;
use crate::state::ledger::sku::{Taken, Use};
use crate::state::sales::presales::{before_opening, running};
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{Buyer, HeldOrder, KeyEntry, Marks, OrderRecord, Phase, key_kept_until};
use crate::state::{Hashes, Inventory, hashing, hooks};
use crate::{
    BY_THE_LINE, BuyerHash, EventKind, Fingerprint, KeyHash, Level, Millis, Order, OrderLine, OrderLines, OrderOption, OrderOptions,
    OrderRef, OrderRequest, Outcome, Passes, Refusal, Seats, SkuId, Stamp, Status,
};

/// A validated order: everything needed to write its records.
pub(in crate::state) struct OrderDecision<'a> {
    /// The lines of the request, and the lines that they imply for the sales above their SKUs.
    pub(in crate::state) all: Cow<'a, [OrderLine]>,
    pub(in crate::state) key: KeyHash,
    pub(in crate::state) fingerprint: Fingerprint,
    pub(in crate::state) buyer: BuyerHash,
    pub(in crate::state) previous: Option<OrderRef>,
    /// How long the order is held. None if it is confirmed at once.
    pub(in crate::state) hold: Option<Millis>,
    /// Whether the hold starts as already extended, because it replaces an extended hold.
    pub(in crate::state) extended: bool,
    pub(in crate::state) seats: Option<Seats>,
    pub(in crate::state) options: &'a OrderOptions,
}

/// An id that no SKU has. The refusal of a malformed request names it.
const NO_SKU: SkuId = SkuId(u32::MAX);

impl Inventory {
    /// Validates a new order and accepts it.
    pub(super) fn place_order(&mut self, cx: &mut EntryContext, proposer: Proposer, new: NewOrder<'_>, hashes: RequestHashes) -> Outcome {
        match self.validate_order(cx, proposer, new, hashes) {
            Ok(decision) => {
                let (order, status) = self.accept(cx, proposer, new.request, &decision);
                Outcome::Accepted { order, status }
            }
            Err(outcome) => outcome,
        }
    }

    /// Like [`place_order`](Self::place_order), and writes the audit entry of an accepted order.
    pub(super) fn sell_at_box_office(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        new: NewOrder<'_>,
        hashes: RequestHashes,
    ) -> Outcome {
        let outcome = self.place_order(cx, proposer, new, hashes);
        if let Outcome::Accepted { order, .. } = outcome {
            self.audit(cx, new.options, "order box-office sale", order, new.request.lines.iter().copied());
        }
        outcome
    }

    /// Writes a validated order to the state, and records its options in history.
    #[inline]
    pub(in crate::state) fn accept(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        request: &OrderRequest<'_>,
        decision: &OrderDecision<'_>,
    ) -> (OrderRef, Status) {
        let options = decision.options;
        let (order, status) = self.carry_out_order(cx, proposer, &request.buyer, &request.lines, decision);
        if !options.is_empty() {
            // From level 12 on, history names the presale that admitted the order, because the presale's hours may change later.
            // An offer stays in its presale when that has ended.
            let admitting = if proposer.node == BY_THE_LINE && self.level >= Level::LINES_OF_PHASES { before_opening } else { running };
            let runs = |line: &OrderLine| self.skus.get(line.sku).is_some_and(|sku| admitting(sku, options.presale(), cx.clock).is_some());
            let is_presold = self.level >= Level::HISTORY_NAMES_PRESALE && options.presale().is_some() && decision.all.iter().any(runs);
            let is_noted = |option: &&OrderOption| option.is_noted() || is_presold && matches!(option, OrderOption::Presale(_));
            cx.annotate_with(order, options.iter().filter(is_noted));
            if let Some(name) = options.presale().filter(|_| decision.hold.is_some() && self.level >= Level::HOLDS_KEEP_PRESALE) {
                self.ledger.presales.push(packed(order), Hashes::new(*self.secret()).presale(name));
            }
            if let Some(was) = options.was() {
                Arc::make_mut(&mut self.restores).note_back(was, Some(order));
            }
            let names_seats = options.seat_preferences().iter().any(|preference| !preference.seats.is_empty());
            if names_seats && decision.hold.is_some() && self.level >= Level::RESEATING {
                self.set_mark(packed(order), Marks::NAMED_SEATS, true);
            }
        }
        (order, status)
    }

    fn validate_order<'a>(
        &self,
        cx: &mut EntryContext,
        proposer: Proposer,
        NewOrder { request, options, are_options_valid }: NewOrder<'a>,
        hashes: RequestHashes,
    ) -> Result<OrderDecision<'a>, Outcome> {
        let (clock, RequestHashes { key, buyer: hash, fingerprint }) = (cx.clock, hashes);
        let buyer = self.validate_request(clock, request, (are_options_valid, Passes::default()), hashes)?;
        let basket = Basket { session: Some(proposer.session), buyer };
        let by_lines = self.validate_basket(basket, Hours::At(clock, options.presale()), &request.lines);
        let (all, seats) = hooks::pick_seats(self, cx, &request.lines, options, by_lines).map_err(Outcome::Refused)?;
        let hold = match options.hold_ttl() {
            Some(ttl) => self.validate_hold(&request.lines, ttl).map_err(Outcome::Refused)?,
            None if request.confirm => None,
            None => self.shortest_hold(&request.lines),
        };
        Ok(OrderDecision {
            all,
            key,
            fingerprint,
            buyer: hash,
            previous: buyer.map(|buyer| buyer.latest.order()),
            hold,
            extended: false,
            seats,
            options,
        })
    }

    /// Runs the checks that precede those of stock: the idempotency key, the request's deadline, the limits on remembered orders, and
    /// whether the lines and options are well-formed. Returns the buyer's record, if any.
    #[inline]
    pub(in crate::state) fn validate_request(
        &self,
        clock: Stamp,
        request: &OrderRequest<'_>,
        (are_options_valid, passes): (bool, Passes),
        hashes: RequestHashes,
    ) -> Result<Option<&Buyer>, Outcome> {
        if let Some(known) = self.ledger.keys.get(hashes.key) {
            let same = known.fingerprint == hashes.fingerprint;
            return Err(if same { Outcome::Replayed { order: known.order.order() } } else { Outcome::Refused(Refusal::KeyReused) });
        }
        let is_late = clock >= request.apply_before;
        planted!(ApplyTooLate => let is_late = false);
        if is_late {
            return Err(Outcome::Refused(Refusal::TooLate));
        }
        let buyer = self.ledger.buyers.get(hashes.buyer);
        self.validate_capacity(buyer.filter(|_| !passes.has(Passes::LIMIT))).map_err(Outcome::Refused)?;
        self.validate_shape(&request.lines).map_err(Outcome::Refused)?;
        if are_options_valid { Ok(buyer) } else { Err(Outcome::Refused(Refusal::UnknownSku { sku: NO_SKU })) }
    }

    pub(in crate::state) fn validate_capacity(&self, buyer: Option<&Buyer>) -> Result<(), Refusal> {
        if buyer.is_some_and(|buyer| buyer.keys >= self.params().max_orders_per_buyer) {
            return Err(Refusal::Capacity { of_buyer: true });
        }
        if self.fill_of_orders().is_full() {
            return Err(Refusal::Capacity { of_buyer: false });
        }
        Ok(())
    }

    pub(in crate::state) fn validate_shape(&self, lines: &[OrderLine]) -> Result<(), Refusal> {
        if lines.is_empty() || lines.len() > usize::from(self.params().max_lines) {
            return Err(Refusal::UnknownSku { sku: NO_SKU });
        }
        let most = self.params().max_line_units;
        let misshapen = |(at, line): (usize, &OrderLine)| {
            let repeated = lines[..at].iter().any(|earlier| earlier.sku == line.sku);
            (repeated || line.units == 0 || line.units > most).then_some(line.sku)
        };
        match lines.iter().enumerate().find_map(misshapen) {
            Some(sku) => Err(Refusal::UnknownSku { sku }),
            None => Ok(()),
        }
    }

    /// Checks that every SKU allows the requested hold time, and returns it. Returns None for zero, which confirms the order at once.
    pub(in crate::state) fn validate_hold(&self, lines: &[OrderLine], ttl: Millis) -> Result<Option<Millis>, Refusal> {
        match self.longest_hold(lines, Millis(0)) {
            Some((most, sku)) if ttl > most => Err(Refusal::HoldTooLong { sku, most }),
            _ => Ok(Some(ttl).filter(|&ttl| ttl > Millis(0))),
        }
    }

    /// The longest hold that all SKUs of the lines allow, and the SKU that limits it. A SKU that sets none allows at least `unless_set`.
    pub(in crate::state) fn longest_hold(&self, lines: &[OrderLine], unless_set: Millis) -> Option<(Millis, SkuId)> {
        let skus = lines.iter().filter_map(|line| self.skus.get(line.sku));
        let of_skus = skus.map(|sku| (sku.settings.options.max_hold_ttl().unwrap_or(sku.settings.hold_ttl.max(unless_set)), sku.id));
        of_skus.min_by_key(|(most, _)| *most)
    }

    /// The shortest non-zero hold time of the lines' SKUs.
    pub(in crate::state) fn shortest_hold(&self, lines: &[OrderLine]) -> Option<Millis> {
        let holds = lines.iter().filter_map(|line| self.skus.get(line.sku)).map(|sku| sku.settings.hold_ttl);
        holds.filter(|&ttl| ttl > Millis(0)).min()
    }

    /// Takes the units and seats of a validated order, and writes its records and its event.
    fn carry_out_order(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        buyer: &str,
        lines: &OrderLines,
        decision: &OrderDecision<'_>,
    ) -> (OrderRef, Status) {
        let index = cx.index;
        planted!(IdOfTheEntryBefore => let index = self.last_index);
        let order = Order {
            at: OrderRef { index, position: cx.next_position() },
            buyer: buyer.into(),
            lines: OrderLines::from(lines.as_slice()),
            created: cx.clock,
            node: proposer.node,
            key: decision.key,
            previous: decision.previous,
        };
        let taken = if decision.hold.is_some() { Taken::Held } else { Taken::Confirmed };
        self.take_units(cx, proposer, &decision.all, taken, Some((buyer, decision.options)));
        if let Some(seats) = &decision.seats {
            hooks::move_seats(self, seats, Use::Free, taken.into());
        }

        let status = self.remember(cx, &order, decision);
        let at = order.at;
        cx.record(EventKind::Accepted { order, status });
        cx.annotate_seats(at, decision.seats.clone());
        (at, status)
    }

    /// Takes the units of validated lines from the session's slices and the pools. `lines` must include the implied lines. A `new`
    /// order has its buyer and options. Every unit that an order gets goes through this function.
    pub(super) fn take_units(
        &mut self,
        cx: &mut EntryContext,
        Proposer { session, node }: Proposer,
        lines: &[OrderLine],
        taken: Taken,
        new: Option<(&str, &OrderOptions)>,
    ) {
        for line in lines {
            let has_emptied_slice = self.touch(cx, line.sku, |sku| {
                let had = sku.slice(session) > 0;
                sku.take(session, u64::from(line.units), taken);
                had && sku.slice(session) == 0
            });
            if has_emptied_slice == Some(true) {
                self.sessions.note_slice(session, line.sku, false);
            }
        }
        hooks::units_taken(self, lines, node, new);
    }

    /// Writes the records of a new order.
    fn remember(&mut self, cx: &EntryContext, order: &Order, decision: &OrderDecision<'_>) -> Status {
        let at = packed(order.at);
        let phase = if decision.hold.is_some() { Phase::Held } else { Phase::Confirmed };
        let content = hashing::order_fingerprint(self.secret(), order, decision.seats.as_deref().unwrap_or_default());
        let mut record =
            OrderRecord { since: cx.clock, content, key_until_minute: u32::MAX, phase, keyed: true, replaced: false, payment: None };
        let status = if let Some(ttl) = decision.hold {
            // During a catch-up the clocks of all holds stand at the time of the backup.
            let held =
                HeldOrder::new(order, self.restores.catching_up_since().unwrap_or(cx.clock) + ttl, decision.extended, decision.options);
            let status = Status::Held { until: cx.clock + ttl, extended: held.extended };
            self.ledger.hold_deadlines.push(held.until, at);
            self.ledger.held.push(at, self.ledger.spare_holds.allocate(held));
            if let Some(seats) = &decision.seats {
                self.ledger.held_seats.push(at, Arc::clone(seats));
            }
            status
        } else {
            record.keep_key_until(key_kept_until(self.params(), phase, cx.clock, cx.clock));
            self.ledger.key_deadlines.push(record.key_until(), decision.key);
            Status::Confirmed
        };
        self.ledger.orders.push(at, record);
        self.ledger.keys.add(decision.key, KeyEntry { order: at, fingerprint: decision.fingerprint, buyer: decision.buyer });
        if decision.previous.is_none() {
            self.ledger.buyers.add(decision.buyer, Buyer::bought_first(at, &decision.all));
        } else {
            self.ledger.buyers.update(decision.buyer, |buyer| buyer.note(at, &decision.all));
        }
        status
    }
}

/// Packs an order's id into eight bytes.
///
/// # Panics
/// Never: the log has no index above 48 bits.
#[allow(clippy::expect_used)]
pub(in crate::state) fn packed(order: OrderRef) -> Packed {
    Packed::try_new(order).expect("a log index fits 48 bits")
}
