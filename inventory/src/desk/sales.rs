//! Orders in a sale or a presale.
//!
//! The mirror admits them like a basket of their written and implied lines. But it never refuses one: its shelves may be of different ages,
//! so that they show a path which never existed. When the mirror sees a reason to refuse, the state gives the refusal, or none.

use crate::desk::pending::Pending;
use crate::desk::place::Placement;
use crate::desk::{ClusterTime, Desk, Records};
use crate::planted::{self, Planted};
use crate::{Lines, Moment, Refusal, Stamp, sale};

/// What a Desk notes of such an order when it arrives.
pub(super) struct InSale {
    /// The implied lines by the paths of that moment. They never change, so that the order frees exactly the units that it claimed.
    pub(super) implied: Lines,
    /// The interval that held the leader's clock.
    between: (Stamp, Stamp),
}

impl<W> Desk<W> {
    /// None for other requests.
    #[inline]
    pub(super) fn in_sale(&mut self, time: ClusterTime, pending: &Pending<W>, records: &impl Records) -> Option<Box<InSale>> {
        let written = &pending.order().filter(|_| !planted::is(Planted::DeskForgetsSale))?.lines;
        let mut has_presales = false;
        let all = sale::with_implied(written, |sku| {
            let view = &self.shelves.load(sku, self.generation, records)?.view;
            has_presales |= view.has_presales;
            view.sale
        });
        let implied = &all[written.len()..];
        (has_presales || !implied.is_empty()).then(|| Box::new(InSale { implied: implied.into(), between: time.interval() }))
    }

    /// Corrects the mirror's judgement of such an order.
    pub(super) fn judge_in_sale(&self, now: Moment, pending: &Pending<W>, by_mirror: Placement, records: &impl Records) -> Placement {
        match by_mirror {
            Placement::Refuse(_) => certain_refusal(pending, records).map_or(Placement::Fits, Placement::Refuse),
            Placement::Fits => self.judge_ceilings(now, pending, records).unwrap_or(Placement::Fits),
            waits => waits,
        }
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
        match certain_refusal(pending, records) {
            Some(refusal) if self.is_fresh(now) => Some(Placement::Refuse(refusal)),
            Some(_) => Some(Placement::WaitForProof(full.view.sku)),
            None => (full.provisional > 0).then_some(Placement::WaitForUnits(full.view.sku)),
        }
    }
}

/// The refusal that apply would give such an order for its lines. It is true at [`Records::applied`].
pub(super) fn certain_refusal<W>(pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
    let presale = pending.ask.request.options().presale();
    records.state().certain_refusal(&pending.order()?.lines, presale, pending.ask.buyer, between(pending, records)?)
}

/// The state's clock may have passed the interval while the order waited.
fn between<W>(pending: &Pending<W>, records: &impl Records) -> Option<(Stamp, Stamp)> {
    let ((earliest, latest), clock) = (pending.in_sale.as_ref()?.between, records.applied().1);
    Some((earliest.max(clock), latest.max(clock)))
}
