//! The figures of a run, with their verdicts.

use anyhow::{Result, ensure};

use super::cell::Measured;
use super::limits::WIDEST_INTERVAL;
use super::row::Target;
use super::spread::interval;
use crate::start::Verdict;

/// One figure, once for each time that it was measured.
#[derive(Clone, Debug, PartialEq)]
pub struct Extra {
    /// What it is called, with its unit if it has one.
    pub name: String,
    /// What was measured.
    pub values: Vec<f64>,
    /// What it should be.
    pub target: Option<Target>,
    /// The result of the whole run if the target is missed.
    pub if_missed: Verdict,
}

impl Extra {
    /// A figure whose target is an aim: a miss is only printed.
    pub fn new(name: impl Into<String>, values: Vec<f64>, target: Option<Target>) -> Extra {
        Extra { name: name.into(), values, target, if_missed: Verdict::Held }
    }

    /// Makes its target a bound.
    #[must_use]
    pub fn or(self, if_missed: Verdict) -> Extra {
        Extra { if_missed, ..self }
    }

    /// A bound holds or fails only if the whole interval of the median does. A figure that is missing or no number fails.
    pub fn verdict(&self) -> Verdict {
        let Some(target) = self.target else { return Verdict::Held };
        let met = match target {
            _ if self.values.is_empty() || self.values.iter().any(|value| value.is_nan()) => Some([false; 2]),
            // A count of failures has no noise.
            Target::AtMost(0.0) => Some([self.values.iter().all(|value| target.is_met(*value)); 2]),
            _ => interval(&self.values).map(|ends| ends.map(|end| target.is_met(end))),
        };
        match met {
            Some([true, true]) => Verdict::Held,
            Some([false, false]) => self.if_missed,
            _ => self.if_missed.min(Verdict::Undecided),
        }
    }

    /// The verdict of a bound, in the words that `.ci/long` looks for; none for an aim.
    pub fn judgement(&self) -> Option<String> {
        let ends = interval(&self.values);
        let word = match self.verdict() {
            Verdict::Held => "holds",
            Verdict::Undecided if ends.is_some_and(|[low, high]| high - low <= WIDEST_INTERVAL) => "UNDECIDED",
            Verdict::Undecided => "TOO NOISY",
            Verdict::Missed | Verdict::Violated => "FAILS",
        };
        let ends = ends.map_or_default(|[low, high]| format!(", interval {low:.3}–{high:.3}"));
        (self.if_missed != Verdict::Held).then(|| format!("{word}{ends}"))
    }
}

/// Two things that were measured in turn.
#[derive(Debug)]
pub struct Pairs<T = Measured>(pub Vec<[T; 2]>);

impl<T> Pairs<T> {
    /// Measures side 0 and side 1. Each goes first in every other round, because a cluster slows down as its state grows.
    pub async fn in_turn(rounds: u32, side: impl AsyncFn(usize) -> Result<T>) -> Result<Self> {
        let mut pairs = Vec::new();
        for round in 0..rounds as usize {
            let mut pair = [side((round + 1) % 2).await?, side(round % 2).await?];
            pair.rotate_left((round + 1) % 2);
            pairs.push(pair);
        }
        Ok(Pairs(pairs))
    }

    /// Joins series of at most `longest` rounds. `series` gets its number of rounds.
    pub async fn in_series(rounds: u32, longest: u32, series: impl AsyncFn(u32) -> Result<Self>) -> Result<Self> {
        let mut pairs = Vec::new();
        for done in (0..rounds).step_by(longest as usize) {
            pairs.extend(series((rounds - done).min(longest)).await?.0);
        }
        Ok(Pairs(pairs))
    }
}

impl Pairs {
    /// [`Pairs::in_turn`] for rates.
    pub async fn measure(rounds: u32, side: impl AsyncFn(usize) -> Result<Measured>) -> Result<Pairs> {
        let mut pairs = Pairs(Vec::new());
        Pairs::in_turn(rounds, side).await?.0.into_iter().try_for_each(|pair| pairs.add(pair))?;
        Ok(pairs)
    }

    /// Prints a round and keeps it. Fails if side 1 has no rate to divide by.
    pub fn add(&mut self, pair: [Measured; 2]) -> Result<()> {
        eprintln!("  {:.0}/s beside {:.0}/s", pair[0].per_second, pair[1].per_second);
        ensure!(pair[1].per_second > 0.0, "there is nothing to compare with: no request succeeded");
        self.0.push(pair);
        Ok(())
    }

    /// The rate of side 0 ÷ that of side 1, for each round.
    pub fn ratios(&self) -> Vec<f64> {
        self.0.iter().map(|[one, other]| one.per_second / other.per_second).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bound_is_decided_only_by_a_whole_interval_and_an_aim_fails_nothing() {
        let aim = |rounds: u32, step: f64, least| {
            Extra::new("", (1..=rounds).rev().map(|round| f64::from(round) * step).collect(), Some(Target::AtLeast(least)))
        };
        let judged = |rounds, step, least| aim(rounds, step, least).or(Verdict::Missed).judgement().unwrap();
        assert_eq!(judged(20, 1.0, 6.0), "holds, interval 6.000–15.000");
        assert_eq!(judged(40, 1.0, 27.5), "FAILS, interval 14.000–27.000");
        assert_eq!(judged(6, 0.01, 0.055), "UNDECIDED, interval 0.010–0.060");
        assert_eq!([judged(6, 0.1, 0.15), judged(5, 1.0, 9.0)], ["TOO NOISY, interval 0.100–0.600", "TOO NOISY"]);
        assert_eq!([10.0, 99.0].map(|least| aim(20, 1.0, least).verdict()), [Verdict::Held; 2]);
        assert_eq!(Extra::new("", vec![0.0, 1.0], Some(Target::AtMost(0.0))).or(Verdict::Violated).verdict(), Verdict::Violated);
    }

    #[tokio::test]
    async fn sides_take_turns_and_keep_their_places_and_nothing_is_divided_by_nothing() {
        let order = std::cell::RefCell::new(Vec::new());
        let side = async |side: usize| {
            order.borrow_mut().push(side);
            Ok(Measured { per_second: [10.0, 20.0][side], ..Measured::default() })
        };
        assert_eq!(Pairs::measure(2, side).await.unwrap().ratios(), [0.5, 0.5]);
        assert_eq!(order.into_inner(), [1, 0, 0, 1]);
        assert!(Pairs::measure(1, async |_| Ok(Measured::default())).await.is_err());
    }

    #[tokio::test]
    async fn series_add_up_to_all_rounds() {
        let series = async |rounds: u32| Pairs::in_turn(rounds, async |side| Ok([f64::from(rounds), 4.0][side])).await;
        assert_eq!(Pairs::in_series(3, 2, series).await.unwrap().0, [[2.0, 4.0], [2.0, 4.0], [1.0, 4.0]]);
    }
}
