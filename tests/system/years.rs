//! A cluster a year after its sales: old orders are cancelled, settings change, SKUs are retired and buyers erased.

use std::fs;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use holdfast_api::Time;
use holdfast_tests::cluster::{Cluster, Start};
use holdfast_tests::keys::{self, SECRET_FILE};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{program, wait};
use serde_json::{Value, json};

use crate::sales::Operator;

const DAY_MS: u64 = 86_400_000;

/// Starts these nodes with clocks that are a year ahead, and waits until the state has forgotten all orders but `left`.
async fn start_a_year_later(cluster: &mut Cluster, nodes: &[u64], key: &str, left: u64) -> Result<()> {
    for id in nodes {
        cluster.spawn_as(*id, &Start { more: vec![format!("--clock-offset-ms={}", 365 * DAY_MS)], ..Start::default() })?;
    }
    for id in nodes {
        cluster.ready(*id).await?;
    }
    let shop = Operator(cluster, key);
    let has_forgotten = async || (shop.run("settings show").await.ok()?["remembered_orders"] == left).then_some(());
    wait::until("the state to forget the orders", READY_WITHIN, has_forgotten).await
}

async fn buy(shop: &Operator<'_>, what: &str) -> Result<String> {
    shop.run(&format!("buy {what} --confirm")).await?["id"].as_str().map(str::to_owned).context("no id")
}

async fn sold(shop: &Operator<'_>, sku: &str) -> Result<Value> {
    Ok(shop.run(&format!("sku audit {sku}")).await?["confirmed"].take())
}

async fn prints(shop: &Operator<'_>, line: &str, text: &str) -> Result<()> {
    let said = shop.enter(line).await?;
    ensure!(said.code == Some(0) && said.stdout.contains(text), "{line}: {said:?}");
    Ok(())
}

fn tomorrow() -> Result<Time> {
    Ok(Time(u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis())? + DAY_MS))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_year_later_all_of_it_works_with_keys_and_a_node_down_and_outlasts_a_restore() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().set("access", "secret_file", SECRET_FILE))?;
    fs::write(cluster.dir().join(SECRET_FILE), "a".repeat(64))?;
    cluster.start_all().await?;
    let root = keys::root(program!(), cluster.dir()).await?;
    let shop = Operator(&cluster, &root);
    let key = async |role: &str| anyhow::Ok(shop.enter(&format!("key create {role} --role {role}")).await?.stdout.trim().to_owned());
    // The key of root ends after an hour.
    let (operator, merchant, backup) = (key("operator").await?, key("merchant").await?, key("backup").await?);
    shop.run_all(&["access keys", "sale create tour", "sku create adult --sale tour --stock 9", "sku create mug --stock 9"]).await?;
    shop.run_all(&["sku create cap --stock 0", &format!("line set cap --draw-at {}", tomorrow()?), "line join cap --buyer ann"]).await?;
    let (anns, bobs) = (buy(&shop, "mug:3 --buyer ann --reference WEB-1").await?, buy(&shop, "adult:4 mug:2 --buyer bob").await?);
    shop.is_refused("buyer erase ann --apply", "buyer-active").await?;
    cluster.stop_all().await?;

    start_a_year_later(&mut cluster, &[1, 2], &operator, 0).await?;
    let (shop, merchant) = (Operator(&cluster, &operator), Operator(&cluster, &merchant));
    a_part_of_an_old_order_returns_once(&merchant, &bobs).await?;
    a_retired_sale_frees_its_names_and_its_orders_return_to_nobody(&merchant, &bobs).await?;
    merchant.is_refused("buyer erase ann --apply", "forbidden").await?;
    an_erased_buyer_is_shown_as_that(&shop, &anns).await?;
    merchant.is_refused("settings set max_skus=7", "forbidden").await?;
    shop.run("settings set max_skus=7 cancel_window=1d").await?;
    for act in ["settings set", "sku retire tour", "buyer erase"] {
        prints(&shop, "audit log", act).await?;
    }
    ensure!(!shop.enter("audit log").await?.stdout.split_whitespace().any(|word| word == "ann"), "an act has the name");
    prints(&shop, "key list --json", r#""role": "backup""#).await?;
    Operator(&cluster, &backup).is_refused("order list", "forbidden").await?;
    Operator(&cluster, &backup).run("backup --out saved").await?;

    cluster.kill_all().await?;
    cluster.ids().into_iter().try_for_each(|id| fs::remove_dir_all(cluster.data(id)))?;
    Operator(&cluster, "").run("restore saved --out .").await?;
    start_a_year_later(&mut cluster, &[1, 2], &operator, 0).await?;
    let shop = Operator(&cluster, &operator);
    shop.run("catch-up end").await?;
    let settings = shop.run("settings show").await?;
    ensure!(settings["max_skus"] == 7 && settings["cancel_window_ms"] == DAY_MS, "{settings}");
    for id in [&anns, &bobs, &anns, &bobs] {
        let order = shop.run(&format!("order cancel {id} --any-age")).await?;
        ensure!(order["status"] == "cancelled" && (order["erased"] == true) == (*id == anns), "{order}");
    }
    ensure!(sold(&shop, "mug").await? == 0 && shop.run("sku show adult").await?["available"] == 5);
    shop.run("sku audit").await?;
    cluster.end().await
}

async fn a_part_of_an_old_order_returns_once(shop: &Operator<'_>, id: &str) -> Result<()> {
    shop.is_refused(&format!("order cancel {id}"), "add --any-age").await?;
    shop.is_refused(&format!("order cancel {id} mug:3 --any-age"), "more-than-left").await?;
    for _ in 0..2 {
        let order = shop.run(&format!("order cancel {id} mug --any-age --key return-1")).await?;
        ensure!(order["lines"] == json!([{ "sku": "adult", "quantity": 4 }, { "sku": "mug", "quantity": 1 }]), "{order}");
    }
    ensure!(sold(shop, "mug").await? == 4);
    Ok(())
}

async fn a_retired_sale_frees_its_names_and_its_orders_return_to_nobody(shop: &Operator<'_>, id: &str) -> Result<()> {
    shop.is_refused("sale retire tour --apply", "holdfast sku close tour").await?;
    shop.run("sku close tour").await?;
    shop.is_refused("sku retire tour --apply", "holdfast sale retire tour").await?;
    prints(shop, "sale retire tour", "2 SKUs to retire. Nothing was changed").await?;
    ensure!(sold(shop, "adult").await? == 4);
    prints(shop, "sale retire tour --apply", "2 SKUs retired.").await?;
    shop.is_refused("sku show adult", "unknown-sku").await?;

    shop.run("sku create adult --stock 5").await?;
    ensure!(shop.run("order cancel --sku adult").await?["orders"] == json!([]), "the new SKU has taken over an old order");
    prints(shop, &format!("order show {id}"), "retired: adult").await?;
    prints(shop, &format!("order cancel {id} adult --any-age"), "adult:3 mug:1").await?;
    ensure!(shop.run("sku show adult").await?["available"] == 5);
    Ok(())
}

async fn an_erased_buyer_is_shown_as_that(shop: &Operator<'_>, id: &str) -> Result<()> {
    prints(shop, "buyer erase ann", "1 order and 1 place to erase. Nothing was changed").await?;
    prints(shop, &format!("order show {id}"), "WEB-1").await?;
    prints(shop, "buyer erase ann --apply", "1 order and 1 place erased.").await?;
    prints(shop, "buyer erase ann --apply", "No order and no place has this name").await?;
    for line in [format!("order show {id}").as_str(), "order list", "line list cap"] {
        prints(shop, line, "(buyer erased)").await?;
    }
    prints(shop, "order export", &format!("\"{id}\",\"confirmed\",\"\",\"\",\"mug\",\"3\"")).await?;
    prints(shop, "line export cap", "\"erased\"").await?;
    prints(shop, "line verify cap", "the order of 1 ticket follows from the public data").await?;
    shop.is_refused(&format!("order cancel {id} mug --any-age"), "order-erased").await
}

#[tokio::test(flavor = "multi_thread")]
async fn calling_off_spares_a_retired_namesake_outside_the_sale() -> Result<()> {
    for (options, is_by_cluster) in [(crate::options(), true), (crate::options().hold_upgrade(), false)] {
        let cluster = Cluster::shared(options.nodes(1)).await?;
        let shop = Operator(&cluster, "");
        shop.run_all(&["sale create fair", "sku create pass --sale fair --stock 5"]).await?;
        for (create, buy) in [("sku create day --stock 5", "buy day pass"), ("sku create day --stock 5 --sale fair", "buy day")] {
            shop.run_all(&[create, &format!("{buy} --buyer ann --confirm"), "sku close day", "sku retire day --apply"]).await?;
        }
        let cancel = "order cancel --sale fair --past refund --apply";
        if !is_by_cluster {
            // The command knows retired goods only by their names.
            shop.is_refused(cancel, "1 order could not be cancelled").await?;
        }
        let basket = shop.run(cancel).await?["orders"][usize::from(is_by_cluster)].take();
        ensure!(basket["action"] == "cancelled" && basket["keeps"] == json!([{ "sku": "day", "quantity": 1 }]), "{basket}");
        cluster.end().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_old_event_is_called_off_and_retired_with_its_line() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sku create gig --stock 9", "sku create mug --stock 9", "sale create drop", "sale create men --sale drop"]).await?;
    for order in ["gig:2 mug --buyer ann", "gig mug:2 --buyer bob", "gig --buyer cy"] {
        buy(&shop, order).await?;
    }
    shop.run_all(&["sku create m --sale men --stock 1", "line set drop", "line join drop --buyer di --choice m --wait"]).await?;
    shop.run_all(&["line join drop --buyer ed --choice m", "sku close drop"]).await?;
    shop.is_refused("sale retire drop --apply", "--status held").await?;
    cluster.stop_all().await?;

    // The year is an outage, which the offer outlasts.
    start_a_year_later(&mut cluster, &[1], "", 1).await?;
    let shop = Operator(&cluster, "");
    prints(&shop, "order cancel --sku m --apply", "1 released").await?;
    shop.run_all(&["buyer erase ann --apply", "buy gig --buyer fay --confirm"]).await?;
    prints(&shop, "order cancel --sku gig", "3 orders to cancel, 0 to release, 1 refused.").await?;
    let said = shop.enter("order cancel --sku gig --apply").await?;
    ensure!(said.code == Some(1) && said.stdout.contains("add --whole-orders") && said.stdout.contains("3 orders cancelled"), "{said:?}");
    let said = shop.enter("sku call-off gig --apply").await?;
    ensure!(said.code == Some(1) && said.stdout.contains("still have 2 units. Your shop has 3 refunds to make so far"), "{said:?}");
    ensure!((sold(&shop, "gig").await?, sold(&shop, "mug").await?) == (json!(2), json!(3)));
    prints(&shop, "order cancel --sku gig --apply --whole-orders --any-age", "1 order cancelled").await?;
    ensure!((sold(&shop, "gig").await?, sold(&shop, "mug").await?) == (json!(0), json!(2)));

    shop.run_all(&["sale create fair", "sku create day --sale fair --stock 5", "buy day --buyer gus --confirm", "sku close day"]).await?;
    shop.run_all(&["sku retire day --apply", "sku create day --sale fair --stock 5", "buy day:2 --buyer hal --confirm"]).await?;
    prints(&shop, "order list --sale fair", "day:1 (retired)").await?;
    prints(&shop, "sku audit fair", "retired:   day:1").await?;
    prints(&shop, "sale show fair", "include retired SKUs").await?;
    let export = shop.enter("order export --sale fair").await?.stdout;
    ensure!(export.lines().filter_map(|row| row.split(',').nth(12)).eq([r#""retired""#, r#""""#, r#""yes""#]), "{export}");
    prints(&shop, "order cancel --sale fair --past refund", "day:1 (retired)").await?;
    prints(&shop, "order cancel --sale fair", "retired or over, and have paid orders: day.").await?;
    prints(&shop, "order cancel --sku day", "1 order to cancel").await?;
    let orders = shop.run("order cancel --sale fair --refund day").await?["orders"].take();
    ensure!(orders[0]["retired"].is_null() && orders[1]["retired"] == json!(["day"]), "{orders}");
    prints(&shop, "order cancel --sale fair --refund day --apply", "2 orders cancelled").await?;
    ensure!(shop.run("sku show day").await?["available"] == 5);

    let sheet = shop.enter("line export drop").await?.stdout;
    ensure!(sheet.contains(r#""returned","m","m""#) && !sheet.contains("won"), "{sheet}");
    shop.is_refused("sale retire men --apply", "holdfast line end").await?;
    let retired = shop.run("sale retire drop --apply").await?;
    ensure!([0, 1, 2].map(|turn| retired[turn]["sku"].clone()) == ["m", "men", "drop"] && retired[2]["waiting"] == 1, "{retired}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_capacity_that_is_reached_is_raised_while_it_sells_and_bad_settings_change_nothing() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sku create mug --stock 9 --opens-at 2020-01-01T00:00:00Z", "buy mug --buyer ann"]).await?;
    let said = shop.enter("settings set max_orders=1 max_orders_per_buyer=1 max_skus=1").await?;
    ensure!(said.code == Some(0) && said.stderr.contains("`orders` is full") && said.stderr.contains("`skus` is full"), "{said:?}");
    shop.is_refused("sku create cap --stock 1", "max_skus").await?;
    for line in ["max_skus=5 max_hold_ttl=1d", "max_skus=5 max_orders=0", "max_skus=5 default_hold_ttl=8d"] {
        shop.is_refused(&format!("settings set {line}"), "malformed").await?;
    }
    ensure!(shop.run("settings show").await?["max_skus"] == 1);
    shop.run_all(&["settings set max_orders=100 max_skus=2 default_hold_ttl=90s", "buy mug --buyer bob"]).await?;
    ensure!(shop.run("sku create cap --stock 1 --opens-at 2089-01-01T00:00:00Z").await?["hold_ttl_ms"] == 90_000);

    let said = shop.enter("line set cap --any-name --draw-at 2090-01-01T00:00:00Z").await?;
    ensure!(said.code == Some(0) && said.stderr.contains("nobody gets a unit before the draw"), "{said:?}");
    cluster.end().await
}
