//! Backoff between the attempts of a call. The call's time limit and the client's retry budget bound it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use crate::ClientConfig;
use crate::flow::Flow;
use crate::limits::{MAX_BURST_TIME, RUSH_PART, SHEDDING_TIME};

/// Shared by all calls that were joined into one request.
///
/// The calls' next retries together cost as much as one retry, and so do the retries after those, and so on. If each call paid for itself,
/// one failed request with many calls could use up the whole budget.
#[derive(Clone, Debug)]
pub(crate) struct SharedRetries {
    /// The number of retries that the budget has paid for.
    granted: Arc<Mutex<u32>>,
    /// The random part of the calls' next backoff. It is the same for all, so that they can share a request again.
    jitter: f64,
}

impl SharedRetries {
    pub(crate) fn new() -> Self {
        Self { granted: Arc::default(), jitter: rand::random() }
    }
}

/// The timing of one call: the latest time at which an attempt may start, and the number of retries so far.
#[derive(Debug)]
pub(crate) struct Pace<'a> {
    config: &'a ClientConfig,
    flow: &'a Flow,
    began: Instant,
    last_begin: Instant,
    retries: u32,
    /// Set if this call shares the cost of its retries with others.
    shared_retries: Option<SharedRetries>,
    /// The number of this call's retries that were charged to `shared_retries`.
    paid: u32,
}

impl<'a> Pace<'a> {
    pub(crate) fn start(config: &'a ClientConfig, flow: &'a Flow) -> Self {
        flow.note_call();
        let began = Instant::now();
        Self { config, flow, began, last_begin: began + config.retry_for, retries: 0, shared_retries: None, paid: 0 }
    }

    /// The time from which a rush displaces this call, unless it may have had an effect.
    pub(crate) fn rush_deadline(&self) -> Instant {
        self.began + (self.config.retry_for / RUSH_PART).max(SHEDDING_TIME)
    }

    /// Takes over the `shared` retries of the call's last request. Each request that finds a node in trouble costs one retry, whatever its
    /// calls have paid before.
    pub(crate) fn regroup(&mut self, shared: Option<SharedRetries>, was_served: bool) {
        if !was_served || self.shared_retries.is_none() {
            (self.shared_retries, self.paid) = (shared, 0);
        }
    }

    /// Restarts the time for retries if the cluster is working off a burst, and returns whether it is.
    pub(crate) fn extend_in_burst(&mut self) -> bool {
        let is_burst = self.flow.is_burst();
        if is_burst {
            self.last_begin = Instant::now().min(self.began + MAX_BURST_TIME) + self.config.retry_for;
        }
        is_burst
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

    /// Waits before the next attempt: `wait`, plus a random part of the backoff, so that requests that failed together do not return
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
        let is_burst = self.extend_in_burst();
        let jitter = self.shared_retries.as_ref().filter(|_| self.paid == 0).map_or_else(rand::random, |shared| shared.jitter);
        let until = Instant::now() + wait.unwrap_or_default().min(self.left()) + most.mul_f64(jitter);
        if until >= self.last_begin || !(is_recheck || is_burst || self.pay()) {
            return false;
        }
        self.retries += 1;
        tokio::time::sleep_until(until).await;
        true
    }

    fn pay(&mut self) -> bool {
        self.paid += 1;
        let Some(shared) = &self.shared_retries else { return self.flow.try_spend() };
        let mut granted = shared.granted.lock().unwrap_or_else(PoisonError::into_inner);
        if *granted < self.paid && self.flow.try_spend() {
            *granted += 1;
        }
        *granted >= self.paid
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_pause_lasts_as_asked_and_never_past_the_deadline() {
        let config = ClientConfig::default();
        let flow = Flow::new(&config);
        let mut pace = Pace::start(&config, &flow);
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
        let flow = Flow::new(&config);
        let mut pace = Pace::start(&config, &flow);
        for retry in 0..100_u32 {
            let before = Instant::now();
            assert!(pace.pause(None).await);
            let most = config.pause_first.saturating_mul(1 << retry.min(20)).min(config.pause_longest);
            assert!(before.elapsed() <= most + Duration::from_millis(2), "retry {retry}");
        }
    }
}
