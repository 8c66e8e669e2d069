//! The command line replaces orders, sells house seats, sets stock and removes plans.

use std::fs;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use serde_json::json;

use crate::sales::Operator;
use crate::seat_advice::{advised, says};

async fn id_of(shop: &Operator<'_>, line: &str) -> Result<String> {
    Ok(shop.run(line).await?["id"].as_str().context("no id")?.to_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn every_output_shows_which_order_replaced_which_and_a_refund_finds_the_payments() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    let shop = Operator(&cluster, "");
    shop.run_all(&["sku create m --stock 5", "sku create l --stock 5"]).await?;
    let cart = id_of(&shop, "buy m --buyer ann").await?;
    let paid = id_of(&shop, &format!("buy m:2 --buyer ann --replaces {cart}")).await?;
    shop.run(&format!("order confirm {paid} --payment pay-1")).await?;
    shop.is_refused(&format!("buy l --buyer bob --replaces {paid}"), "that is --confirm").await?;
    let swapped = id_of(&shop, &format!("buy m l --buyer ann --replaces {paid} --confirm --no-restock --any-age")).await?;
    ensure!(shop.run("sku show m").await?["stock"] == 4, "the unit that was given up stays off sale");
    let given = id_of(&shop, &format!("buy l:2 --buyer bob --replaces {swapped} --confirm")).await?;
    shop.is_refused(&format!("order cancel {paid}"), "order-replaced").await?;

    says(&shop, &format!("order show {paid}"), &format!("replaces:    {cart}\nreplaced by: {swapped}")).await?;
    says(&shop, "order list", &format!("replaces {cart}, replaced by {swapped}")).await?;
    says(&shop, "order export", &format!(r#""pay-1","","","","","{cart}","{swapped}""#)).await?;
    let admins: Vec<String> = cluster.ids().iter().map(|id| format!("http://{}", cluster.admin(*id))).collect();
    says(&shop, &format!("verify --from {}", admins.join(",")), "all 4 orders; 3 of them were replaced").await?;

    shop.run(&format!("order cancel {given} l --no-restock")).await?;
    ensure!(shop.run("sku show l").await?["stock"] == 4);
    says(&shop, "order cancel --sku l", &format!("replaces {swapped}; pay-1 is the payment of {paid}")).await?;
    let report = shop.run("order cancel --sku l --apply").await?["orders"].take();
    ensure!(report[0]["order"] == given && report[0]["action"] == "cancelled" && report[1].is_null(), "{report}");
    ensure!(report[0]["payment"] == "pay-1" && report[0]["earlier"][1]["order"] == paid && report[0]["earlier"][2].is_null(), "{report}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stock_is_compared_and_only_a_new_flag_closes_a_sku() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    fs::write(cluster.dir().join("stock.csv"), "sku,stock\ntee,8\ncap,1\n")?;
    shop.run_all(&["sku create tee --stock 5", "sku set tee --stock 6", "sku import stock.csv --update --apply"]).await?;
    ensure!(shop.run("sku show tee").await?["stock"] == 8);
    ensure!(shop.run("sku set cap --stock 9 --if-stock 1").await?["stock"] == 9);
    shop.is_refused("sku set cap --stock 9 --if-stock 1", "stock-stale").await?;

    let order = id_of(&shop, "buy cap:3 --buyer ann --confirm").await?;
    shop.is_refused("sku set cap --stock 2", "--close-if-short").await?;
    ensure!(shop.enter("sku import stock.csv --update --apply").await?.code == Some(1));
    ensure!(shop.run("sku show cap").await?["stock"] == 9);
    for (line, text) in [
        ("sku set cap --stock 1 --close-if-short", "2 too many. Its stock is now 3, and it is closed"),
        ("sku import stock.csv --update --close-if-short --apply", "1 SKU closed, because"),
    ] {
        shop.run_all(&["sku set cap --stock 9", "sku open cap"]).await?;
        says(&shop, line, text).await?;
        let cap = shop.run("sku show cap").await?;
        ensure!(cap["stock"] == 3 && cap["state"] == "closed", "{cap}");
    }
    shop.run(&format!("order cancel {order} --no-restock")).await?;
    ensure!(shop.run("sku show cap").await?["stock"] == 0);
    ensure!(!says(&shop, "sku set cap --stock 1 --close-if-short", "").await?.contains("warning"));
    shop.run_all(&["sku open cap", "buy cap --buyer bob", "sale create tour --stock 3"]).await?;
    ensure!(shop.run("sale set tour --stock none --if-stock 3").await?["unlimited"] == true);
    ensure!(shop.run("sale set tour --stock 4 --if-stock none").await?["stock"] == 4);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_returned_house_seat_goes_on_public_sale_only_with_restock() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    fs::write(cluster.dir().join("hall.csv"), "row,seats\nA,1..4\n")?;
    let plan = id_of(&shop, "plan add hall.csv").await?;
    shop.run_all(&[&format!("sku create hall --plan {plan}"), "sku block hall --seats A-1,A-2,A-3 --reason press"]).await?;
    let sell = async |seat: &str| id_of(&shop, &format!("buy hall --seats {seat} --buyer critic --house --confirm")).await;

    shop.run(&format!("order cancel {}", sell("A-1").await?)).await?;
    shop.is_refused("buy hall --seats A-1 --buyer ann", "seat-taken").await?;
    shop.run(&format!("order cancel {} --restock", sell("A-1").await?)).await?;
    shop.run(&format!("buy hall --seats A-3 --buyer critic --house --confirm --replaces {} --restock", sell("A-2").await?)).await?;
    shop.run_all(&["buy hall --seats A-1 --buyer ann", "buy hall --seats A-2 --buyer bob"]).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn house_seats_are_sold_and_a_removed_plan_comes_back_from_its_file() -> Result<()> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let shop = Operator(&cluster, "");
    // No sheet could have this name or this position.
    let rows = json!({ "rows": [{ "name": "A", "seats": ["1", "2", "Ã¼"], "at": [[0, 0], [1, 0], [2_000_000_000, 0]] }] });
    let added = http::call(cluster.admin(1), &Call::post("/v1/plans", &rows)).await?.expect(200)?;
    let plan = added["id"].as_str().context("no id")?;
    shop.run_all(&["sale create gala", &format!("sku create hall --sale gala --plan {plan}"), "sku block hall --seats A-2 --reason press"])
        .await?;
    shop.is_refused("buy hall --seats A-2 --buyer critic --confirm", "seat-taken").await?;
    let order = id_of(&shop, "buy hall --seats A-2 --buyer critic --house --confirm").await?;
    shop.run(&format!("sku create bus --plan {plan} --stops X,Y,Z")).await?;
    let trip = id_of(&shop, "buy bus --to Y --buyer ann --confirm").await?;
    shop.is_refused(&format!("plan remove {plan}"), "Retire or remove the SKU first").await?;

    shop.run("sku close hall bus").await?;
    let remove = advised(&says(&shop, "sku retire hall --apply", plan).await?, "plan remove")?;
    shop.run("sku retire bus --apply").await?;
    shop.is_refused(&remove, "add --forget-names").await?;
    fs::write(cluster.dir().join("notes.txt"), "mine")?;
    shop.is_refused(&format!("{remove} --forget-names --save notes.txt"), "other content").await?;
    ensure!(fs::read_to_string(cluster.dir().join("notes.txt"))? == "mine");
    // The second time the file exists already.
    for _ in 0..2 {
        let add = advised(&says(&shop, &format!("{remove} --forget-names"), "was removed").await?, "plan add")?;
        ensure!(shop.run(&format!("order show {order}")).await?["lines"][0]["seats"].is_null());
        says(&shop, "order list", "(plan removed) from X to Y").await?;
        says(&shop, "order export", &trip).await?;
        says(&shop, &format!("verify --from http://{}", cluster.admin(1)), "sound").await?;
        ensure!(id_of(&shop, &add).await? == plan);
        says(&shop, &format!("order show {order}"), "A-2").await?;
    }
    shop.run(&format!("{remove} --forget-names")).await?;
    says(&shop, "order cancel --sale gala --past refund --apply", "1 order cancelled").await?;
    cluster.end().await
}
