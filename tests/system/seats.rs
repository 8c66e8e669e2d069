//! Seats on three nodes with keys: the commands, a sell-out during which the leader is killed, and a restore.

use std::collections::BTreeSet;
use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use holdfast_api::{Credential, EventQuery, FeedEvent, LineInfo, NewLine, ProblemKind, ProblemType};
use holdfast_client::{Client, ClientConfig, ClientError, IdempotencyKey, OrderDraft};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::keys::{self, SECRET_FILE};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::turn::Turn;
use holdfast_tests::{program, wait};
use serde_json::{Value, json};

use crate::sales::Operator;

const HALL: &str = include_str!("../../examples/plans/hall.json");
const TRAIN: &str = include_str!("../../examples/plans/train.csv");
/// 1,200 seats.
const ARENA: &str = "row,seats\n1..50,1-12 | 13-24\n";
const STOPS: [&str; 5] = ["A", "B", "C", "D", "E"];
/// They ask for one and a half times the arena.
const BUYERS: usize = 900;
const AT_ONCE: usize = 32;

async fn prints(shop: &Operator<'_>, line: &str, text: &str) -> Result<()> {
    let said = shop.enter(line).await?;
    ensure!(said.code == Some(0) && said.stdout.contains(text), "{line}: {said:?}");
    Ok(())
}

/// The value of a field of text in what a command returns.
async fn text(shop: &Operator<'_>, line: &str, field: &str) -> Result<String> {
    shop.run(line).await?[field].as_str().map(str::to_owned).with_context(|| format!("{line} has no {field}"))
}

async fn seats(shop: &Operator<'_>, line: &str) -> Result<Value> {
    Ok(shop.run(line).await?["lines"][0]["seats"].take())
}

#[tokio::test(flavor = "multi_thread")]
async fn seats_are_sold_once_with_keys_a_killed_leader_a_node_down_and_a_restore() -> Result<()> {
    let turn = Turn::share().await?;
    let mut cluster = Cluster::prepare(&turn, crate::options().set("access", "secret_file", SECRET_FILE))?;
    for (name, content) in [(SECRET_FILE, "a".repeat(64).as_str()), ("hall.json", HALL), ("train.csv", TRAIN), ("arena.csv", ARENA)] {
        fs::write(cluster.dir().join(name), content)?;
    }
    cluster.start_all().await?;
    let root = keys::root(program!(), cluster.dir()).await?;
    let shop = Operator(&cluster, &root);
    let key = async |role: &str| anyhow::Ok(shop.enter(&format!("key create {role} --role {role}")).await?.stdout.trim().to_owned());
    let (merchant, seller) = (key("merchant").await?, key("shop").await?);
    shop.run("access keys").await?;
    Operator(&cluster, &seller).is_refused("plan add train.csv", "forbidden").await?;
    let shop = Operator(&cluster, &merchant);
    let (arena, train) = (text(&shop, "plan add arena.csv", "id").await?, text(&shop, "plan add train.csv", "id").await?);
    shop.run(&format!("sku create arena --plan {arena}")).await?;
    for name in ["g1", "g2"] {
        shop.run(&format!("sku create {name} --plan {train} --stops {}", STOPS.join(","))).await?;
    }

    let killed = Operator(&cluster, &root).run("status").await?["cluster"]["leader"].as_u64().context("no leader")?;
    a_sell_out_outlives_its_leader(&mut cluster, killed, &seller, &merchant).await?;
    // The commands ask node 1.
    if killed == 1 {
        cluster.spawn(1)?;
        cluster.ready(1).await?;
        cluster.kill(2).await?;
    }
    let shop = Operator(&cluster, &root);
    wait::until("a leader", READY_WITHIN, async || shop.run("sku audit arena").await.ok()).await?;
    an_import_shows_first_and_sells_no_seat_twice(&shop).await?;
    let anns = every_step_and_export_shows_the_seats(&shop, &client(&cluster, &root)?).await?;
    shop.run("backup --out saved").await?;
    let lost = seats(&shop, "buy gala-rear --seats Stalls-C-1 --buyer cy --confirm").await?;

    cluster.kill_all().await?;
    cluster.ids().into_iter().try_for_each(|id| fs::remove_dir_all(cluster.data(id)))?;
    Operator(&cluster, "").run("restore saved --out .").await?;
    cluster.start_all().await?;
    let shop = Operator(&cluster, &root);
    shop.run_all(&["sku block gala-rear --seats Stalls-C-1 --reason lost", "catch-up end"]).await?;
    shop.is_refused("buy gala-rear --seats Stalls-C-1 --buyer di", "seat-taken").await?;
    ensure!(shop.run("sku map gala-rear --list blocked").await? == lost);
    ensure!(shop.run("sku map g2 --from C --list taken").await? == json!(["1-1-B"]));
    ensure!(seats(&shop, &format!("order cancel {anns}")).await? == json!(["1-1-B"]));
    ensure!(shop.run("sku map g2").await?["available"] == 40 && shop.run("sku audit").await?.is_array());
    cluster.end().await
}

fn client(cluster: &Cluster, key: &str) -> Result<Client> {
    let apis = cluster.ids().into_iter().map(|id| format!("http://{}", cluster.api(id)));
    let admins = cluster.ids().into_iter().map(|id| format!("http://{}", cluster.admin(id)));
    Ok(Client::new(ClientConfig::with_api(apis).and_admin(admins).and_credential(Credential::new(key)))?)
}

/// Every fourth buyer travels. `None` if there was no room.
async fn buy(client: &Client, number: usize) -> Result<Option<LineInfo>> {
    let mut line = NewLine::new("arena", [1, 2, 3, 4, 6, 2, 1][number % 7]);
    if number.is_multiple_of(4) {
        let from = number / 4 % 4;
        line = NewLine::new("g1", 1);
        (line.from, line.to) = (Some(STOPS[from].into()), Some(STOPS[(from + 1 + number % 3).min(4)].into()));
    }
    let mut draft = OrderDraft::new(format!("buyer-{number}")).with_line(line).confirmed().under(IdempotencyKey::random());
    let no_room = [ProblemType::SoldOut.into(), ProblemType::InsufficientStock.into(), ProblemKind::NotTogether];
    let answered = async {
        loop {
            match client.place_info(&mut draft).await {
                Err(ClientError::Unknown { .. } | ClientError::Unavailable { .. }) => {}
                Err(ClientError::Refused(problem)) if problem.any_kind().is_some_and(|kind| no_room.contains(&kind)) => return Ok(None),
                placed => return placed.map(|mut placed| placed.order.lines.pop()),
            }
        }
    };
    Ok(tokio::time::timeout(READY_WITHIN, answered).await??)
}

async fn a_sell_out_outlives_its_leader(cluster: &mut Cluster, leader: u64, seller: &str, merchant: &str) -> Result<()> {
    let (buyers, reader, answered) = (client(cluster, seller)?, client(cluster, merchant)?, AtomicUsize::new(0));
    let (has_begun, begun) = tokio::sync::watch::channel(false);
    let orders = stream::iter(0..BUYERS).map(|number| buy(&buyers, number)).buffer_unordered(AT_ONCE).inspect(|_| {
        has_begun.send_replace(answered.fetch_add(1, Ordering::Relaxed) >= BUYERS / 5);
    });
    let kill = async {
        begun.clone().wait_for(|has_begun| *has_begun).await?;
        cluster.kill(leader).await
    };
    let (lines, ()) = tokio::try_join!(orders.try_collect::<Vec<_>>(), kill)?;

    let (mut in_arena, mut legs) = (BTreeSet::new(), BTreeSet::new());
    let stop = |name: Option<&str>| STOPS.iter().position(|stop| Some(*stop) == name).context("no journey");
    for line in lines.iter().flatten() {
        ensure!(line.seats.len() == line.quantity as usize, "{line:?}");
        if line.sku == "g1" {
            let mut journey = stop(line.from.as_deref())?..stop(line.to.as_deref())?;
            ensure!(journey.all(|leg| legs.insert((line.seats[0].as_str(), leg))), "sold twice: {line:?}");
            continue;
        }
        let (row, first) = line.seats[0].split_once('-').context("no row")?;
        let numbers = first.parse::<u32>()?..first.parse::<u32>()? + line.quantity;
        let crosses_aisle = numbers.contains(&12) && numbers.contains(&13);
        ensure!(!crosses_aisle && numbers.map(|number| format!("{row}-{number}")).eq(line.seats.iter().cloned()), "apart: {line:?}");
        ensure!(line.seats.iter().all(|seat| in_arena.insert(seat.as_str())), "sold twice: {line:?}");
    }
    let audit = reader.audit_info("arena").await?;
    ensure!((in_arena.len(), audit.confirmed) == (1_200, 1_200), "{} seats were answered: {audit:?}", in_arena.len());
    ensure!(reader.audit_info("g1").await?.confirmed == lines.iter().flatten().filter(|line| line.sku == "g1").count() as u64);
    ensure!(legs.len() > 40 * 3, "only {} legs of seats were sold", legs.len());
    Ok(())
}

async fn an_import_shows_first_and_sells_no_seat_twice(shop: &Operator<'_>) -> Result<()> {
    const IMPORT: &str = "plan import hall.json --sale gala --focus 200,0";
    shop.is_refused(IMPORT, "holdfast sale create gala").await?;
    shop.run("sale create gala").await?;
    prints(shop, IMPORT, "2 SKUs to create. Nothing was changed").await?;
    fs::write(shop.0.dir().join("twice.json"), HALL.replace(r#""row_number": "C""#, r#""row_number": "A""#))?;
    shop.is_refused("plan import twice.json --sale gala --apply", "line 46, column 48: the seat \"Stalls-A-1\" is there twice").await?;
    shop.is_refused("sku show gala-front", "unknown-sku").await?;
    prints(shop, &format!("{IMPORT} --apply"), "2 SKUs created.").await?;
    prints(shop, &format!("{IMPORT} --apply"), "All SKUs exist.").await?;
    shop.is_refused("plan import hall.json --sale gala --file-order --apply", "gala-front exists with other seats").await?;
    fs::write(shop.0.dir().join("renamed.json"), HALL.replace("rear", "back"))?;
    shop.is_refused("plan import renamed.json --sale gala --focus 200,0 --apply", "gala-rear in the sale gala sells the seat").await?;

    shop.is_refused("sku block gala-front --rows Stalls-A,Stalls-Z --reason press", "has no row Stalls-Z").await?;
    for _ in 0..2 {
        ensure!(shop.run("sku block gala-front --rows Stalls-A --reason press --key press").await?["stock"] == 10);
    }
    shop.run("sku unblock gala-front --seats Stalls-A-1 --reason free").await?;
    prints(shop, "sku audit gala-front", "with 20 seats, 9 blocked").await?;
    shop.is_refused("sku set gala-front --stock 5", "holdfast sku block").await?;
    fs::write(shop.0.dir().join("stock.csv"), "sku,stock\ncap,1\ngala-front,5\n")?;
    shop.is_refused("sku import stock.csv --update --apply", "nothing was changed").await?;
    shop.run("line set gala --max-quantity 2").await?;
    prints(shop, "line join gala --choice gala-front --buyer bob --quantity 2 --wait", "Stalls-B-5, Stalls-B-6").await?;
    prints(shop, "line export gala", "\"Stalls-B-5, Stalls-B-6\"").await?;
    shop.run("line end gala").await.map(drop)
}

/// Returns an order that has the seat 1-1-B of `g2`.
async fn every_step_and_export_shows_the_seats(shop: &Operator<'_>, client: &Client) -> Result<String> {
    let from = shop.run("sku create tea --stock 9").await?["index"].as_u64();
    for (wish, problem) in [
        ("g2 --seats 1-1-A,1-1-A", "malformed"),
        ("g2 --from C --to B", "malformed"),
        ("g2 --seats 9-9-Z", "unknown-seat"),
        ("g2 --from Z", "unknown-stop"),
        ("tea --apart", "no-plan"),
        ("g2:4", "add --apart"),
    ] {
        shop.is_refused(&format!("buy {wish} --buyer ann"), problem).await?;
    }
    let id = text(shop, "buy g2:3 tea --from B --to D --buyer ann", "id").await?;
    shop.run("buy g2 --seats 2-1-A --to B --buyer ed").await?;
    shop.is_refused(&format!("order release {id} g2 --seats 2-1-A"), "unknown-seat").await?;
    ensure!(seats(shop, &format!("order extend {id}")).await? == json!(["1-1-A", "1-1-B", "1-1-C"]));
    for _ in 0..2 {
        ensure!(seats(shop, &format!("order release {id} g2 --seats 1-1-A --key back")).await? == json!(["1-1-B", "1-1-C"]));
    }
    ensure!(seats(shop, &format!("order confirm {id}")).await? == json!(["1-1-B", "1-1-C"]));
    ensure!(seats(shop, &format!("order cancel {id} g2")).await? == json!(["1-1-B"]));
    for line in [format!("order show {id}").as_str(), "order list --buyer ann"] {
        prints(shop, line, "g2: 1-1-B from B to D").await?;
    }
    prints(shop, "order export --sku g2", r#""1-1-B","B","D""#).await?;
    let eds = shop.run("order list --buyer ed").await?["orders"][0]["id"].take();
    shop.run(&format!("order release {}", eds.as_str().context("no order")?)).await?;

    // A webhook's body is this event.
    let FeedEvent::Change(event) = client.events(&EventQuery { from, buyer: Some("ann".into()) }).next_or_gap().await? else {
        anyhow::bail!("history has a gap")
    };
    let line = &serde_json::to_value(event)?["order"]["lines"][0];
    ensure!(*line == json!({ "sku": "g2", "quantity": 3, "seats": ["1-1-A", "1-1-B", "1-1-C"], "from": "B", "to": "D" }), "{line}");
    Ok(id)
}
