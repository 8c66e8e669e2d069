//! Finds the times of a postponed sale that a change of daylight saving shifts on the clock.
//!
//! The cluster knows no time zone, and moves all times by one duration. If the clocks change between a closing's old and new date, but not
//! between those of the opening, a sale from 10:00 to 18:00 then ends at 17:00 or 19:00.

use holdfast_client::api::{MovedTime, Time};
use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::hours;
use crate::output;

/// Warns of each such time in this machine's zone, and names the commands that restore it. `opening` is the new opening.
pub(super) fn warn(moved: &[MovedTime], opening: Time) {
    for line in warnings(moved, opening, &TimeZone::system()) {
        output::warning(&line);
    }
}

fn warnings(moved: &[MovedTime], opening: Time, zone: &TimeZone) -> Vec<String> {
    let local = |time: Time| Some(Timestamp::from_millisecond(time.0.try_into().ok()?).ok()?.to_zoned_datetime(zone.clone()));
    let change_ms =
        |time: &MovedTime| Some(1_000 * i64::from(local(time.after)?.offset().seconds() - local(time.before?)?.offset().seconds()));
    let of_opening = moved.iter().find(|time| time.after == opening).and_then(change_ms).unwrap_or(0);
    let warning = |time: &MovedTime| {
        let mut kept = time.clone();
        kept.after = Time(time.after.0.checked_add_signed(of_opening - change_ms(time)?)?);
        let (shifted, wanted) = (local(time.after)?.strftime("%F %R %Z"), local(kept.after)?.strftime("%R"));
        let (what, command) = (hours::event(time), hours::command(std::slice::from_ref(&kept)));
        (kept != *time).then(|| format!("warning: the clocks change, so {what} at {shifted}. For {wanted}: {command}"))
    };
    moved.iter().filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_time_that_shifts_against_the_opening_is_named() {
        let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let time = |text: &str| Time::read(&format!("2027-{text}:00:00Z")).unwrap();
        let postponed = |opens: [&str; 2], closes: [&str; 2]| {
            let moved = |field, [before, after]: [&str; 2]| MovedTime::new("tour", None, field, Some(time(before)), time(after));
            warnings(&[moved("opens_at", opens), moved("closes_at", closes)], time(opens[1]), &berlin)
        };
        let warning = |shifted, kept| {
            [format!(
                "warning: the clocks change, so tour closes at {shifted}. For 18:00: holdfast sku set tour --closes-at {}",
                time(kept)
            )]
        };
        assert_eq!(postponed(["03-01T09", "03-08T09"], ["03-27T17", "04-03T17"]), warning("2027-04-03 19:00 CEST", "04-03T16"));
        assert_eq!(postponed(["03-22T09", "03-29T08"], ["04-03T16", "04-10T15"]), warning("2027-04-10 17:00 CEST", "04-10T16"));
        assert!(postponed(["03-22T09", "03-29T08"], ["03-22T17", "03-29T16"]).is_empty());
        assert!(postponed(["03-01T09", "03-08T09"], ["03-01T17", "03-08T17"]).is_empty());
    }
}
