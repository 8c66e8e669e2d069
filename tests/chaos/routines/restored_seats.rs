//! A restored cluster has the seats and blocks of its backup, and sells no seat twice after its catch-up.

use std::collections::HashMap;
use std::net::SocketAddr;

use anyhow::{Result, ensure};
use holdfast_client::api::{ChangeEvent, NewLine, Plan, SkuInfo};
use holdfast_client::oracle::{self, SeatBook};
use holdfast_workload::past::SEASON;
use holdfast_workload::seats::{HALL, RESEATING_HALL};
use serde_json::{from_value as read, json};

use super::catching_up;
use crate::cluster::Cluster;
use crate::http::{self, Answer, Call, Connection};
use crate::limits::READY_WITHIN;

/// Reads the maps of a restored cluster. `None` if no SKU has a plan.
pub(super) async fn look(restored: &Cluster) -> Result<Option<SeatBook>> {
    let (mut admin, mut book) = (Connection::to(restored.admin(2)), SeatBook::default());
    let skus: Vec<SkuInfo> = read(catching_up::skus(restored).await?.into())?;
    let seated: Vec<_> = skus.iter().filter_map(|sku| Some((sku, sku.seating.as_ref()?))).collect();
    for (info, seating) in &seated {
        let sku = &*info.sku;
        // The feed of seats lacks these: their plans are removed, and with them the names of their seats.
        if sku.starts_with(SEASON) {
            continue;
        }
        let plan: Plan = read(http::read(&mut admin, &format!("/v1/plans/{}", seating.plan)).await?)?;
        book.map(sku, &plan.rows, &seating.stops.iter().map(String::as_str).collect::<Vec<_>>());
        for goods in skus.iter().filter(|goods| goods.sale.as_deref() == Some(sku)) {
            book.goods(&goods.sku, sku);
        }
        let map = ask(restored.api(2), &Call::get(format!("/v1/skus/{sku}/map?blocked=true&consistency=linearizable"))).await?;
        book.looked(read(map.expect(200)?)?);
    }
    Ok((!seated.is_empty()).then_some(book))
}

/// Orders one seat of the hall, if the backup has it. Call it after the catch-up, and before the end of the feed.
pub(super) async fn order(restored: &Cluster, book: &mut SeatBook) -> Result<()> {
    if ask(restored.admin(1), &Call::get(format!("/v1/skus/{HALL}"))).await?.status == 404 {
        return Ok(());
    }
    let (key, lines) = ("latecomer", [NewLine::new(HALL, 1)]);
    let order = Call::post("/v1/orders", &json!({ "buyer": key, "lines": lines })).header("idempotency-key", key);
    let answer = ask(restored.api(1), &order).await?;
    ensure!(answer.status < 300 || answer.problem().as_deref() == Some("sold-out"), "the hall answers {answer:?}");
    book.ask(key, key, &lines);
    book.answered(key, oracle::Answer { status: answer.status, replayed: false, body: &answer.body });
    Ok(())
}

/// The feeds of the old and the new cluster have the same seats up to `index`, and the new one has no seat twice.
pub(super) fn check(book: &SeatBook, old: &[ChangeEvent], new: &[ChangeEvent], index: u64) -> Result<()> {
    // A record names its buyer only from level 16 on, which the new cluster may not have reached yet.
    let in_backup = |event: &ChangeEvent| {
        let mut shown = (event.index <= index).then(|| json!(event))?;
        shown["order"]["refund"]["buyer"].take();
        shown["order"]["refund"]["reference"].take();
        Some(shown)
    };
    ensure!(old.iter().filter_map(in_backup).eq(new.iter().filter_map(in_backup)), "the history of seats differs");
    // The book lets no order change its seats, so a reseated order begins at its last seats here. Its workload judges the move.
    let may_move =
        new.iter().filter_map(|event| event.change.order()).filter(|order| order.lines.iter().any(|line| line.sku == RESEATING_HALL));
    let last: HashMap<_, _> = may_move.map(|order| (&order.id, &order.lines)).collect();
    let has_moved_since =
        |event: &ChangeEvent| event.change.order().is_some_and(|order| last.get(&order.id).is_some_and(|lines| **lines != order.lines));
    let judgement = book.judge(&new.iter().filter(|event| book.concerns(event) && !has_moved_since(event)).cloned().collect::<Vec<_>>());
    ensure!(judgement.holds(), "{judgement}");
    Ok(())
}

async fn ask(listener: SocketAddr, call: &Call) -> Result<Answer> {
    http::definite(listener, call, READY_WITHIN).await
}
