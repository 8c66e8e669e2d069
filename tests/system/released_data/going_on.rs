//! What a cluster must go on doing with the data of a release: selling, seating, replacing orders and serving pictures.

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::Call;
use holdfast_tests::sale::{Sale, SalePlan};
use serde_json::{Value, json};

use super::{Units, Written, decided, get, read_flat, units_of};

/// Orders after the start.
const MORE: usize = 300;

pub(super) async fn sell_on(cluster: &Cluster, written: &Written) -> Result<()> {
    let report = Sale::begin(cluster.apis_up(), SalePlan::new("plain", MORE).named("more")).finish().await?;
    report.ensure_exactly(MORE, "")?;
    let before = written.skus["plain"];
    let units = units_of(cluster, 1, "plain").await?;
    ensure!(units == Units { held: before.held + MORE as u64, ..before }, "{MORE} units more were ordered of {before:?}: {units:?}");

    Sale::begin(cluster.apis_up(), SalePlan::new("tiny", 10)).finish().await?.ensure_exactly(0, "sold-out")?;
    let buyer = written.orders.values().find(|order| order.lines[0].0 == "limited").context("no order of a limited SKU")?;
    let again = SalePlan::new("limited", 1).buyer(&buyer.buyer);
    Sale::begin(cluster.apis_up(), again).finish().await?.ensure_exactly(0, "buyer-limit")
}

/// The same plan gets the same id. The train's seat that was sold from A to B is for sale only from B on.
pub(super) async fn sell_seats_on(cluster: &Cluster, written: &Written) -> Result<()> {
    let Some((_, plan)) = written.reads.iter().find(|(path, _)| path.starts_with("/v1/plans/")) else { return Ok(()) };
    let added = decided(cluster.admin(1), &Call::post("/v1/plans", &json!({ "rows": plan["rows"] }))).await?;
    ensure!(read_flat::<Value>(&added.body)?["id"] == plan["id"], "the plan had the id {}: {added:?}", plan["id"]);
    let ride = async |from: &str| {
        let order = json!({ "buyer": "rider", "lines": [{ "sku": "g1", "quantity": 1, "seats": ["R0-3"], "from": from }] });
        decided(cluster.api(1), &Call::post("/v1/orders", &order).header("idempotency-key", from)).await
    };
    let refused = ride("A").await?.expect(409)?;
    ensure!(refused["type"] == "urn:holdfast:problem:seat-taken", "{refused}");
    ride("B").await?.expect(201).map(drop)
}

/// The picture of a sale can be read, and has the seats of all its categories.
pub(super) async fn ensure_pictures(cluster: &Cluster, written: &Written) -> Result<()> {
    for (sale, picture) in written.reads.values().filter_map(|sale| Some((sale["skus"].as_array()?, sale["picture"].as_str()?))) {
        let plan = get(cluster.admin(1), &format!("/v1/plans/{picture}")).await?;
        let drawn = plan["rows"].as_array().into_iter().flatten().filter_map(|row| row["seats"].as_array()).flatten().count();
        let sold: u64 = sale.iter().filter_map(|goods| goods["seating"]["seats"].as_u64()).sum();
        ensure!(drawn as u64 == sold, "the sale has {sold} seats, and its picture is {plan}");
    }
    Ok(())
}

/// A replaced order cannot be replaced again. Its successor can, although its buyer is at the limit or its seat is taken.
pub(super) async fn replace_on(cluster: &Cluster, written: &Written) -> Result<()> {
    for successor in written.reads.values().filter(|order| order["replaces"].is_string()) {
        let units: u64 = successor["lines"].as_array().into_iter().flatten().filter_map(|line| line["quantity"].as_u64()).sum();
        let replace = async |old: &Value| {
            let order =
                json!({ "buyer": successor["buyer"], "lines": successor["lines"], "confirm": true, "replaces": old, "if_units": units });
            let call = Call::post("/v1/orders", &order).header("idempotency-key", old.as_str().context("an order without an id")?);
            decided(cluster.api(1), &call).await
        };
        let refused = replace(&successor["replaces"]).await?.expect(409)?;
        ensure!(refused["type"] == "urn:holdfast:problem:order-replaced", "{refused}");
        let third = replace(&successor["id"]).await?.expect(201)?;
        ensure!(third["replaces"] == successor["id"] && third["lines"] == successor["lines"], "{successor} became {third}");
    }
    Ok(())
}
