//! Writes rows of CSV in which no cell is a formula.
//!
//! Buyers choose some of the texts, and a spreadsheet runs a cell that begins like a formula. Quotation marks do not prevent that: to a reader
//! that splits at semicolons, `"x","a;=1+1;"` has the cell `=1+1`. So an apostrophe goes wherever some reader may see such a cell begin.

use crate::Cell;

/// Without it Excel does not read a file as UTF-8.
pub const BYTE_ORDER_MARK: char = '\u{feff}';

/// What a reader may take for the end of a cell, besides a space.
const SEPARATORS: [char; 6] = [',', ';', '\t', '|', '\n', '\r'];
/// What begins a formula. In East Asian locales the wide forms do too.
const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// Appends the first row.
pub fn headings(out: &mut String, headings: &[impl AsRef<str>], separator: u8) {
    row(out, &headings.iter().map(|heading| Cell::text(heading.as_ref())).collect::<Vec<_>>(), separator);
}

/// Appends a row with every cell in quotation marks.
pub fn row(out: &mut String, cells: &[Cell<'_>], separator: u8) {
    for (column, cell) in cells.iter().enumerate() {
        out.push('"');
        match cell {
            Cell::Text(text) if is_plain(text) => out.push_str(text),
            Cell::Text(text) => out.push_str(&guarded(text).replace('"', "\"\"")),
            Cell::Number(number) => out.push_str(&number.to_string()),
            Cell::Time(time) => out.push_str(std::str::from_utf8(&time.to_ascii()).unwrap_or_default()),
            Cell::Empty => {}
        }
        out.push('"');
        out.push(if column + 1 == cells.len() { '\n' } else { separator.into() });
    }
}

/// Whether a text is one word that needs neither a guard nor escapes, like nearly every id, status and buyer.
fn is_plain(text: &str) -> bool {
    !text.starts_with(FORMULA_SIGNS) && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.' | b'@'))
}

/// The text with an apostrophe at each start of a cell that could be a formula.
pub fn guarded(text: &str) -> String {
    let mut guarded = String::with_capacity(text.len());
    let mut previous = None;
    for (at, c) in text.char_indices() {
        if is_formula(previous, &text[at..]) {
            guarded.push('\'');
        }
        guarded.push(c);
        previous = Some(c);
    }
    guarded
}

/// Undoes [`guarded`]. A text loses an apostrophe of its own that is just where one would have been added.
pub fn unguarded(cell: &str) -> String {
    let mut text = cell.to_owned();
    for (at, _) in cell.rmatch_indices('\'') {
        if is_formula(cell[..at].chars().next_back(), &text[at + 1..]) {
            text.remove(at);
        }
    }
    text
}

/// Whether some reader may see a formula begin with `rest`, which follows the character `previous`.
fn is_formula(previous: Option<char>, rest: &str) -> bool {
    match previous {
        None => rest.starts_with(['\t', '\r']) || after_sign(rest).is_some(),
        Some(previous) if SEPARATORS.contains(&previous) => after_sign(rest).is_some(),
        // A sign between spaces, as in `Tee - M`, would be a cell by itself. That is no formula.
        Some(' ') => !rest.starts_with(' ') && after_sign(rest).is_some_and(|rest| !rest.is_empty() && !rest.starts_with(' ')),
        Some(_) => false,
    }
}

/// What follows the sign, if the text begins like a formula. A reader may drop blanks and quotation marks before it.
fn after_sign(text: &str) -> Option<&str> {
    text.trim_start_matches(|c: char| c.is_whitespace() || c == '"').strip_prefix(FORMULA_SIGNS)
}
