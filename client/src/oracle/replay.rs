//! Replays the ledger by itself: stock (I2), ids (I10), limits (I11), life cycle of orders (I12), log time (I13). The numbers of a sale
//! are the sums of the orders under it.

use std::collections::HashMap;

use holdfast_api::OrderStatus;

use super::body::Line;
use super::history::History;
use super::judgement::{Invariant, Judgement};
use super::ledger::{Change, Entry, Ledger, LedgerOrder};
use super::names::Name;
use super::presales::Taken;
use super::reductions::Reduction;
use super::sales::Sales;
use super::terms::Terms;

/// A SKU's stock, held and confirmed units after one entry of the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Moment {
    pub(super) index: u64,
    pub(super) stock: u64,
    pub(super) held: u64,
    pub(super) confirmed: u64,
}

impl Moment {
    /// Units that can be bought: pool and slices.
    pub(super) fn available(&self) -> u64 {
        self.stock.saturating_sub(self.held + self.confirmed)
    }

    /// Units that could be bought if all holds came back.
    pub(super) fn unconfirmed(&self) -> u64 {
        self.stock.saturating_sub(self.confirmed)
    }
}

/// A status of an order, and the log index at which the order reached that status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Phase {
    pub(super) order: u32,
    pub(super) index: u64,
    pub(super) at_ms: u64,
    pub(super) status: OrderStatus,
}

/// The result of the replay.
#[derive(Debug, Default)]
pub(super) struct Replay {
    /// Each SKU's stock, held and confirmed units after every change, in log order. The first item is the state at its creation.
    pub(super) moments: HashMap<Name, Vec<Moment>>,
    /// By buyer and SKU: the log index of each change, and the buyer's units after it. Kept only for SKUs with a buyer limit or an opening
    /// time.
    bought: HashMap<(Name, Name), Vec<(u64, u64)>>,
    /// Every status that each order had, sorted by order number and then by log index.
    phases: Vec<Phase>,
    /// Where the statuses of each order start in `phases`, followed by the length of `phases`.
    firsts: Vec<u32>,
}

impl Replay {
    /// The statuses of order `number`, in log order.
    pub(super) fn phases(&self, number: u32) -> &[Phase] {
        let at = |number: usize| self.firsts.get(number).map_or(0, |first| *first as usize);
        self.phases.get(at(number as usize)..at(number as usize + 1)).unwrap_or_default()
    }

    /// The states of `sku` that a response at `index` may show: the state just before that log entry, and each state within it.
    pub(super) fn moments_at(&self, sku: Name, index: u64) -> &[Moment] {
        let Some(all) = self.moments.get(&sku) else { return &[] };
        let end = all.partition_point(|moment| moment.index <= index);
        let first = all.partition_point(|moment| moment.index < index);
        &all[first.saturating_sub(1)..end]
    }

    /// The most units of `sku` that `buyer` had just before or within the log entry `index`.
    pub(super) fn bought_at(&self, buyer: Name, sku: Name, index: u64) -> u64 {
        let all = self.bought.get(&(buyer, sku)).map_or(&[][..], Vec::as_slice);
        let first = all.partition_point(|(from, _)| *from < index);
        let shown = all[first.saturating_sub(1)..].iter().take_while(|(from, _)| *from <= index);
        shown.map(|(_, units)| *units).max().unwrap_or(0)
    }

    /// The statuses of order `number` that an answer at `index` may show.
    pub(super) fn phases_at(&self, number: u32, index: u64) -> &[Phase] {
        let all = self.phases(number);
        let end = all.partition_point(|phase| phase.index <= index);
        let first = all.partition_point(|phase| phase.index < index);
        &all[first.saturating_sub(1)..end]
    }
}

/// A replay in progress.
struct Replayer<'a> {
    history: &'a History,
    ledger: &'a Ledger,
    sales: &'a Sales,
    judgement: &'a mut Judgement,
    replay: Replay,
    now: Vec<Option<OrderStatus>>,
    /// The remaining lines of each order that had a partial return, by order number.
    left: HashMap<u32, &'a [Line]>,
    limits: HashMap<Name, u32>,
}

/// Replays the ledger and reports what is wrong with it.
pub(super) fn replay(history: &History, ledger: &Ledger, terms: &[Terms], sales: &Sales, judgement: &mut Judgement) -> Replay {
    let mut moments = HashMap::new();
    for terms in terms {
        moments.insert(terms.sku, vec![Moment { index: 0, stock: terms.stock, held: 0, confirmed: 0 }]);
    }
    let mut replayer = Replayer {
        history,
        ledger,
        sales,
        judgement,
        replay: Replay { moments, ..Replay::default() },
        now: vec![None; ledger.orders().len()],
        left: HashMap::new(),
        limits: terms.iter().filter_map(|terms| Some((terms.sku, terms.per_buyer_limit?))).collect(),
    };
    replayer.run();
    replayer.replay
}

impl<'a> Replayer<'a> {
    fn run(&mut self) {
        let (ledger, mut last) = (self.ledger, None::<Entry>);
        for entry in ledger.entries() {
            if let Some(last) = last {
                if entry.place <= last.place {
                    self.judgement.violation(Invariant::I10, || format!("two entries out of order: {last:?}, {entry:?}"));
                }
                if entry.at_ms < last.at_ms {
                    self.judgement.violation(Invariant::I13, || format!("log time goes back: {last:?}, {entry:?}"));
                }
            }
            match entry.change {
                Change::Order(number, status) => self.step(entry, number, status),
                Change::Reduced(number) => self.reduce(entry, &ledger.reductions()[number as usize]),
                Change::Adjusted { sku, delta, stock, .. } => self.adjust(entry, sku, delta, stock),
                Change::SoldOut(_) => {}
            }
            last = Some(*entry);
        }
        self.sort_phases();
    }

    fn step(&mut self, entry: &Entry, number: u32, to: OrderStatus) {
        use OrderStatus::{Cancelled, Confirmed, Expired, Held, Released};
        let ledger = self.ledger;
        let order = &ledger.orders()[number as usize];
        let from = self.now[number as usize].replace(to);
        let legal = matches!(
            (from, to),
            (None, Held | Confirmed)
                | (Some(Held), Confirmed | Released | Expired)
                | (Some(Confirmed), Cancelled)
                | (Some(Expired), Confirmed)
        );
        if !legal {
            let (history, from) = (self.history, from.map_or("nothing", OrderStatus::word));
            self.judgement.violation(Invariant::I12, || format!("{} goes from {from} to {to} at {entry:?}", describe(history, order)));
        }
        if from.is_none() && (order.index, order.at_ms) != (entry.place.0, entry.at_ms) {
            self.judgement
                .violation(Invariant::I10, || format!("{} is accepted at another index or time: {entry:?}", describe(self.history, order)));
        }
        self.replay.phases.push(Phase { order: number, index: entry.place.0, at_ms: entry.at_ms, status: to });
        let lines = self.left.get(&number).copied().unwrap_or(&order.lines);
        self.move_units(entry, order, lines, from, Some(to));
        if let Some(line) = lines.iter().find(|line| from.is_none() && !self.sales.under(line.sku).is_empty()) {
            let sale = self.history.names.text(line.sku);
            self.judgement.violation(Invariant::I7, || format!("{sale} is a sale, and has {}", describe(self.history, order)));
        }
        if is_live(to) && !from.is_some_and(is_live) {
            self.check_openings(entry, order, lines, from.is_some());
        }
    }

    /// Checks that a new or late-confirmed order obeys the opening times and presales of its SKUs, and of the sales above them.
    fn check_openings(&mut self, entry: &Entry, order: &LedgerOrder, lines: &[Line], is_late_confirm: bool) {
        for line in &*self.sales.with_implied(lines) {
            let Some(opening) = self.sales.opening(line.sku) else { continue };
            let by_all = self.replay.moments_at(line.sku, entry.place.0).last().map_or(0, |moment| moment.held + moment.confirmed);
            let by_buyer = self.replay.bought.get(&(order.buyer, line.sku)).and_then(|known| known.last()).map_or(0, |(_, units)| *units);
            let taken = Taken { at_ms: entry.at_ms, by_all, by_buyer };
            let breach = if is_late_confirm {
                opening.judge_late_confirm(self.sales.presale(line.sku, order.buyer), taken)
            } else {
                opening.judge_order(self.sales.presale(line.sku, order.buyer), taken)
            };
            if let Some((invariant, what)) = breach {
                self.judgement.violation(invariant, || format!("{} {what}: {taken:?}, {opening:?}", describe(self.history, order)));
            }
        }
    }

    /// Replays a partial return. The order keeps its status.
    fn reduce(&mut self, entry: &Entry, reduction: &'a Reduction) {
        let ledger = self.ledger;
        let order = &ledger.orders()[reduction.order as usize];
        let status = self.now[reduction.order as usize];
        if !status.is_some_and(is_live) {
            let (history, status) = (self.history, status.map_or("not accepted", OrderStatus::word));
            self.judgement.violation(Invariant::I12, || format!("units return from {}, which is {status}", describe(history, order)));
        }
        self.move_units(entry, order, &reduction.returned, status, None);
        self.left.insert(reduction.order, &reduction.left);
    }

    /// Moves the units of `lines` from the status `from` to the status `to`. `None` stands for available stock.
    fn move_units(&mut self, entry: &Entry, order: &LedgerOrder, lines: &[Line], from: Option<OrderStatus>, to: Option<OrderStatus>) {
        for line in &*self.sales.with_implied(lines) {
            let units = u64::from(line.units);
            let had = from.is_some_and(is_live);
            let moments = self.replay.moments.entry(line.sku).or_default();
            let mut moment = moments.last().copied().unwrap_or(Moment { index: 0, stock: 0, held: 0, confirmed: 0 });
            moment.index = entry.place.0;
            match from {
                Some(OrderStatus::Held) => moment.held = moment.held.saturating_sub(units),
                Some(OrderStatus::Confirmed) => moment.confirmed = moment.confirmed.saturating_sub(units),
                _ => {}
            }
            match to {
                Some(OrderStatus::Held) => moment.held += units,
                Some(OrderStatus::Confirmed) => moment.confirmed += units,
                _ => {}
            }
            moments.push(moment);
            if moment.held + moment.confirmed > moment.stock {
                self.judgement.violation(Invariant::I2, || {
                    let sku = self.history.names.text(line.sku);
                    format!("oversold by {} at index {}: {sku} has {moment:?}", describe(self.history, order), entry.place.0)
                });
            }
            self.count_buyer(entry, order, line.sku, units, had, to.is_some_and(is_live));
        }
    }

    fn count_buyer(&mut self, entry: &Entry, order: &LedgerOrder, sku: Name, units: u64, had: bool, has: bool) {
        let unlimited = || self.sales.opening(sku).map(|_| u32::MAX);
        let Some(limit) = self.limits.get(&sku).copied().or_else(unlimited) else { return };
        let known = self.replay.bought.entry((order.buyer, sku)).or_default();
        let before = known.last().map_or(0, |(_, units)| *units);
        let bought = match (had, has) {
            (false, true) => before + units,
            (true, false) => before.saturating_sub(units),
            _ => return,
        };
        known.push((entry.place.0, bought));
        if has && bought > u64::from(limit) {
            self.judgement.violation(Invariant::I11, || {
                format!("{bought} units of one buyer with a limit of {limit} at index {}: {}", entry.place.0, describe(self.history, order))
            });
        }
    }

    fn adjust(&mut self, entry: &Entry, sku: Name, delta: i64, stock: u64) {
        let moments = self.replay.moments.entry(sku).or_default();
        let mut moment = moments.last().copied().unwrap_or(Moment { index: 0, stock: 0, held: 0, confirmed: 0 });
        moment.index = entry.place.0;
        moment.stock = moment.stock.saturating_add_signed(delta);
        moments.push(moment);
        if moment.stock != stock || moment.held + moment.confirmed > moment.stock {
            let name = self.history.names.text(sku);
            self.judgement.violation(Invariant::I2, || format!("stock of {name} does not match its adjustments: {moment:?}, {entry:?}"));
        }
    }

    /// Sorts `phases` by order number and then by log index, and fills `firsts`.
    fn sort_phases(&mut self) {
        self.replay.phases.sort_by_key(|phase| (phase.order, phase.index));
        self.replay.firsts = Vec::with_capacity(self.now.len() + 1);
        let mut at = 0;
        for number in 0..=self.now.len() {
            while self.replay.phases.get(at).is_some_and(|phase| (phase.order as usize) < number) {
                at += 1;
            }
            self.replay.firsts.push(u32::try_from(at).unwrap_or(u32::MAX));
        }
    }
}

/// Whether an order with this status has its units.
pub(super) fn is_live(status: OrderStatus) -> bool {
    matches!(status, OrderStatus::Held | OrderStatus::Confirmed)
}

/// An order of the ledger as text.
pub(super) fn describe(history: &History, order: &LedgerOrder) -> String {
    let text = |name| history.names.text(name);
    format!("order {} of {} by {} at index {}", text(order.id), history.lines_text(&order.lines), text(order.buyer), order.index)
}
