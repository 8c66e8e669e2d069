//! Plans, the SKUs that have them, their maps, and blocked seats.

use std::sync::atomic::Ordering;

use holdfast_api::limits::{MAX_PLAN_BYTES, MAX_PLAN_SEATS};
use serde_json::{Value, json as value};

use super::{SEATS, add_plan, adjust, best, chosen, held, names, order, plan, taken, venue, with};
use crate::tests::sale_settings::named;
use crate::tests::sales::{create, fields, rows};
use crate::tests::{Shop, get, json};

#[tokio::test]
async fn a_plan_is_added_once_and_read_for_ever() {
    let shop = Shop::selling(1);
    let (added, reached) = (add_plan(&shop, &plan()).await.body, shop.reached());
    assert_eq!(fields(&added, "rows seats"), value!([2, 7]));
    assert_eq!((add_plan(&shop, &plan()).await.body, shop.reached()), (added.clone(), reached));
    for _ in 0..2 {
        let read = shop.api(get(&format!("/v1/plans/{}", added["id"].as_str().unwrap()))).await;
        assert_eq!(read.header("cache-control"), "public, max-age=31536000, immutable");
        assert_eq!(read.body, with(plan(), "id", added["id"].clone()));
    }
    let unknown = format!("/v1/plans/{}", "0".repeat(32));
    let refused = shop.api(get(&unknown)).await;
    assert_eq!((refused.problem(), refused.header("cache-control")), ("unknown-plan", "no-store"));
    assert_eq!(named(&shop.api(get("/v1/plans/hall")).await), "malformed path");
    shop.node.read_index_comes.store(false, Ordering::Relaxed);
    assert_eq!(shop.api(get(&unknown)).await.problem(), "stale");
}

#[tokio::test]
async fn a_wrong_plan_is_refused_with_its_place_and_changes_nothing() {
    let shop = Shop::selling(1);
    let row = |name: &str, seats: Value| value!({ "name": name, "seats": seats });
    let long: Vec<String> = (0..65).map(|seat| seat.to_string()).collect();
    for (second, pointer) in [
        (row("A", value!(["2", "1"])), "/rows/1/seats/1"),
        (row("B", value!(["1", "\u{f6}", "o\u{308}"])), "/rows/1/seats/2"),
        (row("B", value!(["1", "a\nb"])), "/rows/1/seats/1"),
        (row("", value!(["1"])), "/rows/1/name"),
        (row("B", value!([])), "/rows/1/seats"),
        (row("B", value!(long)), "/rows/1/seats"),
        (row("B", value!([1])), "/rows/1/seats/0"),
        (with(row("B", value!(["1", "2"])), "at", value!([[0, 0]])), "/rows/1/at"),
        (with(row("B", value!(["1"])), "price", 5), "/rows/1/price"),
    ] {
        let refused = add_plan(&shop, &value!({ "rows": [row("A", value!(["1"])), second] })).await;
        assert_eq!(named(&refused), format!("malformed {pointer}"), "{refused:?}");
    }
    assert_eq!(named(&add_plan(&shop, &value!({ "rows": [] })).await), "malformed /rows");
    let many = format!(r#"{{"rows":[{{"name":"A","seats":[{}""]}}]}}"#, r#""","#.repeat(7 * MAX_PLAN_SEATS));
    assert!(shop.admin(json("POST", "/v1/plans", &[], &many)).await.body["detail"].as_str().unwrap().contains("too many entries"));
    assert_eq!(shop.admin(json("POST", "/v1/plans", &[], &" ".repeat(MAX_PLAN_BYTES + 1))).await.problem(), "too-large");
    assert_eq!(shop.reached(), 0);
}

#[tokio::test]
async fn the_largest_plan_fits_a_body_and_has_a_small_map() {
    let shop = Shop::selling(1);
    let seats: Vec<String> = (1..=64).map(|seat| seat.to_string()).collect();
    let row = |row: i32| value!({ "name": format!("North-{row}"), "seats": seats, "at": (0..64).map(|x| [x * 30, row * 40]).collect::<Vec<_>>() });
    let added = add_plan(&shop, &value!({ "rows": (0..1_024).map(row).collect::<Vec<_>>() })).await.body;
    assert_eq!(added["seats"], MAX_PLAN_SEATS, "{added}");
    assert_eq!(shop.admin(create(&value!({ "sku": "arena", "plan": added["id"] }))).await.body["stock"], MAX_PLAN_SEATS);
    assert_eq!(order(&shop, "k", &[chosen("arena", &["North-1023-64"])]).await.body["lines"][0]["seats"], value!(["North-1023-64"]));
    assert!(shop.api(get("/v1/skus/arena/map")).await.body.to_string().len() < 12_000);
    let train = value!({ "sku": "long", "plan": added["id"], "stops": ["a", "b", "c", "d", "e", "f", "g"] });
    assert_eq!(named(&shop.admin(create(&train)).await), "malformed /stops long");
}

#[tokio::test]
async fn a_sku_shows_its_seating_and_wrong_settings_are_refused() {
    let shop = venue().await;
    let skus = shop.get("/v1/skus").await.body["skus"].clone();
    let id = &skus[1]["seating"]["plan"];
    assert_eq!(fields(&skus[1], "stock seating"), value!([7, { "sku": "hall", "plan": id, "seats": 7, "blocked": 0 }]));
    assert_eq!((&skus[2]["unlimited"], &skus[2]["seating"]["stops"]), (&value!(true), &value!(["Bonn", "Köln", "Essen"])));
    assert_eq!((&skus[0]["seating"], &skus[4]["seating"]), (&Value::Null, &Value::Null));
    assert_eq!(shop.api(get("/v1/skus/adult/availability")).await.body["seating"]["sku"], "floor");
    assert_eq!(shop.get("/v1/skus/hall/audit").await.body["seating"], skus[1]["seating"]);
    assert_eq!(shop.get("/v1/overview/skus?sku=train").await.body["skus"][0]["seating"], skus[2]["seating"]);
    for (settings, problem) in [
        (value!({ "plan": id, "stock": 7 }), "malformed /stock"),
        (value!({ "plan": "hall" }), "malformed /plan"),
        (value!({ "plan": "0".repeat(32) }), "unknown-plan"),
        (value!({ "stops": ["a", "b"] }), "malformed /stops new"),
        (value!({ "plan": id, "stops": [] }), "malformed /stops"),
        (value!({ "plan": id, "stops": ["a"] }), "malformed /stops"),
        (value!({ "plan": id, "stops": ["a", "b", "a"] }), "malformed /stops/2"),
        (value!({ "plan": id, "stops": ["a", "b".repeat(65)] }), "malformed /stops/1"),
        (value!({ "plan": id, "sale": "floor" }), "sale-rule two-plans new"),
    ] {
        assert_eq!(named(&shop.admin(create(&with(settings, "sku", "new"))).await), problem);
    }
    let line = shop.admin(json("PUT", "/v1/skus/train/line", &[], r#"{"order":"arrival"}"#)).await;
    assert_eq!(named(&line), "sale-rule line-on-train train");
    assert_eq!(shop.get("/v1/skus").await.body["skus"].as_array().unwrap().len(), 6);
}

#[tokio::test]
async fn a_map_and_an_availability_are_those_of_the_journey() {
    let shop = venue().await;
    held(&shop, "k", &[with(chosen("train", &SEATS), "to", "Köln")]).await;
    let first = shop.api(get("/v1/skus/train/availability?to=Ko%CC%88ln")).await;
    assert_eq!(fields(&first.body, "available sold_out final from to unlimited"), value!([0, true, false, "Bonn", "Köln", null]));
    let second = shop.api(get("/v1/skus/train/availability?from=K%C3%B6ln")).await;
    assert_eq!(fields(&second.body, "available sold_out from to"), value!([7, false, "Köln", "Essen"]));
    let (full, free) = (shop.api(get("/v1/skus/train/map")).await, shop.api(get("/v1/skus/train/map?from=K%C3%B6ln")).await);
    assert_eq!(fields(&full.body, "sku seats available from to free blocked"), value!(["train", 7, 0, "Bonn", "Essen", "AA==", null]));
    assert_eq!(fields(&free.body, "available free"), value!([7, "fw=="]));
    assert_eq!([&first, &second, &full, &free].map(|it| it.header("cache-control")), ["no-store", "max-age=1", "no-store", "max-age=1"]);
    assert_eq!(shop.api(get("/v1/skus/hall/map?consistency=linearizable")).await.header("cache-control"), "no-store");
    for call in ["map", "availability"] {
        for (sku, query, problem) in [
            ("train", "from=Ulm", "unknown-stop query/from train"),
            ("train", "from=Essen&to=Bonn", "malformed query/to train"),
            ("train", "from=Essen", "malformed query/from train"),
            ("train", "to=", "malformed query/to"),
            ("hall", "to=Bonn", "unknown-stop query/to hall"),
        ] {
            assert_eq!(named(&shop.api(get(&format!("/v1/skus/{sku}/{call}?{query}"))).await), problem, "{call}");
        }
    }
    assert_eq!(named(&shop.api(get("/v1/skus/tee/map")).await), "no-plan path tee");
    assert_eq!(named(&shop.api(get("/v1/skus/tee/availability?to=Bonn")).await), "no-plan query/to tee");
    shop.node.is_fresh.store(false, Ordering::Relaxed);
    shop.node.read_index_comes.store(false, Ordering::Relaxed);
    assert_eq!(shop.api(get("/v1/skus/train/map")).await.problem(), "stale", "only a fresh node says that all is taken");
    assert_eq!(shop.api(get("/v1/skus/hall/map")).await.status, 200);
}

#[tokio::test]
async fn seats_are_blocked_once_per_key_and_told_from_sold_ones() {
    let shop = venue().await;
    held(&shop, "k", &[chosen("hall", &["A-4"])]).await;
    let blocked = adjust(&shop, "hall", "b", "block", value!(["A-2", "A-1"])).await;
    assert_eq!((fields(&blocked.body, "stock available"), &blocked.body["seating"]["blocked"]), (value!([5, 4]), &value!(2)));
    assert_eq!(adjust(&shop, "hall", "b", "block", value!(["A-1", "A-2"])).await.header("idempotency-replayed"), "true");
    for (sku, field, value, problem) in [
        ("hall", "block", value!(["A-3", "A-4"]), "seat-taken /block/1 hall"),
        ("hall", "unblock", value!(["A-3", "A-1"]), "seat-taken /unblock/0 hall"),
        ("hall", "block", value!(["A-3", "Z-1"]), "unknown-seat /block/1 hall"),
        ("hall", "block", value!(["A-3", "A-3"]), "malformed /block/1 hall"),
        ("hall", "block", value!([]), "malformed /block"),
        ("hall", "delta", value!(1), "malformed /delta hall"),
        ("train", "delta", value!(-1), "malformed /delta train"),
        ("hall", "reference", value!("only"), "malformed "),
        ("adult", "block", value!(["A-1"]), "no-plan /block adult"),
        ("tee", "unblock", value!(["A-1"]), "no-plan /unblock tee"),
    ] {
        assert_eq!(named(&adjust(&shop, sku, "other", field, value).await), problem);
    }
    let map = shop.api(get("/v1/skus/hall/map?blocked=true&held=true")).await.body;
    assert_eq!(names(&map["held"]), ["A-4"]);
    assert_eq!((names(&map["blocked"]), taken(&shop, "hall").await), (vec!["A-1", "A-2"], vec!["A-1", "A-2", "A-4"]));
    assert_eq!(named(&order(&shop, "k2", &[chosen("hall", &["A-1"])]).await), "seat-taken /lines/0/seats/0 hall");
    adjust(&shop, "hall", "u", "unblock", value!(["A-2"])).await;
    adjust(&shop, "train", "t", "block", value!(["A-3"])).await;
    let adjusted: Value = super::showing::events(&shop).await.into_iter().filter(|event| event["type"] == "stock-adjusted").collect();
    assert_eq!(
        rows(&adjusted, "sku delta blocked unblocked"),
        value!([["hall", -2, ["A-1", "A-2"], null], ["hall", 1, null, ["A-2"]], ["train", 0, ["A-3"], null]])
    );
    held(&shop, "k3", &[best("train", 1)]).await;
    let page = shop.get("/metrics").await.body;
    for line in
        [r#"holdfast_free_seats{sku="train"} 5"#, r#"holdfast_blocked_seats{sku="hall"} 1"#, "holdfast_plans 1", "holdfast_seat_maps 3"]
    {
        assert!(page.as_str().unwrap().lines().any(|shown| shown == line), "{line}");
    }
}
