//! F35: one line over a sale after another, by arrival and by draw in turn. Buyers choose among its sizes. Winners pay or give their offer
//! back, until every other buyer has learnt of their loss. Then more units arrive, and some losers win after all.
//!
//! As with [`lines`](super::lines), these events bypass the ledger. The oracle's [`ChoiceLine`] judges them.

use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{Event, LineBoard, LinePlace, Place, PlaceStatus};
use holdfast_client::draw::Shuffle;
use holdfast_client::oracle::ChoiceLine;
use rand::seq::SliceRandom;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::lines::{OFFER_MS, PREFIX, Seller, read};
use super::{Routines, admin, api};
use crate::chaos::fault::Made;
use crate::chaos::limits::{BETWEEN_LINES_MS, CHOOSERS, INSISTED_FOR, JOINED_WITHIN_MS, PLACE_READ_EVERY};
use crate::http::{self, Call, Connection};
use crate::keys::token;
use crate::nodes::Node;

/// The ends of the SKUs' names, their stocks, and the ends of their sales' names. The first two are sales.
const SKUS: [(&str, u64, Option<&str>); 6] = [
    ("", 12, None),
    ("-wide", 6, Some("")),
    ("-wide-41", 4, Some("-wide")),
    ("-wide-42", 4, Some("-wide")),
    ("-slim-41", 1, Some("")),
    ("-slim-42", 7, Some("")),
];
const SALES: usize = 2;

/// Most units of a place, and of a buyer.
const MOST: u32 = 2;

/// A sale that is over.
#[derive(Debug)]
pub(super) struct Sale {
    sku: String,
    heard: ChoiceLine,
    buyers: Vec<Chooser>,
}

/// A buyer with an acknowledged place.
#[derive(Debug)]
struct Chooser {
    /// As it was last read.
    place: Place,
    choices: Vec<String>,
    joined_at: u64,
    token: Option<String>,
    /// Only if every attempt to join was answered: one that arrives after the release would be a new place.
    gives_back: bool,
    /// Index and `final` of each read that showed the place as waiting.
    waited: Vec<(u64, bool)>,
}

pub(super) async fn sell(routines: &Routines) -> Result<Vec<Sale>> {
    let mut sales = Vec::new();
    while routines.next_turn(BETWEEN_LINES_MS).await {
        let sku = format!("{PREFIX}sale-{}", sales.len());
        sales.push(sell_one(&Seller { routines, sku: &sku }, sales.len() % 2 == 0).await.context(sku.clone())?);
    }
    Ok(sales)
}

async fn sell_one(seller: &Seller<'_>, is_draw: bool) -> Result<Sale> {
    let (routines, name) = (seller.routines, |end: &str| format!("{}{end}", seller.sku));
    let mut heard = ChoiceLine::default();
    heard.pace();
    for (number, (end, stock, sale)) in SKUS.into_iter().enumerate() {
        let mut body = if number < SALES { json!({ "kind": "sale", "per_buyer_limit": MOST }) } else { json!({ "hold_ttl_ms": OFFER_MS }) };
        (body["sku"], body["stock"]) = (name(end).into(), stock.into());
        if let Some(sale) = sale {
            body["sale"] = name(sale).into();
        }
        routines.create(&body).await?;
        heard.sku(&name(end), stock, sale.map(name).as_deref());
    }
    seller.set_line(is_draw, MOST).await?;
    let mut buyers = try_join_all((0..CHOOSERS).map(|number| Chooser::join(seller, number))).await?;
    if is_draw {
        seller.draw().await?;
    }
    try_join_all(buyers.iter_mut().map(|buyer| buyer.learn_result(routines, 0))).await?;
    let mut restocked_at = 0;
    for sku in [name(""), name("-slim-41")] {
        let call = Call::post(format!("/v1/skus/{sku}/adjustments"), &json!({ "delta": MOST, "reason": "found" }));
        let adjusted = routines.insist(admin, &call.header("idempotency-key", &sku)).await?.expect(200)?;
        restocked_at = adjusted["index"].as_u64().context("an adjustment without an index")?;
    }
    try_join_all(buyers.iter_mut().map(|buyer| buyer.learn_result(routines, restocked_at))).await?;
    for Chooser { place, choices, joined_at, waited, .. } in &buyers {
        heard.wish(&place.buyer, place.quantity, choices);
        heard.joined(&place.buyer, place.ticket, *joined_at);
        for (index, is_final) in waited {
            heard.waits(&place.buyer, place.ticket, *index, *is_final);
        }
    }
    Ok(Sale { sku: seller.sku.to_owned(), heard, buyers })
}

impl Chooser {
    /// Every other buyer has a token, if the round has keys.
    async fn join(seller: &Seller<'_>, number: u32) -> Result<Chooser> {
        sleep(Duration::from_millis(rand::random_range(JOINED_WITHIN_MS))).await;
        let (buyer, quantity) = (format!("{}-buyer-{number}", seller.sku), rand::random_range(0..=MOST).max(1));
        let mut choices: Vec<String> = SKUS[SALES..].iter().map(|(end, ..)| format!("{}{end}", seller.sku)).collect();
        choices.shuffle(&mut rand::rng());
        choices.truncate(rand::random_range(0..=choices.len()).max(1));
        let token = seller.routines.crowd.shop_key.as_ref().filter(|_| number.is_multiple_of(2)).and_then(|key| token(key, &buyer));
        let call = Call::post(seller.path(), &json!({ "buyer": buyer, "quantity": quantity, "choices": choices })).key_if(token.as_deref());
        let (answer, is_first) = seller.routines.insist_counting(api, &call).await?;
        let shown: LinePlace = read(answer.expect(202)?)?;
        ensure!((shown.place.quantity, &shown.choices) == (quantity, &choices), "{buyer} wants {quantity} of {choices:?}: {shown:?}");
        let (joined_at, gives_back) = (shown.place.index, is_first && number.is_multiple_of(3));
        Ok(Chooser { place: shown.place, choices, joined_at, token, gives_back, waited: Vec::new() })
    }

    /// Reads the place until it is served, or final at `from` or later. Pays for an offer or gives it back.
    async fn learn_result(&mut self, routines: &Routines, from: u64) -> Result<()> {
        let deadline = Instant::now() + 2 * INSISTED_FOR;
        let call = Call::get(format!("/v1/places/{}", self.place.id)).key_if(self.token.as_deref());
        loop {
            let LinePlace { place, is_final, .. } = read(routines.insist(api, &call).await?.expect(200)?)?;
            self.place = place;
            if let Some(order) = &self.place.order {
                let step = if self.gives_back { "release" } else { "confirm" };
                return routines
                    .insist(api, &Call::post(format!("/v1/orders/{}/{step}", order.id), &json!({})))
                    .await?
                    .expect(200)
                    .map(drop);
            }
            ensure!(self.place.status == PlaceStatus::Waiting, "a place has ended without an order: {:?}", self.place);
            self.waited.push((self.place.index, is_final));
            if is_final && self.place.index >= from {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "I20: neither served nor final: {:?} with {:?}", self.place, self.choices);
            sleep(PLACE_READ_EVERY).await;
        }
    }
}

/// After the last fault: the feed shows a fair sale, and every node tells each buyer the same result.
pub(super) async fn check(nodes: &[Node], sales: &[Sale], events: &[Event]) -> Result<Vec<Made>> {
    let mut made = Vec::new();
    for sale in sales {
        let mut told = None;
        for node in nodes {
            told = Some(check_at(*node, sale, events).await.with_context(|| format!("{} at node {}", sale.sku, node.id))?);
        }
        made.extend(told);
    }
    Ok(made)
}

async fn check_at(node: Node, sale: &Sale, events: &[Event]) -> Result<Made> {
    let mut connection = Connection::to(node.api);
    let shown: LineBoard = read(http::read(&mut connection, &format!("/v1/skus/{}/line", sale.sku)).await?)?;
    let (board, shuffle) = (&shown.board, shown.board.draw.as_ref().and_then(Shuffle::of));
    let winners = sale.heard.judge(shuffle.as_ref(), events).map_err(|wrong| anyhow!("{:?}: {}", wrong.invariant, wrong.told))?;
    let losers: Vec<&Chooser> = sale.buyers.iter().filter(|buyer| !winners.contains(&buyer.place.ticket)).collect();
    let counts = [board.joined, board.served, board.waiting].map(|count| count as usize);
    ensure!(counts == [sale.buyers.len(), winners.len(), losers.len()], "the board differs from the feed: {shown:?}");
    ensure!(shown.choices.len() == SKUS.len() - SALES, "the board lacks a choice: {shown:?}");
    for choice in &shown.choices {
        let waiting = losers.iter().filter(|loser| loser.choices.contains(&choice.sku)).count();
        let is_true = choice.waiting as usize == waiting && choice.held == 0 && (choice.is_final || waiting == 0);
        ensure!(is_true, "I17: {waiting} buyers wait in vain for {choice:?}");
    }
    for Chooser { place: known, choices, .. } in &sale.buyers {
        let now: LinePlace = read(http::read(&mut connection, &format!("/v1/places/{}", known.id)).await?)?;
        let goods = known.order.as_ref().and_then(|order| order.lines.first()).map(|line| &line.sku);
        let is_same =
            (now.place.ticket, now.place.status, &now.choices, now.goods.as_ref()) == (known.ticket, known.status, choices, goods);
        ensure!(is_same && now.is_final != winners.contains(&known.ticket), "I6: {known:?} with {choices:?} has become {now:?}");
    }
    let told = format!("{}: {} lost; served {winners:?}", sale.sku, losers.len());
    Ok(match board.draw.as_ref().and_then(|draw| draw.drawn) {
        None => Made::fired("first come", told),
        Some(drawn) if drawn > 1 => Made::fired("a draw", format!("{told}, of {drawn} in the draw")),
        Some(_) => Made::not_run(format!("a fault kept the buyers out of the draw of {told}")),
    })
}
