//! What all commands share when they look for the header among the first rows.

use thiserror::Error;
use unicode_normalization::UnicodeNormalization;

/// Why a row is not the header.
#[derive(Debug, Error)]
#[error("{reason}")]
pub(crate) struct Mismatch {
    /// How much the row resembles a header: its count of recognized columns, then its count of cells. If no row is a header, the error of
    /// the closest row is reported.
    pub(crate) closeness: (usize, usize),
    pub(crate) reason: String,
}

/// The usual headings of a column of buyers, [`folded`].
pub(crate) const BUYER_HEADINGS: &str = "buyer buyerid customer customerid email emailaddress customeremail billingemail kunde";

/// Normalizes a heading for comparison: lower case, without spaces and punctuation.
pub(crate) fn folded(heading: &str) -> String {
    let letters: String = heading.nfc().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect();
    if letters.is_empty() { heading.to_owned() } else { letters }
}
