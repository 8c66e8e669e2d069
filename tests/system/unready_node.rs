//! A node that cannot sell closes the connections of shops, and logs the ids of the requests that it fails.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::http::{self, Call};
use holdfast_tests::{command_line, operator, wait};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const WITHIN: Duration = Duration::from_secs(30);
const TRACEPARENT: &str = "00-5c1e0d7a9b3f4e62a8d04c7b19e6f3a5-7d2b90c4e1a8f653-01";

#[tokio::test(flavor = "multi_thread")]
async fn a_drained_or_cut_off_node_closes_its_api_connections_until_it_sells_again() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let (api, admin) = (cluster.api(2), cluster.admin(2));
    for is_drained in [true, false] {
        let mut idle = wait::until("a connection that stays open", WITHIN, async || kept(api).await.ok()?).await?;
        if is_drained {
            member(&cluster, "drain").await?;
        } else {
            [1, 3].into_iter().try_for_each(|id| cluster.pause(id))?;
        }
        tokio::time::timeout(WITHIN, idle.read_to_end(&mut Vec::new())).await??;
        ensure!(kept(api).await?.is_none() && kept(admin).await?.is_some(), "only the api listener closes its connections");
        if is_drained {
            member(&cluster, "resume").await?;
        } else {
            // The fast path takes the first, and the router the second.
            for (path, id) in [("/v1/orders", "cart-1"), ("/v1/orders/batch", "cart-2")] {
                let order = json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 1 }] });
                let call =
                    Call::post(path, &order).header("idempotency-key", id).header("x-request-id", id).header("holdfast-reroute", "yes");
                ensure!(http::call(api, &call).await?.status == 403, "the write did not go back to nginx");
                wait::until(id, WITHIN, async || std::fs::read_to_string(cluster.log(2)).ok()?.contains(id).then_some(())).await?;
            }
            [1, 3].into_iter().try_for_each(|id| cluster.resume(id))?;
        }
        cluster.ready(2).await?;
    }
    wait::until("a connection that stays open", WITHIN, async || kept(api).await.ok()?).await?;
    cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_request_is_logged_with_its_id_and_a_valid_traceparent() -> Result<()> {
    let cluster = Cluster::shared(crate::options()).await?;
    operator::create_sku(cluster.admin(2), "tee", 10).await?;
    member(&cluster, "drain").await?;
    wait::until("the drain", WITHIN, async || kept(cluster.api(2)).await.ok()?.is_none().then_some(())).await?;
    let order = json!({ "buyer": "ann", "lines": [{ "sku": "tee", "quantity": 1 }] });
    for (id, parent) in [("cart-7", TRACEPARENT.to_owned()), ("cart-8", TRACEPARENT.replace('e', "z"))] {
        let call = Call::post("/v1/orders", &order).header("idempotency-key", id).header("x-request-id", id).header("traceparent", &parent);
        ensure!(http::call(cluster.api(2), &call).await?.expect(503)?["request_id"] == id);
        let logged = async || std::fs::read_to_string(cluster.log(2)).ok()?.lines().find(|line| line.contains(id)).map(str::to_owned);
        let line = wait::until("the line of the log", WITHIN, logged).await?;
        ensure!(line.contains("draining") && line.contains(&parent) == (parent == TRACEPARENT), "{line}");
    }
    cluster.end().await
}

/// A connection after its first response, unless that was its last.
async fn kept(address: SocketAddr) -> Result<Option<TcpStream>> {
    let (mut stream, mut response) = (TcpStream::connect(address).await?, Vec::new());
    stream.write_all(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n").await?;
    while !response.ends_with(b"}") {
        ensure!(stream.read_buf(&mut response).await? > 0, "the response is incomplete");
    }
    Ok((!String::from_utf8(response)?.contains("connection: close")).then_some(stream))
}

async fn member(cluster: &Cluster, verb: &str) -> Result<()> {
    let said = command_line::ask(cluster, 1, &["member", verb, "2"]).await?;
    ensure!(said.code == Some(0), "{said:?}");
    Ok(())
}
