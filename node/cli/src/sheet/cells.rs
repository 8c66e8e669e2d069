//! Parses single cells. Refuses values that are ambiguous, or that a spreadsheet has corrupted.

use clap::ValueEnum;
use holdfast_api::limits::{MAX_STOCK, MAX_TITLE_CHARS};
use holdfast_inventory::{NameError, check_sku_text};
use thiserror::Error;
use unicode_normalization::UnicodeNormalization;

use super::encoding::is_decoded_twice;
use super::limits::MAX_SHOWN_CHARS;

pub(crate) const UNCALCULATED: &str = "a formula has no result yet: open the workbook in a spreadsheet, and save it";

/// Why a cell is not a name of a SKU.
#[derive(Debug, Error)]
pub(crate) enum SkuError {
    #[error("{} is a number that the spreadsheet has rounded: format the column as text and enter it again", shown(.cell))]
    Rounded { cell: String },
    #[error("{} is garbled by a wrong encoding: enter it again, or try another --encoding", shown(.cell))]
    Garbled { cell: String },
    #[error("{name} is the error of a formula, not a SKU")]
    FormulaText { name: String },
    #[error("the SKU {} {error}", shown(.cell))]
    Invalid { cell: String, error: NameError },
    #[error("the spreadsheet has made the date {} of this SKU: format the column as text and enter it again", shown(.name))]
    Date { name: String },
    #[error("the number {} may not be what the spreadsheet shows: format the column as text and enter it again", shown(.name))]
    Number { name: String },
    #[error("{} is the error of a formula, not a SKU", shown(.name))]
    Formula { name: String },
    #[error("{UNCALCULATED}")]
    Uncalculated,
}

/// Why a cell is not a number of units.
#[derive(Debug, PartialEq, Eq, Error)]
pub(crate) enum QuantityError {
    #[error("{} looks like a change: write the total, with the units that are sold already", shown(.cell))]
    Change { cell: String },
    #[error("{} may be rounded: write all its digits", shown(.cell))]
    Rounded { cell: String },
    #[error("{} is not a whole number of units", shown(.cell))]
    NotWhole { cell: String },
    #[error("{number} is {before}{after} or {small}: write it without the {mark}, or add --decimal-mark")]
    Ambiguous { number: String, before: String, after: String, small: String, mark: &'static str },
    #[error("{} is more than a SKU can have: {MAX_STOCK}", shown(.cell))]
    TooLarge { cell: String },
}

/// What separates the whole part of a number from its fraction. The other sign then separates thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum DecimalMark {
    Point,
    Comma,
}

impl DecimalMark {
    /// Infers the decimal mark of a column that a program has formatted with three decimals throughout. That needs one number in which the
    /// mark cannot separate thousands, such as `0.000` or `1500.000`. `None` for any other column, which may be typed by hand.
    pub(crate) fn of_column<'a>(cells: impl Iterator<Item = &'a str> + Clone) -> Option<Self> {
        let numbers = cells.map(|cell| unguarded(cell).trim_start_matches('-')).filter(|cell| is_number(cell));
        [Self::Point, Self::Comma].into_iter().find(|mark| {
            let mut wholes =
                numbers.clone().map(|number| number.split_once(mark.sign()).filter(|(_, rest)| rest.len() == 3).map(|parts| parts.0));
            wholes.clone().all(|whole| whole.is_some()) && wholes.any(|whole| whole.is_some_and(|whole| !may_be_thousands(whole)))
        })
    }

    fn sign(self) -> &'static str {
        if self == Self::Point { "." } else { "," }
    }
}

/// The error values of spreadsheet formulas in English, German, French and Spanish.
pub(crate) const FORMULA_ERRORS: [&str; 16] = [
    "#N/A",
    "#REF!",
    "#VALUE!",
    "#NAME?",
    "#DIV/0!",
    "#ERROR!",
    "#NUM!",
    "#SPILL!",
    "#NV",
    "#BEZUG!",
    "#WERT!",
    "#VALEUR!",
    "#NOM?",
    "#N/D",
    "#¡REF!",
    "#¡VALOR!",
];

/// Validates and normalizes a cell as a SKU name. Digits stay text, so `00123` keeps its zeros.
pub(crate) fn name(cell: &str) -> Result<String, SkuError> {
    let name: String = unguarded(cell).nfc().map(|c| if c == '\u{a0}' { ' ' } else { c }).collect();
    if is_rounded(&name) {
        return Err(SkuError::Rounded { cell: cell.to_owned() });
    }
    if name.contains(char::REPLACEMENT_CHARACTER) || is_decoded_twice(&name) {
        return Err(SkuError::Garbled { cell: cell.to_owned() });
    }
    if FORMULA_ERRORS.contains(&name.as_str()) {
        return Err(SkuError::FormulaText { name });
    }
    check_sku_text(&name).map_err(|error| SkuError::Invalid { cell: cell.to_owned(), error })?;
    Ok(name)
}

/// A title on one line, cut to the length that the cluster accepts.
pub(crate) fn title(cell: &str) -> Option<String> {
    let words: Vec<&str> = unguarded(cell).split(|c: char| c.is_whitespace() || c.is_control()).filter(|word| !word.is_empty()).collect();
    (!words.is_empty()).then(|| words.join(" ").nfc().take(MAX_TITLE_CHARS).collect())
}

/// Parses a whole number in any locale's notation. Refuses an ambiguous one such as `1.200`, unless `decimal_mark` is given.
pub(crate) fn units(cell: &str, decimal_mark: Option<DecimalMark>) -> Result<i64, QuantityError> {
    let text = unguarded(cell);
    if text.starts_with('+') {
        return Err(QuantityError::Change { cell: cell.to_owned() });
    }
    if is_rounded(text) {
        return Err(QuantityError::Rounded { cell: cell.to_owned() });
    }
    let (sign, number) = text.strip_prefix(['-', '−']).map_or((1, text), |rest| (-1, rest));
    let not_whole = || QuantityError::NotWhole { cell: cell.to_owned() };
    let whole = match number.rfind(['.', ',']).map(|at| (&number[..at], &number[at..=at], &number[at + 1..])) {
        Some((before, mark, _)) if before.contains(mark) => number,
        Some((before, mark, _)) if may_be_thousands(before) && decimal_mark.is_some_and(|decimal| decimal.sign() != mark) => number,
        Some((before, mark, after)) if may_be_thousands(before) && is_digits(after) && after.len() == 3 && decimal_mark.is_none() => {
            let small = number.trim_end_matches('0').trim_end_matches(mark);
            let mark = if mark == "." { "point" } else { "comma" };
            return Err(QuantityError::Ambiguous {
                number: number.to_owned(),
                before: before.to_owned(),
                after: after.to_owned(),
                small: small.to_owned(),
                mark,
            });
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
    units.map(|units| sign * units).ok_or_else(|| QuantityError::TooLarge { cell: cell.to_owned() })
}

/// Normalizes a status or boolean to lower case, with `1` and `0` for yes and no. Handles forms such as `1.0` and `WAHR`.
pub(crate) fn flag(cell: &str) -> String {
    let word: String = unguarded(cell).nfkc().flat_map(char::to_lowercase).collect();
    let word =
        word.split_once(['.', ',']).filter(|(_, rest)| rest.bytes().all(|digit| digit == b'0')).map_or(word.as_str(), |parts| parts.0);
    match word {
        "y" | "yes" | "true" | "wahr" | "vrai" | "vero" | "verdadero" | "verdadeiro" | "waar" => "1",
        "n" | "no" | "false" | "falsch" | "faux" | "falso" | "onwaar" => "0",
        word => word,
    }
    .to_owned()
}

/// Formats text from the file for a message: truncates it, quotes it, and escapes control characters.
pub(crate) fn shown(text: &str) -> String {
    let start: String = text.chars().take(MAX_SHOWN_CHARS).collect();
    format!("{start:?}{}", if start.len() < text.len() { "…" } else { "" })
}

/// Like [`shown`], for several texts.
pub(crate) fn shown_list(texts: &[String], between: &str) -> String {
    shown(&texts[..texts.len().min(MAX_SHOWN_CHARS + 1)].join(between))
}

/// Whether the text is a number in some notation, whole or not.
pub(crate) fn is_number(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit()) && text.chars().all(|c| c.is_ascii_digit() || c.is_whitespace() || ".,'’-".contains(c))
}

/// Whether these digits could be followed by a separator of thousands.
fn may_be_thousands(digits: &str) -> bool {
    is_digits(digits) && digits.len() <= 3 && !digits.starts_with('0')
}

pub(crate) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Removes the escaping in `'-5`, `'00123` or `="00123"`, with which exports make a spreadsheet treat a value as text.
pub(crate) fn unguarded(cell: &str) -> &str {
    let after_apostrophe = cell.strip_prefix('\'').filter(|rest| rest.starts_with(['=', '+', '-', '@']) || is_digits(rest));
    after_apostrophe.or_else(|| cell.strip_prefix("=\"")?.strip_suffix('"')).unwrap_or(cell)
}

/// Whether the text is in scientific notation such as `4.01E+12`, as when a spreadsheet has rounded a barcode.
pub(crate) fn is_rounded(name: &str) -> bool {
    let parts = name.split_once("E+").or_else(|| name.split_once("e+"));
    parts.is_some_and(|(digits, exponent)| digits.splitn(2, ['.', ',']).all(is_digits) && is_digits(exponent))
}

/// Whether the text is a whole number with separators of thousands, as when a spreadsheet has formatted an id.
pub(crate) fn has_thousands(text: &str) -> bool {
    let mut groups = text.split(|c: char| matches!(c, ',' | '.' | '\'') || c.is_whitespace());
    groups.next().is_some_and(|first| is_digits(first) && first.len() <= 3 && first != text)
        && groups.all(|group| is_digits(group) && group.len() == 3)
}
