//! `POST` and `GET /v1/skus/{sku}/call-off`: calls a sale off, and shows how far that is.
//!
//! A call first stops the sale, and then decides on its orders, in two entries. So the sale stops even if the decision is refused or lost,
//! and the alarm then asks for one. The leader carries the decision out: see `orders::call_off`.
//!
//! | file | holds |
//! |---|---|
//! | `choice` | which goods a request refunds |
//! | `progress` | the state of a call-off, and its alarm |

mod choice;
pub(crate) mod progress;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{CallOff, CallOffInfo, CallOffOrders};
use holdfast_inventory::{HaltChange, Level, OperatorCommand, SkuId};
use http::StatusCode;

use self::choice::Choice;
use super::{command, if_match, reply};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, json_answer, problem, sale_problems};
use crate::request::asked;
use crate::request::params::PathParam;

/// Calls a sale off.
pub(crate) async fn call_off<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = async {
        let (head, content) = request.into_parts();
        let asked: CallOff = asked::optional(&head.headers, content, caller.limits.max_body_bytes).await?;
        let name = name.text()?;
        if_match::require(&caller, name, &head.headers, None).await?;
        let sku = command::named(&caller, name).await?;
        let info = run(&caller, name, sku, &asked).await?;
        reply::called_off(&caller, sku, info)
    };
    caller.respond(outcome.await)
}

/// Shows how far a call-off is.
pub(crate) async fn read<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    let outcome = async {
        caller.port.linearize().await.map_err(problem::of_unavailable)?;
        let sku = command::named(&caller, name.text()?).await?;
        Ok(json_answer(StatusCode::OK, &progress::with_items(&caller, sku)))
    };
    caller.respond(outcome.await)
}

async fn run<P: Port>(caller: &Caller<P>, name: &str, sku: SkuId, asked: &CallOff) -> Result<CallOffInfo, Reply> {
    choice::validate_form(asked)?;
    let choose = || Choice::of(&caller.port.inventory(), sku, asked, caller.port.time().now);
    let require_level = |has_stopped: bool| {
        if asked.orders.is_some() && caller.port.inventory().level() < Level::CALL_OFFS_FINISH {
            return Err(sale_problems::call_off_needs_level(name, has_stopped));
        }
        Ok(())
    };
    if asked.dry_run || asked.orders == Some(CallOffOrders::Refund) {
        // A wrong name must change nothing, so check the names before the sale stops.
        caller.port.linearize().await.map_err(problem::of_unavailable)?;
        let choice = choose()?;
        if asked.dry_run {
            // The command line learns from this that it must cancel the orders itself.
            require_level(false)?;
            return Ok(choice.preview(progress::with_items(caller, sku)));
        }
    }
    command::run(caller, name, caller.audited(OperatorCommand::Halt { sku, change: HaltChange::CallOff })).await?;
    require_level(true)?;
    if asked.orders.is_some() {
        // Choose again, because only now no further goods can be paid.
        let decision = choose()?.decision().map_err(|items| sale_problems::undecided_items(name, &items))?;
        command::run(caller, name, caller.audited(OperatorCommand::DecideCallOff { sku, decision })).await?;
    }
    Ok(progress::with_items(caller, sku))
}
