//! Capacities on real nodes: warning and alarm, each way out typed as its refusal prints it, and raised room after a join and a restore.

use std::fs;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::keys::{self, SECRET_FILE};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, operator, program, wait};
use hyper::Method;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::sales::Operator;

/// `line` is refused for `capacity`. It succeeds after the first command in that refusal, with `words` for the placeholders.
async fn gets_past(shop: &Operator<'_>, line: &str, capacity: &str, words: &[(&str, &str)]) -> Result<()> {
    let said = shop.enter(&format!("{line} --json")).await?;
    ensure!(said.code != Some(0) && said.stderr.contains(&format!(r#""rule":"{capacity}""#)), "{line}: not {capacity}, but {said:?}");
    let way_out = said.stderr.split("`holdfast ").nth(1).and_then(|rest| rest.split('`').next()).context("no command")?;
    shop.run(&words.iter().fold(way_out.to_owned(), |way_out, (placeholder, word)| way_out.replace(placeholder, word))).await?;
    shop.run(line).await.map(drop)
}

async fn patch(cluster: &Cluster, path: &str, body: &Value) -> Result<()> {
    http::call(cluster.admin(1), &Call::new(Method::PATCH, path).json(body)).await?.expect(200).map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_warns_then_raises_an_alarm_and_keeps_its_raised_room_after_a_join_and_a_restore() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().set("orders", "max_orders", 5).set("orders", "max_orders_per_buyer", 4))?;
    fs::write(cluster.dir().join("coach.csv"), "row,seats\n1..5,1-4\n")?;
    cluster.start_all().await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&[
        "sku create tee --stock 99",
        "buy tee --buyer ann",
        "buy tee --buyer ann",
        "buy tee --buyer ann",
        "buy tee --buyer ann",
    ])
    .await?;
    let status =
        wait::until("no alarm", READY_WITHIN, async || shop.enter("status --check").await.ok().filter(|said| said.code == Some(0))).await?;
    ensure!(status.stdout.contains("WARNING the capacity `orders` is 80 % full"), "{status:?}");
    ensure!(shop.enter("doctor --orders 1").await?.stdout.contains("FAULT cap: the capacity `orders` is 80 % full"));
    gets_past(&shop, "buy tee --buyer ann", "buyer-orders", &[("NUMBER", "5")]).await?;
    let status = shop.enter("status --check").await?;
    ensure!(status.code == Some(1) && status.stdout.contains("ALARM the capacity `orders` is full") && !status.stdout.contains("WARNING"));
    gets_past(&shop, "buy tee --buyer bob", "orders", &[("NUMBER", "100")]).await?;

    shop.run("settings set max_skus=1 max_plans_bytes=1 max_maps_bytes=1").await?;
    gets_past(&shop, "sku create cap --stock 0", "skus", &[("NUMBER", "100")]).await?;
    gets_past(&shop, "plan add coach.csv", "plans", &[("NUMBER", "1GiB")]).await?;
    let plan = shop.run("plan add coach.csv").await?["id"].as_str().context("no id")?.to_owned();
    let train = |name: &str| format!("sku create {name} --plan {plan} --stops A,B,C");
    gets_past(&shop, &train("g1"), "maps", &[("NUMBER", "2GiB")]).await?;
    shop.run_all(&["line set cap --max-places 1", "line join cap --buyer ann"]).await?;
    gets_past(&shop, "line join cap --buyer bob", "max-places", &[("SKU", "cap"), ("NUMBER", "2")]).await?;
    shop.run_all(&[&train("g2"), &train("g3"), &train("g4"), "sku close g3 g4", "backup --out saved"]).await?;

    let newcomer = cluster.add()?;
    cluster.join(newcomer, &[])?;
    cluster.ready(newcomer).await?;
    checks::replicas_agree(&[cluster.admin(1), cluster.admin(newcomer)]).await?;
    ensure!(http::call(cluster.admin(newcomer), &Call::get("/v1/cluster/settings")).await?.expect(200)?["max_maps_bytes"] == 2_u64 << 30);
    let backup = fs::read(cluster.dir().join("saved"))?;
    cluster.end().await?;

    let mut cluster = Cluster::prepare(&turn, crate::options())?;
    fs::write(cluster.dir().join("saved"), backup)?;
    Operator(&cluster, "").run("restore saved --open --out .").await?;
    cluster.start_all().await?;
    let shop = Operator(&cluster, "");
    let settings = shop.run("settings show").await?;
    ensure!(settings["max_plans_bytes"] == 1 << 30 && settings["max_maps_bytes"] == 2_u64 << 30, "{settings}");
    shop.run("buy g1 --buyer cy").await?;
    shop.is_refused("buy g3 --buyer cy", "closed").await?;
    shop.is_refused("sku open g3 g0 g4", "Done: 2 of 3 SKUs").await?;
    shop.run_all(&["buy g3 --buyer cy", "buy g4 --buyer cy"]).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn each_way_out_of_a_full_policy_works() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().nodes(1).set("access", "secret_file", SECRET_FILE))?;
    fs::write(cluster.dir().join(SECRET_FILE), "a".repeat(64))?;
    cluster.start_all().await?;
    let root = keys::root(program!(), cluster.dir()).await?;
    let shop = Operator(&cluster, &root);
    let name = |number: usize, length: usize| format!("{number:0>length$}");
    let names = |count: usize, length: usize| (0..count).map(|number| name(number, length)).collect::<Vec<_>>();

    patch(&cluster, "/v1/access", &json!({ "refuse_buyers": names(500, 3) })).await?;
    gets_past(&shop, "access refuse 500", "refused-buyers", &[("BUYER", "000")]).await?;
    patch(&cluster, "/v1/access", &json!({ "accept_buyers": names(501, 3), "refuse_buyers": names(125, 255) })).await?;
    gets_past(&shop, &format!("access refuse {}", name(125, 255)), "refused-ids", &[("BUYER", &name(0, 255))]).await?;

    // The response to a new key waits two seconds, so the next one begins as soon as the last is listed.
    let mut creating = JoinSet::new();
    for holder in names(128, 32) {
        let (admin, root, name) = (cluster.admin(1), root.clone(), holder.clone());
        creating.spawn(async move { keys::create(admin, &root, &name, "shop").await });
        let listed = async || http::call(admin, &Call::get("/v1/access")).await.ok()?.json().ok();
        wait::until("the key", READY_WITHIN, async || listed().await.filter(|access| access["keys"].to_string().contains(&holder))).await?;
    }
    creating.join_all().await.into_iter().try_for_each(|key| key.map(drop))?;
    gets_past(&shop, &format!("key create {} --role shop", name(128, 32)), "keys", &[("NAME", &name(0, 32))]).await?;

    for sku in names(101, 3).into_iter().chain(names(100, 128)) {
        operator::create_sku(cluster.admin(1), &sku, 1).await?;
    }
    let standings = |names: Vec<String>, least: u32| json!({ "standing": names.into_iter().map(|sku| (sku, least)).collect::<Value>() });
    patch(&cluster, "/v1/limits", &standings(names(100, 3), 1)).await?;
    gets_past(&shop, "limit standing 100 1", "standings", &[("SKU", "000")]).await?;
    patch(&cluster, "/v1/limits", &standings(names(101, 3).split_off(1), 0)).await?;

    let mut left = names(100, 128).into_iter();
    let refused = loop {
        let sku = left.next().context("the policy has room for all")?;
        if patch(&cluster, "/v1/limits", &standings(vec![sku.clone()], 1)).await.is_err() {
            break sku;
        }
    };
    let warnings = shop.run("status").await?["warnings"].to_string();
    ensure!(["`keys` is full", "`refused-ids` is 99 %", "`policy` is 99 %"].iter().all(|text| warnings.contains(text)), "{warnings}");
    gets_past(&shop, &format!("limit standing {refused} 1"), "policy", &[("BUYER", &name(1, 255))]).await?;
    cluster.end().await
}
