//! Admission of a new request: the Desk sheds it, refuses it early, or queues it for a batch.
//!
//! An early refusal ("sold out", "closed", "over the limit", "unknown SKU") skips the log, so it needs a recent read index which shows
//! that the local state is fresh: see `read_indexes.rs`. Without one, `apply` decides. The Desk renews the read index before it expires, so
//! the refusals of a sold-out sale never wait.

use crate::desk::changes::Change;
use crate::desk::pending::Pending;
use crate::desk::route::Placement;
use crate::desk::sales::certain_refusal;
use crate::desk::{Answer, BuyerRequest, ClusterTime, Desk, Effect, Records};
use crate::{BuyerHash, MonotonicTime, OrderLine, Refusal, Request, SaleState, SkuView, Stamp};

impl<W> Desk<W> {
    /// Admits a buyer's request. `waiter` gets exactly one response, now or later.
    pub fn admit(&mut self, now: MonotonicTime, time: ClusterTime, submitted: BuyerRequest, waiter: W, records: &impl Records) {
        self.begin(records);
        if self.is_draining() {
            self.effects.push(Effect::Answer(waiter, Answer::Draining));
            return;
        }
        if submitted.key.is_some_and(|key| !self.keys.insert(key)) {
            self.effects.push(Effect::Answer(waiter, Answer::KeyInProgress));
            return;
        }
        let change = Change::of(&submitted.request, records);
        let mut pending = Pending::new(now, time, self.config.request_ttl, submitted, change, waiter);
        pending.in_sale = self.in_sale(time, &pending, records);
        if self.is_out_of_space && matches!(pending.submitted.request.bare(), Request::Order(_) | Request::Join(_)) {
            // This refusal needs no read index: it claims nothing about the state, and `apply` knows nothing about disk space.
            self.refuse_early(now, pending, Refusal::Capacity { of_buyer: false }, records);
            return;
        }
        if let Some(refusal) = self.screen(now, time, &pending, records) {
            self.refuse_early(now, pending, refusal, records);
            return;
        }
        let placement = self.decide_placement(now, &pending, records);
        match self.unless_repeated(&mut pending, placement, records) {
            Placement::Refuse(refusal) => self.refuse_early(now, pending, refusal, records),
            // `give_up` looks up the idempotency key first: a retry whose order exists must not get the response "no effect".
            _ if self.is_full_for(&pending) || pending.deadline <= now => self.give_up(now, pending, records),
            placement => self.put(now, pending, placement),
        }
        self.launch(now);
    }

    /// Sets whether the cluster's disks are nearly full. While they are, new orders and joins are refused with [`Refusal::Capacity`]. A
    /// retry still finds its order, and all other requests proceed.
    pub fn set_out_of_space(&mut self, is_out: bool) {
        self.is_out_of_space = is_out;
    }

    /// Responds with a refusal at once, without a log entry, and renews the read index if it will expire soon.
    fn refuse_early(&mut self, now: MonotonicTime, pending: Pending<W>, refusal: Refusal, records: &impl Records) {
        if self.read_indexes.is_ageing(now, self.config.fresh_for) {
            self.probe(now);
        }
        self.refuse_by_mirror(pending, refusal, records);
    }

    /// Looks for a refusal that does not depend on the remaining units. Returns `None` without a recent read index, because the
    /// settings and the buyer's units may have changed.
    fn screen(&mut self, now: MonotonicTime, time: ClusterTime, pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
        if !self.is_fresh(now) {
            return None;
        }
        let refusal = self.line_refusal(time.interval(), pending, records)?;
        if pending.in_sale.is_some() { certain_refusal(pending, records) } else { Some(refusal) }
    }

    /// Returns the reason why the local state would refuse an order even if this node had the units. The check uses the stamp of the last
    /// applied entry, which lags the real time. So it can show that a sale is over, but not that a sale has yet to open.
    pub(super) fn foreseen(&mut self, pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
        if !pending.is_order() {
            return None;
        }
        let between = (records.applied().1, Stamp(u64::MAX));
        records.has_room(pending.submitted.buyer).err().or_else(|| self.line_refusal(between, pending, records))
    }

    /// Returns the refusal that `apply` would give for an order's lines, ignoring a shortage of units. `between` is the earliest and the
    /// latest time that the leader's clock may show.
    fn line_refusal(&mut self, between: (Stamp, Stamp), pending: &Pending<W>, records: &impl Records) -> Option<Refusal> {
        let written = pending.order()?.lines.len();
        let refusals = pending.lines().enumerate().filter_map(|(at, line)| match self.sku_cache.load(line.sku, self.generation, records) {
            None => Some(Refusal::UnknownSku { sku: line.sku }),
            Some(cached) if cached.view.is_sale && at < written => Some(Refusal::NotGoods { sku: line.sku }),
            Some(cached) => {
                sale_refusal(&cached.view, between).or_else(|| limit_refusal(&cached.view, *line, pending.submitted.buyer, records))
            }
        });
        // If several refusals have equal precedence, the refusal of the first order line wins.
        refusals.min_by_key(Refusal::precedence)
    }
}

/// Returns "not open" or "closed" only if that refusal holds both at the earliest and at the latest time that the leader's clock may show.
fn sale_refusal(view: &SkuView, (earliest, latest): (Stamp, Stamp)) -> Option<Refusal> {
    match (view.sale_state(earliest), view.sale_state(latest)) {
        (SaleState::NotOpen { .. }, SaleState::NotOpen { opens_at }) => Some(Refusal::NotOpen { sku: view.sku, opens_at }),
        (SaleState::Closed, SaleState::Closed) => Some(Refusal::Closed { sku: view.sku }),
        _ => None,
    }
}

fn limit_refusal(view: &SkuView, line: OrderLine, buyer: Option<BuyerHash>, records: &impl Records) -> Option<Refusal> {
    let (limit, bought) = (view.per_buyer_limit?, records.buyer_units(buyer?, line.sku));
    if bought.saturating_add(line.units) <= limit {
        return None;
    }
    // `bought` comes from the state, which may be newer than the cached view. Read the limit from the state too, so both match.
    let limit = records.view(line.sku)?.per_buyer_limit?;
    (bought.saturating_add(line.units) > limit).then_some(Refusal::BuyerLimit { sku: line.sku, limit, bought })
}
