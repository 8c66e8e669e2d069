//! A request between its admission and its response.

use crate::desk::changes::Change;
use crate::desk::sales::InSale;
use crate::desk::{BuyerRequest, ClusterTime};
use crate::{Millis, MonotonicTime, OrderLine, OrderRequest, Request, SkuId};

/// A request that has no final outcome yet, or a return of units that the Desk itself has created.
pub(super) struct Pending<W> {
    pub(super) submitted: BuyerRequest,
    /// The caller that waits for the response. `None` for the Desk's own returns, and after the response "outcome unknown" was sent.
    pub(super) waiter: Option<W>,
    /// The time at which the request expires and its caller gets a response. A request that was already proposed waits `outcome_grace`
    /// longer.
    pub(super) deadline: MonotonicTime,
    /// When the request first began to wait for units.
    pub(super) waits_since: Option<MonotonicTime>,
    /// Whether the request waits for a read index rather than for units.
    pub(super) waits_for_read_index: bool,
    /// Whether the request reserves units. An ordinary order does, unless it is a known repeat. A confirm of an expired hold, a
    /// replacement or an order for house seats does so only after `apply` has refused it for lack of units in the slice.
    pub(super) draws: bool,
    /// Extra data if the request is an order in a sale or a presale, or an order for seats.
    pub(super) in_sale: Option<Box<InSale>>,
    /// Extra data if the request is a replacement, an order for house seats, or a cancel that keeps units off sale.
    pub(super) change: Option<Box<Change>>,
}

impl<W> Pending<W> {
    pub(super) fn new(
        now: MonotonicTime,
        time: ClusterTime,
        ttl: Millis,
        submitted: BuyerRequest,
        change: Option<Box<Change>>,
        waiter: W,
    ) -> Self {
        let left = submitted.request.apply_before().map_or(ttl, |stamp| (stamp - time.now).min(ttl));
        let draws = order_of(&submitted.request).is_some() && change.is_none();
        Self {
            submitted,
            waiter: Some(waiter),
            deadline: now.after(left),
            waits_since: None,
            waits_for_read_index: false,
            draws,
            in_sale: None,
            change,
        }
    }

    /// Creates the Desk's own request to return `units` of its slice to the pool.
    pub(super) fn give_back(sku: SkuId, units: u64) -> Self {
        let submitted = BuyerRequest { request: Request::Return { sku, units }, key: None, fingerprint: None, buyer: None };
        let deadline = MonotonicTime(u64::MAX);
        Self {
            submitted,
            waiter: None,
            deadline,
            waits_since: None,
            waits_for_read_index: false,
            draws: false,
            in_sale: None,
            change: None,
        }
    }

    /// The order lines whose units the request takes from slice or pool. The implied lines, for the sales above its goods, come last.
    #[inline]
    pub(super) fn lines(&self) -> impl Iterator<Item = &OrderLine> {
        let written: &[OrderLine] = match self.submitted.request.bare() {
            _ if !self.draws => &[],
            Request::Order(order) => self.change.as_ref().map_or(&order.lines, |change| &change.added),
            Request::Confirm(step) => step.content.as_ref().map_or(&[], |content| &content.lines),
            _ => &[],
        };
        written.iter().chain(self.in_sale.as_ref().map_or(&[][..], |in_sale| &in_sale.implied))
    }

    /// The cost of the request's seat search, in 64-bit words of seat maps. Zero if it takes no seats.
    #[inline]
    pub(super) fn scan_words(&self) -> usize {
        self.in_sale.as_ref().map(|in_sale| in_sale.scan_words).or_else(|| Some(self.change.as_ref()?.scan_words)).unwrap_or(0)
    }

    pub(super) fn units_of(&self, sku: SkuId) -> u64 {
        self.lines().filter(|line| line.sku == sku).map(|line| u64::from(line.units)).sum()
    }

    /// The order in this request. `None` for other requests, and for orders that replace another or take house seats.
    pub(super) fn order(&self) -> Option<&OrderRequest<'static>> {
        order_of(&self.submitted.request).filter(|_| self.change.is_none())
    }

    pub(super) fn is_order(&self) -> bool {
        self.order().is_some()
    }

    /// Whether the request can wait for units: true for an order, and for a confirm that carries its order's buyer and lines (`content`),
    /// which a late confirm needs to take the units again.
    pub(super) fn may_draw(&self) -> bool {
        order_of(&self.submitted.request).is_some()
            || matches!(self.submitted.request.bare(), Request::Confirm(step) if step.content.is_some())
    }

    /// Calls `claim` with each SKU and the units that are provisional until this request is settled.
    pub(super) fn for_each_claim(&self, mut claim: impl FnMut(SkuId, u64)) {
        if let Request::Return { sku, units } = self.submitted.request {
            claim(sku, units);
        }
        for line in self.lines() {
            claim(line.sku, u64::from(line.units));
        }
    }
}

fn order_of<'a, 'b>(request: &'a Request<'b>) -> Option<&'a OrderRequest<'b>> {
    if let Request::Order(order) = request.bare() { Some(order) } else { None }
}
