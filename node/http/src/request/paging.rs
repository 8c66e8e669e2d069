//! The parameters `cursor` and `limit`, which all lists share.

use holdfast_api::limits::{DEFAULT_PAGE, MAX_PAGE};

use crate::reply::Reply;

/// The problem for an invalid cursor.
pub(crate) fn bad_cursor() -> Reply {
    Reply::malformed_at("query/cursor", "This is not a cursor of this cluster. Start the list again without a cursor.")
}

/// Validates the parameter `limit`, and returns the page size to use.
pub(crate) fn page_limit(asked: Option<u32>) -> Result<usize, Reply> {
    match asked.unwrap_or(DEFAULT_PAGE) {
        limit @ 1..=MAX_PAGE => Ok(limit as usize),
        limit => {
            let detail = format!("The limit must be from 1 to {MAX_PAGE}, not {limit}.");
            Err(Reply::malformed_at("query/limit", detail))
        }
    }
}
