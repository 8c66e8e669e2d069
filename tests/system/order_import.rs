//! Orders come from a file, each once. `tests/selling/move_in.py` has large files and imports that are killed.

use anyhow::{Context, Result};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{Said, ask};
use serde_json::{Value, json};

const HEAD: &str = "Order,Status,Buyer,SKU,Units,Seats\n";

struct Shop(Cluster);

impl Shop {
    async fn new() -> Result<Self> {
        Ok(Self(Cluster::shared(crate::options().nodes(1)).await?))
    }

    /// `FILE` in the line stands for a file with this text. Each has a new name.
    async fn said(&self, line: &str, text: &str) -> Result<Said> {
        let file = tempfile::NamedTempFile::new()?;
        std::fs::write(&file, text)?;
        let path = file.path().to_string_lossy();
        ask(&self.0, 1, &line.split(' ').map(|word| if word == "FILE" { &*path } else { word }).collect::<Vec<_>>()).await
    }

    async fn with(&self, line: &str, text: &str) -> Result<Value> {
        self.said(&format!("{line} --json"), text).await?.json()
    }

    async fn run(&self, line: &str) -> Result<Value> {
        self.with(line, "").await
    }

    async fn buy(&self, what: &str) -> Result<String> {
        Ok(self.run(&format!("buy {what} --confirm")).await?["id"].as_str().context("no id")?.to_owned())
    }

    /// The exit code, and each order of the result.
    async fn import(&self, options: &str, text: &str) -> Result<(Option<i32>, Vec<Value>)> {
        let said = self.said(&format!("order import FILE --json {options}"), text).await?;
        let lines = said.stdout.lines().map(serde_json::from_str::<Value>).collect::<Result<Vec<_>, _>>()?;
        Ok((said.code, lines.into_iter().filter(|line| line["line"].is_u64()).collect()))
    }

    /// The stock and the available units.
    async fn units(&self, sku: &str) -> Result<Value> {
        let sku = self.run(&format!("sku show {sku}")).await?;
        Ok(json!([sku["stock"], sku["available"]]))
    }

    async fn with_hall_and_train() -> Result<Self> {
        let shop = Self::new().await?;
        for (sale, options) in [("show", ""), ("ice", " --stops Jena,Gera,Hof")] {
            shop.run(&format!("sale create {sale}")).await?;
            shop.with(&format!("plan import FILE --sale {sale} --apply{options}"), "row,seats\nA,1..6").await?;
        }
        Ok(shop)
    }
}

fn column(orders: &[Value], field: &str) -> Vec<String> {
    orders.iter().map(|order| order[field].as_str().unwrap_or_default().to_owned()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_enters_once_and_only_if_the_whole_file_fits() -> Result<()> {
    let shop = Shop::new().await?;
    shop.run("sale create drop --stock 4 --per-buyer-limit 2").await?;
    shop.run("sku create tee --stock 3 --sale drop").await?;
    let file = format!("{HEAD}1,paid,ann,tee,3,\n2,paid,bob,tee,1,\n3,pending,cy,tee,1,\n");
    for options in ["--stock left --apply", "--source old --apply"] {
        assert_eq!(shop.import(options, &file).await?.0, Some(2));
    }
    let (code, orders) = shop.import("--source old --stock total --apply", &file).await?;
    assert_eq!((code, column(&orders, "action")), (Some(1), ["new", "wrong", "unpaid"].map(String::from).to_vec()));
    assert!(column(&orders, "note")[1].contains("--stock left"));
    assert_eq!(shop.import("--source old --stock left", &file).await?.0, Some(0));
    assert_eq!(shop.units("tee").await?, json!([3, 3]));

    let ids = column(&shop.import("--source old --stock left --apply", &file).await?.1, "order");
    assert_eq!((shop.units("tee").await?, shop.units("drop").await?), (json!([7, 3]), json!([8, 4])));
    assert!(shop.said("buy tee --buyer ann", "").await?.stderr.contains("buyer-limit"));
    assert!(shop.said(&format!("order show {}", ids[0]), "").await?.stdout.contains("import"));

    assert!(shop.said("order import FILE --source older --stock left --apply", &file).await?.stderr.contains("imported before"));
    let other_shop = format!("{HEAD}1,paid,di,tee,1,\n");
    assert!(shop.said("order import FILE --source old --stock left --apply", &other_shop).await?.stderr.contains("other buyers"));
    let (_, orders) = shop.import("--source old --stock left", &file.replace("2,paid", "2,refunded")).await?;
    assert!(column(&orders, "note")[1].contains(&format!("order take-back {}", ids[1])));

    shop.run(&format!("order cancel {}", ids[1])).await?;
    assert_eq!(shop.import("--source old --stock left", &file.replace("2,paid", "2,refunded")).await?.0, Some(0));
    let (code, orders) = shop.import("--source OLD --stock left --apply", &file.replace("\n1,", "\n001,")).await?;
    assert_eq!((code, column(&orders, "order"), column(&orders, "action").join(" ")), (Some(1), ids, "exists differs unpaid".into()));
    assert_eq!(shop.units("tee").await?, json!([7, 4]));

    let at_door = shop.run("buy tee --buyer ann --confirm --pass hours,limit --payment cash-1").await?;
    assert_eq!((&at_door["channel"], &at_door["payment"]), (&json!("box_office"), &json!("cash-1")));
    shop.0.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_moved_seat_differs_until_it_is_moved_here_or_taken_back() -> Result<()> {
    const OPTIONS: &str = "--source old --stock left --apply";
    let (shop, file) = (Shop::with_hall_and_train().await?, format!("{HEAD}1,paid,ann,show-seats,1,A-1\n2,paid,bob,ice-seats,1,A-1\n"));
    let (ids, moved) = (column(&shop.import(OPTIONS, &file).await?.1, "order"), file.replace("A-1", "A-3"));
    let (code, orders) = shop.import(OPTIONS, &moved).await?;
    assert_eq!((code, &*column(&orders, "note")[1]), (Some(1), "seats of ice-seats: A-3 in the file, A-1 here"));
    shop.buy(&format!("show-seats --buyer ann --seats A-3 --replaces {}", ids[0])).await?;
    assert!(shop.said("order take-back --sale show --apply", "").await?.stdout.contains(&format!("{} stays", ids[0])));
    assert!(shop.said("order take-back --sale ice --apply", "").await?.stderr.contains("holdfast sku close ice"));
    assert_eq!(shop.run("order take-back --sale ice --while-open --apply").await?["orders"], 1);
    let (code, orders) = shop.import(OPTIONS, &moved).await?;
    assert_eq!((code, column(&orders, "action").join(" ")), (Some(0), "exists entered".into()));
    shop.0.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn another_event_or_another_payment_is_no_double() -> Result<()> {
    let shop = Shop::new().await?;
    for command in ["sale create fair", "sku create sat --stock 9 --sale fair", "sku create sun --stock 9 --sale fair"] {
        shop.run(command).await?;
    }
    for (source, row, expected) in [
        ("sat", "1,,sat,pi_1", "entered"),
        ("sun", "1,,sun,pi_1", "entered"),
        ("sat", "2,,sat,pi_2", "entered"),
        ("sat", "2,,sat,pi_2", "exists missing"),
        ("sun", "9,,sun,pi_1", "double"),
    ] {
        let options = format!("--source {source} --stock total --all-paid --one-unit-per-row --guests --time-zone UTC --apply");
        let (_, orders) = shop.import(&options, &format!("Order,Buyer,SKU,Payment,Date\n{row},2025-11-20\n")).await?;
        assert_eq!(column(&orders, "action").join(" "), expected, "{row}");
    }
    shop.run("sku call-off sun --apply").await?;
    assert!(shop.said("order take-back --sale sun --cancelled-too --apply", "").await?.stdout.contains("are called off"));
    shop.0.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn sold_seats_of_a_manifest_wait_for_their_orders() -> Result<()> {
    const PLAN: &str = "plan import FILE --sale show --kinds adult --closes-at 2089-01-01T00:00:00Z --apply";
    let (shop, manifest) = (Shop::new().await?, "row,seat,status\nA,1,open\nA,2,sold\nA,3,house\nA,4,open");
    shop.run("sale create show --closes-at 2090-01-01T00:00:00Z").await?;
    shop.with(PLAN, manifest).await?;
    assert_eq!(shop.run("sku map show-seats --list blocked").await?, json!(["A-2", "A-3"]));
    assert_eq!(shop.run("sku show show-seats").await?["closes_at"], "2089-01-01T00:00:00.000Z");
    shop.buy("show-seats-adult --buyer ann --seats A-1").await?;

    let rows = ["2,\"A-2, A-4\"", "1,A-2", "1,A-1", "1,A-9", "1,"].into_iter().zip(1..);
    let rows: Vec<String> = rows.map(|(seats, id)| format!("{id},paid,b{id},show-seats-adult,{seats}\n")).collect();
    let (code, orders) = shop.import("--source old --stock left --skip-wrong-lines --apply", &(HEAD.to_owned() + &rows.concat())).await?;
    assert_eq!((code, &orders[0]["action"]), (Some(0), &json!("entered")), "{orders:?}");
    for (note, cause) in column(&orders[1..], "note").iter().zip(["another order", "another order", "no seat", "name them"]) {
        assert!(note.starts_with("wrong: ") && note.contains(cause), "{note}");
    }
    assert_eq!(shop.run("sku map show-seats --list taken").await?, json!(["A-1", "A-2", "A-4"]));

    // A repeat leaves a freed seat on sale, unless the first import has not ended.
    shop.run("sku unblock show-seats --seats A-3 --reason free").await?;
    assert!(shop.with(PLAN, manifest).await?["notes"].to_string().contains("such as A-3"));
    assert_eq!(shop.run("sku map show-seats --list free").await?, json!(["A-3"]));
    shop.run("sku set show-seats --opens-at 9999-01-01T00:00:00Z --closes-at none").await?;
    shop.with(PLAN, manifest).await?;
    assert_eq!(shop.run("sku map show-seats --list blocked").await?, json!(["A-3"]));
    assert_eq!(shop.run("sku show show-seats").await?["state"], "open");
    shop.0.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_enters_another_cluster_as_it_was_and_its_own_not_at_all() -> Result<()> {
    let old = Shop::with_hall_and_train().await?;
    let paid = old.buy("show-seats --buyer ann --seats A-1 --payment pay-1").await?;
    let changed =
        old.buy(&format!(r#"show-seats --buyer ann --seats A-2,A-3 --replaces {paid} --reference =7 --metadata {{"n":[1,-2]}}"#)).await?;
    old.buy("ice-seats --buyer bob --seats A-1 --to Gera").await?;
    old.buy("ice-seats --buyer cy --seats A-1 --from Gera").await?;
    // An export has an empty cell for an erased buyer.
    let export = old.said("order export", "").await?.stdout.replace(r#""cy""#, r#""""#);
    assert_eq!(column(&old.import("--stock total --apply", &export).await?.1, "action"), ["exists"; 4]);
    let before = old.run(&format!("order show {changed}")).await?;
    old.0.end().await?;

    let new = Shop::with_hall_and_train().await?;
    let (code, orders) = new.import("--stock total --apply", &export).await?;
    assert_eq!((code, column(&orders, "action")), (Some(0), ["entered", "entered", "unpaid", "entered"].map(String::from).to_vec()));
    let ids = column(&orders, "order");
    let (erased, after) = (new.run(&format!("order show {}", ids[0])).await?, new.run(&format!("order show {}", ids[3])).await?);
    assert_eq!(erased["lines"], json!([{ "sku": "ice-seats", "quantity": 1, "seats": ["A-1"], "from": "Gera", "to": "Hof" }]));
    assert!(erased["buyer"].as_str().is_some_and(|buyer| buyer.starts_with("erased-")));
    for field in ["buyer", "lines", "reference", "metadata"] {
        assert_eq!(after[field], before[field]);
    }
    assert_eq!((&after["placed_at"], &after["payment"]), (&before["created_at"], &json!("pay-1")));
    new.0.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_row_replaces_the_order_that_it_names_unless_that_has_ended() -> Result<()> {
    let shop = Shop::with_hall_and_train().await?;
    let mut kept = Vec::new();
    for seat in 1..=4 {
        kept.push(shop.buy(&format!("show-seats --buyer b{seat} --seats A-{seat}")).await?);
    }
    shop.run(&format!("order cancel {}", kept[2])).await?;
    shop.buy(&format!("show-seats --buyer b4 --seats A-4 --replaces {}", kept[3])).await?;
    // Each of the first two takes the seat that the next row gives up.
    let rows = [("A-1", "lost"), ("A-2", &*kept[0]), ("A-5", &*kept[1]), ("A-6", &*kept[2]), ("A-6", &*kept[3])].into_iter().zip(0..);
    let rows: Vec<String> = rows.map(|((seat, old), id)| format!("x{id},confirmed,b{id},show-seats,1,,,{seat},{old}\n")).collect();
    let file = format!("order,status,buyer,sku,units,created_at,expires_at,seats,replaces\n{}", rows.concat());
    for done in ["entered", "exists"] {
        let (code, mut orders) = shop.import("--stock total --apply", &file).await?;
        orders.sort_by_key(|order| order["line"].as_u64());
        assert_eq!((code, column(&orders, "action")), (Some(0), [done, done, done, "skipped", "skipped"].map(String::from).to_vec()));
        assert!(column(&orders, "note")[3].contains("is cancelled") && column(&orders, "note")[4].contains("was replaced by"));
        assert_eq!(shop.run(&format!("order show {}", kept[0])).await?["replaced_by"], orders[1]["order"]);
        assert_eq!(shop.run("sku map show-seats --list taken").await?, json!(["A-1", "A-2", "A-4", "A-5"]));
    }
    shop.0.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_advice_for_a_paused_sale_lets_its_orders_enter_and_sells_nothing() -> Result<()> {
    let (shop, file) = (Shop::new().await?, format!("{HEAD}1,paid,ann,tee,1,\n"));
    shop.run("sku create tee --stock 3").await?;
    shop.run("sku pause tee").await?;
    let (_, orders) = shop.import("--source old --stock total --apply", &file).await?;
    assert!(column(&orders, "note")[0].contains("`holdfast sku resume tee`, after `holdfast sku close tee`"), "{orders:?}");
    shop.run("sku close tee").await?;
    assert_eq!(shop.run("sku resume tee").await?["state"], "closed");
    assert_eq!(shop.import("--source old --stock total --apply", &file).await?.0, Some(0));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_takes_only_its_units_of_a_waiting_place_and_the_preview_names_it() -> Result<()> {
    let shop = Shop::new().await?;
    shop.run("sale create gig --opens-at 2090-01-01T00:00Z").await?;
    for command in ["sku create floor --sale gig --stock 50", "sku create bus --sale gig --stock 50", "line set gig --max-quantity 3"] {
        shop.run(command).await?;
    }
    for buyer in ["ann", "bob", "cy", "di", "ed"] {
        shop.run(&format!("line join gig --buyer {buyer} --choice floor --quantity 3")).await?;
    }
    let file = format!("{HEAD}1,paid,ann,floor,1,\n2,paid,bob,floor,2,\n3,paid,bob,floor,1,\n4,paid,cy,bus,1,\n");
    let preview = shop.said("order import FILE --source club --stock total", &file).await?.stdout;
    let rows: Vec<String> = preview.lines().map(|row| row.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    let named: Vec<&String> = rows.iter().filter(|row| row.contains(" gig ") && row.contains("->")).collect();
    assert_eq!(named, ["ann gig 0 3 -> 2 1", "bob gig 1 3 -> 1 2", "bob gig 1 1 -> ends 3"], "{preview}");

    let lost = "order,status,buyer,sku,units,created_at,expires_at\nx1,confirmed,ed,bus,1,,\n";
    for (options, text) in
        [("--source club", &*file), ("--source fans --places end", &format!("{HEAD}1,paid,di,bus,1,\n")), ("--source holdfast", lost)]
    {
        assert_eq!(shop.import(&format!("{options} --stock total --apply"), text).await?.0, Some(0));
    }
    let places = shop.run("line list gig --status waiting").await?;
    let waiting = places["places"].as_array().into_iter().flatten().map(|place| json!([place["buyer"], place["quantity"]]));
    assert_eq!(waiting.collect::<Value>(), json!([["ann", 2], ["cy", 3]]));
    shop.0.end().await
}
