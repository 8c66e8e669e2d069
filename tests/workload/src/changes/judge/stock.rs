//! The stock is exact. It changes only by a true compare-and-set, by a write-off or by house seats, and each of them happens once.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{ChangeEvent, FeedChange, LineInfo, OrderInfo, OrderStatus};

use super::{Call, Life, Story};

/// The units of a SKU. Those of a sale include the orders of its goods.
#[derive(Clone, Copy, Debug, Default)]
struct Units {
    stock: u64,
    held: u64,
    confirmed: u64,
}

/// What the feed tells of the stocks.
#[derive(Default)]
pub(super) struct Counts<'a> {
    /// The units of each SKU, with the index from which on it had them.
    units: BTreeMap<&'a str, Vec<(u64, Units)>>,
    /// The references of the stocks that were set.
    set: BTreeSet<&'a str>,
}

/// One unit that is written off or a house seat that is sold: the index, the id of the order that returned it, its SKU and its seat.
type Moved<'a> = (u64, Option<&'a str>, &'a str, Option<&'a str>);

pub(super) fn replay<'a>(story: &Story<'a>, feed: &'a [ChangeEvent], stocks: &BTreeMap<&'a str, u64>) -> Result<Counts<'a>> {
    let units = stocks.iter().map(|(sku, &stock)| (*sku, vec![(0, Units { stock, ..Units::default() })])).collect();
    let (mut counts, mut orders, mut moved) = (Counts { units, ..Counts::default() }, BTreeMap::new(), Vec::new());
    // For each pending exchange, its paid order as it was when the hold began.
    let mut awaited = BTreeMap::<&String, &OrderInfo>::new();
    for event in feed {
        let before = event.change.order().and_then(|order| orders.insert(&order.id, order));
        if let Some(order) = event.change.order().filter(|order| order.pending_exchange && before.is_none()) {
            awaited.extend(order.replaces.as_ref().and_then(|old| orders.get(old)).map(|old| (&order.id, *old)));
        }
        for (sku, history) in &mut counts.units {
            let mut now = history[history.len() - 1].1;
            match (&event.change, event.change.order()) {
                (FeedChange::StockAdjusted { sku: adjusted, delta, stock, reference, blocked, unblocked, .. }, _) if adjusted == sku => {
                    let (reference, seats) = (reference.as_deref(), blocked.iter().chain(unblocked).map(|seat| Some(&**seat)));
                    let is_it = |call: &Call| call.sku() == Some(sku) && call.body["if_stock"] == now.stock && call.body["stock"] == *stock;
                    ensure!(now.stock.checked_add_signed(*delta) == Some(*stock), "I39: {now:?} do not add up to {event:?}");
                    if !story.calls(reference).any(is_it) {
                        let units = seats.chain(std::iter::repeat(None)).take(delta.unsigned_abs().max(1).try_into()?);
                        ensure!((*delta < 0) == reference.is_some(), "I39: {now:?} are adjusted, and no call asked for it: {event:?}");
                        moved.extend(units.map(|seat| (event.index, reference, *sku, seat)));
                    } else if !counts.set.insert(reference.unwrap_or_default()) {
                        bail!("I39: a stock is set twice by one key: {event:?}");
                    }
                    now.stock = *stock;
                }
                (_, Some(order)) => {
                    let of = |order: Option<&OrderInfo>, status: OrderStatus| {
                        let old = order.and_then(|order| awaited.get(&order.id)).filter(|_| status == OrderStatus::Held);
                        order.filter(|order| order.status == status).map_or(0, |order| taken(order, old.copied(), sku))
                    };
                    now.held = now.held + of(Some(order), OrderStatus::Held) - of(before, OrderStatus::Held);
                    now.confirmed = now.confirmed + of(Some(order), OrderStatus::Confirmed) - of(before, OrderStatus::Confirmed);
                }
                _ => continue,
            }
            ensure!(now.held + now.confirmed <= now.stock, "I2: {sku} has {now:?} after {event:?}");
            history.push((event.index, now));
        }
    }
    let due = due(story, stocks)?;
    let (mut surplus, missing) = (less(moved.clone(), &due), less(due, &moved));
    surplus.retain(|unit| !is_house_seat_back(story, unit));
    ensure!(
        surplus.is_empty() && missing.is_empty(),
        "I39: of write-offs and house seats the feed lacks {missing:?}, and adds {surplus:?}"
    );
    Ok(counts)
}

/// A pending exchange cannot name `restock`, so its confirm blocks the house seats that the buyer gives up.
fn is_house_seat_back(story: &Story<'_>, (index, old, _, seat): &Moved<'_>) -> bool {
    let mut chain =
        std::iter::successors(old.and_then(|id| story.lives.get(id)), |life| story.lives.get(life.first().replaces.as_deref()?));
    let took_it = |life: &Life<'_>| {
        let has_seat = life.first().lines.iter().flat_map(|line| &line.seats).any(|own| Some(own.as_str()) == *seat);
        has_seat && story.calls(life.first().reference.as_deref()).any(|call| call.body["house"] == true)
    };
    story.pending().any(|life| life.decided_at() == *index && life.first().replaces.as_deref() == *old) && chain.any(took_it)
}

/// The write-offs and house seats that the calls asked for.
fn due<'a>(story: &Story<'a>, stocks: &BTreeMap<&'a str, u64>) -> Result<Vec<Moved<'a>>> {
    // Each unit with the SKU whose stock it changes. For a seat that is the one with the plan.
    let each = |lines: &'a [LineInfo]| {
        let of_line = |line: &'a LineInfo| {
            let sku = stocks.keys().copied().find(|sku| !line.seats.is_empty() && line.sku.starts_with(sku)).unwrap_or(&line.sku);
            (0..line.quantity as usize).map(move |unit| (sku, line.seats.get(unit).map(String::as_str)))
        };
        lines.iter().flat_map(of_line).collect::<Vec<_>>()
    };
    let mut due = Vec::new();
    let mut add =
        |index, id, units: Vec<(&'a str, Option<&'a str>)>| due.extend(units.into_iter().map(|(sku, seat)| (index, id, sku, seat)));
    for (id, life) in &story.lives {
        let (order, index) = (life.first(), life.accepted_at());
        let old = order.replaces.as_deref().map(|old| story.life(old)).transpose()?.map(Life::last);
        let (had, has) = (old.map_or(Vec::new(), |old| each(&old.lines)), each(&order.lines));
        if story.calls(order.reference.as_deref()).any(|call| call.body["house"] == true) {
            add(index, None, less(has.clone(), &had));
        }
        if story.calls(order.reference.as_deref()).any(Call::writes_off) {
            let given_up = less(had, &has);
            ensure!(!given_up.is_empty(), "I39: a replacement without restock gives nothing up: {order:?}");
            add(index, order.replaces.as_deref(), given_up);
        }
        if story.calls(Some(id)).any(Call::writes_off) {
            // A release has no `restock`.
            let is_paid_at = |index| life.events.iter().any(|(at, order)| *at <= index && order.status == OrderStatus::Confirmed);
            for (index, lines) in life.returns.iter().filter(|(index, _)| is_paid_at(*index)) {
                add(*index, Some(id), each(lines));
            }
        }
    }
    Ok(due)
}

/// The answer to a read of a SKU, or to a call that sets its stock.
pub(super) fn check_call(counts: &Counts<'_>, call: &Call) -> Result<()> {
    // A node that is behind may not have the SKU yet.
    if call.body.is_null() && call.problem() == Some("unknown-sku") {
        return Ok(());
    }
    let history = call.sku().and_then(|sku| counts.units.get(sku)).context("a SKU without a stock")?;
    let index = call.answer["index"].as_u64().context("an answer without an index")?;
    let Units { stock, held, confirmed } = history[history.partition_point(|(from, _)| *from <= index) - 1].1;
    let Call { body, answer, .. } = call;
    let is_true = match (call.problem(), body["reference"].as_str()) {
        (None, None) => answer["stock"] == stock && answer["held"] == held && answer["confirmed"] == confirmed,
        (None, Some(key)) => counts.set.contains(key) || body["stock"] == body["if_stock"],
        (Some("stock-stale"), _) => body["if_stock"] != stock,
        (Some("adjustment-refused"), _) => body["stock"].as_u64() < Some(held + confirmed),
        _ => false,
    };
    ensure!(is_true, "I39: an answer is not true of a stock of {stock}, with {held} held and {confirmed} confirmed");
    Ok(())
}

/// The units of `sku` that an order takes. A pending exchange takes only the units and seats that its `old` order lacks.
fn taken(order: &OrderInfo, old: Option<&OrderInfo>, sku: &str) -> u64 {
    let [new, old] = [Some(order), old].map(|order| {
        let lines = order.into_iter().flat_map(|order| &order.lines).filter(|line| line.sku.starts_with(sku));
        (lines.clone().map(|line| u64::from(line.quantity)).sum::<u64>(), lines.flat_map(|line| &line.seats).collect::<BTreeSet<_>>())
    });
    new.0.saturating_sub(old.0).max(new.1.difference(&old.1).count() as u64)
}

/// What is left of `all` when each of `taken` is removed once.
fn less<T: PartialEq>(mut all: Vec<T>, taken: &[T]) -> Vec<T> {
    for one in taken {
        if let Some(at) = all.iter().position(|it| it == one) {
            all.swap_remove(at);
        }
    }
    all
}
