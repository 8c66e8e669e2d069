//! The commands warn of a sale that can sell too much, and their advice is safe when followed to the letter.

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

#[tokio::test(flavor = "multi_thread")]
async fn every_way_to_a_repeated_seat_warns_and_the_advice_adds_only_the_new_row() -> Result<()> {
    const TWICE: &str = "repeats 2 seats of its sale, such as A-1 of gala-seats";
    let (cluster, plan) = gala().await?;
    let shop = Operator(&cluster, "");
    let refusal = shop.enter("plan import grown.csv --sale gala --apply").await?.stderr;
    ensure!(!refusal.contains("sku remove") && !refusal.contains("import into another"), "{refusal}");
    are_quiet(&shop, &["sale create inner --sale gala", &format!("sku create loose --plan {plan}")]).await?;
    says(&shop, "plan import grown.csv --sale inner", TWICE).await?;
    for way in [
        format!("sku create more --sale gala --plan {plan} --json").as_str(),
        &format!("sale create more --sale gala --plan {plan}"),
        "plan import grown.csv --sale inner --apply",
        "sale add inner loose",
    ] {
        let said = says(&shop, way, TWICE).await?;
        says(&shop, "sale show gala", TWICE).await?;
        are_quiet(&shop, &[&advised(&said, "sku remove")?, "sale show gala"]).await?;
    }
    let said = says(&shop, &format!("sku create more --sale gala --plan {plan}"), TWICE).await?;
    are_quiet(&shop, &["sku block more --rows A --reason twice", "sale show gala"]).await?;
    says(&shop, "sku unblock more --rows A --reason slip", TWICE).await?;

    ensure!(advised(&said, "plan import")? == advised(&refusal, "plan import")?);
    are_quiet(&shop, &["sku remove more", &advised(&refusal, "plan import")?, "sale show gala"]).await?;
    ensure!(shop.run("buy gala-extra:2 --buyer bob").await?["lines"][0]["seats"] == json!(["B-1", "B-2"]));
    shop.is_refused("buy gala-extra --buyer cy", "sold-out").await?;

    shop.run_all(&["sku close gala-seats", "sku retire gala-seats --apply"]).await?;
    let said = says(&shop, "plan import old.csv --sale gala", "the retired gala-seats has sold 2 units").await?;
    says(&shop, &advised(&said, "order export")?, "A-1, A-2").await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn every_way_to_unlimited_goods_beside_seats_warns() -> Result<()> {
    const SEATLESS: &str = "has no seats and no stock";
    let (cluster, plan) = gala().await?;
    let shop = Operator(&cluster, "");
    are_quiet(&shop, &["sale create floor --sale gala --stock 9", "sku create standing --sale floor", "sale create club"]).await?;
    are_quiet(&shop, &["sku create guest --sale club", &format!("sale create day --plan {plan}"), "sku create adult --sale day"]).await?;
    says(&shop, "plan import old.csv --sale club", SEATLESS).await?;
    for way in ["sku create child --sale gala", "sku set child --stock none", "sale set floor --stock none", "sale add gala guest"] {
        let said = says(&shop, way, SEATLESS).await?;
        are_quiet(&shop, &[&advised(&said, "sku set")?, "sale show gala"]).await?;
    }
    are_quiet(&shop, &["sku create member --sale club"]).await?;
    says(&shop, &format!("sku create chairs --sale club --plan {plan}"), SEATLESS).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_move_names_the_sale_that_is_left_and_lifts_no_last_limit() -> Result<()> {
    let (cluster, plan) = gala().await?;
    let shop = Operator(&cluster, "");
    are_quiet(&shop, &["sale create club --stock 9", "sale create free", "sku create guest --sale club"]).await?;
    shop.is_refused("sale add free guest", "without limit").await?;
    let said = says(&shop, "sku adjust guest --delta -1 --reason slip", "as good as no limit").await?;
    for line in ["sale add free guest", "sale take-out club guest"] {
        shop.is_refused(line, "without limit").await?;
    }
    are_quiet(&shop, &[&advised(&said, "sku set")?]).await?;
    let said = says(&shop, "sale add free guest", "has left the sale club").await?;
    ensure!(shop.run(&advised(&said, "sale add")?).await?[0]["sale"] == "club");
    // A train has no stock, but its seats limit it.
    shop.run_all(&[&format!("sku create g1 --sale club --plan {plan} --stops A,B,C"), "sale take-out club g1"]).await?;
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
