//! Keeps the hours of a postponed sale on the clock across a change of daylight saving.
//!
//! The cluster knows no time zone, and moves all times by one duration. If the clocks change between a closing's old and new date, but not
//! between those of the opening, a sale from 10:00 to 18:00 then ends at 17:00 or 19:00. This machine's zone need not be that of the
//! event, so it only decides whether the command asks for the zone.

use holdfast_client::Client;
use holdfast_client::api::{MovedTime, Postpone, SkuInfo, Time};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

use super::hours;
use crate::failure::Failure;

/// Postpones a SKU. With a `zone`, its other times keep their distance from the opening on the clocks of that zone.
pub(super) async fn postpone(client: &Client, name: &str, asked: &Postpone, zone: Option<&TimeZone>) -> Result<SkuInfo, Failure> {
    let now = Time(Timestamp::now().as_millisecond().unsigned_abs());
    let Some(zone) = zone else {
        let mut dry = *asked;
        dry.dry_run = true;
        refuse_shift(&client.postpone_sku(name, &dry).await?.moved, asked.opens_at, now, &TimeZone::system())?;
        return Ok(client.postpone_sku(name, asked).await?);
    };
    let mut sku = client.postpone_sku(name, asked).await?;
    let kept = on_the_clock(&sku.moved, asked.opens_at, now, zone);
    let corrected: Vec<MovedTime> = kept.iter().filter(|time| !sku.moved.contains(time)).cloned().collect();
    if !asked.dry_run && !corrected.is_empty() {
        hours::set(client, &corrected).await.map_err(|failure| {
            let commands: Vec<String> = corrected.chunks(1).map(hours::command).collect();
            Failure::Failed(format!("{name} is postponed, but then: {} Still to do: {}", failure.detail(), commands.join("; ")))
        })?;
        sku = client.sku_info(name).await?;
    }
    sku.moved = kept;
    Ok(sku)
}

/// Fails if the clocks of `zone` would show one of the times an hour off.
fn refuse_shift(moved: &[MovedTime], opening: Time, now: Time, zone: &TimeZone) -> Result<(), Failure> {
    let shifted = moved.iter().zip(on_the_clock(moved, opening, now, zone)).find(|(time, kept)| time.after != kept.after);
    let told = shifted.and_then(|(time, kept)| {
        let (at, wanted) = (local(time.after, zone)?.strftime("%F %R %Z").to_string(), local(kept.after, zone)?.strftime("%R").to_string());
        Some(format!(
            "the clocks change, so {} at {at} instead of {wanted}. To keep the hours on the clock, add --time-zone {}. To keep their \
             length, add --time-zone UTC. Nothing was changed",
            hours::event(time),
            zone.iana_name().unwrap_or("ZONE")
        ))
    });
    told.map_or(Ok(()), |told| Err(Failure::Failed(told)))
}

/// The moved times, corrected for the changes of the clocks in `zone`. `opening` is the new opening. A time that has passed moves from
/// `now`.
fn on_the_clock(moved: &[MovedTime], opening: Time, now: Time, zone: &TimeZone) -> Vec<MovedTime> {
    let offset_ms = |time: Time| local(time, zone).map_or(0, |at| 1_000 * i64::from(at.offset().seconds()));
    let change_ms = |time: &MovedTime| offset_ms(time.after) - offset_ms(time.before.map_or(now, |before| before.max(now)));
    let of_opening = moved.iter().find(|time| time.after == opening).map_or(0, change_ms);
    let keep = |time: &MovedTime| {
        let mut kept = time.clone();
        kept.after = Time(time.after.0.saturating_add_signed(of_opening - change_ms(time)));
        kept
    };
    moved.iter().map(keep).collect()
}

fn local(time: Time, zone: &TimeZone) -> Option<ZonedDateTime> {
    Some(Timestamp::from_millisecond(time.0.try_into().ok()?).ok()?.to_zoned_datetime(zone.clone()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_that_shifts_against_the_opening_is_refused_or_kept_on_the_clock() {
        let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let time = |text: &str| Time::read(&format!("2027-{text}:00:00Z")).unwrap();
        for (now, opens, closes, kept) in [
            ("02-01T09", ["03-01T09", "03-08T09"], ["03-27T17", "04-03T17"], "04-03T16"),
            ("02-01T09", ["03-22T09", "03-29T08"], ["04-03T16", "04-10T15"], "04-10T16"),
            ("02-01T09", ["03-22T09", "03-29T08"], ["03-22T17", "03-29T16"], "03-29T16"),
            ("02-01T09", ["03-01T09", "03-08T09"], ["03-01T17", "03-08T17"], "03-08T17"),
            ("05-01T09", ["03-01T09", "05-08T09"], ["06-01T16", "06-08T16"], "06-08T16"),
        ] {
            let moved = [("opens_at", opens), ("closes_at", closes)]
                .map(|(field, [before, after])| MovedTime::new("tour", None, field, Some(time(before)), time(after)));
            let (opening, now) = (time(opens[1]), time(now));
            let times = |zone: &TimeZone| on_the_clock(&moved, opening, now, zone).iter().map(|it| it.after).collect::<Vec<_>>();
            assert_eq!(times(&berlin), [opening, time(kept)]);
            assert_eq!(times(&TimeZone::UTC), [opening, time(closes[1])]);
            let refusal = refuse_shift(&moved, opening, now, &berlin).err().map(|failure| failure.to_string());
            assert_eq!(refusal.is_some_and(|told| told.contains("instead of 18:00")), kept != closes[1]);
        }
    }
}
