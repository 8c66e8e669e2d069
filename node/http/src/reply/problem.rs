//! Maps the state machine's refusals and the node's errors to API problems, in one testable table. The gate, the membership endpoints and
//! the listeners have their own mappings.

use holdfast_api::{OrderStatus, ProblemKind, ProblemType, Time};
use holdfast_inventory::desk::Answer;
use holdfast_inventory::{LogIndex, Refusal, SaleRefusal, Seat, SkuId, SkuRefusal, Stamp};

use super::Reply;
use super::{
    capacity_problems as room, change_problems, line_problems as line, problem_reply, sale_problems as sale, seat_problems, status_word,
};
use crate::capacities;
use crate::port::Unavailable;

/// The problem for a request that was refused at `index`. `name` returns a SKU's name, `opens_at` the start of its sale, and `seat_name`
/// the name of one of its seats.
pub(crate) fn of_refusal(
    refusal: Refusal,
    index: LogIndex,
    stamp: Stamp,
    name: impl Fn(SkuId) -> String,
    opens_at: impl Fn(SkuId) -> Option<Stamp>,
    seat_name: impl Fn(SkuId, Seat) -> String,
) -> Reply {
    let about = |kind, sku: SkuId, detail: &dyn Fn(&str) -> String| {
        let name = name(sku);
        Reply::new(kind, detail(&name)).with(|problem| problem.sku = Some(name))
    };
    let reply = match refusal {
        Refusal::KeyReused => key_reused(),
        Refusal::TooLate => Reply::new(
            ProblemType::Overloaded,
            "The request expired before it was processed and had no effect. Repeat it with the same key.",
        ),
        Refusal::Capacity { of_buyer: true } => room::orders_of_buyer(),
        Refusal::Capacity { of_buyer: false } => room::full(ProblemType::Capacity, &capacities::ORDERS),
        Refusal::UnknownSku { sku } => about(ProblemType::UnknownSku, sku, &problem_reply::no_such_sku),
        Refusal::NotOpen { sku, opens_at } => {
            about(ProblemType::NotOpen, sku, &|name| format!("The sale of {name} opens at {}. Order again then.", Time(opens_at.0)))
                .with(|problem| (problem.opens_at, problem.server_time) = (Some(Time(opens_at.0)), Some(Time(stamp.0))))
        }
        Refusal::Closed { sku } => about(ProblemType::Closed, sku, &|name| format!("The sale of {name} is closed."))
            .with(|problem| (problem.opens_at, problem.server_time) = (opens_at(sku).map(|at| Time(at.0)), Some(Time(stamp.0)))),
        Refusal::BuyerLimit { sku, limit, bought } => about(ProblemType::BuyerLimit, sku, &|name| {
            let advice = if bought < limit { " Ask for fewer." } else { "" };
            format!("A buyer may have {limit} of {name}, and this one already has {bought}.{advice}")
        })
        .with(|problem| (problem.limit, problem.bought) = (Some(limit.into()), Some(bought.into()))),
        Refusal::Refilling { sku } => {
            about(ProblemType::Refilling, sku, &|name| format!("Units of {name} are being moved to this node. Repeat with the same key."))
        }
        Refusal::InsufficientStock { sku, available } => {
            about(ProblemType::InsufficientStock, sku, &|name| format!("Only {available} of {name} are left. Ask for fewer."))
                .with(|problem| problem.available = Some(available))
        }
        Refusal::SoldOut { sku, is_final } => sold_out(about, sku, is_final),
        Refusal::InLine { sku, waiting } => line::in_line(&name(sku), waiting),
        Refusal::NoLine { sku } => line::no_line(&name(sku)),
        Refusal::LineFull { sku } => room::tickets_of_line().with(|problem| problem.sku = Some(name(sku))),
        Refusal::TooManyUnits { most, .. } => line::too_many_units(most),
        Refusal::OtherPlace { .. } => line::other_place(),
        Refusal::UnknownPlace => line::unknown_place(),
        Refusal::PlaceServed { .. } => line::served(),
        Refusal::TicketsUsed { sku, most } => line::tickets_used(&name(sku), most),
        Refusal::PlaceOver { .. } => line::over(),
        Refusal::ChoiceStays { sku, .. } => line::choice_stays(&name(sku)),
        Refusal::Removed { for_good, .. } => line::removed(for_good),
        Refusal::NotGoods { sku } => sale::not_goods(&name(sku)),
        Refusal::NotAChoice { sku, sale } => sale::not_a_choice(&name(sku), &name(sale)),
        Refusal::NoChoice { sku } => sale::no_choice(&name(sku)),
        Refusal::PresaleFull { sku, opens_at } => sale::presale_full(&name(sku), opens_at),
        Refusal::Seats { sku, why } => seat_problems::of_order(why, &name(sku), |seat| seat_name(sku, seat)),
        Refusal::UnknownOrder => {
            Reply::new(ProblemType::UnknownOrder, "This order does not exist, or it is too old to change. Check the id.")
        }
        Refusal::OrderState { status } => Reply::new(
            ProblemType::OrderState,
            format!("The order is {}, which does not allow this step. Read the order before you continue.", status.word()),
        )
        .with(|problem| problem.order_status = Some(status_word(status))),
        Refusal::OtherPayment => Reply::new(ProblemType::OrderState, "Another payment has confirmed the order. Refund this one.")
            .with(|problem| (problem.order_status, problem.refund_required) = (Some(OrderStatus::Confirmed), Some(true))),
        Refusal::HoldExpired { refund_required } => hold_expired(refund_required),
        Refusal::HoldTooLong { sku, most } => about(ProblemType::Malformed, sku, &|name| {
            format!("An order with {name} may be held for at most {most}. Ask for a shorter hold.")
        })
        .with(|problem| (problem.pointer, problem.limit) = (Some("/hold_ttl_ms".to_owned()), Some(most.0))),
        Refusal::Erased => Reply::new(
            ProblemKind::OrderErased,
            "The buyer of this order was erased, so it can only be cancelled whole, and may need \"any_age\":true. If you repeat a \
                 request from before the erasure, that one may have succeeded: read the order.",
        ),
        Refusal::Replaced | Refusal::Offered | Refusal::NoWriteOff { .. } | Refusal::NothingGivenUp => change_problems::of(refusal, &name),
        Refusal::OrderChanged => Reply::new(ProblemType::Stale, "Units of the order were returned at the same time. Repeat the request."),
        Refusal::MoreThanLeft { sku, left } => {
            about(ProblemType::MoreThanLeft, sku, &|name| format!("The order has {left} of {name} left. Return no more than that."))
                .with(|problem| problem.limit = Some(left.into()))
        }
    };
    reply.at(index, stamp)
}

fn key_reused() -> Reply {
    Reply::new(
        ProblemType::IdempotencyKeyReused,
        "An earlier request with different content used this Idempotency-Key. Use a new key for a new request.",
    )
}

fn sold_out(about: impl Fn(ProblemType, SkuId, &dyn Fn(&str) -> String) -> Reply, sku: SkuId, is_final: bool) -> Reply {
    about(ProblemType::SoldOut, sku, &|name| {
        if is_final {
            format!("All units of {name} are sold, and no order holds any that could come back.")
        } else {
            format!("No units of {name} are available now. Some are held and may come back.")
        }
    })
    .with(|problem| problem.is_final = Some(is_final))
}

fn hold_expired(refund_required: bool) -> Reply {
    let detail = if refund_required {
        "The hold expired and its units went back to stock. Refund the buyer if you took a payment."
    } else {
        "The hold expired and its units went back to stock. Create a new order."
    };
    Reply::new(ProblemType::HoldExpired, detail).with(|problem| problem.refund_required = Some(refund_required))
}

/// Converts an error from the Desk, such as overload, to a problem. Returns `None` if `answer` is a success or a refusal.
pub(crate) fn of_answer(answer: &Answer) -> Option<Reply> {
    let (kind, detail) = match answer {
        Answer::KeyInProgress => (
            ProblemType::KeyInProgress,
            "An earlier request with this Idempotency-Key is still running. Repeat with the same key to get its answer.",
        ),
        Answer::Overloaded => (
            ProblemType::Overloaded,
            "The node is overloaded, or the request expired. This attempt had no effect. Repeat it with the same key.",
        ),
        Answer::Draining => (
            ProblemType::Draining,
            "This node is shutting down or drained. The request had no effect. Repeat it at another node with the same key.",
        ),
        Answer::Stale => (
            ProblemType::Stale,
            "This node cannot confirm that its data is current. The request had no effect. Repeat it with the same key.",
        ),
        Answer::NoLeader => (ProblemType::NoLeader, "The cluster has no leader. The request had no effect. Repeat it with the same key."),
        Answer::OutcomeUnknown => {
            (ProblemType::OutcomeUnknown, "It is not known yet whether the request took effect. Repeat it with the same key to find out.")
        }
        Answer::Accepted { .. }
        | Answer::Replayed { .. }
        | Answer::Transitioned { .. }
        | Answer::Placed { .. }
        | Answer::Refused { .. } => return None,
    };
    Some(Reply::new(kind, detail))
}

/// The problem for a call that got no answer from the cluster.
pub(crate) fn of_unavailable(unavailable: Unavailable) -> Reply {
    let (kind, detail) = match unavailable {
        Unavailable::NoLeader => (ProblemType::NoLeader, "The cluster has no leader. Repeat the request."),
        Unavailable::Unknown => {
            (ProblemType::OutcomeUnknown, "It is not known yet whether the request took effect. Check before you repeat it.")
        }
        Unavailable::Overloaded => (ProblemType::Overloaded, "The node is overloaded. Repeat the request."),
        Unavailable::Draining => (ProblemType::Draining, "This node is shutting down or drained. Repeat the request at another node."),
        Unavailable::Stale => (ProblemType::Stale, "This node cannot confirm that its data is current. Repeat the request."),
    };
    Reply::new(kind, detail)
}

/// The problem for a refused command on the SKU called `name`. `name_of` returns the name of another SKU.
pub(crate) fn of_sku_refusal(refusal: SkuRefusal, name: &str, name_of: impl Fn(SkuId) -> String, index: LogIndex, stamp: Stamp) -> Reply {
    let reply = match refusal {
        SkuRefusal::NotBootstrapped => Reply::new(ProblemType::NoLeader, "The cluster is still being set up. Repeat the request."),
        SkuRefusal::Exists => {
            Reply::new(ProblemType::SkuExists, format!("The SKU \"{name}\" already exists. Patch it, or choose another name."))
        }
        SkuRefusal::Unknown => Reply::unknown_sku(name),
        SkuRefusal::OutOfBounds => {
            Reply::malformed_at("", "A value exceeds a limit of this cluster, or the sale would close before it opens.")
        }
        SkuRefusal::Capacity => room::full(ProblemType::Capacity, &capacities::ADJUSTMENTS),
        SkuRefusal::VersionStale { version } => Reply::new(
            ProblemType::VersionStale,
            format!("The settings have changed and now have version {version}. Read them again and repeat with their ETag."),
        )
        .with(|problem| problem.version = Some(version.0)),
        SkuRefusal::StockStale { stock } => Reply::new(
            ProblemKind::StockStale,
            format!("The stock of {name} is {stock} now. Read the SKU, and work out the new stock again."),
        ),
        SkuRefusal::KeyReused => key_reused(),
        SkuRefusal::NoLine => line::no_line(name),
        SkuRefusal::LineFixed => line::fixed(),
        SkuRefusal::NoBeacon => Reply::new(ProblemType::LineFixed, "This queue has no beacon, so it takes no number."),
        SkuRefusal::DrawEarly { at } => {
            Reply::new(ProblemType::LineFixed, format!("Buyers can join the raffle until {}. Enter the number after that.", Time(at.0)))
        }
        SkuRefusal::DrawPast => line::draw_past(),
        SkuRefusal::BuyersWait { waiting } => line::buyers_wait(name, waiting),
        SkuRefusal::DrawAfterClose { draw_at, closes_at } => line::draw_after_close(draw_at, closes_at),
        SkuRefusal::OfferShortened => line::offer_shortened(),
        SkuRefusal::Misspelled { format } => line::misspelled(format),
        SkuRefusal::NotClosed => active("not-closed", format!("{name} is not closed. Close it, or the sale above it, first.")),
        SkuRefusal::HasHolds { held } => {
            active("holds", format!("Orders hold {held} units of {name}. Repeat when these holds have ended."))
        }
        SkuRefusal::Sale(refusal) => return sale::of_settings(refusal, name, name_of).at(index, stamp),
        SkuRefusal::Map(refusal) => seat_problems::of_command(refusal, name, |seat| format!("number {}", seat.0)),
        SkuRefusal::InUse { held, confirmed } => Reply::new(
            ProblemType::SkuInUse,
            format!(
                "Orders hold {held} units of {name} and have bought {confirmed}. Until all have come back it cannot be removed, or enter or leave a sale. It can be closed and retired."
            ),
        ),
        SkuRefusal::AdjustmentRefused { takeable } => Reply::new(
            ProblemType::AdjustmentRefused,
            format!("Only {takeable} units of {name} can be removed now. Remove fewer, or repeat in a moment."),
        )
        .with(|problem| problem.takeable = Some(takeable)),
    };
    reply.with(|problem| problem.sku = Some(name.to_owned())).at(index, stamp)
}

/// Like [`of_sku_refusal`], for a SKU that is to be retired.
pub(crate) fn of_retirement(refusal: SkuRefusal, name: &str, name_of: impl Fn(SkuId) -> String, index: LogIndex, stamp: Stamp) -> Reply {
    let reply = match refusal {
        SkuRefusal::Sale(SaleRefusal::NotEmpty { skus }) => {
            active("has-skus", format!("The sale {name} has SKUs under it: {skus}. Retire them first."))
        }
        SkuRefusal::Sale(SaleRefusal::LineRuns) => {
            active("line-runs", format!("The sale above {name} has a queue. Leave {name} closed until that has ended."))
        }
        SkuRefusal::InUse { confirmed, .. } => active(
            "called-off",
            format!(
                "{name} is called off, and paid orders still have units of it: {confirmed}. Let the call-off refund them first, or tell \
                 it to keep the orders."
            ),
        ),
        _ => return of_sku_refusal(refusal, name, name_of, index, stamp),
    };
    reply.with(|problem| problem.sku = Some(name.to_owned())).at(index, stamp)
}

fn active(rule: &str, detail: String) -> Reply {
    Reply::new(ProblemKind::SkuActive, detail).with(|problem| problem.rule = Some(rule.to_owned()))
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{OrderRef, Status, Version};

    use super::*;

    const SKU: SkuId = SkuId(4);

    fn refused(refusal: Refusal) -> Reply {
        of_refusal(refusal, LogIndex(7), Stamp(99), |sku| format!("sku-{sku}"), |_| Some(Stamp(5)), |_, seat| format!("A-{}", seat.0))
    }

    /// Examples of refusals in their order of precedence, each with its expected problem type.
    fn refusals() -> Vec<(Refusal, ProblemType)> {
        vec![
            (Refusal::KeyReused, ProblemType::IdempotencyKeyReused),
            (Refusal::TooLate, ProblemType::Overloaded),
            (Refusal::Capacity { of_buyer: true }, ProblemType::Capacity),
            (Refusal::Capacity { of_buyer: false }, ProblemType::Capacity),
            (Refusal::UnknownSku { sku: SKU }, ProblemType::UnknownSku),
            (Refusal::NotOpen { sku: SKU, opens_at: Stamp(5) }, ProblemType::NotOpen),
            (Refusal::Closed { sku: SKU }, ProblemType::Closed),
            (Refusal::BuyerLimit { sku: SKU, limit: 2, bought: 1 }, ProblemType::BuyerLimit),
            (Refusal::Refilling { sku: SKU }, ProblemType::Refilling),
            (Refusal::InsufficientStock { sku: SKU, available: 3 }, ProblemType::InsufficientStock),
            (Refusal::SoldOut { sku: SKU, is_final: true }, ProblemType::SoldOut),
            (Refusal::SoldOut { sku: SKU, is_final: false }, ProblemType::SoldOut),
            (Refusal::UnknownOrder, ProblemType::UnknownOrder),
            (Refusal::OrderState { status: Status::Released }, ProblemType::OrderState),
            (Refusal::OtherPayment, ProblemType::OrderState),
            (Refusal::HoldExpired { refund_required: true }, ProblemType::HoldExpired),
            (Refusal::HoldTooLong { sku: SKU, most: holdfast_inventory::Millis(5) }, ProblemType::Malformed),
            (Refusal::OrderChanged, ProblemType::Stale),
            (Refusal::MoreThanLeft { sku: SKU, left: 1 }, ProblemType::MoreThanLeft),
        ]
    }

    #[test]
    fn every_refusal_has_its_type_position_and_detail() {
        for (refusal, kind) in refusals() {
            let reply = refused(refusal);
            assert_eq!(reply.kind, kind, "{refusal:?}");
            assert_eq!((reply.problem.index, reply.stamp), (Some(7), Some(Stamp(99))), "{refusal:?}");
            assert!(reply.problem.detail.ends_with('.'), "{refusal:?}: {}", reply.problem.detail);
        }
    }

    #[test]
    fn a_refusal_about_a_sku_names_it() {
        for (refusal, _) in refusals() {
            let about = format!("{refusal:?}").contains("sku: SkuId(4)");
            assert_eq!(refused(refusal).problem.sku.as_deref(), about.then_some("sku-4"), "{refusal:?}");
        }
    }

    #[test]
    fn extensions_carry_the_numbers() {
        let problem = |refusal| *refused(refusal).problem;
        let limit = problem(Refusal::BuyerLimit { sku: SKU, limit: 2, bought: 1 });
        assert_eq!((limit.limit, limit.bought), (Some(2), Some(1)));
        assert_eq!(problem(Refusal::InsufficientStock { sku: SKU, available: 3 }).available, Some(3));
        assert_eq!(problem(Refusal::SoldOut { sku: SKU, is_final: true }).is_final, Some(true));
        assert_eq!(problem(Refusal::HoldExpired { refund_required: false }).refund_required, Some(false));
        let opens = problem(Refusal::NotOpen { sku: SKU, opens_at: Stamp(5) });
        assert_eq!((opens.opens_at, opens.server_time), (Some(Time(5)), Some(Time(99))));
        let closed = problem(Refusal::Closed { sku: SKU });
        assert_eq!((closed.opens_at, closed.server_time), (Some(Time(5)), Some(Time(99))));
    }

    #[test]
    fn only_problems_worth_a_retry_have_a_retry_time() {
        for kind in ProblemKind::all() {
            let reply = Reply::new(kind, "Because.").with_retry_after(u16::MAX);
            assert_eq!(reply.problem.retry_after_ms.is_some(), kind.retry_may_help(), "{kind}");
        }
    }

    #[test]
    fn jitter_spreads_the_wait() {
        let wait = |jitter| Reply::new(ProblemType::NoLeader, "Because.").with_retry_after(jitter).problem.retry_after_ms;
        assert_eq!((wait(0), wait(u16::MAX)), (Some(500), Some(1_000)));
        assert!(wait(0) < wait(30_000) && wait(30_000) < wait(u16::MAX));
    }

    #[test]
    fn every_refusal_of_the_desk_and_of_sku_commands_is_a_problem() {
        for (answer, kind) in [
            (Answer::KeyInProgress, ProblemType::KeyInProgress),
            (Answer::Overloaded, ProblemType::Overloaded),
            (Answer::Draining, ProblemType::Draining),
            (Answer::Stale, ProblemType::Stale),
            (Answer::NoLeader, ProblemType::NoLeader),
            (Answer::OutcomeUnknown, ProblemType::OutcomeUnknown),
        ] {
            assert_eq!(of_answer(&answer).map(|reply| reply.kind), Some(kind.into()));
        }
        assert!(of_answer(&Answer::Replayed { order: OrderRef { index: LogIndex(1), position: 0 } }).is_none());
        for (refusal, kind) in [
            (SkuRefusal::NotBootstrapped, ProblemType::NoLeader),
            (SkuRefusal::Exists, ProblemType::SkuExists),
            (SkuRefusal::Unknown, ProblemType::UnknownSku),
            (SkuRefusal::OutOfBounds, ProblemType::Malformed),
            (SkuRefusal::Capacity, ProblemType::Capacity),
            (SkuRefusal::VersionStale { version: Version(3) }, ProblemType::VersionStale),
            (SkuRefusal::KeyReused, ProblemType::IdempotencyKeyReused),
            (SkuRefusal::AdjustmentRefused { takeable: 3 }, ProblemType::AdjustmentRefused),
            (SkuRefusal::InUse { held: 1, confirmed: 2 }, ProblemType::SkuInUse),
        ] {
            assert_eq!(of_sku_refusal(refusal, "tee", |sku| sku.to_string(), LogIndex(1), Stamp(1)).kind, kind, "{refusal:?}");
        }
    }
}
