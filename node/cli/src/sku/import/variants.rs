//! Finds rows that stand for several variants, as exports of unsupported shops may have. Such a row either lists the variants' SKUs, or is
//! their parent product with the sum of their units.

use std::collections::HashMap;

use super::plan::{Action, Entry};

const LIST: &str = "this may be a list of variants: give each a row with its own units";
const PARENT: &str = "this may be the total of its variants: delete the row, or its units are on sale twice";

/// Adds a note to each row that seems to stand for several variants, judging by SKU names or by titles. With `is_strict`, a row that the
/// SKU names give away is also marked `is_doubtful`, so that it is refused unless its SKU already exists.
pub(super) fn find(entries: &mut [Entry], is_strict: bool) {
    let counted = || entries.iter().enumerate().filter(|(_, entry)| entry.action == Action::New);
    let positions: HashMap<&str, usize> = counted().map(|(at, entry)| (entry.sku.as_str(), at)).collect();
    // Maps the index of a possible parent row, such as `tee`, to the count and total units of its variants, such as `tee-s` and `tee-m`.
    let mut variants = HashMap::<usize, (u64, u64)>::new();
    for (_, entry) in counted() {
        for parent in entry.sku.match_indices(['-', '_', '/', '.', ' ']).filter_map(|(end, _)| positions.get(&entry.sku[..end])) {
            let (count, units) = variants.entry(*parent).or_default();
            (*count, *units) = (*count + 1, *units + entry.stock.unwrap_or(0));
        }
    }
    let doubt = |(at, entry): (usize, &Entry)| match variants.get(&at) {
        Some((2.., units @ 1..)) if entry.stock == Some(*units) => Some((at, PARENT, is_strict)),
        _ if is_list(&entry.sku) => Some((at, LIST, is_strict)),
        _ => leads_its_variants(entry, &entries[at + 1..]).then_some((at, PARENT, false)),
    };
    for (at, note, is_doubtful) in counted().filter_map(doubt).collect::<Vec<_>>() {
        entries[at].add_note(note);
        entries[at].is_doubtful = is_doubtful;
    }
}

/// Whether a name is a list of SKUs, such as `TEE-S,TEE-M`. `Frankfurt, Main` and `42,5` are not.
fn is_list(sku: &str) -> bool {
    let is_code = |part: &str| {
        part.contains(char::is_alphabetic) && part.contains(|c: char| c.is_ascii_digit() || "-_".contains(c)) && !part.contains(' ')
    };
    sku.contains([',', ';', '|']) && sku.split([',', ';', '|']).map(str::trim).all(is_code)
}

/// Whether the following rows' titles start with this row's title, and their units add up to its units.
fn leads_its_variants(entry: &Entry, rest: &[Entry]) -> bool {
    let Some(title) = entry.title.as_deref() else { return false };
    let continues = |next: &&Entry| next.title.as_deref().is_some_and(|its| its.len() > title.len() && its.starts_with(title));
    let (count, units) =
        rest.iter().take_while(continues).fold((0, 0), |(count, units), next| (count + 1, units + next.stock.unwrap_or(0)));
    count > 1 && units > 0 && entry.stock == Some(units)
}
