//! What the calls of one class share: a retry budget, and what the cluster did with them lately. `sdk/README.md` has the rules.

use std::sync::{Mutex, MutexGuard, PoisonError};

use holdfast_api::Problem;
use tokio::time::Instant;

use crate::ClientConfig;
use crate::limits::{SERVING_TIME, SHEDDING_TIME};

/// The points that one retry takes from the retry budget. Each new call adds `retries_per_hundred_calls` points.
const RETRY_COST: u64 = 100;

/// A class of calls. Each has its own [`Flow`], so that a rush of new orders takes nothing from buyers who have paid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Traffic {
    /// Orders, and joins of a line.
    NewOrders,
    /// Confirms and the other steps of existing orders.
    Steps,
    Other,
}

#[derive(Debug)]
pub(crate) struct Flow {
    state: Mutex<State>,
    full_budget: u64,
    per_call: u64,
}

#[derive(Debug, Default)]
struct State {
    /// Keeps retries from flooding a cluster in trouble.
    budget: u64,
    served_at: Option<Instant>,
    /// The cluster's last refusal for overload.
    shed: Option<(Instant, Problem)>,
    /// When a call last began while the cluster was shedding.
    rushed_at: Option<Instant>,
}

impl Flow {
    pub(crate) fn new(config: &ClientConfig) -> Self {
        let budget = u64::from(config.retry_burst) * RETRY_COST;
        let state = Mutex::new(State { budget, ..State::default() });
        Self { state, full_budget: budget, per_call: u64::from(config.retries_per_hundred_calls) }
    }

    /// Records a new call, and credits the budget for it.
    pub(crate) fn note_call(&self) {
        let mut state = self.state();
        state.budget = state.budget.saturating_add(self.per_call).min(self.full_budget);
        if state.is_shedding() {
            state.rushed_at = Some(Instant::now());
        }
    }

    pub(crate) fn note_served(&self) {
        self.state().served_at = Some(Instant::now());
    }

    pub(crate) fn note_shed(&self, refusal: Problem) {
        let mut state = self.state();
        // A cluster that serves nothing has an outage, such as an election. Calls get their whole time to outlast it.
        if state.served_at.is_some_and(|at| at.elapsed() < SERVING_TIME) {
            state.shed = Some((Instant::now(), refusal));
        }
    }

    /// Whether the cluster sheds, but no new calls arrive, so that the backlog only shrinks.
    pub(crate) fn is_burst(&self) -> bool {
        let state = self.state();
        state.is_shedding() && state.rushed_at.is_none_or(|at| at.elapsed() >= SHEDDING_TIME)
    }

    /// Returns the cluster's last refusal, if a call has begun after `time` while the cluster was shedding.
    pub(crate) fn rush_after(&self, time: Instant) -> Option<Problem> {
        let state = self.state();
        state.shed.as_ref().filter(|_| state.rushed_at > Some(time)).map(|(_, refusal)| refusal.clone())
    }

    /// Pays for one retry, if the budget allows it.
    pub(crate) fn try_spend(&self) -> bool {
        let mut state = self.state();
        let Some(rest) = state.budget.checked_sub(RETRY_COST) else { return false };
        state.budget = rest;
        true
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn is_shedding(&self) -> bool {
        self.shed.as_ref().is_some_and(|(at, _)| at.elapsed() < SHEDDING_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_budget_runs_dry_and_calls_earn_it_back() {
        let flow = Flow::new(&ClientConfig { retry_burst: 2, retries_per_hundred_calls: 50, ..ClientConfig::default() });
        assert!(flow.try_spend() && flow.try_spend());
        assert!(!flow.try_spend());
        flow.note_call();
        assert!(!flow.try_spend(), "half a retry is none");
        flow.note_call();
        assert!(flow.try_spend());
    }
}
