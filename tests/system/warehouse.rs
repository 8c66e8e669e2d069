//! The example's warehouse job: two runs at once during a sell-out with deliveries and damaged returns; imports and halts.

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{self, holdfast};
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{AGREED_WITHIN, POLL_EVERY};
use holdfast_tests::operator::{self, Audit};
use holdfast_tests::skip;
use holdfast_tests::turn::Turn;
use serde_json::json;

const JOB: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../examples/warehouse/sync.py");
const FIRST_STOCK: u64 = 200;
const DELIVERIES: u64 = 5;
const DELIVERY: u64 = 60;
/// Of so many orders one comes back damaged, and one comes back whole.
const RETURN_EVERY: u64 = 10;

async fn python(cluster: &Cluster, args: &[&str]) -> Result<()> {
    let admins: Vec<String> = cluster.nodes().admins().iter().map(|admin| format!("http://{admin}")).collect();
    let mut command = holdfast("python3", args);
    command_line::succeed(command.env("HOLDFAST_ADMIN", admins.join(",")), AGREED_WITHIN).await.map(drop)
}

async fn has_python() -> Result<bool> {
    let check = "python3 -c 'import sqlite3, sys; assert sys.version_info >= (3, 10)'";
    Ok(command_line::run(holdfast("bash", &["-c", check])).await?.code == Some(0))
}

async fn deliver(cluster: &Cluster, database: &str) -> Result<()> {
    let code = "import sqlite3, sys; sqlite3.connect(sys.argv[1], 60, isolation_level=None).execute(sys.argv[2])";
    python(cluster, &["-c", code, database, &format!("UPDATE goods SET unreserved = unreserved + {DELIVERY}")]).await
}

/// Buys one unit at a node. Returns whether there was one.
async fn buy(cluster: &Cluster, node: u64, number: u64, (damaged, kept): (&AtomicU64, &AtomicU64)) -> Result<bool> {
    let body = json!({ "buyer": format!("buyer-{number}"), "lines": [{ "sku": "tee", "quantity": 1 }], "confirm": true });
    let answer =
        http::definite(cluster.api(node), &Call::post("/v1/orders", &body).header("idempotency-key", "cart"), AGREED_WITHIN).await?;
    if answer.problem().as_deref() == Some("sold-out") {
        return Ok(false);
    }
    let id = answer.expect(201)?["id"].as_str().context("an id")?.to_owned();
    if number % RETURN_EVERY > 1 {
        kept.fetch_add(1, Ordering::Relaxed);
        return Ok(true);
    }
    let is_damaged = number % RETURN_EVERY == 1;
    let cancel = Call::post(format!("/v1/orders/{id}/cancel"), &json!({ "restock": !is_damaged }));
    http::definite(cluster.api(node), &cancel, AGREED_WITHIN).await?.expect(200)?;
    damaged.fetch_add(is_damaged.into(), Ordering::Relaxed);
    Ok(true)
}

#[tokio::test(flavor = "multi_thread")]
async fn two_jobs_at_once_leave_the_exact_stock() -> Result<()> {
    if !has_python().await? {
        return skip::not_run("the warehouse job needs Python 3.10 with sqlite3");
    }
    let turn = Turn::share().await?;
    let cluster = Cluster::start(&turn, crate::options()).await?;
    operator::open_sale(cluster.admin(1), "tee", FIRST_STOCK, 3).await?;
    let database = Path::display(&cluster.dir().join("warehouse.db")).to_string();
    let job = async || python(&cluster, &[JOB, "tee", &database]).await;
    job().await?;

    let (is_over, numbers, damaged, kept) = (AtomicBool::new(false), AtomicU64::new(0), AtomicU64::new(0), AtomicU64::new(0));
    let next = async |node| buy(&cluster, node, numbers.fetch_add(1, Ordering::Relaxed), (&damaged, &kept)).await;
    let buyers = try_join_all(cluster.ids().into_iter().map(async |node| {
        while !is_over.load(Ordering::Relaxed) {
            if !next(node).await? {
                tokio::time::sleep(POLL_EVERY).await;
            }
        }
        anyhow::Ok(())
    }));
    let warehouse = async {
        for _ in 0..DELIVERIES {
            deliver(&cluster, &database).await?;
            tokio::try_join!(job(), job())?;
        }
        is_over.store(true, Ordering::Relaxed);
        anyhow::Ok(())
    };
    tokio::try_join!(buyers, warehouse)?;
    // The job corrects in its next run what a write-off and a delivery of the same size have hidden from `if_stock`.
    job().await?;
    while next(1).await? {}

    let (audit, damaged) = (Audit::of(cluster.admin(1), "tee").await?, damaged.into_inner());
    let exact = FIRST_STOCK + DELIVERIES * DELIVERY - damaged;
    println!("{DELIVERIES} deliveries, {damaged} damaged returns, stock {}", audit.stock);
    ensure!(damaged > 0 && (audit.stock, audit.confirmed, kept.into_inner()) == (exact, exact, exact), "{exact} units exist: {audit:?}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_job_undoes_no_import_take_back_or_halt() -> Result<()> {
    if !has_python().await? {
        return skip::not_run("the warehouse job needs Python 3.10 with sqlite3");
    }
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let send = async |call: Call| http::definite(cluster.admin(1), &call, AGREED_WITHIN).await;
    send(Call::post("/v1/skus", &json!({ "sku": "tee", "stock": 30 }))).await?.expect(201)?;
    let database = Path::display(&cluster.dir().join("warehouse.db")).to_string();
    let after_job = async || {
        python(&cluster, &[JOB, "tee", &database]).await?;
        let sku = send(Call::get("/v1/skus/tee")).await?.expect(200)?;
        anyhow::Ok(json!([sku["stock"], sku["available"], sku["state"]]))
    };
    after_job().await?;
    for (id, add_units, expected) in [("1", true, json!([50, 30, "open"])), ("2", false, json!([30, 10, "open"]))] {
        let entered = json!({ "imported": { "source": "old", "id": id }, "add_units": add_units });
        let body = json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 20 }], "confirm": true, "entered": entered });
        let order = send(Call::post("/v1/orders", &body).header("idempotency-key", id)).await?.expect(201)?;
        assert_eq!(after_job().await?, expected);
        send(Call::post(format!("/v1/orders/{}/take-back", order["id"].as_str().context("an id")?), &json!({}))).await?.expect(200)?;
        assert_eq!(after_job().await?, json!([30, 30, "open"]));
    }
    for (halt, stock) in [("pause", 30 + DELIVERY), ("call-off", 30 + 2 * DELIVERY)] {
        send(Call::post(format!("/v1/skus/tee/{halt}"), &json!({}))).await?.expect(200)?;
        deliver(&cluster, &database).await?;
        assert_eq!(after_job().await?, json!([stock, stock, "closed"]));
    }
    cluster.end().await
}
