//! Searching for orders, and the extra data that an export of orders has, such as returned tickets and presales.

use holdfast_api::Time;
use holdfast_api::paths::encode;
use serde_json::{Value, json as value};

use super::fake::START;
use super::sales::create;
use super::{Shop, json, one};
use crate::limits::SEARCHED_LISTS;

async fn step(shop: &Shop, id: &str, name: &str, body: &Value) {
    let key = [("idempotency-key", name)];
    let headers = &key[..usize::from(body.get("lines").is_some())];
    let reply = shop.api(json("POST", &format!("/v1/orders/{id}/{name}"), headers, &body.to_string())).await;
    assert_eq!(reply.status, 200, "{reply:?}");
}

/// Creates the SKU `hall` with an open presale, and holds its three seats. Returns the shop and the id of the hold.
async fn hall() -> (Shop, String) {
    let shop = Shop::selling(30_000);
    let plan = shop.admin(json("POST", "/v1/plans", &[], r#"{"rows":[{"name":"Stalls-A","seats":["1","12","120"]}]}"#)).await;
    let presales = value!([{ "name": "fans", "opens_at": Time(START) }]);
    let hall = value!({ "sku": "hall", "plan": plan.body["id"], "opens_at": Time(START + 9_000), "presales": presales, "any_name": true });
    assert_eq!(shop.admin(create(&hall)).await.status, 201);
    let order =
        value!({ "buyer": "anna.schmidt", "reference": "WEB-1040 Köln", "presale": "fans", "lines": [{ "sku": "hall", "quantity": 3 }] });
    let id = shop.buy("k", &order.to_string()).await.body["id"].as_str().unwrap().to_owned();
    (shop, id)
}

fn seat(name: &str) -> Value {
    value!({ "lines": [{ "sku": "hall", "quantity": 1, "seats": [name] }] })
}

#[tokio::test]
async fn a_part_of_a_text_or_the_end_of_a_seat_finds_an_order() {
    let (shop, id) = hall().await;
    step(&shop, &id, "confirm", &value!({ "payment": "pi_3NxQ" })).await;
    step(&shop, &id, "cancel", &seat("Stalls-A-1")).await;
    shop.buy("k", &one("bob")).await;
    let found = ["web-1040", "1040", "ANNA", "%20schmidt", "K%C3%96LN", "ko%CC%88ln", "PI_3nxq", "a-12", "A%2012", "a12", "stalls-a-120"];
    let worded = ["Stalls, row A, seat 12", "Row A, seats 120, 12", "Stalls, Reihe A, Plätze 12, 120", "Stalls A排 12, 120座"].map(encode);
    let found = found.into_iter().chain(["koln", &id[20..]]).chain(worded.iter().map(String::as_str));
    let missed = ["a-1", "a-20", "ls-a-12", "%2B", "tee", "row%20B,%20seat%2012", "seat", &id[..20]];
    for (q, count) in found.map(|q| (q, 1)).chain(missed.map(|q| (q, 0))) {
        let page = shop.get(&format!("/v1/orders?q={q}")).await.body;
        assert_eq!((page["orders"].as_array().unwrap().len(), &page["searched"], page.get("next")), (count, &value!(2), None), "{q}");
    }
    assert_eq!(shop.get("/v1/orders?q=anna&status=held").await.body["orders"], value!([]));
    assert_eq!(shop.api(super::get("/v1/orders?q=anna&buyer=bob")).await.body["orders"], value!([]));
    for bad in ["q=", "q=%20", "q=%CC%88", "q=a%0Ab", &format!("q={}", "x".repeat(256)), "q=a&buyer=bob&key=k"] {
        assert_eq!(shop.get(&format!("/v1/orders?{bad}")).await.body["pointer"], "query/q", "{bad}");
    }
}

#[tokio::test]
async fn a_search_says_how_far_it_has_looked_and_goes_on_from_there() {
    let (shop, id) = hall().await;
    shop.node.pass(5_000);
    for batch in 0..SEARCHED_LISTS {
        let order =
            |number| value!({ "idempotency_key": "k", "buyer": format!("b{batch}-{number}"), "lines": [{ "sku": "tee", "quantity": 1 }] });
        shop.api(json("POST", "/v1/orders/batch", &[], &value!({ "orders": (0..1_000).map(order).collect::<Value>() }).to_string())).await;
    }
    let (mut path, mut pages) = (Some("/v1/orders?q=anna".to_owned()), Vec::new());
    while let Some(next) = path {
        let page = shop.get(&next).await;
        path = page.headers.contains_key("link").then(|| page.header("link")[1..].split('>').next().unwrap().to_owned());
        pages.push(page.body);
    }
    let (first, last) = (&pages[0], &pages[pages.len() - 1]);
    assert_eq!((&first["orders"], &first["searched_back_to"]), (&value!([]), &value!(Time(START + 5_000))));
    assert_eq!((&last["orders"][0]["id"], &last["searched_back_to"]), (&value!(id), &value!(Time(START))));
    assert_eq!(pages.iter().map(|page| page["searched"].as_u64().unwrap()).sum::<u64>(), 20_001);
    let two = shop.get("/v1/orders?q=b19-99&limit=2").await.body;
    assert_eq!(
        shop.get(&format!("/v1/orders?q=b19-99&cursor={}", two["next"].as_str().unwrap())).await.body["orders"][0]["buyer"],
        "b19-997"
    );
}

#[tokio::test]
async fn an_export_has_every_returned_ticket_with_its_times_and_its_presale() {
    let (shop, id) = hall().await;
    let rows = async |query: &str| -> Vec<String> {
        let csv = shop.get(&format!("/v1/exports/orders?{query}")).await.body["csv"].as_str().unwrap().replace('"', "");
        let shown = |line: &str| {
            let cells: Vec<&str> = line.split(',').map(|cell| cell.trim_start_matches("2001-09-09T01:46:")).collect();
            [1, 8, 9, 15, 16, 17].map(|column| cells[column]).join("|")
        };
        csv.lines().skip(1).map(shown).collect()
    };
    for (name, body) in
        [("release", seat("Stalls-A-1")), ("confirm", value!({ "payment": "p", "if_units": 2 })), ("cancel", seat("Stalls-A-12"))]
    {
        shop.node.pass(1_000);
        step(&shop, &id, name, &body).await;
    }
    let (released, refunded) = ("released||Stalls-A-1||41.000Z|fans", "cancelled|p|Stalls-A-12|42.000Z|43.000Z|fans");
    assert_eq!(rows("").await, ["confirmed|p|Stalls-A-120|42.000Z||fans", released, refunded]);
    assert_eq!(rows("status=confirmed").await, ["confirmed|p|Stalls-A-120|42.000Z||fans"]);
    assert_eq!(rows("status=cancelled").await, [refunded]);
    shop.node.pass(7_000);
    step(&shop, &id, "cancel", &value!({})).await;
    assert_eq!(rows("status=cancelled").await, ["cancelled|p|Stalls-A-120|42.000Z|50.000Z|fans", refunded]);
    shop.buy("k", r#"{"buyer":"bob","confirm":true,"lines":[{"sku":"hall","quantity":1}]}"#).await;
    assert_eq!(rows("status=confirmed").await[0].rsplitn(4, '|').take(3).collect::<Vec<_>>(), ["", "", "50.000Z"]);
}

#[tokio::test]
async fn a_payment_finds_the_later_orders_of_its_chain_but_not_for_another_buyer() {
    let (shop, mut id) = hall().await;
    step(&shop, &id, "confirm", &value!({ "payment": "pi_first" })).await;
    for (key, buyer) in [("a", "anna.schmidt"), ("b", "bob")] {
        let order = value!({ "buyer": buyer, "confirm": true, "replaces": id, "lines": [{ "sku": "tee", "quantity": 1 }] });
        id = shop.buy(key, &order.to_string()).await.body["id"].as_str().unwrap().to_owned();
    }
    for (filter, count) in [("", 3), ("&status=confirmed", 1), ("&buyer=anna.schmidt", 2), ("&buyer=bob", 0)] {
        let page = shop.get(&format!("/v1/orders?q=pi_first{filter}")).await.body;
        assert_eq!(page["orders"].as_array().unwrap().len(), count, "{filter}");
    }
}

#[tokio::test]
async fn a_sale_is_found_without_its_accents() {
    let shop = Shop::selling(1);
    shop.admin(create(&value!({ "sku": "tour", "title": "Müller in der Straße", "stock": 1 }))).await;
    assert_eq!(shop.get("/v1/overview/skus?q=muller%20in%20der%20STRASSE").await.body["skus"][0]["sku"], "tour");
}
