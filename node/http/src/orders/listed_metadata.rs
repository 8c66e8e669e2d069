//! Decides which metadata a list shows.
//!
//! The client of release 0.2.0 parses lists with `serde_json`, which allows only 127 levels of nesting and treats one key specially. One
//! unparsable order would fail the whole page. So a list omits metadata that this client cannot parse, unless the caller asks for all
//! metadata.

use holdfast_api::limits::MAX_METADATA_DEPTH;
use http::HeaderMap;
use serde_json::{Map, Value};

/// A request with the value `all` in this header gets all metadata. It is not a query parameter, because older nodes refuse unknown ones.
const HEADER: &str = "holdfast-metadata";
/// A JSON key that `serde_json` treats specially: if an object begins with it, its string value is parsed as JSON and replaces the object.
const PRIVATE_KEY: &str = "$serde_json::private::RawValue";

/// Which orders' metadata a list shows: all metadata, or only metadata that the client of release 0.2.0 can parse.
#[derive(Clone, Copy)]
pub(super) enum Listed {
    All,
    Readable,
}

impl Listed {
    pub(super) fn asked_by(headers: &HeaderMap) -> Self {
        if headers.get(HEADER).is_some_and(|value| value == "all") { Self::All } else { Self::Readable }
    }

    pub(super) fn shows(self, metadata: &str) -> bool {
        matches!(self, Self::All) || is_plain(metadata) || is_readable(metadata)
    }
}

/// Whether the metadata certainly has neither deep nesting nor `PRIVATE_KEY`, so that old clients can parse it. A text search is enough to
/// find that key, because stored metadata has no unnecessary JSON escapes.
fn is_plain(metadata: &str) -> bool {
    metadata.bytes().filter(|byte| matches!(byte, b'[' | b'{')).count() <= MAX_METADATA_DEPTH && !metadata.contains(PRIVATE_KEY)
}

/// Whether old clients can parse the metadata. The three arrays simulate its nesting in a response: page, list of orders, order.
fn is_readable(metadata: &str) -> bool {
    serde_json::from_str::<[[[Map<String, Value>; 1]; 1]; 1]>(&format!("[[[{metadata}]]]")).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_serde_json_cannot_read_in_a_page_is_left_out() {
        let nested = |levels: usize| format!(r#"{{"a":{}{}}}"#, "[".repeat(levels - 1), "]".repeat(levels - 1));
        for (metadata, is_shown) in [
            (nested(MAX_METADATA_DEPTH), true),
            (nested(MAX_METADATA_DEPTH + 1), false),
            (nested(510), false),
            (format!(r#"{{"a":"{}"}}"#, "[".repeat(200)), true),
            (format!(r#"{{"a":"{PRIVATE_KEY}"}}"#), true),
            (format!(r#"{{"a":{{"{PRIVATE_KEY}":1}}}}"#), false),
        ] {
            let page = format!(r#"{{"orders":[{{"metadata":{metadata}}}]}}"#);
            assert_eq!(serde_json::from_str::<Value>(&page).is_ok(), is_shown, "{metadata}");
            assert_eq!((Listed::Readable.shows(&metadata), Listed::All.shows(&metadata)), (is_shown, true), "{metadata}");
        }
    }
}
