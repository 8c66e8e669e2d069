//! What the crowds read, each at the bounds of the contract, and their requests.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::limits::{
    MAX_METADATA_BYTES, MAX_NAME_BYTES, MAX_PAGE, MAX_PLAN_SEATS, MAX_ROW_SEATS, MAX_SALE_SKUS, MAX_STOPS, MAX_TITLE_CHARS,
};
use holdfast_harness::http::{self, Call};
use holdfast_harness::keys::token;
use holdfast_harness::limits::LEADER_WITHIN;
use holdfast_harness::operator::create_sku_with;
use hyper::Method;
use serde_json::{Value, json};

use super::Crowd;
use crate::compare::cell::System;
use crate::compare::holdfast::{Holdfast, SKU};
use crate::compare::prepared::prepare;

/// More than a node keeps the JSON of.
const STADIUMS: usize = 33;
/// The readers of a sale with more SKUs share their answer.
const UNSHARED_SKUS: usize = 16;
/// A map has at most this many words: one for each row and leg.
const MAP_WORDS: usize = 4_096;
/// Enough that their shares of a node let all readers in, with streams too.
const TOKENS: usize = 32;
/// The most that one list looks at.
const ORDERS_EACH: usize = 512;
const TICKETS: u32 = 2 * MAX_PAGE;
const LINE: &str = "/v1/skus/drop/line";

/// Fills the cluster. Returns the readers of one SKU, and the other crowds. The shop's `key` signs their tokens.
pub(super) async fn set(holdfast: &Holdfast, key: &str) -> Result<(Crowd, Vec<Crowd>)> {
    let (admin, api) = (holdfast.admin(), holdfast.subject(System::Leader)?.targets[0]);
    trains(admin).await?;
    let (plans, places, orders) = (stadiums(admin).await?, line(admin).await?, histories(admin).await?);
    let tokens: Vec<_> = (0..TOKENS).map(|buyer| token(key, &reader(buyer))).collect::<Option<_>>().context("cannot sign a token")?;
    let crowd = async |name, status, has_token: bool, path: &dyn Fn(usize) -> String| {
        let bearer = |number: usize| has_token.then(|| format!("Bearer {}", tokens[number % TOKENS]));
        let first = bearer(0).into_iter().fold(Call::get(path(0)), |call, bearer| call.header("authorization", bearer));
        // Of a success only the head, because a stream has no end.
        let answered = if http::open(api, &first).await.is_ok() { 200 } else { http::call(api, &first).await?.status };
        ensure!(answered == status, "the readers of {name} get status {answered}");
        let request = |number: u32| {
            let authorization = bearer(number as usize).map_or_default(|bearer| format!("Authorization: {bearer}\r\n"));
            Some(format!("GET {} HTTP/1.1\r\nHost: 127.0.0.1\r\n{authorization}X-Number: \x0c\r\n\r\n\x0c", path(number as usize)))
        };
        Ok(Crowd { name, requests: prepare(request)? })
    };
    let journey = |number: usize| format!("from={}&to={}", stop(number % 32), stop(32 + number / 32 % 32));
    let plain = crowd("one SKU", 200, false, &|_| format!("/v1/skus/{SKU}/availability")).await?;
    let crowds = vec![
        crowd("a sale of trains", 200, false, &|_| "/v1/skus/day/availability".into()).await?,
        crowd("a train's fares by journey", 200, false, &|number| format!("/v1/skus/express/availability?{}", journey(number))).await?,
        crowd("single trains", 200, false, &|number| format!("/v1/skus/train-{}/availability?{}", number % 251, journey(number))).await?,
        crowd("a small sale of trains", 200, false, &|_| "/v1/skus/few/availability?consistency=linearizable".into()).await?,
        crowd("a small sale that is not shared", 200, false, &|_| "/v1/skus/halls/availability?consistency=linearizable".into()).await?,
        crowd("unknown SKUs", 404, false, &|number| format!("/v1/skus/none-{number}/availability")).await?,
        crowd("a stadium's map", 200, false, &|_| "/v1/skus/stadium/map?blocked=true".into()).await?,
        crowd("one plan", 200, false, &|_| format!("/v1/plans/{}", plans[0])).await?,
        crowd("many plans", 200, false, &|number| format!("/v1/plans/{}", plans[number % STADIUMS])).await?,
        crowd("a board", 200, false, &|_| LINE.into()).await?,
        crowd("a roll", 200, false, &|number| format!("{LINE}/roll?from={}", number % MAX_PAGE as usize)).await?,
        crowd("the shop page", 200, false, &|_| "/shop/day".into()).await?,
        crowd("OpenAPI", 200, false, &|_| "/openapi.json".into()).await?,
        crowd("a probe", 200, false, &|_| "/readyz".into()).await?,
        crowd("who they are", 200, true, &|_| "/v1/me".into()).await?,
        crowd("their places", 200, true, &|number| format!("/v1/places/{}", places[number % TOKENS])).await?,
        crowd("one order each", 200, true, &|number| format!("/v1/orders/{}", orders[number % TOKENS])).await?,
        crowd("their lists", 200, true, &|_| format!("/v1/orders?limit={MAX_PAGE}")).await?,
        crowd("what they have", 200, true, &|_| "/v1/me/skus/drop".into()).await?,
        crowd("all their events", 200, true, &|_| "/v1/events?from=1".into()).await?,
    ];
    Ok((plain, crowds))
}

fn reader(number: usize) -> String {
    format!("reader-{number}")
}

fn stop(number: usize) -> String {
    format!("{number:0>MAX_NAME_BYTES$}")
}

async fn post(admin: SocketAddr, path: &str, body: &Value) -> Result<Value> {
    let answer = http::definite(admin, &Call::post(path, body), LEADER_WITHIN).await?;
    ensure!(answer.status / 100 == 2, "{path}: {answer:?}");
    answer.json()
}

fn id(object: &Value) -> Result<String> {
    Ok(object["id"].as_str().with_context(|| format!("no id in {object}"))?.to_owned())
}

/// A plan of full rows.
async fn plan(admin: SocketAddr, name: &str, rows: usize) -> Result<String> {
    let seats: Vec<_> = (0..MAX_ROW_SEATS).map(|seat| seat.to_string()).collect();
    let at = |row: usize| (0..MAX_ROW_SEATS).map(|seat| [30 * seat, 30 * row]).collect::<Vec<_>>();
    let rows: Vec<_> = (0..rows).map(|row| json!({ "name": format!("{name}.{row}"), "seats": seats, "at": at(row) })).collect();
    id(&post(admin, "/v1/plans", &json!({ "rows": rows })).await?)
}

async fn stadiums(admin: SocketAddr) -> Result<Vec<String>> {
    let mut plans = Vec::new();
    for number in 0..STADIUMS {
        plans.push(plan(admin, &number.to_string(), MAX_PLAN_SEATS / MAX_ROW_SEATS).await?);
    }
    create_sku_with(admin, &json!({ "sku": "stadium", "plan": plans[0] })).await.map(|()| plans)
}

/// The sale `day` with all the trains that fit, in a sale of their own so that each is scanned twice. `few` has four trains.
/// `express` is one train with all the fares that fit. `halls` has the most that a worker reads.
async fn trains(admin: SocketAddr) -> Result<()> {
    let (plan, stops) = (plan(admin, "car", MAP_WORDS / (MAX_STOPS - 1)).await?, (0..MAX_STOPS).map(stop).collect::<Vec<_>>());
    for sale in [json!({ "sku": "day" }), json!({ "sku": "east", "sale": "day" }), json!({ "sku": "few" }), json!({ "sku": "halls" })] {
        create_sku_with(admin, &json!({ "sku": sale["sku"], "sale": sale["sale"], "kind": "sale" })).await?;
    }
    create_sku_with(admin, &json!({ "sku": "express", "kind": "sale", "plan": plan, "stops": stops })).await?;
    for fare in 0..MAX_SALE_SKUS {
        create_sku_with(admin, &json!({ "sku": format!("fare-{fare}"), "sale": "express" })).await?;
    }
    for number in 0..MAX_SALE_SKUS + 3 {
        let (sale, title) = (if number + 1 < MAX_SALE_SKUS { "east" } else { "few" }, "票".repeat(MAX_TITLE_CHARS));
        let sku = format!("train-{number}");
        let train = json!({ "sku": sku, "sale": sale, "plan": plan, "separate_seats": true, "stops": stops, "title": title });
        create_sku_with(admin, &train).await?;
    }
    for number in 0..UNSHARED_SKUS {
        let title = "票".repeat(MAX_TITLE_CHARS);
        let hall = json!({ "sku": format!("hall-{number}"), "sale": "halls", "plan": plan, "separate_seats": true, "title": title });
        create_sku_with(admin, &hall).await?;
    }
    Ok(())
}

/// The sale `drop`, whose line awaits its draw. Returns the places of the readers.
async fn line(admin: SocketAddr) -> Result<Vec<String>> {
    /// The most that the previous release allows with a line.
    const SIZES: usize = 64;
    let draw_at = "2099-01-01T00:00:00Z";
    create_sku_with(admin, &json!({ "sku": "drop", "kind": "sale", "per_buyer_limit": 1, "opens_at": draw_at })).await?;
    for size in 0..SIZES {
        let title = "票".repeat(MAX_TITLE_CHARS);
        create_sku_with(admin, &json!({ "sku": format!("size-{size}"), "sale": "drop", "stock": 1, "title": title })).await?;
    }
    let terms = json!({ "order": "draw", "draw_at": draw_at, "any_name": true });
    http::call(admin, &Call::new(Method::PUT, LINE).json(&terms)).await?.expect(200)?;
    let join = |buyer: usize| {
        let choices = [0, 1, 2, 3].map(|rank| format!("size-{}", (buyer + rank) % SIZES));
        json!({ "buyer": reader(buyer), "choices": choices })
    };
    let mut places = Vec::new();
    for first in (0..TICKETS as usize).step_by(TOKENS) {
        let joins = (first..first + TOKENS).map(async |buyer| id(&post(admin, LINE, &join(buyer)).await?));
        places.extend(futures_util::future::try_join_all(joins).await?);
    }
    Ok(places)
}

/// Gives each reader a long list of orders with the most metadata. Returns one order of each.
async fn histories(admin: SocketAddr) -> Result<Vec<String>> {
    let (metadata, mut ids) = (json!({ "m": "x".repeat(MAX_METADATA_BYTES - 8) }), Vec::new());
    for buyer in 0..TOKENS {
        let lines = json!([{ "sku": SKU, "quantity": 1 }]);
        let order =
            |key: usize| json!({ "idempotency_key": key.to_string(), "buyer": reader(buyer), "lines": lines, "metadata": metadata });
        let answer = post(admin, "/v1/orders/batch", &json!({ "orders": (0..ORDERS_EACH).map(order).collect::<Vec<_>>() })).await?;
        ids.push(id(&answer["results"][0]["order"])?);
    }
    Ok(ids)
}
