//! Units sold over time. Only steps with a change count towards the bound, so one refund a year later does not blur the first minute.

use std::collections::BTreeMap;

use holdfast_api::{SoldBy, Time};

use crate::limits::{MAX_STEPS, STEPS_MS};

pub(super) struct Timeline {
    step_ms: u64,
    /// By the begin of each step: the change of each item that has one.
    steps: BTreeMap<u64, BTreeMap<usize, i64>>,
}

impl Timeline {
    pub(super) fn with_step(step_ms: u64) -> Self {
        Self { step_ms, steps: BTreeMap::new() }
    }

    pub(super) fn step_ms(&self) -> u64 {
        self.step_ms
    }

    pub(super) fn add(&mut self, at: Time, item: usize, units: i64) {
        *self.steps.entry(at.0 - at.0 % self.step_ms).or_default().entry(item).or_default() += units;
        while self.steps.len() > MAX_STEPS {
            self.widen();
        }
    }

    fn widen(&mut self) {
        self.step_ms = STEPS_MS.into_iter().find(|ms| *ms > self.step_ms).unwrap_or(2 * self.step_ms);
        for (at, changes) in std::mem::take(&mut self.steps) {
            let wider = self.steps.entry(at - at % self.step_ms).or_default();
            for (item, units) in changes {
                *wider.entry(item).or_default() += units;
            }
        }
    }

    /// The running total of one item, or of all.
    pub(super) fn of(&self, item: Option<usize>) -> Vec<SoldBy> {
        let mut sold = 0_i64;
        let step = |(at, changes): (&u64, &BTreeMap<usize, i64>)| {
            sold += item.map_or_else(|| Some(changes.values().sum()), |item| changes.get(&item).copied())?;
            let mut step = SoldBy::default();
            (step.at, step.sold) = (Time(*at), sold.try_into().unwrap_or(0));
            Some(step)
        };
        self.steps.iter().filter_map(step).collect()
    }
}
