//! Polls a condition until a deadline.

use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};

use crate::limits::POLL_EVERY;

/// Polls `condition` until it returns a value. Fails after `within` and names `what` it waited for.
pub async fn until<T>(what: &str, within: Duration, mut condition: impl AsyncFnMut() -> Option<T>) -> Result<T> {
    let deadline = Instant::now() + within;
    loop {
        if let Some(value) = condition().await {
            return Ok(value);
        }
        if Instant::now() >= deadline {
            bail!("timed out after {within:?} waiting for {what}");
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
}

/// Runs `work` of many steps, which counts them in `steps`. Fails if it makes none for `within`, however long the whole may take.
pub async fn while_it_advances<T>(within: Duration, steps: &AtomicUsize, work: impl Future<Output = T>) -> Result<T> {
    let mut work = pin!(work);
    loop {
        let before = steps.load(Ordering::Relaxed);
        if let Ok(done) = tokio::time::timeout(within, &mut work).await {
            return Ok(done);
        }
        ensure!(steps.load(Ordering::Relaxed) > before, "nothing happened for {within:?} after {before} steps");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_condition_that_comes_true_ends_the_wait_with_its_value() {
        let mut looks = 0;
        let value = until("three looks", Duration::from_secs(5), async || {
            looks += 1;
            (looks == 3).then_some(looks)
        })
        .await;
        assert_eq!(value.unwrap(), 3);
    }

    #[tokio::test]
    async fn work_that_stands_still_fails_and_says_how_far_it_came() {
        let steps = AtomicUsize::new(0);
        let work = async {
            steps.store(7, Ordering::Relaxed);
            std::future::pending::<()>().await;
        };
        let failed = while_it_advances(Duration::from_millis(5), &steps, work).await.unwrap_err();
        assert!(failed.to_string().ends_with("after 7 steps"), "{failed}");
    }

    #[tokio::test]
    async fn a_condition_that_never_comes_true_fails_and_says_which() {
        let failed = until::<()>("snow in August", Duration::ZERO, async || None).await.unwrap_err();
        assert!(failed.to_string().contains("snow in August"));
    }
}
