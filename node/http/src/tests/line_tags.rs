//! The tags of places: who may set and read them, and removals by them. The notice of a line.

use holdfast_api::Time;
use holdfast_node_access::Mode;
use serde_json::json as value;

use super::fake::START;
use super::guarded::{Guarded, step};
use super::line::{LINE, join};
use super::sales::fields;
use super::{Shop, get, json};

const TAGS: &str = "/v1/skus/tee/line/tags";
const NOTICE: &str = "/v1/skus/tee/line/notice";

fn tagged(buyer: &str, tag: &str) -> http::Request<axum::body::Body> {
    json("POST", LINE, &[], &value!({ "buyer": buyer, "tag": tag }).to_string())
}

async fn with_line() -> Shop {
    let shop = Shop::selling(1);
    shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    shop
}

#[tokio::test]
async fn only_the_shop_sets_a_tag_and_no_buyer_reads_it() {
    let door = Guarded::new(Mode::Keys);
    door.admin(&door.operator, json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    let ann = door.token_with("ann", r#","line_tag":"net-1""#);
    assert_eq!(door.api(&ann, tagged("ann", "net-2")).await.status, 403);
    let mut seen = vec![door.api(&ann, join("ann")).await, door.api(&door.seller, tagged("bob", "net-1")).await];
    seen.push(door.api(&door.token_with("cy", r#","line_tag":7"#), join("cy")).await);
    for end in ["", "/roll", "/places?buyer=ann"] {
        seen.push(door.api(&ann, get(&format!("{LINE}{end}"))).await);
    }
    for reply in seen {
        assert!(reply.status.is_success() && !reply.body.to_string().contains("net-"), "{}", reply.body);
    }
    assert_eq!(door.api(&ann, get(&format!("{LINE}/places?tag=net-1"))).await.problem(), "malformed");
    let listed = door.admin(&door.viewer, get(&format!("{LINE}/places?tag=net-1"))).await.body;
    let rows: Vec<_> = listed["places"].as_array().unwrap().iter().map(|place| fields(place, "buyer tag joined_at")).collect();
    assert_eq!(rows, ["ann", "bob"].map(|buyer| value!([buyer, "net-1", Time(START / 1_000 * 1_000)])));
    for wrong in ["", "a b", "ö", &"x".repeat(65)] {
        assert_eq!(door.api(&door.seller, tagged("di", wrong)).await.body["pointer"], "/tag");
    }
}

#[tokio::test]
async fn a_removed_group_stays_out_although_one_has_an_offer() {
    let shop = with_line().await;
    let offer = shop.api(tagged("bot-1", "farm")).await.body["order"]["id"].clone();
    shop.api(tagged("bot-2", "farm")).await;
    shop.api(tagged("ann", "home")).await;
    assert_eq!(shop.admin(get(TAGS)).await.body["groups"][0], value!({ "tag": "farm", "places": 2, "waiting": 1, "served": 1 }));
    assert_eq!(fields(&shop.api(get(&format!("{LINE}/places?buyer=ann"))).await.body["places"][0], "buyer tag"), value!(["ann", null]));
    let removed = shop.admin(json("POST", &format!("{LINE}/removals"), &[], r#"{"buyers":["bot-1","bot-2"]}"#)).await.body;
    assert_eq!(fields(&removed, "results keeps_served_out"), value!([["served", "removed"], true]));
    shop.api(step(offer.as_str().unwrap(), "release")).await;
    assert_eq!(shop.api(join("bot-1")).await.body["rule"], "removed");
    assert_eq!(shop.admin(get(TAGS)).await.body["groups"], value!([{ "tag": "home", "places": 1, "waiting": 0, "served": 1 }]));
}

#[tokio::test]
async fn a_notice_is_on_the_board_until_it_is_cleared() {
    let shop = with_line().await;
    let post = |text: &str| json("PUT", NOTICE, &[], &value!({ "text": text }).to_string());
    assert_eq!(shop.admin(post(&"🎫".repeat(500))).await.status, 200);
    shop.admin(post("<b>Stalls</b> are sold out")).await;
    for wrong in ["", "  ", "a\nb", &"x".repeat(501)] {
        assert_eq!(shop.admin(post(wrong)).await.body["pointer"], "/text");
    }
    shop.admin(json("PUT", LINE, &[], &value!({ "order": "draw", "draw_at": Time(START + 9_000), "any_name": true }).to_string())).await;
    let board = shop.get(LINE).await.body;
    assert_eq!((&board["order"], &board["notice"]["text"]), (&value!("draw"), &value!("<b>Stalls</b> are sold out")));
    shop.admin(json("DELETE", NOTICE, &[], "")).await;
    assert_eq!(fields(&shop.get(LINE).await.body, "sku notice"), value!(["tee", null]));
}
