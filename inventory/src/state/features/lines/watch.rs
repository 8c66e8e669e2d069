//! Counts whatever changes a draw after its freeze, from level 14 on. The board publishes the counts.
//!
//! A command need not report a change of terms. Each entry that touches the line's SKU ends by hashing the terms of the whole sale, and
//! comparing them with the last hashes. Orders are counted where they take their units. Other sales pay one lookup for each touched SKU.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::line::WaitingLine;
use crate::order::units_of;
use crate::state::entry::EntryContext;
use crate::state::hashing::{Domain, Keyed};
use crate::state::{Inventory, Sku};
use crate::{
    Author, BY_THE_LINE, DrawChange, Level, LineId, MoreTerms, NodeId, OrderLine, OrderOptions, Presale, Settings, SkuId, SkuOption, codec,
};

/// The kinds of terms, in the order of their hashes.
const TERMS: [DrawChange; 7] = {
    use DrawChange::{Halts, Hours, Items, Limits, Presales, Removals, Stock};
    [Items, Hours, Stock, Presales, Limits, Halts, Removals]
};

/// The position of the presales among them.
const OF_PRESALES: usize = 3;

/// The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Watch {
    seen: [u64; TERMS.len()],
    pub(super) counts: BTreeMap<DrawChange, u64>,
}

impl Watch {
    fn count(&mut self, change: DrawChange, more: u32) {
        let count = self.counts.entry(change).or_default();
        *count = count.saturating_add(more.into());
    }
}

impl Inventory {
    /// Counts the changes of terms that this entry has made.
    pub(in crate::state) fn watch_touched_draws(&mut self, cx: &EntryContext) {
        if self.lines.by_id.is_empty() {
            return;
        }
        for touched in &cx.touched {
            for id in self.lines.ids(touched.sku) {
                self.watch_draw(id);
            }
        }
    }

    /// For the raise to level 14, which touches no SKU.
    pub(in crate::state) fn watch_all_draws(&mut self) {
        for id in self.lines.by_id.keys().copied().collect::<Vec<_>>() {
            self.watch_draw(id);
        }
    }

    /// If the line has a frozen draw, counts the terms that differ from the last call. The first call begins the counts.
    pub(super) fn watch_draw(&mut self, id: LineId) {
        let Some(line) = self.lines.running(id).filter(|line| line.head.frozen.is_some() && self.level >= Level::DRAWS_ARE_WATCHED) else {
            return;
        };
        // A past line serves nobody, so only a change of its own presale matters. Others count if the presale runs again.
        let mut seen = line.record.watch.as_ref().filter(|_| self.is_past(line)).map_or_else(|| self.hash_terms(line), |watch| watch.seen);
        if let Some((sku, Presale { name, opens_at, closes_at: _, up_to, per_buyer_limit })) = self.line_presale(line) {
            let own = (opens_at, self.presale_end(line), up_to, per_buyer_limit, sku.settings.options.presale_goods(name));
            seen[OF_PRESALES] = Keyed::new(self.secret(), Domain::Record).bytes(&codec::encode(&own)).narrow();
        }
        self.lines.change(id, |line| {
            let watch = line.record.watch.get_or_insert_with(|| Watch { seen, counts: BTreeMap::new() });
            let before = std::mem::replace(&mut watch.seen, seen);
            // A new item brings its own hours, stock and limits, which are no further changes.
            let kinds = if before[0] == seen[0] { TERMS.len() } else { 1 };
            (0..kinds).filter(|&at| before[at] != seen[at]).for_each(|at| watch.count(TERMS[at], 1));
        });
    }

    /// Counts units that something other than a line's own offer takes from its SKU. A `new` order has its buyer and options.
    ///
    /// A winner's exchange keeps what she has won. One by staff counts: it can take the size or part the seats that another buyer waits for.
    #[inline]
    pub(in crate::state) fn watch_taken(&mut self, lines: &[OrderLine], node: NodeId, new: Option<(&str, &OrderOptions)>) {
        let presale = new.and_then(|(_, options)| options.presale());
        if self.lines.by_id.is_empty() || node == BY_THE_LINE && presale.is_none() {
            return;
        }
        for &OrderLine { sku, units } in lines {
            // An offer of the SKU's own line may name a presale too, once a buyer has changed it with her token.
            let offered_by = (node == BY_THE_LINE).then(|| self.live_lines(sku).find(|line| line.presale() == presale).map(|line| line.id));
            if offered_by == Some(None) {
                continue;
            }
            let is_by_goods = self.level >= Level::LINES_JUDGE_BY_GOODS && new.is_none_or(|(_, options)| options.entered().is_some());
            let matters =
                |line: &&WaitingLine| !is_by_goods || self.keeps_units(line, self.clock) || self.is_awaited_with(line, lines, true, |_| 0);
            let others = self.watched_lines(sku, offered_by.flatten()).filter(matters);
            for id in others.map(|line| line.id).collect::<Vec<_>>() {
                let won = new.and_then(|(buyer, options)| self.units_won(sku, buyer, options));
                self.count_if_awaited(id, DrawChange::Units, units.saturating_sub(won.unwrap_or(0)));
            }
        }
    }

    /// The SKU's lines other than `except` whose draws have closed, and in which somebody waits.
    fn watched_lines(&self, sku: SkuId, except: Option<LineId>) -> impl Iterator<Item = &WaitingLine> {
        self.live_lines(sku).filter(move |line| Some(line.id) != except && line.record.watch.is_some() && line.places.waiting() > 0)
    }

    /// The units of `sku` in the order that a winner of its line replaces with these `options`.
    #[cold]
    fn units_won(&self, sku: SkuId, buyer: &str, options: &OrderOptions) -> Option<u32> {
        let (old, former) = options.replaces().or(options.pending()).zip(options.former())?;
        let is_hers = *former.buyer == *buyer && !matches!(options.author(), Author::Operator(_));
        (is_hers && self.place_of_offer(old, &former.lines)?.sku == sku).then(|| units_of(&self.with_implied(&former.lines), sku))
    }

    /// Counts returned units that no line had offered. Staff could keep some back, and free them if a friend is next. `offered_by` is the
    /// line whose record shows the return anyway.
    pub(super) fn watch_returned(&mut self, lines: &[OrderLine], offered_by: Option<LineId>, by: &Author) {
        if *by != Author::Buyer && !self.lines.by_id.is_empty() {
            for returned in self.with_implied(lines).iter() {
                for id in self.watched_lines(returned.sku, offered_by).map(|line| line.id).collect::<Vec<_>>() {
                    self.count_if_awaited(id, DrawChange::Returns, returned.units);
                }
            }
        }
    }

    /// Counts a change of hours if the number comes after an item has closed, or after two have opened at different times. An earlier draw
    /// would have served other choices, and the merchant picks the moment.
    pub(super) fn watch_delay(&mut self, id: LineId) {
        let Some((top, line)) = self.skus.get(id.sku).zip(self.lines.get(id)) else { return };
        let Some(frozen_at) = line.head.terms.order.draw_at() else { return };
        let sold = || self.goods_of(top).map(|goods| goods.id).filter(|goods| self.sells(line, *goods));
        let has_closed = sold().any(|goods| self.has_closed_by(goods, self.clock) && !self.has_closed_by(goods, frozen_at));
        let openings: BTreeSet<_> =
            sold().map(|goods| self.reach(line, goods).opens_at.max(frozen_at)).filter(|at| *at <= self.clock).collect();
        self.count_if_awaited(id, DrawChange::Hours, u32::from(has_closed || openings.len() > 1));
    }

    /// For what decides nothing while nobody waits.
    pub(super) fn count_if_awaited(&mut self, id: LineId, change: DrawChange, more: u32) {
        self.lines.change(id, |line| {
            let matters = more > 0 && line.places.waiting() > 0;
            if let Some(watch) = line.record.watch.as_mut().filter(|_| matters) {
                watch.count(change, more);
            }
        });
    }

    /// The patterns are exhaustive, so that a new setting or option does not compile until it has its kind. Snapshots have these hashes: a
    /// new one must add nothing while it has its default.
    fn hash_terms(&self, line: &WaitingLine) -> [u64; TERMS.len()] {
        let mut hashes = TERMS.map(|_| Keyed::new(self.secret(), Domain::Record));
        let [items, hours, units, presales, limits, halts, removals] = &mut hashes;
        limits.bytes(&codec::encode(&line.head.terms));
        if line.phase.terms != MoreTerms::default() {
            limits.bytes(&codec::encode(&line.phase.terms));
        }
        removals.u64(line.record.removed.into());
        for sku in self.skus.get(line.id.sku).into_iter().chain(self.under(line.id.sku)) {
            let Sku { id, settings, stopped, halt, is_short, .. } = sku;
            let Settings { title: _, opens_at, closes_at, per_buyer_limit, hold_ttl, late_confirm, options } = &**settings;
            items.u64(id.0.into());
            hours.u64(opens_at.map_or(0, |at| at.0)).u64(closes_at.map_or(u64::MAX, |at| at.0));
            units.u64(sku.stock);
            limits.u64(per_buyer_limit.map_or(0, u64::from)).u64(hold_ttl.0).u64(*late_confirm as u64);
            halts.bytes(&[stopped.is_some(), halt.is_some(), sku.is_called_off(), *is_short].map(u8::from));
            for option in options.iter() {
                match option {
                    SkuOption::InSale(sale) => _ = items.u64(sale.map_or(u64::MAX, |sale| sale.0.into())),
                    SkuOption::MaxHoldTtl(ttl) => _ = limits.u64(ttl.map_or(0, |ttl| ttl.0)),
                    SkuOption::Presales(all) => _ = presales.bytes(&codec::encode(all)),
                    SkuOption::PresaleGoods(all) => _ = presales.bytes(&codec::encode(all)),
                    // Fixed at the creation, or only displayed.
                    SkuOption::IsSale | SkuOption::Plan(_) | SkuOption::Stops(_) | SkuOption::Picture(_) => {}
                }
            }
        }
        hashes.map(|hash| hash.narrow())
    }
}
