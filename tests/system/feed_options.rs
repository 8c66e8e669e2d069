//! The options of the change feed, through the client at real nodes.

use anyhow::{Context, Result};
use holdfast_api::{EventQuery, WebhookReport};
use holdfast_client::{ClientConfig, Feed, Holdfast};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::AGREED_WITHIN;
use serde_json::{Value, json};

fn feed(cluster: &Cluster, node: u64, buyer: Option<&str>) -> Result<Feed> {
    let holdfast = Holdfast::new(ClientConfig::with_api([cluster.api(node).to_string()]).and_admin([cluster.admin(node).to_string()]))?;
    Ok(holdfast.events(&EventQuery { from: Some(0), buyer: buyer.map(Into::into) }))
}

async fn send(cluster: &Cluster, call: Call, status: u16) -> Result<Value> {
    http::definite(cluster.admin(1), &call, AGREED_WITHIN).await?.expect(status)
}

async fn create(cluster: &Cluster) -> Result<Value> {
    send(cluster, Call::post("/v1/skus", &json!({ "sku": "tee", "stock": 9 })), 201).await
}

async fn act(cluster: &Cluster, steps: &str) -> Result<()> {
    for step in steps.split(' ') {
        send(cluster, Call::post(format!("/v1/skus/tee/{step}"), &json!({})), 200).await?;
    }
    Ok(())
}

/// Returns the call that cancels the order.
async fn buy(cluster: &Cluster, key: &str, is_import: bool) -> Result<Call> {
    let mut body = json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 1 }], "confirm": true });
    if is_import {
        body["entered"] = json!({ "imported": { "source": "old", "id": key }, "add_units": true });
    }
    let order = send(cluster, Call::post("/v1/orders", &body).header("idempotency-key", key), 201).await?;
    Ok(Call::post(format!("/v1/orders/{}/cancel", order["id"].as_str().context("an id")?), &json!({})))
}

/// One field of each event, until the feed has caught up.
async fn rest(feed: &mut Feed, field: &str) -> Result<Value> {
    let mut values = Vec::new();
    while let Some(event) = feed.next_until_caught_up().await? {
        values.push(serde_json::to_value(event)?[field].take());
    }
    Ok(values.into())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_leaves_out_imports_catches_up_at_any_node_and_goes_on() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    create(&cluster).await?;
    send(&cluster, buy(&cluster, "a", true).await?, 200).await?;
    let mut undecided = feed(&cluster, 2, None)?;
    assert!(undecided.next().await.unwrap_err().to_string().contains("without_imported"));
    assert_eq!(rest(&mut undecided.with_imported(), "imported").await?, json!([true, true, null]));
    let mut feeds = [feed(&cluster, 2, None)?.without_imported(), feed(&cluster, 3, Some("ann"))?.without_imported()];
    for feed in &mut feeds {
        assert_eq!([rest(feed, "type").await?, rest(feed, "type").await?], [json!(["order-cancelled"]), json!([])]);
    }
    for key in ["b", "c", "d"] {
        send(&cluster, buy(&cluster, key, true).await?, 200).await?;
        for feed in &mut feeds {
            assert_eq!(feed.next().await?.name(), "order-cancelled");
        }
    }
    buy(&cluster, "e", false).await?;
    for feed in &mut feeds {
        assert_eq!(rest(feed, "type").await?, json!(["order-confirmed"]));
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_reader_that_asks_gets_or_lacks_the_halts_that_took_effect() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    create(&cluster).await?;
    let (mut sales, later) = (feed(&cluster, 1, None)?.with_sales(), "2099-03-08T10:00:00.000Z");
    act(&cluster, "open pause pause close open resume resume call-off").await?;
    send(&cluster, Call::post("/v1/skus/tee/pause", &json!({})), 409).await?;
    send(&cluster, Call::post("/v1/skus/tee/open", &json!({})), 409).await?;
    send(&cluster, Call::post("/v1/skus/tee/open", &json!({ "only_close": true })), 200).await?;
    send(&cluster, Call::post("/v1/skus/tee/open", &json!({ "end_call_off": true })), 200).await?;
    assert_eq!(rest(&mut sales, "type").await?, json!(["sale-paused", "sale-resumed", "sale-called-off", "sale-reopened"]));
    send(&cluster, Call::post("/v1/skus/tee/postpone", &json!({ "opens_at": later })), 200).await?;
    assert_eq!(rest(&mut sales, "opens_at").await?, json!([later]));
    assert_eq!(rest(&mut feed(&cluster, 1, None)?, "type").await?, json!([]));
    assert_eq!(send(&cluster, Call::get("/v1/events?buyer=ann&sales=true"), 400).await?["pointer"], "query/sales");

    let paused_at = rest(&mut feed(&cluster, 1, None)?.with_sales(), "at").await?[0].to_string();
    let mut report = WebhookReport::new("shop".into(), sales.cluster_id().context("an id")?.into(), "1-0".into(), 600_000);
    for asks in [true, false] {
        (report.sales, report.name) = (asks, format!("shop-{asks}"));
        send(&cluster, Call::post("/v1/monitors/webhook", &serde_json::to_value(&report)?), 200).await?;
        let monitors = send(&cluster, Call::get("/v1/cluster/health"), 200).await?["monitors"].to_string();
        assert_eq!(monitors.matches(&paused_at).count(), 1, "only the first sender is behind: {monitors}");
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_halt_of_a_retired_sku_is_told_from_one_of_its_namesake() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    create(&cluster).await?;
    let cancel = buy(&cluster, "a", false).await?;
    act(&cluster, "pause resume close retire").await?;
    create(&cluster).await?;
    act(&cluster, "pause").await?;
    send(&cluster, cancel, 200).await?;
    assert_eq!(rest(&mut feed(&cluster, 1, None)?.with_sales(), "retired").await?, json!([null, true, true, null, null]));
    cluster.end().await
}
