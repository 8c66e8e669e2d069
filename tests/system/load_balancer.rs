//! A cluster behind nginx, as the manual sets it up.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use holdfast_client::api::{ChangeEvent, FeedChange};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line;
use holdfast_tests::http::{self, Call};
use holdfast_tests::limits::{AGREED_WITHIN, POLL_EVERY};
use holdfast_tests::nginx::Nginx;
use holdfast_tests::report::SaleReport;
use holdfast_tests::sale::{Sale, SalePlan};
use holdfast_tests::{checks, operator};
use http_body_util::BodyExt;
use hyper::Method;
use serde_json::json;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

const STOCK: usize = 3_000;

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_behind_nginx_sells_out_also_when_the_leader_is_killed() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let Some(nginx) = in_front_of(&cluster).await? else { return cluster.end().await };
    for sku in ["crowd", "killed"] {
        operator::create_sku(cluster.admin(1), sku, STOCK as u64).await?;
    }

    // Near the end nodes answer 503 while units are on their way to them.
    let report = Sale::begin(vec![nginx.address], SalePlan::new("crowd", 3 * STOCK)).finish().await?;
    let mut answers = report.orders.iter().flat_map(|order| &order.attempts).filter_map(|attempt| attempt.answer.as_ref());
    let own = answers.find(|answer| answer.status >= 500 && !String::from_utf8_lossy(&answer.body).contains("request_id"));
    ensure!(own.is_none(), "nginx answered although all nodes run: {own:?}");
    sold(&cluster, "crowd", &report).await?;

    let sale = Sale::begin(vec![nginx.address], SalePlan::new("killed", 2 * STOCK).per_second(1_000));
    sale.reached(STOCK / 3).await?;
    let leader = cluster.leader().await?;
    cluster.kill(leader).await?;
    let report = sale.finish().await?;
    cluster.spawn(leader)?;
    cluster.ready(leader).await?;
    sold(&cluster, "killed", &report).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn no_buyer_behind_nginx_notices_that_nodes_are_drained() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let Some(nginx) = in_front_of(&cluster).await? else { return cluster.end().await };
    operator::create_sku(cluster.admin(1), "tee", STOCK as u64).await?;
    let sale = Sale::begin(vec![nginx.address], SalePlan::new("tee", 2 * STOCK).per_second(500));
    for id in ["2", "3"] {
        sale.reached(STOCK / 10).await?;
        let said = command_line::ask(&cluster, 1, &["member", "drain", id]).await?;
        ensure!(said.code == Some(0), "{said:?}");
    }
    // Rounds of nginx now also begin at a node that refuses the connection.
    ensure!(cluster.stop(3).await?.success(), "node 3 did not stop cleanly");
    cluster.spawn(3)?;
    let report = sale.finish().await?;
    let mut answers = report.orders.iter().flat_map(|order| &order.attempts).filter_map(|attempt| attempt.answer.as_ref());
    let noticed = answers.find(|answer| answer.status == 403 || answer.problem().as_deref() == Some("draining"));
    ensure!(noticed.is_none(), "{noticed:?}");
    let metrics = http::call(cluster.admin(2), &Call::get("/metrics")).await?;
    ensure!(metrics.sample(r#"holdfast_orders_total{outcome="draining"}"#) > Some(0_u64), "node 2 got no order");
    for id in [2, 3] {
        let said = command_line::ask(&cluster, 1, &["member", "resume", &id.to_string()]).await?;
        ensure!(said.code == Some(0), "{said:?}");
        cluster.ready(id).await?;
    }
    sold(&cluster, "tee", &report).await?;
    cluster.end().await
}

/// Fails unless every buyer learned the outcome, everything was sold, and no order was lost. A buyer gives up after a 502.
async fn sold(cluster: &Cluster, sku: &str, report: &SaleReport) -> Result<()> {
    println!("{report}");
    report.ensure_exactly(STOCK, "sold-out")?;
    checks::all(cluster, sku, report).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_behind_nginx_follows_its_buyer_through_a_restart_of_every_node() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let Some(nginx) = in_front_of(&cluster).await? else { return cluster.end().await };
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;
    let mut page = Page::open(nginx.address, "/v1/events?buyer=ann&from=0");
    let mut bought = Vec::new();
    for id in cluster.ids() {
        bought.push(buy(nginx.address, &format!("before-{id}")).await?);
        ensure!(page.next().await? == bought[bought.len() - 1], "another order than the last");
        ensure!(cluster.stop(id).await?.success(), "node {id} did not stop cleanly");
        bought.push(buy(nginx.address, &format!("without-{id}")).await?);
        cluster.spawn(id)?;
        cluster.ready(id).await?;
        ensure!(page.next().await? == bought[bought.len() - 1], "another order than the last");
    }
    let mut again = Page::open(nginx.address, "/v1/events?buyer=ann&from=0");
    for id in &bought {
        ensure!(again.next().await? == *id, "the feed has other orders than {bought:?}");
    }
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn nginx_passes_requests_on_as_they_are_and_answers_for_a_stopped_cluster() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let Some(nginx) = in_front_of(&cluster).await? else { return cluster.end().await };
    operator::create_sku(cluster.admin(1), "tee", 1_000).await?;

    let unknown = Call::get("/v1/skus/a%2Fb%20c/availability").header("cookie", "shop=".to_owned() + &"x".repeat(7_000));
    let (direct, passed) = (http::call(cluster.api(1), &unknown).await?, http::call(nginx.address, &unknown).await?);
    ensure!((direct.status, direct.problem()) == (passed.status, passed.problem()), "{passed:?} instead of {direct:?}");
    ensure!(passed.json()?["detail"] == direct.json()?["detail"], "{passed:?} instead of {direct:?}");
    for (path, bytes) in [("/v1/orders", 65 << 10), ("/v1/orders", 4 << 20), ("/v1/orders/batch", 17 << 20)] {
        let large = Call::post(path, &json!({ "buyer": "x".repeat(bytes) })).header("idempotency-key", "large");
        let refused = http::call(nginx.address, &large).await?;
        ensure!((refused.status, refused.problem().as_deref()) == (413, Some("too-large")), "{bytes} bytes: {refused:?}");
    }
    let order = |number: usize| json!({ "idempotency_key": format!("b{number}"), "buyer": "b".repeat(64), "lines": [{ "sku": "tee", "quantity": 1 }] });
    let batch = json!({ "orders": (0..1_000).map(order).collect::<Vec<_>>() });
    let placed = http::call(nginx.address, &Call::post("/v1/orders/batch", &batch)).await?.expect(200)?;
    let confirms = json!({ "confirms": [{ "id": placed["results"][0]["order"]["id"] }] });
    let confirmed = http::call(nginx.address, &Call::post("/v1/orders/confirms", &confirms)).await?.expect(200)?;
    ensure!(confirmed["results"][0]["order"]["status"] == "confirmed", "{confirmed}");

    cluster.stop_all().await?;
    let unanswered = http::call(nginx.address, &Call::new(Method::POST, "/v1/orders/some-id/confirm")).await?;
    ensure!((unanswered.status, unanswered.problem().as_deref()) == (503, Some("outcome-unknown")), "{unanswered:?}");
    ensure!(unanswered.header("content-type") == Some("application/problem+json") && unanswered.header("retry-after") == Some("1"));
    let feed = http::call(nginx.address, &Call::get("/v1/events?buyer=ann")).await?;
    ensure!((feed.status, feed.header("content-type")) == (200, Some("text/event-stream")), "{feed:?}");
    ensure!(*feed.body == *b"retry: 5000\n\n", "{feed:?}");
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn reads_avoid_a_frozen_leader_although_the_other_nodes_have_failed_during_the_election() -> Result<()> {
    const READS: usize = 30;
    let (mut nodes, mut servers, mut tasks) = (Vec::new(), String::new(), JoinSet::new());
    for _ in 0..3 {
        let (listener, node) = (TcpListener::bind("127.0.0.1:0").await?, Arc::new(StandIn { status: 200.into(), asked: 0.into() }));
        servers +=
            &"server AT max_fails=1 fail_timeout=30s;\nserver AT max_fails=0 backup;\n".replace("AT", &listener.local_addr()?.to_string());
        nodes.push(Arc::clone(&node));
        tasks.spawn(node.serve(listener));
    }
    let Some(nginx) = Nginx::start(&servers).await? else { return Ok(()) };
    let read = async |api| http::call(api, &Call::get("/v1/skus/tee")).await.map(|answer| answer.status);
    let respond = |statuses: [u16; 3]| nodes.iter().zip(statuses).for_each(|(node, status)| node.status.store(status, Ordering::Relaxed));
    respond([503; 3]);
    for _ in 0..3 {
        ensure!(read(nginx.address).await? == 503);
    }

    respond([StandIn::FROZEN, 200, 200]);
    let (before, began, mut reads) = (nodes[0].asked.load(Ordering::Relaxed), std::time::Instant::now(), JoinSet::new());
    let hung = || nodes[0].asked.load(Ordering::Relaxed) - before;
    for _ in 0..READS {
        let earlier = hung();
        reads.spawn(read(nginx.address));
        let is_over = async || (reads.try_join_next().is_some() || hung() > earlier).then_some(());
        holdfast_tests::wait::until("a read to end or hang", AGREED_WITHIN, is_over).await?;
    }
    // nginx gives a read up after five seconds.
    ensure!(hung() as u64 <= 1 + began.elapsed().as_secs() / 5, "{} of {READS} reads went to the frozen node", hung());
    Ok(())
}

/// A node that gives the same empty response to every read.
struct StandIn {
    status: AtomicU16,
    asked: AtomicUsize,
}

impl StandIn {
    const FROZEN: u16 = 0;

    async fn serve(self: Arc<Self>, listener: TcpListener) -> Result<()> {
        let mut unanswered = Vec::new();
        loop {
            let mut lines = BufReader::new(listener.accept().await?.0).lines();
            while lines.next_line().await?.is_some_and(|line| !line.is_empty()) {}
            self.asked.fetch_add(1, Ordering::Relaxed);
            match self.status.load(Ordering::Relaxed) {
                Self::FROZEN => unanswered.push(lines),
                status => lines.get_mut().write_all(format!("HTTP/1.1 {status} -\r\nconnection: close\r\n\r\n").as_bytes()).await?,
            }
        }
    }
}

/// Orders one unit for `ann`, and repeats that as a page must. Returns the order's id.
async fn buy(api: SocketAddr, key: &str) -> Result<String> {
    let body = json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 1 }] });
    let call = Call::post("/v1/orders", &body).header("idempotency-key", key);
    let answer = holdfast_tests::wait::until("an order", AGREED_WITHIN, async || match http::call(api, &call).await {
        Ok(answer) if answer.status == 503 => None,
        answer => Some(answer),
    });
    Ok(answer.await??.expect(201)?["id"].as_str().context("an order without an id")?.to_owned())
}

/// The `EventSource` of a browser: continues a feed that ended, and gives up after any answer but 200.
struct Page {
    orders: tokio::sync::mpsc::UnboundedReceiver<String>,
    following: tokio::task::JoinHandle<anyhow::Error>,
}

impl Page {
    fn open(api: SocketAddr, path: &'static str) -> Page {
        let (found, orders) = tokio::sync::mpsc::unbounded_channel();
        let follow = async move {
            let mut last: Option<String> = None;
            loop {
                if let Err(error) = read(api, path, &mut last, &found).await {
                    return error;
                }
                tokio::time::sleep(POLL_EVERY).await;
            }
        };
        Page { orders, following: tokio::spawn(follow) }
    }

    /// The id of the next order that the feed reports.
    async fn next(&mut self) -> Result<String> {
        tokio::select! {
            order = self.orders.recv() => order.context("the feed ended"),
            gave_up = &mut self.following => Err(gave_up?),
            () = tokio::time::sleep(Duration::from_secs(30)) => bail!("no order within 30 s"),
        }
    }
}

impl Drop for Page {
    fn drop(&mut self) {
        self.following.abort();
    }
}

/// Reads one connection to its end.
async fn read(api: SocketAddr, path: &str, last: &mut Option<String>, found: &tokio::sync::mpsc::UnboundedSender<String>) -> Result<()> {
    let call = last.iter().fold(Call::get(path), |call, last| call.header("last-event-id", last));
    let mut body = http::open(api, &call).await?;
    let mut rest = String::new();
    // A connection that breaks is continued like one that ends.
    while let Some(Ok(frame)) = body.frame().await {
        rest += std::str::from_utf8(frame.data_ref().map_or(&[][..], |data| data))?;
        while let Some((frame, behind)) = rest.split_once("\n\n") {
            let field = |name: &str| frame.lines().find_map(|line| line.strip_prefix(name));
            if let (Some(id), Some(data)) = (field("id: "), field("data: ")) {
                let event: ChangeEvent = serde_json::from_str(data)?;
                let FeedChange::OrderConfirmed { order, .. } = event.change else { bail!("not the event of an order: {data}") };
                found.send(order.id)?;
                *last = Some(id.to_owned());
            }
            rest = behind.to_owned();
        }
    }
    Ok(())
}

/// Writes the list of servers, and then fails to write it again: nginx must start all the same.
async fn in_front_of(cluster: &Cluster) -> Result<Option<Nginx>> {
    let file = cluster.dir().join("holdfast-servers.conf");
    let write = ["deploy", "nginx", "--out", file.to_str().context("the path is no text")?];
    let said = command_line::ask(cluster, 1, &write).await?;
    ensure!(said.code == Some(0) && said.stdout.is_empty(), "{said:?}");
    let wrong_listener = format!("--admin=http://{}", cluster.api(1));
    let said = command_line::ask(cluster, 1, &[&write[..], &[&wrong_listener]].concat()).await?;
    ensure!(said.code == Some(1), "{said:?}");
    Nginx::start(&std::fs::read_to_string(file)?).await
}
