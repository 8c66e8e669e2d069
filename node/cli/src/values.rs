//! Parsers for argument values that several commands share.

use std::any::TypeId;
use std::fmt::Display;
use std::num::TryFromIntError;
use std::time::Duration;

use clap::Arg;
use holdfast_client::api::limits::MAX_STOCK;
use holdfast_client::api::{AccessRole, LateConfirm, LineOrder, OrderStatus, PaymentMethod, PlaceStatus, Rule, Time, TimeError};
use holdfast_client::{BadKey, IdempotencyKey};
use jiff::SpanRelativeTo;
use jiff::fmt::friendly::SpanParser;
use jiff::tz::TimeZone;
use serde::de::IntoDeserializer as _;
use serde::de::{self, DeserializeOwned, value};
use thiserror::Error;

/// Why an argument is not `SKU:UNITS`.
#[derive(Debug, Error)]
pub(crate) enum OrderLineError {
    #[error("the name of the SKU is missing: write SKU:UNITS, for example tee-m:2")]
    NoSku,
    #[error("{units:?} is not a number of units: write SKU:UNITS, for example {}:1", .line)]
    Units { units: String, line: String },
}

/// An argument is not a duration with a unit.
#[derive(Debug, PartialEq, Eq, Error)]
#[error("{text:?} is not a time: write a number and its unit, such as 90s, 15m, 24h or 7d")]
pub struct NotADuration {
    text: String,
}

/// Why an argument is not a number of seconds or milliseconds.
#[derive(Debug, PartialEq, Eq, Error)]
pub(crate) enum DurationError {
    #[error(transparent)]
    Unreadable(#[from] NotADuration),
    #[error(transparent)]
    TooLong(#[from] TryFromIntError),
    #[error("{text:?} is not a whole number of seconds")]
    Fraction { text: String },
}

/// Why an argument is not a number of units.
#[derive(Debug, Error)]
pub(crate) enum UnitsError {
    #[error("write a number of units, or `none` for no limit")]
    Limit,
    #[error("write a number of units up to {MAX_STOCK}, or `none` for no limit")]
    Stock,
}

/// An argument is not one of the allowed words. The error holds those words.
#[derive(Debug, Error)]
#[error("must be one of {}", .0.join(", "))]
pub(crate) struct NotOneOf(pub(crate) Vec<&'static str>);

/// Parses `SKU` or `SKU:UNITS`. Splits at the last colon, because the name of a SKU may contain colons too.
pub(crate) fn read_line(text: &str) -> Result<(String, Option<u32>), OrderLineError> {
    let (sku, units) = text.rsplit_once(':').map_or((text.trim(), None), |(sku, units)| (sku.trim(), Some(units.trim())));
    if sku.is_empty() {
        return Err(OrderLineError::NoSku);
    }
    let wrong = |units: &str| OrderLineError::Units { units: units.to_owned(), line: text.trim().to_owned() };
    Ok((sku.to_owned(), units.map(|units| units.parse().map_err(|_| wrong(units))).transpose()?))
}

pub(crate) fn read_key(text: &str) -> Result<IdempotencyKey, BadKey> {
    IdempotencyKey::new(text)
}

/// Parses a point in time, written like `2027-03-14T19:30:00Z` or in the format that `date` or systemd prints.
pub fn read_time(text: &str) -> Result<Time, TimeError> {
    crate::printed_time::read(text, TimeZone::system).unwrap_or_else(|| Time::read(text))
}

/// Parses a duration such as `500ms`, `90s`, `1h30m` or `7d`. A day has 24 hours.
pub fn read_duration(text: &str) -> Result<Duration, NotADuration> {
    // Refuse text with a colon, because `10:00` could mean ten hours or ten minutes.
    let span = SpanParser::new().parse_span(text).ok().filter(|_| !text.contains(':'));
    let duration = span.and_then(|span| Duration::try_from(span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?).ok());
    let in_whole_millis = duration.filter(|duration| duration.subsec_nanos() % 1_000_000 == 0);
    in_whole_millis.ok_or_else(|| NotADuration { text: text.to_owned() })
}

/// Parses a plain number of milliseconds or a duration such as `90s`, and returns milliseconds.
pub(crate) fn read_millis(text: &str) -> Result<u64, DurationError> {
    text.parse().or_else(|_| read_duration_as_millis(text))
}

/// Parses a duration such as `90s`, and returns milliseconds.
pub(crate) fn read_duration_as_millis(text: &str) -> Result<u64, DurationError> {
    Ok(u64::try_from(read_duration(text)?.as_millis())?)
}

/// Parses a duration such as `15m`, and returns seconds. Refuses a fraction of a second.
pub(crate) fn read_seconds(text: &str) -> Result<u64, DurationError> {
    let duration = read_duration(text)?;
    if duration.subsec_nanos() == 0 { Ok(duration.as_secs()) } else { Err(DurationError::Fraction { text: text.to_owned() }) }
}

/// An argument that is either a value or the word `none`, which becomes `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OrNone<T>(pub(crate) Option<T>);

pub(crate) fn or_none<T, E>(text: &str, read: impl Fn(&str) -> Result<T, E>) -> Result<OrNone<T>, E> {
    if text.eq_ignore_ascii_case("none") { Ok(OrNone(None)) } else { read(text).map(|value| OrNone(Some(value))) }
}

/// Parses a maximum number of units, or `none` for no limit. 0 is accepted here, and refused later by the cluster.
pub(crate) fn read_limit(text: &str) -> Result<OrNone<u32>, UnitsError> {
    or_none(text, |text| text.parse().map_err(|_| UnitsError::Limit))
}

/// Parses a number of units, or `none`, for `--stock` and `--up-to`.
pub(crate) fn read_stock(text: &str) -> Result<OrNone<u64>, UnitsError> {
    or_none(text, |text| text.parse().ok().filter(|units| *units <= MAX_STOCK).ok_or(UnitsError::Stock))
}

/// Parses a variant of one of the API's enums. The error lists the valid values.
pub(crate) fn read_word<T: DeserializeOwned>(text: &str) -> Result<T, value::Error> {
    T::deserialize(text.into_deserializer())
}

/// The words that an argument takes, if it is parsed into one of the API's enums.
pub fn words(arg: &Arg) -> Option<Vec<&'static str>> {
    fn of<T: DeserializeOwned + 'static>(arg: &Arg) -> Option<Vec<&'static str>> {
        (arg.get_value_parser().type_id() == TypeId::of::<T>()).then(|| T::deserialize(Variants).err()).flatten().map(|words| words.0)
    }
    let all = [of::<AccessRole>, of::<LateConfirm>, of::<LineOrder>, of::<OrderStatus>, of::<PaymentMethod>, of::<PlaceStatus>, of::<Rule>];
    all.into_iter().find_map(|of| of(arg))
}

/// Fails with the words of the enum that is read from it, except the one that stands for values of later releases.
struct Variants;

impl de::Error for NotOneOf {
    fn custom<T: Display>(_: T) -> Self {
        Self(Vec::new())
    }
}

impl<'de> de::Deserializer<'de> for Variants {
    type Error = NotOneOf;

    fn deserialize_any<V: de::Visitor<'de>>(self, _: V) -> Result<V::Value, NotOneOf> {
        Err(NotOneOf(Vec::new()))
    }

    fn deserialize_enum<V: de::Visitor<'de>>(self, _: &str, words: &'static [&'static str], _: V) -> Result<V::Value, NotOneOf> {
        Err(NotOneOf(words.iter().copied().filter(|word| *word != "unknown").collect()))
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct seq tuple
        tuple_struct map struct identifier ignored_any
    }
}

pub(crate) fn read_zone(name: &str) -> Result<TimeZone, &'static str> {
    TimeZone::get(name).map_err(|_| "write the name of a time zone, such as Europe/Berlin or UTC")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_has_a_unit() {
        for (text, seconds) in
            [("90s", 90), ("15m", 900), ("24h", 86_400), ("7d", 604_800), ("1.5h", 5_400), ("1h30m", 5_400), ("10 min", 600)]
        {
            assert_eq!(read_duration(text), Ok(Duration::from_secs(seconds)));
        }
        for bad in ["", "h", "24", "-1h", "1h ago", "1mo", "1M", "1y", "10:00:00", "1us", "99999999999d", "1µ"] {
            assert!(read_duration(bad).unwrap_err().to_string().contains("such as 90s"), "{bad}");
        }
    }

    #[test]
    fn milliseconds_may_have_another_unit() {
        assert_eq!(["0", "600000", "10m", "500ms"].map(read_millis), [0, 600_000, 600_000, 500].map(Ok));
        assert!(read_millis("-1").is_err() && read_millis("1.5").is_err() && read_seconds("1500ms").is_err());
    }

    #[test]
    fn a_time_without_an_offset_is_refused_as_in_the_api() {
        let of_api = serde_json::from_value::<Time>("2026-11-20 12:00".into()).unwrap_err().to_string();
        assert!(of_api.contains("no offset"));
        assert_eq!(read_time("2026-11-20 12:00").unwrap_err().to_string(), of_api);
    }

    #[test]
    fn the_last_colon_separates_the_units() {
        let read = |text| read_line(text).unwrap();
        assert_eq!(read("tee-m"), ("tee-m".to_owned(), None));
        assert_eq!(read("tee-m:2"), ("tee-m".to_owned(), Some(2)));
        assert_eq!(read("size:42 EU/ü#%:3"), ("size:42 EU/ü#%".to_owned(), Some(3)));
        assert!(read_line("size:L").unwrap_err().to_string().ends_with("for example size:L:1"));
        assert!(read_line(":2").is_err() && read_line("tee-m:-1").is_err());
    }
}
