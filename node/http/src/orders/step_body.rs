//! Parses the bodies of a confirm, a release and a cancel.

use axum::body::Body;
use holdfast_api::{CancelOrder, ConfirmOrder, Paid, ReleaseOrder};
use holdfast_inventory::OrderOption;
use http::HeaderMap;

use super::part::Returned;
use super::step::{Money, Step, StepBody};
use super::{payment, plain_order};
use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::{asked, body, json};

/// Reads the body of a confirm.
pub(super) async fn read_confirm<P: Port>(app: &App<P>, headers: &HeaderMap, content: Body) -> Result<StepBody, Reply> {
    let bytes = body::read(content, app.limits.max_body_bytes).await?;
    if !asked::says_nothing(&bytes) {
        body::require_json(headers)?;
    }
    parse_confirm(&bytes)
}

/// Parses the body of a confirm. An empty body gives `StepBody::default()`, which is also valid for a release, cancel or extension.
pub(crate) fn parse_confirm(bytes: &[u8]) -> Result<StepBody, Reply> {
    if asked::says_nothing(bytes) {
        return Ok(StepBody::default());
    }
    if let Some(plain) = plain_order::read_confirm(bytes) {
        return of_confirm(plain.payment.as_deref(), plain.if_units, plain.paid, plain.reseat);
    }
    let ConfirmOrder { payment, if_units, paid, reseat, .. } = json::parse(bytes)?;
    of_confirm(payment.as_deref(), if_units, paid, reseat)
}

pub(super) fn of_confirm(payment: Option<&str>, if_units: Option<u32>, paid: Option<Paid>, reseat: bool) -> Result<StepBody, Reply> {
    let mut options = payment::options(payment)?;
    options.extend(reseat.then_some(OrderOption::Reseat));
    paid.as_ref().map_or(Ok(()), |paid| payment::check_bounds("", paid))?;
    Ok(StepBody { options, if_units, paid, ..StepBody::default() })
}

/// Reads the body of a release or a cancel. If the body has no `lines`, the step applies to the whole order.
pub(super) async fn read_return<P: Port>(app: &App<P>, step: Step, headers: &HeaderMap, content: Body) -> Result<StepBody, Reply> {
    let bytes = body::read(content, app.limits.max_body_bytes).await?;
    if asked::is_absent(&bytes) {
        return Ok(StepBody::default());
    }
    body::require_json(headers)?;
    let parsed: CancelOrder<'_> = if step == Step::Cancel { json::parse(&bytes)? } else { json::parse::<ReleaseOrder<'_>>(&bytes)?.into() };
    let money = money(app, parsed.settled, parsed.payment.as_deref())?;
    let part = parsed.lines.map(|lines| Returned::new(app, headers, lines)).transpose()?;
    let options = (parsed.restock == Some(false)).then_some(OrderOption::WriteOff).into_iter().collect();
    Ok(StepBody { part, any_age: parsed.any_age, names_restock: parsed.restock.is_some(), options, money, ..StepBody::default() })
}

fn money<P: Port>(app: &App<P>, is_settled: bool, named: Option<&str>) -> Result<Money, Reply> {
    payment::options(named)?;
    if is_settled {
        return payment::require_books(app, "settled").map(|()| Money::Settled(named.map(Into::into)));
    }
    let detail = "payment names the money that has left already. Send \"settled\":true too, or leave it out.";
    named.map_or(Ok(Money::Due), |_| Err(Reply::malformed_at("/payment", detail)))
}
