//! Finds the rush of a sale. The steps of a sale that lasts for weeks are hours long, so its timeline shows the rush as one jump.
//!
//! The rush lies in the hour with the most sales. It is the part of that hour which is furthest above the hour's mean rate.

use std::collections::VecDeque;

use holdfast_api::{Rush, Time};

use super::timeline::Timeline;
use crate::limits::{RUSH_STEP_MS, RUSH_WITHIN_MS};

/// The units sold in one step, less those returned.
type Step = (u64, i64);

/// At most [`RUSH_WITHIN_MS`] of steps.
#[derive(Clone, Default)]
struct Window {
    steps: VecDeque<Step>,
    sold_before: i64,
    units: i64,
}

#[derive(Default)]
pub(super) struct RushFinder {
    latest: Window,
    busiest: Window,
}

impl RushFinder {
    pub(super) fn add(&mut self, at: Time, units: i64) {
        let at = at.0 - at.0 % RUSH_STEP_MS;
        if self.latest.steps.back().is_none_or(|step| step.0 < at) {
            if self.latest.units > self.busiest.units {
                self.busiest.clone_from(&self.latest);
            }
            while let Some((_, units)) = self.latest.steps.pop_front_if(|step| step.0 + RUSH_WITHIN_MS <= at) {
                self.latest.sold_before += units;
                self.latest.units -= units;
            }
            self.latest.steps.push_back((at, 0));
        }
        if let Some(step) = self.latest.steps.back_mut() {
            step.1 += units;
            self.latest.units += units;
        }
    }

    /// Counts units that no buyer has rushed for as sold before the latest hour.
    pub(super) fn add_old(&mut self, units: i64) {
        self.latest.sold_before += units;
    }

    pub(super) fn rush(&self) -> Option<Rush> {
        let window = if self.latest.units > self.busiest.units { &self.latest } else { &self.busiest };
        let (first, last) = window.densest()?;
        let before = window.sold_before + window.steps.range(..first).map(|step| step.1).sum::<i64>();
        let mut timeline = Timeline::with_step(RUSH_STEP_MS);
        timeline.add(Time(window.steps[first].0), 0, before);
        window.steps.range(first..=last).for_each(|&(at, units)| timeline.add(Time(at), 0, units));
        let mut rush = Rush::default();
        (rush.step_ms, rush.sold_before, rush.timeline) = (timeline.step_ms(), before.try_into().unwrap_or(0), timeline.of(None));
        Some(rush)
    }
}

impl Window {
    /// The first and last step of the run whose units exceed the mean rate by the most (Kadane's algorithm).
    fn densest(&self) -> Option<(usize, usize)> {
        let (mut best, mut most) = (None, 0);
        let (mut first, mut excess, mut before) = (0, 0, 0);
        for (place, &(at, units)) in self.steps.iter().enumerate() {
            excess -= i128::from(self.units) * i128::from(at - before);
            if excess <= 0 {
                (first, excess) = (place, 0);
            }
            (excess, before) = (excess + i128::from(units) * i128::from(RUSH_WITHIN_MS), at);
            if excess > most {
                (best, most) = (Some((first, place)), excess);
            }
        }
        best
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: u64 = 60_000;

    #[test]
    fn it_finds_two_busy_minutes_in_three_weeks_wherever_they_are() {
        for begin in [0, 59 * MINUTE, 9_000 * MINUTE, 30_238 * MINUTE] {
            let mut finder = RushFinder::default();
            for at in (0..30_240 * MINUTE).step_by(1_000) {
                let units = if (begin..begin + 2 * MINUTE).contains(&at) { 10 } else { i64::from(at % MINUTE == 30_000) };
                if units > 0 {
                    finder.add(Time(at + 7), units);
                }
            }
            let Rush { step_ms, sold_before, timeline, .. } = finder.rush().unwrap();
            assert_eq!((step_ms, sold_before, timeline.len()), (1_000, begin / MINUTE, 120));
            assert_eq!((timeline[0].at, timeline[0].sold, timeline[119].sold), (Time(begin), sold_before + 10, sold_before + 1_200));
        }
    }

    #[test]
    fn a_sale_without_sold_units_has_none() {
        let mut finder = RushFinder::default();
        assert_eq!(finder.rush(), None);
        finder.add(Time(5), 2);
        finder.add(Time(9), -2);
        assert_eq!(finder.rush(), None);
    }
}
