//! `holdfast dev --test-clock`. `tests/sdk/kit.py` uses it through the SDKs' fixtures.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{Time, paths};
use holdfast_tests::command_line::{self, holdfast};
use holdfast_tests::http::{self, Call};
use holdfast_tests::process::{Process, Signal};
use holdfast_tests::turn::Turn;
use holdfast_tests::{limits, program, wait};
use serde_json::{Value, json};

const HOUR_MS: u64 = 3_600_000;

fn address(url: &Value) -> Result<SocketAddr> {
    Ok(url.as_str().and_then(|url| url.split('/').nth(2)).context("no URL")?.parse()?)
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_has_passed_each_deadline_when_the_call_returns() -> Result<()> {
    let (_turn, room) = (Turn::share().await?, tempfile::tempdir()?);
    let output = room.path().join("output");
    let mut dev = Process::start(holdfast(program!(), &["dev", "--base-port=0", "--json", "--test-clock"]), &output)?;
    let described = async || std::fs::read_to_string(&output).ok()?.lines().find_map(|line| serde_json::from_str::<Value>(line).ok());
    let cluster = wait::until("the description of the cluster", limits::READY_WITHIN, described).await?;
    let (clock, admin) = (address(&cluster["clock"])?, address(&cluster["admin"][0])?);
    let advance = async |at: SocketAddr, body: Value| http::call(at, &Call::post("/clock/advance", &body)).await;
    let write = async |call: Call, status: u16| http::definite(admin, &call, limits::READY_WITHIN).await?.expect(status);

    let opening = advance(clock, json!({ "ms": 0 })).await?.expect(200)?["now_ms"].as_u64().context("no time")? + 24 * HOUR_MS;
    write(Call::post(paths::SKUS, &json!({ "sku": "cap", "stock": 1, "opens_at": Time(opening), "hold_ttl_ms": 600_000 })), 201).await?;
    write(Call::new("PUT".parse()?, "/v1/skus/cap/line").json(&json!({ "order": "arrival" })), 200).await?;
    for buyer in 0..5 {
        write(Call::post("/v1/skus/cap/line", &json!({ "buyer": format!("b{buyer}") })), 202).await?;
    }
    for wrong in [json!({}), json!({ "to": Time(1) }), json!({ "ms": u64::MAX }), json!({ "ms": 1, "to": Time(opening) })] {
        ensure!(advance(clock, wrong.clone()).await?.status == 400, "{wrong} is accepted");
    }
    ensure!(advance(admin, json!({ "ms": 48 * HOUR_MS })).await?.status == 404, "a node has the endpoint");

    // Each offer lasts ten minutes, and then goes to the next buyer.
    let years = 9 * 365 * 24 * HOUR_MS;
    let steps = [json!({ "ms": HOUR_MS }), json!({ "to": Time(opening) }), json!({ "ms": 25 * 60_000 }), json!({ "ms": years })];
    for (step, (served, held)) in steps.into_iter().zip([(0, 0), (1, 1), (3, 1), (5, 0)]) {
        let now = advance(clock, step).await?.expect(200)?["now_ms"].as_u64();
        for node in 0..3 {
            let api = address(&cluster["api"][node])?;
            let time = http::call(api, &Call::get(paths::TIME)).await?.expect(200)?;
            ensure!(time["now_ms"].as_u64() >= now, "{time} is before {now:?}");
            let board = http::call(api, &Call::get("/v1/skus/cap/line")).await?.expect(200)?;
            ensure!(board["served"] == served && board["held"] == held, "{served} should be served: {board}");
        }
    }
    advance(clock, json!({ "to": Time(opening) })).await?.expect(200).context("a time that has passed since the start")?;
    write(
        Call::post(paths::ORDERS, &json!({ "buyer": "ann", "lines": [{ "sku": "demo", "quantity": 1 }] }))
            .header("idempotency-key", "late"),
        201,
    )
    .await?;
    dev.signal(Signal::INT)?;
    ensure!(dev.wait(limits::STOPPED_WITHIN).await?.success(), "Ctrl-C must end `dev` with exit code 0");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_data_gets_no_test_clock() -> Result<()> {
    let room = tempfile::tempdir()?;
    let said = command_line::run(holdfast(program!(), &["dev", "--test-clock", "--data", &room.path().to_string_lossy()])).await?;
    ensure!(said.code == Some(2) && said.stderr.contains("--test-clock"), "{}", said.stderr);
    Ok(())
}
