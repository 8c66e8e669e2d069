//! Parses JSON bodies, with a pointer to the faulty field.

use std::borrow::Cow;

use serde::Deserialize;
use serde_path_to_error::Segment;

use super::shape::{self, Excess};
use crate::limits::{MAX_BODY_ENTRIES, MAX_BODY_TEXT_BYTES, MAX_POINTED_BYTES, REASON_END_BYTES};
use crate::reply::Reply;

/// Parses a JSON body. After an error it parses the body again to locate the faulty field, because tracking the current field would more
/// than double the cost of every valid body.
pub(crate) fn parse<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, Reply> {
    parse_at("", body)
}

/// Parses the part of a body at the pointer `at`.
pub(crate) fn parse_at<'a, T: Deserialize<'a>>(at: &str, part: &'a [u8]) -> Result<T, Reply> {
    parse_within(at, part, MAX_BODY_ENTRIES)
}

/// Parses a body whose lists and objects may have more entries than usual.
pub(crate) fn parse_long<'a, T: Deserialize<'a>>(body: &'a [u8], most_entries: usize) -> Result<T, Reply> {
    parse_within("", body, most_entries)
}

fn parse_within<'a, T: Deserialize<'a>>(at: &str, part: &'a [u8], most_entries: usize) -> Result<T, Reply> {
    // Serde accepts an array in place of an object, and the struct built from a short array can take fifteen times as much memory as its
    // text. So refuse such arrays before parsing if the body is long, and afterwards otherwise.
    let is_long = part.len() > MAX_BODY_TEXT_BYTES;
    if is_long {
        require_objects(at, part).map_err(|list| fault_in::<T>(at, &part[..MAX_BODY_TEXT_BYTES]).unwrap_or(list))?;
    }
    if let Some(excess) = shape::excess(part, most_entries) {
        return Err(too_much::<T>(at, part, excess, most_entries));
    }
    let read = serde_json::from_slice(part).map_err(|error| malformed::<T>(at, part, &error))?;
    if !is_long {
        require_objects(at, part)?;
    }
    Ok(read)
}

fn require_objects(at: &str, part: &[u8]) -> Result<(), Reply> {
    let detail = || format!("{} has a list where an object is expected. Send an object with named fields.", subject(at));
    if shape::holds_objects(part) { Ok(()) } else { Err(Reply::malformed_at(at, detail())) }
}

/// Parses the truncated `beginning` of a body, and returns the problem for an error in it. The truncation itself is not an error.
#[cold]
fn fault_in<'a, T: Deserialize<'a>>(at: &str, beginning: &'a [u8]) -> Option<Reply> {
    let error = serde_json::from_slice::<T>(beginning).err().filter(|error| !error.is_eof())?;
    Some(malformed::<T>(at, beginning, &error))
}

/// Names the faulty part in a message: the JSON pointer, or "The body" if that is empty.
fn subject(pointer: &str) -> &str {
    if pointer.is_empty() { "The body" } else { pointer }
}

/// The problem for a body with too long a string or too many entries. Parses the body up to the offset in `excess` to find the field there.
/// If that reveals an earlier error, reports that error instead.
#[cold]
fn too_much<'a, T: Deserialize<'a>>(at: &str, body: &'a [u8], excess: Excess, most_entries: usize) -> Reply {
    let (Excess::Text(end) | Excess::Entries(end)) = excess;
    let pointer = match serde_path_to_error::deserialize::<_, T>(&mut serde_json::Deserializer::from_slice(&body[..end])) {
        Err(error) if !error.inner().is_eof() => return malformed::<T>(at, &body[..end], error.inner()),
        Err(error) if matches!(excess, Excess::Entries(_)) => pointer(error.path().iter().take(1)),
        Err(error) => pointer(error.path()),
        Ok(_) => String::new(),
    };
    let pointer = [at, &pointer].concat();
    let detail = match excess {
        Excess::Text(_) => format!("{} has a text that is far too long. Send a shorter one.", subject(&pointer)),
        Excess::Entries(_) => format!("{} has too many entries. A body may have {most_entries} in all.", subject(&pointer)),
    };
    Reply::malformed_at(pointer, detail)
}

#[cold]
fn malformed<'a, T: Deserialize<'a>>(at: &str, body: &'a [u8], error: &serde_json::Error) -> Reply {
    use serde_json::error::Category;
    match error.classify() {
        Category::Eof if body.trim_ascii().is_empty() => Reply::malformed_at(at, "The body is empty. Send a JSON object."),
        Category::Eof => Reply::malformed_at(at, "The JSON body is incomplete. Send the whole body."),
        Category::Syntax | Category::Io if body.starts_with(b"\xff\xfe") || body.starts_with(b"\xfe\xff") => {
            Reply::malformed_at(at, "The body is text in UTF-16. Send it in UTF-8.")
        }
        Category::Syntax | Category::Io => Reply::malformed_at(at, format!("{} is not valid JSON: {error}.", subject(at))),
        Category::Data => {
            let mut reader = serde_json::Deserializer::from_slice(body);
            let (pointer, reason) = match serde_path_to_error::deserialize::<_, T>(&mut reader) {
                Err(error) => (pointer(error.path()), reason(error.inner())),
                Ok(_) => (String::new(), error.to_string()),
            };
            let pointer = [at, &pointer].concat();
            let detail = format!("{} is not valid: {reason}.", subject(&pointer));
            Reply::malformed_at(pointer, detail)
        }
    }
}

/// Returns the message of a parse error without its line and column, because the problem's JSON pointer locates the error better.
fn reason(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let reason = text.rsplit_once(" at line ").map_or(&*text, |(reason, _)| reason);
    let reason = without_middle(reason);
    wrong_type(&reason).unwrap_or_else(|| reason.into_owned())
}

/// Cuts the middle out of a long error message. That is where serde quotes the whole invalid value.
fn without_middle(reason: &str) -> Cow<'_, str> {
    if reason.len() <= 2 * REASON_END_BYTES {
        return reason.into();
    }
    let (start, end) = (reason.floor_char_boundary(REASON_END_BYTES), reason.ceil_char_boundary(reason.len() - REASON_END_BYTES));
    format!("{}…{}", &reason[..start], &reason[end..]).into()
}

/// Rewords serde's type errors with JSON terms instead of Rust terms.
fn wrong_type(reason: &str) -> Option<String> {
    if reason.starts_with("invalid length") && reason.contains(", expected struct ") {
        return Some("it is a list, and must be an object".to_owned());
    }
    let (found, expected) = reason.strip_prefix("invalid type: ")?.rsplit_once(", expected ")?;
    let found = match found.split_once(' ') {
        _ if found == "map" => "an object".to_owned(),
        _ if found == "sequence" => "a list".to_owned(),
        Some(("string", text)) => format!("the text {text}"),
        Some(("boolean", value)) => value.replace('`', ""),
        Some(("integer", number)) => format!("the number {}", number.replace('`', "")),
        Some(("floating", number)) => format!("the number {}", number.trim_start_matches("point ").replace('`', "")),
        _ => found.to_owned(),
    };
    let expected = match expected {
        "a sequence" => "a list",
        "a map" => "an object",
        "a string" | "a borrowed string" => "text",
        "a boolean" => "true or false",
        _ if expected.starts_with("struct ") => "an object",
        _ => expected.split_once(" from ").map_or(expected, |(kind, _)| kind),
    };
    Some(format!("it is {found}, and must be {expected}"))
}

/// Escapes a field name for use in a JSON pointer. Truncates it to `MAX_POINTED_BYTES`, which no valid field name exceeds.
pub(crate) fn escaped(field: &str) -> String {
    field[..field.floor_char_boundary(MAX_POINTED_BYTES)].replace('~', "~0").replace('/', "~1")
}

/// The JSON pointer (RFC 6901) of a path.
fn pointer<'a>(path: impl IntoIterator<Item = &'a Segment>) -> String {
    let mut pointer = String::new();
    for segment in path {
        match segment {
            Segment::Seq { index } => pointer.extend(["/", &index.to_string()]),
            Segment::Map { key } => pointer.extend(["/", &escaped(key)]),
            Segment::Enum { variant } => pointer.extend(["/", variant]),
            Segment::Unknown => {}
        }
    }
    pointer
}

#[cfg(test)]
mod tests {
    use holdfast_api::{NewOrder, ProblemType};

    use super::*;

    fn pointer_of(body: &str) -> String {
        let reply = parse::<NewOrder<'_>>(body.as_bytes()).expect_err(body);
        assert_eq!(reply.kind, ProblemType::Malformed);
        reply.problem.pointer.clone().expect("a pointer")
    }

    #[test]
    fn the_pointer_finds_the_field() {
        for (body, pointer) in [
            (r#"{"buyer":"b","lines":[{"sku":"s","quantity":1.5}]}"#, "/lines/0/quantity"),
            (r#"{"buyer":"b","lines":[{"sku":"s","quantity":1},{"sku":"s","quantity":-1}]}"#, "/lines/1/quantity"),
            (r#"{"buyer":"b","lines":[{"sku":7,"quantity":1}]}"#, "/lines/0/sku"),
            (r#"{"buyer":["b"],"lines":[]}"#, "/buyer"),
            (r#"{"buyer":"b","lines":{}}"#, "/lines"),
            (r#"{"buyer":"b","lines":[],"confirm":"yes"}"#, "/confirm"),
            (r#"{"lines":[]}"#, ""),
            ("{", ""),
            ("nonsense", ""),
            ("", ""),
        ] {
            assert_eq!(pointer_of(body), pointer, "{body}");
        }
    }

    #[test]
    fn a_wrong_type_is_named_in_the_words_of_json() {
        for (body, said) in [
            ("null", "The body is not valid: it is null, and must be an object."),
            ("", "The body is empty. Send a JSON object."),
            ("[]", "The body is not valid: it is a list, and must be an object."),
            (
                r#"{"buyer":"b","lines":[{"sku":"s","quantity":"2"}]}"#,
                "/lines/0/quantity is not valid: it is the text \"2\", and must be a whole number.",
            ),
            (r#"{"buyer":"b","lines":{}}"#, "/lines is not valid: it is an object, and must be a list."),
            (r#"{"buyer":7,"lines":[]}"#, "/buyer is not valid: it is the number 7, and must be text."),
            (r#"{"buyer":"b","lines":[],"confirm":"yes"}"#, "/confirm is not valid: it is the text \"yes\", and must be true or false."),
        ] {
            let reply = parse::<NewOrder<'_>>(body.as_bytes()).expect_err(body);
            assert_eq!(reply.problem.detail, said, "{body}");
        }
    }

    #[test]
    fn deep_nesting_is_malformed_not_a_crash() {
        let body = format!(r#"{{"buyer":{}{}}}"#, "[".repeat(50_000), "]".repeat(50_000));
        let _ = pointer_of(&body);
        let _ = pointer_of(&"[".repeat(60_000));
    }

    #[test]
    fn an_excess_is_pointed_at_unless_a_fault_comes_before_it() {
        let (long, lines) = ("x".repeat(9_000), vec![r#"{"sku":"s","quantity":1}"#; 9_000].join(","));
        for (body, pointer) in [
            (format!(r#"{{"buyer":"{long}","lines":[]}}"#), "/buyer"),
            (format!(r#"{{"buyer":"b","lines":[{{"sku":"s","quantity":"{long}"}}]}}"#), "/lines/0/quantity"),
            (format!(r#"{{"buyer":"b","lines":[{{"{long}":1}}]}}"#), "/lines/0"),
            (format!(r#"{{"confirm":1,"buyer":"{long}"}}"#), "/confirm"),
            (format!(r#"{{"buyer":"b","lines":[{lines}]}}"#), "/lines"),
            (format!(r#"{{"buyer":"b","lines":[]}}"{long}""#), ""),
        ] {
            assert_eq!(pointer_of(&body), pointer, "{body:.60}");
        }
    }

    #[test]
    fn escaped_text_is_read() {
        let order: NewOrder<'_> = parse(br#"{"buyer":"\u0062\/\"","lines":[]}"#).unwrap();
        assert_eq!(order.buyer, "b/\"");
    }
}
