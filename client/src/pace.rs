//! Backoff between the attempts of a call. The call's time limit and the client's retry budget bound it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use crate::ClientConfig;

/// The points that one retry takes from the retry budget. Each new call adds `retries_per_hundred_calls` points.
const RETRY_COST: u64 = 100;

/// The retry budget that all calls of a client share. It keeps retries from flooding a cluster in trouble.
#[derive(Debug)]
pub(crate) struct RetryBudget {
    left: Mutex<u64>,
    most: u64,
    per_call: u64,
}

impl RetryBudget {
    pub(crate) fn new(config: &ClientConfig) -> Self {
        let most = u64::from(config.retry_burst) * RETRY_COST;
        Self { left: Mutex::new(most), most, per_call: u64::from(config.retries_per_hundred_calls) }
    }

    /// Credits the budget for one new call, up to the budget's maximum.
    pub(crate) fn earn(&self) {
        let mut left = self.left.lock().unwrap_or_else(PoisonError::into_inner);
        *left = left.saturating_add(self.per_call).min(self.most);
    }

    /// Pays for one retry, if the budget allows it.
    pub(crate) fn try_spend(&self) -> bool {
        let mut left = self.left.lock().unwrap_or_else(PoisonError::into_inner);
        match left.checked_sub(RETRY_COST) {
            Some(rest) => {
                *left = rest;
                true
            }
            None => false,
        }
    }
}

/// The number of retries that the retry budget has paid for, shared by all calls that were joined into one request.
///
/// The calls' first retries together cost as much as one retry, and so do their second retries, and so on. If each call paid for itself,
/// one failed request with many calls could use up the whole budget.
pub(crate) type SharedRetries = Arc<Mutex<u32>>;

/// The timing of one call: the latest time at which an attempt may start, and the number of retries so far.
#[derive(Debug)]
pub(crate) struct Pace<'a> {
    config: &'a ClientConfig,
    budget: &'a RetryBudget,
    last_begin: Instant,
    retries: u32,
    /// Set if this call was joined with others into one request, so that they share the cost of their retries. If the call is later sent
    /// alone and gets no response or a server error, this is cleared and the call pays for its own retries.
    pub(crate) shared_retries: Option<SharedRetries>,
    /// The number of this call's retries that were charged to the budget.
    paid: u32,
}

impl<'a> Pace<'a> {
    pub(crate) fn start(config: &'a ClientConfig, budget: &'a RetryBudget) -> Self {
        budget.earn();
        Self { config, budget, last_begin: Instant::now() + config.retry_for, retries: 0, shared_retries: None, paid: 0 }
    }

    /// Extends the time in which retries may start. A long poll needs that, because it can fail after the usual time limit has passed.
    pub(crate) fn longer(self, by: Duration) -> Self {
        Self { last_begin: self.last_begin + by, ..self }
    }

    /// The deadline of an attempt that starts now.
    pub(crate) fn attempt_deadline(&self) -> Instant {
        Instant::now() + self.config.attempt_timeout
    }

    /// How long the call may wait while the client already has `max_in_flight` requests in flight: until `retry_for` or `attempt_timeout`
    /// has passed since the call began, whichever is longer. So even a call without retries can wait.
    pub(crate) fn turn_deadline(&self) -> Instant {
        self.last_begin + self.config.attempt_timeout.saturating_sub(self.config.retry_for)
    }

    /// The time that remains for starting another attempt.
    pub(crate) fn left(&self) -> Duration {
        self.last_begin.saturating_duration_since(Instant::now())
    }

    /// Waits before the next attempt: `wait`, plus a random part of the backoff, so that calls that failed together do not return
    /// together. Returns false at once if the call's time or the retry budget is used up.
    pub(crate) async fn pause(&mut self, wait: Option<Duration>) -> bool {
        self.pause_before(wait, false).await
    }

    /// Like [`pause`](Self::pause), but takes nothing from the retry budget if `is_recheck`.
    ///
    /// A recheck repeats a refused request, because a proxy may also have sent that request to another node, where it may have succeeded.
    /// Rechecks are free because behind some proxies every refusal needs one, even in a healthy cluster.
    pub(crate) async fn pause_before(&mut self, wait: Option<Duration>, is_recheck: bool) -> bool {
        let most = self.config.pause_first.saturating_mul(1 << self.retries.min(20)).min(self.config.pause_longest);
        let until = Instant::now() + wait.unwrap_or_default().min(self.left()) + most.mul_f64(rand::random::<f64>());
        if until >= self.last_begin || !(is_recheck || self.pay()) {
            return false;
        }
        self.retries += 1;
        tokio::time::sleep_until(until).await;
        true
    }

    fn pay(&mut self) -> bool {
        self.paid += 1;
        let Some(shared) = &self.shared_retries else { return self.budget.try_spend() };
        let mut granted = shared.lock().unwrap_or_else(PoisonError::into_inner);
        if *granted < self.paid && self.budget.try_spend() {
            *granted += 1;
        }
        *granted >= self.paid
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_budget_runs_dry_and_calls_earn_it_back() {
        let budget = RetryBudget::new(&ClientConfig { retry_burst: 2, retries_per_hundred_calls: 50, ..ClientConfig::default() });
        assert!(budget.try_spend() && budget.try_spend());
        assert!(!budget.try_spend());
        budget.earn();
        assert!(!budget.try_spend(), "half a retry is none");
        budget.earn();
        assert!(budget.try_spend());
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_lasts_as_asked_and_never_past_the_deadline() {
        let config = ClientConfig::default();
        let budget = RetryBudget::new(&config);
        let mut pace = Pace::start(&config, &budget);
        let begun = Instant::now();
        assert!(pace.pause(Some(Duration::from_secs(3))).await);
        assert!(begun.elapsed() >= Duration::from_secs(3));
        assert!(begun.elapsed() <= Duration::from_secs(3) + config.pause_first + Duration::from_millis(2));
        let before = Instant::now();
        assert!(!pace.pause(Some(Duration::from_secs(8))).await);
        assert_eq!(before.elapsed(), Duration::ZERO, "gives up without waiting");
    }

    #[tokio::test(start_paused = true)]
    async fn pauses_grow_to_a_bound() {
        let config = ClientConfig { retry_for: Duration::from_secs(1_000), ..ClientConfig::default() };
        let budget = RetryBudget::new(&config);
        let mut pace = Pace::start(&config, &budget);
        for retry in 0..100_u32 {
            let before = Instant::now();
            assert!(pace.pause(None).await);
            let most = config.pause_first.saturating_mul(1 << retry.min(20)).min(config.pause_longest);
            assert!(before.elapsed() <= most + Duration::from_millis(2), "retry {retry}");
        }
    }
}
