//! Refuses a row whose cells may not be under their headings.

use super::cells;
use super::file::{Row, Written};
use super::header::Header;
use super::limits::MAX_COLUMNS;
use super::plan::{Action, Entry};

/// The entry of a row that cannot be trusted.
pub(super) fn fault(row: &Row<'_>, header: &Header) -> Option<Entry> {
    let wrong = |reason: String| Entry::new(row.line).with(Action::Wrong, reason);
    match spoils_other_rows(row, header) {
        Some(reason) => Some(Entry { spoils_other_rows: true, ..wrong(reason) }),
        None => shifted(row, header).map(wrong),
    }
}

fn spoils_other_rows(row: &Row<'_>, header: &Header) -> Option<String> {
    if header.is_rearranged_in(row) {
        return Some("a second header with other columns: make each table a file of its own".into());
    }
    let written = row.written?;
    let text = written.text.trim_end_matches('\n');
    let last = row.line + text.matches('\n').count() as u64;
    let is_open = written.ends_in_quote || (last > row.line && (text.matches('"').count() % 2 == 1 || has_swallowed_rows(written, header)));
    let consequence =
        if last > row.line { format!(", so the lines up to {last} are read as one") } else { "; is the file cut off?".into() };
    is_open.then(|| format!("a quotation mark is not closed{consequence}"))
}

/// Two ditto marks or inch marks in different lines make a valid quotation. It shows in that its lines are rows by themselves.
fn has_swallowed_rows(written: Written<'_>, header: &Header) -> bool {
    let is_row = |line: &str| {
        let cells: Vec<&str> = line.split(char::from(written.separator)).take(MAX_COLUMNS).collect();
        let Some(surplus) = cells.len().checked_sub(header.width) else { return false };
        // Quoted cells before the units may contain the separator. Prose has a space after it: `38, 39, 40`.
        [header.stock, header.stock + surplus]
            .iter()
            .any(|at| !cells[*at].starts_with(' ') && cells::is_number(cells[*at].trim_matches('"')))
    };
    let mut lines = written.text.lines();
    lines.next().is_some_and(is_row) && lines.any(is_row)
}

fn shifted(row: &Row<'_>, header: &Header) -> Option<String> {
    let Some(written) = row.written else {
        return row.is_too_wide.then(|| format!("more than {MAX_COLUMNS} columns"));
    };
    let separator = char::from(written.separator);
    let surplus = row.cells.get(header.headings.len()..).unwrap_or_default();
    let next_has_no_heading = header.headings.get(header.stock + 1).is_some_and(String::is_empty);
    // `1,200` without quotes is two cells, and what it pushes beyond the last column may be empty.
    let next = row.cell(header.stock + 1);
    let may_be_split = next.len() == 3 && cells::is_digits(next);
    if row.is_too_wide
        || (may_be_split && next_has_no_heading && separator == ',')
        || surplus.iter().any(|cell| may_be_split || !cell.is_empty())
    {
        return Some(format!("more cells than headings: put a cell that contains {separator:?} in quotation marks"));
    }
    if row.cells.len() >= header.width {
        return None;
    }
    if written.text.contains(&format!("{separator}\"{separator}\"{separator}")) {
        return Some("two quotation marks join their cells: write the values in place of ditto marks".into());
    }
    // People leave out the last cells of a row, but a program does not.
    (header.source.is_shop() && !written.text.ends_with('\n')).then(|| "the file ends in the middle of this row: export it again".into())
}
