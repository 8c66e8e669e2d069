//! What `holdfast bench` learns from real nodes.

use anyhow::{Context, Result};
use holdfast_tests::buyer::Wanted;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{against, ask, run};
use holdfast_tests::http::{self, Call};
use holdfast_tests::keys::{Keys, SECRET_FILE};
use holdfast_tests::operator::create_sku;
use holdfast_tests::program;
use holdfast_tests::turn::Turn;
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn each_serial_part_is_a_part_of_the_processor_time() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let report = ask(&cluster, 1, &["bench", "ladder", "--connections", "1", "--seconds", "2", "--json"]).await?.json()?;
    let (serial, nodes) = (&report["points"][0]["serial"], &report["points"][0]["nodes"]);
    let whole = nodes["cpu_us_per_request"].as_f64().context("no processor time")?;
    for part in ["desk_us", "consensus_us", "log_us", "apply_us"] {
        let us = serial[part].as_f64().context(part)?;
        assert!(us > 0.0 && us < whole, "{part} in {serial}, of {whole}");
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_purchase_is_what_a_shop_sends_and_counts_when_it_is_paid() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let refused = ask(&cluster, 1, &["bench", "purchase", "--hold-ms", "0"]).await?;
    assert!(refused.code == Some(2) && refused.stderr.contains("must not be 0"), "{refused:?}");

    let report = ask(&cluster, 1, &["bench", "purchase", "--connections", "4", "--seconds", "1", "--check", "--json"]).await?.json()?;
    let (point, sku) = (&report["points"][0], report["skus"][0].as_str().context("no SKU")?);
    let count = |name: &str| point["counts"][name].as_u64().context("no count");
    let (holds, paid) = (count("acknowledged")?, count("steps")?);
    assert_eq!((&report["mode"], &report["violations"]), (&json!("purchase"), &json!([])));
    assert!(paid > 4 && (paid..=paid + 4).contains(&holds), "{point}");
    let rate = point["acknowledged_per_second"].as_f64().context("no rate")?;
    assert!(rate > 0.0 && rate <= paid as f64, "{point}");

    let admin = cluster.admin(1);
    let metrics = http::call(admin, &Call::get("/metrics")).await?.body;
    let metrics = String::from_utf8_lossy(&metrics);
    let writer = metrics.lines().find_map(|line| line.strip_prefix("holdfast_serial_seconds_total{part=\"order_log\"} "));
    assert!(writer.context("no time of the order log's writer")?.parse::<f64>()? > 0.0);
    let get = async |path: String| http::call(admin, &Call::get(&path)).await?.expect(200);
    let shown = get(format!("/v1/skus/{sku}")).await?;
    assert_eq!((&shown["confirmed"], &shown["per_buyer_limit"]), (&json!(paid), &json!(4)));
    let listed = get(format!("/v1/orders?sku={sku}&status=confirmed&limit=1")).await?;
    let order = get(format!("/v1/orders/{}", listed["orders"][0]["id"].as_str().context("no order")?)).await?;
    let lengths = ["buyer", "reference", "payment"].map(|field| order[field].as_str().map(str::len));
    assert_eq!((lengths, &order["metadata"]["channel"]), ([Some(36), Some(17), Some(39)], &json!("web")), "{order}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn purchases_that_are_paid_later_keep_their_holds_open_and_are_paid_in_any_order() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let line = "bench purchase --open-holds 200 --rate 50 --connections 4 --threads 2 --seconds 1 --check --json";
    let report = ask(&cluster, 1, &line.split(' ').collect::<Vec<_>>()).await?.json()?;
    let (point, sku) = (&report["points"][0], report["skus"][0].as_str().context("no SKU")?);
    assert_eq!((&report["violations"], &point["offered_per_second"]), (&json!([]), &json!(100.0)), "{report}");

    let times = async |status: &str| -> Result<Vec<String>> {
        let path = format!("/v1/orders?sku={sku}&status={status}&limit=500");
        let page = http::call(cluster.admin(1), &Call::get(path)).await?.expect(200)?;
        Ok(page["orders"]
            .as_array()
            .context("no orders")?
            .iter()
            .filter_map(|order| order["created_at"].as_str().map(str::to_owned))
            .collect())
    };
    let (mut held, paid) = (times("held").await?, times("confirmed").await?);
    assert!((200..=204).contains(&held.len()) && json!(paid.len()) == point["counts"]["steps"], "{} held: {point}", held.len());
    held.sort_unstable();
    let is_older = |time: &String| *time < held[held.len() / 2];
    assert!(paid.iter().any(is_older) && !paid.iter().all(is_older), "neither the oldest first nor the newest: {paid:?} of {held:?}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn joined_purchases_are_whole_purchases_and_the_cluster_has_them_all() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    for wrong in [&["--joined", "--check"][..], &["--joined", "--purchases", "5", "--rate", "5"], &["--buyers", "5"]] {
        assert_eq!(ask(&cluster, 1, &[&["bench", "purchase"], wrong].concat()).await?.code, Some(2), "{wrong:?}");
    }
    let report = ask(&cluster, 1, &["bench", "purchase", "--joined", "--buyers", "32", "--seconds", "1", "--json"]).await?.json()?;
    let (point, sku) = (&report["points"][0], report["skus"][0].as_str().context("no SKU")?);
    let paid = &point["counts"]["steps"];
    assert!(paid.as_u64() >= Some(32) && point["latency"]["steps"]["p99_ms"].is_f64(), "{point}");
    assert_eq!((&report["violations"], &point["counts"]["acknowledged"]), (&json!([]), paid));

    let get = async |path: String| http::call(cluster.admin(1), &Call::get(&path)).await?.expect(200);
    assert_eq!(&get(format!("/v1/skus/{sku}")).await?["confirmed"], paid);
    let order = &get(format!("/v1/orders?sku={sku}&limit=1")).await?["orders"][0];
    let lengths = ["buyer", "reference", "payment"].map(|field| order[field].as_str().map(str::len));
    assert_eq!((lengths, &order["metadata"]["channel"]), ([Some(36), Some(17), Some(39)], &json!("web")), "{order}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn joined_purchases_that_are_paid_later_end_after_their_number_or_keep_their_rate() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    for (pace, figure, expected) in
        [("--purchases 300 --amounts", "/counts/steps", json!(300)), ("--rate 100 --seconds 1", "/offered_per_second", json!(200.0))]
    {
        let line = format!("bench purchase --joined --open-holds 200 --buyers 40 --per-request 10 --json {pace}");
        let report = ask(&cluster, 1, &line.split(' ').collect::<Vec<_>>()).await?.json()?;
        let (point, sku) = (&report["points"][0], report["skus"][0].as_str().context("no SKU")?);
        assert_eq!((&report["violations"], point.pointer(figure)), (&json!([]), Some(&expected)), "{report}");

        let get = async |path: String| http::call(cluster.admin(1), &Call::get(&path)).await?.expect(200);
        let shown = get(format!("/v1/skus/{sku}")).await?;
        assert!(shown["confirmed"] == point["counts"]["steps"] && matches!(shown["held"].as_u64(), Some(200..=240)), "{shown}");
        let order = &get(format!("/v1/orders?sku={sku}&status=confirmed&limit=1")).await?["orders"][0];
        let lengths = ["buyer", "reference", "payment"].map(|field| order[field].as_str().map(str::len));
        assert_eq!((lengths, &order["metadata"]["channel"]), ([Some(36), Some(17), Some(39)], &json!("web")), "{order}");
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payment_that_a_shop_adds_during_a_checked_run_is_no_violation() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let (api, admin) = (cluster.api(1), cluster.admin(1));
    create_sku(admin, "tee", 1_000_000).await?;
    let amend = async {
        for number in 0.. {
            let held = http::call(api, &Wanted::one("ann", &format!("key-{number}"), "tee").call()).await?.expect(201)?;
            let confirm = format!("/v1/orders/{}/confirm", held["id"].as_str().context("no id")?);
            for body in [json!({}), json!({ "payment": format!("pay-{number}") })] {
                assert_eq!(http::call(api, &Call::post(&confirm, &body)).await?.expect(200)?["payment"], body["payment"]);
            }
        }
        anyhow::bail!("the run does not end")
    };
    let said = tokio::select! {
        said = ask(&cluster, 1, &["bench", "purchase", "--connections", "1", "--seconds", "1", "--check", "--json"]) => said?,
        failed = amend => return failed,
    };
    assert_eq!(said.json()?["violations"], json!([]));
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn browsers_buy_with_tokens_on_one_connection_each_while_a_shop_confirms() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().nodes(1).set("access", "secret_file", SECRET_FILE))?;
    std::fs::write(cluster.dir().join(SECRET_FILE), "5".repeat(64))?;
    cluster.start_all().await?;
    let keys = Keys::require(program!(), cluster.dir(), cluster.admin(1)).await?;
    let bench = async |line: &str| {
        let mut command = against(program!(), &[cluster.node(1)], &line.split(' ').collect::<Vec<_>>());
        command.env("HOLDFAST_KEY", &keys.operator).env("HOLDFAST_SHOP_KEY", &keys.shop);
        run(command).await
    };
    for (button, succeeded, sold_out) in [("seat", 6, 4), ("join", 10, 0)] {
        let line = format!("bench opening --button {button} --pages 10 --stock 6 --threads 2 --seconds 1 --within-ms 100 --json");
        let report = bench(&line).await?.json()?;
        let phases = report["phases"].as_array().context("no phases")?;
        let sum = |count: &str| phases.iter().filter_map(|phase| phase.pointer(count)?.as_u64()).sum::<u64>();
        assert_eq!(["/arrived", "/connections", "/succeeded", "/refused/sold-out"].map(sum), [10, 10, succeeded, sold_out], "{report}");
        assert_eq!(phases[2]["confirms"]["failed"], json!({}), "{report}");
        assert!(phases[2]["confirms"]["new_client"]["count"].as_u64() > Some(0), "{report}");
    }

    let report = bench("bench visits --buyers 2 --at 50 --seconds 2 --json").await?.json()?;
    assert!(report["capacity_per_second"].as_f64() > Some(0.0) && report["phases"][1]["what"] == "50 %", "{report}");

    let refused = bench(&format!("bench opening --pages 1 --front https://{}", cluster.api(1))).await?;
    assert!(refused.code != Some(0) && refused.stderr.contains("does not answer with TLS"), "{refused:?}");
    cluster.end().await
}
