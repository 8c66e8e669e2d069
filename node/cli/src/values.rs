//! Values that several commands read.

use std::time::Duration;

use holdfast_client::IdempotencyKey;
use holdfast_client::api::Time;
use serde::de::DeserializeOwned;
use serde::de::IntoDeserializer as _;
use serde::de::value::Error;

/// Reads `SKU` or `SKU:UNITS`. The name of a SKU may contain colons, too: the last one counts.
pub(crate) fn read_line(text: &str) -> Result<(String, u32), String> {
    let (sku, units) = text.rsplit_once(':').unwrap_or((text, "1"));
    let (sku, units) = (sku.trim(), units.trim());
    if sku.is_empty() {
        return Err("the name of the SKU is missing: write SKU:UNITS, for example tee-m:2".to_owned());
    }
    let wrong = |_| format!("{units:?} is not a number of units: write SKU:UNITS, for example {}:1", text.trim());
    Ok((sku.to_owned(), units.parse().map_err(wrong)?))
}

pub(crate) fn read_key(text: &str) -> Result<IdempotencyKey, String> {
    IdempotencyKey::new(text).map_err(|error| error.to_string())
}

pub(crate) fn read_time(text: &str) -> Result<Time, String> {
    text.parse().map_err(|_| format!("{text:?} is not a time: write it like 2026-11-20T12:00:00Z"))
}

/// Reads a time such as `90s`, `15m`, `24h` or `7d`.
pub(crate) fn read_duration(text: &str) -> Result<Duration, String> {
    let wrong = || format!("{text:?} is not a time: write a number and its unit, such as 90s, 15m, 24h or 7d");
    let (number, unit) = text.split_at_checked(text.len().saturating_sub(1)).ok_or_else(wrong)?;
    let seconds: u64 = match unit {
        "s" => 1,
        "m" => 60,
        "h" => 3_600,
        "d" => 86_400,
        _ => return Err(wrong()),
    };
    let number = number.parse::<u32>().map_err(|_| wrong())?;
    Ok(Duration::from_secs(u64::from(number) * seconds))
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
        for (text, seconds) in [("90s", 90), ("15m", 900), ("24h", 86_400), ("7d", 604_800)] {
            assert_eq!(read_duration(text), Ok(Duration::from_secs(seconds)));
        }
        for bad in ["", "h", "24", "-1h", "1.5h", "1 h", "99999999999d", "1µ"] {
            assert!(read_duration(bad).unwrap_err().contains("such as 90s"), "{bad}");
        }
    }

    #[test]
    fn the_last_colon_separates_the_units() {
        let read = |text| read_line(text).unwrap();
        assert_eq!(read("tee-m"), ("tee-m".to_owned(), 1));
        assert_eq!(read("tee-m:2"), ("tee-m".to_owned(), 2));
        assert_eq!(read("size:42 EU/ü#%:3"), ("size:42 EU/ü#%".to_owned(), 3));
        assert!(read_line("size:L").unwrap_err().ends_with("for example size:L:1"));
        assert!(read_line(":2").is_err() && read_line("tee-m:-1").is_err());
    }
}
