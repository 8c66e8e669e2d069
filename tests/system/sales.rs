//! Sales on three nodes: one limit and one capacity over many SKUs, presales, one line, and what a restore keeps of them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{self, Said};
use holdfast_tests::http::{self, Answer, Call};
use holdfast_tests::keys::{self, Keys};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{program, wait};
use serde_json::{Value, json};

const SIZES: [&str; 4] = ["s", "m", "l", "xl"];
const AT_ONCE: usize = 60;

/// An operator at node 1 of a cluster.
pub(crate) struct Operator<'a>(pub(crate) &'a Cluster, pub(crate) &'a str);

impl Operator<'_> {
    pub(crate) async fn enter(&self, line: &str) -> Result<Said> {
        command_line::enter(self.0, 1, self.1, line).await
    }

    pub(crate) async fn run(&self, line: &str) -> Result<Value> {
        self.enter(&format!("{line} --json")).await?.json().with_context(|| line.to_owned())
    }

    pub(crate) async fn run_all(&self, lines: &[&str]) -> Result<()> {
        for line in lines {
            self.run(line).await?;
        }
        Ok(())
    }

    pub(crate) async fn is_refused(&self, line: &str, reason: &str) -> Result<()> {
        let said = self.enter(line).await?;
        ensure!(said.code != Some(0) && said.stderr.contains(reason), "{line}: not {reason:?}, but {said:?}");
        Ok(())
    }

    /// All SKUs, without the log index of the answer.
    async fn skus(&self) -> Result<Vec<Value>> {
        let mut skus: Vec<Value> = serde_json::from_value(self.run("sku list").await?)?;
        for sku in &mut skus {
            (sku["index"], sku["mode"]) = (Value::Null, Value::Null);
        }
        Ok(skus)
    }

    /// Compares the running nodes, and returns the sold units by SKU.
    async fn verify(&self) -> Result<Value> {
        let admins: Vec<String> = self.0.ids().iter().map(|id| format!("http://{}", self.0.admin(*id))).collect();
        sold(&self.run(&format!("verify --from {}", admins.join(","))).await?)
    }
}

fn sold(report: &Value) -> Result<Value> {
    let skus = report["skus"].as_array().context("no SKUs")?;
    Ok(skus.iter().map(|sku| (sku["sku"].as_str().unwrap_or_default(), sku["confirmed"].clone())).collect())
}

/// Repeats a call until its answer is definite.
async fn ask(cluster: &Cluster, node: u64, call: &Call) -> Result<Answer> {
    let is_definite = |answer: &Answer| answer.status < 500 && answer.problem().as_deref() != Some("key-in-progress");
    wait::until("a definite answer", READY_WITHIN, async || http::call(cluster.api(node), call).await.ok().filter(is_definite)).await
}

/// Each buyer orders every size at once, spread over all nodes. Returns the buyers of the orders, and counts the refusals by type and SKU.
async fn rush(cluster: &Cluster, group: &str, buyers: usize) -> Result<(Vec<String>, BTreeMap<String, usize>)> {
    let order = async |number: usize| {
        let size = SIZES[number % SIZES.len()];
        ask(cluster, number as u64 % 3 + 1, &Wanted::one(&format!("{group}-{}", number / SIZES.len()), size, size).call()).await
    };
    let answers: Vec<Answer> = stream::iter(0..buyers * SIZES.len()).map(order).buffer_unordered(AT_ONCE).try_collect().await?;
    let (mut winners, mut refusals) = (Vec::new(), BTreeMap::new());
    for answer in answers {
        let body = answer.json()?;
        match answer.problem() {
            None => winners.push(body["buyer"].to_string()),
            Some(problem) => *refusals.entry(format!("{problem} {}", body["sku"].as_str().unwrap_or_default())).or_default() += 1,
        }
    }
    Ok((winners, refusals))
}

/// The batches of orders that all nodes have proposed. The log index says less: the leader also logs entries of its own.
async fn batches(cluster: &Cluster) -> Result<u64> {
    let mut batches = 0;
    for id in cluster.ids() {
        let metrics = http::call(cluster.admin(id), &Call::get("/metrics")).await?;
        batches += metrics.sample::<u64>("holdfast_batch_requests_count").context("no count of batches")?;
    }
    Ok(batches)
}

#[tokio::test(flavor = "multi_thread")]
async fn limit_and_capacity_are_exact_at_all_nodes_and_after_a_restore_and_a_sell_out_writes_nothing() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let shop = Operator(&cluster, "");
    shop.run("sale create drop --per-buyer-limit 1").await?;
    fs::write(cluster.dir().join("sizes.csv"), "sku,stock\ns,100\nm,100\nl,100\nxl,100\n")?;
    shop.run_all(&["sku import sizes.csv --sale drop --hold-ttl-ms 0 --apply", "sale set drop --stock 90"]).await?;
    let (early, refusals) = rush(&cluster, "early", 50).await?;
    ensure!(early.len() == 50 && early.iter().collect::<BTreeSet<_>>().len() == 50, "{early:?}");
    ensure!(refusals == [("buyer-limit drop".to_owned(), 150)].into(), "{refusals:?}");
    let before = shop.verify().await?;

    shop.run("backup --out saved").await?;
    cluster.kill_all().await?;
    for id in cluster.ids() {
        fs::remove_dir_all(cluster.data(id))?;
    }
    Operator(&cluster, "").run("restore saved --out .").await?;
    cluster.start_all().await?;
    let shop = Operator(&cluster, "");
    shop.run("catch-up end").await?;
    ensure!(shop.verify().await? == before && before["drop"] == 50, "{before}");
    shop.is_refused("buy m --buyer early-7", "buyer-limit").await?;
    let (late, _) = rush(&cluster, "late", 100).await?;
    ensure!(late.len() == 40 && late.iter().collect::<BTreeSet<_>>().len() == 40, "{late:?}");

    for id in cluster.ids() {
        let left = ask(&cluster, id, &Call::get("/v1/skus/drop/availability?consistency=linearizable")).await?.expect(200)?;
        let sizes = left["skus"].as_array().context("no SKUs")?;
        ensure!(left["final"] == true && sizes.len() == 4 && sizes.iter().all(|size| size["sold_out"] == true), "node {id}: {left}");
    }
    let proposed = batches(&cluster).await?;
    let (_, refusals) = rush(&cluster, "last", 100).await?;
    ensure!(refusals == [("sold-out drop".to_owned(), 400)].into(), "{refusals:?}");
    ensure!(proposed > 0 && batches(&cluster).await? == proposed, "refusals of a sold-out sale went into the log");

    let after = shop.verify().await?;
    ensure!(after["drop"] == 90 && SIZES.iter().filter_map(|size| after[size].as_u64()).sum::<u64>() == 90, "{after}");
    cluster.stop_all().await?;
    ensure!(sold(&Operator(&cluster, "").run("verify --data node-2").await?)? == after);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_keys_and_entitled_tokens_order_in_a_presale_and_only_within_its_bounds() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().set("access", "secret_file", keys::SECRET_FILE))?;
    fs::write(cluster.dir().join(keys::SECRET_FILE), "5".repeat(64))?;
    cluster.start_all().await?;
    let keys = Keys::require(program!(), cluster.dir(), cluster.admin(1)).await?;
    let (boss, shop) = (Operator(&cluster, &keys.operator), Operator(&cluster, &keys.shop));
    boss.run_all(&[
        "sale create tour --stock 5000 --per-buyer-limit 4 --opens-at 2090-11-20T12:00:00Z",
        "sale create floor --sale tour --stock 3000",
        "sku create adult --sale floor",
        "sku create child --stock 500",
        "sale add floor child",
        "presale set tour fans --opens-at 2090-11-18T12:00:00Z --up-to 4 --per-buyer-limit 2",
    ])
    .await?;
    shop.is_refused("buy adult --buyer ann --presale fans", "not-open").await?;
    let changed = boss.run("presale set tour fans --opens-at 2020-01-01T00:00:00Z").await?;
    ensure!(changed["presales"][0]["up_to"] == 4, "a setting that was left out has changed: {changed}");
    shop.run("buy adult:1 child:1 --buyer ann --presale fans").await?;

    let order = async |node: u64, buyer: &str, claim: Option<&str>, in_body: Option<&str>| {
        let token = claim
            .map_or_else(|| keys::token(&keys.shop, buyer), |presale| keys::entitling_token(&keys.shop, buyer, "tour", presale))
            .context("no key")?;
        let mut body = json!({ "buyer": buyer, "lines": [{ "sku": "adult", "quantity": 1 }] });
        if let Some(presale) = in_body {
            body["presale"] = presale.into();
        }
        // A node refuses by its own state, which may lack the last change at node 1 until a linearizable read.
        ask(&cluster, node, &Call::get("/v1/skus/tour/availability?consistency=linearizable").key(&keys.shop)).await?.expect(200)?;
        let call = Call::post("/v1/orders", &body).header("idempotency-key", format!("at-{node}")).key(&token);
        anyhow::Ok(ask(&cluster, node, &call).await?.problem())
    };
    for node in cluster.ids() {
        for (buyer, claim, in_body, refusal) in [
            ("bob", None, None, "not-open"),
            ("bob", Some("members"), None, "not-open"),
            ("bob", None, Some("fans"), "forbidden"),
            ("ann", Some("fans"), None, "buyer-limit"),
        ] {
            let heard = order(node, buyer, claim, in_body).await?;
            ensure!(heard.as_deref() == Some(refusal), "node {node}, {buyer} with {claim:?} and {in_body:?}: {heard:?}");
        }
    }
    boss.run("sku close tour").await?;
    shop.is_refused("buy adult --buyer cy --presale fans", "refused, ").await?;
    boss.run("sku open tour").await?;
    for (node, buyer, refusal) in [(2, "cy", None), (3, "di", None), (1, "ed", Some("presale-full"))] {
        let heard = order(node, buyer, Some("fans"), None).await?;
        ensure!(heard.as_deref() == refusal, "{buyer}: {heard:?}");
    }
    boss.run_all(&["presale remove tour fans", "sale set tour --opens-at none", "buy adult:2 --buyer ann"]).await?;
    ensure!(boss.run("sale show tour").await?["held"] == 6);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_requests_change_nothing_and_the_orders_of_a_sale_are_exported_and_cancelled_once() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&[
        "sale create tour --stock 9",
        "sale create floor --sale tour",
        "sku create adult --sale floor",
        "sku create child --sale floor --late-confirm",
        "sku create spare --sale tour",
        "sku create mug --stock 5",
        "sku create cap --stock 5",
        "buy adult child:2 mug --buyer ann --confirm",
        "buy child --buyer bob",
        "buy mug --buyer cy --confirm",
    ])
    .await?;
    let before = shop.skus().await?;
    for (line, reason) in [
        ("buy tour --buyer ann", "not-goods"),
        ("sale create row --sale floor", "sale-rule"),
        ("sku create lid --sale mug", "sale-rule"),
        ("sku create lid --sale nowhere", "unknown-sku"),
        ("sku set tour --hold-ttl-ms 5", "malformed"),
        ("sku set mug --stock none", "needs a stock"),
        ("sku remove floor", "sku-in-use"),
        ("sale add floor tour", "never moves"),
        ("sale add tour cap mug", "cannot move"),
        ("sale take-out tour adult", "cannot move"),
        ("sale take-out tour spare", "--stock UNITS"),
        ("sale take-out floor spare", "is not in floor"),
        ("sale set tour --stock 3", "must include them"),
        ("sale show mug", "not a sale"),
        ("presale set tour fans", "needs --opens-at"),
        ("presale set tour fans --opens-at 2020-01-01T00:00:00Z --any-name", "sale-rule"),
        ("presale remove tour fans", "has no presale"),
        ("line set floor", "refused, "),
    ] {
        shop.is_refused(line, reason).await?;
    }
    ensure!(shop.skus().await? == before, "a refused request has changed a SKU");

    let exported = shop.enter("order export --sale tour --json").await?.stdout;
    let orders = exported.lines().map(serde_json::from_str).collect::<Result<Vec<Value>, _>>()?;
    ensure!(orders.iter().map(|order| &order["buyer"]).eq(["bob", "ann"].map(Value::from).iter()), "{exported}");
    shop.run("order cancel --sale tour --apply").await?;
    let (tour, child, mug) = (shop.run("sale show tour").await?, shop.run("sku show child").await?, shop.run("sku show mug").await?);
    ensure!(tour["state"] == "closed" && tour["held"] == 0 && tour["confirmed"] == 0, "{tour}");
    ensure!(child["halt"]["kind"] == "called_off" && mug["confirmed"] == 2, "{child} {mug}");
    shop.run_all(&["sku set adult --stock 3", "sku close adult", "sale take-out tour adult"]).await?;
    shop.run_all(&["sku open adult", "buy adult --buyer ann", "sku audit"]).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_place_gets_its_best_choice_that_is_left_and_a_loser_learns_that() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sale create drop --opens-at 2090-01-01T00:00:00Z", "sku create mug --stock 1"]).await?;
    for size in SIZES {
        shop.run(&format!("sku create {size} --sale drop --stock 1")).await?;
    }
    ensure!(shop.enter("line set drop").await?.stderr.contains("--per-buyer-limit"), "no warning about the missing limit");
    shop.is_refused("line join drop --buyer ann --choice mug", "not-a-choice").await?;
    shop.is_refused("line join drop --buyer ann", "--choice").await?;
    for (buyer, choices) in [("ann", "m --choice l"), ("bob", "m --choice l"), ("cy", "l --choice m")] {
        shop.run(&format!("line join drop --buyer {buyer} --confirm --choice {choices}")).await?;
    }
    shop.run("sale set drop --opens-at none").await?;
    ensure!(shop.run("line join drop --buyer cy --confirm --choice l --choice m --wait").await?["final"] == true);
    shop.is_refused("buy s --buyer di", "in-line").await?;
    ensure!(shop.run("line join drop --buyer di --choice s --wait").await?["goods"] == "s");
    let sheet = shop.enter("line export drop").await?.stdout;
    let ends = [r#""won","m, l","m","""#, r#""won","m, l","l","""#, r#""lost","l, m","","""#, r#""won","s","s","""#];
    ensure!(
        sheet.lines().count() == 5 && sheet.lines().skip(1).zip(ends).all(|(row, end)| row.contains(&format!(r#"{end},"","20"#))),
        "{sheet}"
    );
    cluster.end().await
}
