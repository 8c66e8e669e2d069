//! Parses cells with lists and ranges of seats or rows. Refuses ambiguous cells, and ranges that a spreadsheet has turned into dates.

use thiserror::Error;

use super::limits::MAX_RANGE;
use crate::sheet::cells::{is_digits, shown};

const AS_TEXT: &str = "A spreadsheet turns 1-12 into a date, but not 1..12";
pub(super) const ROWS_RULE: &str = "write a range like 1..20 or A..F, or give each row a line of its own";

/// Why a cell is not a list or range of seats or rows.
#[derive(Debug, Error)]
pub(super) enum RangeError {
    #[error("the seats are missing")]
    NoSeats,
    #[error("{} may be a seat, a number of seats or a date: write all neighbours in one line, such as 1..12, or for a seat without any {}. {AS_TEXT}", shown(.cell), shown(.as_range))]
    LoneWord { cell: String, as_range: String },
    #[error("{} is no list of seats like 1-12, A-C | D-F or 1-9 odd. {AS_TEXT}", shown(.cell))]
    NoList { cell: String },
    #[error("{} has more than {MAX_RANGE} seats", shown(.cell))]
    TooManySeats { cell: String },
    #[error("{} is no step: write a number such as 1 or 2", shown(.step))]
    NoStep { step: String },
    #[error("steps of {step} do not reach the last seat of {}: correct one of them", shown(.cell))]
    StepMissesEnd { step: usize, cell: String },
    #[error("a step counts for one range only: write the ranges of {} like 1..9 odd", shown(.cell))]
    StepOfSeveral { cell: String },
    #[error("{} may be one row or many: write {}, or use the column zone", shown(.cell), .as_range)]
    RowOrRows { cell: String, as_range: String },
    #[error("{} is no range of rows: {ROWS_RULE}", shown(.cell))]
    NoRows { cell: String },
    #[error("{} is not one seat: write its name or number without separators", shown(.end))]
    EndIsList { end: String },
    #[error("the range from {from} to {to} has more than {MAX_RANGE} numbers")]
    TooManyNumbers { from: u32, to: u32 },
}

/// Parses a list such as `1-4 | 5-9 odd, 8-6 even, W1` into runs of adjacent seats. `|` marks an aisle.
pub(super) fn seats(cell: &str) -> Result<Vec<Vec<String>>, RangeError> {
    let text = with_hyphens(cell);
    if text.is_empty() {
        return Err(RangeError::NoSeats);
    }
    if text != "1" && text.chars().all(char::is_alphanumeric) {
        return Err(RangeError::LoneWord { cell: cell.to_owned(), as_range: format!("{text}..{text}") });
    }
    let wrong = || RangeError::NoList { cell: cell.to_owned() };
    let (mut runs, mut count) = (Vec::new(), 0);
    for part in text.split('|') {
        let (mut run, mut words) = (Vec::new(), words(part).peekable());
        while let Some(word) = words.next() {
            let parity = words.next_if(|next| is_parity(next));
            let names = match word.split_once('-') {
                Some((first, last)) => range(first, last, parity)?,
                None => (parity.is_none() && is_seat(word)).then(|| vec![word.to_owned()]),
            };
            run.extend(names.ok_or_else(wrong)?);
            if count + run.len() > MAX_RANGE {
                return Err(RangeError::TooManySeats { cell: cell.to_owned() });
            }
        }
        count += run.len();
        runs.push(Some(run).filter(|run| !run.is_empty()).ok_or_else(wrong)?);
    }
    Ok(runs)
}

/// Like [`seats`], but takes only every `step`th seat of a single range. A list of ranges must use `odd` or `even` instead.
pub(super) fn stepped(cell: &str, step: &str) -> Result<Vec<Vec<String>>, RangeError> {
    let (mut runs, text) = (seats(cell)?, with_hyphens(cell));
    if step.is_empty() || runs.iter().all(|run| run.len() == 1) {
        return Ok(runs);
    }
    let step = step
        .parse::<isize>()
        .map(isize::unsigned_abs)
        .ok()
        .filter(|step| *step > 0)
        .ok_or_else(|| RangeError::NoStep { step: step.to_owned() })?;
    let words: Vec<&str> = text.split('|').flat_map(words).collect();
    if let ([_], [run]) = (&words[..], &mut runs[..]) {
        if !(run.len() - 1).is_multiple_of(step) {
            return Err(RangeError::StepMissesEnd { step, cell: cell.to_owned() });
        }
        *run = run.iter().step_by(step).cloned().collect();
    } else if step > 1 && words.iter().filter(|word| word.contains('-')).count() > words.iter().filter(|word| is_parity(word)).count() {
        return Err(RangeError::StepOfSeveral { cell: cell.to_owned() });
    }
    Ok(runs)
}

/// Expands a range of rows such as `1..20` or `A to F`, or returns the name of a single row. Refuses `1-20`, which could be either.
pub(super) fn rows(cell: &str) -> Result<Vec<String>, RangeError> {
    let text = with_hyphens(cell);
    let names = text.split_once('-').map(|(first, last)| range(first, last, None)).transpose()?.flatten();
    let is_range = cell.contains("..") || cell.contains('…') || cell.to_ascii_lowercase().contains(" to ");
    match names {
        Some(names) if is_range => Ok(names),
        Some(_) => Err(RangeError::RowOrRows { cell: cell.to_owned(), as_range: text.replace('-', "..") }),
        None if cell.contains("..") => Err(RangeError::NoRows { cell: cell.to_owned() }),
        None => Ok(vec![cell.to_owned()]),
    }
}

/// Builds a range from a first and a last seat. Refuses an end that would parse as a list, such as `1,001`.
pub(super) fn between(first: &str, last: &str) -> Result<String, RangeError> {
    match [first, last].into_iter().find(|end| words(end).filter(|word| !is_parity(word)).count() > 1) {
        Some(end) => Err(RangeError::EndIsList { end: end.to_owned() }),
        None => Ok(format!("{first}-{last}")),
    }
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || c == ',' || c == ';').filter(|word| !word.is_empty())
}

pub(super) fn is_parity(word: &str) -> bool {
    ["odd", "even"].iter().any(|parity| word.eq_ignore_ascii_case(parity))
}

/// Normalizes spaces, and replaces every range separator with `-`.
pub(super) fn with_hyphens(cell: &str) -> String {
    let spaced = cell.split_whitespace().collect::<Vec<_>>().join(" ");
    let text = spaced
        .replace(" to ", "-")
        .replace(" To ", "-")
        .replace(" TO ", "-")
        .replace("..", "-")
        .replace(['‐', '‑', '–', '—', '−', '…'], "-");
    text.replace(" -", "-").replace("- ", "-")
}

/// Whether a word can name a seat. More than two letters without a digit are probably a month or a remark.
pub(super) fn is_seat(word: &str) -> bool {
    let has_digit = word.contains(|c: char| c.is_ascii_digit());
    word.chars().all(char::is_alphanumeric) && (has_digit || (1..=2).contains(&word.chars().count()))
}

/// Expands an ascending or descending range, such as `A` to `F` or `W1` to `W9`. `None` if the two names form no range.
fn range(first: &str, last: &str, parity: Option<&str>) -> Result<Option<Vec<String>>, RangeError> {
    let is_letter = |text: &str| text.len() == 1 && text.bytes().all(|byte| byte.is_ascii_alphabetic());
    let between = |from: u32, to: u32| (0..=from.abs_diff(to)).map(move |step| if from <= to { from + step } else { from - step });
    if first == last && parity.is_none() {
        return Ok(is_seat(first).then(|| vec![first.to_owned()]));
    }
    if is_letter(first) && is_letter(last) {
        let [from, to] = [first, last].map(|letter| letter.as_bytes()[0]);
        let letters = between(from.into(), to.into()).filter_map(char::from_u32).map(String::from);
        return Ok((parity.is_none() && from.is_ascii_uppercase() == to.is_ascii_uppercase()).then(|| letters.collect()));
    }
    let (Some((prefix, from, width)), Some((other, to, other_width))) = (numbered(first), numbered(last)) else { return Ok(None) };
    if prefix != other {
        return Ok(None);
    }
    if from.abs_diff(to) as usize >= MAX_RANGE {
        return Err(RangeError::TooManyNumbers { from, to });
    }
    let is_wanted = |number: &u32| parity.is_none_or(|parity| parity.eq_ignore_ascii_case("even") == number.is_multiple_of(2));
    let width = width.max(other_width);
    let names: Vec<String> = between(from, to).filter(is_wanted).map(|number| format!("{prefix}{number:0width$}")).collect();
    Ok(Some(names).filter(|names| !names.is_empty()))
}

/// Splits a name such as `W07` into prefix, number and zero-padded width.
pub(super) fn numbered(name: &str) -> Option<(&str, u32, usize)> {
    let digits = name.trim_start_matches(char::is_alphabetic);
    let number = Some(digits).filter(|digits| is_digits(digits))?.parse().ok()?;
    Some((&name[..name.len() - digits.len()], number, if digits.starts_with('0') { digits.len() } else { 0 }))
}
