//! Read access to the state. Each function only looks something up and changes nothing.

use std::sync::Arc;

use super::hashing::order_fingerprint;
use super::{Hashes, Inventory, Session, Sku, hooks};
use crate::books::Remembered;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{HoldNotes, Marks, Phase};
use crate::{
    BuyerHash, Epoch, Fingerprint, KeyHash, KeyRecord, Level, LogIndex, MemberRecords, Millis, MoreParams, NodeId, Order, OrderLine,
    OrderRef, Params, Policy, Refusal, Seated, Secret, SessionId, SkuId, SkuView, Stamp, Status, StatusAt,
};

/// An order as it is now.
#[derive(Clone, Copy, Debug)]
pub struct OrderNow<'a> {
    /// The order's status at the current cluster time. A hold past its deadline counts as expired even before it is swept.
    pub status: StatusAt,
    /// The order's buyer, lines and other data. Present only while the state has the order's hold, which may be past its deadline but not
    /// yet removed. Afterwards only the order log has this data.
    pub content: Option<&'a Order>,
    /// The order's seats. Empty once `content` is `None`.
    pub seats: &'a [Seated],
    /// The order's reference text, and the id of the order that it replaced. `None` once `content` is `None`, or while they are
    /// [missing](crate::MissingNotes).
    pub notes: Option<&'a HoldNotes>,
}

/// See [`Inventory::hold_marks`].
#[derive(Clone, Copy, Debug, Default)]
pub struct HoldMarks {
    /// Whether it has returned units, from level 16 on.
    pub is_reduced: bool,
    /// While it is held: the paid order that its confirm replaces.
    pub pending: Option<OrderRef>,
}

impl Inventory {
    /// The log index of the last applied entry.
    pub fn last_index(&self) -> LogIndex {
        self.last_index
    }

    /// The cluster clock: the highest stamp applied.
    pub fn clock(&self) -> Stamp {
        self.clock
    }

    /// Rolling hash of all applied entries. Equal on all nodes at an equal index.
    pub fn digest(&self) -> u128 {
        self.digest
    }

    /// Whether a bootstrap was applied.
    pub fn is_bootstrapped(&self) -> bool {
        self.is_bootstrapped
    }

    /// The replicated parameters; the defaults before the bootstrap.
    pub fn params(&self) -> &Params {
        &self.founding.params
    }

    /// The replicated parameters that were added after the first release.
    pub fn more_params(&self) -> MoreParams {
        self.more_params
    }

    /// The cluster's secret, which is the key of all keyed hashes and order ids. All zero before the bootstrap.
    pub fn secret(&self) -> &Secret {
        &self.founding.secret
    }

    /// The cluster's epoch, a number that is encoded in every order id: always 1 in this version, and 0 before the bootstrap.
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// The cluster's level, which determines the formats that it may write and the rules that it applies.
    pub fn level(&self) -> Level {
        self.level
    }

    /// The ids of all members, in ascending order.
    pub fn members(&self) -> &[NodeId] {
        &self.members
    }

    /// The ids of the voters, in ascending order. Below [`Level::L2_MEMBERS`] every member is a voter.
    pub fn voters(&self) -> &[NodeId] {
        if self.member_records.is_empty() { &self.members } else { self.member_records.membership().voters() }
    }

    /// The member records: what operators want of each member. Empty below [`Level::L2_MEMBERS`].
    pub fn member_records(&self) -> &Arc<MemberRecords> {
        &self.member_records
    }

    /// The access policy. Its version is 0 until an operator sets the first one.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// The members that may open a session.
    pub fn sellers(&self) -> Vec<NodeId> {
        self.members.iter().copied().filter(|node| self.may_sell(*node)).collect()
    }

    pub(super) fn may_sell(&self, node: NodeId) -> bool {
        if self.member_records.is_empty() { self.members.binary_search(&node).is_ok() } else { self.member_records.may_sell(node) }
    }

    /// Looks up a SKU's id by its name.
    pub fn sku_id(&self, name: &str) -> Option<SkuId> {
        self.skus.id(name)
    }

    /// Looks up a SKU by id. None if it is unknown, removed or retired.
    pub fn sku(&self, id: SkuId) -> Option<&Sku> {
        self.skus.get(id)
    }

    /// All SKUs in ascending order of id, without removed and retired ones.
    pub fn skus(&self) -> impl Iterator<Item = &Sku> {
        self.skus.iter()
    }

    /// Looks up a SKU by id, including removed and retired SKUs, because history still refers to them.
    pub fn sku_or_removed(&self, id: SkuId) -> Option<&Sku> {
        self.skus.record(id)
    }

    /// How many SKUs were ever created. Every SKU id is below this number.
    pub fn sku_numbers(&self) -> u32 {
        self.skus.numbers()
    }

    /// The unit counts of a SKU, including the slice of `session`.
    pub fn view(&self, sku: SkuId, session: Option<SessionId>) -> Option<SkuView> {
        self.skus.get(sku).map(|sku| sku.view(session))
    }

    /// A node's latest session, open or closed.
    pub fn session_of(&self, node: NodeId) -> Option<&Session> {
        self.sessions.of(node)
    }

    /// A session by id, if it is its node's latest.
    pub fn session(&self, id: SessionId) -> Option<&Session> {
        self.sessions.get(id)
    }

    /// The latest session of each node, in ascending order of node id.
    pub fn sessions(&self) -> impl Iterator<Item = &Session> {
        self.sessions.iter()
    }

    /// Hashes an idempotency key in the scope of its caller and buyer, with this cluster's secret. See [`Hashes::key`].
    pub fn key_hash(&self, caller: &str, buyer: &str, key: &str) -> KeyHash {
        Hashes::new(*self.secret()).key(caller, buyer, key)
    }

    /// Hashes a buyer's name with this cluster's secret. See [`Hashes::buyer`].
    pub fn buyer_hash(&self, buyer: &str) -> BuyerHash {
        Hashes::new(*self.secret()).buyer(buyer)
    }

    /// Hashes what an order request asks for, so that its retries can be recognized. See [`Hashes::fingerprint`].
    pub fn fingerprint(&self, buyer: &str, lines: &[OrderLine], confirm: bool) -> Fingerprint {
        Hashes::new(*self.secret()).fingerprint(buyer, lines, confirm)
    }

    /// Looks up the order that was created with this idempotency key, and the fingerprint of its request.
    pub fn find_key(&self, key: KeyHash) -> Option<KeyRecord> {
        self.ledger.keys().get(key).map(|entry| KeyRecord { order: entry.order.order(), fingerprint: entry.fingerprint })
    }

    /// The order that was created with this idempotency key. Used to answer a request that was refused for reusing the key.
    pub fn order_of_key(&self, key: KeyHash) -> Option<OrderRef> {
        self.find_key(key).map(|known| known.order)
    }

    /// Looks up a partial return by its idempotency key. The record names the order whose units were returned.
    pub fn find_part_key(&self, key: KeyHash) -> Option<KeyRecord> {
        self.ledger.parts().get(key).map(|entry| KeyRecord { order: entry.order.order(), fingerprint: entry.fingerprint })
    }

    /// How long an order with these lines is held if it requests no hold time. Zero means that it is confirmed at once.
    pub fn usual_hold(&self, lines: &[OrderLine]) -> Millis {
        self.shortest_hold(lines).unwrap_or(Millis(0))
    }

    /// Whether `order` and `seats` are up to date, that is, whether they match the hash that the state keeps of the order. They do not if a
    /// part of the order was returned after the caller read it, for example from an order log that lags.
    ///
    /// None if the state has forgotten the order. Also None if `order` is an erased copy from a peer, and this node has not applied the
    /// erasure yet.
    pub fn is_current(&self, order: &Order, seats: &[Seated]) -> Option<bool> {
        let record =
            self.ledger.orders().get(Packed::try_new(order.at)?).filter(|_| !order.is_erased() || self.erased.contains(order.at))?;
        Some(order_fingerprint(self.secret(), order, seats) == record.content)
    }

    /// Whether the state remembers a payment for the order. The payment's id is only in the order log.
    pub fn has_payment(&self, order: OrderRef) -> bool {
        self.payment_of(order).is_some()
    }

    /// Whether the state remembers that this order was replaced. The id of the replacement is only in the order log.
    pub fn is_replaced(&self, order: OrderRef) -> bool {
        Packed::try_new(order).and_then(|at| self.ledger.orders().get(at)).is_some_and(|record| record.replaced)
    }

    /// Whether `id` is the payment of the order. None if the state remembers no payment of it.
    pub fn is_paid_by(&self, order: OrderRef, id: &str) -> Option<bool> {
        self.payment_of(order).map(|kept| kept == Hashes::new(*self.secret()).payment(id))
    }

    /// What the books need of the state about an order. None if it is forgotten.
    pub fn remembered(&self, order: OrderRef) -> Option<Remembered> {
        let record = self.ledger.orders().get(Packed::try_new(order)?)?;
        Some(Remembered { payment: self.payment_of(order), is_replaced: record.replaced, is_reduced: self.hold_marks(order).is_reduced })
    }

    /// What a confirm must know of a held or an expired order besides its content.
    #[inline]
    pub fn hold_marks(&self, order: OrderRef) -> HoldMarks {
        let Some(at) = Packed::try_new(order).filter(|at| self.has_mark(*at, Marks::OF_HOLDS)) else { return HoldMarks::default() };
        HoldMarks { is_reduced: self.has_mark(at, Marks::REDUCED), pending: self.ledger.pending().get(at).map(|pending| pending.old) }
    }

    fn payment_of(&self, order: OrderRef) -> Option<Fingerprint> {
        let at = Packed::try_new(order)?;
        self.kept_payment(at, self.ledger.orders().get(at).filter(|record| record.phase != Phase::Expired)?)
    }

    /// An order's current status. None if it never existed, or is forgotten; then the order log has its last status.
    pub fn order(&self, order: OrderRef) -> Option<OrderNow<'_>> {
        let at = Packed::try_new(order)?;
        let record = self.ledger.orders().get(at)?;
        let Some(status) = record.status() else {
            let held = self.ledger.held().get(at)?;
            let now = match self.status_of_hold(held) {
                Status::Held { until, .. } if until <= self.clock => StatusAt { status: Status::Expired, since: until },
                status => StatusAt { status, since: record.since },
            };
            let seats = self.ledger.held_seats().get(at).map_or(&[][..], |seats| seats);
            return Some(OrderNow { status: now, content: Some(&held.order), seats, notes: held.notes.get() });
        };
        Some(OrderNow { status: StatusAt { status, since: record.since }, content: None, seats: &[], notes: None })
    }

    /// The ids of all remembered orders, whether held or finished, oldest first.
    pub fn orders(&self) -> impl Iterator<Item = OrderRef> {
        let pages = self.ledger.orders().page_keys().filter_map(|first| self.ledger.orders().page(first));
        pages.flat_map(|page| page.iter().map(|(at, _)| at.order()))
    }

    /// The buyer's latest order. [`Order::previous`] leads to the earlier ones.
    pub fn buyer_latest(&self, buyer: &str) -> Option<OrderRef> {
        self.ledger.buyers().get(self.buyer_hash(buyer)).map(|record| record.latest.order())
    }

    /// Units of a SKU that a buyer has, held and confirmed.
    pub fn buyer_units(&self, buyer: BuyerHash, sku: SkuId) -> u32 {
        self.ledger.buyers().get(buyer).map_or(0, |record| record.units(sku))
    }

    /// Checks that one more order would exceed neither the buyer's limit nor the cluster's limit on remembered orders.
    ///
    /// # Errors
    ///
    /// [`Refusal::Capacity`] if either limit is reached.
    pub fn has_room(&self, buyer: Option<BuyerHash>) -> Result<(), Refusal> {
        self.validate_capacity(buyer.and_then(|buyer| self.ledger.buyers().get(buyer)))
    }

    /// Begins to load into the processor's cache what [`has_room`](Self::has_room) will read for this buyer.
    pub fn prefetch_buyer(&self, buyer: BuyerHash) {
        self.ledger.buyers().prefetch(buyer);
    }

    /// An upper bound on how long the oldest hold that still awaits expiry has been past its deadline. Zero while expiry keeps up.
    pub fn expiry_lag(&self) -> Millis {
        if self.restores.is_catching_up() { Millis(0) } else { self.ledger.hold_deadlines().lag(self.clock) }
    }

    /// The earliest cluster time at which an entry would expire a hold, close the draw of a waiting line, or serve a place.
    pub fn next_deadline(&self) -> Option<Stamp> {
        self.ledger.hold_deadlines().next().into_iter().chain(hooks::next_work(self)).min().filter(|_| !self.restores.is_catching_up())
    }

    /// The earliest cluster time at which an entry would forget an idempotency key, an order or an adjustment.
    pub fn next_forgetting(&self) -> Option<Stamp> {
        let firsts = [
            self.ledger.key_deadlines().next().filter(|_| !self.keeps_orders_for_steps()),
            self.ledger.order_deadlines().next().filter(|_| !self.keeps_orders_for_steps()),
            self.adjustment_deadlines.next(),
            self.ledger.part_deadlines().next().filter(|_| !self.restores.is_catching_up()),
        ];
        firsts.into_iter().flatten().min()
    }
}
