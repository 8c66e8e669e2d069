//! Combines the rows with the same order id into one order. If one row is wrong, the whole order is left out. Importing only the good rows
//! would lose the rest for good, because a later run never changes an order that is already imported.

use holdfast_api::LineInfo;
use holdfast_api::limits::{MAX_LINES, MAX_QUANTITY};
use holdfast_inventory::check_visible;

use super::choices::SameSku;
use super::columns::{Header, Hints, Part};
use super::entry::{Action, Earlier, Entry};
use super::row::{Content, Kind, OrderRow};
use super::signs::Role;
use crate::sheet::cells::has_thousands;

/// Prefix of the placeholder name for an erased buyer. The order keeps its units and seats, and counts towards no real buyer's limit.
pub(super) const ERASED: &str = "erased-";
/// Prefix of the name that `--guests` gives a buyer.
pub(super) const GUEST: &str = "guest-";

/// A line number and an error message.
type Fault = (u64, String);

/// Builds the entry of one order from its rows, which must not be empty.
pub(super) fn entry(id: String, rows: Vec<OrderRow>, header: &Header, hints: &Hints) -> Entry {
    let line = rows[0].line;
    let mut entry = Entry { line, id, other_id: rows[0].other_id.clone(), ..Entry::default() };
    // The payment finds an order that is no longer paid, if it was imported under another id.
    let payment = rows.iter().find_map(|row| row.payment.clone()).filter(|_| !header.is_own);
    match fill(&mut entry, rows, header, hints) {
        Ok(()) if entry.action == Action::Unpaid => Entry { payment, ..entry },
        Ok(()) => entry,
        Err((at, fault)) => {
            let note = if at == line { fault } else { format!("line {at}: {fault}") };
            Entry { line, id: entry.id, other_id: entry.other_id, action: Action::Wrong, payment, note, ..Entry::default() }
        }
    }
}

fn fill(entry: &mut Entry, mut rows: Vec<OrderRow>, header: &Header, hints: &Hints) -> Result<(), Fault> {
    let returns: Vec<OrderRow> = rows.extract_if(.., |row| row.kind == Kind::Return).collect();
    let [has_items, has_removed, has_outside] =
        [Kind::Item, Kind::Removed, Kind::Outside].map(|kind| rows.iter().any(|row| row.kind == kind));
    if let Some(row) = returns.first().filter(|_| !has_items) {
        return Err((row.line, "the row returns units of another order: give it the id of that order".into()));
    }
    if has_outside && !has_items {
        entry.action = Action::Outside;
        return Ok(());
    }
    confine_marks(&mut rows, header, hints)?;
    if !is_paid(entry, &rows, header)? {
        let is_by_option = rows.iter().any(|row| row.is_marked() && row.status == Ok(Some(true)));
        entry.settle(Action::Unpaid, if is_by_option { "--unpaid-if leaves it out" } else { "" });
        return Ok(());
    }
    let notes = [(has_removed, "its rows with 0 units are left out"), (has_outside, "--sale or --where leaves out some of its rows")];
    notes.into_iter().filter(|(applies, _)| *applies).for_each(|(_, note)| entry.add_note(note));
    join(entry, rows, header, hints)?;
    for OrderRow { line, content, .. } in returns {
        content.and_then(|content| content.item.map_or(Ok(()), |item| subtract(entry, &item))).map_err(|fault| (line, fault))?;
        entry.add_note("its rows with negative units are subtracted");
    }
    if entry.lines.is_empty() {
        entry.action = Action::Unpaid;
        entry.earlier.clear();
        return if has_items || has_removed { Ok(()) } else { Err((entry.line, "the order has no SKU".into())) };
    }
    if has_thousands(&entry.buyer) || entry.payment.as_deref().is_some_and(has_thousands) {
        entry.add_note("its buyer or payment has separators of thousands, which stay part of the id: format the column as text");
    }
    name_buyer(entry, header, hints).map_err(|fault| (entry.line, fault))
}

/// Keeps a row that `--unpaid-if` leaves out from taking the other rows of its order with it, which may have no status of their own.
///
/// A mark that only the first row has may be one of the whole order, as Shopify's `Cancelled at` is. It then stays that.
fn confine_marks(rows: &mut [OrderRow], header: &Header, hints: &Hints) -> Result<(), Fault> {
    let [first, rest @ ..] = &*rows else { return Ok(()) };
    let is_lone = |number: &usize| first.unpaid[*number] == Some(true) && rest.iter().all(|row| row.unpaid[*number].is_none());
    let lone: Vec<usize> = (0..first.unpaid.len()).filter(is_lone).collect();
    if !lone.is_empty() {
        let is_of_item = first.status == Ok(Some(true)) && lone.iter().all(|number| header.signs.is_of_item(*number));
        let may_be_paid =
            |row: &OrderRow| row.is_paid == Ok(Some(true)) && !hints.one_unit_per_row || row.is_paid == Ok(None) && is_of_item;
        if rest.iter().any(|row| row.kind == Kind::Item && may_be_paid(row)) {
            return Err((first.line, "--unpaid-if marks only its first row: mark its other rows too, or write \"no\" there".into()));
        }
    } else if rows.iter().any(OrderRow::is_marked)
        && let Some(status) = rows.iter().map(|row| row.status.clone()).find(|status| *status != Ok(None))
        && rows.iter().all(|row| row.status == Ok(None) || row.status == status)
    {
        rows.iter_mut().filter(|row| row.is_paid == Ok(None)).for_each(|row| row.is_paid.clone_from(&status));
    }
    Ok(())
}

fn is_paid(entry: &mut Entry, rows: &[OrderRow], header: &Header) -> Result<bool, Fault> {
    if rows.iter().any(|row| row.kind == Kind::Details && row.is_marked()) {
        return Ok(false);
    }
    // Some shops write the status only in the first row of an order, which may be outside the sale.
    let is_inherited = rows.iter().any(|row| row.kind == Kind::Item && row.is_paid == Ok(None));
    let rows = rows.iter().filter(|row| is_inherited || row.kind != Kind::Outside);
    let statuses: Vec<Option<bool>> = rows.map(|row| row.is_paid.clone().map_err(|fault| (row.line, fault))).collect::<Result<_, _>>()?;
    match [Some(true), Some(false), None].map(|status| statuses.contains(&status)) {
        [false, true, _] => return Ok(false),
        [false, false, _] => return Err((entry.line, "the order has no status".into())),
        [true, true, true] => return Err((entry.line, "some of its rows are paid and some are not, so each needs a status".into())),
        // Tell the user that unpaid rows are left out. In Holdfast's own export such rows are just returned units, and need no note.
        [true, true, false] if !header.is_own => entry.add_note("its rows that are not paid are left out"),
        [true, ..] => {}
    }
    Ok(true)
}

/// An item of a paid row.
struct Taken {
    line: u64,
    item: LineInfo,
    role: Role,
    cancelled: u32,
    /// Whether another row has repeated it.
    is_paired: bool,
}

/// Fills `entry` from its paid rows.
fn join(entry: &mut Entry, rows: Vec<OrderRow>, header: &Header, hints: &Hints) -> Result<(), Fault> {
    let (mut buyer, mut replaces, mut digests, mut taken) = (None, None, Vec::new(), Vec::new());
    let (left_out, paid): (Vec<_>, Vec<_>) = rows.into_iter().partition(|row| row.is_paid == Ok(Some(false)));
    for OrderRow { line, content, digest, role, .. } in paid {
        let at = |fault: String| (line, fault);
        let Content { buyer: its_buyer, reference, payment, replaces: its_old, placed_at, metadata, item, cancelled, note } =
            content.map_err(at)?;
        agree("buyer", &mut buyer, its_buyer).map_err(at)?;
        // Without a reference column, the order's id serves as its reference. Take it from the first row, because later rows may spell the
        // same id differently.
        let is_repeated_id = header.column(Part::Reference).is_none() && entry.reference.is_some();
        agree("reference", &mut entry.reference, reference.filter(|_| !is_repeated_id)).map_err(at)?;
        agree("payment", &mut entry.payment, payment).map_err(at)?;
        agree("metadata", &mut entry.metadata, metadata).map_err(at)?;
        agree("replaced order", &mut replaces, its_old).map_err(at)?;
        entry.placed_at = entry.placed_at.into_iter().chain(placed_at).min();
        note.inspect(|note| entry.add_note(note));
        let Some(item) = item else { continue };
        let own = Taken { line, item, role, cancelled, is_paired: false };
        if is_second_of_pair(&mut taken, &own, hints).map_err(at)? {
            entry.add_note("two of its rows have the same SKU and units, which count once");
            continue;
        }
        if !hints.one_unit_per_row && hints.choices.same_sku.is_none() && digests.contains(&digest) {
            return Err(at("the row repeats an earlier one: delete it, or add --same-sku add or --same-sku once".into()));
        }
        digests.push(digest);
        add(entry, own.item.clone(), hints).map_err(at)?;
        taken.push(own);
    }
    for Taken { line, mut item, cancelled, .. } in taken.into_iter().filter(|taken| taken.cancelled > 0) {
        if cancelled < item.quantity && !item.seats.is_empty() {
            return Err((line, "only some of its seats are cancelled: leave just the others in the row, with 0 to subtract".into()));
        }
        item.quantity = cancelled;
        subtract(entry, &item).map_err(|fault| (line, fault))?;
        entry.add_note("its cancelled units are subtracted");
    }
    // The only row with the buyer or the payment may be that of a cancelled item.
    for content in left_out.into_iter().filter(OrderRow::is_marked).filter_map(|row| row.content.ok()) {
        (buyer, entry.placed_at) = (buyer.or(content.buyer), entry.placed_at.or(content.placed_at));
        (entry.payment, entry.reference) = (entry.payment.take().or(content.payment), entry.reference.take().or(content.reference));
        entry.metadata = entry.metadata.take().or(content.metadata);
    }
    entry.earlier.extend(replaces.map(|id| Earlier { id, payment: None }));
    entry.buyer = buyer.unwrap_or_default();
    Ok(())
}

/// Whether `own` only repeats one of the `earlier` rows. Some shops write one row for a product, and another for its variant. Either may
/// have the cancelled units.
fn is_second_of_pair(earlier: &mut [Taken], own: &Taken, hints: &Hints) -> Result<bool, String> {
    match (hints.choices.same_sku, earlier.iter_mut().find(|earlier| !earlier.is_paired && earlier.item == own.item)) {
        (Some(SameSku::Once), Some(first)) => {
            (first.is_paired, first.cancelled) = (true, first.cancelled.max(own.cancelled));
            Ok(true)
        }
        (None, Some(first)) if first.role != own.role && !hints.one_unit_per_row => {
            Err("an earlier row has the same SKU and units, and may be its parent: add --same-sku once or --same-sku add".into())
        }
        _ => Ok(false),
    }
}

fn subtract(entry: &mut Entry, back: &LineInfo) -> Result<(), String> {
    let line = entry.lines.iter_mut().find(|line| line.sku == back.sku && line.quantity >= back.quantity);
    let line = line.ok_or("the row returns more units than the paid rows of its order have")?;
    let has_seats = !line.seats.is_empty();
    line.quantity -= back.quantity;
    line.seats.retain(|seat| !back.seats.contains(seat));
    if has_seats && line.quantity > 0 && line.seats.len() != line.quantity as usize {
        return Err("the row must name the seats of its order that it returns".into());
    }
    entry.lines.retain(|line| line.quantity > 0);
    Ok(())
}

fn name_buyer(entry: &mut Entry, header: &Header, hints: &Hints) -> Result<(), String> {
    match entry.buyer.as_str() {
        "" if header.is_own => entry.buyer = format!("{ERASED}{}", entry.id),
        "" if hints.choices.guests => entry.buyer = format!("{GUEST}{}", entry.id.replace(' ', "-").escape_default()),
        "" => return Err("the order has no buyer: --guests names one after the order".into()),
        buyer if !header.is_own && buyer.contains('@') && buyer.contains(|c: char| c.is_ascii_uppercase()) => {
            entry.add_note("its buyer has capitals, and a limit counts each spelling by itself: see --lowercase-buyers");
        }
        _ => {}
    }
    check_visible(&entry.buyer).map_err(|error| format!("the name of its buyer {error}"))
}

/// Stores one row's value `new` in `known`, for a field that an order has only once, such as the buyer. Fails if an earlier row of the
/// order had a different value.
fn agree<T: PartialEq>(what: &str, known: &mut Option<T>, new: Option<T>) -> Result<(), String> {
    match (&*known, new) {
        (Some(known), Some(new)) if *known != new => return Err(format!("an earlier row with this id has another {what}")),
        (None, new) => *known = new,
        _ => {}
    }
    Ok(())
}

fn add(entry: &mut Entry, item: LineInfo, hints: &Hints) -> Result<(), String> {
    let Some(line) = entry.lines.iter_mut().find(|line| line.sku == item.sku) else {
        entry.lines.push(item);
        let too_many = || format!("an order can have {MAX_LINES} SKUs: give the other rows another id");
        return (entry.lines.len() <= MAX_LINES).then_some(()).ok_or_else(too_many);
    };
    if (&line.from, &line.to, line.seats.is_empty()) != (&item.from, &item.to, item.seats.is_empty()) {
        return Err("an earlier row has this SKU with another journey, or only one of them has seats".into());
    }
    let may_be_repeat = item.seats.is_empty() && !hints.one_unit_per_row;
    line.quantity += item.quantity;
    line.seats.extend(item.seats);
    if line.quantity > MAX_QUANTITY {
        return Err(format!("an order can have {MAX_QUANTITY} units of a SKU: give the other rows another id"));
    }
    if may_be_repeat {
        entry.add_note("several of its rows have one SKU, and their units are added up");
    }
    Ok(())
}
