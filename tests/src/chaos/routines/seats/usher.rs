//! The usher blocks seats that a map has shown as free, and unblocks them at the next visit. Visitors may be faster.

use anyhow::{Result, ensure};
use holdfast_client::api::{NewAdjustment, ProblemKind};
use holdfast_client::oracle::Asked;
use rand::seq::IteratorRandom;
use serde_json::json;
use tokio::time::Instant;

use super::Theatre;
use super::venues::VENUES;
use crate::chaos::limits::{BETWEEN_BLOCKS_MS, BLOCKED_AT_ONCE};
use crate::http::Call;

pub(super) async fn block(theatre: &Theatre<'_>) -> Result<()> {
    let (recorder, mut turn) = (&theatre.routines.crowd.recorder, 0);
    while theatre.routines.next_turn(BETWEEN_BLOCKS_MS).await {
        turn += 1;
        let (venue, key) = (&VENUES[turn % VENUES.len()], format!("usher-{turn}"));
        let Some(map) = theatre.look(venue.sku, "").await? else { continue };
        let (blocked, names) = (map.blocked.unwrap_or_default(), venue.seats());
        let blocks = blocked.count() == 0;
        let seats =
            if blocks { &map.free } else { &blocked }.iter().map(|seat| names[seat].clone()).sample(&mut rand::rng(), BLOCKED_AT_ONCE);
        if seats.is_empty() {
            continue;
        }
        let units = if venue.stops.is_empty() { i64::try_from(seats.len())? } else { 0 };
        let (mut body, delta, act) = if blocks {
            (NewAdjustment::block(seats, "camera"), -units, "seats blocked")
        } else {
            (NewAdjustment::unblock(seats, "no camera"), units, "seats unblocked")
        };
        body.reference = Some(key.clone());
        let asked = Asked::Adjust { sku: recorder.name(venue.sku), delta, reference: recorder.name(&key) };
        let call = Call::post(format!("/v1/skus/{}/adjustments", venue.sku), &json!(body)).header("idempotency-key", key);
        let Some((heard, answer)) = theatre.ask(asked, &call, Instant::now()).await else { continue };
        ensure!(heard.problem().is_none_or(|problem| problem == ProblemKind::SeatTaken), "{call:?} gets {answer:?}");
        theatre.count(if answer.status == 200 { act } else { "refused: a block" });
    }
    Ok(())
}
