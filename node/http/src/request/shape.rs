//! Checks raw JSON for two faults that serde accepts: sizes that would take too much memory, and arrays where objects are expected.
//!
//! Both checks leave invalid JSON to the parser. They skip the [`UNCHECKED`] fields, which have their own limits.

use crate::limits::{MAX_BODY_ENTRIES, MAX_BODY_TEXT_BYTES};

/// The quoted names of the fields whose values are not checked here.
const UNCHECKED: [&[u8]; 2] = [b"\"metadata\"", b"\"orders\""];

/// The limit that a body exceeds, with the byte offset up to which the body is within it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Excess {
    /// A string is too long. A parser error would quote it, and escaping can make it six times longer.
    Text(usize),
    /// The arrays and objects have too many entries. A parsed entry can take ten times as much memory as its JSON text.
    Entries(usize),
}

/// The first bound that the body exceeds. Call it before the parser. `most_entries` is [`MAX_BODY_ENTRIES`] or more.
pub(crate) fn excess(body: &[u8], most_entries: usize) -> Option<Excess> {
    const { assert!(MAX_BODY_TEXT_BYTES <= MAX_BODY_ENTRIES) };
    if body.len() <= MAX_BODY_TEXT_BYTES {
        return None;
    }
    let mut commas = 0;
    Tokens::of(body).find_map(|token| match token {
        Token::Text { start, bytes } => (bytes > MAX_BODY_TEXT_BYTES).then_some(Excess::Text(start + 1)),
        Token::Comma { at } => {
            commas += 1;
            (commas == most_entries).then_some(Excess::Entries(at))
        }
        Token::Open { .. } => None,
    })
}

/// Returns false if the body is an array, or if a top-level field is an array of arrays. Objects are expected there, but serde would also
/// accept an array of field values for a struct.
pub(crate) fn holds_objects(body: &[u8]) -> bool {
    // Shortcut for an object with at most one array, such as a common order.
    if body.starts_with(b"{") && memchr::memchr_iter(b'[', body).nth(1).is_none() {
        return true;
    }
    let mut in_list = false;
    Tokens::of(body).all(|token| match token {
        Token::Open { depth: 0, is_list } => !is_list,
        Token::Open { depth: 1, is_list } => {
            in_list = is_list;
            true
        }
        // No request has structs in deeper arrays, so those need no check.
        Token::Open { depth: 2, is_list } => !(is_list && in_list),
        _ => true,
    })
}

enum Token {
    /// A string. Its length `bytes` excludes the quotation marks.
    Text {
        start: usize,
        bytes: usize,
    },
    Comma {
        at: usize,
    },
    /// A list or an object begins inside `depth` others.
    Open {
        depth: usize,
        is_list: bool,
    },
}

/// The tokens of a body outside of its [`UNCHECKED`] fields.
struct Tokens<'a> {
    body: &'a [u8],
    at: usize,
    depth: usize,
    /// The last string at depth 1. If an array or object follows, this is its field name.
    key: &'a [u8],
}

impl<'a> Tokens<'a> {
    fn of(body: &'a [u8]) -> Self {
        Self { body, at: 0, depth: 0, key: &[] }
    }

    /// Skips the string whose opening quotation mark was just read, and returns its length in bytes.
    #[inline]
    fn pass_text(&mut self) -> usize {
        let (start, mut end) = (self.at, self.at);
        while let Some(&byte) = self.body.get(end).filter(|byte| **byte != b'"') {
            end += if byte == b'\\' { 2 } else { 1 };
        }
        self.at = self.body.len().min(end + 1);
        end - start
    }

    /// Moves past the list or object whose bracket was just read.
    fn pass_nested(&mut self) {
        let mut open = 1_usize;
        while let Some(byte) = self.body.get(self.at).filter(|_| open > 0) {
            self.at += 1;
            match byte {
                b'"' => _ = self.pass_text(),
                b'[' | b'{' => open += 1,
                b']' | b'}' => open -= 1,
                _ => {}
            }
        }
    }
}

impl Iterator for Tokens<'_> {
    type Item = Token;

    #[inline]
    fn next(&mut self) -> Option<Token> {
        loop {
            let (start, byte) = (self.at, *self.body.get(self.at)?);
            self.at += 1;
            match byte {
                b'"' => {
                    let bytes = self.pass_text();
                    if self.depth == 1 {
                        self.key = &self.body[start..self.at];
                    }
                    return Some(Token::Text { start, bytes });
                }
                b',' => return Some(Token::Comma { at: start }),
                b'[' | b'{' if self.depth == 1 && UNCHECKED.contains(&self.key) => self.pass_nested(),
                b'[' | b'{' => {
                    self.depth += 1;
                    return Some(Token::Open { depth: self.depth - 1, is_list: byte == b'[' });
                }
                b']' | b'}' => self.depth = self.depth.saturating_sub(1),
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_in_place_of_an_object_is_found() {
        for bad in [r#"["b",[["o1",1]]]"#, r#"{"buyer":"b","lines":[["o1",1]]}"#, " [1]", r#"{"lines":[{"sku":"a"},["b",1]]}"#] {
            assert!(!holds_objects(bad.as_bytes()), "{bad}");
        }
    }

    #[test]
    fn metadata_may_have_any_shape_and_nothing_else() {
        assert!(holds_objects(br#"{"metadata":{"a":[[1]]},"m\u0065tadata":{"a":[[1]]}}"#));
        assert!(!holds_objects(br#"{"metadata":{"a":[["]"]]},"buyer":"metadata","lines":[["k"]]}"#));
    }

    #[test]
    fn bodies_of_the_contract_pass() {
        for good in [r#"{"buyer":"[[","lines":[{"sku":"a\\\"[[","quantity":1}]}"#, r#"{"orders":[{"lines":[{}]},{}]}"#, "", "}]", "7"] {
            assert!(holds_objects(good.as_bytes()), "{good}");
        }
    }

    #[test]
    fn each_bound_is_exact_and_leaves_metadata_to_its_parser() {
        let text = |bytes| format!(r#""{}""#, "x".repeat(bytes));
        let list = |entries| format!("[{}]", vec!["0"; entries].join(","));
        let found = |field: &str, value: &str| excess(format!(r#"{{"{field}":{value}}}"#).as_bytes(), MAX_BODY_ENTRIES);
        assert_eq!([found("a", &text(MAX_BODY_TEXT_BYTES)), found("a", &list(MAX_BODY_ENTRIES))], [None, None]);
        assert_eq!(found("a", &text(MAX_BODY_TEXT_BYTES + 1)), Some(Excess::Text(6)));
        assert_eq!(found("a", &list(MAX_BODY_ENTRIES + 1)), Some(Excess::Entries(5 + 2 * MAX_BODY_ENTRIES)));
        assert_eq!(found("metadata", &format!(r#"{{"a":{},"b":{}}}"#, text(99_999), list(99_999))), None);
        assert_eq!(found("metadata", &text(99_999)), Some(Excess::Text(13)));
    }
}
