//! Payments and refunds on the command line: honouring, the list of refunds, their webhooks, and the questions at a terminal.

use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{self, Said};
use holdfast_tests::limits::READY_WITHIN;
use holdfast_tests::wait;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::time::timeout;

use crate::sales::Operator;

async fn start() -> Result<Cluster> {
    let cluster = Cluster::shared(crate::options().nodes(1)).await?;
    let skus = ["sku create gig --stock 20 --hold-ttl-ms 10m --max-hold-ttl-ms 1h", "sku create brief --stock 9 --hold-ttl-ms 1s"];
    Operator(&cluster, "").run_all(&skus).await?;
    Ok(cluster)
}

async fn buy(shop: &Operator<'_>, what: &str) -> Result<String> {
    Ok(shop.run(&format!("buy {what}")).await?["id"].as_str().context("an id")?.to_owned())
}

async fn expired(shop: &Operator<'_>, buyer: &str) -> Result<String> {
    let id = buy(shop, &format!("brief --buyer {buyer}")).await?;
    let is_over = async || shop.run(&format!("order show {id}")).await.ok().filter(|order| order["status"] == "expired");
    wait::until("the end of the hold", READY_WITHIN, is_over).await?;
    Ok(id)
}

/// Runs a command at a terminal, where a person types `answer`. All that it prints is in `stdout`.
async fn typed(cluster: &Cluster, line: &str, answer: &str) -> Result<Said> {
    let shell = format!("echo {answer} | script --quiet --return --command \"$0 {line}\" /dev/null");
    let program = cluster.options().program.to_string_lossy();
    command_line::run_within(command_line::against("sh", &[cluster.node(1)], &["-c", &shell, &program]), READY_WITHIN).await
}

#[tokio::test(flavor = "multi_thread")]
async fn every_command_shows_the_same_refunds() -> Result<()> {
    let cluster = start().await?;
    let shop = Operator(&cluster, "");
    let (late, id) = (expired(&shop, "ann").await?, buy(&shop, "gig:3 --buyer bob").await?);
    let refused: Value = serde_json::from_str(&shop.enter(&format!("order confirm {late} --payment p-late --json")).await?.stderr)?;
    shop.is_refused(&format!("order confirm {id} --payment p-two --if-units 2"), "(mismatched_payment): the whole payment, paid by p-two")
        .await?;
    shop.run(&format!("order confirm {id} --payment p-bob --if-units 3 --reseat")).await?;
    let cancelled = shop.enter(&format!("order cancel {id} gig:1")).await?.stdout;

    let listed = async |filter: &str| -> Result<Vec<Value>> {
        shop.enter(&format!("order refunds --json{filter}")).await?.stdout.lines().map(|line| Ok(serde_json::from_str(line)?)).collect()
    };
    let all = listed("").await?;
    assert_eq!(all.iter().map(|refund| refund["payments"].clone()).collect::<Value>(), json!([["p-bob"], ["p-two"], ["p-late"]]));
    assert_eq!((&refused["refund"], &refused["refund_required"]), (&all[2], &json!(true)));
    let ids: Vec<&str> = all.iter().filter_map(|refund| refund["id"].as_str()).collect();
    ensure!(cancelled.contains(&format!("{} (partial_return): 1 × gig, paid by p-bob.", ids[0])), "{cancelled}");
    let named = |text: &str| ids.iter().map(|id| text.contains(id)).collect::<Vec<_>>();
    assert_eq!(named(&shop.enter(&format!("order show {id}")).await?.stdout), [true, true, false]);
    assert_eq!(named(&shop.enter("order refunds").await?.stdout), [true; 3]);
    assert_eq!((listed(" --sale brief").await?, listed(&format!(" --order {id}")).await?), (all[2..].to_vec(), all[..2].to_vec()));
    let at = all[1]["at"].as_str().context("a time")?;
    assert_eq!(
        (listed(&format!(" --until {at}")).await?, listed(&format!(" --since {at}")).await?),
        (all[2..].to_vec(), all[..2].to_vec())
    );
    assert_eq!(shop.enter("order refunds --out due.csv").await?.stdout, "3 refunds written to due.csv\n");
    assert_eq!(named(&std::fs::read_to_string(cluster.dir().join("due.csv"))?), [true; 3]);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_sell_a_payment_once_and_honour_an_order_with_a_refund_only_after_a_yes() -> Result<()> {
    let cluster = start().await?;
    let shop = Operator(&cluster, "");
    let (old, entry) = (expired(&shop, "ann").await?, "buy gig --buyer ann --confirm --payment p-ann");
    shop.run(entry).await?;
    for line in [entry.to_owned(), format!("order honour {old} --payment p-ann")] {
        shop.is_refused(&line, "already has this payment").await?;
    }
    shop.is_refused(&format!("order confirm {old} --payment p-ann"), "refused").await?;
    // The old order had a payment of its own.
    assert_eq!(shop.run(&format!("order honour {old} --payment p-old --price brief:1=700")).await?["paid"]["amount"], 700);
    shop.run(&format!("order confirm {old} --payment p-old")).await?;
    assert_eq!(shop.enter("order refunds --json").await?.stdout, "");

    let late = expired(&shop, "cy").await?;
    shop.is_refused(&format!("order confirm {late} --payment p-cy"), "Refund rf-").await?;
    shop.is_refused(&format!("order honour {late} --payment p-cy --not-refunded"), "refused this payment before").await?;
    let honour = format!("order honour {late} --payment p-other");
    shop.is_refused(&honour, "paid by p-cy").await?;
    for (answer, code, status) in [("n", 1, "expired"), ("y", 0, "confirmed")] {
        let said = typed(&cluster, &honour, answer).await?;
        ensure!(said.code == Some(code) && said.stdout.contains("has a refund due: rf-"), "{said:?}");
        assert_eq!(shop.run(&format!("order show {late}")).await?["status"], status);
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_export_of_payments_has_all_money_that_came_and_went() -> Result<()> {
    let cluster = start().await?;
    let shop = Operator(&cluster, "");
    shop.run("sku create vip --stock 9 --hold-ttl-ms 10m").await?;
    let id = buy(&shop, "gig:3 --buyer ann --reference WEB-1").await?;
    shop.run(&format!("order confirm {id} --payment p1 --price gig:3=1000 --paid 1100")).await?;
    shop.is_refused(&format!("order confirm {id} --payment p2 --price gig:3=1000"), "the whole payment, 1000 from p2.").await?;
    shop.run(&format!("order cancel {id} gig:1 --settled")).await?;
    let upgrade = buy(&shop, &format!("vip:2 --buyer ann --replaces {id} --if-units 2 --price vip:2=900")).await?;
    shop.run(&format!("verify --from http://{}", cluster.admin(1))).await?;
    shop.run(&format!("order confirm {upgrade} --payment p3 --paid 233")).await?;
    let returned = shop.enter(&format!("order cancel {upgrade} vip:1")).await?.stdout;
    ensure!(returned.contains("1 × vip, 233 from p3, 217 from p1."), "{returned}");
    assert_eq!(shop.run("buy gig --buyer cy --confirm --paid-with cash --price gig:1=400").await?["paid_with"], "cash");
    let called_off = shop.run("sku call-off vip --settled --apply").await?;
    ensure!(called_off["settled"] == 1 && called_off["in_call_off"] == 0, "{called_off}");

    let rows = async |period: &str| -> Result<Vec<Vec<String>>> {
        let text = shop.enter(&format!("order payments{period}")).await?.stdout.replace('"', "");
        Ok(text.lines().skip(1).map(|row| row.split(',').map(str::to_owned).collect()).collect())
    };
    let all = rows("").await?;
    let expected = [
        "payment,1100,,p1",
        "refused,1000,1000,p2",
        "settled,,333,p1",
        "payment,233,,p3",
        "refund,,233,p3",
        "refund,,217,p1",
        "payment,400,,",
        "settled,,550,p1",
    ];
    assert_eq!(all.iter().map(|row| row[1..5].join(",")).collect::<Vec<_>>(), expected);
    assert_eq!(all[1][5..8], [id.as_str(), "ann", "WEB-1"]);
    assert_eq!(rows(&format!(" --since {} --until {}", all[3][0], all[6][0])).await?, all[3..6]);
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hold_is_extended_until_a_time() -> Result<()> {
    let cluster = start().await?;
    let shop = Operator(&cluster, "");
    let order = shop.run("buy gig --buyer ann").await?;
    let (id, placed) = (order["id"].as_str().context("an id")?, serde_json::from_value::<holdfast_api::Time>(order["created_at"].clone())?);
    let until = holdfast_api::Time(placed.0 + 1_800_000).to_string();
    assert_eq!(shop.run(&format!("order extend {id} --until {until}")).await?["expires_at"], until);
    shop.is_refused(&format!("order extend {id} --until 2090-01-01T00:00Z"), "at the latest").await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_deliberate_opening_ends_a_call_off() -> Result<()> {
    let cluster = start().await?;
    let shop = Operator(&cluster, "");
    let halt = async || shop.run("sku show gig").await.map(|sku| sku["halt"]["kind"].clone());
    shop.run_all(&["sku close gig", "sku close brief", "sku call-off gig --apply"]).await?;
    for (line, code) in [("sku open gig --only-close", 0), ("sku open brief gig", 1)] {
        let said = shop.enter(line).await?;
        ensure!(said.code == Some(code) && said.stderr.contains("is called off") && halt().await? == "called_off", "{said:?}");
    }
    assert_eq!(shop.run("sku show brief").await?["state"], "open");
    let said = typed(&cluster, "sku open gig", "y").await?;
    ensure!(said.stdout.contains("--end-call-off") && halt().await? == "called_off", "{said:?}");
    ensure!(shop.run("sku open gig --end-call-off").await?["state"] == "open" && halt().await?.is_null());
    cluster.end().await
}

/// Accepts one webhook, and returns its body.
async fn receive(listener: &TcpListener) -> Result<Value> {
    let (mut stream, mut head) = (BufReader::new(listener.accept().await?.0), String::new());
    while stream.read_line(&mut head).await? > "\r\n".len() {}
    let mut body = vec![0; head.lines().find_map(|line| line.strip_prefix("content-length: ")).context("a length")?.parse()?];
    stream.read_exact(&mut body).await?;
    stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n").await?;
    Ok(serde_json::from_slice(&body)?)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sender_delivers_refunds_unless_it_names_other_types() -> Result<()> {
    let cluster = start().await?;
    let shop = Operator(&cluster, "");
    let id = buy(&shop, "gig:2 --buyer ann --confirm --payment p-ann").await?;
    let refund = shop.run(&format!("order cancel {id} gig:1")).await?["refund"].take();
    // The events of one order arrive in sequence, so this last one follows any refund.
    shop.run(&format!("order cancel {id}")).await?;
    std::fs::write(cluster.dir().join("secret"), "QUJD".repeat(8))?;
    let cases: [(&str, &[&str]); 4] = [
        ("", &["order-confirmed", "order-reduced", "refund-due", "order-cancelled"]),
        (" --only order-reduced,order-cancelled", &["order-reduced", "order-cancelled"]),
        (" --refunds", &["order-confirmed", "order-reduced", "refund-due", "order-cancelled"]),
        (" --only refund-due,order-cancelled", &["refund-due", "order-cancelled"]),
    ];
    for (number, (options, expected)) in cases.into_iter().enumerate() {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let line = format!("webhook --url http://{} --secret-file secret --cursor {number} --from 0{options}", listener.local_addr()?);
        let mut sender = command_line::against(&cluster.options().program, &[cluster.node(1)], &line.split(' ').collect::<Vec<_>>());
        let _sender = sender.current_dir(cluster.dir()).stderr(Stdio::null()).kill_on_drop(true).spawn()?;
        let mut got: Vec<Value> = Vec::new();
        while got.last().is_none_or(|event| event["type"] != "order-cancelled") {
            got.push(timeout(READY_WITHIN, receive(&listener)).await??);
        }
        let types =
            got.iter().filter_map(|event| event["type"].as_str()).filter(|name| name.starts_with("order-") || *name == "refund-due");
        assert_eq!(types.collect::<Vec<_>>(), expected, "{options}");
        let first = got.iter().find(|event| event["type"] == "refund-due").map(|event| &event["data"]["refund"]);
        assert_eq!(first, expected.contains(&"refund-due").then_some(&refund), "{options}");
    }
    // A lost cursor would skip the order. The cursor of the second case has sent no refunds.
    for (cursor, way_out) in [("lost", "--from 0"), ("1", "--refunds")] {
        let receiver = TcpListener::bind("127.0.0.1:0").await?;
        let line = format!("webhook --url http://{} --secret-file secret --cursor {cursor}", receiver.local_addr()?);
        let mut sender = command_line::against(&cluster.options().program, &[cluster.node(1)], &line.split(' ').collect::<Vec<_>>());
        let ended = timeout(READY_WITHIN, sender.current_dir(cluster.dir()).kill_on_drop(true).output()).await??;
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(ended.status.code() == Some(2) && said.contains(way_out), "{said}");
    }
    assert!(!cluster.dir().join("lost").exists());
    cluster.end().await
}
