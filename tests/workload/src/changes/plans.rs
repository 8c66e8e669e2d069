//! A plan is removed after its SKU was retired. Its order loses the names of its seats, can still be cancelled in part, and has the other
//! name again when the plan is back. Every second plan stays removed, so that snapshots and backups have such plans. The plan has a label, and is
//! the picture of its SKU too.

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{AvailabilityInfo, OrderInfo, Plan, PlanRow, PlanSummary, paths};
use holdfast_client::oracle::Step;
use serde_json::json;

use crate::buyer::change;
use crate::past::{SEASON, retire};
use crate::ware::{ASIDE, close};
use crate::{Actor, Request};

pub(super) async fn come_and_go(actor: &Actor) -> Result<()> {
    let mut number = 0;
    while actor.turn(if number == 0 { 0..10 } else { 30..150 }).await {
        let sku = format!("{SEASON}{ASIDE}stage-{number}");
        remove_and_add(actor, &sku, number).await.context(sku)?;
        number += 1;
    }
    Ok(())
}

/// Ends early after a call with a lost attempt: that may still arrive, and undo a later step.
async fn remove_and_add(actor: &Actor, sku: &str, number: u32) -> Result<()> {
    let row = PlanRow::new(format!("Stage {number}"), vec!["1".into(), "2".into()]);
    let add = Request::post(paths::PLANS, &json!({ "rows": [row], "labels": [{ "kind": "stage", "at": [0, number] }] })).admin();
    let added = actor.insist(&add).await?;
    let plan = added.expect::<PlanSummary>(200)?.id;
    let created = actor.insist(&Request::post("/v1/skus", &json!({ "sku": sku, "plan": plan, "picture": plan })).admin()).await?;
    if !added.is_first || !created.is_first {
        return Ok(());
    }
    ensure!(created.is_ok(), "it is not created: {created:?}");
    let offer: AvailabilityInfo = actor.get(&Request::get(paths::fill(paths::AVAILABILITY, sku))).await?;
    let picture: Plan = actor.get(&Request::get(paths::fill(paths::PLAN, &offer.picture.context("it has no picture")?))).await?;
    ensure!(picture.id == plan && picture.labels.len() == 1, "its picture is {picture:?}");
    let body = json!({ "buyer": sku, "lines": [{ "sku": sku, "quantity": 2 }], "confirm": true });
    let Some(sold) = actor.repeat(&actor.with_new_key(Request::post("/v1/orders", &body), sku), false).await? else { return Ok(()) };
    let order: OrderInfo = sold.expect(201)?;

    let remove = async |query: &str| actor.insist(&Request::new("DELETE", paths::fill(paths::PLAN, &plan) + query).admin()).await;
    let live = remove("").await?;
    ensure!(live.is("plan-in-use"), "the plan of a live SKU is not kept: {live:?}");
    actor.must(&close(sku)).await?;
    retire(actor, sku).await?;
    let named = remove("").await?;
    ensure!(named.is("plan-in-use"), "a plan with the names of sold seats is not kept: {named:?}");
    let removed = remove("?forget_names=true").await?;
    ensure!(removed.is_ok() || !removed.is_first && removed.is("unknown-plan"), "the plan is not removed: {removed:?}");
    shows(actor, &order, 2, &[]).await?;
    actor.count("a plan removed");

    let part = change(&order.id, Step::Cancel, &json!({ "lines": [{ "sku": sku, "quantity": 1 }], "any_age": true }));
    let Some(cancelled) = actor.repeat(&actor.with_new_key(part, &order.id), false).await? else { return Ok(()) };
    ensure!(cancelled.is_ok(), "I12: a seat of a removed plan is not cancelled: {cancelled:?}");
    if removed.is_first && number.is_multiple_of(2) {
        actor.pause(0..20).await;
        ensure!(actor.get::<PlanSummary>(&add).await?.id == plan, "the plan comes back with another id");
        shows(actor, &order, 1, &order.lines[0].seats[..1]).await?;
        actor.count("a plan added again");
    }
    Ok(())
}

/// Waits until a node shows the order with these units and names.
async fn shows(actor: &Actor, order: &OrderInfo, units: u32, seats: &[String]) -> Result<()> {
    let is_shown = async || {
        let now: OrderInfo = actor.get(&Request::get(format!("/v1/orders/{}", order.id))).await?;
        ensure!(now.lines[0].quantity == units && now.lines[0].seats == seats, "I33: {units} units with {seats:?} are left of {now:?}");
        Ok(())
    };
    actor.eventually(is_shown).await
}
