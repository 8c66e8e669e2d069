//! `holdfast dev` as users run it.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::paths;
use holdfast_tests::command_line::{self, holdfast};
use holdfast_tests::dev::Dev;
use holdfast_tests::http::{self, Call};
use holdfast_tests::process::{Process, Signal, send};
use holdfast_tests::turn::Turn;
use holdfast_tests::{limits, ports, program, wait};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::Command;

#[tokio::test(flavor = "multi_thread")]
async fn dev_prints_ready_sells_and_finds_its_data_on_other_ports() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let data = room.path().join("cluster");
    let dev = Dev::start(&turn, program!(), &data, ports::free_base(3)?).await?;
    let order = buy_demo(&dev, 1, "first").await?;
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");

    let dev = Dev::start(&turn, program!(), &data, ports::free_base(3)?).await?;
    for id in 1..=3 {
        let found = http::call(dev.api(id), &Call::get(format!("/v1/orders/{order}"))).await?.expect(200)?;
        ensure!(found["id"] == order.as_str(), "node {id} returns {found}");
    }
    let again = buy_demo(&dev, 2, "first").await?;
    ensure!(again == order, "the key made another order after the restart: {again}");
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    for id in 1..=3 {
        ensure!(!data.join(format!("node-{id}.pid")).exists(), "node {id} did not remove its PID file");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_demo_sells_with_a_node_down_and_sells_nothing_twice_after_a_restart() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let mut left = Vec::new();
    for run in ["first", "second"] {
        let mut dev = Dev::start_with(&turn, program!(), &room.path().join("cluster"), ports::free_base(3)?, &["--demo"]).await?;
        let shop = dev.said("Open the demo at").await?.rsplit("//").next().unwrap_or_default().parse()?;
        let read = async |path: &str| http::call(shop, &Call::get(path)).await?.expect(200);
        let (theatre, prices) = (read("/v1/skus/theatre/availability").await?, read("/shop/page/settings.json").await?);
        ensure!(theatre["picture"].is_string(), "{theatre}");
        left.push(theatre["available"].as_u64().context("no seats")?);
        for sku in prices["skus"].as_object().context("no prices")?.keys() {
            read(&paths::fill(paths::AVAILABILITY, sku)).await?;
        }
        let presale = http::call(shop, &Call::post("/demo/presale", &json!({}))).await?;
        ensure!(presale.header("location") == Some("/shop/premiere?presale=fans"), "the presale's queue cannot be joined");
        let report =
            async || http::call(dev.admin(2), &Call::get("/v1/skus/festival/report")).await.ok()?.expect(200).ok()?.get("report").cloned();
        let report = wait::until("the report of the festival", limits::READY_WITHIN, report).await?;
        // Late buyers keep changing only Sunday's figures.
        let saturday = http::call(dev.admin(2), &Call::get("/v1/skus/festival-saturday")).await?.expect(200)?;
        ensure!(report["items"][1]["sold"] == saturday["confirmed"], "{report}");
        ensure!(report["line"]["served"].as_u64() < report["line"]["joined"].as_u64(), "its draw has losers: {report}");
        ensure!(report["adjustments"].as_array().is_some_and(|changes| changes.len() == 1), "it is played once: {report}");
        let at_node = http::call(dev.api(2), &Call::get("/demo/pay")).await?;
        ensure!(at_node.status == 404, "a node has the stand-in payment");
        send(Signal::KILL, dev.pid(1)?)?;
        let order = json!({ "buyer": "ann", "lines": [{ "sku": "theatre-Front-Adult", "quantity": 2 }] });
        // As the page does: the proxy repeats no write that may have reached the dead node.
        let placed = async || {
            http::call(shop, &Call::post(paths::ORDERS, &order).header("idempotency-key", run))
                .await
                .ok()
                .filter(|answer| answer.status < 500)
        };
        wait::until("an answer to the order", limits::READY_WITHIN, placed).await?.expect(201)?;
        let console = http::call(shop, &Call::get("/demo/console")).await?;
        ensure!(console.header("location") == Some(&format!("http://{}{}", dev.admin(2), paths::CONSOLE)), "the console of a dead node");
        ensure!(dev.interrupt().await?.is_some(), "Ctrl-C must end `dev`");
    }
    ensure!(left[0] == left[1] + 2, "the theatre had {left:?} seats");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shop_page_and_a_shop_share_one_address_and_keep_their_key() -> Result<()> {
    let turn = Turn::share().await?;
    let (room, listener) = (tempfile::tempdir()?, tokio::net::TcpListener::bind("127.0.0.1:0").await?);
    let (address, settings) = (listener.local_addr()?.to_string(), room.path().join("settings.json"));
    // A shop that answers with the head of each request.
    let shop = tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut head = [0; 4096];
            let length = stream.read(&mut head).await?;
            let body = json!(String::from_utf8_lossy(&head[..length]).to_lowercase()).to_string();
            stream
                .write_all(format!("HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len()).as_bytes())
                .await?;
        }
        anyhow::Ok(())
    });
    let mut keys = Vec::new();
    for run in ["first", "second"] {
        std::fs::write(&settings, r#"{"price":"€1"}"#)?;
        let options = ["--shop", &address, "--shop-settings", &settings.to_string_lossy(), "--keys"];
        let mut dev = Dev::start_with(&turn, program!(), &room.path().join("cluster"), ports::free_base(3)?, &options).await?;
        let front: SocketAddr = dev.said("buy").await?.split('/').nth(2).context("no address")?.parse()?;
        std::fs::write(&settings, r#"{"price":"€2"}"#)?;
        ensure!(http::call(front, &Call::get("/shop/page/settings.json")).await?.expect(200)?["price"] == "€2");
        ensure!(http::call(front, &Call::get("/shop/demo")).await?.header("content-type").is_some_and(|kind| kind.contains("html")));
        let seen = http::call(front, &Call::get("/checkout?order=7").header("cookie", "s=1")).await?.expect(200)?.to_string();
        ensure!(["get /checkout?order=7 ", "cookie: s=1", &format!("host: {front}")].iter().all(|part| seen.contains(part)), "{seen}");

        let key = std::fs::read_to_string(dev.data().join("shop.key"))?;
        let order = json!({ "buyer": "ann", "lines": [{ "sku": "demo", "quantity": 1 }] });
        let order = || Call::post(paths::ORDERS, &order).header("idempotency-key", run);
        ensure!(http::call(front, &order()).await?.status == 401 && !dev.printed().contains(key.trim()));
        http::call(front, &order().header("authorization", format!("Bearer {}", key.trim()))).await?.expect(201)?;
        keys.push(key);
        ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    }
    shop.abort();
    ensure!(keys[0] == keys[1], "the shop's key has changed");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn dev_tells_of_a_killed_child_and_serve_brings_it_back() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let data = room.path().join("cluster");
    let dev = Dev::start(&turn, program!(), &data, ports::free_base(3)?).await?;
    send(Signal::KILL, dev.pid(2)?)?;
    wait::until("dev to report the killed node", limits::READY_WITHIN, async || dev.printed().lines().any(tells_of_node_two).then_some(()))
        .await?;
    buy_demo(&dev, 1, "without-two").await?;

    let mut command = Command::new(program!());
    command.arg("serve").arg("--config").arg(data.join("cluster.toml")).args(["--node", "2"]).arg("--data").arg(data.join("node-2"));
    let mut serve = Process::start(command, &room.path().join("by-hand.log"))?;
    wait::until("node 2 to be ready", limits::READY_WITHIN, async || {
        http::call(dev.api(2), &Call::get("/readyz")).await.is_ok_and(|answer| answer.status == 200).then_some(())
    })
    .await?;
    buy_demo(&dev, 2, "at-two").await?;
    serve.signal(Signal::TERM)?;
    ensure!(serve.wait(limits::STOPPED_WITHIN).await?.success(), "`serve` must stop cleanly");
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dev_of_three_grows_to_five_and_runs_on_without_a_removed_node() -> Result<()> {
    let turn = Turn::share().await?;
    let (room, base) = (tempfile::tempdir()?, ports::free_base(5)?);
    let data = room.path().join("cluster");
    let dev = Dev::start(&turn, program!(), &data, base).await?;
    buy_demo(&dev, 1, "before").await?;
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");

    let mut dev = Dev::start_with(&turn, program!(), &data, base, &["--nodes", "5"]).await?;
    buy_demo(&dev, 5, "at-five").await?;
    for change in ["promote", "remove"] {
        let admin = format!("http://{}", dev.admin(1));
        let command = holdfast(program!(), &["member", change, "5", "--admin", &admin]);
        let said = command_line::run_within(command, limits::READY_WITHIN).await?;
        ensure!(said.code == Some(0) && said.stdout.starts_with("node 5 "), "{change}: {said:?}");
    }
    dev.said("node 5 ended (exit code 4)").await?;
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");

    let mut dev = Dev::start(&turn, program!(), &data, base).await?;
    ensure!(dev.said("ready").await?.starts_with("ready: 4 nodes serve"), "{}", dev.printed());
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_nodes_of_a_killed_dev_do_not_outlive_it() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let dev = Dev::start(&turn, program!(), &room.path().join("cluster"), ports::free_base(3)?).await?;
    dev.kill().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dev_whose_nodes_were_all_stopped_says_so() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let dev = Dev::start(&turn, program!(), &room.path().join("cluster"), ports::free_base(3)?).await?;
    for id in 1..=3 {
        send(Signal::TERM, dev.pid(id)?)?;
    }
    wait::until("dev to end", limits::STOPPED_WITHIN, async || dev.printed().contains("error: no node is left").then_some(())).await
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_ask_for_huge_pages_where_the_system_grants_them_on_request() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let dev = Dev::start(&turn, program!(), &room.path().join("cluster"), ports::free_base(3)?).await?;
    let on_request = std::fs::read_to_string("/sys/kernel/mm/transparent_hugepage/enabled").is_ok_and(|mode| mode.contains("[madvise]"));
    let areas = std::fs::read_to_string(format!("/proc/{}/smaps", dev.pid(1)?))?;
    let has_asked = areas.lines().any(|line| line.starts_with("VmFlags:") && line.contains(" hg"));
    ensure!(has_asked || !on_request, "no memory of the node is marked for huge pages");
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_dev_on_a_directory_in_use_leaves_and_changes_nothing() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let dev = Dev::start(&turn, program!(), &room.path().join("cluster"), ports::free_base(3)?).await?;
    let data = dev.data().display().to_string();
    let config = std::fs::read(dev.data().join("cluster.toml"))?;
    for other_ports in [&[][..], &["--base-port", "20000"]] {
        let said = command_line::run(holdfast(program!(), &[&["dev", "--data", &data], other_ports].concat())).await?;
        ensure!(said.code == Some(4) && said.stderr.contains("in use"), "{said:?}");
    }
    ensure!(std::fs::read(dev.data().join("cluster.toml"))? == config, "the running cluster's configuration was changed");
    buy_demo(&dev, 1, "still-serving").await?;
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dev_on_ports_of_another_cluster_is_never_ready() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    let base = ports::free_base(3)?;
    let dev = Dev::start(&turn, program!(), &room.path().join("cluster"), base).await?;
    // The first cluster answers at all addresses of the second.
    for attempt in 0..3 {
        let data = room.path().join(format!("other-{attempt}")).display().to_string();
        let said = command_line::run(holdfast(program!(), &["dev", "--data", &data, "--base-port", &base.to_string()])).await?;
        ensure!(said.code == Some(1) && said.stderr.contains("could not start"), "{said:?}");
        ensure!(!said.stdout.lines().any(|line| line.starts_with("ready")), "{said:?}");
    }
    buy_demo(&dev, 1, "still-serving").await?;
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn dev_at_every_address_asks_for_keys_and_has_no_demo() -> Result<()> {
    let turn = Turn::share().await?;
    let room = tempfile::tempdir()?;
    for keyless in ["--demo", "--test-clock"] {
        let said = command_line::run(holdfast(program!(), &["dev", "--bind-host=0.0.0.0", keyless])).await?;
        ensure!(said.code == Some(2) && said.stderr.contains("--bind-host 127.0.0.1"), "{said:?}");
    }
    let data = room.path().join("cluster");
    let dev = Dev::start_with(&turn, program!(), &data, ports::free_base(1)?, &["--bind-host=0.0.0.0", "--nodes=1"]).await?;
    let key = std::fs::read_to_string(data.join("operator.key"))?;
    http::call(dev.admin(1), &Call::get("/v1/orders")).await?.expect(401)?;
    http::call(dev.admin(1), &Call::get("/v1/orders").key(key.trim())).await?.expect(200)?;
    ensure!(dev.interrupt().await? == Some(0), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

/// Whether a line reports the end of node 2, in any wording.
fn tells_of_node_two(line: &str) -> bool {
    line.contains("node 2") && ["died", "exited", "ended", "killed", "stopped", "left"].iter().any(|word| line.contains(word))
}

/// Orders one unit of the demo SKU at node `id` and returns the order's id.
async fn buy_demo(dev: &Dev, id: u16, key: &str) -> Result<String> {
    let skus = http::call(dev.admin(id), &Call::get("/v1/skus")).await?.expect(200)?;
    let sku = first_sku(&skus).with_context(|| format!("no demo SKU in {skus}"))?;
    let body = json!({ "buyer": "newcomer", "lines": [{ "sku": sku, "quantity": 1 }] });
    let call = Call::post("/v1/orders", &body).header("idempotency-key", key);
    // A node that the test has just killed may have been the leader.
    let order = http::definite(dev.api(id), &call, limits::READY_WITHIN).await?.expect(201)?;
    Ok(order["id"].as_str().context("an order without an id")?.to_owned())
}

fn first_sku(skus: &Value) -> Option<String> {
    Some(skus["skus"].as_array()?.first()?["sku"].as_str()?.to_owned())
}
