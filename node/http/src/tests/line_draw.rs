//! A draw as the public sees it, checked by the client's verifier.

use holdfast_api::{Board, Draw, Roll, Time};
use holdfast_client::draw::{Flaw, Verified, Verifier};
use serde::de::DeserializeOwned;
use serde_json::json as value;

use super::fake::START;
use super::line::{LINE, join};
use super::{Reply, Shop, json};

/// Enough buyers that the roll needs a second page.
const BUYERS: u32 = 1_003;

type Forgery = fn(&mut Draw, &mut Vec<Roll>);

async fn read<T: DeserializeOwned>(shop: &Shop, more: &str) -> T {
    serde_json::from_value(shop.get(&format!("{LINE}{more}")).await.body).unwrap()
}

async fn set(shop: &Shop, beacon: Option<&str>) -> Reply {
    let line = value!({ "order": "draw", "draw_at": Time(START + 1_000), "beacon": beacon, "any_name": true });
    shop.admin(json("PUT", LINE, &[], &line.to_string())).await
}

async fn draw(shop: &Shop, number: &str) -> Reply {
    shop.admin(json("POST", &format!("{LINE}/draw"), &[], &value!({ "beacon": number }).to_string())).await
}

fn verify(board: &Board, frozen: &Board, pages: &[Roll]) -> Result<Verified, Flaw> {
    let mut verifier = Verifier::new(board)?;
    verifier.compare(frozen)?;
    pages.iter().try_for_each(|page| verifier.read(page))?;
    verifier.finish()
}

#[tokio::test]
async fn a_draw_verifies_and_no_forgery_of_it_does() {
    let shop = Shop::selling(5);
    set(&shop, Some("the lottery")).await;
    for buyer in 0..BUYERS {
        assert_eq!(shop.api(join(&buyer.to_string())).await.body.get("rank"), None);
    }
    assert_eq!([draw(&shop, "7").await.problem(), set(&shop, Some("dice")).await.problem()], ["line-fixed"; 2]);
    shop.node.pass(1_000);
    assert_eq!(shop.api(join("late")).await.body["rank"], BUYERS);
    let frozen: Board = read(&shop, "").await;
    assert_eq!((frozen.held, frozen.draw.clone().unwrap().secret), (0, None));
    for disguised in ["7 ", "7\u{200b}", "7  8"] {
        assert_eq!(draw(&shop, disguised).await.problem(), "malformed");
    }
    assert_eq!([draw(&shop, "7").await.status, draw(&shop, "7").await.status, draw(&shop, "8").await.status], [200, 200, 409]);

    let (board, pages): (Board, Vec<Roll>) =
        (read(&shop, "").await, vec![read(&shop, "/roll").await, read(&shop, "/roll?from=1000").await]);
    assert_eq!((pages[0].next, pages[1].next), (Some(1_000), None));
    assert!(read::<Roll>(&shop, "/roll?from=4294967295").await.receipts.is_empty());
    let winners = verify(&board, &frozen, &pages).unwrap().winners;
    let orders = shop.get("/v1/orders").await.body;
    let buyers = orders["orders"].as_array().unwrap().iter().rev().map(|order| order["buyer"].as_str().unwrap().parse::<u32>().unwrap());
    assert_eq!((0..5).zip(buyers).collect::<Vec<_>>(), winners.iter().map(|winner| (winner.rank, winner.ticket)).collect::<Vec<_>>());
    assert_eq!(winners.len(), 5);

    assert_eq!([verify(&frozen, &frozen, &pages), verify(&board, &board, &pages)], [Err(Flaw::NotDrawn), Err(Flaw::NotFrozen)]);
    let forgeries: [(Flaw, Forgery); 6] = [
        (Flaw::Secret, |draw, _| draw.secret = Some("0".repeat(64))),
        (Flaw::Seed, |draw, _| draw.number = Some("8".into())),
        (Flaw::Changed, |draw, _| draw.drawn = Some(BUYERS + 1)),
        (Flaw::Roll, |_, pages| pages[0].receipts.swap(1, 2)),
        (Flaw::Roll, |_, pages| pages.truncate(1)),
        (Flaw::Overtook(BUYERS), |_, pages| pages[1].served.push(BUYERS)),
    ];
    for (flaw, forge) in forgeries {
        let (mut board, mut pages) = (board.clone(), pages.clone());
        forge(board.draw.as_mut().unwrap(), &mut pages);
        assert_eq!(verify(&board, &frozen, &pages), Err(flaw));
    }
}

#[tokio::test]
async fn a_line_without_a_beacon_draws_itself_says_so_and_is_in_the_feed() {
    let shop = Shop::selling(5);
    assert!(set(&shop, None).await.body["draw"]["caveat"].is_string());
    let ann = shop.api(join("ann")).await;
    shop.node.pass(1_000);
    Verifier::new(&read(&shop, "").await).unwrap();
    let events = &shop.get("/v1/overview").await.body["events"];
    assert_eq!([2, 1, 0].map(|age| events[age]["type"].as_str().unwrap()), ["line-drawn", "order-held", "place-served"]);
    assert_eq!((&events[0]["place"], &events[0]["order_id"]), (&ann.body["id"], &events[1]["order"]["id"]));
}
