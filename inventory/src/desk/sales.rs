//! Orders in a sale or a presale, or for seats.
//!
//! The mirror admits them like a basket of their written and implied lines. But it never refuses one: its shelves may be of different ages,
//! so that they show a path which never existed. When the mirror does not admit one, the state gives the refusal, or none.

use crate::desk::pending::Pending;
use crate::desk::place::Placement;
use crate::desk::{ClusterTime, Desk, Records};
use crate::planted::{self, Planted};
use crate::{APART_SEATS, Line, Lines, Moment, Refusal, Request, SkuId, Stamp, sale};

/// What a Desk notes of such an order when it arrives.
pub(super) struct InSale {
    /// The implied lines. They change only while the order claims nothing, so that it frees exactly the units that it claimed.
    pub(super) implied: Lines,
    /// The words of the maps on their paths.
    pub(super) scan_words: usize,
    /// The interval that held the leader's clock.
    between: (Stamp, Stamp),
}

impl<W> Desk<W> {
    /// None for other requests.
    #[inline]
    pub(super) fn in_sale(&mut self, time: ClusterTime, pending: &Pending<W>, records: &impl Records) -> Option<Box<InSale>> {
        let written = &pending.order().filter(|_| !planted::is(Planted::DeskForgetsSale))?.lines;
        let mut is_of_sale = false;
        let all = sale::with_implied(written, |sku| {
            let view = &self.shelves.load(sku, self.generation, records)?.view;
            is_of_sale |= view.has_presales || view.is_sale || view.has_plan;
            view.sale
        });
        let implied = &all[written.len()..];
        (is_of_sale || !implied.is_empty()).then(|| {
            Box::new(InSale {
                implied: implied.into(),
                scan_words: scan_words(&all, &pending.ask.request, records),
                between: time.interval(),
            })
        })
    }

    /// Corrects the mirror's judgement of such an order.
    pub(super) fn judge_in_sale(&self, now: Moment, pending: &Pending<W>, by_mirror: Placement, records: &impl Records) -> Placement {
        match by_mirror {
            Placement::Fits => match self.ordered_sale(pending) {
                Some(sale) => self.refusal(now, pending, sale, records).unwrap_or(by_mirror),
                None => self.judge_ceilings(now, pending, records).unwrap_or(by_mirror),
            },
            // The bound on orders is read from the state.
            Placement::WaitForProof(_) | Placement::Refuse(Refusal::Capacity { .. }) => by_mirror,
            Placement::WaitForUnits(sku) => self.refusal(now, pending, sku, records).unwrap_or(by_mirror),
            Placement::Refuse(_) => {
                let is_short = |line: &&Line| self.shelves.get(line.sku).is_some_and(|shelf| shelf.sellable(true) < line.units.into());
                let admitted = || pending.lines().find(is_short).map_or(Placement::Fits, |line| Placement::WaitForUnits(line.sku));
                certain_refusal(pending, records).map_or_else(admitted, Placement::Refuse)
            }
        }
    }

    /// A sale that the order names itself. Such an order must claim no units, also while no proof lets the Desk refuse it.
    fn ordered_sale(&self, pending: &Pending<W>) -> Option<SkuId> {
        pending.order()?.lines.iter().map(|line| line.sku).find(|sku| self.shelves.get(*sku).is_some_and(|shelf| shelf.view.is_sale))
    }

    /// The state's refusal, if it has one. Without a proof the order waits for one at `sku`.
    fn refusal(&self, now: Moment, pending: &Pending<W>, sku: SkuId, records: &impl Records) -> Option<Placement> {
        let refusal = certain_refusal(pending, records)?;
        Some(if self.is_fresh(now) { Placement::Refuse(refusal) } else { Placement::WaitForProof(sku) })
    }

    /// Keeps an order out of the log if the provisional units fill its presale.
    fn judge_ceilings(&self, now: Moment, pending: &Pending<W>, records: &impl Records) -> Option<Placement> {
        let name = pending.ask.request.options().presale()?;
        let (earliest, _) = between(pending, records)?;
        let full = pending.lines().find_map(|line| {
            let shelf = self.shelves.get(line.sku).filter(|shelf| shelf.view.has_presales)?;
            let units = (shelf.view.held + shelf.view.confirmed).saturating_add(shelf.provisional).saturating_add(line.units.into());
            (units > records.state().presale_ceiling(line.sku, name, earliest)?).then_some(shelf)
        })?;
        let sku = full.view.sku;
        self.refusal(now, pending, sku, records).or((full.provisional > 0).then_some(Placement::WaitForUnits(sku)))
    }
}

impl<W> Pending<W> {
    /// Reads the paths of an order again, before it is judged again: its goods may have entered or left a sale while it waited.
    pub(super) fn follow_moves(&mut self, records: &impl Records) {
        let Some(order) = self.order().filter(|_| !planted::is(Planted::DeskForgetsSale)) else { return };
        let all = records.state().with_implied(&order.lines);
        let (implied, scan_words) = (Lines::from_slice(&all[order.lines.len()..]), scan_words(&all, &self.ask.request, records));
        match &mut self.in_sale {
            Some(in_sale) => (in_sale.implied, in_sale.scan_words) = (implied, scan_words),
            None if implied.is_empty() && scan_words == 0 => {}
            // Plain orders do not keep the time of their arrival.
            None => self.in_sale = Some(Box::new(InSale { implied, scan_words, between: (Stamp(0), Stamp(u64::MAX)) })),
        }
    }
}

/// The refusal that apply would give such an order for its lines. It is true at [`Records::applied`].
pub(super) fn certain_refusal<W>(pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
    let presale = pending.ask.request.options().presale();
    records.state().certain_refusal(&pending.order()?.lines, presale, pending.ask.buyer, between(pending, records)?)
}

/// At least the words that `apply` counts for the search of a request with these written and implied lines.
pub(super) fn scan_words(all: &[Line], request: &Request<'_>, records: &impl Records) -> usize {
    let words: usize = all.iter().map(|line| records.state().words_of_map(line.sku)).sum();
    let apart = request.options().wishes().iter().filter(|wish| wish.apart && words > 0).count();
    words + apart * APART_SEATS
}

/// The state's clock may have passed the interval while the order waited.
fn between<W>(pending: &Pending<W>, records: &impl Records) -> Option<(Stamp, Stamp)> {
    let ((earliest, latest), clock) = (pending.in_sale.as_ref()?.between, records.applied().1);
    Some((earliest.max(clock), latest.max(clock)))
}
