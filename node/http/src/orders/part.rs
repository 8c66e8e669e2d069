//! The body of `release` and `cancel`: `{"lines":[…]}` returns a part of the order.

use axum::body::Body;
use holdfast_api::{CancelOrder, CreateLine, ProblemType, ReturnUnits};
use holdfast_inventory::{Line, Lines, Order, Part, Request, Transition};
use http::HeaderMap;

use super::ask::ANONYMOUS;
use super::find::Found;
use super::transition::{Said, Step};
use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::normal;
use crate::request::{asked, body, json, order_body};

/// The units that a request returns, once per key.
pub(crate) struct Returned {
    key: String,
    lines: Vec<CreateLine<'static>>,
}

/// Reads the body of a step. Without lines the step is for the whole order.
pub(super) async fn read<P: Port>(app: &App<P>, step: Step, headers: &HeaderMap, content: Body) -> Result<Said, Reply> {
    let bytes = body::read(content, app.limits.max_body_bytes).await?;
    if asked::says_nothing(&bytes) {
        return Ok(Said::default());
    }
    body::require_json(headers)?;
    let said: CancelOrder<'_> = if step == Step::Cancel { json::parse(&bytes)? } else { json::parse::<ReturnUnits<'_>>(&bytes)?.into() };
    let part = said.lines.map(|lines| Returned::new(app, headers, lines)).transpose()?;
    Ok(Said { part, any_age: said.any_age, ..Said::default() })
}

impl Returned {
    fn new<P: Port>(app: &App<P>, headers: &HeaderMap, lines: Vec<CreateLine<'_>>) -> Result<Self, Reply> {
        let key = body::require_key(headers)?.into_owned();
        order_body::check_form("", &lines, app.order_bounds())?;
        let lines = lines.into_iter().map(|line| CreateLine { sku: line.sku.into_owned().into(), quantity: line.quantity });
        Ok(Self { key, lines: lines.collect() })
    }

    /// The units by the numbers of the order's own SKUs. Their names may belong to other SKUs by now.
    pub(super) fn lines_of<P: Port>(&self, app: &App<P>, found: &Found) -> Result<Lines, Reply> {
        let accepted = found.accepted_lines();
        let names = app.names.covering(accepted, || app.port.inventory());
        let find = |name: &str| {
            let name = normal(name).ok()?;
            accepted.iter().map(|line| line.sku).find(|sku| names.name(*sku) == name)
        };
        order_body::check_lines("", &self.lines, app.order_bounds(), find).map_err(|reply| {
            let Some(sku) = reply.problem.sku.clone().filter(|_| reply.kind == ProblemType::UnknownSku) else { return reply };
            let detail = format!("The order has no {sku}. Return only what it has.");
            let none_left = Reply::new(ProblemType::MoreThanLeft, detail).at(found.index, found.stamp);
            none_left.with(|problem| (problem.sku, problem.limit) = (Some(sku), Some(0)))
        })
    }

    /// The Desk's request.
    pub(super) fn request(&self, step: Step, transition: Transition<'static>, lines: Lines) -> Request<'static> {
        let part = Part { step: transition, caller: ANONYMOUS.into(), key: self.key.clone().into(), lines };
        if step == Step::Cancel { Request::CancelPart(Box::new(part)) } else { Request::ReleasePart(Box::new(part)) }
    }
}

/// The order without these units. An order that ended keeps the lines that it had.
pub(super) fn rest(order: &Order, returned: &[Line]) -> Order {
    let returned = |line: &Line| returned.iter().find(|returned| returned.sku == line.sku).map_or(0, |returned| returned.units);
    let kept = order.lines.iter().map(|line| Line { units: line.units.saturating_sub(returned(line)), ..*line });
    Order { lines: kept.filter(|line| line.units > 0).collect(), ..order.clone() }
}
