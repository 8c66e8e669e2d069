//! Reads the times that `date` and systemd print, such as `Sun Mar 14 19:30:00 UTC 2027` and `Sun 2027-03-14 20:30:00 CET`.

use holdfast_client::api::{Time, TimeError};
use jiff::civil::DateTime;
use jiff::tz::TimeZone;

/// The accepted formats, after zone, commas and repeated spaces are removed.
const FORMS: [&str; 5] =
    ["%a %Y-%m-%d %H:%M:%S%.f", "%a %b %d %H:%M:%S %Y", "%a %b %d %I:%M:%S %p %Y", "%a %d %b %Y %H:%M:%S", "%a %d %b %Y %I:%M:%S %p"];

/// Parses a time; `None` if it has none of the formats. Zone abbreviations are ambiguous, so only UTC and the abbreviation of the `local`
/// zone are accepted.
pub(crate) fn read(text: &str, local: impl FnOnce() -> TimeZone) -> Option<Result<Time, TimeError>> {
    let is_zone = |word: &&str| word.starts_with(['+', '-']) || (word.len() > 2 && word.bytes().all(|byte| byte.is_ascii_uppercase()));
    let (zones, words): (Vec<&str>, Vec<&str>) = text.split([' ', ',']).filter(|word| !word.is_empty()).partition(is_zone);
    let civil = FORMS.iter().find_map(|form| DateTime::strptime(form, words.join(" ")).ok())?;
    Some(match zones[..] {
        [zone] if zone.starts_with(['+', '-']) || matches!(zone, "UTC" | "GMT") => Time::read(&format!("{civil} {zone}")),
        [name] => in_zone(civil, name, &local()).map_or_else(|| Time::read(&civil.to_string()), Ok),
        _ => Time::read(&civil.to_string()),
    })
}

/// Resolves a local time whose zone abbreviation is `name`. The abbreviation also disambiguates the repeated hour when summer time ends.
fn in_zone(civil: DateTime, name: &str, zone: &TimeZone) -> Option<Time> {
    let ambiguous = zone.to_ambiguous_timestamp(civil);
    let mut moments = [ambiguous.earlier(), ambiguous.later()].into_iter().flatten();
    let moment = moments.find(|moment| zone.to_datetime(*moment) == civil && zone.to_offset_info(*moment).abbreviation() == name)?;
    moment.as_millisecond().try_into().ok().map(Time)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_berlin(text: &str) -> Option<Result<String, TimeError>> {
        read(text, || TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap()).map(|time| time.map(|time| time.to_string()))
    }

    #[test]
    fn each_printed_form_is_the_same_moment() {
        for text in [
            "Sun Mar  7 19:30:00 UTC 2027",
            "Sun Mar  7 07:30:00 PM UTC 2027",
            "Sun 07 Mar 2027 07:30:00 PM UTC",
            "Sun  7 Mar 2027 20:30:00 CET",
            "Sun, 07 Mar 2027 14:30:00 -0500",
            "Sun Mar  7 22:30:00 +03 2027",
            "Sun 2027-03-07 19:30:00 UTC",
            "Sun 2027-03-07 20:30:00.000000 CET",
        ] {
            assert_eq!(in_berlin(text), Some(Ok("2027-03-07T19:30:00.000Z".into())), "{text}");
        }
    }

    #[test]
    fn no_zone_is_guessed() {
        assert_eq!(in_berlin("Sun 2027-10-31 02:30:00 CEST"), Some(Ok("2027-10-31T00:30:00.000Z".into())));
        assert_eq!(in_berlin("Sun 2027-10-31 02:30:00 CET"), Some(Ok("2027-10-31T01:30:00.000Z".into())));
        for text in ["Sun 2027-03-07 19:30:00 CST", "Sun 2027-03-07 19:30:00 CEST", "Sun 2027-03-07 19:30:00"] {
            assert!(matches!(in_berlin(text), Some(Err(TimeError::NoOffset { .. }))), "{text}");
        }
        assert_eq!(in_berlin("Mon 2027-03-07 19:30:00 UTC"), None, "it is a Sunday");
    }
}
