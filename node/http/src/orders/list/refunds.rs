//! `GET /v1/skus/{sku}/refunds`: every cancel of paid units of a sale, with the payments of its chain of orders.
//!
//! The list is linearizable, and is computed only from the state and history. So every node returns the same list, however the orders were
//! cancelled.

use std::cmp::Reverse;
use std::io;
use std::iter::successors;
use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{Halt, HaltKind, OrderSearch, ProblemType, Refund, RefundPage, RefundQuery, RefundRecord, Time};
use holdfast_inventory::history::Ending;
use holdfast_inventory::{Inventory, MAX_PATH, OrderLine, RefundDue, Seated, SkuId, Status};
use holdfast_node_export::refunds::is_of_earlier_call_off;
use holdfast_storage::{OrderChange, OrderEvent};
use http::StatusCode;

use super::{Row, current_page, query};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::{MAX_REFUND_LINKS, MAX_REFUND_ORDERS};
use crate::orders::chain::Side;
use crate::orders::order_json::{NO_OPTIONS, lines_to_api};
use crate::orders::refunds::{Reading, add_money};
use crate::orders::{facts, find};
use crate::port::Port;
use crate::reply::{Reply, json_answer, problem};
use crate::request::params::{PathParam, QueryOf};
use crate::skus::{command, upwards};

/// A row, with its record.
type Cancel = (Refund, Option<Arc<RefundDue>>);

/// Lists the refunds of a sale.
pub(crate) async fn list<P: Port>(caller: Caller<P>, name: PathParam, query: QueryOf<RefundQuery>) -> Response {
    let outcome = async { page(&caller, (name.text()?, "path"), query.get()?.cursor).await }.await;
    caller.respond(outcome.map(|page| json_answer(StatusCode::OK, &page)))
}

/// The refunds of one page of orders. `pointer` locates the SKU's name in the request.
pub(crate) async fn page<P: Port>(caller: &Caller<P>, (name, pointer): (&str, &str), cursor: Option<String>) -> Result<RefundPage, Reply> {
    caller.admit_list()?;
    // A call-off keeps its list after its sale is retired or removed.
    let sku = command::known(caller, name, pointer).await.or_else(|refusal| {
        let is_gone = refusal.kind == ProblemType::UnknownSku;
        caller.port.inventory().once_called_off(name).filter(|_| is_gone).ok_or(refusal)
    })?;
    let mut asked = OrderSearch::default();
    (asked.cursor, asked.limit) = (cursor, Some(MAX_REFUND_ORDERS));
    let mut query = query(caller, &asked).await?;
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    // Count the sale's held and sold units before reading its orders. If the response says that none are left, as at the end of a call-off,
    // its list is then certain to include every cancel.
    let mut page = progress(&caller.port.inventory(), sku);
    query.skus = super::with_goods(caller, sku);
    query.skus.extend(removed_under(&caller.port.inventory(), sku));
    query.skus.sort_unstable();
    let present = query.skus.clone();
    query.skus.extend(caller.port.inventory().moved_from(sku));
    query.skus.sort_unstable();
    query.skus.dedup();
    let (listed, _) = current_page(caller, None, (query, None), None, None).await?;
    // The statuses came from the state, so wait until the order log has the matching events.
    if !caller.port.await_applied(listed.index).await {
        return Err(find::behind());
    }

    let mut rows: Vec<_> =
        listed.orders.into_iter().map(|row| (row, true)).chain(listed.unknown.into_iter().map(|row| (row, false))).collect();
    rows.sort_unstable_by_key(|(row, _)| Reverse(row.order.at));
    let app = Arc::clone(caller);
    let read = move || {
        let with_cancels = |(row, is_known)| cancels(&app, &row, is_known, sku, &present).map(|cancels| (row, cancels));
        rows.into_iter().map(with_cancels).collect::<io::Result<Vec<_>>>()
    };
    let (mut next, mut links) = (listed.next, 0);
    for (row, cancels) in find::blocking(read).await?.into_iter().filter(|(_, cancels)| !cancels.is_empty()) {
        let earlier = Side::back_from(caller, row.options.replaces()).await?;
        let order = of_order(caller, &row, &earlier)?;
        // A payment that came after a cancel has a record of its own, maybe under another order of the chain.
        let has_unpaid = cancels.iter().any(|(_, record)| record.as_deref().is_some_and(RefundDue::awaits_payment));
        let books = if has_unpaid { Some(Reading::of(caller, row.order.at).await?.books) } else { None };
        for (cancel, record) in cancels {
            let mut refund = complete(cancel, &order, page.call_off.as_ref());
            if let Some(record) = record {
                refund.id = Some(books.as_ref().map_or(record.id, |books| books.paying(record.id)).to_string());
                add_sums(&mut refund, &record);
            }
            page.refunds.push(refund);
        }
        links += earlier.orders.len();
        if links >= MAX_REFUND_LINKS {
            next = Some(row.order.at);
            break;
        }
    }
    let id_codec = caller.id_codec()?;
    (page.next, page.gaps) = (next.map(|before| id_codec.order_id(before)), listed.gaps);
    page.history_begin = caller.history_begin().filter(|_| next.is_none());
    Ok(page)
}

/// The SKUs that were removed from a sale. Goods can be removed after a call-off, and their refunds must still be listed.
fn removed_under(inventory: &Inventory, sale: SkuId) -> Vec<SkuId> {
    let above = |sku: &SkuId| inventory.sku_or_removed(*sku)?.settings.options.sale();
    let is_removed = |sku: &SkuId| inventory.sku_or_removed(*sku).is_some_and(|sku| sku.removed && !sku.retired);
    let is_under = |sku: &SkuId| successors(above(sku), above).take(MAX_PATH).any(|it| it == sale);
    (0..inventory.sku_numbers()).map(SkuId).filter(is_removed).filter(is_under).collect()
}

/// Builds a page without refunds, which shows the sale's call-off, if any, and how many units are still held or sold.
fn progress(inventory: &Inventory, sku: SkuId) -> RefundPage {
    let mut page = RefundPage::default();
    let call_offs = upwards(inventory, sku).filter(|sku| sku.is_called_off()).filter_map(|sku| Some((sku, sku.halt?.began())));
    page.call_off = call_offs
        .min_by_key(|(_, began)| began.index)
        .map(|(sku, began)| Halt::new(HaltKind::CalledOff, sku.name.as_str().to_owned(), Time(began.stamp.0), began.index.0));
    page.units_left = inventory.call_off_units(sku).left;
    page
}

/// Builds one refund for each full or partial cancel of the order in `row` that returned units of `sale`, newest first. `skus` are those
/// in it now. `is_known` is false if lost history may hide a cancel. The order is then listed as cancelled, without a time,
/// unless it was released or replaced.
fn cancels<P: Port>(app: &App<P>, row: &Row, is_known: bool, sale: SkuId, skus: &[SkuId]) -> io::Result<Vec<Cancel>> {
    if row.sufficient.is_some() {
        return Ok(Vec::new());
    }
    let (events, records) = app.port.orders().order_history(row.order.at)?.map_or_default(|it| (it.events, it.refunds));
    let mut found = Vec::new();
    let mut add = |lines: &[OrderLine], seats: &[Seated], event: Option<&OrderEvent>| {
        let (inventory, index) = (app.port.inventory(), event.map(|event| event.log_position.0));
        let was_in_sale = |goods| inventory.path_at(goods, row.order.at.index).any(|sku| sku == sale);
        let is_listed = lines.iter().any(|line| skus.binary_search(&line.sku).is_ok() || was_in_sale(line.sku));
        let in_call_off = index.is_some_and(|index| lines.iter().any(|line| inventory.is_in_call_off(sale, line.sku, index)));
        let is_of_part = !in_call_off && index.is_some_and(|index| facts::is_in_call_off(&inventory, lines, index));
        drop(inventory);
        if is_listed {
            let mut refund = of_cancel(app, lines, seats, event);
            refund.in_call_off = in_call_off;
            let record = event.and_then(|event| records.iter().find(|stored| stored.log_position > event.log_position));
            let record = record.filter(|stored| Some(stored.log_position.0) == index).map(|stored| Arc::clone(&stored.refund));
            if is_of_part {
                refund.note = "Due by another call-off, whose list has it too: refund it once.".into();
            }
            found.push((refund, record));
        }
    };
    let (mut is_held, mut end) = (false, None);
    for event in events.iter().filter(|event| event.log_position.0 <= row.index) {
        match event.change {
            OrderChange::Status(Status::Cancelled) => end = Some(event),
            OrderChange::Status(status) => is_held = matches!(status, Status::Held { .. }),
            OrderChange::Reduced if !is_held => add(&event.lines, &event.seats, Some(event)),
            OrderChange::Reduced | OrderChange::Amended => {}
        }
    }
    // Ask the cancel and not the order: a later take-back leaves the refund due.
    let is_due = match Ending::of(row.status, end.map_or(&NO_OPTIONS, |event| &event.options)) {
        Some(Ending::Cancelled) => true,
        Some(Ending::Replaced(_) | Ending::TakenBack | Ending::Released | Ending::ReplacedUnpaid(_)) => false,
        Some(Ending::Expired) | None => !is_known,
    };
    // The order or the state may know of a replacement whose events are lost.
    let is_replaced = row.options.replaced_by().is_some() || app.port.inventory().is_replaced(row.order.at);
    if is_due && !is_replaced {
        add(&row.order.lines, row.options.seats(), end);
    }
    found.reverse();
    Ok(found)
}

fn of_cancel<P: Port>(app: &App<P>, lines: &[OrderLine], seats: &[Seated], event: Option<&OrderEvent>) -> Refund {
    let (mut refund, retired) = (Refund::default(), find::retired_skus(&app.port.inventory(), lines));
    let names = app.names.covering(lines, seats, || app.port.inventory());
    refund.lines = lines_to_api(lines, seats, &names);
    refund.retired = retired.into_iter().map(|sku| names.name(sku).to_owned()).collect();
    (refund.cancelled_at, refund.index) = event.map(|event| (Time(event.stamp.0), event.log_position.0.0)).unzip();
    refund.partial = event.is_some_and(|event| event.change == OrderChange::Reduced);
    refund
}

/// The fields that all refunds of one order have in common.
fn of_order<P: Port>(app: &App<P>, row: &Row, earlier: &Side) -> Result<Refund, Reply> {
    let (id_codec, mut refund) = (app.id_codec()?, Refund::default());
    refund.order = id_codec.order_id(row.order.at);
    refund.buyer = row.order.buyer.to_string();
    refund.reference = row.options.reference().map(str::to_owned);
    refund.replaces = row.options.replaces().map(|order| id_codec.order_id(order));
    // Collect the payments of the orders that this order replaced, newest first. Stop at a released order: it was replaced while it was
    // only held, so neither it nor its predecessors were paid.
    let paid = earlier.orders.iter().take_while(|found| found.status != Status::Released).map(|found| (&*found.order, found.options()));
    let chain: Vec<_> = [(&row.order, &row.options)].into_iter().chain(paid).collect();
    for (order, options) in &chain {
        let payment = options.payment().filter(|payment| !refund.payments.iter().any(|known| known == payment));
        refund.payments.extend(payment.map(str::to_owned));
        refund.unread.extend(order.is_erased().then(|| id_codec.order_id(order.at)));
    }
    let beyond = chain.get(earlier.orders.len()).and_then(|(_, oldest)| oldest.replaces());
    refund.unread.extend(beyond.map(|order| id_codec.order_id(order)));
    Ok(refund)
}

/// Adds the amount of its record to a row, and takes away the payments whose money has left.
fn add_sums(refund: &mut Refund, record: &RefundDue) {
    let mut shown = RefundRecord::default();
    add_money(&mut shown, record);
    (refund.amount, refund.settled) = (shown.amount, shown.settled);
    refund.payments.retain(|payment| !shown.settled && shown.settled_parts.iter().all(|part| part.payment.as_ref() != Some(payment)));
    if shown.settled {
        refund.note = "The money had left already: refund nothing.".into();
    }
}

fn complete(cancel: Refund, order: &Refund, call_off: Option<&Halt>) -> Refund {
    let mut refund = order.clone();
    (refund.lines, refund.retired, refund.partial) = (cancel.lines, cancel.retired, cancel.partial);
    (refund.cancelled_at, refund.index) = (cancel.cancelled_at, cancel.index);
    refund.in_call_off = cancel.in_call_off;
    let payments = match &refund.unread[..] {
        [] => refund.payments.is_empty().then(|| "Holdfast has no payment for it.".to_owned()),
        unread => Some(format!("Erased or no longer kept: look for the payment of {} in your shop.", unread.join(" and "))),
    };
    let lost = refund.index.is_none().then_some("History is lost: check in your shop whether it was paid, cancelled and refunded.");
    let notes = [
        is_of_earlier_call_off(&refund, call_off).then_some("Due since an earlier call-off: refund it only if you have not yet."),
        Some(&*cancel.note).filter(|note| !note.is_empty()),
        lost,
        payments.as_deref(),
        refund.partial.then_some("A part of the order: refund only these units."),
    ];
    refund.note = notes.into_iter().flatten().collect::<Vec<_>>().join(" ");
    refund
}
