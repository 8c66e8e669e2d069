//! Checks the settings of a SKU.

use holdfast_api::limits::MAX_TITLE_CHARS;
use holdfast_api::{LateConfirm, NewSku, SkuPatch, Time};
use holdfast_inventory::{self as core, Millis, SettingsPatch, SkuOption, SkuOptions, Stamp};

use crate::reply::Reply;

const ZERO_LIMIT: &str = "The limit must be at least 1. For no limit, leave it out or set it to null (`none` on the command line). To stop the \
                          sale, close the SKU.";

/// The settings of a new SKU.
pub(crate) fn of_new(body: &NewSku, max_hold_ttl: Millis) -> Result<(SettingsPatch, SkuOptions), Reply> {
    check_hours(body.opens_at, body.closes_at)?;
    let more = body.max_hold_ttl_ms.map(|ttl| SkuOption::MaxHoldTtl(Some(Millis(ttl)))).into_iter().collect();
    checked(
        SettingsPatch {
            title: body.title.as_deref().map(|title| Some(title.into())),
            opens_at: body.opens_at.map(|time| Some(stamp(time))),
            closes_at: body.closes_at.map(|time| Some(stamp(time))),
            per_buyer_limit: body.per_buyer_limit.map(Some),
            hold_ttl: body.hold_ttl_ms.map(Millis),
            late_confirm: body.late_confirm.map(late_confirm),
        },
        more,
        max_hold_ttl,
    )
}

/// The settings that a patch changes.
pub(crate) fn of_patch(body: &SkuPatch, max_hold_ttl: Millis) -> Result<(SettingsPatch, SkuOptions), Reply> {
    check_hours(body.opens_at.flatten(), body.closes_at.flatten())?;
    let more = body.max_hold_ttl_ms.map(|ttl| SkuOption::MaxHoldTtl(ttl.map(Millis))).into_iter().collect();
    checked(
        SettingsPatch {
            title: body.title.as_ref().map(|title| title.as_deref().map(Into::into)),
            opens_at: body.opens_at.map(|time| time.map(stamp)),
            closes_at: body.closes_at.map(|time| time.map(stamp)),
            per_buyer_limit: body.per_buyer_limit,
            hold_ttl: body.hold_ttl_ms.map(Millis),
            late_confirm: body.late_confirm.map(late_confirm),
        },
        more,
        max_hold_ttl,
    )
}

/// Checks that the default hold time does not exceed the maximum hold time.
pub(super) fn check_longest(hold: Millis, longest: Option<Millis>) -> Result<(), Reply> {
    if longest.is_none_or(|longest| longest >= hold) {
        return Ok(());
    }
    let detail = format!("Orders are held for {hold} unless they ask for less, so the longest hold cannot be shorter.");
    Err(Reply::malformed_at("/max_hold_ttl_ms", detail))
}

fn check_hours(opens_at: Option<Time>, closes_at: Option<Time>) -> Result<(), Reply> {
    if opens_at.zip(closes_at).is_some_and(|(opens, closes)| closes <= opens) {
        return Err(Reply::malformed_at("/closes_at", "The sale must close after it opens. Correct one of the two times."));
    }
    Ok(())
}

/// Checks a free text, such as a title: at most `most` characters, and no control characters, which could manipulate terminals and logs.
pub(crate) fn check_text(pointer: &str, text: &str, most: usize) -> Result<(), Reply> {
    if text.chars().count() > most {
        return Err(Reply::malformed_at(pointer, format!("{pointer} may have at most {most} characters.")));
    }
    if text.chars().any(char::is_control) {
        return Err(Reply::malformed_at(pointer, format!("{pointer} must not have control characters.")));
    }
    Ok(())
}

fn checked(settings: SettingsPatch, more: SkuOptions, max_hold_ttl: Millis) -> Result<(SettingsPatch, SkuOptions), Reply> {
    if let Some(Some(title)) = &settings.title {
        check_text("/title", title, MAX_TITLE_CHARS)?;
    }
    if settings.per_buyer_limit == Some(Some(0)) {
        return Err(Reply::malformed_at("/per_buyer_limit", ZERO_LIMIT));
    }
    for (pointer, ttl) in [("/hold_ttl_ms", settings.hold_ttl), ("/max_hold_ttl_ms", more.max_hold_ttl())] {
        if ttl.is_some_and(|ttl| ttl > max_hold_ttl) {
            return Err(Reply::malformed_at(pointer, format!("The hold time may be at most {max_hold_ttl} on this cluster.")));
        }
    }
    Ok((settings, more))
}

fn stamp(time: Time) -> Stamp {
    Stamp(time.0)
}

fn late_confirm(word: LateConfirm) -> core::LateConfirm {
    match word {
        LateConfirm::Refuse => core::LateConfirm::Refuse,
        LateConfirm::Reacquire => core::LateConfirm::Reacquire,
    }
}
