//! A cluster whose callers need keys.

use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Answer, Call};
use holdfast_tests::turn::Turn;
use holdfast_tests::{command_line, files, keys, operator, program, wait};
use hyper::Method;

const SECRET: &str = "6f0d9a1c2b3e4f5061728394a5b6c7d8e9fa0b1c2d3e4f5061728394a5b6c7d8\n";

/// For as long a cut-off node is asked again and again.
const ASKED_FOR: Duration = Duration::from_secs(3);
const ASKED_EVERY: Duration = Duration::from_millis(100);
const APPLIED_WITHIN: Duration = Duration::from_secs(20);

/// A cluster with an access secret, in mode `open`.
async fn start(turn: &Turn) -> Result<Cluster> {
    let options = crate::options().set("access", "secret_file", "access.secret");
    let mut cluster = Cluster::prepare(turn, options)?;
    fs::write(cluster.dir().join("access.secret"), SECRET)?;
    cluster.start_all().await?;
    operator::open_sale(cluster.admin(1), "tee", 1_000, 3).await?;
    Ok(cluster)
}

async fn buy(cluster: &Cluster, at: u64, key: &str, number: &str) -> Result<Answer> {
    http::call(cluster.api(at), &Wanted::one("ann", number, "tee").call().key(key)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_revoked_key_buys_nothing_even_at_a_node_that_is_cut_off() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = start(&turn).await?;
    let ops = keys::create(cluster.admin(1), &keys::root(program!(), cluster.dir()).await?, "ops", "operator").await?;
    let shop = keys::create(cluster.admin(2), &ops, "shop-web", "shop").await?;
    ensure!(keys::set_mode(cluster.admin(3), &ops, "keys").await?["mode"] == "keys");
    for id in cluster.ids() {
        let refused = buy(&cluster, id, "", "none").await?;
        ensure!((refused.status, refused.problem().as_deref()) == (401, Some("unauthorized")), "node {id}: {refused:?}");
        ensure!(buy(&cluster, id, &shop, &format!("at-{id}")).await?.status == 201, "node {id} refuses the shop");
    }

    // Node `alone` sleeps while the key is revoked, and wakes up when the others sleep.
    let status = http::call(cluster.admin(1), &Call::get("/v1/cluster").key(&ops)).await?.expect(200)?;
    let alone = cluster.ids().into_iter().find(|id| status["leader"] != *id).context("no follower")?;
    let others: Vec<u64> = cluster.ids().into_iter().filter(|id| *id != alone).collect();
    cluster.pause(alone)?;
    let revoke = Call::new(Method::DELETE, "/v1/access/keys/shop-web").key(&ops);
    http::call(cluster.admin(others[0]), &revoke).await?.expect(200)?;
    for id in &others {
        ensure!(buy(&cluster, *id, &shop, "late").await?.status == 401, "node {id} accepts a revoked key");
        cluster.pause(*id)?;
    }
    cluster.resume(alone)?;
    let until = std::time::Instant::now() + ASKED_FOR;
    while std::time::Instant::now() < until {
        let list = http::call(cluster.api(alone), &Call::get("/v1/orders?buyer=ann").key(&shop)).await?;
        ensure!([401, 503].contains(&list.status), "the node that is cut off shows orders: {list:?}");
        tokio::time::sleep(ASKED_EVERY).await;
    }
    ensure!(http::call(cluster.api(alone), &Call::get("/v1/time")).await?.status == 200, "what needs no key goes on");
    for id in others {
        cluster.resume(id)?;
    }

    let log = wait::until("the acts", APPLIED_WITHIN, async || {
        let log = http::call(cluster.admin(alone), &Call::get("/v1/access/log").key(&ops)).await.ok()?;
        log.expect(200).ok()
    })
    .await?;
    let acts: Vec<_> = log["acts"].as_array().context("no acts")?.iter().map(|act| (act["who"].as_str(), act["act"].as_str())).collect();
    ensure!(acts.first() == Some(&(Some("ops.1"), Some("key revoke shop-web"))), "{log}");

    let dir = cluster.dir().to_owned();
    cluster.stop_all().await?;
    for key in [&ops, &shop] {
        let proof = key.rsplit('.').next().context("no proof")?;
        for file in files::below(&dir)? {
            ensure!(memchr::memmem::find(&fs::read(&file)?, proof.as_bytes()).is_none(), "a key is in {}", file.display());
        }
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_missed_the_change_to_keys_does_not_serve_everybody() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = start(&turn).await?;
    let ops = keys::create(cluster.admin(1), &keys::root(program!(), cluster.dir()).await?, "ops", "operator").await?;
    let late = cluster.follower().await?;
    cluster.kill(late).await?;
    let up = cluster.up();
    keys::set_mode(cluster.admin(up[0]), "", "keys").await?;
    for id in up {
        cluster.kill(id).await?;
    }
    cluster.spawn(late)?;
    let ask = async || http::call(cluster.admin(late), &Call::get("/v1/skus")).await.ok();
    let skus = wait::until("the node to listen", APPLIED_WITHIN, ask).await?;
    ensure!(skus.problem().as_deref() == Some("stale"), "it still believes in mode `open`: {skus:?}");
    cluster.start_all().await?;
    let listed = |key: &str| Call::get("/v1/skus").key(key);
    ensure!(http::call(cluster.admin(late), &listed("")).await?.status == 401);
    ensure!(http::call(cluster.admin(late), &listed(&ops)).await?.status == 200);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_secret_opens_nothing_at_the_nodes_that_still_have_it() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = start(&turn).await?;
    let old = keys::root(program!(), cluster.dir()).await?;
    keys::set_mode(cluster.admin(1), &old, "keys").await?;
    fs::write(cluster.dir().join("access.secret"), "b".repeat(64))?;
    let new = keys::root(program!(), cluster.dir()).await?;
    cluster.stop(1).await?;
    cluster.spawn(1)?;
    let renew = Call::new(Method::PATCH, "/v1/access").json(&serde_json::json!({ "new_secret": true }));
    let renewed = async || http::call(cluster.admin(1), &renew.clone().key(&new)).await.ok().filter(|answer| answer.status == 200);
    wait::until("the new secret", APPLIED_WITHIN, renewed).await?;

    for id in [2, 3] {
        for line in ["backup --out stolen", "access open", "access new-secret", "key create eve --role operator"] {
            let said = command_line::enter(&cluster, id, &old, line).await?;
            ensure!(said.code == Some(1) && said.stderr.contains("secret that was replaced"), "node {id}, {line}: {said:?}");
        }
    }
    // Mode `open` lets everybody change the policy, but not back to that secret.
    keys::set_mode(cluster.admin(1), &new, "open").await?;
    ensure!(http::call(cluster.admin(2), &renew).await?.problem().as_deref() == Some("no-access-secret"));
    cluster.end().await
}
