//! A drawn line, through the loss of all disks and the death of the leader; the lines of a sale's phases.

use std::fs;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{self, Said};
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::{ledger, operator, wait};
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::sales::Operator;

const BUYERS: usize = 120;
const UNITS: usize = 40;
const LINE: &str = "/v1/skus/tee/line";
/// Time for all buyers to join, on a busy machine.
const JOINING_MS: u64 = 5_000;

/// Runs a command in the directory of the cluster, against a node that is up.
async fn run(cluster: &Cluster, line: &str) -> Result<Said> {
    command_line::enter(cluster, cluster.up().first().copied().unwrap_or(1), "", &format!("{line} --json")).await
}

async fn board_when(cluster: &Cluster, what: &str, holds: impl Fn(&Value) -> bool) -> Result<Value> {
    let read = async || http::call(cluster.api(cluster.up()[0]), &Call::get(LINE)).await.ok()?.expect(200).ok().filter(&holds);
    wait::until(what, READY_WITHIN, read).await
}

/// Everybody joins at once, at two nodes. Returns the places by ticket.
async fn join_twice(cluster: &Cluster) -> Result<Vec<Value>> {
    let join = |attempt: usize| {
        let (node, call) = (cluster.apis()[attempt % 3], Call::post(LINE, &json!({ "buyer": format!("buyer-{}", attempt / 2) })));
        wait::until("a place", READY_WITHIN, async move || http::call(node, &call).await.ok()?.expect(202).ok())
    };
    let local = tokio::task::LocalSet::new();
    let mut joins = JoinSet::new();
    for attempt in 0..2 * BUYERS {
        joins.spawn_local_on(join(attempt), &local);
    }
    let mut places = local.run_until(joins.join_all()).await.into_iter().collect::<Result<Vec<_>>>()?;
    places.sort_by_key(|place| place["ticket"].as_u64());
    places.dedup_by_key(|place| place["id"].clone());
    ensure!(places.len() == BUYERS, "{BUYERS} buyers have {} places", places.len());
    Ok(places)
}

async fn lose_all_disks_and_restore(cluster: &mut Cluster) -> Result<()> {
    run(cluster, "backup --out saved").await?.json()?;
    cluster.kill_all().await?;
    for id in cluster.ids() {
        fs::remove_dir_all(cluster.data(id))?;
    }
    run(cluster, "restore saved --out .").await?.json()?;
    cluster.start_all().await
}

fn text<'a>(value: &'a Value, field: &str) -> Result<&'a str> {
    value[field].as_str().with_context(|| format!("no {field} in {value}"))
}

/// Gives a line a draw that closes soon, and then waits for [`draw`]. So it serves nobody before that, however slow the test is.
pub(crate) async fn set_draw(shop: &Operator<'_>, line: &str) -> Result<()> {
    wait::until("a draw that is not past when it is set", READY_WITHIN, async || {
        let now = http::call(shop.0.api(1), &Call::get("/v1/time")).await.ok()?.expect(200).ok()?["now_ms"].as_u64()?;
        let draw_at = holdfast_api::Time(now + 2_000);
        shop.run(&format!("line set {line} --draw-at {draw_at} --beacon lottery --any-name")).await.ok().map(drop)
    })
    .await
}

pub(crate) async fn draw(shop: &Operator<'_>, line: &str) -> Result<()> {
    wait::until("the draw", READY_WITHIN, async || shop.run(&format!("line draw {line} --beacon 4")).await.ok().map(drop)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_restore_and_the_kill_of_the_leader_at_the_opening_the_winners_are_those_of_the_public_draw() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku_with(cluster.admin(1), &json!({ "sku": "tee", "stock": UNITS, "hold_ttl_ms": 600_000 })).await?;
    run(&cluster, "line set tee --per-second 15").await?.json()?;
    let now = http::call(cluster.api(1), &Call::get("/v1/time")).await?.expect(200)?["now_ms"].as_u64().context("no time")?;
    let draw_at = holdfast_api::Time(now + JOINING_MS);
    run(&cluster, &format!("line set tee --draw-at {draw_at} --beacon lottery --any-name")).await?.json()?;
    let places = join_twice(&cluster).await?;
    let frozen = board_when(&cluster, "the frozen roll", |board| board["draw"]["roll"].is_string()).await?;
    fs::write(cluster.dir().join("frozen"), frozen.to_string())?;

    lose_all_disks_and_restore(&mut cluster).await?;
    let leader = cluster.leader().await?;
    run(&cluster, "catch-up end").await?.json()?;
    run(&cluster, "line draw tee --beacon 4-8-15").await?.json()?;
    cluster.kill(leader).await?;
    let interrupted = board_when(&cluster, "the board", |_| true).await?;
    ensure!(interrupted["available"] != 0, "the leader died too late: {interrupted}");
    board_when(&cluster, "the last offer", |board| board["available"] == 0).await?;

    let admin = cluster.admin(cluster.up()[0]);
    run(&cluster, &format!("order release {}", ledger::read(admin, "tee").await?[0].id)).await?.json()?;
    board_when(&cluster, "the next in line", |board| board["front"] == UNITS + 1).await?;
    let verify = format!("line verify tee --frozen frozen --receipt {} --ticket", text(&places[7], "receipt")?);
    ensure!(run(&cluster, &format!("{verify} 8")).await?.stderr.contains("does not have your receipt"));
    let verified = run(&cluster, &format!("{verify} 7")).await?.json()?;
    let (winners, orders) = (verified["winners"].as_array().context("no winners")?, ledger::read(admin, "tee").await?);
    ensure!([winners.len(), orders.len()] == [UNITS + 1; 2], "{} orders, and {verified}", orders.len());
    ensure!(winners.iter().any(|winner| winner["rank"] != winner["ticket"]), "nothing was shuffled");
    for (rank, winner) in winners.iter().enumerate() {
        let joined = places.iter().find(|place| place["ticket"] == winner["ticket"]).context("nobody has the ticket")?;
        let place = http::call(admin, &Call::get(format!("/v1/places/{}", text(joined, "id")?))).await?.expect(200)?;
        ensure!(winner["rank"] == rank && place["rank"] == rank, "{winner} is {place}");
        ensure!(orders.iter().any(|order| joined["buyer"] == order.buyer && place["order"]["id"] == order.id), "no order of {place}");
    }
    ensure!(run(&cluster, "line end tee").await?.stderr.contains("--drop-waiting"), "buyers lost their places without a warning");
    run(&cluster, "line end tee --drop-waiting").await?.json()?;
    cluster.stop_all().await?;
    run(&cluster, &format!("verify --data node-{}", leader % 3 + 1)).await?.json()?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_presale_has_a_draw_of_its_own_that_verifies_after_its_end_and_a_paid_buyer_joins_again() -> Result<()> {
    const FANS: &str = "tour --presale fans";
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&[
        "sale create tour --per-buyer-limit 3 --opens-at 2090-01-01T00:00:00Z",
        "sku create box --sale tour --stock 5",
        "sku create pit --sale tour --stock 5",
        "presale set tour fans --opens-at 2020-01-01T00:00:00Z --goods pit --any-name",
    ])
    .await?;
    let said = shop.enter("line set tour --ranking pit box").await?;
    ensure!(said.code == Some(0) && said.stderr.contains(&format!("holdfast line set {FANS}")), "{said:?}");
    set_draw(&shop, FANS).await?;
    ensure!(shop.run("line show tour").await?["presales_without_line"].is_null());
    shop.is_refused("buy pit --buyer bob --presale fans", "in-line").await?;
    shop.is_refused(&format!("line join {FANS} --buyer bob --choice box"), "not-open").await?;
    let join = format!("line join {FANS} --buyer ann --choice tour");
    let place = shop.run(&join).await?;
    draw(&shop, FANS).await?;

    let served = shop.run(&format!("{join} --wait")).await?;
    ensure!(served["id"] == place["id"] && served["goods"] == "pit", "{served}");
    shop.run(&format!("order confirm {}", text(&served["order"], "id")?)).await?;
    ensure!(shop.run(&join).await?["id"] == place["id"], "a repeated join has bought again");
    shop.run(&format!("line leave {}", text(&place, "id")?)).await?;
    ensure!(shop.run(&format!("{join} --wait")).await?["ticket"] == 1);

    ensure!(shop.run("line join tour --buyer ann --choice tour").await?["ticket"] == 0);
    shop.run("presale set tour fans --closes-at 2021-01-01T00:00:00Z").await?;
    shop.is_refused(&format!("line join {FANS} --buyer cy --choice pit"), "closed").await?;
    let verified = shop.run(&format!("line verify {FANS} --ticket 0 --receipt {}", text(&place, "receipt")?)).await?;
    ensure!(verified["winners"].as_array().map(Vec::len) == Some(2), "{verified}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_returned_pair_passes_two_hundred_absent_places_and_reaches_the_buyer_who_stayed() -> Result<()> {
    const ABSENT: usize = 200;
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sku create tee --stock 2 --opens-at 2090-01-01T00:00:00Z", "line set tee --max-quantity 2 --waiting-list"]).await?;
    let join = |buyer: &str| format!("line join tee --buyer {buyer} --quantity 2");
    shop.run(&format!("{} --confirm", join("first"))).await?;
    for buyers in (0..ABSENT).collect::<Vec<_>>().chunks(20) {
        let joins = buyers.iter().map(async |buyer| {
            let call = Call::post(LINE, &json!({ "buyer": format!("absent-{buyer}"), "quantity": 2 }));
            http::definite(cluster.api(1), &call, READY_WITHIN).await?.expect(202)
        });
        try_join_all(joins).await?;
    }
    let place = shop.run(&join("ann")).await?;
    shop.run("sku set tee --opens-at none").await?;
    board_when(&cluster, "the waiting list", |board| board["waiting_list"]["began_at"].is_string() && board["waiting"] == 0).await?;
    ensure!(shop.run(&format!("{} --stay", join("ann"))).await?["ticket"] == ABSENT + 1);

    shop.run(&format!("order cancel {}", ledger::read(cluster.admin(1), "tee").await?[0].id)).await?;
    let board = board_when(&cluster, "the next offer", |board| board["held"] == 2).await?;
    let place = shop.run(&format!("line show --place {}", text(&place, "id")?)).await?;
    ensure!(place["order"]["status"] == "held" && board["served"] == 2, "{place} {board}");
    cluster.end().await
}
