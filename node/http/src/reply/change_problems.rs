//! The problems that occur only when an order is replaced, or when returned units are written off.

use holdfast_api::{OrderStatus, ProblemKind, ProblemType};
use holdfast_inventory::{Refusal, SkuId};

use super::Reply;

/// Builds the problem for a refused replacement or write-off. `name` returns a SKU's name.
pub(super) fn of(refusal: Refusal, name: impl Fn(SkuId) -> String) -> Reply {
    let no_write_off =
        |detail: String| Reply::new(ProblemKind::NoWriteOff, detail).with(|problem| problem.pointer = Some("/restock".into()));
    match refusal {
        Refusal::Offered => Reply::new(
            ProblemType::OrderState,
            "A queue has offered this order. Its replacement must have the same buyer, only goods of that queue, and no more units than \
             were offered and not taken away since. Leave out confirm and hold_ttl_ms. The offer of a removed buyer cannot be changed.",
        )
        .with(|problem| (problem.order_status, problem.rule) = (Some(OrderStatus::Held), Some("offer".into()))),
        Refusal::NoWriteOff { sku } => {
            let name = name(sku);
            no_write_off(format!("{name} is a train or has no limit, so its units cannot stay off sale. Leave out restock."))
                .with(|problem| problem.sku = Some(name))
        }
        Refusal::NothingGivenUp => no_write_off(
            "The new order has all that the old one has, so nothing would stay off sale. To swap a damaged unit for the same goods, \
             adjust the stock by -1."
                .into(),
        ),
        _ => Reply::new(ProblemKind::OrderReplaced, "Another order has replaced this one. Read it, and go on with its replaced_by."),
    }
}
