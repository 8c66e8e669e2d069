//! `POST /v1/skus`: creates a SKU.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::NewSku;
use holdfast_api::limits::MAX_STOCK;
use holdfast_inventory::{Command, CreateSku, SkuName, UpkeepRefusal};
use http::StatusCode;

use super::{command, in_sale, joining, reply, seating, settings};
use crate::capacities;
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
    let body: NewSku = json::parse(&bytes)?;
    let name = normal(&body.sku).and_then(|name| SkuName::of_text(&name));
    let name = name.map_err(|error| Reply::malformed_at("/sku", format!("The SKU's name {error}.")))?;
    let stock = stock(caller, &body)?;
    // The SKUs that the backup creates later must get the numbers that its orders name.
    let has_pending = caller.port.inventory().restores().has_pending();
    if has_pending {
        return Err(caller.upkeep_refused(UpkeepRefusal::LaterEntriesPending));
    }
    let (default_hold_ttl, max_hold_ttl) = {
        let inventory = caller.port.inventory();
        (inventory.params().default_hold_ttl, inventory.params().max_hold_ttl)
    };
    let (settings, mut more) = settings::of_new(&body, max_hold_ttl)?;
    settings::check_longest(settings.hold_ttl.unwrap_or(default_hold_ttl), more.max_hold_ttl())?;
    more.extend(in_sale::of_new(caller, &body).await?);
    more.extend(seating::of_new(caller, &body).await?);
    if let Some(id) = &body.picture {
        more.set(seating::of_picture(caller, Some(id)).await?);
    }
    joining::check_new(caller, name.as_str(), &body, &more).await?;
    caller.drop_standing(name.as_str()).await?;
    let sale = more.sale();
    let create = Command::create_sku(CreateSku { name, stock, settings }, more);
    let done =
        command::run_adding(caller, &body.sku, create, &capacities::SKUS).await.map_err(|reply| in_sale::explain(caller, sale, reply))?;
    reply::current(caller, done.sku, StatusCode::CREATED)
}

/// The initial stock of a new SKU. Unlimited stock is stored as the cluster's maximum. Returns 0 for a SKU with a seating plan, whose stock
/// is set from the plan when the command is applied.
fn stock<P: Port>(caller: &Caller<P>, body: &NewSku) -> Result<u64, Reply> {
    match body.stock {
        Some(_) if body.plan.is_some() => Err(Reply::malformed_at("/stock", "The stock of a SKU with a plan is its seats. Leave it out.")),
        None if body.plan.is_some() || !body.stops.is_empty() => Ok(0),
        None | Some(MAX_STOCK) if !body.kind.is_goods() || body.sale.is_some() => {
            caller.require_bootstrapped().map(|()| caller.port.inventory().params().max_stock)
        }
        None => Err(Reply::malformed_at("/stock", "The stock is missing. Only a sale and the SKUs in it can have no limit.")),
        Some(stock @ ..=MAX_STOCK) => Ok(stock),
        Some(_) => Err(Reply::malformed_at("/stock", format!("The stock may be at most {MAX_STOCK}."))),
    }
}
