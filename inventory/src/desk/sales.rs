//! The Desk's handling of orders in a sale or a presale, and of orders for seats.
//!
//! The Desk admits such an order from its cached views, treating each sale above the goods as an additional (*implied*) order line. But
//! it never refuses one from those views: they may have different ages, and so show a combination that never existed. If the views do
//! not admit an order, the Desk asks the state itself whether to refuse.

use crate::desk::pending::Pending;
use crate::desk::route::Placement;
use crate::desk::{ClusterTime, Desk, Records};
use crate::planted::planted;
use crate::{APART_SEATS, MonotonicTime, OrderLine, OrderLines, Refusal, Request, SkuId, Stamp, sale};

/// What the Desk computes on arrival for an order in a sale or a presale, or for seats.
pub(super) struct InSale {
    /// One order line for each sale above the ordered goods. These lines change only while the order has no units reserved, so that it
    /// releases exactly the units that it reserved.
    pub(super) implied: OrderLines,
    /// The cost of the order's seat search, in 64-bit words of the seat maps of its goods and their sales.
    pub(super) scan_words: usize,
    /// The earliest and the latest time that the leader's clock may have shown when the order arrived.
    between: (Stamp, Stamp),
}

impl<W> Desk<W> {
    /// Returns `None` unless the request is an order in a sale or a presale, or an order for seats.
    #[inline]
    pub(super) fn in_sale(&mut self, time: ClusterTime, pending: &Pending<W>, records: &impl Records) -> Option<Box<InSale>> {
        planted!(DeskForgetsSale => return None);
        let written = &pending.order()?.lines;
        let mut is_of_sale = false;
        let all = sale::with_implied(written, |sku| {
            let view = &self.sku_cache.load(sku, self.generation, records)?.view;
            is_of_sale |= view.has_presales || view.is_sale || view.has_plan;
            view.sale
        });
        let implied = &all[written.len()..];
        (is_of_sale || !implied.is_empty()).then(|| {
            Box::new(InSale {
                implied: implied.into(),
                scan_words: scan_words(&all, &pending.submitted.request, records),
                between: time.interval(),
            })
        })
    }

    /// Checks `by_mirror`, the decision that was made from the cached SKU views, against the state itself. Used for an order in a sale or a
    /// presale.
    pub(super) fn placement_in_sale(
        &self,
        now: MonotonicTime,
        pending: &Pending<W>,
        by_mirror: Placement,
        records: &impl Records,
    ) -> Placement {
        match by_mirror {
            Placement::Fits => match self.ordered_sale(pending) {
                Some(sale) => self.refusal(now, pending, sale, records).unwrap_or(by_mirror),
                None => self.placement_by_ceilings(now, pending, records).unwrap_or(by_mirror),
            },
            // The limit on remembered orders was read from the state, so that refusal needs no second check.
            Placement::WaitForReadIndex(_) | Placement::Refuse(Refusal::Capacity { .. }) => by_mirror,
            Placement::WaitForUnits(sku) => self.refusal(now, pending, sku, records).unwrap_or(by_mirror),
            Placement::Refuse(_) => {
                let is_short =
                    |line: &&OrderLine| self.sku_cache.get(line.sku).is_some_and(|cached| cached.sellable(true) < line.units.into());
                let admitted = || pending.lines().find(is_short).map_or(Placement::Fits, |line| Placement::WaitForUnits(line.sku));
                certain_refusal(pending, records).map_or_else(admitted, Placement::Refuse)
            }
        }
    }

    /// Finds a sale that the order names directly instead of goods. Such an order is invalid and must reserve no units, even while the
    /// Desk lacks the read index to refuse it.
    fn ordered_sale(&self, pending: &Pending<W>) -> Option<SkuId> {
        pending.order()?.lines.iter().map(|line| line.sku).find(|sku| self.sku_cache.get(*sku).is_some_and(|cached| cached.view.is_sale))
    }

    /// Returns the state's refusal of the order, if any. Without a recent read index, the order instead waits for one in the queue of
    /// `sku`.
    fn refusal(&self, now: MonotonicTime, pending: &Pending<W>, sku: SkuId, records: &impl Records) -> Option<Placement> {
        let refusal = certain_refusal(pending, records)?;
        Some(if self.is_fresh(now) { Placement::Refuse(refusal) } else { Placement::WaitForReadIndex(sku) })
    }

    /// Keeps an order out of the log if it would exceed its presale's unit limit (`up_to`), counting this node's provisional units too. The
    /// order is then refused, or waits. Returns `None` if the order may be proposed.
    fn placement_by_ceilings(&self, now: MonotonicTime, pending: &Pending<W>, records: &impl Records) -> Option<Placement> {
        let name = pending.submitted.request.options().presale()?;
        let (earliest, _) = between(pending, records)?;
        let full = pending.lines().find_map(|line| {
            let cached = self.sku_cache.get(line.sku).filter(|cached| cached.view.has_presales)?;
            let units = (cached.view.held + cached.view.confirmed).saturating_add(cached.provisional).saturating_add(line.units.into());
            (units > records.state().presale_ceiling(line.sku, name, earliest)?).then_some(cached)
        })?;
        let sku = full.view.sku;
        self.refusal(now, pending, sku, records).or((full.provisional > 0).then_some(Placement::WaitForUnits(sku)))
    }
}

impl<W> Pending<W> {
    /// Recomputes the sales above an order's goods before the order is re-evaluated: the goods may have entered or left a sale
    /// meanwhile.
    pub(super) fn follow_moves(&mut self, records: &impl Records) {
        planted!(DeskForgetsSale => return);
        let Some(order) = self.order() else { return };
        let all = records.state().with_implied(&order.lines);
        let (implied, scan_words) = (OrderLines::from(&all[order.lines.len()..]), scan_words(&all, &self.submitted.request, records));
        match &mut self.in_sale {
            Some(in_sale) => (in_sale.implied, in_sale.scan_words) = (implied, scan_words),
            None if implied.is_empty() && scan_words == 0 => {}
            // An order that arrived outside any sale did not record its arrival time, so assume the widest interval.
            None => self.in_sale = Some(Box::new(InSale { implied, scan_words, between: (Stamp(0), Stamp(u64::MAX)) })),
        }
    }
}

/// The refusal that `apply` would give for the lines of an order in a sale or a presale. It holds at [`Records::applied`].
pub(super) fn certain_refusal<W>(pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
    let presale = pending.submitted.request.options().presale();
    records.state().certain_refusal(&pending.order()?.lines, presale, pending.submitted.buyer, between(pending, records)?)
}

/// An upper bound of the cost that `apply` charges for the request's seat search, in 64-bit words of seat maps. `all` is the order's own
/// lines plus the implied lines for the sales above its goods.
pub(super) fn scan_words(all: &[OrderLine], request: &Request<'_>, records: &impl Records) -> usize {
    let words: usize = all.iter().map(|line| records.state().words_of_map(line.sku)).sum();
    let apart = request.options().seat_preferences().iter().filter(|preference| preference.apart && words > 0).count();
    words + apart * APART_SEATS
}

/// The earliest and the latest time of the leader's clock when the order arrived. Both are raised to at least the state's clock, which may
/// have advanced while the order waited.
fn between<W>(pending: &Pending<W>, records: &impl Records) -> Option<(Stamp, Stamp)> {
    let ((earliest, latest), clock) = (pending.in_sale.as_ref()?.between, records.applied().1);
    Some((earliest.max(clock), latest.max(clock)))
}
