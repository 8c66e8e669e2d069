//! `verify --from` on running nodes: idle, in a sale, and with one node whose answers are falsified.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{self, Said, holdfast};
use holdfast_tests::http::{self, Call};
use holdfast_tests::liar::Liar;
use holdfast_tests::operator::{self, Audit};
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, ports, program};
use serde_json::{Value, json};

const EXIT_FAILED: i32 = 1;
const AUDIT: &str = "/v1/skus/sneaker/audit";
/// Moves a log index to one that no other node reports.
const FAR: u64 = 1_000_000;
/// Answers that a lagging node gives for another index: those of two rounds of questions.
const LAGGING_ANSWERS: u32 = 7;

type Lie = fn(&str, &mut Value);

#[tokio::test(flavor = "multi_thread")]
async fn nodes_at_rest_are_found_sound_with_the_facts_an_auditor_wants() -> Result<()> {
    let turn = Turn::share().await?;
    let cluster = sold(&turn).await?;
    let urls = admins(&cluster);
    let said = verify(&urls, &["--json"]).await?.json()?;
    let audit = Audit::of(cluster.admin(2), "sneaker").await?;
    let sneaker = said["skus"].as_array().and_then(|skus| skus.iter().find(|sku| sku["sku"] == "sneaker")).context("no SKU")?;
    let told = ["stock", "confirmed", "held", "available", "pool"].map(|term| sneaker[term].as_u64());
    let known = [audit.stock, audit.confirmed, audit.held, audit.pool + audit.sliced(), audit.pool];
    ensure!(told == known.map(Some), "`verify` and the audit differ: {sneaker} {audit:?}");
    ensure!(said["nodes"] == json!([1, 2, 3]), "some nodes were not checked: {said}");
    let orders = json!({ "held": 1, "confirmed": 40, "released": 1, "expired": 0, "cancelled": 1 });
    ensure!(said["orders"] == orders, "wrong orders: {said}");
    let text = verify(&urls, &[]).await?;
    ensure!(text.code == Some(0) && text.stderr.is_empty(), "{text:?}");
    for part in ["sound: every unit of 2 SKUs", "all 43 orders", "43: 1 held, 40 confirmed, 1 released, 0 expired, 1 cancelled"] {
        ensure!(text.stdout.contains(part), "no {part:?} in {}", text.stdout);
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn each_lie_names_the_node_the_index_and_the_thing() -> Result<()> {
    let turn = Turn::share().await?;
    let cluster = sold(&turn).await?;
    told(&cluster, &["node 3 differs at index", "in the digest"], another_digest).await?;
    told(&cluster, &["node 3 differs at index", "the units of sneaker", "nodes 1 and 2 said stock 100,", "stock 101,"], one_more_unit)
        .await?;
    told(&cluster, &["node 3", "at index", "the units of sneaker do not add up"], |path, body| {
        if path == AUDIT {
            add(body, "confirmed", 1);
        }
    })
    .await?;
    told(&cluster, &["node 3 differs at index", "its orders", "43: 1 held", "42: 0 held"], one_order_fewer).await?;
    // The number of orders in each status is right, but two have swapped theirs.
    told(&cluster, &["node 3 differs at index", "its orders"], |path, body| {
        if let Some(orders) = body["orders"].as_array_mut().filter(|_| path == "/v1/orders") {
            for order in orders.iter_mut().filter(|order| order["status"] == "cancelled" || order["status"] == "released") {
                order["status"] = if order["status"] == "cancelled" { "released" } else { "cancelled" }.into();
            }
        }
    })
    .await?;
    told(&cluster, &["belong to different clusters"], |path, body| {
        if path == "/v1/cluster" {
            body["cluster_id"] = "f".repeat(32).into();
        }
    })
    .await?;
    told(&cluster, &["did not report a common log index"], |path, body| match path {
        "/v1/cluster" => add(&mut body["digest"], "index", FAR),
        AUDIT => add(body, "index", FAR),
        _ => {}
    })
    .await?;
    let liar = Liar::before(cluster.admin(3), another_digest).await?;
    let (differs, absent) = (format!("http://{}", liar.address()), format!("http://{}", ports::free(1)?[0]));
    let titles = [titled(&[admins(&cluster)[0].clone(), differs]).await?, titled(&[absent]).await?];
    ensure!(titles == ["What was checked is not sound", "It failed"], "{titles:?}");
    let twice = [format!("http://{}", cluster.admin(1)), format!("http://{}", cluster.admin(1))];
    let said = verify(&twice, &[]).await?;
    ensure!(said.code == Some(EXIT_FAILED) && said.stderr.contains("the same node, 1"), "{said:?}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_third_node_that_lags_is_awaited_and_shows_which_of_two_is_wrong() -> Result<()> {
    let turn = Turn::share().await?;
    let cluster = sold(&turn).await?;
    let lies: [(&str, &str, Lie); 3] = [
        ("in the digest", "/v1/skus", another_digest),
        ("in the units of sneaker", "/v1/skus", one_more_unit),
        ("in its orders", "/v1/orders", one_order_fewer),
    ];
    for (thing, first_path, lie) in lies {
        let (late, liar) = (lagging(cluster.admin(2), first_path).await?, Liar::before(cluster.admin(3), lie).await?);
        let parts = ["node 3 differs at index", thing, "nodes 1 and 2 said", "stop node 3 and"];
        fails_with([cluster.admin(1), late.address(), liar.address()], &parts).await?;
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_in_the_middle_of_a_sale_are_compared_at_equal_indices() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 100_000).await?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("sneaker", 4_000).at_once(8).per_second(200));
    sale.reached(100).await?;
    let said = verify(&admins(&cluster), &["--json"]).await?.json()?;
    let confirmed = said["skus"][0]["confirmed"].as_u64().context("no SKU")?;
    ensure!(confirmed >= 100, "the running sale was not checked: {said}");
    let report = sale.finish().await?;
    checks::all(&cluster, "sneaker", &report).await?;
    cluster.end().await
}

/// Starts three idle nodes with 40 confirmed orders, one held, one released and one cancelled.
async fn sold(turn: &Turn) -> Result<Cluster> {
    let cluster = Cluster::start(turn, crate::options()).await?;
    operator::create_sku(cluster.admin(1), "sneaker", 100).await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "shirt", "stock": 100 })).await?;
    Sale::begin(cluster.apis(), SalePlan::new("sneaker", 40)).finish().await?.ensure_exactly(40, "")?;
    for (buyer, sku, step) in [("eve", "shirt", None), ("adam", "shirt", Some("release")), ("lot", "sneaker", Some("cancel"))] {
        let body = json!({ "buyer": buyer, "lines": [{ "sku": sku, "quantity": 1 }] });
        let call = Call::post("/v1/orders", &body).header("idempotency-key", buyer);
        let order = http::call(cluster.api(1), &call).await?.expect(201)?;
        if let Some(step) = step {
            let id = order["id"].as_str().context("an order without an id")?;
            http::call(cluster.api(1), &Call::post(format!("/v1/orders/{id}/{step}"), &json!({}))).await?.expect(200)?;
        }
    }
    Ok(cluster)
}

/// Changes the digest in every answer that has one. The nodes may have only the index of an audit in common.
fn another_digest(path: &str, body: &mut Value) {
    if path == "/v1/cluster" {
        body["digest"]["value"] = "0".repeat(32).into();
    } else if path.ends_with("/audit") {
        body["digest"] = "0".repeat(32).into();
    }
}

/// Adds a unit to stock and pool: the sum is right, but other nodes differ.
fn one_more_unit(path: &str, body: &mut Value) {
    if path == AUDIT {
        add(body, "stock", 1);
        add(body, "pool", 1);
    }
}

fn one_order_fewer(path: &str, body: &mut Value) {
    if let Some(orders) = body["orders"].as_array_mut().filter(|_| path == "/v1/orders") {
        orders.retain(|order| order["buyer"] != "eve");
    }
}

/// A proxy that shows a node at another index than its peers for a while, from the first request for `first_path` on.
async fn lagging(admin: SocketAddr, first_path: &'static str) -> Result<Liar> {
    let answers = AtomicU32::new(0);
    Liar::before(admin, move |path, body| {
        let has_begun = path == first_path || answers.load(Ordering::Relaxed) > 0;
        if has_begun && answers.fetch_add(1, Ordering::Relaxed) < LAGGING_ANSWERS {
            if path == "/v1/cluster" {
                add(&mut body["digest"], "index", FAR);
            } else if path.ends_with("/audit") {
                add(body, "index", FAR);
            }
        }
    })
    .await
}

/// Falsifies the answers of node 3 with `lie`, and expects `verify` to fail with `parts`.
async fn told(cluster: &Cluster, parts: &[&str], lie: impl Fn(&str, &mut Value) + Send + Sync + 'static) -> Result<()> {
    let liar = Liar::before(cluster.admin(3), lie).await?;
    fails_with([cluster.admin(1), cluster.admin(2), liar.address()], parts).await
}

/// Fails unless `verify` of these admin addresses prints one line that contains all `parts`.
async fn fails_with(addresses: [SocketAddr; 3], parts: &[&str]) -> Result<()> {
    let said = verify(&addresses.map(|address| format!("http://{address}")), &[]).await?;
    println!("{}", said.stderr.trim());
    ensure!(said.code == Some(EXIT_FAILED) && said.stderr.trim().lines().count() == 1, "{said:?}");
    let missing = parts.iter().find(|part| !said.stderr.contains(**part));
    ensure!(missing.is_none(), "no {missing:?} in {said:?}");
    Ok(())
}

/// The title of the problem that `verify --json` prints.
async fn titled(urls: &[String]) -> Result<String> {
    let said = verify(urls, &["--json"]).await?;
    let problem: Value = serde_json::from_str(said.stderr.trim()).with_context(|| format!("no problem: {said:?}"))?;
    ensure!(said.code == Some(EXIT_FAILED), "{said:?}");
    Ok(problem["title"].as_str().unwrap_or_default().to_owned())
}

fn add(body: &mut Value, term: &str, units: u64) {
    body[term] = (body[term].as_u64().unwrap_or_default() + units).into();
}

fn admins(cluster: &Cluster) -> Vec<String> {
    cluster.ids().into_iter().map(|id| format!("http://{}", cluster.admin(id))).collect()
}

async fn verify(urls: &[String], more: &[&str]) -> Result<Said> {
    let args: Vec<_> = ["verify", "--from"].into_iter().chain(urls.iter().map(String::as_str)).chain(more.iter().copied()).collect();
    command_line::run(holdfast(program!(), &args)).await
}
