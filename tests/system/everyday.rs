//! Everyday commands: changing a SKU, and calling an event off.

use anyhow::{Result, ensure};
use holdfast_client::api::Time;
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::ask;
use holdfast_tests::http::{self, Call};
use holdfast_tests::operator::{self, Audit};
use holdfast_tests::sale::{Sale, SalePlan};
use serde_json::{Value, json};

use crate::sales::Operator;

async fn run(cluster: &Cluster, line: &str) -> Result<Value> {
    ask(cluster, 1, &line.split(' ').chain(["--json"]).collect::<Vec<_>>()).await?.json()
}

#[tokio::test(flavor = "multi_thread")]
async fn every_setting_is_set_and_removed_and_an_open_sale_that_stays_shut_says_why() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    operator::create_sku(cluster.admin(1), "tee", 5).await?;
    let settings = |sku: Value| {
        Value::from_iter(
            ["title", "per_buyer_limit", "hold_ttl_ms", "max_hold_ttl_ms", "opens_at", "late_confirm"].map(|field| sku[field].clone()),
        )
    };
    let set = "sku set tee --title T\u{202e} --per-buyer-limit 2 --hold-ttl-ms 10m --max-hold-ttl-ms 1h --opens-at 2090-01-01T01:00+01:00";
    let sku = run(&cluster, &format!("{set} --late-confirm reacquire")).await?;
    assert_eq!(settings(sku), json!(["T\u{202e}", 2, 600_000, 3_600_000, "2090-01-01T00:00:00.000Z", "reacquire"]));

    let said = ask(&cluster, 1, &["sku", "open", "tee"]).await?;
    assert!(said.code == Some(0) && said.stderr.contains("opens at 2090") && said.stdout.contains(r"T\u202e"), "{said:?}");
    let said = ask(&cluster, 1, &["sku", "set", "tee", "--per-buyer-limit", "0"]).await?;
    assert!(said.code == Some(1) && said.stderr.contains("For no limit"), "{said:?}");
    assert_eq!(ask(&cluster, 1, &["sku", "set", "tee", "--title", "U", "--if-version", "1"]).await?.code, Some(1));

    let sku = run(&cluster, "sku set tee --title= --per-buyer-limit none --max-hold-ttl-ms none --opens-at none").await?;
    assert_eq!(settings(sku), json!([null, null, 600_000, null, null, "reacquire"]));
    assert_eq!(ask(&cluster, 1, &["sku", "open", "tee"]).await?.stderr, "");
    run(&cluster, "sku set tee --closes-at 2001-01-01T00:00Z").await?;
    assert!(ask(&cluster, 1, &["sku", "open", "tee"]).await?.stderr.contains("ended at 2001"));
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn all_orders_of_a_sku_are_cancelled_once_even_by_two_people() -> Result<()> {
    const ORDERS: usize = 1_050;
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    run(&cluster, "sku create gig --stock 5000 --hold-ttl-ms 1h --late-confirm").await?;
    run(&cluster, "sku create tee --stock 10 --hold-ttl-ms 1h").await?;
    run(&cluster, "buy gig:2 tee:3 --buyer ann --confirm").await?;
    run(&cluster, "buy gig:2 tee:1 --buyer bob").await?;
    run(&cluster, "buy gig --buyer cy").await?;
    Sale::begin(cluster.apis(), SalePlan::new("gig", ORDERS).at_once(64)).finish().await?;
    let ordered = async |sku| Audit::of(cluster.admin(1), sku).await.map(|audit| audit.held + audit.confirmed);

    let preview = run(&cluster, "order cancel --sku gig").await?;
    assert_eq!(preview["orders"].as_array().map(Vec::len), Some(ORDERS + 3));
    assert_eq!(preview["orders"][ORDERS + 1]["returns"], json!([{ "sku": "gig", "quantity": 2 }, { "sku": "tee", "quantity": 1 }]));
    assert_eq!(preview["orders"][ORDERS + 2]["keeps"], json!([{ "sku": "tee", "quantity": 3 }]));
    assert_eq!((ordered("gig").await?, &run(&cluster, "sku show gig").await?["state"]), (ORDERS as u64 + 5, &json!("open")));

    let apply = "order cancel --sku gig --apply";
    tokio::try_join!(run(&cluster, apply), run(&cluster, apply))?;
    assert_eq!((ordered("gig").await?, ordered("tee").await?), (0, 3));
    let sku = run(&cluster, "sku show gig").await?;
    assert_eq!((&sku["state"], &sku["halt"]["kind"]), (&json!("closed"), &json!("called_off")));
    assert_eq!(run(&cluster, apply).await?["orders"], json!([]));

    run(&cluster, "sku open gig --end-call-off").await?;
    run(&cluster, "buy gig tee:2 --buyer di --confirm").await?;
    assert_eq!(run(&cluster, &format!("{apply} --whole-orders")).await?["orders"][0]["action"], "cancelled");
    assert_eq!((ordered("gig").await?, ordered("tee").await?), (0, 3));
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeated_call_off_lists_all_refunds_and_keeps_the_choice_for_retired_goods() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sale create tour", "sku create past --sale tour --stock 9", "sku create gig --sale tour --stock 9"]).await?;
    shop.run_all(&["sku create mug --stock 9", "buy past --buyer old --confirm", "sku close past", "sku retire past --apply"]).await?;
    let early = shop.run("buy gig --buyer ann --confirm").await?["id"].take();
    shop.run_all(&[&format!("order cancel {}", early.as_str().unwrap_or_default()), "buy gig:2 --buyer bob --confirm"]).await?;
    shop.run("buy gig mug --buyer cy --confirm").await?;
    shop.is_refused("sku call-off tour --apply --out nowhere/refunds.csv", "cannot write").await?;
    let preview = shop.run("sku call-off tour").await?;
    ensure!(preview["call_off"].is_null() && preview["to_cancel"] == 2 && preview["others"] == 1, "{preview}");

    http::call(cluster.admin(1), &Call::post("/v1/skus/tour/call-off", &json!({}))).await?.expect(200)?;
    let save = |name: &str| format!("sku call-off tour --out {}", cluster.dir().join(name).display());
    let said = shop.enter(&save("part.csv")).await?;
    ensure!(said.code == Some(1) && said.stderr.contains("the file is incomplete: orders still have 4 units"), "{said:?}");
    shop.run("sku call-off tour --spare past --apply").await?;
    assert_eq!(shop.enter(&save("whole.csv")).await?.code, Some(0));
    let done = shop.run("sku call-off tour --apply").await?;
    let listed: Vec<_> = (0..4).map(|row| json!([done["refunds"][row]["buyer"], done["refunds"][row]["in_call_off"]])).collect();
    assert_eq!(json!(listed), json!([["cy", true], ["bob", true], ["ann", false], [null, null]]));
    ensure!(done["units_left"] == 0 && shop.run("sale show tour").await?["confirmed"] == 1, "{done}");

    let said = shop.enter("sku open gig").await?;
    ensure!(said.stderr.contains("the sale tour is called off. To end that: holdfast sku open tour --end-call-off"), "{said:?}");
    shop.is_refused("sku open gig --end-call-off", "called off").await?;
    assert_eq!(shop.run("sku open tour --end-call-off").await?["state"], "open");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_off_names_the_items_that_are_retired_or_over_and_follows_the_choice() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    for (sale, options, buyers) in [
        ("a", " --spare a-early --refund a-fri", json!(["sun", "fri"])),
        ("b", " --past refund", json!(["sun", "fri", "early"])),
        ("c", " --past spare", json!(["sun"])),
        ("d", " --refund d-early --spare d-fri", json!(["sun", "early"])),
    ] {
        shop.run(&format!("sale create {sale}")).await?;
        for item in ["early", "fri", "sun"] {
            shop.run(&format!("sku create {sale}-{item} --sale {sale} --stock 9")).await?;
            shop.run(&format!("buy {sale}-{item}:2 --buyer {item} --confirm")).await?;
        }
        shop.run_all(&[&format!("sku close {sale}-early"), &format!("sku retire {sale}-early --apply")]).await?;
        shop.run(&format!("sku set {sale}-fri --closes-at 2020-01-01T00:00Z")).await?;
        shop.is_refused(&format!("sale call-off {sale} --spare fri --apply"), "fri is none of the goods").await?;
        let preview = shop.run(&format!("sale call-off {sale}{options}")).await?;
        let items: Value = (0..3).map(|at| json!([preview["items"][at]["state"], preview["items"][at]["paid"]])).collect();
        assert_eq!(items, json!([["retired", 2], ["over", 2], ["open", 2]]));
        assert_eq!(preview["to_cancel"].as_u64(), buyers.as_array().map(|buyers| buyers.len() as u64));

        for command in ["sale call-off", "order cancel --sale"] {
            shop.is_refused(&format!("{command} {sale} --apply"), &format!("paid orders: {sale}-early, {sale}-fri. To choose")).await?;
        }
        let refused = shop.run(&format!("sale show {sale}")).await?;
        ensure!(refused["halt"]["kind"] == "called_off" && refused["confirmed"] == 6, "{refused}");
        for run in ["first", "repeated"] {
            let said = shop.enter(&format!("sale call-off {sale}{options} --apply")).await?;
            ensure!(said.code == Some(0) && said.stderr.is_empty(), "{run}: {said:?}");
        }
        // A later run without the options keeps what was spared.
        let done = shop.run(&format!("sale call-off {sale} --apply")).await?;
        let refunded = done["refunds"].as_array().into_iter().flatten().filter(|refund| refund["in_call_off"] == true);
        assert_eq!((refunded.map(|refund| refund["buyer"].clone()).collect::<Value>(), &done["units_left"]), (buyers, &json!(0)));
    }

    shop.run_all(&["sale create e", "sku create e-fri --sale e --stock 9", "sku create e-sun --sale e --stock 9"]).await?;
    shop.run_all(&["buy e-fri --buyer ann --confirm", "buy e-fri --buyer bob", "sku set e-fri --closes-at 2020-01-01T00:00Z"]).await?;
    let report = shop.run("order cancel --sale e --past spare --apply").await?["orders"].take();
    ensure!(report[0]["buyer"] == "bob" && report[0]["action"] == "released" && report[1].is_null(), "{report}");
    let spared = shop.run("sku show e-fri").await?;
    ensure!(spared["confirmed"] == 1 && spared["held"] == 0, "{spared}");

    // Both nights are over, and then the first is retired.
    shop.run_all(&["sale create f", "sku create f-1 --sale f --stock 9", "sku create f-2 --sale f --stock 9"]).await?;
    shop.run_all(&["buy f-1 --buyer ann --confirm", "buy f-2 --buyer bob --confirm"]).await?;
    shop.run_all(&["sku set f-1 --closes-at 2020-01-01T00:00Z", "sku set f-2 --closes-at 2020-01-01T00:00Z"]).await?;
    assert_eq!(shop.run("sale call-off f --past spare").await?["to_cancel"], 0);
    shop.run_all(&["sku close f-1", "sku retire f-1 --apply"]).await?;
    let item = shop.run("sale call-off f").await?["items"][1].take();
    ensure!(item["sku"] == "f-2" && item["fate"].is_null(), "{item}");
    assert_eq!(shop.run("sale call-off f --past spare").await?["to_cancel"], 0);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn remedies_work_with_a_node_down_and_outlast_a_close() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    cluster.stop(3).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sku create gig --stock 9", "sku create drop --stock 9", "buy gig --buyer ann --confirm"]).await?;
    for line in ["sku call-off gig --apply", "sku pause drop", "sku postpone drop --to 2090-01-01T00:00Z"] {
        let said = shop.enter(line).await?;
        ensure!(said.code == Some(0), "{said:?}");
    }
    for (sku, way) in [("gig", "sku open gig --end-call-off"), ("drop", "sku resume drop")] {
        shop.run(&format!("sku close {sku}")).await?;
        for _ in 0..2 {
            let said = shop.enter(&format!("sku open {sku}")).await?;
            ensure!(said.code == Some(1) && said.stderr.contains(&format!("holdfast {way}")), "{said:?}");
        }
        ensure!(shop.run(way).await?["halt"].is_null());
    }
    shop.enter("sku remove gig").await?;
    shop.is_refused("sku show gig", "unknown-sku").await?;
    assert_eq!(shop.run("sku call-off gig").await?["in_call_off"], 1);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn resuming_moves_only_the_named_hours_and_a_settled_place_passes_the_check_of_its_draw() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sale create tour", "sku create mon --sale tour --stock 1", "sku create tue --sale tour --stock 1"]).await?;
    shop.run("sku create cap --stock 1").await?;
    crate::line::set_draw(&shop, "cap").await?;
    shop.run_all(&["line join cap --buyer ann", "buy cap --buyer ann --confirm --pass line"]).await?;
    crate::line::draw(&shop, "cap").await?;
    shop.run("line verify cap").await?;
    ensure!(shop.enter("line export cap").await?.stdout.contains("won"));

    let since: Time = serde_json::from_value(shop.run("sku pause tour").await?["halt"]["since"].take())?;
    let soon = Time(since.0 + 1);
    shop.run_all(&[&format!("sku set mon --closes-at {soon}"), &format!("sku set tue --closes-at {soon}")]).await?;
    let said = shop.enter("sku resume tour --extend tue").await?;
    ensure!(said.stderr.contains("moved: tue closes at") && said.stderr.contains("holdfast sku set mon --closes-at"), "{said:?}");
    assert_eq!(shop.run("sku show mon").await?["closes_at"], json!(soon));
    assert_ne!(shop.run("sku show tue").await?["closes_at"], json!(soon));
    cluster.end().await
}
