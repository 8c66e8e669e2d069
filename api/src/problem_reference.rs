//! The table of problem types in `docs/reference/problems.md`, generated from the code.

use std::fmt::Write;

use crate::{ProblemKind, ProblemType};

/// When a node answers with this type, and the extension fields of its body.
fn description(kind: ProblemKind) -> (&'static str, &'static str) {
    match kind {
        ProblemKind::Released(kind) => of_released(kind),
        ProblemKind::NotGoods => ("the request names a sale where it must name goods", "`sku`, `index`"),
        ProblemKind::NotAChoice => ("a choice is not under the SKU whose queue the buyer joins", "`sku`, `index`"),
        ProblemKind::PresaleFull => ("the order would exceed the `up_to` of its presale", "`sku`, `opens_at`, `index`"),
        ProblemKind::SaleRule => (
            "the settings break a rule of sales: `not-a-sale`, `circle`, `sale-moves`, `too-deep`, `too-many-skus`, `no-limit`, `same-seats`, `leaves-rules`, `counts-forgotten`, `has-line`, `line-runs`, `line-in-sale`, `too-many-lines`, `not-under`, `unknown-presale`, `presale-has-line`, `presale-in-sale`, `presale-without-opening`, `presale-before-line`, `presale-with-line`, `two-plans` or `line-on-train`. Or the state of a call-off forbids the call: `called-off`, `not-called-off`, `undecided-items` or `level`. With the last two, the sale has stopped",
            "`rule`, `sku`, `limit`, `opens_at`, `index`",
        ),
        ProblemKind::SkuActive => (
            "the SKU to retire is `not-closed`, has `holds`, is `called-off` and still has paid orders, is in a sale whose `line-runs`, or is a sale that still `has-skus`",
            "`rule`, `sku`, `index`",
        ),
        ProblemKind::BuyerActive => {
            ("the buyer to erase has an order that is held, or whose idempotency key is still remembered", "`index`")
        }
        ProblemKind::OrderErased => {
            ("the request replaces an order whose buyer was erased, or returns a part of it: cancel it whole", "`index`")
        }
        ProblemKind::SeatTaken => (
            "a seat to order or to block is held, sold or blocked; or a seat to unblock or a house seat is not blocked",
            "`sku`, `pointer`, `index`",
        ),
        ProblemKind::NotTogether => {
            ("enough seats are free, but at most `available` side by side; `apart` accepts that", "`sku`, `available`, `index`")
        }
        ProblemKind::UnknownSeat => ("the plan has no such seat, or a return names one that the order's line lacks", "`sku`, `pointer`"),
        ProblemKind::UnknownStop => ("the SKU's route has no such stop; a hall has none", "`sku`, `pointer`"),
        ProblemKind::UnknownPlan => ("no plan has this id", ""),
        ProblemKind::NoPlan => ("the request is about seats or a journey, and the SKU has no plan", "`sku`, `pointer`"),
        ProblemKind::OrderReplaced => ("the order to cancel or replace was replaced: go on with its `replaced_by`", "`index`"),
        ProblemKind::NoWriteOff => (
            "`\"restock\":false` is about a train or goods without a limit, or the replacement gives nothing up",
            "`sku`, `pointer`, `index`",
        ),
        ProblemKind::StockStale => ("the stock is not the one in `if_stock`: read it again", "`sku`, `index`"),
        ProblemKind::OrderStale => ("the order to replace does not have the units in `if_units`: read it again", "`pointer`, `index`"),
        ProblemKind::ChainTooLong => ("the order to replace is the last that its chain of replacements may have", "`limit`, `index`"),
        ProblemKind::OrderDropped => ("an operator has dropped the history that had the order. This is no reason to refund", ""),
        ProblemKind::CatchingUp => ("the cluster was restored, and an operator has not ended its catch-up. Keep the payment notice", ""),
        ProblemKind::CatchUpState => ("the cluster is not catching up, or the later entries of its backup must be repeated first", ""),
        ProblemKind::HistoryInUse => {
            ("the history to drop has a confirmed order of a SKU that is neither retired nor named in `skus`", "`sku`")
        }
        ProblemKind::PlanInUse => (
            "a `live` SKU has the plan to remove; or an old one had it, and the request does not agree to forget the `names`",
            "`rule`, `sku`, `index`",
        ),
    }
}

fn of_released(kind: ProblemType) -> (&'static str, &'static str) {
    match kind {
        ProblemType::SoldOut => ("no node has a unit to sell; `final` if no order holds one either", "`sku`, `final`, `index`"),
        ProblemType::InsufficientStock => ("some units are left, but fewer than the order asks for", "`sku`, `available`, `index`"),
        ProblemType::BuyerLimit => (
            "the order would exceed the limit per buyer of the SKU, or with `rule` that of its presale",
            "`sku`, `limit`, `bought`, `rule`, `opens_at`, `index`",
        ),
        ProblemType::NotOpen => ("the sale starts later", "`sku`, `opens_at`, `server_time`, `index`"),
        ProblemType::Closed => ("the sale is over, or an operator stopped it", "`sku`, `opens_at`, `server_time`, `index`"),
        ProblemType::HoldExpired => ("the hold expired before the order was confirmed, extended or replaced", "`refund_required`, `index`"),
        ProblemType::OrderState => (
            "the order's status does not allow the step, or another payment has confirmed it; with `rule`: a change exceeds a queue's `offer`",
            "`order_status`, `rule`, `index`; of a confirm `refund_required`",
        ),
        ProblemType::MoreThanLeft => ("the request returns more units of a SKU than the order has left", "`sku`, `limit`, `index`"),
        ProblemType::SkuExists => ("another SKU has this name", "`sku`, `index`"),
        ProblemType::AdjustmentRefused => ("fewer units are free than the adjustment would remove", "`sku`, `takeable`, `index`"),
        ProblemType::SkuInUse => (
            "a SKU of which orders hold or bought units is to be removed, or to enter or leave a sale; or a sale with SKUs is to be removed",
            "`sku`, `index`",
        ),
        ProblemType::OlderMember => ("a member is down, or runs a build that does not know what the request uses", ""),
        ProblemType::MemberState => (
            "the member was removed or is leaving, or the change would take the last vote, reuse an id or exceed the size of a cluster",
            "",
        ),
        ProblemType::VotesChanging => ("the vote of another member is changing: one at a time", ""),
        ProblemType::QuorumAtRisk => ("without the member no majority answers, or none has the whole history of orders", ""),
        ProblemType::NoSpareVoter => ("two voters would be left, and neither could fail; `no_spare` allows it", ""),
        ProblemType::NoNextLeader => ("no other voter, or not the requested one, answers and has the log", ""),
        ProblemType::NoAccessSecret => ("the asked node has no access secret, or another one than the cluster", ""),
        ProblemType::KeyExists => ("a key with another role has this name", ""),
        ProblemType::KeyInProgress => ("an earlier request with this key has no answer yet", "`retry_after_ms`"),
        ProblemType::Malformed => (
            "the body, a header, the path or the query violates the contract, or asks for a longer hold than a SKU allows",
            "`pointer`, `limit`",
        ),
        ProblemType::IdempotencyKeyRequired => ("the call requires an `Idempotency-Key`", "`pointer`"),
        ProblemType::UnknownSku => ("the SKU does not exist", "`sku`, `index`"),
        ProblemType::UnknownOrder => (
            "the order does not exist, or it is too old to cancel or replace without `any_age`",
            "`index`; of a confirm `refund_required`; of an old order `limit`, `pointer`",
        ),
        ProblemType::UnknownMember => ("no member ever had this id", ""),
        ProblemType::InLine => ("buyers wait in the queue of a SKU of the order: join it instead", "`sku`, `waiting`, `index`"),
        ProblemType::LineFixed => (
            "a change of a queue's order after somebody joined, or a draw that is not due or was made with another number",
            "`sku`, `index`",
        ),
        ProblemType::LineFull => {
            ("the queue has given out its `max_places` tickets, or the cluster all its places", "`sku`, `rule`, `index`")
        }
        ProblemType::PlaceState => (
            "the buyer has a place on other terms, or the place to leave has an unpaid offer, or has bought without one",
            "`place`, `index`",
        ),
        ProblemType::NoLine => ("the SKU has no queue", "`sku`, `index`"),
        ProblemType::UnknownPlace => ("the place does not exist", "`index`"),
        ProblemType::UnknownKey => ("no key has this name", ""),
        ProblemType::NotFound => ("the path does not exist on this listener", ""),
        ProblemType::MethodNotAllowed => ("the path does not support the method; `Allow` lists those it supports", ""),
        ProblemType::VersionStale => ("`If-Match` names an older version of the settings", "`sku`, `version`, `index`"),
        ProblemType::IfMatchRequired => ("a patch has no `If-Match`", ""),
        ProblemType::TooLarge => ("the body exceeds the size limit", "`limit`"),
        ProblemType::NotJson => ("`Content-Type` is not `application/json`, or the body has a `Content-Encoding`", ""),
        ProblemType::IdempotencyKeyReused => ("an earlier request with different content used this key", "`index`"),
        ProblemType::Unauthorized => ("the request has no key or token, or it is not valid: `detail` says why", ""),
        ProblemType::Forbidden => (
            "the key or token is valid and does not allow the call. With `rule`: the SKU asks for a higher standing",
            "`rule`, `sku`, `limit`",
        ),
        ProblemType::NoLeader => ("the cluster is electing a leader, or no majority is reachable", "`retry_after_ms`"),
        ProblemType::Overloaded => (
            "a queue is full, the node sheds requests, or the request expired before it was processed. With `pointer`: `Apply-Before` had passed when the request arrived",
            "`rule`, `pointer`, `server_time`, `retry_after_ms`",
        ),
        ProblemType::Draining => ("the node is shutting down, or an operator has drained it", "`retry_after_ms`"),
        ProblemType::Refilling => ("enough units exist and are being moved to this node", "`sku`, `retry_after_ms`"),
        ProblemType::Stale => ("the node is starting, or cannot confirm that its data is current", "`retry_after_ms`"),
        ProblemType::Capacity => (
            "a [capacity](capacities.md) of the cluster or of the buyer has no room, or disks or memory are nearly full",
            "`rule`, `retry_after_ms`",
        ),
        ProblemType::OutcomeUnknown => ("the request was forwarded and no answer came in time", "`retry_after_ms`"),
        ProblemType::ForeignOrigin => (
            "a browser sent a change for a page of another site, or `Host` is not a name of the node: see `http.cors_origins` and `http.admin_names`",
            "`pointer`",
        ),
        ProblemType::Internal => ("a defect; the node's log has the request id", "`retry_after_ms`"),
        ProblemType::SignatureInvalid => ("the signature does not fit the request, covers too little or is too old", ""),
        ProblemType::RateLimited => {
            ("the buyer, the address or the key has reached its limit on orders", "`rule`, `puzzle`, `retry_after_ms`")
        }
        ProblemType::OneAtATime => ("another order of the buyer has no answer yet", "`rule`, `retry_after_ms`"),
    }
}

/// The problem types that nodes answer, as a Markdown table: what `docs/reference/problems.md` has below its introduction.
pub fn reference_table() -> String {
    let mut out = String::from("| type | status | title | when | extensions | retry may help | certainly no effect |\n");
    out.push_str("|---|---|---|---|---|---|---|\n");
    for kind in ProblemKind::all() {
        let (when, extensions) = description(kind);
        let extensions = if extensions.is_empty() { "–" } else { extensions };
        let (retry, effect) = (yes_or_no(kind.retry_may_help()), yes_or_no(kind.certainly_no_effect()));
        let row = format!("| `{kind}` | {} | {} | {when} | {extensions} | {retry} | {effect} |", kind.status(), kind.title());
        // Writing to a String cannot fail.
        writeln!(out, "{row}").ok();
    }
    out
}

fn yes_or_no(value: bool) -> &'static str {
    if value { "yes" } else { "no" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_type_has_a_row_of_seven_cells() {
        let table = reference_table();
        let rows: Vec<_> = table.lines().skip(2).collect();
        assert_eq!(rows.len(), ProblemKind::all().count());
        for (row, kind) in rows.iter().zip(ProblemKind::all()) {
            assert!(row.starts_with(&format!("| `{}` | {} |", kind.name(), kind.status())), "{row}");
            assert_eq!(row.matches('|').count(), 8, "{row}");
        }
    }
}
