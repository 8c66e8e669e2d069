//! The lines of a sale's phases: which line a call means, who may join it, the waiting list, and a second purchase.

use axum::body::Body;
use holdfast_api::Time;
use holdfast_inventory::Level;
use holdfast_node_access::Mode;
use http::Request;
use serde_json::{Value, json as value};

use super::fake::START;
use super::guarded::{Guarded, step};
use super::sale_settings::named;
use super::sales::{basket, create, fields, patch, rows};
use super::{Reply, Shop, get, json, order};

const LINE: &str = "/v1/skus/tour/line";
const OF_FANS: &str = "/v1/skus/tour/line?presale=fans";
const OF_TEE: &str = "/v1/skus/tee/line";
const FAN: &str = r#","presale":"fans","presale_of":"tour""#;

fn send(method: &str, path: &str, body: &Value) -> Request<Body> {
    json(method, path, &[], &body.to_string())
}

fn fans() -> Value {
    value!({ "name": "fans", "opens_at": Time(START + 1_000), "closes_at": Time(START + 5_000), "up_to": 2 })
}

fn confirm(served: &Reply) -> Request<Body> {
    step(served.body["order"]["id"].as_str().unwrap(), "confirm")
}

/// The sale `tour` with the goods `stalls` and `circle`, and the presale `fans`.
async fn tour() -> Guarded {
    let door = Guarded::new(Mode::Keys);
    for sku in [
        value!({ "sku": "tour", "kind": "sale", "opens_at": Time(START + 9_000), "presales": [fans()] }),
        value!({ "sku": "stalls", "sale": "tour", "stock": 1 }),
        value!({ "sku": "circle", "sale": "tour", "stock": 5 }),
    ] {
        assert_eq!(door.admin(&door.operator, create(&sku)).await.status, 201);
    }
    door
}

#[tokio::test]
async fn a_token_joins_the_line_of_its_presale_and_nobody_orders_past_it() {
    let door = tour().await;
    let queue = value!({ "order": "arrival" });
    assert_eq!(door.admin(&door.operator, send("PUT", LINE, &queue)).await.body["presales_without_line"], value!(["fans"]));
    assert_eq!(
        named(&door.admin(&door.operator, send("PUT", &format!("{LINE}?presale=club"), &queue)).await),
        "sale-rule unknown-presale tour"
    );
    let board = door.admin(&door.operator, send("PUT", OF_FANS, &queue)).await.body;
    assert_eq!(fields(&board, "presale number state available"), value!(["fans", 1, "not_open", 2]));

    let join = async |buyer: &str, claim: &str, mut body: Value| {
        (body["buyer"], body["choices"]) = (buyer.into(), value!(["tour"]));
        door.api(&door.token_with(buyer, claim), send("POST", LINE, &body)).await
    };
    for (buyer, claim) in [("eve", ""), ("mal", r#","presale":"fans""#)] {
        assert_eq!(join(buyer, claim, value!({ "presale": "fans" })).await.status, 403, "{claim}");
    }
    for (buyer, ticket) in [("ann", 0), ("bob", 1), ("cas", 2)] {
        assert_eq!(fields(&join(buyer, FAN, value!({})).await.body, "presale ticket line_number"), value!(["fans", ticket, 1]));
    }
    assert_eq!(fields(&join("cas", FAN, value!({ "public": true })).await.body, "presale ticket"), value!([null, 0]));
    door.shop.node.pass(1_000);
    let past = door.api(&door.token_with("dee", FAN), order("k", &basket("dee", &[("circle", 1)]).to_string())).await;
    assert_eq!((named(&past), &past.body["waiting"]), ("in-line presale tour".to_owned(), &value!(1)));
    let shown = door.api("", get("/v1/skus/tour/availability")).await.body;
    assert_eq!((&shown["waiting"], &shown["presales"][0]["waiting"]), (&value!(1), &value!(1)));

    door.shop.node.pass(4_000);
    let places = door.admin(&door.operator, get("/v1/skus/tour/line/places?presale=fans")).await.body;
    assert_eq!(
        rows(&places["places"], "buyer goods final"),
        value!([["ann", "stalls", null], ["bob", "circle", null], ["cas", null, true]])
    );
    assert_eq!(door.api("", get("/v1/skus/tour/line/roll?presale=fans")).await.body["served"], value!([0, 1]));
    assert_eq!(door.api("", get(OF_FANS)).await.body["state"], "closed");
    assert_eq!(join("ann", FAN, value!({})).await.body["presale"], "fans", "a repeated join");
    assert_eq!(join("dee", FAN, value!({})).await.body.get("presale"), None);
    assert_eq!(named(&join("dee", FAN, value!({ "presale": "fans" })).await), "closed tour");
    let own = door.api(&door.token_with("cas", FAN), get("/v1/me/skus/tour")).await.body;
    assert_eq!((&own["place"]["ticket"], &own["presale_place"]["ticket"]), (&value!(0), &value!(2)));
}

#[tokio::test]
async fn a_presale_keeps_its_goods_until_a_request_names_others() {
    let door = tour().await;
    let set = async |goods: Option<Value>| {
        let mut presale = fans();
        presale["goods"] = goods.into();
        door.admin(&door.operator, patch("tour", &value!({ "presales": [presale] }))).await
    };
    assert_eq!(named(&set(Some(value!(["tee"]))).await), "sale-rule not-under tour");
    for goods in [Some(value!(["stalls"])), None] {
        assert_eq!(set(goods).await.body["presales"][0]["goods"], value!(["stalls"]));
    }
    assert_eq!(door.api("", get("/v1/skus/tour/availability")).await.body["presales"][0]["available"], 1);
    assert_eq!(door.api("", get("/v1/skus/circle/availability")).await.body.get("presales"), None);
    assert_eq!(set(Some(value!([]))).await.body["presales"], value!([fans()]));
}

#[tokio::test]
async fn the_board_of_a_draw_says_how_far_the_units_last() {
    let shop = Shop::selling(2);
    shop.admin(patch("tee", &value!({ "opens_at": Time(START + 9_000) }))).await;
    let draw = value!({ "order": "draw", "draw_at": Time(START + 2_000), "joins_at": Time(START + 1_000), "any_name": true });
    assert_eq!(shop.admin(send("PUT", OF_TEE, &draw)).await.status, 200);
    let early = shop.api(send("POST", OF_TEE, &value!({ "buyer": "ann" }))).await;
    assert_eq!((early.problem(), &early.body["opens_at"]), ("not-open", &draw["joins_at"]));
    shop.node.pass(1_000);
    for buyer in ["ann", "bob", "cas", "dee"] {
        shop.api(send("POST", OF_TEE, &value!({ "buyer": buyer }))).await;
    }
    assert_eq!(shop.api(get(OF_TEE)).await.body.get("cutoff"), None);
    shop.node.pass(1_000);
    assert_eq!(fields(&shop.api(get(OF_TEE)).await.body, "served cutoff"), value!([0, 2]));
}

#[tokio::test]
async fn a_paid_buyer_leaves_to_buy_again_and_only_those_who_stay_wait_on() {
    let shop = Shop::selling(2);
    shop.admin(send("PUT", OF_TEE, &value!({ "order": "arrival", "waiting_list": {} }))).await;
    let join = async |body: Value| shop.api(send("POST", OF_TEE, &body)).await;
    let first = join(value!({ "buyer": "ann", "confirm": true })).await;
    assert_eq!(shop.api(json("DELETE", first.header("location"), &[], "")).await.problem(), "place-state");
    let left = shop.api(json("DELETE", &format!("{}?keep_order=true", first.header("location")), &[], "")).await;
    assert_eq!(fields(&left.body, "status finished"), value!(["served", true]));
    let second = join(value!({ "buyer": "ann" })).await;
    let [bob, cas] = [join(value!({ "buyer": "bob" })).await, join(value!({ "buyer": "cas" })).await];
    assert_eq!(fields(&join(value!({ "buyer": "cas", "stay": true })).await.body, "id stays"), value!([cas.body["id"], true]));
    shop.api(confirm(&second)).await;
    assert_eq!(shop.api(json("DELETE", second.header("location"), &[], "")).await.body["finished"], true);

    assert_eq!(fields(&shop.api(get(bob.header("location"))).await.body, "status fate"), value!(["left", "lapsed"]));
    let board = shop.api(get(OF_TEE)).await.body;
    assert!(board["waiting"] == 1 && board["waiting_list"]["began_at"].is_string(), "{board}");
    assert_eq!(fields(&join(value!({ "buyer": "bob" })).await.body, "id status"), value!([bob.body["id"], "waiting"]));

    shop.admin(json("DELETE", OF_TEE, &[], "")).await;
    let again = shop.admin(send("PUT", OF_TEE, &value!({ "order": "arrival" }))).await.body;
    assert_eq!(fields(&again, "number joined ended"), value!([1, 0, false]));
    assert_eq!(shop.api(get(bob.header("location"))).await.problem(), "unknown-place");
}

#[tokio::test]
async fn the_previous_level_refuses_what_is_new_and_keeps_its_answers() {
    let shop = Shop::of_old_data(Level::PREVIOUS);
    let queue = value!({ "order": "arrival" });
    assert_eq!(named(&shop.admin(send("PUT", OF_TEE, &value!({ "order": "arrival", "waiting_list": {} }))).await), "sale-rule level tee");
    assert_eq!(shop.admin(send("PUT", OF_TEE, &queue)).await.status, 200);
    assert_eq!(named(&shop.api(send("POST", OF_TEE, &value!({ "buyer": "ann", "stay": true }))).await), "sale-rule level tee");
    let ann = shop.api(send("POST", OF_TEE, &value!({ "buyer": "ann" }))).await;
    shop.api(confirm(&ann)).await;
    assert_eq!(shop.api(json("DELETE", ann.header("location"), &[], "")).await.problem(), "place-state");
    shop.admin(json("DELETE", OF_TEE, &[], "")).await;
    assert_eq!(shop.admin(send("PUT", OF_TEE, &queue)).await.problem(), "line-fixed");
}
