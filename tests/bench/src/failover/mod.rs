//! How long nothing is acknowledged after the leader was killed, beside etcd on the same machine.
//!
//! Sixteen writers, each with one connection to every node, write without pause to whichever node answers; an attempt that is
//! not answered within 100 ms goes to another. A round kills the leader with SIGKILL once writes flow, waits until
//! they flow again, starts the node anew and waits until it follows. Its gap is the longest time without an acknowledgement from the
//! kill on. Both systems are measured in the same way, alternating, with the same writers: the ratio says more than either figure.

mod etcd;
mod holdfast;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use holdfast_harness::report::longest_gap;
use tokio::task::JoinSet;
use tokio::time::sleep;

pub use self::etcd::Etcd;
pub use self::holdfast::Holdfast;
use holdfast_harness::http::{Call, Connection};
use holdfast_harness::wait;

const WRITERS: usize = 16;

/// One attempt; short, so that the writers come back to a node that lives soon after it can answer.
const ATTEMPT_WITHIN: Duration = Duration::from_millis(100);

/// Before the next attempt at a node that refused or is down.
const PAUSE: Duration = Duration::from_millis(2);

/// Writes flow for so long before the kill.
const WARM: Duration = Duration::from_millis(700);

/// Until writes flow again.
const AGAIN_WITHIN: Duration = Duration::from_secs(20);

/// Acknowledgements after the kill that show that they do.
const FLOWING: usize = 20;

/// A replicated store under test: three processes, one of which leads.
#[allow(async_fn_in_trait, reason = "asked and awaited in one task")]
pub trait System: 'static {
    /// Its name in the table.
    fn name(&self) -> String;
    /// Where writers call each node.
    fn nodes(&self) -> Vec<SocketAddr>;
    /// A write, another for each number.
    fn write(number: u64) -> Call;
    /// The node that leads now, counted from 0; asks the nodes.
    async fn leader(&self) -> Result<usize>;
    /// SIGKILL; gone when it returns.
    async fn kill(&mut self, node: usize) -> Result<()>;
    /// Starts it again and waits until it takes part.
    async fn restart(&mut self, node: usize) -> Result<()>;
    /// Ends all of it.
    async fn end(self) -> Result<()>;
}

/// Kills the leader once; the longest time without an acknowledgement. `round` is another each time.
pub async fn kill_leader<S: System>(system: &mut S, round: u64) -> Result<Duration> {
    let acknowledged = Arc::new(Mutex::new(Vec::new()));
    let mut writers = JoinSet::new();
    for writer in 0..WRITERS {
        writers.spawn(write::<S>(system.nodes(), writer, round, Arc::clone(&acknowledged)));
    }
    flow(&acknowledged, Instant::now() + WARM).await?;
    let leader = system.leader().await?;
    let killed = Instant::now();
    system.kill(leader).await?;
    flow(&acknowledged, killed).await?;
    sleep(WARM).await;
    writers.shutdown().await;
    system.restart(leader).await?;
    let times = acknowledged.lock().map(|times| times.clone()).unwrap_or_default();
    let moments = times.into_iter().filter_map(|at| at.checked_duration_since(killed));
    longest_gap(moments, Duration::ZERO, Duration::MAX).context("nothing was acknowledged after the kill")
}

/// Waits until writes are acknowledged after `from`.
async fn flow(acknowledged: &Mutex<Vec<Instant>>, from: Instant) -> Result<()> {
    wait::until("acknowledgements", AGAIN_WITHIN, async || {
        let times = acknowledged.lock().ok()?;
        (times.iter().rev().take_while(|at| **at > from).count() >= FLOWING).then_some(())
    })
    .await
}

async fn write<S: System>(nodes: Vec<SocketAddr>, writer: usize, round: u64, acknowledged: Arc<Mutex<Vec<Instant>>>) {
    let mut connections: Vec<Connection> = nodes.into_iter().map(Connection::to).collect();
    let mut node = writer % connections.len();
    for turn in 0.. {
        let call = S::write(round << 40 | (writer as u64) << 32 | turn);
        // A write that is tried again is the same write.
        while !connections[node].send(&call, ATTEMPT_WITHIN).await.is_ok_and(|answer| answer.status < 300) {
            node = (node + 1) % connections.len();
            sleep(PAUSE).await;
        }
        if let Ok(mut times) = acknowledged.lock() {
            times.push(Instant::now());
        }
    }
}
