//! Formats the arguments of commands for the audit log. All replicas must write the same text, so changing a word requires a new level.

use crate::{
    Decision, HaltChange, LateConfirm, LineCommand, LineTerms, MAX_PRESALES, MemberCommand, MoreParamsPatch, MoreTerms, ParamsPatch,
    PhaseChange, Presale, PresaleGoods, RecordChange, SettingsPatch, SkuId, SkuOption, SkuOptions, Stamp,
};

pub(super) fn of_member(command: &MemberCommand) -> (&'static str, String) {
    let change = match command {
        MemberCommand::Admit(admission) => return ("member join", admission.addresses.peer.to_string()),
        MemberCommand::Remove { .. } => return ("member remove", String::new()),
        MemberCommand::Arrived { .. } => return ("member arrive", String::new()),
        MemberCommand::Set { change, .. } => change,
    };
    match change {
        RecordChange::Drained(true) => ("member drain", String::new()),
        RecordChange::Drained(false) => ("member resume", String::new()),
        RecordChange::Vote(true) => ("member promote", String::new()),
        RecordChange::Vote(false) => ("member demote", String::new()),
        RecordChange::Weight(weight) => ("member weight", weight.to_string()),
        RecordChange::Addresses(addresses) => ("member move", addresses.peer.to_string()),
    }
}

pub(super) fn of_decision(decision: &Decision, name: impl Fn(SkuId) -> String) -> String {
    let (Decision::Refund { spared, whole_orders } | Decision::Settled { spared, whole_orders }) = decision else {
        return "orders=keep".into();
    };
    let settled = if matches!(decision, Decision::Settled { .. }) { ", settled=true" } else { "" };
    let whole = if *whole_orders { ", whole_orders=true" } else { "" };
    let spare = if spared.is_empty() { "" } else { ", spare=" };
    format!("orders=refund{settled}{whole}{spare}{}", names(spared, name))
}

pub(super) fn of_halt(change: HaltChange) -> &'static str {
    match change {
        HaltChange::Pause => "sku pause",
        HaltChange::Resume => "sku resume",
        HaltChange::CallOff => "sku call-off",
    }
}

/// Formats the parameters that a command sets, with their names in the HTTP API.
pub(super) fn of_params(patch: &ParamsPatch, more: &MoreParamsPatch) -> String {
    let ParamsPatch { max_orders, max_orders_per_buyer, max_skus, cancel_window, default_hold_ttl, max_hold_ttl } = *patch;
    let MoreParamsPatch { max_plans_bytes, max_maps_bytes, max_erased_orders } = *more;
    let named = [
        ("max_orders", max_orders),
        ("max_orders_per_buyer", max_orders_per_buyer.map(u64::from)),
        ("max_skus", max_skus.map(u64::from)),
        ("cancel_window_ms", cancel_window.map(|time| time.0)),
        ("default_hold_ttl_ms", default_hold_ttl.map(|time| time.0)),
        ("max_hold_ttl_ms", max_hold_ttl.map(|time| time.0)),
        ("max_plans_bytes", max_plans_bytes),
        ("max_maps_bytes", max_maps_bytes),
        ("max_erased_orders", max_erased_orders),
    ];
    named.into_iter().filter_map(|(name, value)| Some(format!("{name}={}", value?))).collect::<Vec<_>>().join(", ")
}

pub(super) fn of_line(command: &LineCommand, name: impl Fn(SkuId) -> String) -> (&'static str, String) {
    let (presale, change) = command.as_change();
    let (what, detail) = match change {
        PhaseChange::Set { terms, more, secret: _ } => {
            ("line set", [vec![of_terms(&terms)], of_more_terms(&more, name)].concat().join(", "))
        }
        PhaseChange::Draw(number) => ("line draw", number.into()),
        PhaseChange::End => ("line end", String::new()),
        PhaseChange::Notice(text) => ("line notice", text.unwrap_or_default().into()),
    };
    (what, in_presale(presale, &detail))
}

/// Adds to the `detail` of an act on a line which presale that belongs to.
pub(crate) fn in_presale(presale: Option<&str>, detail: &str) -> String {
    presale.map_or_else(|| detail.to_owned(), |name| format!("presale={name}{}{detail}", if detail.is_empty() { "" } else { ", " }))
}

fn of_more_terms(MoreTerms { joins_at, ranking, waiting_list }: &MoreTerms, name: impl Fn(SkuId) -> String) -> Vec<String> {
    let list = waiting_list.map(|list| {
        let named = [list.opens_at.map(|at| format!("opens_at={}", utc(at))), list.offer_ttl.map(|ttl| format!("offer_ttl_ms={}", ttl.0))];
        format!("waiting_list=[{}]", named.into_iter().flatten().collect::<Vec<_>>().join(" "))
    });
    let ranking = (!ranking.is_empty()).then(|| format!("ranking=[{}]", names(ranking, name)));
    [joins_at.map(|at| format!("joins_at={}", utc(at))), list, ranking].into_iter().flatten().collect()
}

fn names(skus: &[SkuId], name: impl Fn(SkuId) -> String) -> String {
    skus.iter().copied().map(name).collect::<Vec<_>>().join(" ")
}

/// Formats the terms of a waiting line, with their names in the HTTP API.
fn of_terms(terms: &LineTerms) -> String {
    let named = [
        Some(terms.order.draw_at().map_or_else(|| "order=arrival".to_owned(), |at| format!("order=draw, draw_at={}", utc(at)))),
        terms.offer_ttl.map(|ttl| format!("offer_ttl_ms={}", ttl.0)),
        terms.per_second.map(|pace| format!("per_second={pace}")),
        Some(format!("max_quantity={}, max_places={}", terms.max_quantity, terms.max_places)),
        terms.order.format().map(|format| format!("beacon_format={format}")),
        terms.order.beacon().map(|beacon| format!("beacon={beacon}")),
    ];
    named.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Formats the settings that a command sets, with their names in the HTTP API. The title comes last, because it may be long.
pub(super) fn settings(patch: &SettingsPatch, options: &SkuOptions, name: impl Fn(SkuId) -> String) -> Vec<String> {
    let late_confirm = patch.late_confirm.map(|late| match late {
        LateConfirm::Refuse => "refuse",
        LateConfirm::Reacquire => "reacquire",
    });
    let named = [
        ("opens_at", patch.opens_at.map(|at| at.map(utc))),
        ("closes_at", patch.closes_at.map(|at| at.map(utc))),
        ("per_buyer_limit", patch.per_buyer_limit.map(|limit| limit.map(|limit| limit.to_string()))),
        ("hold_ttl_ms", patch.hold_ttl.map(|ttl| Some(ttl.0.to_string()))),
    ];
    let last = [
        ("late_confirm", late_confirm.map(|late| Some(late.to_owned()))),
        ("title", patch.title.as_ref().map(|title| title.as_deref().map(str::to_owned))),
    ];
    let options = options.iter().map(|option| of_option(option, &name)).map(|(name, value)| (name, Some(value)));
    let set = named.into_iter().chain(options).chain(last).filter_map(|(name, value)| value.map(|value| (name, value)));
    set.map(|(name, value)| format!("{name}={}", value.as_deref().unwrap_or("null"))).collect()
}

/// Returns an option's name and value. The value is `None` if the option removes the setting.
fn of_option(option: &SkuOption, name: impl Fn(SkuId) -> String) -> (&'static str, Option<String>) {
    match option {
        SkuOption::MaxHoldTtl(ttl) => ("max_hold_ttl_ms", ttl.map(|ttl| ttl.0.to_string())),
        SkuOption::IsSale => ("kind", Some("sale".into())),
        SkuOption::InSale(sale) => ("sale", sale.map(name)),
        SkuOption::Plan(id) => ("plan", Some(id.to_string())),
        SkuOption::Picture(id) => ("picture", id.map(|id| id.to_string())),
        SkuOption::Stops(stops) => ("stops", Some(format!("[{}]", stops.join("; ")))),
        SkuOption::PresaleGoods(all) => {
            let of_one = |PresaleGoods { presale, skus }: &PresaleGoods| format!("{presale}: {}", names(skus, &name));
            ("presale_goods", Some(format!("[{}]", all.iter().take(MAX_PRESALES).map(of_one).collect::<Vec<_>>().join("; "))))
        }
        SkuOption::Presales(presales) => {
            ("presales", Some(format!("[{}]", presales.iter().take(MAX_PRESALES).map(of_presale).collect::<Vec<_>>().join("; "))))
        }
    }
}

fn of_presale(presale: &Presale) -> String {
    let named = [
        Some(format!("{} opens_at={}", presale.name, utc(presale.opens_at))),
        presale.closes_at.map(|at| format!("closes_at={}", utc(at))),
        presale.up_to.map(|units| format!("up_to={units}")),
        presale.per_buyer_limit.map(|limit| format!("per_buyer_limit={limit}")),
    ];
    named.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

/// A time as the API writes it. The date is computed as in Howard Hinnant's `civil_from_days`: years begin in March, so that a leap day
/// ends one.
pub(super) fn utc(at: Stamp) -> String {
    let (days, ms) = (at.0 / 86_400_000 + 719_468, at.0 % 86_400_000);
    let (era, of_era) = (days / 146_097, days % 146_097);
    let year = (of_era - of_era / 1_460 + of_era / 36_524 - of_era / 146_096) / 365;
    let of_year = of_era - (365 * year + year / 4 - year / 100);
    let from_march = (5 * of_year + 2) / 153;
    let day = of_year - (153 * from_march + 2) / 5 + 1;
    let month = if from_march < 10 { from_march + 3 } else { from_march - 9 };
    let year = year + era * 400 + u64::from(month <= 2);
    let (hour, minute, second) = (ms / 3_600_000, ms / 60_000 % 60, ms / 1_000 % 60);
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{:03}Z", ms % 1_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_written_as_the_api_does() {
        for (at, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (951_782_400_000, "2000-02-29T00:00:00.000Z"),
            (1_709_251_199_999, "2024-02-29T23:59:59.999Z"),
            (1_700_000_000_001, "2023-11-14T22:13:20.001Z"),
            (4_107_542_400_000, "2100-03-01T00:00:00.000Z"),
        ] {
            assert_eq!(utc(Stamp(at)), text);
        }
        assert!(utc(Stamp(u64::MAX)).ends_with('Z'));
    }
}
