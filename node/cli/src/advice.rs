//! Suggests the command or flag that resolves a refusal. The node's own message refers only to the HTTP API.

use holdfast_client::api::{Problem, ProblemKind, ProblemType};

use crate::output::word;

/// The advice to print after the problem's message, if there is any.
pub(crate) fn of(problem: &Problem) -> Option<String> {
    let sku = problem.sku.as_deref().map_or_else(|| "SALE".into(), word);
    Some(match (problem.any_kind()?, problem.rule.as_deref().or(problem.pointer.as_deref())) {
        (ProblemKind::NotGoods, _) => format!("`holdfast sale show {sku}` lists what is in it."),
        (ProblemKind::NotAChoice, _) => "`holdfast line show` lists the choices of a queue.".to_owned(),
        (ProblemKind::PresaleFull, _) => format!("`holdfast presale set {sku} NAME --up-to UNITS` raises its ceiling."),
        (ProblemKind::SaleRule, Some("not-a-sale")) => "`holdfast sale list` shows the sales.".to_owned(),
        (ProblemKind::SaleRule, Some("no-limit")) if problem.pointer.is_some() => {
            "On the command line, add --stock UNITS or --stock none.".to_owned()
        }
        (ProblemKind::SaleRule, Some("no-limit")) => format!("`holdfast sku set {sku} --stock UNITS` does that."),
        (ProblemKind::SaleRule, Some("same-seats")) => "On the command line, that is --separate-seats.".to_owned(),
        (ProblemKind::SaleRule, Some("presale-with-line")) => format!("`holdfast presale set {sku} NAME --closes-at TIME` sets that."),
        (ProblemKind::SaleRule, Some("line-in-sale" | "presale-in-sale")) => format!("`holdfast sku show {sku}` names its sale."),
        (ProblemKind::SaleRule, Some("presale-without-opening")) => {
            format!("Set a later opening with `holdfast sku set {sku} --opens-at TIME`, or use `holdfast presale remove`.")
        }
        (ProblemKind::SaleRule, Some("presale-has-line")) => format!("`holdfast line end {sku} --presale NAME` ends that queue."),
        (ProblemKind::SaleRule, Some("unknown-presale")) => format!("`holdfast presale list {sku}` shows its presales."),
        (ProblemKind::SaleRule, Some("presale-before-line")) => format!("`holdfast presale list {sku}` shows when they end."),
        (ProblemKind::SkuActive, Some("not-closed")) | (ProblemKind::SaleRule, Some("line-runs" | "leaves-rules")) => {
            format!("`holdfast sku close {sku}` closes it.")
        }
        (ProblemKind::SkuActive, Some("holds")) => format!("`holdfast order list --sku {sku} --status held` lists them."),
        (ProblemKind::SkuActive, Some("has-skus")) => format!("`holdfast sale retire {sku}` retires it with everything in it."),
        (ProblemKind::SkuActive, Some("line-runs")) => {
            "`holdfast line end` ends it and deletes every place, and so does retiring the top sale.".to_owned()
        }
        (ProblemKind::SeatTaken, Some("/reseat")) => "On the command line, add --reseat.".to_owned(),
        (ProblemKind::SeatTaken, _) => format!("`holdfast sku map {sku}` shows the seats."),
        (ProblemKind::NotTogether, _) => "On the command line, add --apart.".to_owned(),
        (ProblemKind::UnknownStop, _) => format!("`holdfast sku show {sku}` names the stops of a train."),
        (ProblemKind::UnknownPlan, _) => "`holdfast plan add` prints the id of a plan.".to_owned(),
        (ProblemKind::PlanInUse, Some("names")) => "On the command line, add --forget-names: that saves the plan first.".to_owned(),
        (ProblemKind::StockStale, _) => format!("`holdfast sku show {sku}` shows the stock."),
        (ProblemKind::OrderStale, Some("/if_units")) => "`holdfast order show` shows its units, which --if-units takes.".to_owned(),
        (ProblemKind::OrderStale, _) => "`holdfast order show` shows its units.".to_owned(),
        (ProblemKind::HistoryInUse, _) => "To agree, add --sku NAME or --all-skus.".to_owned(),
        (ProblemKind::NoWriteOff, _) => "On the command line, leave out --no-restock.".to_owned(),
        (ProblemKind::Released(ProblemType::OrderState), Some("/confirm")) => "On the command line, that is --confirm.".to_owned(),
        (ProblemKind::Released(ProblemType::OrderState), Some("/not_refunded")) => {
            "On the command line, add --not-refunded when you have checked that at your payment provider.".to_owned()
        }
        (ProblemKind::OrderErased, _) => "On the command line, leave out the units.".to_owned(),
        (ProblemKind::Released(ProblemType::UnknownOrder), Some("/any_age")) => "On the command line, add --any-age.".to_owned(),
        (ProblemKind::Released(ProblemType::SkuExists), _) => "`holdfast sku set` changes a SKU.".to_owned(),
        (ProblemKind::Released(ProblemType::Capacity), None) => {
            "`holdfast settings show` has the capacities that can be raised.".to_owned()
        }
        (ProblemKind::Released(ProblemType::Malformed), Some("/paid/lines")) => "Give --price once for each SKU.".to_owned(),
        (ProblemKind::Released(_), Some("/choices")) => "Give --choice once for each.".to_owned(),
        _ => return None,
    })
}
