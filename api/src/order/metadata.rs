//! Reads metadata as plain JSON.
//!
//! The reader of `serde_json::Value` gives some keys a meaning. Under one of them it parses a string as JSON again, with a new limit of
//! depth, so that a short text can overflow the stack. Metadata is text of users, and must come back as it was written.

use std::fmt;

use serde::de::value::{Error as ValueError, MapDeserializer};
use serde::de::{DeserializeSeed, Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::{Number, Value};

use crate::Metadata;
use crate::limits::MAX_STORED_METADATA_DEPTH;

/// Reads a JSON object as metadata. No key has a special meaning, unlike in `serde_json::from_str`.
pub fn parse_metadata(text: &str) -> serde_json::Result<Metadata> {
    serde_json::from_str(text).map(|Object(fields)| fields)
}

/// Reads metadata or `null`.
pub(crate) fn optional<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Metadata>, D::Error> {
    Ok(Option::<Object>::deserialize(deserializer)?.map(|Object(fields)| fields))
}

struct Object(Metadata);

impl<'de> Deserialize<'de> for Object {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObjectVisitor)
    }
}

struct ObjectVisitor;

impl<'de> Visitor<'de> for ObjectVisitor {
    type Value = Object;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Object, A::Error> {
        Tree { levels: MAX_STORED_METADATA_DEPTH }.fields(map).map(Object)
    }
}

/// Reads any value that has at most `levels` of lists and objects.
#[derive(Clone, Copy)]
struct Tree {
    levels: usize,
}

impl Tree {
    fn inner<E: Error>(self) -> Result<Self, E> {
        self.levels.checked_sub(1).map(|levels| Self { levels }).ok_or_else(|| E::custom("the metadata is nested too deeply"))
    }

    fn fields<'de, A: MapAccess<'de>>(self, mut map: A) -> Result<Metadata, A::Error> {
        let (inner, mut fields) = (self.inner()?, Metadata::new());
        while let Some(key) = map.next_key()? {
            fields.insert(key, map.next_value_seed(inner)?);
        }
        Ok(fields)
    }
}

impl<'de> DeserializeSeed<'de> for Tree {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Tree {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_none<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Value, A::Error> {
        let (inner, mut items) = (self.inner()?, Vec::new());
        while let Some(item) = list.next_element_seed(inner)? {
            items.push(item);
        }
        Ok(Value::Array(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Value, A::Error> {
        self.fields(map).map(object_or_number)
    }
}

/// A program that turns on `arbitrary_precision` of `serde_json` gets a number from the parser as an object with one field. Without that
/// feature, as in Holdfast's own program, no object is a number.
fn object_or_number(fields: Metadata) -> Value {
    let text = fields.iter().next().filter(|_| fields.len() == 1).and_then(|(key, value)| Some((key.as_str(), value.as_str()?)));
    let number = text.and_then(|field| Number::deserialize(MapDeserializer::<_, ValueError>::new(std::iter::once(field))).ok());
    number.map_or(Value::Object(fields), Value::Number)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{NewKeyedOrder, NewOrder, OrderInfo};

    #[test]
    fn no_key_has_a_meaning_in_any_type_with_metadata() {
        let order = r#""id":"o","status":"held","buyer":"b","lines":[],"created_at":"1970-01-01T00:00:00.000Z","node":1,"index":2"#;
        for metadata in [
            r#"{"a":{"$serde_json::private::RawValue":"[1]"}}"#,
            r#"{"a":[{"$serde_json::private::RawValue":"no JSON","b":1}]}"#,
            r#"{"$serde_json::private::RawValue":7,"a":{"$serde_json::private::Number":"1"}}"#,
            r#"{"a":[null,true,-1,18446744073709551615,1.5,"\n",{},[]]}"#,
        ] {
            let read = [
                Some(parse_metadata(metadata).unwrap()),
                serde_json::from_str::<OrderInfo>(&format!(r#"{{{order},"metadata":{metadata}}}"#)).unwrap().metadata,
                serde_json::from_str::<NewOrder<'_>>(&format!(r#"{{"buyer":"b","lines":[],"metadata":{metadata}}}"#)).unwrap().metadata,
                serde_json::from_str::<NewKeyedOrder<'_>>(&format!(
                    r#"{{"idempotency_key":"k","buyer":"b","lines":[],"metadata":{metadata}}}"#
                ))
                .unwrap()
                .metadata,
            ];
            for read in read {
                assert_eq!(serde_json::to_string(&read).unwrap(), metadata);
            }
        }
    }

    #[test]
    fn depth_is_bounded_also_where_the_parser_has_no_limit() {
        let nested = |levels| {
            serde_json::json!({"a": null}).as_object().cloned().map(|mut fields| {
                fields["a"] = (1..levels).fold(Value::Null, |inner, _| Value::Array(vec![inner]));
                Value::Object(fields)
            })
        };
        assert!(optional(nested(MAX_STORED_METADATA_DEPTH).unwrap()).is_ok());
        assert!(optional(nested(MAX_STORED_METADATA_DEPTH + 1).unwrap()).is_err());
    }
}
