//! Reads a time. The API and the command line accept the same forms.

use std::fmt;

use jiff::civil::{self, DateTime};
use jiff::fmt::temporal::{Pieces, TimeZoneAnnotation};

use super::{LAST_MS, NotATime, Time};

const EPOCH: DateTime = civil::datetime(1970, 1, 1, 0, 0, 0, 0);
const DATE_BYTES: usize = "2026-11-20".len();
/// Longest text that may be a time.
const MAX_TEXT_BYTES: usize = 128;

/// Why a text is not a time. It displays as a sentence that says what to write.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TimeError {
    /// The text has no offset from UTC, so it means a different time in each time zone.
    #[non_exhaustive]
    NoOffset {
        /// Its date and time of day, like `2026-11-20T12:00:00`.
        local: String,
    },
    /// Anything else.
    Malformed,
}

impl Time {
    /// Reads RFC 3339 with any offset, and keeps three fractional digits. Refuses leap seconds.
    ///
    /// Also accepts what databases and languages print by default: a space for the `T`, no seconds, the offsets `+02`, `+0200` and `UTC`,
    /// a space before the offset, and a zone's name after it, as in `+0200 CEST` and `+02:00[Europe/Berlin]`. The offset alone decides: a
    /// name would need a database of time zones, and two machines may have different ones.
    pub fn read(text: &str) -> Result<Self, TimeError> {
        if text.len() > MAX_TEXT_BYTES {
            return Err(TimeError::Malformed);
        }
        match text.get(DATE_BYTES + 1..).and_then(|rest| rest.split_once(' ')) {
            None => read_joined(text),
            Some((_, zone)) => read_with_zone(&text[..text.len() - zone.len() - 1], zone),
        }
    }
}

/// `zone` is what follows the time of day after a space.
fn read_with_zone(start: &str, zone: &str) -> Result<Time, TimeError> {
    let is_name = |word: &str| (3..=5).contains(&word.len()) && word.bytes().all(|byte| byte.is_ascii_uppercase());
    let offset = match zone.split_once(' ') {
        Some((offset, name)) if is_name(name) => offset,
        None if matches!(zone, "UTC" | "GMT" | "Z") => "Z",
        // Names are ambiguous: CST is in Chicago, Havana and Shanghai.
        None if is_name(zone) => return read_joined(start).and(Err(TimeError::Malformed)),
        _ => zone,
    };
    if offset.starts_with(['+', '-', 'Z']) { read_joined(&format!("{start}{offset}")) } else { Err(TimeError::Malformed) }
}

fn read_joined(text: &str) -> Result<Time, TimeError> {
    let pieces = Pieces::parse(text).map_err(|_| TimeError::Malformed)?;
    let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
    let Some(offset) = pieces.to_numeric_offset() else { return Err(TimeError::NoOffset { local: local.to_string() }) };
    // ISO 8601 has more forms than RFC 3339, and jiff reads a leap second as the second before it.
    let has_usual_form = matches!(text.as_bytes().get(13..), Some([b':', _, _, rest @ ..]) if !rest.starts_with(b":60"));
    // RFC 9557: `[!Europe/Berlin]` must be checked against the offset, or refused.
    let needs_check = pieces.time_zone_annotation().is_some_and(TimeZoneAnnotation::is_critical);
    if !has_usual_form || needs_check || offset.seconds().abs() >= 24 * 3_600 {
        return Err(TimeError::Malformed);
    }
    // Not through jiff's `Timestamp`, which ends a day before the year 9999 does.
    let nanos = local.duration_since(EPOCH).as_nanos() - i128::from(offset.seconds()) * 1_000_000_000;
    u64::try_from(nanos.div_euclid(1_000_000)).ok().filter(|ms| *ms <= LAST_MS).map(Time).ok_or(TimeError::Malformed)
}

impl fmt::Display for TimeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoOffset { local } => write!(
                f,
                "the time has no offset from UTC: add that of its time zone on that day, like \"{local}+01:00\" or \"{local}-05:00\". \
                 Add Z only if the time is in UTC"
            ),
            Self::Malformed => NotATime.fmt(f),
        }
    }
}

impl std::error::Error for TimeError {}
