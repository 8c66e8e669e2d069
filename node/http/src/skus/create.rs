//! `POST /v1/skus`: creates a SKU.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::limits::MAX_STOCK;
use holdfast_inventory::{Command, CreateSku, SkuName};
use http::StatusCode;

use super::{command, reply, settings};
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::normal;
use crate::request::{body, json};

/// Creates a SKU.
pub(crate) async fn create<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = run(&caller, request).await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<Response, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let body: holdfast_api::CreateSku = json::parse(&bytes)?;
    let name = normal(&body.sku).and_then(|name| SkuName::of_text(&name));
    let name = name.map_err(|error| Reply::malformed_at("/sku", format!("The SKU's name {error}.")))?;
    if body.stock > MAX_STOCK {
        return Err(Reply::malformed_at("/stock", format!("The stock may be at most {MAX_STOCK}.")));
    }
    let (default_hold_ttl, max_hold_ttl) = {
        let inventory = caller.port.inventory();
        (inventory.params().default_hold_ttl, inventory.params().max_hold_ttl)
    };
    let (settings, more) = settings::of_new(&body, max_hold_ttl)?;
    settings::check_longest(settings.hold_ttl.unwrap_or(default_hold_ttl), more.max_hold_ttl())?;
    let create = Command::create_sku(CreateSku { name, stock: body.stock, settings }, more);
    let done = command::run(caller, &body.sku, create).await?;
    reply::current(caller, done.sku, StatusCode::CREATED)
}
