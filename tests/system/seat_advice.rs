//! The commands refuse a sale that could sell too much, and their advice is safe when followed to the letter.

use std::fs;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use serde_json::json;

use crate::sales::Operator;

/// One node whose sale `gala` has sold all of row A. Also returns the id of a plan with the rows A and B.
async fn gala() -> Result<(Cluster, String)> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    for (name, rows) in [("old.csv", "A,1..2,seats"), ("grown.csv", "A..B,1..2,seats"), ("new.csv", "B,1..2,extra")] {
        fs::write(cluster.dir().join(name), format!("row,seats,category\n{rows}\n"))?;
    }
    let shop = Operator(&cluster, "");
    are_quiet(&shop, &["sale create gala", "plan import old.csv --sale gala --apply", "buy gala-seats:2 --buyer ann --confirm"]).await?;
    let plan = says(&shop, "plan add grown.csv", "").await?.trim().to_owned();
    Ok((cluster, plan))
}

/// All that a successful command prints, which must contain `text`.
pub(crate) async fn says(shop: &Operator<'_>, line: &str, text: &str) -> Result<String> {
    let said = shop.enter(line).await?;
    let all = said.stdout + &said.stderr;
    ensure!(said.code == Some(0) && all.contains(text), "{line}: {all}");
    Ok(all)
}

async fn are_quiet(shop: &Operator<'_>, lines: &[&str]) -> Result<()> {
    for line in lines {
        let said = says(shop, line, "").await?;
        ensure!(!said.to_lowercase().contains("warning"), "{line}: {said}");
    }
    Ok(())
}

/// The command of a message that begins with `start`, with its placeholders filled in.
pub(crate) fn advised(said: &str, start: &str) -> Result<String> {
    let command = said.split("holdfast ").find(|rest| rest.starts_with(start)).and_then(|rest| rest.split(['`', '\n']).next());
    Ok(command.with_context(|| format!("no {start} in {said}"))?.replace("FILE", "new.csv").replace("UNITS", "3"))
}

/// The message of a command that must fail, which must contain `text`.
async fn refusal(shop: &Operator<'_>, line: &str, text: &str) -> Result<String> {
    let said = shop.enter(line).await?;
    ensure!(said.code != Some(0) && said.stderr.contains(text), "{line}: {said:?}");
    Ok(said.stderr)
}

#[tokio::test(flavor = "multi_thread")]
async fn every_way_to_a_repeated_seat_is_refused_and_the_advice_adds_only_the_new_row() -> Result<()> {
    let (cluster, plan) = gala().await?;
    let shop = Operator(&cluster, "");
    let said = refusal(&shop, "plan import grown.csv --sale gala --apply", "gala-seats").await?;
    ensure!(!said.contains("sku remove") && !said.contains("import into another"), "{said}");
    are_quiet(&shop, &["sale create inner --sale gala", &format!("sku create loose --plan {plan}")]).await?;
    for (way, sku) in [
        (format!("sku create more --sale gala --plan {plan}").as_str(), "more"),
        (&format!("sale create more --sale gala --plan {plan}"), "more"),
        ("plan import grown.csv --sale inner --apply", "inner-seats"),
        ("sale add inner loose", "loose"),
    ] {
        ensure!(refusal(&shop, way, "gala-seats has the seat A-1 too").await?.contains("--separate-seats"));
        are_quiet(&shop, &[&format!("{way} --separate-seats"), "sale show gala", &format!("sku remove {sku}")]).await?;
    }

    are_quiet(&shop, &[&advised(&said, "plan import")?, "sale show gala"]).await?;
    ensure!(shop.run("buy gala-extra:2 --buyer bob").await?["lines"][0]["seats"] == json!(["B-1", "B-2"]));
    shop.is_refused("buy gala-extra --buyer cy", "sold-out").await?;

    shop.run_all(&["sku close gala-seats", "sku retire gala-seats --apply"]).await?;
    shop.is_refused("plan import old.csv --sale gala --apply", "The retired gala-seats has sold seats").await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_are_unlimited_only_if_the_command_says_so() -> Result<()> {
    let (cluster, plan) = gala().await?;
    let shop = Operator(&cluster, "");
    are_quiet(&shop, &["sale create floor --sale gala --stock 9", "sku create standing --sale floor", "sale create club"]).await?;
    are_quiet(&shop, &[&format!("sale create day --plan {plan}"), "sku create adult --sale day"]).await?;
    for line in ["sku create child --sale gala", "sku create guest --sale club"] {
        shop.is_refused(line, "--stock none").await?;
        ensure!(shop.run(&format!("{line} --stock none")).await?["unlimited"] == true);
    }
    shop.is_refused("sku create mug --stock none", "--sale").await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_lifts_no_last_limit_and_puts_nothing_on_sale() -> Result<()> {
    let (cluster, plan) = gala().await?;
    let shop = Operator(&cluster, "");
    are_quiet(&shop, &["sale create club --stock 9", "sale create free", "sku create guest --sale club"]).await?;
    says(&shop, "sku adjust guest --delta -1 --reason slip", "as good as no limit").await?;
    shop.is_refused("sale add free guest", "never sell out").await?;
    let said = refusal(&shop, "sale take-out club guest", "never sell out").await?;
    are_quiet(&shop, &[&advised(&said, "sku set")?]).await?;
    let said = refusal(&shop, "sale add free guest", "Close it first").await?;
    are_quiet(&shop, &[&advised(&said, "sku close")?, "sale add free guest"]).await?;
    shop.is_refused("buy guest --buyer ann", "closed").await?;
    // A train has no stock, but its seats limit it.
    shop.run_all(&[&format!("sku create g1 --sale club --plan {plan} --stops A,B,C"), "sku close g1", "sale take-out club g1"]).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn ticket_kinds_of_an_import_share_their_seats_and_their_limit() -> Result<()> {
    const IMPORT: &str = "plan import list.csv --sale day --per-buyer-limit 2 --hold-ttl-ms 1h --apply --kinds";
    let (cluster, _) = gala().await?;
    let shop = Operator(&cluster, "");
    fs::write(cluster.dir().join("list.csv"), "Row,Seat,Price Level\nA,1,gold\nA,2,gold\nB,1,tin\nB,2,tin\nB,3,tin\n")?;
    shop.is_refused("plan import old.csv --sale gala --kinds adult,child --apply", "without --kinds").await?;
    shop.run("sale create day").await?;
    shop.is_refused(&format!("{IMPORT} adult,adult"), "two SKUs would have the name day-gold-adult").await?;
    says(&shop, &format!("{IMPORT} adult,child"), "6 SKUs created").await?;
    says(&shop, &format!("{IMPORT} adult,child"), "All SKUs exist").await?;
    let order = shop.run("buy day-gold-adult day-gold-child --buyer ann").await?;
    ensure!(order["lines"][0]["seats"] == json!(["A-1"]) && order["lines"][1]["seats"] == json!(["A-2"]), "{order}");
    shop.is_refused("buy day-tin-adult:2 day-tin-child --buyer bob", "limit").await?;
    shop.is_refused(&format!("{IMPORT} Adult"), "day-gold-adult exists").await?;
    let own = says(&shop, "plan add list.csv --picture --stage Screen", "").await?;
    let own = own.lines().next().unwrap_or_default();
    shop.run(&format!("sale set day --picture {own}")).await?;
    says(&shop, &format!("{IMPORT} senior"), "2 SKUs created").await?;
    ensure!(shop.run("sku show day").await?["picture"] == own, "a further kind has replaced the merchant's picture");
    shop.is_refused("buy day-gold-senior --buyer cy", "sold-out").await?;
    ensure!(shop.run("sku show day-tin-senior").await?["hold_ttl_ms"] == 3_600_000);
    are_quiet(&shop, &["sale show day"]).await?;
    cluster.end().await
}
