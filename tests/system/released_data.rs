//! Clusters that a released version wrote open whole: every unit, order and key is there, and the sale goes on at the newest
//! level.
//!
//! Each `released-COMMIT.tar.gz` has the directories of two clusters of `holdfast dev` of that commit, `clean` stopped by Ctrl-C and
//! `killed` by SIGKILL, each with a JSON file that says what it holds. Those of 0.2.0 are at level 4, with lines, throw-away access keys,
//! an order with deeply nested metadata, and a backup. Those of 0.3.0 are at level 10, and add sales, seats, payments and a retired SKU.
//! Those of 0.4.0 are at level 11, with packed history, and add replaced orders, a house seat and a picture. Later releases each have a module.

mod first_start;
mod going_on;
mod journals;
mod records;
mod remedies;
mod starting;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use holdfast_inventory::Level;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Answer, Call, Connection};
use holdfast_tests::ledger::Entry;
use holdfast_tests::limits::{AGREED_WITHIN, LEDGER_PAGE, READY_WITHIN};
use holdfast_tests::operator::Audit;
use holdfast_tests::turn::Turn;
use holdfast_tests::{command_line, program, wait};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use self::going_on::{ensure_pictures, replace_on, sell_on, sell_seats_on};
use self::starting::{await_level, catch_up, restore, start, unpack};

/// The commit of a release.
type Release = &'static str;

const FIRST: Release = "6df38a6";
const SECOND: Release = "d2a2593";
const THIRD: Release = "5fd77aa";
const FOURTH: Release = "c2ccf60";

/// Stands for the [`nested`] arrays, which a `Value` cannot read inside a list.
const NESTED: &str = r#""nested arrays""#;

/// What a directory holds.
#[derive(Deserialize)]
struct Written {
    /// Each idempotency key with its order's id and what was asked for: buyer, lines, other members of the body.
    keys: BTreeMap<String, (String, String, Lines, Map<String, Value>)>,
    orders: BTreeMap<String, Order>,
    skus: BTreeMap<String, Units>,
    /// Each place in a line, with some of its fields.
    #[serde(default)]
    places: BTreeMap<String, Map<String, Value>>,
    /// Responses by path, without the fields that vary.
    #[serde(default)]
    reads: BTreeMap<String, Value>,
    /// The refund records, newest first.
    #[serde(default)]
    records: Vec<Value>,
    access: Option<AccessKeys>,
    order_with_deep_metadata: Option<String>,
}

#[derive(Deserialize)]
struct AccessKeys {
    valid: String,
    revoked: String,
}

type Lines = Vec<(String, u64)>;

#[derive(Deserialize)]
struct Order {
    buyer: String,
    lines: Lines,
    status: String,
    reference: Option<String>,
}

#[derive(Deserialize, PartialEq, Eq, Debug, Clone, Copy)]
struct Units {
    stock: u64,
    held: u64,
    confirmed: u64,
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_a_released_version_stopped_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(FIRST, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_of_a_released_version_that_was_killed_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(FIRST, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_with_lines_and_access_keys_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(SECOND, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_with_lines_and_access_keys_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(SECOND, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_with_sales_and_seats_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(THIRD, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_with_sales_and_seats_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(THIRD, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopped_cluster_with_replaced_orders_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(FOURTH, "clean").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_cluster_with_replaced_orders_opens_whole_and_sells_on() -> Result<()> {
    opens_whole_and_sells_on(FOURTH, "killed").await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_backup_of_a_released_version_is_restored_whole() -> Result<()> {
    is_restored_whole(SECOND, "../clean.backup").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_with_sales_and_seats_is_restored_whole() -> Result<()> {
    is_restored_whole(THIRD, "../clean.backup").await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_with_replaced_orders_is_restored_whole() -> Result<()> {
    is_restored_whole(FOURTH, "../clean.backup").await
}

async fn is_restored_whole(release: Release, backup: &str) -> Result<()> {
    let (turn, room) = (Turn::share().await?, unpack(release).await?);
    let (written, dir) = (Written::read(room.path(), "clean")?, room.path().join("clean"));
    restore(&dir, backup).await?;
    let cluster = start(&turn, &dir).await?;
    await_level(&cluster, Level::NEWEST).await?;
    catch_up(&cluster).await?;
    ensure_whole(&cluster, 1, &written).await?;
    sell_seats_on(&cluster, &written).await?;
    ensure_pictures(&cluster, &written).await?;
    replace_on(&cluster, &written).await?;
    ensure_access(&cluster, &written).await?;
    cluster.end().await
}

async fn opens_whole_and_sells_on(release: Release, name: &str) -> Result<()> {
    let (turn, room) = (Turn::share().await?, unpack(release).await?);
    let written = Written::read(room.path(), name)?;
    let mut cluster = start(&turn, &room.path().join(name)).await?;

    await_level(&cluster, Level::NEWEST).await?;
    for id in cluster.ids() {
        ensure_whole(&cluster, id, &written).await.with_context(|| format!("node {id}"))?;
    }
    ensure_keys_known(&cluster, &written).await?;
    ensure_access(&cluster, &written).await?;
    ensure_exported(&cluster, &written).await?;
    sell_on(&cluster, &written).await?;
    sell_seats_on(&cluster, &written).await?;
    ensure_pictures(&cluster, &written).await?;
    replace_on(&cluster, &written).await?;
    ensure_verified(&mut cluster).await?;
    cluster.end().await
}

/// The value in the metadata of one order: as deep as 0.2.0 could accept, and deeper than it could list.
fn nested() -> String {
    "[".repeat(124) + &"]".repeat(124)
}

fn read_flat<T: DeserializeOwned>(json: &[u8]) -> Result<T> {
    let unindented: String = str::from_utf8(json)?.lines().map(str::trim_start).collect();
    Ok(serde_json::from_str(&unindented.replace(&nested(), NESTED))?)
}

/// Repeats a call while the node asks for that, as it does during an election, and while an earlier attempt still runs.
async fn decided(to: SocketAddr, call: &Call) -> Result<Answer> {
    let answered = async || http::call(to, call).await.ok().filter(is_final);
    wait::until(&format!("a final response of {to}"), AGREED_WITHIN, answered).await
}

fn is_final(answer: &Answer) -> bool {
    answer.status != 503 && (answer.status != 409 || answer.problem().as_deref() != Some("key-in-progress"))
}

async fn get(from: SocketAddr, path: &str) -> Result<Value> {
    let call = Call::get(path);
    let answered = async || http::call(from, &call).await.ok().filter(is_final);
    let answer = wait::until(path, AGREED_WITHIN, answered).await?;
    ensure!(answer.status == 200, "{path}: {answer:?}");
    read_flat(&answer.body)
}

/// The orders of all pages.
async fn list(admin: SocketAddr, filter: &str) -> Result<Vec<Value>> {
    let (mut orders, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = get(admin, &format!("/v1/orders?limit={LEDGER_PAGE}{filter}{cursor}")).await?;
        orders.extend_from_slice(page["orders"].as_array().context("a page without orders")?);
        let Some(next) = page["next"].as_str() else { return Ok(orders) };
        cursor = format!("&cursor={next}");
    }
}

/// Whether two responses are equal, except for the fields that only `now` has.
fn includes(now: &Value, was: &Value) -> bool {
    match (now, was) {
        (Value::Object(now), Value::Object(was)) => was.iter().all(|(field, was)| now.get(field).is_some_and(|now| includes(now, was))),
        (Value::Array(now), Value::Array(was)) => now.len() == was.len() && now.iter().zip(was).all(|(now, was)| includes(now, was)),
        _ => now == was,
    }
}

impl Written {
    fn read(room: &Path, name: &str) -> Result<Self> {
        read_flat(&std::fs::read(room.join(name).with_extension("json"))?)
    }

    /// Whether `now` is one of the orders, as it was left.
    fn has(&self, now: &Value) -> Result<bool> {
        let entry = Entry::read(now)?;
        let metadata = self.keys.values().find(|(order, ..)| *order == entry.id).and_then(|(.., more)| more.get("metadata"));
        Ok(self.orders.get(&entry.id).is_some_and(|was| {
            (&was.buyer, &was.lines, &was.status) == (&entry.buyer, &entry.lines, &entry.status)
                && (was.reference.as_deref(), metadata) == (now["reference"].as_str(), now.get("metadata"))
        }))
    }
}

/// Node `id` has every SKU's units, every order and every place, and lists no other orders than those of served places and of `reads`.
async fn ensure_whole(cluster: &Cluster, id: u64, written: &Written) -> Result<()> {
    let (admin, mut connection) = (cluster.admin(id), Connection::to(cluster.api(id)));
    let mut others = BTreeSet::new();
    for (place, was) in &written.places {
        let now = http::read(&mut connection, &format!("/v1/places/{place}")).await?;
        ensure!(was.iter().all(|(field, value)| now[field] == *value), "place {place} was {was:?}, and is {now}");
        others.extend(now["order"]["id"].as_str().map(str::to_owned));
    }
    for (path, was) in &written.reads {
        let now = get(admin, path).await?;
        ensure!(includes(&now, was), "{path} was {was}, and is {now}");
        others.extend(path.strip_prefix("/v1/orders/").or(was["order"]["id"].as_str()).map(str::to_owned));
        // No place shows an offer that its winner has changed.
        others.extend(was["replaces"].as_str().map(str::to_owned));
    }
    let records = get(admin, "/v1/refunds").await?;
    ensure!(includes(&records["refunds"], &json!(written.records)), "the refund records were {:?}, and are {records}", written.records);
    let refunded = written.records.iter().filter_map(|record| record["order"].as_str());
    others.extend(refunded.filter(|order| !written.orders.contains_key(*order)).map(str::to_owned));
    if !written.records.is_empty() {
        others.extend(records::unnamed_orders(admin).await?);
    }
    for (sku, units) in &written.skus {
        ensure!(units_of(cluster, id, sku).await? == *units, "{sku} had {units:?}");
    }
    let listed = list(admin, "").await?;
    let due = written.orders.len() + others.len();
    for now in &listed {
        let order = now["id"].as_str().context("an order without an id")?;
        ensure!(others.remove(order) || written.has(now)?, "order {order} is listed as {now}");
    }
    ensure!(listed.len() == due, "{} of {due} orders are listed", listed.len());
    for sku in written.skus.keys().filter(|sku| written.orders.values().any(|order| order.lines[0].0 == **sku)) {
        let listed = list(admin, &format!("&sku={sku}")).await?;
        let listed: BTreeSet<&str> = listed.iter().filter_map(|order| order["id"].as_str()).collect();
        let placed = written.orders.iter().filter(|(_, order)| order.lines.iter().any(|(name, _)| name == sku));
        ensure!(listed == placed.map(|(order, _)| order.as_str()).collect(), "{sku} lists {listed:?}");
    }
    for order in written.orders.keys() {
        let now: Value = read_flat(&serde_json::to_vec(&http::read(&mut connection, &format!("/v1/orders/{order}")).await?)?)?;
        ensure!(now["id"] == **order && written.has(&now)?, "order {order} is now {now}");
    }
    Ok(())
}

/// Once the cluster asks for keys, the valid one works and the revoked one does not.
async fn ensure_access(cluster: &Cluster, written: &Written) -> Result<()> {
    let Some(AccessKeys { valid, revoked }) = &written.access else { return Ok(()) };
    let secret = cluster.dir().join("access.secret");
    let root = command_line::ask(cluster, 1, &["key", "root", "--secret-file", &secret.to_string_lossy()]).await?.stdout;
    let set_mode = async |mode: &str| {
        let call = Call::new(hyper::Method::PATCH, "/v1/access").json(&json!({ "mode": mode }));
        decided(cluster.admin(1), &call.header("authorization", format!("Bearer {}", root.trim()))).await?.expect(200)
    };
    set_mode("keys").await?;
    let order = written.orders.keys().next().context("no order")?;
    for (key, status) in [(valid, 200), (revoked, 401)] {
        let read = Call::get(format!("/v1/orders/{order}")).header("authorization", format!("Bearer {key}"));
        decided(cluster.api(1), &read).await?.expect(status)?;
    }
    set_mode("observe").await.map(drop)
}

/// The export has every order, and the deep metadata as it was sent.
async fn ensure_exported(cluster: &Cluster, written: &Written) -> Result<()> {
    let said = command_line::enter(cluster, 1, "", "order export").await?;
    ensure!(said.code == Some(0) && written.orders.keys().all(|order| said.stdout.contains(order)), "{}", said.stderr);
    let Some(deep) = &written.order_with_deep_metadata else { return Ok(()) };
    let said = command_line::enter(cluster, 1, "", "order export --json").await?;
    ensure!(said.stdout.lines().any(|row| row.contains(deep) && row.contains(&nested())), "the export lacks the metadata of {deep}");
    let said = command_line::ask(cluster, 1, &["order", "list", "--buyer", "deep", "--json"]).await?;
    ensure!(said.code == Some(0) && said.stdout.contains(deep), "{said:?}");
    Ok(())
}

/// The running nodes agree, and the directory of a stopped one is sound.
async fn ensure_verified(cluster: &mut Cluster) -> Result<()> {
    let verify = async |args: &[&str]| command_line::run_within(command_line::holdfast(program!(), args), READY_WITHIN).await?.json();
    let admins: Vec<String> = cluster.up().iter().map(|id| format!("http://{}", cluster.admin(*id))).collect();
    verify(&["verify", "--json", "--from", &admins.join(",")]).await?;
    cluster.stop(1).await?;
    verify(&["verify", "--json", "--data", &cluster.data(1).to_string_lossy()]).await.map(drop)
}

async fn units_of(cluster: &Cluster, id: u64, sku: &str) -> Result<Units> {
    let answered = async || match Audit::of(cluster.admin(id), sku).await {
        Err(error) if error.to_string().starts_with("status 503") => None,
        audit => Some(audit),
    };
    let audit = wait::until(&format!("the audit of {sku}"), AGREED_WITHIN, answered).await??;
    audit.ensure_conserved()?;
    Ok(Units { stock: audit.stock, held: audit.held, confirmed: audit.confirmed })
}

/// A request that is sent again gets the order that it got then. Metadata that 0.2.0 accepted and could not list is refused now.
async fn ensure_keys_known(cluster: &Cluster, written: &Written) -> Result<()> {
    let apis = cluster.apis();
    for (number, (key, (order, buyer, lines, more))) in written.keys.iter().enumerate() {
        let mut body = more.clone();
        body.insert("buyer".into(), buyer.as_str().into());
        body.insert("lines".into(), lines.iter().map(|(sku, quantity)| json!({ "sku": sku, "quantity": quantity })).collect());
        let body = Value::Object(body);
        let call = Call::post("/v1/orders", &body).body(body.to_string().replace(NESTED, &nested())).header("idempotency-key", key);
        let answer = decided(apis[number % apis.len()], &call).await?;
        if written.order_with_deep_metadata.as_ref() == Some(order) {
            ensure!(answer.expect(400)?["pointer"] == "/metadata", "{answer:?}");
            continue;
        }
        let is_known = answer.expect(201)?["id"] == order.as_str() && answer.header("idempotency-replayed") == Some("true");
        ensure!(is_known, "key {key} made order {order}, and now: {answer:?}");
    }
    Ok(())
}
