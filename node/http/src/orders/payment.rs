//! The payment that a request names, and its amounts.

use std::borrow::Cow;
use std::collections::BTreeMap;

use holdfast_api::limits::{MAX_AMOUNT, MAX_LINES, MAX_PAYMENT_BYTES, MAX_QUANTITY};
use holdfast_api::{NewLine, Paid, PaidLine, ProblemType};
use holdfast_inventory::{Amounts, OrderLine, OrderOption, OrderOptions, PricedLine, PricedLines, SkuId};

use super::received::ReceivedOrder;
use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::normalized;

const _: () = assert!(MAX_AMOUNT == holdfast_inventory::MAX_AMOUNT);

/// It stands for any SKU that the order does not have.
const OTHER_SKU: SkuId = SkuId(u32::MAX);

/// The validated amounts of a new order, whose SKUs still have names.
#[derive(Clone)]
pub(super) struct Stated {
    paid: Option<Box<Paid>>,
    value: Option<Box<[PaidLine]>>,
}

/// Validates the payment id of a confirm, if it has one, and converts it to order options.
pub(super) fn options(payment: Option<&str>) -> Result<OrderOptions, Reply> {
    let Some(id) = payment else { return Ok(OrderOptions::NONE) };
    if !(1..=MAX_PAYMENT_BYTES).contains(&id.len()) || !id.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Reply::malformed_at("/payment", format!("The payment must have 1 to {MAX_PAYMENT_BYTES} visible ASCII characters.")));
    }
    Ok(OrderOption::Payment(id.into()).into())
}

/// Refuses a field that the cluster knows only after its upgrade. The problem is not final, so that no notice of a payment is lost.
pub(super) fn require_books<P: Port>(app: &App<P>, field: &str) -> Result<(), Reply> {
    if app.port.inventory().keeps_books() {
        return Ok(());
    }
    let detail = format!("The cluster takes {field} only from level 16 on. Finish the upgrade, and repeat the request.");
    Err(Reply::new(ProblemType::Stale, detail).with(|problem| problem.rule = Some("level".to_owned())))
}

/// Checks the bounds of the field `paid`. `at` is the JSON pointer of the object that has it.
#[inline]
pub(super) fn check_bounds(at: &str, paid: &Paid) -> Result<(), Reply> {
    if paid.amount > MAX_AMOUNT {
        return Err(Reply::malformed_at(format!("{at}/paid/amount"), format!("An amount must be at most {MAX_AMOUNT}.")));
    }
    check_lines((at, "/paid/lines"), &paid.lines)
}

fn check_lines((at, field): (&str, &str), lines: &[PaidLine]) -> Result<(), Reply> {
    let (pointer, detail) = if lines.len() > MAX_LINES {
        (String::new(), format!("There must be at most {MAX_LINES} lines."))
    } else if let Some(place) = lines.iter().position(|line| !(1..=MAX_QUANTITY).contains(&line.quantity)) {
        (format!("/{place}/quantity"), format!("A quantity must be 1 to {MAX_QUANTITY}."))
    } else if lines.iter().fold(0, |sum: u64, line| sum.saturating_add(line.amount)) > MAX_AMOUNT {
        (String::new(), format!("The amounts of the lines must add up to at most {MAX_AMOUNT}."))
    } else {
        return Ok(());
    };
    Err(Reply::malformed_at([at, field, pointer.as_str()].concat(), detail))
}

/// The problem for amounts that only the surcharge of an exchange may have.
pub(super) fn not_in_full(at: &str, paid: &Paid) -> Reply {
    if paid.lines.is_empty() {
        return Reply::malformed_at(
            format!("{at}/paid/lines"),
            "Name the lines that were paid for. Only the surcharge of an exchange has none.",
        );
    }
    let detail = "The amount is less than its lines. Confirm once, when the whole amount is there, and take discounts off the lines.";
    Reply::malformed_at(format!("{at}/paid/amount"), detail)
}

/// Converts amounts that are in bounds. A name means one of the order's `own` SKUs, because it may have been used again since.
#[inline]
pub(super) fn amounts<P: Port>(app: &App<P>, paid: &Paid, own: &[OrderLine]) -> Amounts {
    Amounts { amount: paid.amount, lines: priced(app, &paid.lines, own) }
}

fn priced<P: Port>(app: &App<P>, stated: &[PaidLine], own: &[OrderLine]) -> PricedLines {
    let (names, mut lines) = (app.names.covering(own, &[], || app.port.inventory()), PricedLines::new());
    for line in stated {
        let name = normalized(&line.sku);
        let sku = own.iter().map(|own| own.sku).find(|sku| *names.name(*sku) == *name).unwrap_or(OTHER_SKU);
        match lines.iter_mut().find(|known| known.sku == sku) {
            Some(known) => (known.units, known.amount) = (known.units + line.quantity, known.amount + line.amount),
            None => lines.push(PricedLine { sku, units: line.quantity, amount: line.amount }),
        }
    }
    lines
}

impl Stated {
    /// Validates `paid` and `value` of a new order, if it has either. `at` is the order's JSON pointer.
    #[inline]
    pub(super) fn of(at: &str, order: &ReceivedOrder<'_>) -> Result<Option<Box<Self>>, Reply> {
        if order.paid.is_none() && order.value.is_none() {
            return Ok(None);
        }
        if let Some(paid) = &order.paid {
            check_paid(at, paid, order)?;
        }
        if let Some(value) = &order.value {
            check_lines((at, "/value"), value)?;
            if order.replaces.is_none() || !are_the_same(value, &order.lines) {
                let detail = "value is for an exchange. Send replaces, and name the SKUs and quantities of the new order.";
                return Err(Reply::malformed_at(format!("{at}/value"), detail));
            }
        }
        Ok(Some(Box::new(Self { paid: order.paid.clone(), value: order.value.clone() })))
    }

    /// Adds the amounts to the options of the order, which has these `lines`.
    pub(super) fn add_to<P: Port>(&self, app: &App<P>, lines: &[OrderLine], options: &mut OrderOptions) -> Result<(), Reply> {
        require_books(app, "amounts")?;
        options.extend(self.paid.as_ref().map(|paid| OrderOption::Paid(amounts(app, paid, lines).into())));
        options.extend(self.value.as_ref().map(|value| OrderOption::Value(priced(app, value, lines).as_slice().into())));
        Ok(())
    }
}

fn check_paid(at: &str, paid: &Paid, order: &ReceivedOrder<'_>) -> Result<(), Reply> {
    check_bounds(at, paid)?;
    let (field, detail) = if !order.confirm {
        ("", "A hold is not paid yet. Send paid with its confirm, or send confirm.")
    } else if order.replaces.is_some() {
        if paid.lines.is_empty() {
            return Ok(());
        }
        ("/lines", "The surcharge of an exchange has only an amount. State what its lines cost in value.")
    } else if paid.lines.is_empty() || paid.amount < paid.lines.iter().map(|line| line.amount).sum::<u64>() {
        return Err(not_in_full(at, paid));
    } else if are_the_same(&paid.lines, &order.lines) {
        return Ok(());
    } else {
        ("/lines", "These must be the SKUs and quantities of the order.")
    };
    Err(Reply::malformed_at(format!("{at}/paid{field}"), detail))
}

/// Whether both have the same number of units of each SKU.
fn are_the_same(stated: &[PaidLine], ordered: &[NewLine<'_>]) -> bool {
    let mut difference: BTreeMap<Cow<'_, str>, i64> = BTreeMap::new();
    for line in stated {
        *difference.entry(normalized(&line.sku)).or_default() += i64::from(line.quantity);
    }
    for line in ordered {
        *difference.entry(normalized(&line.sku)).or_default() -= i64::from(line.quantity);
    }
    difference.values().all(|units| *units == 0)
}
