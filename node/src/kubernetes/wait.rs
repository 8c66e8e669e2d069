//! Waiting, with the reason in the log.

use std::time::Duration;

use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use tokio::time::{Instant, sleep};

use crate::limits::KUBERNETES_POLL;

/// Repeats `attempt` until it succeeds, for at most `patience`. Prints each new reason of a failure.
pub(super) async fn until<T>(patience: Option<Duration>, attempt: impl AsyncFn() -> Result<T, Failure>) -> Result<T, Failure> {
    let (began, mut printed) = (Instant::now(), String::new());
    loop {
        let obstacle = match attempt().await {
            Ok(value) => return Ok(value),
            Err(failure) => failure.detail(),
        };
        if patience.is_some_and(|patience| began.elapsed() >= patience) {
            return Err(Failure::Failed(format!("the Job gives up, and restarts no further pod: {obstacle}")));
        }
        if obstacle != printed {
            output::line(&format!("waiting: {obstacle}"))?;
            printed = obstacle;
        }
        sleep(KUBERNETES_POLL).await;
    }
}
