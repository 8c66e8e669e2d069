//! Values that several commands read.

use std::time::Duration;

use holdfast_client::IdempotencyKey;
use holdfast_client::api::Time;
use holdfast_client::api::limits::MAX_STOCK;
use jiff::SpanRelativeTo;
use jiff::fmt::friendly::SpanParser;
use serde::de::DeserializeOwned;
use serde::de::IntoDeserializer as _;
use serde::de::value::Error;

/// Reads `SKU` or `SKU:UNITS`. The name of a SKU may contain colons, too: the last one counts.
pub(crate) fn read_line(text: &str) -> Result<(String, Option<u32>), String> {
    let (sku, units) = text.rsplit_once(':').map_or((text.trim(), None), |(sku, units)| (sku.trim(), Some(units.trim())));
    if sku.is_empty() {
        return Err("the name of the SKU is missing: write SKU:UNITS, for example tee-m:2".to_owned());
    }
    let wrong = |units: &str| format!("{units:?} is not a number of units: write SKU:UNITS, for example {}:1", text.trim());
    Ok((sku.to_owned(), units.map(|units| units.parse().map_err(|_| wrong(units))).transpose()?))
}

pub(crate) fn read_key(text: &str) -> Result<IdempotencyKey, String> {
    IdempotencyKey::new(text).map_err(|error| error.to_string())
}

/// Reads a moment, such as `2027-03-14T19:30:00Z`.
pub fn read_time(text: &str) -> Result<Time, String> {
    Time::read(text).map_err(|error| error.to_string())
}

/// Reads a time such as `500ms`, `90s`, `1h30m` or `7d`. A day has 24 hours.
pub fn read_duration(text: &str) -> Result<Duration, String> {
    // `10:00` could be hours or minutes.
    let span = SpanParser::new().parse_span(text).ok().filter(|_| !text.contains(':'));
    let duration = span.and_then(|span| Duration::try_from(span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?).ok());
    let in_whole_millis = duration.filter(|duration| duration.subsec_nanos() % 1_000_000 == 0);
    in_whole_millis.ok_or_else(|| format!("{text:?} is not a time: write a number and its unit, such as 90s, 15m, 24h or 7d"))
}

/// Reads a number of milliseconds, or a time with its unit.
pub(crate) fn read_millis(text: &str) -> Result<u64, String> {
    text.parse().or_else(|_| u64::try_from(read_duration(text)?.as_millis()).map_err(|error| error.to_string()))
}

/// Reads a time with its unit, which must be whole seconds.
pub(crate) fn read_seconds(text: &str) -> Result<u64, String> {
    let duration = read_duration(text)?;
    if duration.subsec_nanos() == 0 { Ok(duration.as_secs()) } else { Err(format!("{text:?} is not a whole number of seconds")) }
}

/// A setting, or the word `none`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OrNone<T>(pub(crate) Option<T>);

pub(crate) fn or_none<T>(text: &str, read: impl Fn(&str) -> Result<T, String>) -> Result<OrNone<T>, String> {
    if text.eq_ignore_ascii_case("none") { Ok(OrNone(None)) } else { read(text).map(|value| OrNone(Some(value))) }
}

/// Reads a limit of units. The cluster refuses 0.
pub(crate) fn read_limit(text: &str) -> Result<OrNone<u32>, String> {
    or_none(text, |text| text.parse().map_err(|_| "write a number of units, or `none` for no limit".to_owned()))
}

/// Reads a stock or a ceiling.
pub(crate) fn read_stock(text: &str) -> Result<OrNone<u64>, String> {
    let wrong = || format!("write a number of units up to {MAX_STOCK}, or `none` for no limit");
    or_none(text, |text| text.parse().ok().filter(|units| *units <= MAX_STOCK).ok_or_else(wrong))
}

/// Reads a word of the contract. The error lists those that it knows.
pub(crate) fn read_word<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    T::deserialize(text.into_deserializer()).map_err(|error: Error| error.to_string())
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
            assert!(read_duration(bad).unwrap_err().contains("such as 90s"), "{bad}");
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
        assert_eq!(read_time("2026-11-20 12:00"), Err(of_api));
    }

    #[test]
    fn the_last_colon_separates_the_units() {
        let read = |text| read_line(text).unwrap();
        assert_eq!(read("tee-m"), ("tee-m".to_owned(), None));
        assert_eq!(read("tee-m:2"), ("tee-m".to_owned(), Some(2)));
        assert_eq!(read("size:42 EU/ü#%:3"), ("size:42 EU/ü#%".to_owned(), Some(3)));
        assert!(read_line("size:L").unwrap_err().ends_with("for example size:L:1"));
        assert!(read_line(":2").is_err() && read_line("tee-m:-1").is_err());
    }
}
