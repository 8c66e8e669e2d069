//! One line over a sale with a plan after another, by arrival and by draw in turn. Winners pay or give their seats back, until every other
//! party has learnt that no row has room for it.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{LinePlace, Place, PlaceStatus};
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::venues::Venue;
use super::{Theatre, api};
use crate::chaos::limits::{BETWEEN_LINES_MS, INSISTED_FOR, JOINED_WITHIN_MS, LARGEST_PARTY, PARTIES_IN_LINE, PLACE_READ_EVERY};
use crate::chaos::routines::lines::{OFFER_MS, PREFIX, Seller, read};
use crate::http::Call;

const ROWS: [(&str, u32, u32); 3] = [("A", 1, 5), ("B", 1, 3), ("B", 4, 6)];

pub(super) async fn sell(theatre: &Theatre<'_>) -> Result<()> {
    let mut sales = 0_u32;
    while theatre.routines.next_turn(BETWEEN_LINES_MS).await {
        sales += 1;
        let sku = format!("{PREFIX}seats-{sales}");
        let [adult, child] = ["adult", "child"].map(|kind| format!("{sku}-{kind}"));
        let venue = Venue { sku: &sku, goods: &[&adult, &child], rows: &ROWS, stops: &[], hold_ms: OFFER_MS };
        sell_one(theatre, &venue, sales.is_multiple_of(2)).await.with_context(|| sku.clone())?;
        theatre.count("a line over a sale with a plan");
    }
    Ok(())
}

async fn sell_one(theatre: &Theatre<'_>, venue: &Venue<'_>, is_draw: bool) -> Result<()> {
    let seller = Seller { routines: theatre.routines, sku: venue.sku };
    venue.open(theatre).await?;
    seller.set_line(is_draw, LARGEST_PARTY).await?;
    let places = try_join_all((0..PARTIES_IN_LINE).map(|number| join(&seller, venue.goods[number % venue.goods.len()], number))).await?;
    if is_draw {
        seller.draw().await?;
    }
    let places = try_join_all(places.iter().map(|(place, gives_back)| learn_result(theatre, place, *gives_back))).await?;
    let map = theatre.look(venue.sku, "&consistency=linearizable").await?.context("no map")?;
    let (mut is_free, mut room) = ((0..map.seats as usize).map(|seat| map.free.contains(seat)), 0);
    for row in venue.plan() {
        let row: Vec<bool> = is_free.by_ref().take(row.seats.len()).collect();
        room = row.split(|is_free| !is_free).map(<[bool]>::len).fold(room, usize::max);
    }
    for loser in places.iter().filter(|place| place.order.is_none()) {
        let now = place_now(theatre, loser).await?.place;
        ensure!(now.order.is_none(), "I17: a place was final, and is served: {now:?}");
        ensure!(room < loser.quantity as usize, "I18: {room} seats side by side idle, and {loser:?} waits");
    }
    Ok(())
}

/// The place, and whether its buyer gives the seats back: only if every attempt was answered, because a later one would be a new place.
async fn join(seller: &Seller<'_>, goods: &str, number: usize) -> Result<(Place, bool)> {
    sleep(Duration::from_millis(rand::random_range(JOINED_WITHIN_MS))).await;
    let (buyer, quantity) = (format!("{}-buyer-{number}", seller.sku), rand::random_range(1..=LARGEST_PARTY));
    let call = Call::post(seller.path(), &json!({ "buyer": buyer, "quantity": quantity, "choices": [goods] }));
    let (answer, is_first) = seller.routines.insist_counting(api, &call).await?;
    Ok((read(answer.expect(202)?)?, is_first && number.is_multiple_of(3)))
}

/// Reads the place until it is served or final. Pays for an offer or gives it back.
async fn learn_result(theatre: &Theatre<'_>, place: &Place, gives_back: bool) -> Result<Place> {
    let deadline = Instant::now() + 2 * INSISTED_FOR;
    loop {
        let LinePlace { place, is_final, .. } = place_now(theatre, place).await?;
        if let Some(order) = &place.order {
            let path = format!("/v1/orders/{}/{}", order.id, if gives_back { "release" } else { "confirm" });
            let answer = theatre.routines.insist(api, &Call::post(path, &json!({}))).await?;
            answer.expect(200)?;
            theatre.note_order(&answer);
            return Ok(place);
        }
        ensure!(place.status == PlaceStatus::Waiting, "a place has ended without an order: {place:?}");
        if is_final {
            return Ok(place);
        }
        ensure!(Instant::now() < deadline, "I20: neither served nor final: {place:?}");
        sleep(PLACE_READ_EVERY).await;
    }
}

async fn place_now(theatre: &Theatre<'_>, place: &Place) -> Result<LinePlace> {
    let shown = theatre.routines.insist(api, &Call::get(format!("/v1/places/{}", place.id))).await?.expect(200)?;
    if !shown["order"].is_null() {
        let order = read(shown["order"].clone())?;
        theatre.note(|book| book.shown(order));
    }
    read(shown)
}
