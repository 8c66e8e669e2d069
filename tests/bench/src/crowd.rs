//! Many buyers over a few connections, who repeat a request at the next node until it has a definite answer.

use std::cell::Cell;
use std::net::SocketAddr;
use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_harness::http::{Answer, Call, Connection};
use holdfast_harness::limits::{CALL_WITHIN, LEADER_WITHIN};
use serde_json::Value;

const CONNECTIONS: usize = 512;
const PAUSE: Duration = Duration::from_millis(20);

/// One connection, and the nodes that it may use.
pub(crate) struct Caller<'a> {
    nodes: &'a [SocketAddr],
    at: usize,
    connection: Connection,
}

impl Caller<'_> {
    pub(crate) async fn ask(&mut self, call: &Call) -> Result<Answer> {
        let deadline = Instant::now() + LEADER_WITHIN;
        loop {
            let answer = self.connection.send(call, CALL_WITHIN).await;
            match &answer {
                Ok(given) if given.status < 500 && given.header("retry-after").is_none() => return answer,
                Ok(_) => {}
                Err(_) => {
                    self.at += 1;
                    self.connection = Connection::to(self.nodes[self.at % self.nodes.len()]);
                }
            }
            ensure!(Instant::now() < deadline, "no definite answer: {answer:?}");
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Lets each buyer act once, in the order of their numbers.
pub(crate) async fn each(nodes: &[SocketAddr], buyers: Range<u32>, act: impl AsyncFn(&mut Caller<'_>, u32) -> Result<()>) -> Result<()> {
    let next = Cell::new(buyers.start);
    let run = async |at: usize| {
        let mut caller = Caller { nodes, at, connection: Connection::to(nodes[at % nodes.len()]) };
        while next.get() < buyers.end {
            act(&mut caller, next.replace(next.get() + 1)).await?;
        }
        Ok(())
    };
    try_join_all((0..CONNECTIONS).map(run)).await.map(drop)
}

/// The number of the buyer `buyer-7`.
pub(crate) fn number_of(name: &Value) -> Result<u32> {
    name.as_str().and_then(|name| name.strip_prefix("buyer-")?.parse().ok()).with_context(|| format!("{name} is no buyer of this drop"))
}
