//! Finds cells that `ranges` can parse, but whose author may have meant something else. Taken literally, they would sell seats that do not
//! exist.
//!
//! A check refuses the cell if the other meaning is more likely. If both are plausible, it adds a note.

use thiserror::Error;

use super::ranges::{self, numbered};
use crate::sheet::cells::{is_digits, shown};
use crate::sheet::sums;

/// Words and signs, in lower case, that people write between the ends of a range or between two names.
const LINKS: &str =
    "to thru through till until bis a à au al até hasta do tm t/m tot til до по 至 到 and und et y e en x , ; & + ~ ～ 〜 …";

/// A cell that probably does not mean what it would be parsed as.
#[derive(Debug, Error)]
pub(super) enum DoubtError {
    #[error("{} may have a number with a separator: write 1040 for 1,040, or a range such as 1..12", shown(.cell))]
    Separator { cell: String },
    #[error("{} in {} may be no seat: write a range as 1..12, or this seat as {word}..{word}", shown(.word), shown(.cell))]
    Remark { word: String, cell: String },
    #[error("{} is a sum, not a row: delete the line", shown(.name))]
    Sum { name: String },
    #[error("{} may be one row or many: {}", shown(.name), ranges::ROWS_RULE)]
    SeveralRows { name: String },
    #[error("{} is a range of zones: give each zone lines of its own", shown(.name))]
    SeveralZones { name: String },
    #[error("{} has decimals: write {number}", shown(.name))]
    Decimals { name: String, number: String },
    #[error("{} is no name: format the column as text and enter it again", shown(.name))]
    NoName { name: String },
}

fn is_link(text: &str) -> bool {
    let text = text.to_lowercase();
    LINKS.split(' ').any(|link| link == text)
}

fn has_digit(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit())
}

/// Checks a cell with a list of seats for text that would be misread as seat names: a word such as the `a` ("to") in `1 a 12`, or a number
/// with a separator such as `1,040`. Fails if a misreading is likely, and returns a note if it is only possible.
pub(super) fn seats(cell: &str) -> Result<Option<String>, DoubtError> {
    let (text, mut note) = (ranges::with_hyphens(cell), None);
    let (has_numbers, has_capitals) = (has_digit(&text), text.contains(char::is_uppercase));
    for part in text.split('|') {
        let words: Vec<&str> = ranges::words(part).filter(|word| !ranges::is_parity(word)).collect();
        if words.windows(2).any(|pair| is_one_number(pair[0], pair[1], words.len() == 2)) {
            return Err(DoubtError::Separator { cell: cell.to_owned() });
        }
        for (at, word) in words.iter().enumerate().filter(|(_, word)| !word.contains('-')) {
            let letters = word.trim_matches(|c: char| c.is_ascii_digit());
            let is_remark = if has_digit(word) {
                // A range word between two numbers, as in `1to4`.
                !word.starts_with(letters) && !word.ends_with(letters) && letters.len() > 1 && is_link(letters)
            } else {
                let is_between = at > 0 && at + 1 < words.len() && is_link(word) && (has_numbers || word.len() > 1);
                is_between || ((has_numbers || has_capitals) && !word.contains(char::is_uppercase))
            };
            if is_remark {
                return Err(DoubtError::Remark { word: (*word).to_owned(), cell: cell.to_owned() });
            }
            if has_numbers && !has_digit(word) {
                note = Some(format!("{} is read as the name of a seat", shown(word)));
            }
        }
    }
    Ok(note)
}

/// Whether two words are really one number that was split at its comma, as in `1,040` or `12,00`. `99,100` and `1-8,101-108` are lists.
fn is_one_number(left: &str, right: &str, are_alone: bool) -> bool {
    let (high, low) = (left.rsplit('-').next().unwrap_or(left), right.split('-').next().unwrap_or(right));
    if !is_digits(high) || !is_digits(low) || high.len() > 2 {
        return false;
    }
    let is_whole_cell = are_alone && low == right;
    match low.len() {
        3 => low.starts_with('0') || (is_whole_cell && (left == "1-1" || (left == high && !["98", "99"].contains(&high)))),
        _ => is_whole_cell && left == high && low.bytes().all(|digit| digit == b'0'),
    }
}

/// Checks that a row's name is neither a label such as `Total` nor a range such as `A bis F`.
pub(super) fn row(name: &str) -> Result<Option<String>, DoubtError> {
    if sums::is_label(name) {
        return Err(DoubtError::Sum { name: name.to_owned() });
    }
    check_number(name)?;
    let is_doubled = |end: &str| matches!(end.as_bytes(), [one, other] if one == other && one.is_ascii_alphabetic());
    match two_names(name) {
        Some((first, link, last)) if is_link(link) || (is_doubled(first) && is_doubled(last)) => {
            Err(DoubtError::SeveralRows { name: name.to_owned() })
        }
        found => Ok((found.is_some() || name.split(' ').any(sums::is_label)).then(|| format!("{} is read as one row", shown(name)))),
    }
}

/// Checks the name of a zone, which is never a range.
pub(super) fn zone(name: &str) -> Result<Option<String>, DoubtError> {
    check_number(name)?;
    match two_names(name) {
        Some((_, ".." | "…", _)) => Err(DoubtError::SeveralZones { name: name.to_owned() }),
        found => Ok(found.map(|_| format!("{} is read as one zone", shown(name)))),
    }
}

/// Strips `.0` or `.00` from a whole number. `None` for any other text.
pub(super) fn whole_number(text: &str) -> Option<&str> {
    text.strip_suffix(".0").or(text.strip_suffix(".00")).filter(|number| is_digits(number))
}

/// Refuses names that are export artefacts, such as `12.0`, `1E+5` or `NaN`.
fn check_number(name: &str) -> Result<(), DoubtError> {
    match whole_number(name) {
        Some(number) => Err(DoubtError::Decimals { name: name.to_owned(), number: number.to_owned() }),
        None if ["NaN", "nan", "inf", "n/a", "N/A", "NULL"].contains(&name) || (name.contains("E+") && name.parse::<f64>().is_ok()) => {
            Err(DoubtError::NoName { name: name.to_owned() })
        }
        None => Ok(()),
    }
}

/// Finds two similar names at the end of a text, and the separator between them: `Row A to F` gives `("A", "to", "F")`.
fn two_names(text: &str) -> Option<(&str, &str, &str)> {
    let (before, last) = last_word(text);
    let is_letters = |word: &str| (1..=2).contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_uppercase());
    let is_alike = |first: &str| {
        (is_letters(first) && is_letters(last)) || numbered(first).zip(numbered(last)).is_some_and(|(one, other)| one.0 == other.0)
    };
    let by_word = before.trim_end().rsplit_once(' ').filter(|(_, word)| is_link(word));
    let by_sign = before.split_at(before.trim_end_matches(|c: char| !c.is_ascii_alphanumeric()).len());
    by_word.into_iter().chain([by_sign]).map(|(start, link)| (last_word(start).1, link.trim(), last)).find(|(first, ..)| is_alike(first))
}

fn last_word(text: &str) -> (&str, &str) {
    text.split_at(text.trim_end_matches(|c: char| c.is_ascii_alphanumeric()).len())
}
