//! The report of a sale. A node feeds the sale's events to a [`Tally`] in the order of history; the same events give the same report.
//!
//! After a gap in history an order may end that was never seen to begin. So every count stops at zero.

mod rows;
mod rush;
mod timeline;
mod waits;

use std::collections::{BTreeMap, VecDeque};

use holdfast_api::{HoldCounts, LineCounts, ReportItem, SaleReport, SalesChannel, StockChange, Time};

pub use self::rows::{HEADINGS, rows};
use self::rush::RushFinder;
use self::timeline::Timeline;
use self::waits::Waits;
use crate::limits::{MAX_ADJUSTMENTS, STEPS_MS};

/// Units of an order: the place of each item in the report, with its quantity.
pub type Units<'a> = &'a [(usize, u32)];

/// How an order came.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Channel {
    /// This presale admitted it.
    Presale(String),
    /// A line made it.
    Line,
    /// It replaced a confirmed order of another sale.
    Moved,
    /// Any other way.
    Public,
    /// Staff entered it.
    BoxOffice,
    /// It was imported.
    Import,
}

/// How a hold ended without a payment.
#[derive(Clone, Copy, Debug)]
pub enum HoldEnd {
    /// Its time ran out.
    Expired,
    /// Somebody gave it back.
    Released,
    /// Another hold took its place.
    Replaced,
}

/// The sums of a sale so far. Their size depends only on the number of items.
pub struct Tally {
    items: Vec<ReportItem>,
    total: ReportItem,
    is_out: Vec<bool>,
    /// The items that may never have had units. They do not keep the total from being sold out.
    is_unstocked: Vec<bool>,
    /// When the total sold out if those items had units after all.
    strictly: ReportItem,
    timeline: Timeline,
    rush: RushFinder,
    holds: HoldCounts,
    waits: Waits,
    /// Orders and units.
    channels: BTreeMap<Channel, (u64, u64)>,
    line: Option<LineCounts>,
    adjustments: VecDeque<StockChange>,
    adjustments_left_out: u64,
}

impl Tally {
    /// For each item, whether it has no stock today. An item that never had any has no event that says so.
    pub fn new(is_unstocked: Vec<bool>) -> Self {
        Self {
            items: vec![ReportItem::default(); is_unstocked.len()],
            total: ReportItem::default(),
            is_out: vec![false; is_unstocked.len()],
            is_unstocked,
            strictly: ReportItem::default(),
            timeline: Timeline::with_step(STEPS_MS[0]),
            rush: RushFinder::default(),
            holds: HoldCounts::default(),
            waits: Waits::default(),
            channels: BTreeMap::new(),
            line: None,
            adjustments: VecDeque::new(),
            adjustments_left_out: 0,
        }
    }

    /// An order was accepted as a hold.
    pub fn hold(&mut self, units: Units<'_>) {
        self.holds.placed += 1;
        self.holds.open += 1;
        for &(item, quantity) in units {
            self.items[item].held += u64::from(quantity);
        }
    }

    /// Units have left a hold.
    pub fn unhold(&mut self, units: Units<'_>) {
        for &(item, quantity) in units {
            lower(&mut self.items[item].held, quantity.into());
        }
    }

    /// A hold has ended unpaid.
    pub fn end_hold(&mut self, ending: HoldEnd, is_offer: bool) {
        lower(&mut self.holds.open, 1);
        *match ending {
            HoldEnd::Expired => &mut self.holds.expired,
            HoldEnd::Released => &mut self.holds.released,
            HoldEnd::Replaced => &mut self.holds.replaced,
        } += 1;
        if is_offer {
            let line = self.line.get_or_insert_default();
            *if matches!(ending, HoldEnd::Expired) { &mut line.expired } else { &mut line.released } += 1;
        }
    }

    /// A hold was confirmed after so many milliseconds; `is_late`, after it had expired.
    pub fn pay_hold(&mut self, after_ms: u64, is_late: bool, is_offer: bool) {
        self.holds.paid += 1;
        self.holds.paid_late += u64::from(is_late);
        lower(if is_late { &mut self.holds.expired } else { &mut self.holds.open }, 1);
        if is_late && is_offer {
            lower(&mut self.line.get_or_insert_default().expired, 1);
        }
        self.waits.add(after_ms);
    }

    /// Units were confirmed. An order that replaces a confirmed one of this sale has no channel.
    pub fn sell(&mut self, at: Time, units: Units<'_>, channel: Option<Channel>) {
        for &(item, quantity) in units {
            self.items[item].sold += u64::from(quantity);
            self.items[item].changed += if channel.is_none() { i64::from(quantity) } else { 0 };
            self.timeline.add(at, item, quantity.into());
            if channel == Some(Channel::Import) {
                self.rush.add_old(quantity.into());
            } else {
                self.rush.add(at, quantity.into());
            }
        }
        let Some(channel) = channel else { return };
        if channel == Channel::Line {
            self.line.get_or_insert_default().paid += 1;
        }
        let (orders, sum) = self.channels.entry(channel).or_default();
        *orders += 1;
        *sum += units.iter().map(|(_, quantity)| u64::from(*quantity)).sum::<u64>();
    }

    /// Confirmed units were cancelled, or their order was replaced.
    pub fn cancel(&mut self, at: Time, units: Units<'_>, is_replaced: bool) {
        for &(item, quantity) in units {
            let counted = &mut self.items[item];
            let known = counted.sold.min(quantity.into());
            counted.sold -= known;
            if is_replaced {
                counted.changed -= i64::from(quantity);
            } else {
                counted.returned += u64::from(quantity);
            }
            self.timeline.add(at, item, -known.cast_signed());
            self.rush.add(at, -known.cast_signed());
        }
    }

    /// An imported order was taken back: its units count as neither sold nor returned.
    pub fn take_back(&mut self, at: Time, units: Units<'_>) {
        let (orders, sum) = self.channels.entry(Channel::Import).or_default();
        lower(orders, 1);
        for &(item, quantity) in units {
            let known = self.items[item].sold.min(quantity.into());
            self.items[item].sold -= known;
            lower(sum, known);
            self.timeline.add(at, item, -known.cast_signed());
            self.rush.add_old(-known.cast_signed());
        }
    }

    /// A place in the line got an order.
    pub fn serve(&mut self) {
        self.line.get_or_insert_default().served += 1;
    }

    /// The line was drawn.
    pub fn draw(&mut self, at: Time, tickets: u32) {
        let line = self.line.get_or_insert_default();
        (line.drawn, line.drawn_at) = (Some(tickets.into()), Some(at));
    }

    /// The item's own stock ran out, or came back. Call it before [`sell_out`](Self::sell_out).
    pub fn note_stock(&mut self, item: usize, ran_out: bool) {
        if std::mem::take(&mut self.is_unstocked[item]) && ran_out {
            (self.total.sold_out_at, self.total.last_sold_out_at) = (self.strictly.sold_out_at, self.strictly.last_sold_out_at);
        }
    }

    /// From now on, exactly these items have no free units.
    pub fn sell_out(&mut self, at: Time, is_out: Vec<bool>) {
        for ((item, was), is) in self.items.iter_mut().zip(&self.is_out).zip(&is_out) {
            if *is && !was {
                note_sold_out(item, at);
            }
        }
        let is_all = |out: &[bool]| out.contains(&true) && out.iter().zip(&self.is_unstocked).all(|(out, unstocked)| *out || *unstocked);
        if is_all(&is_out) && !is_all(&self.is_out) {
            note_sold_out(&mut self.total, at);
        }
        if !is_out.contains(&false) && self.is_out.contains(&false) {
            note_sold_out(&mut self.strictly, at);
        }
        self.is_out = is_out;
    }

    /// Somebody has changed a stock.
    pub fn adjust(&mut self, change: StockChange) {
        if self.adjustments.len() == MAX_ADJUSTMENTS {
            self.adjustments.pop_front();
            self.adjustments_left_out += 1;
        }
        self.adjustments.push_back(change);
    }

    /// The report without what history lacks: names, the waiting buyers, and refusals.
    pub fn report(&self) -> SaleReport {
        let mut report = SaleReport::default();
        (report.total, report.items) = (self.total.clone(), self.items.clone());
        (report.total.timeline, report.rush) = (self.timeline.of(None), self.rush.rush());
        for (place, item) in report.items.iter_mut().enumerate() {
            item.timeline = self.timeline.of(Some(place));
            report.total.sold += item.sold;
            report.total.held += item.held;
            report.total.returned += item.returned;
            report.total.changed += item.changed;
        }
        (report.step_ms, report.holds, report.payment, report.line) = (self.timeline.step_ms(), self.holds, self.waits.times(), self.line);
        report.channels = self.channels.iter().map(|(channel, counts)| channel.shown(*counts)).collect();
        (report.adjustments, report.adjustments_left_out) = (self.adjustments.clone().into(), self.adjustments_left_out);
        report
    }
}

impl Channel {
    fn shown(&self, counts: (u64, u64)) -> SalesChannel {
        let mut shown = SalesChannel::default();
        (shown.channel, shown.presale) = match self {
            Self::Presale(name) => ("presale".to_owned(), Some(name.clone())),
            Self::Line => ("line".to_owned(), None),
            Self::Moved => ("moved".to_owned(), None),
            Self::Public => ("public".to_owned(), None),
            Self::BoxOffice => ("box_office".to_owned(), None),
            Self::Import => ("import".to_owned(), None),
        };
        (shown.orders, shown.units) = counts;
        shown
    }
}

fn lower(count: &mut u64, by: u64) {
    *count = count.saturating_sub(by);
}

fn note_sold_out(item: &mut ReportItem, at: Time) {
    *if item.sold_out_at.is_none() { &mut item.sold_out_at } else { &mut item.last_sold_out_at } = Some(at);
}
