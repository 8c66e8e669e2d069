//! Reads the column that says whether the seats of a line are for sale.

use super::header::is_among;
use super::unread::is_off_sale;
use crate::sku::import::header::folded;

// Cells, folded, with a space between two.
const YES: &str = "yes y true 1 x ja 是";
const NO: &str = "no n false 0 nein 否";
const OPEN: &str = "open available free onsale forsale active ok frei offen verfügbar 可售 空闲";
const NOT_OPEN: &str = "reserved house comp verkauft reserviert belegt 不可售 已售 锁定 预留";

/// None if the word is unknown. Under a heading such as `Blocked`, a yes means the opposite.
pub(super) fn is_sold(heading: &str, cell: &str) -> Option<bool> {
    let word = folded(cell);
    if is_among(YES, &word) || is_among(NO, &word) {
        return Some(is_among(YES, &word) != is_off_sale(heading));
    }
    if is_off_sale(cell) || is_among(NOT_OPEN, &word) {
        return Some(false);
    }
    (cell.is_empty() || is_among(OPEN, &word)).then_some(true)
}
