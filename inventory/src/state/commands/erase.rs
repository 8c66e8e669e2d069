//! `EraseBuyer` and the older `Erase`: remove the buyer's name from orders and from places in waiting lines, all or none. The units stay
//! sold. The buyer's *counts* (the units that count towards per-buyer limits) stay stored under the hash of the name.
//!
//! The state keeps the ids of erased orders, so that readers of history can [`mask`](crate::mask) them. An order whose idempotency key is
//! still remembered cannot be erased. That rules out holds, retries and late confirms, which all need the buyer's name.
//!
//! A remembered order keeps its record and the fingerprint of its payment until its cancel window ends. While the buyer has counts, each
//! erased order also keeps the hash of the buyer's name. A cancel needs that hash to lower the counts, because the cancel request can no
//! longer supply the name.

use std::collections::BTreeSet;

use crate::state::entry::EntryContext;
use crate::state::hashing::order_fingerprint;
use crate::state::tables::pages::Packed;
use crate::state::{ErasedOrders, Hashes, Inventory};
use crate::{
    BuyerErasure, BuyerName, EntryAt, Erasure, Fingerprint, Level, MAX_ERASED_AT_ONCE, MaskedContent, OperatorCommand, Order, OrderOption,
    OrderOptions, OrderRef, PlaceRef, Seated, Transition, UpkeepDone, UpkeepRefusal,
};

/// A validated erasure: those of its orders and places that are not erased yet.
struct ErasureDecision {
    orders: BTreeSet<Packed>,
    places: Vec<PlaceRef>,
}

impl ErasureDecision {
    fn done(&self) -> UpkeepDone {
        let [orders, places] = [self.orders.len(), self.places.len()].map(|count| u32::try_from(count).unwrap_or(u32::MAX));
        UpkeepDone { changed: true, orders, places }
    }
}

impl Inventory {
    /// The set of orders whose buyer was erased. Readers of history mask these orders.
    pub fn erased(&self) -> &ErasedOrders {
        &self.erased
    }

    /// The entry of the last erasure. An erasure that matched nothing counts too, because the Raft log and older snapshots may still have
    /// the name from a deleted waiting line.
    pub fn last_erasure(&self) -> Option<EntryAt> {
        self.latest.erasure
    }

    /// Validates an erasure of any size without applying it, and returns what it would erase. A large erasure is proposed as several
    /// commands, its [pieces](Erasure::pieces). Validate the whole erasure before proposing the first piece: the newest order decides
    /// whether the buyer is still too active to be erased, and that order is in the last piece.
    pub fn validate_erasure(&self, erasure: &Erasure) -> Result<UpkeepDone, UpkeepRefusal> {
        self.decide_erasure(erasure).map(|decision| decision.done())
    }

    /// Builds the command for one piece of an erasure (see `Erasure::pieces`). `read` must look up an order and its seats in an order log
    /// that has caught up with this state.
    pub fn erasing<E>(
        &self,
        buyer: &str,
        erasure: Erasure,
        mut read: impl FnMut(OrderRef) -> Result<Option<(Order, Vec<Seated>)>, E>,
    ) -> Result<OperatorCommand, E> {
        let mut contents = Vec::new();
        for &order in &erasure.orders {
            let Some(record) = Packed::try_new(order).and_then(|at| self.ledger.orders().get(at)) else { continue };
            let current = read(order)?.filter(|(content, seats)| self.is_current(content, seats) == Some(true));
            let masked = current
                .map_or(0, |(content, seats)| order_fingerprint(self.secret(), &Order { buyer: BuyerName::default(), ..content }, &seats));
            contents.push(MaskedContent { order, named: Fingerprint(record.content), masked: Fingerprint(masked) });
        }
        Ok(OperatorCommand::EraseBuyer(BuyerErasure { erasure, buyer: self.buyer_hash(buyer), contents }))
    }

    /// Removes the payment id from the options of a request for an erased order, and adds the id's hash instead. If the state has forgotten
    /// the order, the hash is left out too.
    pub fn masked_options(&self, order: OrderRef, options: &OrderOptions) -> OrderOptions {
        let mut masked = options.only(|option| !matches!(option, OrderOption::Payment(_)));
        if let Some(id) = options.payment().filter(|_| self.order(order).is_some()) {
            masked.set(OrderOption::PaymentHash(Hashes::new(*self.secret()).payment(id)));
        }
        masked
    }

    pub(in crate::state) fn erase_buyer(&mut self, cx: &mut EntryContext, command: &BuyerErasure) -> Result<UpkeepDone, UpkeepRefusal> {
        let BuyerErasure { erasure, buyer, contents } = command;
        let decision = self.decide_piece(erasure)?;
        let mut masked = Vec::new();
        for (at, record) in decision.orders.iter().filter_map(|at| Some((*at, self.ledger.orders().get(*at)?))) {
            let content = contents.iter().find(|content| content.order == at.order() && content.named.0 == record.content);
            masked.push((at, content.ok_or(UpkeepRefusal::OrderChanged)?.masked));
        }
        // Validation is done: change the state.
        for (at, content) in masked {
            self.mask_order(at, content);
        }
        decision.orders.iter().for_each(|at| self.keep_erased_buyer(*at, *buyer));
        Ok(self.erase(cx, decision))
    }

    pub(in crate::state) fn erase_and_forget(&mut self, cx: &mut EntryContext, erasure: &Erasure) -> Result<UpkeepDone, UpkeepRefusal> {
        let decision = self.decide_piece(erasure)?;
        // Validation is done: change the state.
        decision.orders.iter().for_each(|at| self.forget_keyless(*at));
        Ok(self.erase(cx, decision))
    }

    /// Detects a request that carries the buyer's name of an erased order. Such a request comes from a node that had not yet applied the
    /// erasure, and it puts the name into the Raft log again. So it counts as a new erasure, which makes the nodes scrub their files up to
    /// and including this entry.
    pub(in crate::state) fn note_texts_of_erased(&mut self, cx: &EntryContext, step: &Transition<'_>) {
        let has_name = || step.content.as_ref().is_some_and(|content| !content.buyer.is_empty());
        if self.level >= Level::ERASED_ORDERS_STAY && self.erased.contains(step.order) && has_name() {
            self.latest.erasure = Some(EntryAt { index: cx.index, stamp: cx.clock });
        }
    }

    fn erase(&mut self, cx: &mut EntryContext, decision: ErasureDecision) -> UpkeepDone {
        let done = decision.done();
        for at in decision.orders {
            self.erased.pages_mut().insert(at, ());
        }
        for place in decision.places {
            self.erase_place(cx, place);
        }
        self.latest.erasure = Some(EntryAt { index: cx.index, stamp: cx.clock });
        done
    }

    fn decide_piece(&self, erasure: &Erasure) -> Result<ErasureDecision, UpkeepRefusal> {
        if erasure.size() > MAX_ERASED_AT_ONCE { Err(UpkeepRefusal::OutOfBounds) } else { self.decide_erasure(erasure) }
    }

    fn decide_erasure(&self, erasure: &Erasure) -> Result<ErasureDecision, UpkeepRefusal> {
        // Refuse order ids that point to future log entries: an order that later got such an id would count as erased from the start.
        let packed = |order: &OrderRef| Packed::try_new(*order).filter(|_| order.index <= self.last_index);
        let new = erasure.orders.iter().filter(|order| !self.erased.contains(**order));
        let orders: BTreeSet<Packed> = new.map(packed).collect::<Option<_>>().ok_or(UpkeepRefusal::OutOfBounds)?;
        let places = self.places_to_erase(&erasure.places);
        let keyed = orders.iter().find(|at| self.ledger.orders().get(**at).is_some_and(|record| record.keyed)).map(|at| at.order());
        // Check the places too: a waiting line may have created an order for one after the proposing node listed the buyer's orders.
        if let Some(order) = keyed.or_else(|| places.iter().find_map(|place| self.order_of_place(*place))) {
            return Err(UpkeepRefusal::BuyerActive { order });
        }
        // A repeated erasure adds no orders, so it succeeds even if `max_erased_orders` was lowered below the number of erased orders.
        if !orders.is_empty() && (self.erased.len() + orders.len()) as u64 > self.more_params.max_erased_orders {
            return Err(UpkeepRefusal::TooManyErased);
        }
        Ok(ErasureDecision { orders, places })
    }
}
