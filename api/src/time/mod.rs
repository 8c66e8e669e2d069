//! Times in the contract's format: RFC 3339, UTC, with milliseconds.

mod read;

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use utoipa::ToSchema;

pub use self::read::TimeError;

/// Length of a time as text: `2026-11-20T12:00:00.000Z`.
pub const TIME_BYTES: usize = 24;

/// Last millisecond of the year 9999: a year has four digits.
const LAST_MS: u64 = 253_402_300_799_999;
const DAY_MS: u64 = 86_400_000;
/// Days from 0000-03-01 to 1970-01-01. Counting years from March puts the leap day at the end of the year.
const DAYS_TO_1970: u64 = 719_468;

/// A time in UTC with milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, ToSchema)]
#[schema(value_type = String, format = DateTime, example = "2026-11-20T12:00:00.000Z")]
pub struct Time(pub u64);

/// The text is not an RFC 3339 time from 1970 to 9999.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotATime;

impl Time {
    /// The time as text, without allocation. A time after the year 9999 is written as that year's last millisecond.
    pub fn to_ascii(self) -> [u8; TIME_BYTES] {
        let ms = self.0.min(LAST_MS);
        let (year, month, day) = civil_from_days(ms / DAY_MS);
        let in_day = ms % DAY_MS;
        let mut out = *b"0000-00-00T00:00:00.000Z";
        put(&mut out[0..4], year);
        put(&mut out[5..7], month);
        put(&mut out[8..10], day);
        put(&mut out[11..13], in_day / 3_600_000);
        put(&mut out[14..16], in_day / 60_000 % 60);
        put(&mut out[17..19], in_day / 1_000 % 60);
        put(&mut out[20..23], in_day % 1_000);
        out
    }
}

/// Writes `number` right-aligned into `digits`.
fn put(digits: &mut [u8], mut number: u64) {
    for digit in digits.iter_mut().rev() {
        *digit = b"0123456789"[usize::try_from(number % 10).unwrap_or(0)];
        number /= 10;
    }
}

/// Year, month and day of a day number since 1970. This is Howard Hinnant's `civil_from_days` (chrono-compatible low-level date algorithms)
/// without negative days.
fn civil_from_days(days: u64) -> (u64, u64, u64) {
    let shifted = days + DAYS_TO_1970;
    let era = shifted / 146_097;
    let day_of_era = shifted % 146_097;
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let from_march = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * from_march + 2) / 5 + 1;
    let month = if from_march < 10 { from_march + 3 } else { from_march - 9 };
    (year_of_era + era * 400 + u64::from(month <= 2), month, day)
}

impl FromStr for Time {
    type Err = NotATime;

    /// Like [`Time::read`], whose error names the cause.
    fn from_str(text: &str) -> Result<Self, NotATime> {
        Self::read(text).map_err(|_| NotATime)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(std::str::from_utf8(&self.to_ascii()).map_err(|_| fmt::Error)?)
    }
}

impl fmt::Display for NotATime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "must be a time from 1970 to 9999 with its offset from UTC, like \"2026-11-20T12:00:00Z\" or \"2026-11-20T13:00:00+01:00\"",
        )
    }
}

impl std::error::Error for NotATime {}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Cow::<'de, str>::deserialize(deserializer)?;
        Self::read(&text).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parsed(text: &str) -> Result<u64, NotATime> {
        text.parse::<Time>().map(|time| time.0)
    }

    #[test]
    fn known_times_are_written_correctly() {
        assert_eq!(Time(0).to_string(), "1970-01-01T00:00:00.000Z");
        assert_eq!(Time(951_782_400_000).to_string(), "2000-02-29T00:00:00.000Z");
        assert_eq!(Time(1_000_000_000_000).to_string(), "2001-09-09T01:46:40.000Z");
        assert_eq!(Time(4_107_542_399_999).to_string(), "2100-02-28T23:59:59.999Z");
        assert_eq!(Time(u64::MAX).to_string(), "9999-12-31T23:59:59.999Z");
    }

    #[test]
    fn offsets_and_fractions_are_read() {
        assert_eq!(parsed("2001-09-09T01:46:40Z"), Ok(1_000_000_000_000));
        assert_eq!(parsed("2001-09-09T03:46:40.5+02:00"), Ok(1_000_000_000_500));
        assert_eq!(parsed("2001-09-08T21:16:40.123456789-04:30"), Ok(1_000_000_000_123));
        assert_eq!(parsed("1969-12-31T23:00:00-01:00"), Ok(0));
        assert_eq!(parsed("9999-12-31T23:59:59.999Z"), Ok(LAST_MS));
    }

    #[test]
    fn times_are_read_as_databases_and_languages_print_them() {
        for text in [
            "2027-10-31 02:30:00+01:00",
            "2027-10-31 02:30:00.000000+01",
            "2027-10-31T02:30:00+0100",
            "2027-10-31T02:30+01:00",
            "2027-10-31 01:30Z",
            "2027-10-31t01:30:00z",
            "2027-10-31 02:30:00 +0100",
            "2027-10-30 20:30:00.0000000 -05:00",
            "2027-10-31 01:30:00 UTC",
            "2027-10-31 02:30:00 +0100 CET",
            "2027-10-31T03:30:00+02:00[Europe/Helsinki]",
            "2027-10-31T01:30Z[UTC]",
        ] {
            assert_eq!(text.parse::<Time>().map(|time| time.to_string()).as_deref(), Ok("2027-10-31T01:30:00.000Z"), "{text}");
        }
    }

    #[test]
    fn a_time_without_an_offset_is_refused_by_naming_the_offset() {
        for text in [
            "2027-10-31T02:30:00",
            "2027-10-31 02:30:00.000",
            "2027-10-31T02:30",
            "2027-10-31 02:30:00 CET",
            "2027-10-31T02:30[Europe/Berlin]",
        ] {
            let error = serde_json::from_value::<Time>(text.into()).unwrap_err().to_string();
            assert!(
                error.starts_with("the time has no offset from UTC") && error.contains("\"2027-10-31T02:30:00+01:00\""),
                "{text}: {error}"
            );
        }
        assert_eq!(Time::read("2027-10-31"), Err(TimeError::NoOffset { local: "2027-10-31T00:00:00".into() }));
        let error = serde_json::from_value::<Time>("soon".into()).unwrap_err().to_string();
        assert_eq!(error, NotATime.to_string());
    }

    #[test]
    fn nonsense_is_refused() {
        for text in [
            "",
            "now",
            "2026-11-20",
            "2026-11-20T12:00:00",
            "2026-11-20_12:00:00Z",
            "2026-11-20  12:00:00Z",
            "2026-11-20T12:00.5Z",
            "2026-11-20T12Z",
            "2026-13-01T00:00:00Z",
            "2026-00-01T00:00:00Z",
            "2026-02-29T00:00:00Z",
            "2100-02-29T00:00:00Z",
            "2026-04-31T00:00:00Z",
            "2026-11-20T24:00:00Z",
            "2026-11-20T12:60:00Z",
            "2026-12-31T23:59:60Z",
            "2026-11-20T12:00:00.Z",
            "2026-11-20T12:00:00.1234567890Z",
            "2026-11-20T12:00:00+2",
            "2026-11-20T12:00:00+020",
            "2026-11-20T12:00:00+02:",
            "2026-11-20T12:00:00+02:0",
            "2026-11-20T12:00:00+24:00",
            "2026-11-20T12:00:00Zx",
            "+026-11-20T12:00:00Z",
            "2026-11-20T12:00:00 01:00",
            "2026-11-20T12:00:0 0Z",
            "2026-11-20T12:00:00 UTC+2",
            "2026-11-20T12:00:00+02:00 UTC",
            "2026-11-20T12:00:00+02:00 CEST",
            "2026-11-20 02:00:00 PM",
            "2026-11-20T12:00:00+01:00[!Europe/Berlin]",
            "1969-12-31T23:59:59.999Z",
            "1960-01-01T00:00:00Z",
            "0000-01-01T00:00:00Z",
            "9999-12-31T23:59:59-00:01",
            "２026-11-20T12:00:00Z",
        ] {
            assert_eq!(parsed(text), Err(NotATime), "{text}");
        }
    }

    proptest! {
        #[test]
        fn text_and_number_are_inverse(ms in 0..=LAST_MS) {
            let text = Time(ms).to_string();
            prop_assert_eq!(text.len(), TIME_BYTES);
            prop_assert_eq!(parsed(&text), Ok(ms));
        }

        #[test]
        fn text_sorts_as_time(a in 0..=LAST_MS, b in 0..=LAST_MS) {
            prop_assert_eq!(Time(a).to_string().cmp(&Time(b).to_string()), a.cmp(&b));
        }

        #[test]
        fn any_text_is_read_or_refused(text in "[0-9TZ:+. \\-]{0,32}|.{0,32}") {
            if let Ok(ms) = parsed(&text) {
                prop_assert!(ms <= LAST_MS);
            }
        }
    }
}
