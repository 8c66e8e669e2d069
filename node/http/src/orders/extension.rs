//! The body of `extend`: `{"until":…}` makes a hold last as long as the shop's checkout.

use axum::body::Body;
use holdfast_api::{ExtendOrder, ProblemType, Time};
use holdfast_inventory::{OrderOption, Stamp};
use http::HeaderMap;

use super::chain::Side;
use super::find::Found;
use super::step::StepBody;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::asked;

pub(super) async fn read<P: Port>(caller: &Caller<P>, headers: &HeaderMap, content: Body) -> Result<StepBody, Reply> {
    let until = asked::optional::<ExtendOrder>(headers, content, caller.limits.max_body_bytes).await?.until;
    if until.is_some() {
        caller.may_set_deadline()?;
    }
    Ok(StepBody { until: until.map(|until| Stamp(until.0)), ..StepBody::default() })
}

pub(super) async fn option<P: Port>(caller: &Caller<P>, found: &Found, until: Stamp) -> Result<OrderOption, Reply> {
    Ok(OrderOption::Until { until, began: Side::before(caller, found).await?.began(found) })
}

/// Says in the refusal of a time that is too late which time is the latest.
pub(super) fn explain(refusal: Reply, body: &StepBody) -> Reply {
    let latest = refusal.stamp.zip(refusal.problem.limit).filter(|_| body.until.is_some() && refusal.kind == ProblemType::Malformed);
    let Some(latest) = latest.map(|(now, most)| Time(now.0.saturating_add(most))) else { return refusal };
    let detail =
        format!("This order can be held until {latest} at the latest. End your checkout sooner, or raise max_hold_ttl_ms of the SKU.");
    refusal.with(|problem| (problem.detail, problem.pointer) = (detail.into(), Some("/until".to_owned())))
}
