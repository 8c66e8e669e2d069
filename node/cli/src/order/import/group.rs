//! Combines the rows with the same order id into one order. If one row is wrong, the whole order is left out. Importing only the good rows
//! would lose the rest for good, because a later run skips ids that are already imported.

use holdfast_api::LineInfo;
use holdfast_api::limits::{MAX_LINES, MAX_QUANTITY};

use super::columns::{Header, Hints, Part};
use super::entry::{Action, Earlier, Entry};
use super::row::{Content, OrderRow};

/// Prefix of the placeholder name for an erased buyer. The order keeps its units and seats, and counts towards no real buyer's limit.
const ERASED: &str = "erased-";

/// A line number and an error message.
type Fault = (u64, String);

/// Builds the entry of one order from its rows, which must not be empty.
pub(super) fn entry(id: String, rows: Vec<OrderRow>, header: &Header, hints: &Hints) -> Entry {
    let line = rows[0].line;
    let mut entry = Entry { line, id, ..Entry::default() };
    match fill(&mut entry, rows, header, hints) {
        Ok(()) => entry,
        Err((at, fault)) => {
            let note = if at == line { fault } else { format!("line {at}: {fault}") };
            Entry { line, id: entry.id, action: Action::Wrong, note, ..Entry::default() }
        }
    }
}

fn fill(entry: &mut Entry, rows: Vec<OrderRow>, header: &Header, hints: &Hints) -> Result<(), Fault> {
    let statuses = rows.iter().map(|row| row.is_paid.clone().map_err(|fault| (row.line, fault)));
    let statuses: Vec<Option<bool>> = statuses.collect::<Result<_, _>>()?;
    // Some shops write the status only in the first row of an order.
    match [Some(true), Some(false), None].map(|status| statuses.contains(&status)) {
        [false, true, _] => {
            entry.action = Action::Unpaid;
            return Ok(());
        }
        [false, false, _] => return Err((entry.line, "the order has no status".into())),
        [true, true, true] => return Err((entry.line, "some of its rows are paid and some are not, so each needs a status".into())),
        // Tell the user that unpaid rows are left out. In Holdfast's own export such rows are just returned units, and need no note.
        [true, true, false] if !header.is_own => entry.add_note("its rows that are not paid are left out"),
        [true, ..] => {}
    }
    let (mut buyer, mut replaces, mut digests) = (None, None, Vec::new());
    for OrderRow { line, content, digest, .. } in rows.into_iter().filter(|row| row.is_paid != Ok(Some(false))) {
        let at = |fault: String| (line, fault);
        let Content { buyer: its_buyer, reference, payment, replaces: its_old, placed_at, metadata, item, note } = content.map_err(at)?;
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
        if !hints.one_unit_per_row && digests.contains(&digest) {
            return Err(at("the row repeats an earlier one: delete it, or add up their units".into()));
        }
        digests.push(digest);
        add(entry, item, hints).map_err(at)?;
    }
    if entry.lines.is_empty() {
        return Err((entry.line, "the order has no SKU".into()));
    }
    entry.earlier.extend(replaces.map(|id| Earlier { id, payment: None }));
    entry.buyer = match buyer {
        Some(buyer) => buyer,
        None if header.is_own => format!("{ERASED}{}", entry.id),
        None => return Err((entry.line, "the order has no buyer: write any id, such as guest-1".into())),
    };
    Ok(())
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
