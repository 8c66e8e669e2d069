//! The tests of the shop page that need no browser.

use std::collections::BTreeSet;

use holdfast_api::ProblemType;

use super::{Shop, get};
use crate::orders::CREATE_ORDER;

const REFUSALS: &str = include_str!("../pages/shop/refusals.js");

async fn page() -> String {
    Shop::selling(1).api(get("/shop/tee")).await.body.as_str().unwrap().to_owned()
}

#[tokio::test]
async fn the_page_is_one_small_file_and_the_same_for_every_sku() {
    let (shop, page) = (Shop::selling(1), page().await);
    for path in ["/shop/tee/", "/shop/page", "/shop/page/", "/shop/Gig%20%2F%20floor?utm_source=mail"] {
        let reply = shop.api(get(path)).await;
        assert_eq!((reply.body.as_str(), reply.header("cache-control")), (Some(page.as_str()), "max-age=300"), "{path}");
    }
    for path in ["/shop/", "/shop//", "/shop/tee/more", "/shop/page/main.js"] {
        assert_eq!(shop.api(get(path)).await.problem(), "not-found", "{path}");
    }
    assert!(page.len() < 96 << 10, "{} bytes", page.len());
    for absent in ["innerHTML", "page.css", "src=\"main.js", "\nimport "] {
        assert!(!page.contains(absent), "{absent}");
    }
    let left = shop.api(get("/v1/skus/tee/availability")).await.body;
    assert_eq!((left["per_buyer_limit"].as_u64(), left["hold_ttl_ms"].as_u64()), (Some(2), Some(600_000)));
}

#[tokio::test]
async fn only_the_script_for_seats_draws_plans() {
    let seats = Shop::selling(1).api(get("/shop/page/seats.js?1")).await.body.as_str().unwrap().to_owned();
    assert!(seats.contains("startSeats") && seats.contains("ResizeObserver") && !seats.contains("innerHTML"));
    assert!(!page().await.contains("ResizeObserver"));
}

#[tokio::test]
async fn a_node_has_empty_settings_and_the_translations() {
    let shop = Shop::selling(1);
    let settings = shop.api(get("/shop/page/settings.json")).await;
    assert_eq!((settings.status.as_u16(), settings.header("content-type")), (200, "application/json"));
    let texts = shop.api(get("/shop/page/texts.js")).await.body.as_str().unwrap().to_owned();
    assert!(texts.contains("Anstellen") && !page().await.contains("Anstellen"));
}

/// The shop page retries an order after a 5xx, a 429 or `key-in-progress`. Any other problem ends the purchase, and the page shows the
/// problem's text from `REFUSALS` or a general message.
#[test]
fn the_page_agrees_with_the_contract_about_problems() {
    let table = REFUSALS.split_once("const REFUSALS = {").unwrap().1.split_once("\n};").unwrap().0;
    let explained: BTreeSet<_> =
        table.lines().filter_map(|line| line.split_once(':')).map(|(name, _)| name.trim_matches([' ', '"'])).collect();
    let problems = CREATE_ORDER.all_problems();
    for name in &explained {
        assert!(problems.iter().any(|kind| kind.to_string() == *name), "no order is answered {name}");
    }
    for kind in problems {
        let is_repeated = kind.status() >= 500 || kind.status() == 429 || kind == ProblemType::KeyInProgress;
        assert_eq!(is_repeated, kind.retry_may_help(), "{kind}");
        assert!(is_repeated || kind.certainly_no_effect(), "{kind}: the page would say that nothing was ordered");
        let is_about_the_sale = kind.status() == 409 && !is_repeated && kind != ProblemType::OlderMember;
        // Only an order with `replaces` gets these problems, and `offer.js` reads the old order after them.
        let is_of_old_order =
            ["order-state", "hold-expired", "order-replaced", "order-erased", "no-write-off", "chain-too-long"].contains(&kind.name());
        assert!(!is_about_the_sale || is_of_old_order || explained.contains(kind.to_string().as_str()), "{kind} needs a text in REFUSALS");
    }
}
