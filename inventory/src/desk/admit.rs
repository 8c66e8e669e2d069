//! Admits a new request: sheds it, refuses it early, or places it.
//!
//! An early refusal ("sold out", "closed", "over the limit", "unknown SKU") skips the log, so it needs a fresh proof: see `proofs.rs`.
//! Without one, apply decides. The proof is renewed before it ends, so refusals of a sold-out sale never wait.

use crate::desk::changes::Change;
use crate::desk::pending::Pending;
use crate::desk::place::Placement;
use crate::desk::sales::certain_refusal;
use crate::desk::{Answer, Ask, ClusterTime, Desk, Effect, Records};
use crate::planted::{self, Planted};
use crate::{BuyerHash, Line, Moment, Refusal, Request, SaleState, SkuView, Stamp};

impl<W> Desk<W> {
    /// A buyer's request. `waiter` is answered exactly once, now or later.
    pub fn admit(&mut self, now: Moment, time: ClusterTime, ask: Ask, waiter: W, records: &impl Records) {
        self.begin(records);
        if self.is_draining() {
            self.effects.push(Effect::Answer(waiter, Answer::Draining));
            return;
        }
        if ask.key.is_some_and(|key| !self.keys.insert(key)) {
            self.effects.push(Effect::Answer(waiter, Answer::KeyInProgress));
            return;
        }
        let change = Change::of(&ask.request, records);
        let mut pending = Pending::new(now, time, self.config.request_ttl, ask, change, waiter);
        pending.in_sale = self.in_sale(time, &pending, records);
        if self.is_out_of_space && matches!(pending.ask.request.bare(), Request::Order(_) | Request::Join(_)) {
            // Needs no proof: it says nothing about the state, and apply does not know of disks.
            self.refuse_early(now, pending, Refusal::Capacity { of_buyer: false }, records);
            return;
        }
        if let Some(refusal) = self.screen(now, time, &pending, records) {
            self.refuse_early(now, pending, refusal, records);
            return;
        }
        match self.judge(now, &pending, records) {
            Placement::Refuse(refusal) => self.refuse_early(now, pending, refusal, records),
            // `give_up` looks the key up first: a retry whose order exists must not be answered "no effect".
            _ if self.is_full() || pending.deadline <= now => self.give_up(now, pending, records),
            placement => self.put(now, pending, placement),
        }
        self.launch(now);
    }

    /// While the disks of the cluster are nearly full, new orders and joins are refused with [`Refusal::Capacity`]. A retry still finds its
    /// order, and all other requests go on.
    pub fn set_out_of_space(&mut self, is_out: bool) {
        self.is_out_of_space = is_out;
    }

    pub(super) fn is_full(&self) -> bool {
        self.queued() >= self.config.max_waiting && !planted::is(Planted::QueueWithoutBound)
    }

    /// Answers a proven refusal at once, and renews the proof before it ends.
    fn refuse_early(&mut self, now: Moment, pending: Pending<W>, refusal: Refusal, records: &impl Records) {
        if self.proofs.is_ageing(now, self.config.fresh_for) {
            self.probe(now);
        }
        self.refuse_by_mirror(pending, refusal, records);
    }

    /// Refusals that do not depend on the units left. None without a fresh proof: settings and the buyer's units may have changed.
    fn screen(&mut self, now: Moment, time: ClusterTime, pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
        if !self.is_fresh(now) {
            return None;
        }
        let refusal = self.line_refusal(time.interval(), pending, records)?;
        if pending.in_sale.is_some() { certain_refusal(pending, records) } else { Some(refusal) }
    }

    /// Why the local state would refuse an order even if it had the units. Judged by the state's own clock, which is behind: it can show
    /// that a sale is over, but not that one has not opened yet.
    pub(super) fn foreseen(&mut self, pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
        if !pending.is_order() {
            return None;
        }
        let between = (records.applied().1, Stamp(u64::MAX));
        records.has_room(pending.ask.buyer).err().or_else(|| self.line_refusal(between, pending, records))
    }

    /// The refusal that apply would give for an order's lines, apart from units.
    fn line_refusal(&mut self, between: (Stamp, Stamp), pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
        let written = pending.order()?.lines.len();
        let refusals = pending.lines().enumerate().filter_map(|(at, line)| match self.shelves.load(line.sku, self.generation, records) {
            None => Some(Refusal::UnknownSku { sku: line.sku }),
            Some(shelf) if shelf.view.is_sale && at < written => Some(Refusal::NotGoods { sku: line.sku }),
            Some(shelf) => sale_refusal(&shelf.view, between).or_else(|| limit_refusal(&shelf.view, *line, pending.ask.buyer, records)),
        });
        // Of equal precedence, the first line's.
        refusals.min_by_key(Refusal::precedence)
    }
}

/// A refusal only if the sale is not open, or closed, at both ends of the interval that holds the leader's clock.
fn sale_refusal(view: &SkuView, (earliest, latest): (Stamp, Stamp)) -> Option<Refusal> {
    match (view.sale_state(earliest), view.sale_state(latest)) {
        (SaleState::NotOpen { .. }, SaleState::NotOpen { opens_at }) => Some(Refusal::NotOpen { sku: view.sku, opens_at }),
        (SaleState::Closed, SaleState::Closed) => Some(Refusal::Closed { sku: view.sku }),
        _ => None,
    }
}

fn limit_refusal(view: &SkuView, line: Line, buyer: Option<BuyerHash>, records: &impl Records) -> Option<Refusal> {
    let (limit, bought) = (view.per_buyer_limit?, records.buyer_units(buyer?, line.sku));
    if bought.saturating_add(line.units) <= limit {
        return None;
    }
    // `bought` comes from the state, which may be ahead of the shelf: read the limit from there too.
    let limit = records.view(line.sku)?.per_buyer_limit?;
    (bought.saturating_add(line.units) > limit).then_some(Refusal::BuyerLimit { sku: line.sku, limit, bought })
}
