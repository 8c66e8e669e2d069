//! The safeguards of waiting lines: which changes are refused, how each ticket's fate is published, and what shops can do with places.

use axum::body::Body;
use holdfast_api::{BeaconFormat, LineBoard, Party, PatchAccess, RollPage, TicketFate, TicketRecord, Time};
use holdfast_client::draw::{Examined, Examiner, FateCount, Objection};
use holdfast_inventory::{self as core, Level};
use holdfast_node_access::Mode;
use http::Request;
use serde_json::{Value, json as value};

use super::fake::START;
use super::guarded::{Guarded, step};
use super::line::{LINE, join};
use super::{Reply, Shop, get, json, one};

const PLACES: &str = "/v1/skus/tee/line/places";

fn draw_with(more: &Value) -> Request<Body> {
    let mut line = value!({ "order": "draw", "draw_at": Time(START + 1_000), "beacon": "the lottery", "any_name": true });
    line.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    json("PUT", LINE, &[], &line.to_string())
}

fn number(text: &str) -> Request<Body> {
    json("POST", &format!("{LINE}/draw"), &[], &value!({ "beacon": text }).to_string())
}

fn patch_sku(settings: &Value) -> Request<Body> {
    json("PATCH", "/v1/skus/tee", &[("if-match", "*")], &settings.to_string())
}

fn remove(buyer: &str) -> Request<Body> {
    json("DELETE", &format!("{PLACES}?buyer={buyer}"), &[], "")
}

fn lower(joined: &Reply, quantity: u32) -> Request<Body> {
    json("PATCH", joined.header("location"), &[], &value!({ "quantity": quantity }).to_string())
}

fn examine(board: &LineBoard, frozen: &LineBoard, page: &RollPage) -> Result<Examined, Objection> {
    let mut examiner = Examiner::new(board)?;
    examiner.compare(frozen)?;
    examiner.read(page)?;
    examiner.finish()
}

fn counts(counts: &[FateCount]) -> Vec<(TicketFate, Option<Party>, usize)> {
    counts.iter().map(|count| (count.fate, count.by, count.tickets)).collect()
}

#[tokio::test]
async fn whoever_ends_a_turn_shows_in_the_record_and_no_forgery_of_it_passes() {
    let node = Guarded::new(Mode::Keys);
    let (operator, seller) = (&node.operator, &node.seller);
    let read = async |more: &str| node.api("", get(&format!("{LINE}{more}"))).await.body;
    assert_eq!(node.admin(operator, draw_with(&value!({ "beacon_format": "ascending:2", "offer_ttl_ms": 60_000 }))).await.status, 200);
    for buyer in 0..20 {
        assert_eq!(node.api(seller, join(&format!("b{buyer}"))).await.status, 202);
    }
    node.shop.node.pass(1_000);
    let frozen: LineBoard = serde_json::from_value(read("").await).unwrap();
    assert_eq!(node.admin(operator, draw_with(&value!({ "offer_ttl_ms": 1 }))).await.problem(), "line-fixed");
    assert_eq!(node.admin(operator, draw_with(&value!({ "offer_ttl_ms": 70_000 }))).await.body["beacon_format"], "ascending:2");
    assert_eq!(node.admin(operator, number("03 11")).await.body["pointer"], "/beacon");
    assert_eq!(node.admin(operator, number("3 11")).await.body["served"], 9);

    let mut places = node.admin(&node.viewer, get(PLACES)).await.body["places"].as_array().unwrap().clone();
    places.sort_by_key(|place| place["rank"].as_u64());
    let of = |rank: usize, field: &str| places[rank][field].as_str().unwrap();
    let refuse = PatchAccess { refuse_buyers: vec![of(10, "buyer").into()], ..PatchAccess::default() };
    node.set(1, &node.policy.patch(&refuse, Some(&node.root)).unwrap());
    assert_eq!(node.api(&node.token(of(9, "buyer")), remove(of(9, "buyer"))).await.problem(), "forbidden");
    let removed = node.api(seller, remove(of(9, "buyer"))).await.body;
    assert_eq!(value!([removed["status"], removed["fate"], removed["by"]]), value!(["left", "removed", "shop"]));
    assert_eq!(node.api(seller, json("DELETE", &format!("/v1/places/{}", of(11, "id")), &[], "")).await.status, 200);
    assert_eq!(node.api(seller, remove(of(0, "buyer"))).await.problem(), "place-state");
    for (rank, key, what) in
        [(0, operator, "release"), (1, seller, "release"), (2, &node.token(of(2, "buyer")), "release"), (3, seller, "confirm")]
    {
        assert_eq!(node.api(key, step(of(rank, "order_id"), what)).await.status, 200);
    }

    let (board, page): (LineBoard, RollPage) =
        (serde_json::from_value(read("").await).unwrap(), serde_json::from_value(read("/roll").await).unwrap());
    let examined = examine(&board, &frozen, &page).unwrap();
    let returned = [Party::Buyer, Party::Shop, Party::Operator].map(|by| (TicketFate::Returned, Some(by), 1));
    assert_eq!(counts(&examined.offers), [&[(TicketFate::Paid, None, 1), (TicketFate::Held, None, 8)], &returned[..]].concat());
    let shop = Some(Party::Shop);
    assert_eq!(counts(&examined.passes), [(TicketFate::Left, shop, 1), (TicketFate::Removed, shop, 1), (TicketFate::Refused, None, 1)]);
    let mut ranks: Vec<_> =
        examined.interventions.iter().map(|told| places.iter().position(|place| place["ticket"] == told.ticket)).collect();
    ranks.sort_unstable();
    assert_eq!((ranks, examined.shortest_offer_ms, board.removed), ([0, 1, 9, 10, 11].map(Some).into(), Some(70_000), Some(1)));

    let mut silent = page.clone();
    silent.record.clear();
    let examined = examine(&board, &frozen, &silent).unwrap();
    assert_eq!([counts(&examined.offers), counts(&examined.passes)], [[(TicketFate::Served, None, 12)], [(TicketFate::Unknown, None, 3)]]);
    let winner = page.roll.served[0];
    silent.record.push(TicketRecord::new(winner, TicketFate::Left));
    assert_eq!(examine(&board, &frozen, &silent), Err(Objection::Record(winner)));
    let forged = |forge: fn(&mut LineBoard)| {
        let mut board = board.clone();
        forge(&mut board);
        examine(&board, &frozen, &page).unwrap_err()
    };
    assert_eq!(forged(|board| board.beacon_format = Some(BeaconFormat::Digits(4))), Objection::Misspelled);
    assert_eq!(forged(|board| board.beacon_format = None), Objection::FormatChanged);
    assert_eq!(forged(|board| board.shortest_offer_ms = Some(1)), Objection::OfferShortened);
}

#[tokio::test]
async fn a_draw_keeps_its_stock_and_its_buyers_and_is_an_alarm_when_it_is_overdue() {
    let shop = Shop::selling(5);
    let alarms = async || shop.get("/v1/cluster/health").await.body["alarms"].clone();
    shop.admin(patch_sku(&value!({ "closes_at": Time(START + 1_000) }))).await;
    assert_eq!(shop.admin(draw_with(&value!({}))).await.problem(), "malformed");
    shop.admin(patch_sku(&value!({ "closes_at": null }))).await;
    assert_eq!(shop.admin(draw_with(&value!({}))).await.status, 200);
    assert_eq!(shop.admin(patch_sku(&value!({ "closes_at": Time(START + 500) }))).await.problem(), "malformed");
    let direct = shop.buy("k", &one("dan")).await;
    assert_eq!((direct.problem(), &direct.body["waiting"]), ("in-line", &value!(0)));
    shop.api(join("ann")).await;
    let removal = shop.admin(json("DELETE", "/v1/skus/tee", &[], "")).await;
    assert_eq!((removal.problem(), &removal.body["waiting"]), ("sku-in-use", &value!(1)));

    shop.admin(patch_sku(&value!({ "opens_at": Time(START + 2_000) }))).await;
    shop.node.pass(1_000);
    assert_eq!(shop.admin(patch_sku(&value!({ "hold_ttl_ms": 1 }))).await.problem(), "line-fixed");
    assert_eq!(alarms().await, value!([]));
    shop.node.pass(1_000);
    let overdue = alarms().await[0].clone();
    assert!(overdue.as_str().unwrap().starts_with("the raffle of tee is overdue"), "{overdue}");
    assert!(shop.get("/v1/overview").await.body["alarms"].as_array().unwrap().contains(&overdue));
    shop.admin(number("7")).await;
    assert_eq!(alarms().await, value!([]));
}

#[tokio::test]
async fn a_hopeless_draw_from_below_level_6_is_an_alarm() {
    let shop = Shop::of_old_data(Level::L5_REPAIRS);
    let order = core::LineOrder::Draw { at: core::Stamp(START + 1_000), beacon: Some("the lottery".into()) };
    let terms = core::LineTerms { order, offer_ttl: None, per_second: None, max_quantity: 1, max_places: 10 };
    shop.node.command(core::Command::Line(core::LineCommand::Set { sku: core::SkuId(0), terms, secret: core::DrawSecret([0; 32]) }));
    assert_eq!(shop.admin(patch_sku(&value!({ "closes_at": Time(START + 500) }))).await.status, 200);
    shop.node.upgrade();
    assert!(shop.get("/v1/cluster/health").await.body["alarms"][0].as_str().unwrap().contains("can serve nobody"));
}

#[tokio::test]
async fn a_place_lowers_its_quantity_and_keeps_its_turn() {
    let shop = Shop::selling(2);
    assert_eq!(shop.admin(patch_sku(&value!({ "per_buyer_limit": null }))).await.status, 200);
    shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival","max_quantity":4}"#)).await;
    let ask = async |buyer: &str| shop.api(json("POST", LINE, &[], &value!({ "buyer": buyer, "quantity": 4 }).to_string())).await;
    let [ann, bob, cy] = [ask("ann").await, ask("bob").await, ask("cy").await];
    assert_eq!(shop.api(lower(&ann, 3)).await.body["quantity"], 3);
    for (quantity, limit) in [(4, 3), (0, 16)] {
        let refused = shop.api(lower(&ann, quantity)).await.body;
        assert_eq!(value!([refused["pointer"], refused["limit"]]), value!(["/quantity", limit]));
    }
    let first = shop.api(lower(&bob, 2)).await;
    assert_eq!(
        [shop.api(lower(&cy, 1)).await.body["status"].clone(), shop.api(lower(&ann, 2)).await.body["fate"].clone()],
        ["waiting", "aside"]
    );
    shop.api(step(first.body["order"]["id"].as_str().unwrap(), "release")).await;
    assert_eq!(shop.api(get(ann.header("location"))).await.body["order"]["lines"][0]["quantity"], 2);
    shop.api(remove("cy")).await;
    assert_eq!([shop.api(lower(&ann, 1)).await.problem(), shop.api(lower(&cy, 1)).await.problem()], ["place-state"; 2]);
    assert_eq!(ask("cy").await.body["ticket"], 3, "a removed place is lost for good");
}

#[tokio::test]
async fn places_are_listed_in_pages_and_a_token_finds_only_its_own() {
    let node = Guarded::new(Mode::Keys);
    node.admin(&node.operator, json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    for buyer in 0..14 {
        node.api(&node.seller, join(&format!("b+{buyer}"))).await;
    }
    let tickets = |reply: Reply| {
        let tickets: Vec<_> = reply.body["places"].as_array().unwrap().iter().map(|place| place["ticket"].clone()).collect();
        value!([tickets, reply.body["next"]])
    };
    let list = async |query: &str| tickets(node.admin(&node.seller, get(&format!("{PLACES}?{query}"))).await);
    assert_eq!(list("status=waiting&limit=3").await, value!([[9, 10, 11], 12]));
    assert_eq!(list("status=waiting&limit=2&from=12").await, value!([[12, 13], null]));
    assert_eq!(list("buyer=b+3").await, value!([[3], null]));
    for nothing in ["buyer=b+3&status=waiting", "buyer=nobody", "from=4294967295"] {
        assert_eq!(list(nothing).await, value!([[], null]));
    }
    let token = node.token("b+12");
    assert_eq!(
        [node.api(&token, get(PLACES)).await, node.admin(&token, get(PLACES)).await].map(tickets),
        [value!([[12], null]), value!([[12], null])]
    );
    assert_eq!(node.api(&token, get(&format!("{PLACES}?buyer=b+3"))).await.problem(), "forbidden");
    for request in [get(PLACES), json("DELETE", PLACES, &[], "")] {
        assert_eq!(node.api(&node.seller, request).await.body["pointer"], "query/buyer");
    }
    assert_eq!(node.api(&node.seller, remove("nobody")).await.problem(), "unknown-place");
}

#[tokio::test]
async fn one_buyer_cannot_take_all_tickets() {
    let shop = Shop::selling(1);
    shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival","max_places":300}"#)).await;
    for _ in 0..3 {
        let served = shop.api(join("eve")).await;
        shop.api(step(served.body["order"]["id"].as_str().unwrap(), "release")).await;
    }
    let refused = shop.api(join("eve")).await;
    assert_eq!((refused.problem(), &refused.body["limit"]), ("line-full", &value!(3)));
    assert_eq!(shop.api(join("ann")).await.status, 202);
}

#[tokio::test]
async fn a_long_buyer_id_is_kept_whole() {
    let long = "b".repeat(255);
    let shop = Shop::selling(5);
    assert_eq!(shop.buy("k", &one(&format!("{long}b"))).await.body["pointer"], "/buyer");
    assert_eq!(shop.buy("k", &one(&long)).await.status, 201);
    assert_eq!(shop.get(&format!("/v1/orders?buyer={long}")).await.body["orders"][0]["buyer"], long);

    let shop = Shop::selling(5);
    shop.admin(json("PUT", LINE, &[], r#"{"order":"arrival"}"#)).await;
    assert_eq!(shop.api(join(&long)).await.body["order"]["buyer"], long);
}

#[test]
fn nodes_and_clients_agree_on_every_short_spelling() {
    let mut texts = vec![String::new()];
    for length in 0..5 {
        let longer =
            texts.iter().filter(|text| text.len() == length).flat_map(|text| "019 .aA-".chars().map(move |c| format!("{text}{c}")));
        texts.extend(longer.collect::<Vec<_>>());
    }
    let kinds = [core::BeaconFormat::Ascending, core::BeaconFormat::Decimal, core::BeaconFormat::Digits, core::BeaconFormat::Hex];
    for format in kinds.into_iter().flat_map(|kind| [1, 2, 3].map(kind)).chain([core::BeaconFormat::Decimal(0)]) {
        let public: BeaconFormat = format.to_string().parse().unwrap();
        assert_eq!(texts.iter().find(|text| format.allows(text) != public.allows(text)), None, "{format}");
        assert!(texts.iter().any(|text| public.allows(text)), "{format}");
    }
}
