//! Measures how soon the cluster and each node sell again after a fault.
//!
//! Each probe runs in a task of its own. The nemesis shares its task with the routines, which all begin at a fault and may keep that task
//! busy for seconds. A probe in there would charge this time to the cluster.

use std::sync::Arc;
use std::time::Duration;

use holdfast_workload::Answer;
use holdfast_workload::shop::HOT;
use tokio::time::Instant;

use super::crowd::Crowd;
use super::limits::{PROBE_PAUSE, PROBE_WITHIN, SERVES_WITHIN};
use crate::limits::READY_WITHIN;
use crate::nodes::Node;

/// Sends new orders to one node after another until one is accepted. Returns the time since `healed`, or `None` after
/// [`READY_WITHIN`].
pub async fn live_again(crowd: &Arc<Crowd>, healed: Instant) -> Option<Duration> {
    let (buyer, nodes) = (crowd.fork(), crowd.nodes.all());
    apart(async move {
        for node in nodes.into_iter().cycle() {
            if healed.elapsed() >= READY_WITHIN {
                break;
            }
            let wish = buyer.wish(None, &[(HOT, 1)], false);
            if buyer.attempt(node.id, &wish.within(PROBE_WITHIN)).await.is_ok_and(|answer| answer.is_ok()) {
                return Some(healed.elapsed());
            }
            tokio::time::sleep(PROBE_PAUSE).await;
        }
        None
    })
    .await
}

/// Sends new orders of `sku` to a node that reports ready, until it accepts one. The error has its last answer.
pub async fn serves(crowd: &Arc<Crowd>, node: Node, (sku, within): (&str, Duration)) -> Result<(), String> {
    let (buyer, until, sku) = (crowd.fork(), Instant::now() + SERVES_WITHIN, sku.to_owned());
    apart(async move {
        loop {
            let wish = buyer.wish(None, &[(sku.as_str(), 1)], false);
            let heard = buyer.attempt(node.id, &wish.within(within)).await;
            if heard.as_ref().is_ok_and(Answer::is_ok) {
                return Ok(());
            }
            if Instant::now() >= until {
                return Err(format!(
                    "node {} is ready, but accepted no order of {sku} for {SERVES_WITHIN:?}; last answer: {heard:?}",
                    node.id
                ));
            }
            tokio::time::sleep(PROBE_PAUSE).await;
        }
    })
    .await
}

/// Runs `probe` whether or not its caller's task is busy.
async fn apart<T: Send + 'static>(probe: impl Future<Output = T> + Send + 'static) -> T {
    tokio::spawn(probe).await.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_probe_goes_on_while_a_routine_occupies_the_task_of_its_caller() {
        let (done, is_done) = std::sync::mpsc::channel();
        let probe = apart(async move {
            tokio::time::sleep(PROBE_PAUSE).await;
            done.send(())
        });
        let (probed, routine) = tokio::join!(probe, async { is_done.recv_timeout(READY_WITHIN) });
        assert_eq!((probed, routine), (Ok(()), Ok(())));
    }
}
