//! A cluster that is restored to before a mistake catches up, while its webhook sender keeps running.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Mutex;

use anyhow::{Context, Result, ensure};
use holdfast_tests::http::{self, Answer, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::process::Process;
use holdfast_tests::turn::Turn;
use holdfast_tests::wait;
use serde_json::{Value, json};

use crate::replaced_nodes::{Shop, receiver};

impl Shop {
    async fn json(&self, line: &str) -> Result<Value> {
        self.enter(1, &format!("{line} --json")).await?.json().with_context(|| line.to_owned())
    }

    /// A call of the shop. Its idempotency key is the same for each repetition.
    async fn post(&self, path: &str, key: &str, body: Value) -> Result<Answer> {
        let call = Call::post(path, &body).key(&self.keys.shop);
        let call = if key.is_empty() { call } else { call.header("idempotency-key", key) };
        http::definite(self.cluster.api(1), &call, READY_WITHIN).await
    }

    async fn hold(&self, buyer: &str, sku: &str, quantity: u32) -> Result<String> {
        let order = self.post("/v1/orders", buyer, json!({ "buyer": buyer, "lines": [{ "sku": sku, "quantity": quantity }] })).await?;
        order.expect(201)?["id"].as_str().map(str::to_owned).context("no id")
    }

    async fn pay(&self, order: &str, payment: &str, units: u32) -> Result<Answer> {
        self.post(&format!("/v1/orders/{order}/confirm"), "", json!({ "payment": payment, "if_units": units })).await
    }

    async fn paid(&self, buyer: &str, sku: &str, quantity: u32) -> Result<String> {
        let order = self.hold(buyer, sku, quantity).await?;
        self.pay(&order, &format!("pay-{buyer}"), quantity).await?.expect(200)?;
        Ok(order)
    }

    /// What a shop knows of these orders, and the ids of all refund records.
    async fn books(&self, orders: &[&str]) -> Result<(Vec<Value>, BTreeSet<String>)> {
        let mut shown = Vec::new();
        for id in orders {
            let order = self.json(&format!("order show {id}")).await?;
            shown.push(json!(["id", "buyer", "status", "lines", "payment"].map(|field| order[field].clone())));
        }
        let call = Call::get("/v1/refunds").key(&self.keys.operator);
        let page = http::definite(self.cluster.admin(1), &call, READY_WITHIN).await?.expect(200)?;
        let records = page["refunds"].as_array().context("no records")?.iter();
        Ok((shown, records.map(|record| json!([record["id"], record["order"], record["check"]]).to_string()).collect()))
    }

    /// The log index of the newest act with these words.
    async fn index_of(&self, words: &str) -> Result<u64> {
        let log = self.json("audit log").await?;
        let mut acts = log["acts"].as_array().context("no acts")?.iter();
        acts.find(|act| act["act"].as_str().is_some_and(|text| text.contains(words)))
            .and_then(|act| act["index"].as_u64())
            .context("no act")
    }

    async fn lose_all_and_restore(&mut self, what: &str) -> Result<()> {
        self.cluster.kill_all().await?;
        self.cluster.ids().into_iter().try_for_each(|id| fs::remove_dir_all(self.cluster.data(id)))?;
        self.json(&format!("restore {what} --out .")).await?;
        self.cluster.start_all().await
    }

    /// Starts the sender and the backup, and waits for a base.
    async fn watched(turn: &Turn) -> Result<(Self, [Process; 2], std::sync::Arc<Mutex<String>>)> {
        let (shop, (hooks, received)) = (Self::open(turn).await?, receiver().await?);
        fs::write(shop.cluster.dir().join("secret"), "QUJD".repeat(8))?;
        let programs = shop.start_both(hooks).await?;
        shop.sell(1, "first-buyer", &received).await?;
        Ok((shop, programs, received))
    }
}

/// The ids of the webhooks of this type and this order.
fn ids_of(received: &Mutex<String>, kind: &str, order: &str) -> Vec<String> {
    let all = received.lock().map_or_default(|all| all.clone());
    let requests = all.split("POST /").filter(|request| request.contains(&format!("\"type\":\"{kind}\"")) && request.contains(order));
    requests.filter_map(|request| Some(request.split_once("webhook-id: ")?.1.lines().next()?.to_owned())).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn all_that_followed_a_wrong_adjustment_comes_back_once_under_its_old_ids() -> Result<()> {
    let turn = Turn::share().await?;
    let (mut shop, [_sender, backup], received) = Shop::watched(&turn).await?;
    let ann = shop.hold("ann", "tee", 3).await?;
    shop.done(1, "sku adjust tee --delta=-900 --reason slip").await?;
    let mistake = shop.index_of("slip").await?;

    fs::write(shop.cluster.dir().join("hall.csv"), "row,seats\nA,1..4\n")?;
    let plan = shop.json("plan add hall.csv").await?["id"].as_str().context("no id")?.to_owned();
    shop.done(1, &format!("sku create hall --plan {plan}")).await?;
    let one = |sku| json!({ "lines": [{ "sku": sku, "quantity": 1 }] });
    shop.post(&format!("/v1/orders/{ann}/release"), "less", one("tee")).await?.expect(200)?;
    shop.pay(&ann, "pay-ann", 2).await?.expect(200)?;
    let (bob, cy) = (shop.paid("bob", "tee", 2).await?, shop.paid("cy", "hall", 2).await?);
    shop.post(&format!("/v1/orders/{bob}/cancel"), "back", one("tee")).await?.expect(200)?;
    ensure!(shop.pay(&bob, "second-of-bob", 2).await?.status == 409);
    shop.post(&format!("/v1/orders/{cy}/cancel"), "", json!({})).await?.expect(200)?;
    let (di, eve) = (shop.paid("di", "hall", 4).await?, shop.hold("eve", "tee", 1).await?);
    shop.sell(1, "last-buyer", &received).await?;
    backup.kill().await?;
    let orders = [&ann, &bob, &cy, &di, &eve].map(String::as_str);
    let before = shop.books(&orders).await?;
    ensure!(before.1.len() == 3, "{before:?}");

    shop.lose_all_and_restore(&format!("kept --before {mistake}")).await?;
    let notice = Call::post(format!("/v1/orders/{bob}/confirm"), &json!({ "payment": "pay-bob" })).key(&shop.keys.shop);
    let waits =
        async || http::call(shop.cluster.api(1), &notice).await.ok().filter(|answer| answer.problem().as_deref() == Some("catching-up"));
    ensure!(wait::until("a refusal that names the catch-up", READY_WITHIN, waits).await?.status == 503);
    ensure!(shop.enter(1, "catch-up end").await?.stderr.contains("catch-up run"));
    let shown = shop.done(1, "catch-up run kept").await?;
    ensure!(shown.contains("LEAVE OUT") && shop.enter(1, &format!("order show {bob}")).await?.code == Some(1), "{shown}");
    shop.done(1, "catch-up run kept --apply").await?;

    shop.done(1, "backup --out midway").await?;
    shop.lose_all_and_restore("midway").await?;
    let again = shop.json("catch-up run kept --apply").await?;
    ensure!(again["done"] == 0 && again["failed"] == json!([]), "{again}");
    shop.done(1, "catch-up end").await?;
    let after = shop.books(&orders).await?;
    ensure!(after == before, "{before:?} became {after:?}");
    ensure!(shop.json("sku show tee").await?["stock"] == 1_000);
    shop.pay(&bob, "pay-bob", 2).await?.expect(200)?;
    shop.pay(&eve, "pay-eve", 1).await?.expect(200)?;

    let has_all = async || {
        let [confirmed, reduced] = [ids_of(&received, "order-confirmed", &eve), ids_of(&received, "order-reduced", &bob)];
        (!confirmed.is_empty() && reduced.len() > 1).then_some(reduced)
    };
    let reduced = wait::until("the webhooks of the restored cluster", READY_WITHIN, has_all).await?;
    for ids in [reduced, ids_of(&received, "order-confirmed", &bob)] {
        ensure!(ids.len() > 1 && ids.iter().all(|id| *id == ids[0]), "a repeated event has a new id: {ids:?}");
    }
    shop.cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_wrong_call_off_only_the_buyers_whom_the_shop_has_refunded_lose_their_goods() -> Result<()> {
    let turn = Turn::share().await?;
    let (mut shop, [_sender, backup], received) = Shop::watched(&turn).await?;
    shop.done(1, "sku create gig --stock 3").await?;
    let (ann, bob) = (shop.paid("ann", "gig", 1).await?, shop.paid("bob", "gig", 1).await?);
    shop.done(1, "sku call-off gig --apply").await?;
    let mistake = shop.index_of("sku call-off").await?;
    shop.sell(1, "last-buyer", &received).await?;
    backup.kill().await?;
    let (cy, di) = (shop.paid("cy", "tee", 2).await?, shop.paid("di", "tee", 1).await?);

    shop.lose_all_and_restore(&format!("kept --before {mistake}")).await?;
    ensure!(shop.enter(1, "catch-up run kept --apply").await?.stderr.contains("Add --payments"));
    let rows = format!("type,order,payment,buyer,sku,quantity\nrefund,{ann},pay-ann,,,\npayment,{cy},pay-cy,cy,tee,2\n");
    fs::write(shop.cluster.dir().join("shop.csv"), rows)?;
    for _ in 0..2 {
        shop.done(1, "catch-up run kept --payments shop.csv --apply").await?;
    }
    shop.done(1, "catch-up end").await?;

    let (orders, _) = shop.books(&[&ann, &bob, &cy]).await?;
    ensure!(orders.iter().map(|order| &order[2]).eq(["cancelled", "confirmed", "confirmed"]), "{orders:?}");
    ensure!(shop.pay(&cy, "pay-cy", 2).await?.expect(200)?["id"] == cy);
    let unknown = shop.pay(&di, "pay-di", 1).await?.expect(404)?;
    ensure!(unknown["refund"]["check"].is_string() && unknown.get("refund_required").is_none(), "{unknown}");
    shop.hold("eve", "gig", 2).await?;
    shop.cluster.end().await
}
