//! Converts the metadata of a request to the canonical JSON text that an order stores, and checks its size and depth.
//!
//! It builds no `Value` tree, which can take a hundred times the memory of its text. Values that exceed a limit are skipped.
//!
//! Canonical text has no spaces, sorted keys, and one spelling of each number and character. It must stay exactly what `serde_json` writes
//! for a `Value`, because it is part of the request's fingerprint. Otherwise a node of another release would not recognize a retry.
//!
//! An oversized value becomes an error only at the end of its object, because a later field with the same name could still overwrite it.

use std::collections::BTreeMap;
use std::fmt;

use holdfast_api::limits::{MAX_METADATA_BYTES, MAX_METADATA_DEPTH};
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

/// The field `metadata` of a request.
#[derive(Debug)]
pub(super) struct MetadataText(pub(super) Text);

/// The canonical JSON text of a value, or the limit that the value exceeds.
type Text = Result<String, Excess>;

/// A bound that metadata exceeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Excess {
    Bytes,
    Depth,
}

impl fmt::Display for Excess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bytes => write!(f, "The metadata may have at most {MAX_METADATA_BYTES} bytes of JSON. Keep the rest in the shop."),
            Self::Depth => write!(f, "The metadata may have at most {MAX_METADATA_DEPTH} levels of objects and lists. Make it flatter."),
        }
    }
}

impl<'de> Deserialize<'de> for MetadataText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Object).map(Self)
    }
}

/// The serde visitor for the top level of metadata, which must be a JSON object.
struct Object;

impl<'de> Visitor<'de> for Object {
    type Value = Text;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Text, A::Error> {
        Room { bytes: MAX_METADATA_BYTES, levels: MAX_METADATA_DEPTH }.visit_map(map)
    }
}

/// A serde visitor that converts a value to canonical JSON of at most `bytes` bytes, nested at most `levels` deep.
#[derive(Clone, Copy)]
struct Room {
    bytes: usize,
    levels: usize,
}

impl Room {
    /// The limits for a value nested in an object or array whose other parts take at least `used` bytes.
    fn inside(self, used: usize) -> Self {
        Self { bytes: self.bytes.saturating_sub(used), levels: self.levels.saturating_sub(1) }
    }

    fn fit(self, text: String) -> Text {
        if text.len() <= self.bytes { Ok(text) } else { Err(Excess::Bytes) }
    }

    fn scalar(self, value: impl Serialize) -> Text {
        // Serializing a scalar into memory does not fail.
        self.fit(serde_json::to_string(&value).unwrap_or_default())
    }

    /// Reads an array. Once an item exceeds a limit, skips the rest.
    fn items<'de, A: SeqAccess<'de>>(self, mut list: A) -> Result<Text, A::Error> {
        let mut text = String::from("[");
        while let Some(item) = list.next_element_seed(self.inside(text.len()))? {
            match item {
                Ok(item) => text.extend([if text.len() > 1 { "," } else { "" }, &item]),
                Err(excess) => return IgnoredAny.visit_seq(list).map(|_| Err(excess)),
            }
        }
        Ok(self.fit(text + "]"))
    }

    /// Reads an object. Once its field names alone exceed the size limit, skips the rest.
    fn fields<'de, A: MapAccess<'de>>(self, mut map: A) -> Result<Text, A::Error> {
        let (mut fields, mut key_bytes) = (BTreeMap::new(), 0);
        while let Some(key) = map.next_key_seed(Key { bytes: self.bytes })? {
            key_bytes += key.as_ref().filter(|key| !fields.contains_key(*key)).map_or(0, |key| key.len() + r#""":,"#.len());
            let Some(key) = key.filter(|_| key_bytes <= self.bytes) else {
                map.next_value::<IgnoredAny>()?;
                return IgnoredAny.visit_map(map).map(|_| Err(Excess::Bytes));
            };
            fields.insert(key, map.next_value_seed(self.inside(key_bytes))?);
        }
        Ok(self.object(fields))
    }

    fn object(self, fields: BTreeMap<String, Text>) -> Text {
        let mut text = String::from("{");
        for (key, value) in fields {
            text.extend([if text.len() > 1 { "," } else { "" }, &self.scalar(key)?, ":", &value?]);
            text = self.fit(text)?;
        }
        self.fit(text + "}")
    }
}

impl<'de> DeserializeSeed<'de> for Room {
    type Value = Text;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Text, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Room {
    type Value = Text;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Text, E> {
        Ok(self.scalar(()))
    }

    fn visit_bool<E>(self, value: bool) -> Result<Text, E> {
        Ok(self.scalar(value))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Text, E> {
        Ok(self.scalar(value))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Text, E> {
        Ok(self.scalar(value))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Text, E> {
        Ok(self.scalar(value))
    }

    fn visit_str<E>(self, value: &str) -> Result<Text, E> {
        Ok(if value.len() > self.bytes { Err(Excess::Bytes) } else { self.scalar(value) })
    }

    // An array that is nested too deeply is skipped as `IgnoredAny`. The parser does that without recursion, so the stack cannot overflow.
    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Text, A::Error> {
        if self.levels == 0 { IgnoredAny.visit_seq(list).map(|_| Err(Excess::Depth)) } else { self.items(list) }
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Text, A::Error> {
        if self.levels == 0 { IgnoredAny.visit_map(map).map(|_| Err(Excess::Depth)) } else { self.fields(map) }
    }
}

/// A serde visitor for a field name. It returns `None` instead of copying a name that is longer than `bytes`.
struct Key {
    bytes: usize,
}

impl<'de> DeserializeSeed<'de> for Key {
    type Value = Option<String>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Option<String>, D::Error> {
        deserializer.deserialize_str(self)
    }
}

impl Visitor<'_> for Key {
    type Value = Option<String>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E>(self, key: &str) -> Result<Option<String>, E> {
        Ok((key.len() <= self.bytes).then(|| key.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn read(text: &str) -> Text {
        serde_json::from_str::<MetadataText>(text).unwrap().0
    }

    fn nested(levels: usize) -> String {
        format!(r#"{{"a":{}{}}}"#, "[".repeat(levels - 1), "]".repeat(levels - 1))
    }

    #[test]
    fn each_bound_is_exact() {
        assert_eq!(read(&nested(MAX_METADATA_DEPTH)), Ok(nested(MAX_METADATA_DEPTH)));
        assert_eq!([MAX_METADATA_DEPTH + 1, 1_000_000].map(|levels| read(&nested(levels))), [Err(Excess::Depth), Err(Excess::Depth)]);
        for form in [r#"{"a":"@"}"#, r#"{"@":0}"#, r#"{"a":[[],{"b":["@",1]}],"c":{}}"#] {
            let of = |bytes: usize| form.replace('@', &"x".repeat(bytes + 1 - form.len()));
            assert_eq!(read(&of(MAX_METADATA_BYTES)), Ok(of(MAX_METADATA_BYTES)), "{form}");
            assert_eq!(read(&of(MAX_METADATA_BYTES + 1)), Err(Excess::Bytes), "{form}");
        }
    }

    #[test]
    fn only_what_is_kept_counts() {
        let (long, deep) = ("x".repeat(5_000), nested(200));
        let spelled = format!(r#"{{"a":"{long}","b":{deep},"b":1.5{}{},"\u0061":null}}"#, "0".repeat(5_000), " ".repeat(5_000));
        assert_eq!(read(&spelled).as_deref(), Ok(r#"{"a":null,"b":1.5}"#));
    }

    #[test]
    fn no_key_has_a_meaning() {
        for text in [r#"{"a":{"$serde_json::private::RawValue":"[1]"}}"#, r#"{"a":{"$serde_json::private::Number":"x"}}"#] {
            assert_eq!(read(text).as_deref(), Ok(text));
        }
    }

    fn object(value: impl Strategy<Value = String>) -> impl Strategy<Value = String> {
        let field = (r#"[ab!é]{0,2}|\\n|\\"|\\u0061|k{200}"#, value).prop_map(|(key, value)| format!(r#""{key}" : {value}"#));
        prop::collection::vec(field, 0..6).prop_map(|fields| format!("{{{}}}", fields.join(",")))
    }

    fn value() -> impl Strategy<Value = String> {
        let scalar = r#"null|true|-?(0|[1-9][0-9]{0,22})(\.[0-9]{1,20})?(e-?[0-9]{1,2})?|"([a-zü]|\\u001f|\\/){0,9}"|"x{100,400}""#;
        scalar.prop_recursive(4, 40, 6, |inner| {
            prop_oneof![object(inner.clone()), prop::collection::vec(inner, 0..6).prop_map(|items| format!("[{}]", items.join(", ")))]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn the_text_is_what_release_0_2_0_kept(text in object(value())) {
            let released = serde_json::from_str::<serde_json::Value>(&text).unwrap().to_string();
            prop_assert_eq!(read(&text).ok(), Some(released).filter(|text| text.len() <= MAX_METADATA_BYTES));
        }
    }
}
