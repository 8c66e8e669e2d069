//! `POST /v1/skus/{sku}/retire`: ends a SKU for good, and frees its name and its waiting line. Its orders stay, and can be cancelled.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{RetireSku, Retirement};
use holdfast_inventory::{Inventory, OperatorCommand, Sku, SkuId};
use http::StatusCode;

use super::reply::{is_unlimited, kind, name_of, sale_above};
use super::{command, if_match};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::problem::{of_retirement, of_unavailable};
use crate::reply::{Reply, json_answer};
use crate::request::params::PathParam;
use crate::request::{asked, body, json};

/// Retires a SKU. With `dry_run`, only reports what retiring it would do.
pub(crate) async fn retire<P: Port>(caller: Caller<P>, name: PathParam, request: Request) -> Response {
    let outcome = run(&caller, &name, request).await;
    caller.respond(outcome.map(|retirement| json_answer(StatusCode::OK, &retirement)))
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam, request: Request) -> Result<Retirement, Reply> {
    let (head, content) = request.into_parts();
    let bytes = body::read(content, caller.limits.max_body_bytes).await?;
    let retire = if asked::is_absent(&bytes) {
        RetireSku::default()
    } else {
        body::require_json(&head.headers)?;
        json::parse(&bytes)?
    };
    let if_version = if_match::require(caller, name.text()?, &head.headers, None).await?;
    // Catch up first. A node that is behind could see a just closed SKU as open and refuse to retire it, or find an older SKU of this name.
    caller.port.linearize().await.map_err(of_unavailable)?;
    let sku = command::named(caller, name.text()?).await?;
    let planned = plan(&caller.port.inventory(), sku)?;
    if retire.dry_run {
        return Ok(planned);
    }
    let retire = caller.audited(OperatorCommand::RetireSku { sku, if_version });
    let (index, stamp, done) = command::send(caller, retire).await?;
    let _made_up_for_later = caller.drop_standing(&planned.sku).await;
    let inventory = caller.port.inventory();
    done.map_err(|refusal| of_retirement(refusal, &planned.sku, |sku| name_of(&inventory, sku), index, stamp))?;
    let mut retired = numbers(&inventory, inventory.sku_or_removed(sku).ok_or_else(Reply::internal)?);
    (retired.applied, retired.waiting) = (true, planned.waiting);
    Ok(retired)
}

/// What retiring the SKU would do now.
fn plan(inventory: &Inventory, sku: SkuId) -> Result<Retirement, Reply> {
    let name = |sku| name_of(inventory, sku);
    let refused = |refusal| of_retirement(refusal, &name(sku), name, inventory.last_index(), inventory.clock());
    inventory.validate_retirement(sku, None).map(|sku| numbers(inventory, sku)).map_err(refused)
}

fn numbers(inventory: &Inventory, sku: &Sku) -> Retirement {
    let mut shown = Retirement::default();
    (shown.sku, shown.kind, shown.sale) = (sku.name.as_str().to_owned(), kind(sku), sale_above(sku, inventory));
    (shown.stock, shown.available, shown.confirmed) = (sku.stock, sku.available(), sku.confirmed);
    shown.unlimited = is_unlimited(&sku.view(None), inventory);
    (shown.waiting, shown.index) = (sku.waiting.unwrap_or(0), inventory.last_index().0);
    shown
}
