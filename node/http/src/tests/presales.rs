//! Presales: who may order, which limits apply, and what happens if an order names a presale that does not exist.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_api::Time;
use holdfast_node_access::Mode;
use holdfast_node_listen::{FastPath, Parsed};
use serde_json::{Value, json as value};

use super::fake::START;
use super::fast::post;
use super::guarded::Guarded;
use super::sale_settings::named;
use super::sales::{basket, create, fields, patch, rows};
use super::{Shop, get, json, one, order};
use crate::FastOrders;
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::metrics::Metrics;

const PUBLIC: Time = Time(START + 60_000);

fn fans() -> Value {
    value!({ "name": "fans", "opens_at": Time(START), "up_to": 3, "per_buyer_limit": 2 })
}

/// Creates the sale `tour` with the SKU `seat`. Its presale `fans` is open, and the public sale opens a minute later.
async fn concert(mode: Mode) -> Guarded {
    let door = Guarded::new(mode);
    let tour =
        value!({ "sku": "tour", "kind": "sale", "stock": 9, "opens_at": PUBLIC, "presales": [fans()], "any_name": mode != Mode::Keys });
    assert_eq!(door.admin(&door.operator, create(&tour)).await.body["presales"], value!([fans()]));
    door.admin(&door.operator, create(&value!({ "sku": "seat", "sale": "tour" }))).await;
    door
}

fn seats(buyer: &str, quantity: u32, presale: Option<&str>) -> String {
    let mut body = basket(buyer, &[("seat", quantity)]);
    body["presale"] = presale.into();
    body.to_string()
}

#[tokio::test]
pub(super) async fn only_the_claim_of_a_token_entitles_its_buyer() {
    let door = concert(Mode::Keys).await;
    let forged = door.api(&door.token("eve"), order("k", &seats("eve", 1, Some("fans")))).await;
    assert_eq!(forged.status, 403, "named in the body");
    for claim in ["", r#","presale":"press""#, r#","presale":true"#, r#","presale":["fans"]"#, r#","presale":"""#] {
        let refused = door.api(&door.token_with("eve", claim), order("k", &seats("eve", 1, None))).await;
        assert_eq!(named(&refused), "not-open tour", "{claim}");
    }
    let unbound = door.api(&door.token_with("eve", r#","presale":"fans""#), order("k", &seats("eve", 1, None))).await;
    assert!(unbound.status == 403 && unbound.body["detail"].as_str().unwrap().contains("presale_of"), "{unbound:?}");
    let first = door.api(&door.token_with("ann", r#","presale":"fans","presale_of":"tour""#), order("k", &seats("ann", 1, None))).await;
    assert_eq!((first.status.as_u16(), first.body.get("presale")), (201, None));
    let again = door.api(&door.token("ann"), order("k", &seats("ann", 1, None))).await;
    assert_eq!(again.body["id"], first.body["id"], "a retry may come with another token");
}

#[tokio::test]
async fn the_fast_path_takes_the_presale_from_the_token_alone() {
    let door = concert(Mode::Keys).await;
    let fast = FastOrders::new(&Gate::new(Arc::clone(&door.shop.node), Metrics::new(), HttpLimits::default(), Some(door.root.clone())));
    for (claim, in_body, status) in [
        ("", Some("fans"), "403"),
        ("", None, "409"),
        (r#","presale":"fans""#, None, "403"),
        (r#","presale":"fans","presale_of":"tour""#, None, "201"),
    ] {
        let request = post("k", &format!("Authorization: Bearer {}\r\n", door.token_with("ann", claim)), &seats("ann", 1, in_body));
        let Parsed::Complete(request, _) = fast.parse(request.as_bytes()) else { panic!("not fast") };
        let mut out = Vec::new();
        fast.write(fast.answer(request).await, false, &mut out);
        assert_eq!(&String::from_utf8(out).unwrap()[9..12], status, "{claim} {in_body:?}");
    }
}

#[tokio::test]
async fn a_shop_names_the_presale_of_each_order_which_keeps_its_bounds() {
    let door = concert(Mode::Keys).await;
    let wishes = [("ann", 2, Some("fans")), ("ann", 1, Some("fans")), ("bob", 2, Some("fans")), ("bob", 1, None), ("bob", 1, Some("a b"))];
    let keyed =
        |(key, (buyer, quantity, presale))| seats(buyer, quantity, presale).replacen('{', &format!(r#"{{"idempotency_key":"{key}","#), 1);
    let orders = (0_u32..).zip(wishes).map(keyed).collect::<Vec<_>>().join(",");
    let results =
        door.api(&door.seller, json("POST", "/v1/orders/batch", &[], &format!(r#"{{"orders":[{orders}]}}"#))).await.body["results"].take();
    assert_eq!(results[0]["order"]["status"], "held");
    let problem = |place: usize, names| fields(&results[place]["problem"], names);
    assert_eq!(problem(1, "type limit"), value!(["urn:holdfast:problem:buyer-limit", 2]));
    assert_eq!(problem(2, "type sku opens_at"), value!(["urn:holdfast:problem:presale-full", "tour", PUBLIC]));
    assert_eq!([problem(3, "type"), problem(4, "pointer")], [value!(["urn:holdfast:problem:not-open"]), value!(["/orders/4/presale"])]);
    assert_eq!(door.api(&door.seller, order("k", &seats("bob", 1, Some("fans")))).await.status, 201);
}

#[tokio::test]
async fn only_fresh_state_shows_a_presale_as_full() {
    let door = concert(Mode::Keys).await;
    let set_fresh = |is_fresh: bool| {
        door.shop.node.is_fresh.store(is_fresh, Ordering::Relaxed);
        door.shop.node.read_index_comes.store(is_fresh, Ordering::Relaxed);
    };
    for (buyer, quantity, status) in [("ann", 2, 200_u16), ("bob", 1, 503)] {
        set_fresh(true);
        assert_eq!(door.api(&door.seller, order("k", &seats(buyer, quantity, Some("fans")))).await.status, 201);
        set_fresh(false);
        assert_eq!(door.shop.api(get("/v1/skus/seat/availability")).await.status, status, "after the order of {buyer}");
    }
}

#[tokio::test]
async fn availability_has_the_hours_and_the_room_of_each_presale() {
    let door = concert(Mode::Keys).await;
    let press = value!({ "name": "press", "opens_at": Time(START + 1_000), "closes_at": Time(START + 2_000) });
    door.admin(&door.operator, patch("tour", &value!({ "presales": [fans(), press] }))).await;
    door.api(&door.seller, order("k", &seats("ann", 2, Some("fans")))).await;
    let look = || async { door.shop.api(get("/v1/skus/seat/availability")).await.body };
    assert_eq!(fields(&look().await, "state opens_at available"), value!(["not_open", PUBLIC, 7]));
    assert_eq!(
        rows(&look().await["presales"], "name state closes_at per_buyer_limit available up_to"),
        value!([["fans", "open", PUBLIC, 2, 1, null], ["press", "not_open", Time(START + 2_000), null, 7, null]])
    );
    door.shop.node.pass(2_000);
    assert_eq!(rows(&look().await["presales"], "state"), value!([["open"], ["closed"]]));
    door.admin(&door.operator, json("POST", "/v1/skus/tour/close", &[], "")).await;
    assert_eq!(rows(&look().await["presales"], "state"), value!([["closed"], ["closed"]]));
    assert_eq!(named(&door.api(&door.seller, order("k", &seats("bob", 1, Some("fans")))).await), "closed tour");
}

#[tokio::test]
async fn each_wrong_presale_is_named() {
    let door = concert(Mode::Open).await;
    let with = |field: &str, value: Value| {
        let mut other = value!({ "name": "press", "opens_at": Time(START) });
        other[field] = value;
        value!({ "presales": [fans(), other], "any_name": true })
    };
    for (body, expected) in [
        (with("name", value!("fans")), "malformed /presales/1/name"),
        (with("name", value!("größe")), "malformed /presales/1/name"),
        (with("closes_at", value!(Time(START))), "malformed /presales/1/closes_at"),
        (with("up_to", value!(0)), "malformed /presales/1/up_to"),
        (with("per_buyer_limit", value!(0)), "malformed /presales/1/per_buyer_limit"),
        (with("price", value!(1)), "malformed /presales/1/price"),
        (with("opens_at", value!(PUBLIC)), "sale-rule presale-without-opening tour"),
        (value!({ "opens_at": null }), "sale-rule presale-without-opening tour"),
        (value!({ "presales": vec![fans(); 9] }), "malformed /presales"),
        (value!({ "presales": [{ "name": "press", "opens_at": Time(START) }] }), "malformed /any_name"),
    ] {
        assert_eq!(named(&door.admin("", patch("tour", &body)).await), expected, "{body}");
    }
    assert_eq!(door.admin("", patch("tour", &value!({ "presales": [fans()] }))).await.status, 200, "it is not new");
    assert_eq!(door.admin("", patch("tour", &value!({ "presales": null }))).await.body.get("presales"), None);
}

#[tokio::test(start_paused = true)]
async fn a_presale_and_a_later_draw_are_set_in_either_order() {
    let draw = value!({ "order": "draw", "draw_at": Time(START + 50_000), "any_name": true }).to_string();
    let presales =
        |end: u64| value!({ "presales": [{ "name": "fans", "opens_at": Time(START), "closes_at": Time(START + end) }], "any_name": true });
    for first in 0..2 {
        let shop = Shop::selling(1);
        shop.admin(create(&value!({ "sku": "seat", "stock": 2, "opens_at": PUBLIC }))).await;
        let set =
            |step| shop.admin(if step == first { json("PUT", "/v1/skus/seat/line", &[], &draw) } else { patch("seat", &presales(30_000)) });
        assert_eq!([set(0).await.status, set(1).await.status], [200, 200]);

        assert!(shop.api(json("POST", "/v1/skus/seat/line", &[], r#"{"buyer":"bob"}"#)).await.status.is_success());
        assert_eq!(shop.buy("k", &seats("ann", 1, Some("fans"))).await.status, 201);
        assert_eq!(named(&shop.admin(patch("seat", &presales(40_000))).await), "sale-rule presale-with-line seat");
        shop.node.pass(60_000);
        assert_eq!(shop.get("/v1/skus/seat/line").await.body["served"], 1);
    }
}

#[tokio::test]
async fn the_advice_for_putting_off_a_sale_with_a_line_works_and_keeps_the_places() {
    let shop = Shop::selling(1);
    let mut fans = value!({ "name": "fans", "opens_at": Time(START) });
    shop.admin(create(&value!({ "sku": "seat", "stock": 2, "opens_at": PUBLIC, "presales": [fans], "any_name": true }))).await;
    assert_eq!(shop.admin(json("PUT", "/v1/skus/seat/line", &[], r#"{"order":"arrival"}"#)).await.status, 200);
    assert!(shop.api(json("POST", "/v1/skus/seat/line", &[], r#"{"buyer":"bob"}"#)).await.status.is_success());
    let later = value!({ "opens_at": Time(START + 86_400_000) });
    let refused = shop.admin(patch("seat", &later)).await;
    assert!(refused.body["detail"].as_str().unwrap().contains("its present end as closes_at"), "{refused:?}");
    fans["closes_at"] = value!(PUBLIC);
    for step in [value!({ "presales": [fans] }), later] {
        assert_eq!(shop.admin(patch("seat", &step)).await.status, 200);
    }
    assert_eq!(shop.get("/v1/skus/seat/line").await.body["waiting"], 1);
}

#[tokio::test]
async fn a_presale_breaks_no_order_where_there_are_no_sales() {
    let door = Guarded::new(Mode::Keys);
    let in_body = one("bob").replacen('{', r#"{"presale":"fans","#, 1);
    assert_eq!(door.api(&door.token_with("ann", r#","presale":"fans""#), order("k", &one("ann"))).await.status, 201);
    assert_eq!(door.api(&door.token("bob"), order("k", &in_body)).await.status, 403);
    assert_eq!(door.api(&door.seller, order("k", &in_body)).await.status, 201);
    let batch = format!(r#"{{"orders":[{}]}}"#, in_body.replacen('{', r#"{"idempotency_key":"b","#, 1));
    assert_eq!(door.api(&door.seller, json("POST", "/v1/orders/batch", &[], &batch)).await.body["results"][0]["order"]["status"], "held");
}

#[tokio::test]
async fn a_refusal_says_if_its_limit_is_only_that_of_the_presale() {
    let shop = concert(Mode::Open).await.shop;
    let mut many = basket("ann", &[("seat", 3)]);
    many["presale"] = "fans".into();
    let refused = shop.buy("k", &many.to_string()).await;
    assert_eq!((refused.problem(), fields(&refused.body, "rule limit opens_at")), ("buyer-limit", value!(["presale", 2, PUBLIC])));
    let refused = shop.buy("k", &basket("ann", &[("tee", 3)]).to_string()).await;
    assert_eq!((refused.problem(), fields(&refused.body, "rule limit opens_at")), ("buyer-limit", value!([null, 2, null])));
}

#[tokio::test]
async fn a_presale_is_cached_while_it_has_units_but_not_into_the_opening() {
    for (millis, units, cached_for) in [(0, 1, "max-age=1"), (0, 3, "no-store"), (56_000, 1, "no-store"), (60_000, 1, "max-age=1")] {
        let shop = concert(Mode::Open).await.shop;
        for buyer in 0..units {
            let mut order = basket(&buyer.to_string(), &[("seat", 1)]);
            order["presale"] = "fans".into();
            assert_eq!(shop.buy("k", &order.to_string()).await.status, 201);
        }
        shop.node.pass(millis);
        for sku in ["tour", "seat"] {
            let reply = shop.api(get(&format!("/v1/skus/{sku}/availability"))).await;
            assert_eq!(reply.header("cache-control"), cached_for, "{sku} after {millis} ms and {units} orders");
        }
    }
}

#[tokio::test]
async fn a_token_that_names_its_sale_enters_no_other() {
    let door = concert(Mode::Keys).await;
    door.admin(&door.operator, create(&value!({ "sku": "gala", "stock": 9, "opens_at": PUBLIC, "presales": [fans()] }))).await;
    let token = door.token_with("ann", r#","presale":"fans","presale_of":"tour""#);
    for (lines, status) in [(&[("gala", 1)][..], 409), (&[("seat", 1), ("gala", 1)], 409), (&[("seat", 1), ("tee", 1)], 201)] {
        assert_eq!(door.api(&token, order("k", &basket("ann", lines).to_string())).await.status, status, "{lines:?}");
    }
    for (sku, presale) in [("seat", Some("fans")), ("gala", None)] {
        assert_eq!(door.api(&token, get(&format!("/v1/me/skus/{sku}"))).await.body["presale"], value!(presale));
    }
    for (claim, presale) in [(r#""presale_of":2027"#, None), (r#""sale":"gala""#, None), (r#""presale_of":"*""#, Some("fans"))] {
        let token = door.token_with("ann", &format!(r#","presale":"fans",{claim}"#));
        assert_eq!(door.api(&token, get("/v1/me/skus/gala")).await.body["presale"], value!(presale), "{claim}");
    }
}
