//! Reads single cells. What a spreadsheet has damaged, or what has two meanings, is refused.

use holdfast_api::limits::{MAX_STOCK, MAX_TITLE_CHARS};
use holdfast_inventory::check_sku_text;
use unicode_normalization::UnicodeNormalization;

use super::limits::MAX_SHOWN_CHARS;

/// The name of a SKU, as the cluster keeps it. It stays text: `00123` keeps its zeros.
pub(super) fn name(cell: &str) -> Result<String, String> {
    let name: String = unguarded(cell).nfc().map(|c| if c == '\u{a0}' { ' ' } else { c }).collect();
    if is_rounded(&name) {
        return Err(format!("{} is a number that the spreadsheet has rounded: format the column as text and enter it again", shown(cell)));
    }
    if ["#N/A", "#REF!", "#VALUE!", "#NAME?", "#DIV/0!", "#ERROR!"].contains(&name.as_str()) {
        return Err(format!("{name} is the error of a formula, not a SKU"));
    }
    check_sku_text(&name).map_err(|error| format!("the SKU {} {error}", shown(cell)))?;
    Ok(name)
}

/// A title on one line, cut to the length that the cluster accepts.
pub(super) fn title(cell: &str) -> Option<String> {
    let words: Vec<&str> = unguarded(cell).split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()).collect();
    (!words.is_empty()).then(|| words.join(" ").nfc().take(MAX_TITLE_CHARS).collect())
}

/// A whole number in any country's notation, unless two countries would read it differently.
pub(super) fn units(cell: &str) -> Result<i64, String> {
    let text = unguarded(cell);
    if text.starts_with('+') {
        return Err(format!("{} looks like a change: write the total, with the units that are sold already", shown(cell)));
    }
    let (sign, number) = text.strip_prefix(['-', '−']).map_or((1, text), |rest| (-1, rest));
    let not_whole = || format!("{} is not a whole number of units", shown(cell));
    let whole = match number.rfind(['.', ',']).map(|at| (&number[..at], &number[at..=at], &number[at + 1..])) {
        Some((before, mark, _)) if before.contains(mark) => number,
        Some((before, mark, after)) if is_digits(before) && before.len() <= 3 && is_digits(after) && after.len() == 3 => {
            let small = number.trim_end_matches('0').trim_end_matches(mark);
            let mark = if mark == "." { "point" } else { "comma" };
            return Err(format!("{number} is {before}{after} or {small}: write it without the {mark}"));
        }
        Some((before, _, after)) if after.bytes().all(|digit| digit == b'0') => before,
        Some(_) => return Err(not_whole()),
        None => number,
    };
    let groups: Vec<&str> = whole.split(|c: char| c.is_whitespace() || ".,'’".contains(c)).collect();
    if !groups.iter().all(|group| is_digits(group)) || groups.iter().skip(1).any(|group| group.len() != 3) {
        return Err(not_whole());
    }
    let units = groups.concat().parse::<i64>().ok().filter(|units| units.unsigned_abs() <= MAX_STOCK);
    units.map(|units| sign * units).ok_or_else(|| format!("{} is more than a SKU can have: {MAX_STOCK}", shown(cell)))
}

/// Text of the file for a message: short, in quotes, and harmless to a terminal.
pub(super) fn shown(text: &str) -> String {
    let start: String = text.chars().take(MAX_SHOWN_CHARS).collect();
    format!("{start:?}{}", if start.len() < text.len() { "…" } else { "" })
}

/// Like [`shown`], for several texts.
pub(super) fn shown_list(texts: &[String], between: &str) -> String {
    shown(&texts[..texts.len().min(MAX_SHOWN_CHARS + 1)].join(between))
}

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Exports write `'-5`, `'00123` or `="00123"`, so that a spreadsheet sees neither a formula nor a number.
fn unguarded(cell: &str) -> &str {
    let after_apostrophe = cell.strip_prefix('\'').filter(|rest| rest.starts_with(['=', '+', '-', '@']) || is_digits(rest));
    after_apostrophe.or_else(|| cell.strip_prefix("=\"")?.strip_suffix('"')).unwrap_or(cell)
}

/// Whether it is like `4.01E+12`, which is all that a spreadsheet leaves of a barcode.
fn is_rounded(name: &str) -> bool {
    let parts = name.split_once("E+").or_else(|| name.split_once("e+"));
    parts.is_some_and(|(digits, exponent)| digits.splitn(2, ['.', ',']).all(is_digits) && is_digits(exponent))
}
