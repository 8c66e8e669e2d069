//! Checks the names in a plan.

use holdfast_inventory::{MAX_SEAT_NAME_BYTES, NameError, check_sku_text};
use thiserror::Error;
use unicode_normalization::UnicodeNormalization as _;

use crate::sheet::cells::shown;
use crate::sheet::encoding::is_decoded_twice;

/// Why a text cannot be a name. `what` is the thing that it should name, such as `row`.
#[derive(Debug, Error)]
pub(super) enum BadName {
    #[error("the {what} is missing")]
    Missing { what: &'static str },
    #[error("the {what} {} is longer than {MAX_SEAT_NAME_BYTES} bytes", shown(.text))]
    TooLong { what: &'static str, text: String },
    #[error("the {what} {} is garbled by a wrong encoding: enter it again, or try another --encoding", shown(.text))]
    Garbled { what: &'static str, text: String },
    #[error("the {what} {} {error}", shown(.text))]
    Invalid { what: &'static str, text: String, error: NameError },
}

/// Validates the name of a row, a seat or a category, and normalizes it to the form that the cluster stores.
pub(super) fn name(what: &'static str, text: &str) -> Result<String, BadName> {
    let name: String = text.trim().nfc().map(|c| if c == '\u{a0}' { ' ' } else { c }).take(MAX_SEAT_NAME_BYTES + 1).collect();
    if name.is_empty() {
        return Err(BadName::Missing { what });
    }
    if name.len() > MAX_SEAT_NAME_BYTES {
        return Err(BadName::TooLong { what, text: text.to_owned() });
    }
    if name.contains(char::REPLACEMENT_CHARACTER) || is_decoded_twice(&name) {
        return Err(BadName::Garbled { what, text: text.to_owned() });
    }
    check_sku_text(&name).map_err(|error| BadName::Invalid { what, text: text.to_owned(), error })?;
    Ok(name)
}

/// Builds a row's full name, `ZONE-ROW`, or only `ROW` if `zone` is empty.
pub(super) fn row_name(zone: &str, row: &str) -> Result<String, BadName> {
    let row = name("row", row)?;
    if zone.trim().is_empty() { Ok(row) } else { name("row with its zone", &format!("{}-{row}", name("zone", zone)?)) }
}
