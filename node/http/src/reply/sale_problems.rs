//! The texts of the problems that only sales and presales have.

use holdfast_api::limits::{MAX_CHOICES, MAX_PRESALE_NAME_BYTES, MAX_SALE_SKUS, MAX_STOCK};
use holdfast_api::{ProblemKind, ProblemType, Time};
use holdfast_inventory::{Halt, MAX_LINES_OF_SKU, MAX_PAUSES, SaleRefusal, SkuId, Stamp};

use super::Reply;

pub(super) fn about(kind: impl Into<ProblemKind>, name: &str, detail: String) -> Reply {
    Reply::new(kind, detail).with(|problem| problem.sku = Some(name.to_owned()))
}

pub(super) fn broken(rule: &str, name: &str, detail: String) -> Reply {
    about(ProblemKind::SaleRule, name, detail).with(|problem| problem.rule = Some(rule.to_owned()))
}

fn malformed(pointer: &str, name: &str, detail: String) -> Reply {
    Reply::malformed_at(pointer, detail).with(|problem| problem.sku = Some(name.to_owned()))
}

pub(crate) fn not_goods(name: &str) -> Reply {
    about(ProblemKind::NotGoods, name, format!("{name} is a sale. Name goods under it, which its availability lists."))
}

pub(crate) fn not_a_choice(name: &str, line: &str) -> Reply {
    about(ProblemKind::NotAChoice, name, format!("{name} is not under {line}. Choose among the goods on the board of the queue."))
}

pub(crate) fn no_choice(name: &str) -> Reply {
    malformed(
        "/choices",
        name,
        format!(
            "{name} is a sale. Name 1 to {MAX_CHOICES} of its goods as choices, best first, or {name} itself for the best that is left."
        ),
    )
}

pub(crate) fn presale_full(name: &str, opens_at: Stamp) -> Reply {
    let opens_at = Time(opens_at.0);
    let detail = format!("The presale of {name} has too few units left for this order. The sale opens for everybody at {opens_at}.");
    about(ProblemKind::PresaleFull, name, detail).with(|problem| problem.opens_at = Some(opens_at))
}

/// Adds to the problem `closed` that the sale called `name` is paused or called off.
pub(crate) fn halted(closed: Reply, name: &str, halt: Halt) -> Reply {
    let (rule, detail) = match halt {
        Halt::Paused(_) => ("paused", format!("The sale of {name} is paused. Order again when it has been resumed.")),
        Halt::CalledOff(_) => ("called-off", format!("The sale of {name} is called off.")),
    };
    closed.with(|problem| (problem.rule, problem.detail) = (Some(rule.to_owned()), detail.into()))
}

pub(crate) fn undecided_items(name: &str, items: &[&str]) -> Reply {
    let names = items.join(", ");
    let detail = format!(
        "The sale has stopped, but no order is cancelled. Say with past, refund or spare whether the buyers of these items, which are \
         retired or over, get a refund: {names:.120}{}",
        if names.chars().count() > 120 { '…' } else { '.' }
    );
    broken("undecided-items", name, detail)
}

pub(crate) fn call_off_needs_level(name: &str, has_stopped: bool) -> Reply {
    let effect = if has_stopped { "The sale has stopped, but the" } else { "The" };
    let way = "Finish the upgrade and repeat this call, or run `holdfast sku call-off`";
    broken("level", name, format!("{effect} cluster decides on orders only from level 16 on. {way}."))
}

/// The problem for `what` a call asks for, while an upgrade lasts.
pub(crate) fn needs_level(name: &str, what: &str) -> Reply {
    broken("level", name, format!("{what} needs level 16. Finish the upgrade and repeat this call."))
}

pub(crate) fn stays_called_off(name: &str) -> Reply {
    let ways = r#"To sell it again, send {"end_call_off":true}. A job that ends only its own close sends {"only_close":true}"#;
    broken("called-off", name, format!("The sale of {name} is called off. {ways}."))
}

pub(crate) fn called_off_above(name: &str, sale: &str) -> Reply {
    broken("called-off", name, format!("The sale {sale} above it is called off. End that call-off first."))
}

pub(crate) fn bad_presale_name(pointer: String) -> Reply {
    let detail =
        format!("The name of a presale must have 1 to {MAX_PRESALE_NAME_BYTES} ASCII letters, digits, points, underscores or hyphens.");
    Reply::malformed_at(pointer, detail)
}

pub(crate) fn not_a_sale(name: &str) -> Reply {
    broken("not-a-sale", name, format!("{name} is not a sale. Name a SKU that was created as one."))
}

/// The problem for a setting such as `hold_ttl_ms` on a sale: only goods have settings for holds. `pointer` locates it in the request.
pub(crate) fn hold_of_sale(pointer: &str, name: &str) -> Reply {
    malformed(pointer, name, format!("{name} is a sale, which has no hold times and no late_confirm. Set them on its goods."))
}

pub(crate) fn no_stock(name: &str) -> Reply {
    let detail = format!(
        "{name} shares neither seats nor a capacity with a sale above it, so it would never sell out. Give it a stock, or {MAX_STOCK} \
         for no limit."
    );
    broken("no-limit", name, detail).with(|problem| problem.pointer = Some("/stock".into()))
}

pub(crate) fn no_limit(name: &str) -> Reply {
    broken("no-limit", name, format!("{name} has no stock of its own, so after the move it would never sell out. Give it a stock first."))
}

pub(crate) fn leaves_rules(name: &str, sale: &str) -> Reply {
    let detail = format!(
        "{name} would sell without the hours, limit and capacity of {sale}. Close it first, and open it when it has its new settings."
    );
    broken("leaves-rules", name, detail)
}

pub(crate) fn same_seats(name: &str, other: &str, seat: &str) -> Reply {
    let detail = format!(
        "{other} has the seat {seat} too, which would get two buyers. For several prices, give the plan to a sale and put the tickets \
         under it. If {name} is another date, hall or train, send \"separate_seats\":true."
    );
    broken("same-seats", name, detail)
}

pub(crate) fn seats_of_retired(name: &str, other: &str) -> Reply {
    let detail = format!(
        "The retired {other} has sold seats that {name} could sell again. If {name} is another date, hall or train, send \
         \"separate_seats\":true. If not, close the sale, send that too, and block the sold seats before you open it."
    );
    broken("same-seats", name, detail)
}

pub(crate) fn counts_forgotten(name: &str) -> Reply {
    let detail = format!(
        "{name} was closed for so long that its earlier orders no longer count towards its limit per buyer. Retire it and create a new \
         SKU, or remove its limits first and set them again afterwards."
    );
    broken("counts-forgotten", name, detail)
}

pub(crate) fn presale_in_sale(name: &str) -> Reply {
    broken("presale-in-sale", name, format!("{name} cannot both be in a sale and have presales. Give them to the topmost sale."))
}

pub(crate) fn presale_without_opening(name: &str) -> Reply {
    broken("presale-without-opening", name, format!("With presales, {name} needs an opens_at that is later than the start of each."))
}

fn presale_with_line(name: &str) -> Reply {
    broken(
        "presale-with-line",
        name,
        format!(
            "Buyers may have joined the queue of {name}, so its presales cannot last longer than now set. Put the whole sale off in one \
             step with `holdfast sku postpone`, or first give each presale its present end as closes_at. Every place stays."
        ),
    )
}

/// The problem for refused settings of the SKU called `name`. `name_of` returns the name of another SKU.
pub(crate) fn of_settings(refusal: SaleRefusal, name: &str, name_of: impl Fn(SkuId) -> String) -> Reply {
    match refusal {
        SaleRefusal::NotASale { sku } => not_a_sale(&name_of(sku)),
        SaleRefusal::Circle => broken("circle", name, format!("{name} would be under itself. Name another sale.")),
        SaleRefusal::SaleMoves => {
            broken("sale-moves", name, format!("{name} is a sale, which stays where it was created. Create a new one."))
        }
        SaleRefusal::TooDeep => {
            broken("too-deep", name, format!("{name} would be a sale under two others. At most two sales are above goods."))
        }
        SaleRefusal::TooManySkus { most } => {
            let way = if usize::from(most) < MAX_SALE_SKUS { " with a queue, until the upgrade has finished" } else { ". Split the sale" };
            let detail = format!("A topmost sale can have {most} SKUs under it{way}.");
            broken("too-many-skus", name, detail).with(|problem| problem.limit = Some(most.into()))
        }
        SaleRefusal::HoldOfSale => hold_of_sale("", name),
        SaleRefusal::KindFixed => malformed("/kind", name, format!("The kind of {name} cannot change. Create a new SKU.")),
        SaleRefusal::NotEmpty { skus } => {
            about(ProblemType::SkuInUse, name, format!("The sale {name} has SKUs under it: {skus}. Remove them or take them out first."))
        }
        SaleRefusal::HasLine => broken(
            "has-line",
            name,
            format!("{name} has a queue, so it cannot enter a sale. Ending the queue would allow that, but deletes every place."),
        ),
        SaleRefusal::LineRuns => broken(
            "line-runs",
            name,
            format!("{name} cannot leave its sale while that or a presale has a queue. To stop selling it, close it."),
        ),
        SaleRefusal::LineInSale => broken("line-in-sale", name, format!("{name} is in a sale. Give the queue to the topmost sale.")),
        SaleRefusal::PresaleInSale => presale_in_sale(name),
        SaleRefusal::PresaleWithoutOpening => presale_without_opening(name),
        SaleRefusal::PresaleBeforeLine { until } => {
            let until = Time(until.0);
            let detail = format!(
                "A presale of {name} lasts until {until}, and a queue would refuse its orders. Set the queue then, or end the presale."
            );
            broken("presale-before-line", name, detail).with(|problem| problem.opens_at = Some(until))
        }
        SaleRefusal::PresaleWithLine => presale_with_line(name),
        SaleRefusal::UnknownPresale => {
            broken("unknown-presale", name, format!("{name} has no presale of this name. Set the presale first."))
        }
        SaleRefusal::PresaleHasLine => {
            let ways = "To stop it, give it an earlier closes_at. To remove it, end its queue first, which deletes every place";
            broken("presale-has-line", name, format!("A presale of {name} that would be removed has a queue. {ways}."))
        }
        SaleRefusal::NotUnder { sku } => {
            broken("not-under", name, format!("{} is not under {name}. Name only its goods and sales.", name_of(sku)))
        }
        SaleRefusal::TooManyLines => {
            let detail = format!("{name} has had {MAX_LINES_OF_SKU} queues. Create a new SKU with the unsold units.");
            broken("too-many-lines", name, detail).with(|problem| problem.limit = Some(MAX_LINES_OF_SKU.into()))
        }
        SaleRefusal::CalledOff => broken("called-off", name, format!("{name} is called off, so it cannot be paused or resumed.")),
        SaleRefusal::NotCalledOff => {
            broken("not-called-off", name, format!("Somebody has ended the call-off of {name} during this call. No order is cancelled."))
        }
        SaleRefusal::TooManyPauses => {
            let detail = format!("{name} was paused {MAX_PAUSES} times while one hold was live. Close it instead, or repeat this later.");
            broken("too-many-pauses", name, detail).with(|problem| problem.limit = Some(MAX_PAUSES as u64))
        }
        SaleRefusal::NotLater { than } => {
            malformed("/opens_at", name, format!("{name} can be put off only to a time after {}. Check the time zone.", Time(than.0)))
        }
    }
}
