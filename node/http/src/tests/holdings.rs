//! `GET /v1/me/skus/{sku}`: a buyer's own orders of a SKU, and the buyer's place in its waiting line.

use std::sync::atomic::Ordering;

use holdfast_node_access::Mode;
use serde_json::{Value, json as value};

use super::guarded::{Guarded, signed, step};
use super::{Shop, get, json, one, order};
use crate::limits::MAX_HELD_SHOWN;
use crate::port::Work;

const TEE: &str = "/v1/me/skus/tee";

async fn operate(guarded: &Guarded, method: &str, path: &str, body: &Value) {
    let reply = guarded.admin(&guarded.operator, json(method, path, &[], &body.to_string())).await;
    assert!(reply.status.is_success(), "{reply:?}");
}

/// The sale `drop` with the sizes `s` and `m`, one unit each.
async fn with_sale() -> Guarded {
    let guarded = Guarded::new(Mode::Keys);
    operate(&guarded, "POST", "/v1/skus", &value!({ "sku": "drop", "kind": "sale" })).await;
    for size in ["s", "m"] {
        operate(&guarded, "POST", "/v1/skus", &value!({ "sku": size, "sale": "drop", "stock": 1 })).await;
    }
    guarded
}

async fn buy(guarded: &Guarded, key: &str, buyer: &str, sku: &str) -> String {
    let reply = guarded.api(&guarded.seller, order(key, &one(buyer).replace("tee", sku))).await;
    reply.body["id"].as_str().unwrap_or_else(|| panic!("{reply:?}")).to_owned()
}

fn ids(holdings: &Value) -> Vec<&str> {
    holdings["orders"].as_array().unwrap().iter().map(|order| order["id"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn in_every_mode_only_a_valid_token_names_the_buyer() {
    for mode in [Mode::Open, Mode::Observe, Mode::Keys] {
        let guarded = Guarded::new(mode);
        let (ann, bob, id) = (guarded.token("ann"), guarded.token("bob"), buy(&guarded, "k", "ann", "tee").await);
        let own = guarded.api(&ann, get(TEE)).await;
        assert_eq!(
            (ids(&own.body), &own.body["units"], own.header("cache-control")),
            (vec![id.as_str()], &value!(1), "no-store"),
            "{mode}"
        );
        assert!(ids(&guarded.api(&bob, get(TEE)).await.body).is_empty());
        let forged = format!("{}.{}", ann.rsplit_once('.').unwrap().0, bob.rsplit_once('.').unwrap().1);
        for (key, problem) in
            [("", "unauthorized"), (&forged, "unauthorized"), (&guarded.seller, "forbidden"), (&guarded.operator, "forbidden")]
        {
            assert_eq!(guarded.api(key, get(TEE)).await.problem(), problem, "{mode}");
        }
        assert_eq!(guarded.api(&bob, get("/v1/me/skus/tee?buyer=ann")).await.body["pointer"], "query/buyer");
        assert_eq!(guarded.api(&ann, get("/v1/me/skus/cap")).await.problem(), "unknown-sku");
        assert_eq!(Shop::selling(1).api(signed(get(TEE), &ann)).await.problem(), "unauthorized", "a node without a secret");
        guarded.shop.node.pass(901_000);
        assert_eq!(guarded.api(&ann, get(TEE)).await.problem(), "unauthorized", "expired");
    }
}

#[tokio::test]
async fn a_sale_has_the_live_orders_of_all_its_goods() {
    let guarded = with_sale().await;
    let ann = guarded.token_with("ann", r#","presale":"fans","presale_of":"drop","standing":3"#);
    let ended = buy(&guarded, "1", "ann", "s").await;
    guarded.api(&ann, step(&ended, "release")).await;
    let (paid, _other, held) =
        (buy(&guarded, "2", "ann", "s").await, buy(&guarded, "3", "ann", "tee").await, buy(&guarded, "4", "ann", "m").await);
    guarded.api(&guarded.seller, step(&paid, "confirm")).await;
    let seen = guarded.api(&ann, get("/v1/me/skus/drop")).await.body;
    assert_eq!(ids(&seen), [&held, &paid]);
    assert_eq!(
        value!([seen["units"], seen["more"], seen["presale"], seen["has_standing"], seen["place"]]),
        value!([2, false, "fans", true, null])
    );
    assert_eq!(ids(&guarded.api(&ann, get("/v1/me/skus/s")).await.body), [&paid]);
    let listed = guarded.admin(&guarded.viewer, get("/v1/orders?sku=drop")).await.body;
    assert_eq!(ids(&listed), [&held, &paid, &ended], "the list of a sale merges its goods");
    operate(&guarded, "PATCH", "/v1/limits", &value!({ "standing": { "drop": 4 } })).await;
    for (sku, has_standing) in [("s", false), ("drop", false), ("tee", true)] {
        assert_eq!(guarded.api(&ann, get(&format!("/v1/me/skus/{sku}"))).await.body["has_standing"], has_standing, "{sku}");
    }
}

#[tokio::test]
async fn a_place_and_its_offer_show_at_the_sale_and_at_its_goods() {
    let guarded = with_sale().await;
    operate(&guarded, "PUT", "/v1/skus/drop/line", &value!({ "order": "arrival" })).await;
    for (buyer, status, orders) in [("ann", "served", 1), ("bob", "waiting", 0)] {
        let (token, join) = (guarded.token(buyer), value!({ "buyer": buyer, "choices": ["s"] }).to_string());
        let joined = guarded.api(&token, json("POST", "/v1/skus/drop/line", &[], &join)).await.body;
        let place = guarded.api(&token, get(&format!("/v1/places/{}", joined["id"].as_str().unwrap()))).await.body;
        for sku in ["drop", "s"] {
            let seen = guarded.api(&token, get(&format!("/v1/me/skus/{sku}"))).await.body;
            assert_eq!((&seen["place"], &place["status"], ids(&seen).len()), (&place, &value!(status), orders), "{buyer} at {sku}");
        }
    }
    operate(&guarded, "DELETE", "/v1/skus/drop/line", &value!({})).await;
    let seen = guarded.api(&guarded.token("ann"), get("/v1/me/skus/drop")).await.body;
    assert_eq!((seen.get("place"), ids(&seen).len()), (None, 1));
}

#[tokio::test]
async fn the_answer_is_bounded_and_never_rests_on_old_or_missing_state() {
    let guarded = Guarded::new(Mode::Keys);
    let (node, ann) = (&guarded.shop.node, guarded.token("ann"));
    node.create("cap", 99, holdfast_inventory::SettingsPatch::default());
    for key in 0..=MAX_HELD_SHOWN {
        buy(&guarded, &key.to_string(), "ann", "cap").await;
    }
    let seen = guarded.api(&ann, get("/v1/me/skus/cap")).await.body;
    assert_eq!((ids(&seen).len(), &seen["more"], &seen["units"]), (MAX_HELD_SHOWN, &value!(true), &value!(MAX_HELD_SHOWN + 1)));
    node.without_pages(buy(&guarded, "k", "ann", "tee")).await;
    assert_eq!(guarded.api(&ann, get(TEE)).await.problem(), "stale");
    node.fill_in();
    assert_eq!(ids(&guarded.api(&ann, get(TEE)).await.body).len(), 1);
    node.shed.lock().unwrap().push(Work::List);
    assert_eq!(guarded.api(&ann, get(TEE)).await.problem(), "overloaded");
    node.is_fresh.store(false, Ordering::Relaxed);
    assert_eq!(guarded.api(&ann, get(TEE)).await.problem(), "stale");
}

#[tokio::test]
async fn a_public_proxy_gets_lists_only_where_tokens_are_enforced() {
    for (mode, status) in [(Mode::Open, 403), (Mode::Observe, 403), (Mode::Keys, 200)] {
        let guarded = Guarded::new(mode);
        let list = json("GET", "/v1/orders?buyer=ann", &[("holdfast-require", "keys")], "");
        assert_eq!(guarded.api(&guarded.token("ann"), list).await.status, status, "{mode:?}");
    }
}

#[tokio::test]
async fn only_a_valid_token_passes_the_cache_of_a_public_proxy() {
    let guarded = Guarded::new(Mode::Keys);
    let read = || json("GET", "/v1/skus/tee/availability?consistency=linearizable", &[("holdfast-require", "keys")], "");
    assert_eq!([guarded.api(&guarded.token("ann"), read()).await.status, guarded.api("x", read()).await.status], [200, 401]);
}
