//! Backups, and the clusters that are restored from them.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use holdfast_inventory::Level;
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::{Cluster, Start};
use holdfast_tests::command_line::{self, Said};
use holdfast_tests::http::{self, Answer, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::options::ClusterOptions;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::turn::Turn;
use holdfast_tests::{checks, ledger, operator, wait};
use serde_json::{Value, json};

use crate::sales::Operator;

/// Restores sync much. On a busy disk a vote may then take longer to sync than an election lasts by default.
fn options(snapshot_every: i64) -> ClusterOptions {
    let options = crate::options().set("raft", "snapshot_every_entries", snapshot_every);
    options.set("raft", "election_timeout_min_ms", 500).set("raft", "election_timeout_max_ms", 1_000).set("stock", "resend_after_ms", 1_000)
}

/// Runs a command in the directory of the cluster, against its node 1.
async fn run(cluster: &Cluster, key: &str, line: &str) -> Result<Said> {
    command_line::enter(cluster, 1, key, line).await
}

async fn refused(cluster: &Cluster, key: &str, line: &str, reason: &str) -> Result<()> {
    let before = names(cluster.dir())?;
    let said = run(cluster, key, line).await?;
    ensure!(said.code != Some(0) && said.stderr.contains(reason), "{line}: {said:?}");
    ensure!(names(cluster.dir())? == before, "{line} left something behind");
    Ok(())
}

fn names(dir: &Path) -> Result<BTreeSet<std::ffi::OsString>> {
    fs::read_dir(dir)?.map(|entry| Ok(entry?.file_name())).collect()
}

/// Loses all disks, restores `saved` in their place, checks every directory before its first start, and ends the catch-up.
async fn restore(cluster: &mut Cluster) -> Result<Value> {
    restore_with(cluster, "", "").await
}

async fn restore_with(cluster: &mut Cluster, key: &str, flags: &str) -> Result<Value> {
    cluster.kill_all().await?;
    for id in cluster.ids() {
        fs::remove_dir_all(cluster.data(id))?;
    }
    let restored = run(cluster, "", &format!("restore saved --out . --json{flags}")).await?.json()?;
    for id in cluster.ids() {
        let report = run(cluster, "", &format!("verify --data node-{id} --json")).await?.json()?;
        ensure!(text(&report["result"])?.starts_with("sound: ") && report["index"] == restored["index"], "{report}");
        let skus = report["skus"].as_array().context("no SKUs")?;
        ensure!(skus.iter().all(|sku| sku["sliced"] == 0), "a slice of the old cluster is left: {report}");
    }
    cluster.start_all().await?;
    ensure!(Operator(cluster, key).run("catch-up end").await?["ended"] == restored["catching_up"], "{restored}");
    Ok(restored)
}

async fn hold(cluster: &Cluster, key: &str, name: &str) -> Result<Answer> {
    let call = Wanted::one(name, name, "mug").call().key(key);
    let definite = async || http::call(cluster.api(1), &call).await.ok().filter(|answer| answer.status < 500 && answer.status != 409);
    wait::until("a definite answer", READY_WITHIN, definite).await
}

fn text(value: &Value) -> Result<String> {
    value.as_str().map(str::to_owned).with_context(|| format!("no text: {value}"))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_under_load_is_restored_and_sells_exactly_the_rest() -> Result<()> {
    const STOCK: usize = 1_000;
    let mut cluster = Cluster::shared(options(100)).await?;
    operator::create_sku(cluster.admin(1), "tee", STOCK as u64).await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "mug", "stock": 10, "hold_ttl_ms": 600_000 })).await?;
    let kept = text(&hold(&cluster, "", "ann").await?.expect(201)?["id"])?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("tee", 600).per_second(400));
    sale.reached(200).await?;
    let saved = run(&cluster, "", "backup --out saved --json").await?.json()?;
    sale.finish().await?.ensure_exactly(600, "")?;
    let lost = text(&hold(&cluster, "", "bob").await?.expect(201)?["id"])?;
    ensure!(saved["level"] == Level::NEWEST.0 && cluster.dir().join("saved").metadata()?.permissions().mode() & 0o777 == 0o600);
    nothing_is_overwritten_and_spoilt_files_are_refused(&cluster).await?;

    ensure!(restore(&mut cluster).await?["cluster_id"] != saved["cluster_id"]);
    let old = ledger::read(cluster.admin(3), "tee").await?;
    ensure!(old.len() >= 200, "the backup has only {} orders", old.len());
    let rest = STOCK - old.len();
    Sale::begin(cluster.apis(), SalePlan::new("tee", rest + 20).named("later")).finish().await?.ensure_exactly(rest, "sold-out")?;

    let read = async |id: &str| http::call(cluster.api(2), &Call::get(format!("/v1/orders/{id}"))).await;
    ensure!(read(&old[0].id).await?.expect(200)?["buyer"] == old[0].buyer);
    ensure!(read(&lost).await?.status == 404, "the id of a lost order means another one");
    ensure!(hold(&cluster, "", "ann").await?.json()?["id"] == kept, "an old key bought again");
    ensure!(run(&cluster, "", &format!("order confirm {kept} --json")).await?.json()?["status"] == "confirmed");
    let admins: Vec<String> = cluster.ids().iter().map(|id| format!("http://{}", cluster.admin(*id))).collect();
    run(&cluster, "", &format!("verify --json --from {}", admins.join(","))).await?.json()?;
    cluster.stop_all().await?;
    ensure!(run(&cluster, "", "verify --data node-2 --json").await?.json()?["orders"]["confirmed"] == STOCK + 1);
    cluster.end().await
}

async fn nothing_is_overwritten_and_spoilt_files_are_refused(cluster: &Cluster) -> Result<()> {
    refused(cluster, "", "backup --out saved", "exists already").await?;
    refused(cluster, "", "restore saved --out .", "exists already").await?;
    refused(cluster, "", "restore cluster.toml --out new", "not a Holdfast backup").await?;
    let mut file = fs::read(cluster.dir().join("saved"))?;
    let in_history = file.len() - 100;
    fs::write(cluster.dir().join("spoilt"), &file[..in_history])?;
    refused(cluster, "", "restore spoilt --out new", "cut off").await?;
    file[in_history] ^= 1;
    fs::write(cluster.dir().join("spoilt"), &file)?;
    refused(cluster, "", "restore spoilt --out new", "damaged").await?;
    refused(cluster, "", "restore spoilt --check", "damaged").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_majority_is_recovered_with_every_acknowledged_order_and_takes_new_members() -> Result<()> {
    let mut cluster = Cluster::shared(options(50)).await?;
    ensure!(run(&cluster, "", "member weight 1 2").await?.code == Some(0));
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    // With one node down, each acknowledged order is on both other disks. The follower learns last that it is committed.
    cluster.stop(cluster.follower().await?).await?;
    let backup = format!("backup --out saved --json --data node-{}", cluster.follower().await?);
    refused(&cluster, "", &backup, "add --may-lack-orders").await?;
    let backup = format!("{backup} --may-lack-orders");
    refused(&cluster, "", &backup, "in use").await?;
    let sale = Sale::begin(cluster.apis(), SalePlan::new("tee", 600).at_once(8));
    sale.reached(300).await?;
    cluster.kill_all().await?;

    ensure!(run(&cluster, "", &backup).await?.json()?["level"] == Level::NEWEST.0);
    restore(&mut cluster).await?;
    // The buyers have repeated their open requests all the while.
    let report = sale.finish().await?;
    report.ensure_exactly(600, "")?;
    ensure!(checks::all(&cluster, "tee", &report).await?.confirmed == 600);

    let new = cluster.add()?;
    cluster.join(new, &[])?;
    cluster.ready(new).await?;
    let has_history = async || ledger::read(cluster.admin(new), "tee").await.ok().filter(|orders| orders.len() == 600);
    wait::until("the history at the new member", READY_WITHIN, has_history).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_names_the_keys_that_it_revives_and_replaces_a_lost_secret() -> Result<()> {
    let turn = Turn::share().await?;
    let plain = crate::options().nodes(1);
    let mut cluster = Cluster::prepare(&turn, plain.clone().set("access", "secret_file", "secret"))?;
    let root_key = async |cluster: &Cluster, digit: &str| {
        fs::write(cluster.dir().join("secret"), digit.repeat(64))?;
        anyhow::Ok(run(cluster, "", "key root --secret-file secret").await?.stdout.trim().to_owned())
    };
    let create = async |cluster: &Cluster, by: &str, name: &str, role: &str| {
        text(&run(cluster, by, &format!("key create {name} --role {role} --json")).await?.json()?["key"])
    };
    let root = root_key(&cluster, "a").await?;
    cluster.start_all().await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "mug", "stock": 10, "hold_ttl_ms": 600_000 })).await?;
    let (web, viewer) = (create(&cluster, &root, "web", "shop").await?, create(&cluster, &root, "board", "viewer").await?);
    let mode = Call::new(hyper::Method::PATCH, "/v1/access").json(&json!({ "mode": "keys" }));
    http::call(cluster.admin(1), &mode.header("authorization", format!("Bearer {root}"))).await?.expect(200)?;
    refused(&cluster, &viewer, "backup --out saved", "forbidden").await?;
    run(&cluster, &root, "key revoke board --json").await?.json()?;
    run(&cluster, &root, "backup --out saved --json").await?.json()?;
    let later = create(&cluster, &root, "app", "shop").await?;
    fs::write(cluster.dir().join("plain.toml"), plain.cluster_file(cluster.members()))?;
    refused(&cluster, "", "restore saved --config plain.toml --out new", "access.secret_file").await?;

    let access = restore_with(&mut cluster, &root, "").await?["access"].take();
    ensure!(access["revived"][0]["name"] == "web" && access["revived"][1].is_null(), "{access}");
    ensure!(hold(&cluster, &web, "ann").await?.status == 201 && hold(&cluster, "", "bob").await?.status == 401);
    create(&cluster, &root, "app", "shop").await?;
    ensure!(hold(&cluster, &later, "bob").await?.status == 401, "a key from after the backup was made again");

    let root = root_key(&cluster, "b").await?;
    let access = restore_with(&mut cluster, &root, "").await?["access"].take();
    ensure!(access["revived"] == json!([]) && access["ended"][0]["name"] == "web", "{access}");
    ensure!(hold(&cluster, &web, "ann").await?.status == 401);
    hold(&cluster, &create(&cluster, &root, "web", "shop").await?, "ann").await?.expect(201)?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn two_restores_of_one_file_give_different_keys() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().nodes(1).set("access", "secret_file", "secret"))?;
    fs::write(cluster.dir().join("secret"), "a".repeat(64))?;
    cluster.start_all().await?;
    let root = run(&cluster, "", "key root --secret-file secret").await?.stdout.trim().to_owned();
    let create = async |cluster: &Cluster, name: &str| {
        text(&run(cluster, &root, &format!("key create {name} --role viewer --json")).await?.json()?["key"])
    };
    // The first backup has no policy, and the second has one.
    for name in ["ann", "bob"] {
        run(&cluster, &root, "backup --out saved --json").await?.json()?;
        let mut keys = BTreeSet::from([create(&cluster, name).await?]);
        for _ in 0..2 {
            ensure!(restore_with(&mut cluster, &root, "").await?["access"]["mode"] == "keys", "it has an access secret");
            ensure!(keys.insert(create(&cluster, name).await?), "{name} got a key of another cluster");
        }
        fs::remove_file(cluster.dir().join("saved"))?;
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_closes_and_opens_nothing_and_names_the_draws_that_it_may_change() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options().nodes(1)).await?;
    for sku in ["plain", "queue", "raffle", "stopped", "ended"] {
        operator::create_sku(cluster.admin(1), sku, 3).await?;
    }
    let (arrival, draw) =
        (json!({ "order": "arrival" }), json!({ "order": "draw", "draw_at": "2099-01-01T00:00:00.000Z", "any_name": true }));
    for (sku, terms) in [("queue", &arrival), ("raffle", &draw), ("stopped", &arrival), ("ended", &draw)] {
        http::call(cluster.admin(1), &Call::new(hyper::Method::PUT, format!("/v1/skus/{sku}/line")).json(terms)).await?.expect(200)?;
    }
    http::call(cluster.admin(1), &Call::new(hyper::Method::DELETE, "/v1/skus/ended/line")).await?.expect(200)?;
    http::call(cluster.api(1), &Call::post("/v1/skus/raffle/line", &json!({ "buyer": "ann" }))).await?.expect(202)?;
    run(&cluster, "", "sku close stopped --json").await?.json()?;
    run(&cluster, "", "backup --out saved --json").await?.json()?;

    let said = run(&cluster, "", "restore saved --out trial").await?.stdout;
    ensure!(said.contains("`holdfast catch-up end`") && said.contains("raffle at 2099-01-01T00:00:00.000Z, with 1 ticket:"), "{said}");
    let rehearsal = run(&cluster, "", "restore saved --open --out rehearsal").await?.stdout;
    ensure!(said.contains("STOP EVERY NODE") && rehearsal.contains("sells at once") && !rehearsal.contains("STOP"), "{rehearsal}");
    let lines = restore(&mut cluster).await?["lines"].take();
    let pending = json!([{ "sku": "raffle", "draw_at": "2099-01-01T00:00:00.000Z", "tickets": 1, "frozen": false }]);
    ensure!(lines == json!({ "pending_draws": pending }), "{lines}");
    for (sku, state) in [("plain", "open"), ("queue", "open"), ("raffle", "open"), ("stopped", "closed"), ("ended", "open")] {
        ensure!(http::call(cluster.admin(1), &Call::get(format!("/v1/skus/{sku}"))).await?.expect(200)?["state"] == state, "{sku}");
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn time_that_a_wrong_clock_has_put_a_year_ahead_is_named_and_a_restore_sets_it_back() -> Result<()> {
    const YEAR_MS: u64 = 365 * 86_400_000;
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().nodes(1).set("access", "secret_file", "secret"))?;
    fs::write(cluster.dir().join("secret"), "a".repeat(64))?;
    cluster.start_all().await?;
    let root = run(&cluster, "", "key root --secret-file secret").await?.stdout.trim().to_owned();
    run(&cluster, &root, "key create web --role shop --json").await?.json()?;
    cluster.kill(1).await?;
    cluster.spawn_as(1, &Start { more: vec![format!("--clock-offset-ms={YEAR_MS}")], ..Start::default() })?;
    cluster.ready(1).await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "mug", "stock": 10, "hold_ttl_ms": 600_000 })).await?;
    let held = text(&hold(&cluster, "", "ann").await?.expect(201)?["id"])?;
    run(&cluster, "", "backup --out saved --json").await?.json()?;

    cluster.kill(1).await?;
    cluster.start_all().await?;
    let named = async || run(&cluster, "", "status").await.ok().filter(|said| said.stdout.contains("ms ahead of a majority"));
    let status = wait::until("an alarm about cluster time", READY_WITHIN, named).await?.stdout;
    ensure!(status.contains("--reset-time") && !status.contains("the clock of node"), "{status}");
    let said = run(&cluster, "", "restore saved --out ahead").await?;
    ensure!(said.code == Some(0) && said.stdout.contains("restore again with --reset-time"), "{said:?}");
    refused(&cluster, "", "restore saved --out new --reset-time", "holdfast access init").await?;

    fs::write(cluster.dir().join("secret"), "b".repeat(64))?;
    let restored = restore_with(&mut cluster, "", " --reset-time --open --access open").await?;
    ensure!(restored["time_reset"] == true && restored["access"]["ended"][0]["name"] == "web", "{restored}");
    let now = u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis())?;
    let time = http::call(cluster.api(1), &Call::get("/v1/time")).await?.expect(200)?;
    ensure!(time["now_ms"].as_u64().is_some_and(|time| time.abs_diff(now) < 60_000), "{time} at {now}");
    let listed = http::call(cluster.admin(1), &Call::get("/v1/orders?sku=mug")).await?.expect(200)?["orders"][0].take();
    for order in [hold(&cluster, "", "ann").await?.expect(201)?, listed] {
        let ends: holdfast_api::Time = serde_json::from_value(order["expires_at"].clone())?;
        ensure!(order["id"] == held && order["status"] == "held" && (now..=now + 600_000).contains(&ends.0), "{order} at {now}");
    }
    ensure!(run(&cluster, "", &format!("order confirm {held} --json")).await?.json()?["status"] == "confirmed");
    cluster.stop_all().await?;
    ensure!(run(&cluster, "", "verify --data node-1 --json").await?.json()?["orders"]["confirmed"] == 1);
    cluster.end().await
}
