//! Reads the payments and refunds of a period from history, oldest first. No index has the payments by their time, so a page reads events.

use std::io;
use std::sync::Arc;

use holdfast_api::{EventId, ExportPage, PaymentExportQuery, Time};
use holdfast_inventory::{EventKind, LogIndex, OrderOptions, OrderRef, Stamp};
use holdfast_node_export::Cell;
use holdfast_node_export::payments::{Payment, payment_row, refund_rows};
use holdfast_storage::{LogPosition, StoredRefund};

use crate::app::{App, MissingHistory};
use crate::feed::after;
use crate::gate::Caller;
use crate::limits::PAYMENTS_PAGE;
use crate::orders::order_json::method_to_api;
use crate::orders::{behind, blocking, refunds};
use crate::port::Port;
use crate::reply::{Reply, problem};
use crate::request::paging::bad_cursor;

type Row = Vec<Cell<'static>>;

/// The rows of one page, and the page without its text. It is linearizable.
pub(super) async fn page<P: Port>(caller: &Caller<P>, query: &PaymentExportQuery) -> Result<(Vec<Row>, ExportPage), Reply> {
    caller.admit_list()?;
    let cursor = query.cursor.as_deref().map(str::parse::<EventId>).transpose().map_err(|_| bad_cursor())?;
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    // Without the codec of ids, `read` could show no order.
    caller.id_codec()?;
    let last = caller.port.inventory().last_index();
    if !caller.port.await_applied(last).await {
        return Err(behind());
    }
    let (since, until) = (Stamp(query.since.map_or(0, |since| since.0)), Stamp(query.until.map_or(u64::MAX, |until| until.0)));
    let (app, end, lacks) = (Arc::clone(caller), LogIndex(last.0 + 1), MissingHistory::of(caller));
    let from = if let Some(cursor) = cursor {
        (LogIndex(cursor.index), cursor.position)
    } else {
        let log = caller.port.orders().clone();
        let before = blocking(move || log.last_entry_before(since, end)).await?;
        (LogIndex(before.map_or(0, |entry| entry.index.0 + 1)), 0)
    };

    let mut page = ExportPage::default();
    let (rows, next) = match lacks.missing.iter().find(|range| range.meets(from, after(from))) {
        Some(range) if lacks.lost().contains(range) => {
            page.gaps.push(lacks.name(range));
            (Vec::new(), Some(range.end()))
        }
        Some(_) => return Err(behind()),
        None => {
            // A read of events stops at a gap as it does at the end of history.
            let gap = lacks.missing.iter().map(|range| range.from).find(|start| *start > from);
            blocking(move || read(&app, (from, end), gap, (since, until))).await?
        }
    };
    page.next = next.map(|(index, position)| EventId { index: index.0, position }.to_string());
    page.history_begin = caller.history_begin().filter(|begin| caller.is_dropped(from.0) && since.0 < begin.at.0);
    Ok((rows, page))
}

/// The rows of some events from `from` on, and where to go on. `gap` is the start of the next missing range.
fn read<P: Port>(
    app: &App<P>,
    (from, end): (LogPosition, LogIndex),
    gap: Option<LogPosition>,
    (since, until): (Stamp, Stamp),
) -> io::Result<(Vec<Row>, Option<LogPosition>)> {
    let ((most, bytes), mut rows, mut next) = (PAYMENTS_PAGE, Vec::new(), gap);
    for (index, stamp, event) in app.port.orders().events(from, bytes)? {
        if index >= end || stamp >= until {
            return Ok((rows, None));
        }
        if rows.len() >= most {
            break;
        }
        let log_position = (index, event.position);
        next = Some(after(log_position));
        match event.kind {
            EventKind::Annotated { order, options } | EventKind::Amended { order, options, .. } if stamp >= since => {
                rows.extend(kept(app, stamp, order, &options)?.map(payment_row));
            }
            EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund) if stamp >= since => {
                rows.extend(refunds::read(app, StoredRefund { log_position, stamp, refund })?.iter().flat_map(refund_rows));
            }
            _ => {}
        }
    }
    Ok((rows, next))
}

/// The payment that an order has got with these options. An import's was made in another shop.
fn kept<P: Port>(app: &App<P>, stamp: Stamp, order: OrderRef, added: &OrderOptions) -> io::Result<Option<Payment>> {
    if added.is_import() || added.paid().is_none() && added.payment().is_none() {
        return Ok(None);
    }
    let stored = app.port.orders().order(order)?;
    let options = stored.as_ref().map_or(added, |stored| &stored.options);
    // If the id and the amount came apart, the amount's event has the row.
    if added.paid().is_none() && options.paid().is_some() {
        return Ok(None);
    }
    Ok(Some(Payment {
        at: Time(stamp.0),
        amount: added.paid().map(|paid| paid.amount),
        id: options.payment().map(str::to_owned),
        order: app.id_codec().map_or_default(|id_codec| id_codec.order_id(order)),
        buyer: stored.as_ref().map(|stored| stored.order.buyer.to_string()),
        reference: options.reference().map(str::to_owned),
        paid_with: options.paid_with().map(method_to_api),
    }))
}
