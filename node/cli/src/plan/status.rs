//! Reads the column that says whether the seats of a line are for sale.

use thiserror::Error;

use super::header::is_among;
use super::unread::is_off_sale;
use crate::sheet::cells::shown;
use crate::sheet::header::folded;

// Known cell values, in lower case and separated by spaces.
const YES: &str = "yes y true 1 x ja 是";
const NO: &str = "no n false 0 nein 否";
const OPEN: &str = "open available free onsale forsale active ok frei offen verfügbar 可售 空闲";
const NOT_OPEN: &str = "soldout taken booked reserved house comp verkauft reserviert belegt 不可售 已售 锁定 预留";
/// The statuses of seats that exist, but are sold or reserved.
const KEPT: &str =
    "sold soldout taken booked reserved house houseseat comp hold held onhold blocked verkauft reserviert belegt 已售 锁定 预留";

// The headings of status columns.
const STATES: &str = "status seatstatus state 状态 座位状态";
const QUESTIONS: &str = "availability sellable";

/// A column that asks for yes or no has an empty cell.
#[derive(Debug, Error)]
#[error("an empty cell under {} may mean yes or no: write one of them", shown(.heading))]
pub(super) struct EmptyStatus {
    heading: String,
}

/// Returns true if the status in `cell` marks seats that exist but are taken, such as "sold" or "reserved". If the cell only says yes, the
/// column's `heading` is read as the status.
pub(super) fn is_kept(heading: &str, cell: &str) -> bool {
    is_among(KEPT, &folded(if is_among(YES, &folded(cell)) { heading } else { cell }))
}

/// Whether a column with this heading has statuses.
pub(super) fn is_heading(heading: &str) -> bool {
    is_among(STATES, &folded(heading)) || is_among(QUESTIONS, &folded(heading))
}

/// Whether the status in `cell` means "for sale". A yes or no is read with its `heading`: yes means for sale under `Available`, and not for
/// sale under `Blocked`. `None` if the word, or the heading of a yes or no, is unknown.
pub(super) fn is_sold(heading: &str, cell: &str) -> Result<Option<bool>, EmptyStatus> {
    let (column, word) = (folded(heading), folded(cell));
    let is_closed = |text: &str| is_off_sale(text) || is_among(NOT_OPEN, &folded(text));
    let asks_if_open = is_among(OPEN, &column) || is_among(QUESTIONS, &column);
    if is_among(YES, &word) || is_among(NO, &word) {
        let yes_sells = if is_closed(heading) { Some(false) } else { (asks_if_open || is_among(STATES, &column)).then_some(true) };
        return Ok(yes_sells.map(|yes_sells| is_among(YES, &word) == yes_sells));
    }
    if cell.is_empty() && asks_if_open {
        return Err(EmptyStatus { heading: heading.to_owned() });
    }
    Ok(if is_closed(cell) { Some(false) } else { (cell.is_empty() || is_among(OPEN, &word)).then_some(true) })
}
