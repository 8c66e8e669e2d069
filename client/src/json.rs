//! Parses the JSON of answers.
//!
//! `serde_json` reads at most 127 levels of nesting. Release 0.2.0 stored deeper metadata, and one such order must not make a whole list
//! unreadable.

use serde::de::DeserializeOwned;

use crate::limits::MAX_ANSWER_DEPTH;

/// Parses a body that is nested at most [`MAX_ANSWER_DEPTH`] levels deep.
pub(crate) fn parse<T: DeserializeOwned>(body: &[u8]) -> serde_json::Result<T> {
    match serde_json::from_slice(body) {
        Err(error) if error.is_syntax() && depth(body) <= MAX_ANSWER_DEPTH => {
            let mut reader = serde_json::Deserializer::from_slice(body);
            reader.disable_recursion_limit();
            let read = T::deserialize(&mut reader)?;
            reader.end().map(|()| read)
        }
        read => read,
    }
}

/// Returns how deeply the arrays and objects in `body` are nested.
fn depth(body: &[u8]) -> usize {
    let (mut open, mut most) = (0_usize, 0);
    let (mut in_text, mut escaped) = (false, false);
    for byte in body {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = in_text,
            b'"' => in_text = !in_text,
            b'[' | b'{' if !in_text => open += 1,
            b']' | b'}' if !in_text => open = open.saturating_sub(1),
            _ => {}
        }
        most = most.max(open);
    }
    most
}

#[cfg(test)]
mod tests {
    use holdfast_api::limits::MAX_METADATA_BYTES;
    use holdfast_api::{BatchResults, ChangeEvent};

    use super::*;

    fn nested(levels: usize) -> String {
        "[".repeat(levels) + &"]".repeat(levels)
    }

    #[test]
    fn the_deepest_metadata_that_fits_into_an_order_is_read() {
        let order = r#""id":"o","status":"held","buyer":"\"[","lines":[],"created_at":"1970-01-01T00:00:00.000Z","node":1,"index":2"#;
        let metadata = format!(r#"{{"":{}}}"#, nested((MAX_METADATA_BYTES - r#"{"":}"#.len()) / 2));
        let body = format!(r#"{{"results":[{{"order":{{{order},"metadata":{metadata}}}}}]}}"#);
        assert_eq!(serde_json::to_string(&parse::<BatchResults>(body.as_bytes()).unwrap()).unwrap(), body);
        assert!(parse::<BatchResults>(format!("{body}]").as_bytes()).is_err());
    }

    /// Uses an `Event` because serde buffers its unknown fields recursively, which could overflow the stack.
    #[test]
    fn a_deeper_answer_is_an_error_and_not_a_crash() {
        let event = |levels| {
            let body = format!(r#"{{"index":7,"position":0,"at":"1970-01-01T00:00:00.000Z","type":"]]\"]]","x":{}}}"#, nested(levels));
            parse::<ChangeEvent>(body.as_bytes())
        };
        assert!(event(MAX_ANSWER_DEPTH - 1).is_ok());
        assert!(event(MAX_ANSWER_DEPTH).is_err() && event(1_000_000).is_err());
    }
}
