//! Refuses a row whose cells may have slipped into the wrong columns, for example because of an unquoted comma.

use super::header::Header;
use super::plan::{Action, Entry};
use crate::sheet::Row;
use crate::sheet::cells;
use crate::sheet::limits::MAX_COLUMNS;

/// Checks that a row's cells line up with the headings. If not, the error is the entry that reports the row as wrong. A row that passes may
/// come with a remark for the user.
pub(super) fn check(row: &Row<'_>, header: &Header) -> Result<Option<String>, Box<Entry>> {
    let wrong =
        |reason: String, spoils_other_rows| Box::new(Entry { spoils_other_rows, ..Entry::new(row.line).with(Action::Wrong, reason) });
    if header.is_rearranged_in(row) {
        return Err(wrong("a second header with other columns: make each table a file of its own".into(), true));
    }
    let read = [header.sku, header.stock].into_iter().chain(header.title);
    let remark =
        row.check_quotes(read, |line, separator| is_row(line, separator, header)).map_err(|error| wrong(error.to_string(), true))?;
    shifted(row, header).map_or_else(|| Ok(remark.or_else(|| split_units(row, header))), |reason| Err(wrong(reason, false)))
}

/// A remark if a thousands separator may have split the units into two cells, as in `tee,1,200`.
fn split_units(row: &Row<'_>, header: &Header) -> Option<String> {
    let (units, next) = (row.cell(header.stock), row.cell(header.stock + 1));
    // Line 0 means that the list has no header.
    let follows = header.separator == Some(b',') && (header.title == Some(header.stock + 1) || header.line == 0);
    (follows && cells::is_number(units) && next.len() == 3 && cells::is_digits(next))
        .then(|| format!("if you mean {units},{next} units, leave out the comma"))
}

/// Whether a line of text could be a row by itself: it has a cell for each heading, and a number in the units column.
fn is_row(line: &str, separator: char, header: &Header) -> bool {
    let cells: Vec<&str> = line.split(separator).take(MAX_COLUMNS).collect();
    let Some(surplus) = cells.len().checked_sub(header.width) else { return false };
    // Separators inside earlier cells move the units `surplus` cells to the right, so try both positions. A number after a space does not
    // count: it is probably part of a text such as `38, 39, 40`.
    [header.stock, header.stock + surplus].iter().any(|at| !cells[*at].starts_with(' ') && cells::is_number(cells[*at].trim_matches('"')))
}

fn shifted(row: &Row<'_>, header: &Header) -> Option<String> {
    let Some(written) = row.written else {
        return row.is_too_wide.then(|| format!("more than {MAX_COLUMNS} columns"));
    };
    let separator = char::from(written.separator);
    let surplus = row.cells.get(header.headings.len()..).unwrap_or_default();
    let next_has_no_heading = header.headings.get(header.stock + 1).is_some_and(String::is_empty);
    // An unquoted `1,200` becomes two cells, and pushes the row's last cell beyond the headings. So if three digits follow the units, even
    // an empty surplus cell is an error.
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
    // People omit a row's last cells, but programs do not. So a short last row of an export means a truncated file.
    (header.source.is_shop() && !written.text.ends_with('\n')).then(|| "the file ends in the middle of this row: export it again".into())
}
