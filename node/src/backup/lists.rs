//! The lists that a restore to an earlier point writes: the paid orders that it leaves out, as a file for `holdfast order import`, their
//! refunds, and the later changes of the orders that it keeps. None has a text of an order that was erased by the end of the backup.

use std::io::{self, BufWriter, Write as _};
use std::path::{Path, PathBuf};

use holdfast_api::{Channel, LineInfo, OrderFacts, OrderInfo, OrderPage, OrderStatus, Refund, Time, parse_metadata};
use holdfast_inventory::history::Origin;
use holdfast_inventory::{EntryAt, Inventory, OrderLine, OrderRef, RefundDue, Seated, SkuId, Stamp, seal};
use holdfast_node_cli::output::{counted, word};
use holdfast_node_cli::whole_file::WholeFile;
use holdfast_node_export::orders::Export;
use holdfast_node_export::{Cell, csv, name_list, refunds};
use serde::Serialize;

use super::later_orders::{LaterChange, LaterOrders, LostCancel, LostOrder};
use super::later_stock::StockSum;
use super::left_out::LeftOut;

const ORDERS_FILE: &str = "left-out-orders.csv";
const CHANGES_FILE: &str = "later-changes.csv";
const REFUNDS_FILE: &str = "left-out-refunds.csv";
const CHANGE_HEADINGS: [&str; 7] = ["order", "change", "at", "payment", "sku", "units", "seats"];

/// What was written.
#[derive(Serialize)]
pub(super) struct Lists {
    orders_file: PathBuf,
    orders: u64,
    changes_file: PathBuf,
    changes: u64,
    refunds_file: PathBuf,
    refunds: u64,
}

type Row = Vec<Cell<'static>>;

impl Lists {
    /// Writes the files into `out`. None if the folder has nothing after the point.
    pub(super) fn write(left_out: LeftOut, out: &Path) -> io::Result<Option<Self>> {
        let (later, Some(state)) = (left_out.orders, left_out.state) else { return Ok(None) };
        let (orders_file, changes_file, export) = (out.join(ORDERS_FILE), out.join(CHANGES_FILE), Export::default());
        let orders = write_csv(&orders_file, &export.headings(), later.lost(), |text, lost| {
            export.records(&page(&state, &lost)).flat_map(|(_, rows)| rows).for_each(|row| csv::row(text, &row, b','));
        })?;
        let changes = write_csv(&changes_file, &CHANGE_HEADINGS, change_rows(&state, &later), |text, row| csv::row(text, &row, b','))?;
        let refunds_file = out.join(REFUNDS_FILE);
        let due = later.cancels().map(|(lost, cancel)| refund(&state, &later, &lost, cancel));
        let due = due.chain(later.refused.iter().map(|(at, record)| refused(&state, *at, record)));
        let refunds = write_csv(&refunds_file, &refunds::HEADINGS, due, |text, refund| {
            refunds::rows(&refund).for_each(|row| csv::row(text, &row, b','));
        })?;
        Ok(Some(Self { orders_file, orders, changes_file, changes, refunds_file, refunds }))
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let [orders, changes, refunds] =
            [&self.orders_file, &self.changes_file, &self.refunds_file].map(|file| word(&file.to_string_lossy()).into_owned());
        vec![
            ("later changes", format!("{} in {changes}: repeat these first", counted(self.changes, "row"))),
            ("left out", format!("{} in {orders}: enter them with `holdfast order import`", counted(self.orders, "paid order"))),
            ("refunds", format!("{} in {refunds}: make those that your shop has not made", counted(self.refunds, "refund"))),
        ]
    }
}

/// Returns the number of items.
fn write_csv<T>(
    path: &Path,
    headings: &[impl AsRef<str>],
    items: impl Iterator<Item = T>,
    put: impl Fn(&mut String, T),
) -> io::Result<u64> {
    let (mut draft, mut text, mut count) = (WholeFile::create(path)?, String::from(csv::BYTE_ORDER_MARK), 0);
    let mut file = BufWriter::new(draft.file());
    csv::headings(&mut text, headings, b',');
    for item in items {
        put(&mut text, item);
        file.write_all(std::mem::take(&mut text).as_bytes())?;
        count += 1;
    }
    file.write_all(text.as_bytes())?;
    file.into_inner()?;
    draft.finish().map(|()| count)
}

/// A lost order as a node would have listed it.
fn page(state: &Inventory, lost: &LostOrder<'_>) -> OrderPage {
    let LostOrder { order, options, paid_at, replaces, .. } = *lost;
    let lines = named(state, &order.lines, options.seats());
    let mut shown = OrderInfo::new(
        id(state, order.at),
        OrderStatus::Confirmed,
        String::new(),
        lines,
        Time(order.created.0),
        order.node.0,
        order.at.index.0,
    );
    shown.erased = state.erased().contains(order.at);
    if !shown.erased {
        (shown.buyer, shown.reference) = (order.buyer.to_string(), options.reference().map(str::to_owned));
        shown.metadata = options.metadata().and_then(|text| parse_metadata(text).ok());
    }
    (shown.payment, shown.replaces) = (payments(state, lost).next().map(|(_, id)| id.to_owned()), replaces.map(|order| id(state, order)));
    shown.channel = match Origin::of(order.node, options) {
        Origin::Import(_) => Some(Channel::Import),
        Origin::BoxOffice => Some(Channel::BoxOffice),
        Origin::Shop | Origin::WaitingLine => None,
    };
    shown.placed_at = options.entered().and_then(|entered| entered.placed_at).map(|at| Time(at.0));
    let (mut page, mut facts) = (OrderPage::default(), OrderFacts::default());
    facts.paid_at = paid_at.map(|at| Time(at.0));
    (page.orders, page.facts) = (vec![shown], vec![facts]);
    page
}

fn refund(state: &Inventory, later: &LaterOrders, lost: &LostOrder<'_>, cancel: &LostCancel) -> Refund {
    let (order, mut refund) = (lost.order.at, Refund::default());
    (refund.order, refund.replaces) = (id(state, order), lost.replaces.map(|kept| id(state, kept)));
    if !state.erased().contains(order) {
        (refund.buyer, refund.reference) = (lost.order.buyer.to_string(), lost.options.reference().map(str::to_owned));
    }
    refund.payments = payments(state, lost).map(|(_, id)| id.to_owned()).collect();
    refund.id = cancel.id.map(|id| id.to_string());
    refund.lines = named(state, &cancel.lines, &cancel.seats);
    (refund.cancelled_at, refund.index) = (Some(Time(cancel.at.stamp.0)), Some(cancel.at.index.0));
    // The restored cluster has the order with which this chain began, and so its goods or its refund.
    let is_undone = lost.replaces.is_some() && !later.ends_confirmed(order);
    refund.in_call_off = cancel.in_call_off && !is_undone;
    if is_undone {
        refund.note = "The restore has kept the order that it replaced: refund here only what the change cost on top.".into();
    } else if cancel.is_partial {
        refund.note = "A part of the order: refund only these units.".into();
    }
    refund
}

fn refused(state: &Inventory, at: EntryAt, record: &RefundDue) -> Refund {
    let mut refund = Refund::default();
    (refund.id, refund.order, refund.index) = (Some(record.id.to_string()), id(state, record.order), Some(at.index.0));
    let named_payments = record.payments.iter().filter(|paid| !state.erased().contains(paid.order));
    refund.payments = named_payments.map(|paid| paid.payment.to_string()).collect();
    refund.lines = named(state, &record.lines, &[]);
    refund.note = "This payment has bought nothing: refund all of it.".into();
    refund
}

fn payments<'a>(state: &Inventory, lost: &LostOrder<'a>) -> impl Iterator<Item = (OrderRef, &'a str)> {
    lost.payments.iter().copied().filter(|(order, _)| !state.erased().contains(*order))
}

/// The changes of kept orders and of the stock, and the payments of lost chains for which their one row has no room.
fn change_rows(state: &Inventory, later: &LaterOrders) -> impl Iterator<Item = Row> {
    let row = |order, change: &'static str, at: Stamp, payment: Option<&str>, line: Option<LineInfo>| {
        let payment = Cell::text(payment.filter(|_| !state.erased().contains(order)).unwrap_or_default().to_owned());
        let line = line.map(|line| [Cell::text(line.sku), Cell::Number(line.quantity.into()), Cell::text(name_list(&line.seats))]);
        let first = [Cell::text(id(state, order)), Cell::text(change), Cell::Time(Time(at.0)), payment];
        first.into_iter().chain(line.unwrap_or([Cell::Empty, Cell::Empty, Cell::Empty])).collect::<Row>()
    };
    let of_kept = later.changes().flat_map(move |(order, at, change)| match change {
        LaterChange::Paid(payment) => vec![row(order, "paid", at, payment, None)],
        LaterChange::Released => vec![row(order, "released", at, None, None)],
        LaterChange::Cancelled => vec![row(order, "cancelled", at, None, None)],
        LaterChange::TakenBack => vec![row(order, "taken-back", at, None, None)],
        LaterChange::Reseated(seats) => {
            let line = |seated: &Seated| OrderLine { sku: seated.sku, units: seated.seats.len().try_into().unwrap_or(u32::MAX) };
            let lines: Vec<OrderLine> = seats.iter().map(line).collect();
            named(state, &lines, seats).into_iter().map(|line| row(order, "reseated", at, None, Some(line))).collect()
        }
        LaterChange::Reduced(lines, seats) => {
            named(state, lines, seats).into_iter().map(|line| row(order, "reduced", at, None, Some(line))).collect()
        }
    });
    let further = later.lost().flat_map(move |lost| {
        let earlier = payments(state, &lost).skip(1);
        earlier.map(|(_, id)| row(lost.order.at, "earlier-payment", lost.order.created, Some(id), None)).collect::<Vec<_>>()
    });
    // The import unblocks its seats by itself.
    let added = later.stock.added.iter().filter(|(sku, _)| state.seating(**sku).is_none_or(|seating| seating.map != **sku));
    let added = added.map(|(sku, sum)| stock_row(state, "units-added", *sku, sum));
    let written_off = later.stock.written_off.iter().map(|(sku, sum)| stock_row(state, "written-off", *sku, sum));
    added.chain(of_kept).chain(further).chain(written_off)
}

fn stock_row(state: &Inventory, change: &'static str, sku: SkuId, sum: &StockSum) -> Row {
    let name = state.sku_or_removed(sku).map_or("?", |sku| sku.name.as_str()).to_owned();
    let seats = state.seating(sku).map_or_default(|seating| seating.names(&sum.seats));
    let (at, units) = (Cell::Time(Time(sum.since.0)), Cell::Number(sum.units));
    vec![Cell::Empty, Cell::text(change), at, Cell::Empty, Cell::text(name), units, Cell::text(name_list(&seats))]
}

fn id(state: &Inventory, order: OrderRef) -> String {
    seal(state.secret(), state.epoch(), order)
}

fn named(state: &Inventory, lines: &[OrderLine], seats: &[Seated]) -> Vec<LineInfo> {
    let named = |line: &OrderLine| {
        let mut shown = LineInfo::new(state.sku_or_removed(line.sku).map_or("?", |sku| sku.name.as_str()), line.units);
        let seated = seats.iter().find(|seated| seated.sku == line.sku);
        if let Some((seated, seating)) = seated.and_then(|seated| Some((seated, state.seating(seated.map)?))) {
            shown.seats = seating.names(&seated.seats);
            (shown.from, shown.to) = seating.ends(seated.journey).map(|(from, to)| (from.to_owned(), to.to_owned())).unzip();
        }
        shown
    };
    lines.iter().map(named).collect()
}
