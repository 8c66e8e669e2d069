//! Finds the texts of the values in a list or an object of valid JSON. Not part of the contract.
//!
//! `serde_json`'s `RawValue` does that in one pass, but refuses a value in which an object begins with the key
//! `$serde_json::private::RawValue`. Metadata may have any key, and one buyer's must not fail the other orders of her batch.

use serde::de::IgnoredAny;

/// The items of a list. For an object: its keys and values in turn.
pub fn items(json: &str) -> impl Iterator<Item = &str> {
    let mut rest = json.trim_ascii_start().strip_prefix(['[', '{']).unwrap_or_default();
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches([',', ':', ' ', '\t', '\r', '\n']);
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<IgnoredAny>();
        values.next()?.ok()?;
        let (item, after) = rest.split_at_checked(values.byte_offset())?;
        rest = after;
        Some(item)
    })
}

/// The value of an object's field.
pub fn field<'a>(object: &'a str, name: &str) -> Option<&'a str> {
    let mut parts = items(object);
    loop {
        let (key, value) = (parts.next()?, parts.next()?);
        if serde_json::from_str::<String>(key).is_ok_and(|key| key == name) {
            return Some(value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_value_is_found_as_it_was_written() {
        let values = ["1", r#""a,]\"""#, "null", "[ [], -2e3 ]", r#"{"$serde_json::private::RawValue":"[["}"#, "true"];
        for separator in [",", "\r\n\t, "] {
            assert_eq!(items(&format!(" [{}] ", values.join(separator))).collect::<Vec<_>>(), values);
        }
        assert_eq!(items("[ ]").count(), 0);
    }

    #[test]
    fn a_field_is_found_by_its_key_only() {
        let object = r#"{"a":"b","c":{"b":1},"\u0062" : [2]}"#;
        assert_eq!([field(object, "b"), field(object, "d")], [Some("[2]"), None]);
    }
}
