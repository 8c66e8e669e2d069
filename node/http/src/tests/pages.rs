//! The pages for browsers, as far as no browser is needed.

use std::collections::BTreeSet;

use holdfast_api::ProblemType;

use super::{Shop, call, get, json};
use crate::orders::CREATE_ORDER;

const SHOP_PAGE: &str = include_str!("../pages/shop.html");

#[tokio::test]
async fn every_file_of_the_console_is_served_by_the_admin_listener_only() {
    let shop = Shop::selling(1);
    for file in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/src/pages/console")).unwrap().map(Result::unwrap) {
        let path = match file.file_name().to_str().unwrap() {
            "types.d.ts" => continue,
            "index.html" => "/console".to_owned(),
            name => format!("/console/{name}"),
        };
        let (reply, text) = (shop.get(&path).await, std::fs::read_to_string(file.path()).unwrap());
        assert_eq!(reply.body, text, "{path}");
        assert!(reply.header("content-security-policy").contains("frame-ancestors 'none'"));
        assert!(!text.contains("innerHTML"), "{path}: titles may contain markup");
        assert_eq!(shop.api(get(&path)).await.problem(), "not-found");
    }
}

#[tokio::test]
async fn the_console_and_its_overview_need_a_name_of_the_node() {
    let shop = Shop::selling(1);
    let at = async |host, path| call(shop.admin.clone(), json("GET", path, &[("host", host)], "")).await;
    for path in ["/console", "/console/main.js", "/v1/overview"] {
        assert_eq!(at("other.example:7111", path).await.problem(), "foreign-origin");
        assert_eq!(at("127.0.0.1:7111", path).await.status, 200);
    }
    assert_eq!(at("other.example:7111", "/v1/cluster").await.status, 200);
}

#[tokio::test]
async fn only_a_browser_is_shown_the_way() {
    let shop = Shop::selling(1);
    let browse = |method| json(method, "/", &[("accept", "text/html,*/*;q=0.8")], "");
    assert_eq!(shop.admin(browse("GET")).await.header("location"), "/console");
    assert!(shop.api(browse("GET")).await.header("content-type").starts_with("text/html"));
    for reply in [shop.api(get("/")).await, shop.get("/").await, shop.api(browse("POST")).await] {
        assert_eq!(reply.problem(), "not-found");
    }
}

#[tokio::test]
async fn the_shop_page_is_small_and_the_same_for_every_sku() {
    let shop = Shop::selling(1);
    for path in ["/shop/tee", "/shop/Gig%20%2F%20floor?utm_source=mail"] {
        let reply = shop.api(get(path)).await;
        assert_eq!((reply.body.as_str(), reply.header("cache-control")), (Some(SHOP_PAGE), "max-age=300"));
    }
    assert!(SHOP_PAGE.len() < 15 << 10 && !SHOP_PAGE.contains("innerHTML"));
    let left = shop.api(get("/v1/skus/tee/availability")).await.body;
    assert_eq!((left["per_buyer_limit"].as_u64(), left["hold_ttl_ms"].as_u64()), (Some(2), Some(600_000)));
}

/// The page repeats an order after a 5xx, a 429 and `key-in-progress`. Everything else ends the purchase, with its own text or a general one.
#[test]
fn the_shop_page_agrees_with_the_contract_about_problems() {
    let table = SHOP_PAGE.split_once("const REFUSALS = {").unwrap().1.split_once("\n};").unwrap().0;
    let explained: BTreeSet<_> = table.lines().filter_map(|line| line.split('"').nth(1)).collect();
    let problems = CREATE_ORDER.all_problems();
    for name in &explained {
        assert!(problems.iter().any(|kind| kind.to_string() == *name), "no order is answered {name}");
    }
    for kind in problems {
        let is_repeated = kind.status() >= 500 || kind.status() == 429 || kind == ProblemType::KeyInProgress;
        assert_eq!(is_repeated, kind.retry_may_help(), "{kind}");
        assert!(is_repeated || kind.certainly_no_effect(), "{kind}: the page would say that nothing was ordered");
        let is_about_the_sale = kind.status() == 409 && !is_repeated && kind != ProblemType::OlderMember;
        assert!(!is_about_the_sale || explained.contains(kind.to_string().as_str()), "{kind} needs a text in REFUSALS");
    }
}
