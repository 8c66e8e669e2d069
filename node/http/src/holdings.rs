//! `GET /v1/me/skus/{sku}`: the authenticated buyer's orders and place in line for a SKU or a sale. With it, a shop page can show them on
//! any of the buyer's devices.
//!
//! The buyer comes only from the token, so nobody can ask about another buyer, and a public proxy may allow this call in
//! every access mode. Its path is not under `/v1/skus`, which proxies cache. It costs as much as listing a page of orders,
//! and is likewise refused under overload.

use axum::response::Response;
use holdfast_api::{Holdings, ProblemType as P};
use http::StatusCode;

use crate::gate::{Caller, endpoints};
use crate::limits::MAX_HELD_SHOWN;
use crate::line::place::PlaceView;
use crate::orders::list;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::params::PathParam;
use crate::skus::{known_sku, name_of};
use crate::spec::{Listener, Permission, json};

endpoints! {
    /// Shows the orders, the place and the entitlement that the buyer of a token has for a SKU or a sale.
    READ_HOLDINGS = "readHoldings" GET HOLDINGS => read {
        listener: Listener::Both, may: Permission::Buyer, answer: json::<Holdings>(), problems: &[P::UnknownSku, P::NoLeader, P::Draining],
    }
}

async fn read<P: Port>(caller: Caller<P>, name: PathParam) -> Response {
    let outcome = run(&caller, &name).await;
    caller.respond(outcome.map(|holdings| json_answer(StatusCode::OK, &holdings)))
}

async fn run<P: Port>(caller: &Caller<P>, name: &PathParam) -> Result<Holdings, Reply> {
    let mut holdings = caller.bearer()?;
    caller.admit_list()?;
    caller.require_fresh().await?;
    caller.port.await_notice().await;
    let sku = known_sku(caller, name.text()?, "path").await?;
    holdings.has_standing = caller.has_standing(sku);
    holdings.presale = caller.presale_of_token([sku].into_iter()).map(ToString::to_string);
    // Read the place before the orders. Otherwise the response could show the place as served, but lack the order that it was just offered.
    let [place, presale_place] = {
        let inventory = caller.port.inventory();
        holdings.sku = name_of(&inventory, sku);
        holdings.units = inventory.buyer_units(inventory.buyer_hash(&holdings.buyer), sku);
        holdings.index = inventory.last_index().0;
        let top = inventory.path(sku).last().copied().unwrap_or(sku);
        let lines = [inventory.line_id(top, None), holdings.presale.as_deref().and_then(|presale| inventory.line_id(top, Some(presale)))];
        lines.map(|line| Some(PlaceView::of(&inventory, inventory.place(inventory.place_of(line?, &holdings.buyer)?)?)))
    };
    if let Some(place) = place {
        holdings.place = Some(place.with_order(caller).await?);
    }
    if let Some(place) = presale_place {
        holdings.presale_place = Some(place.with_order(caller).await?);
    }
    (holdings.orders, holdings.more) = list::live_orders(caller, &holdings.buyer, sku, MAX_HELD_SHOWN).await?;
    Ok(holdings)
}
