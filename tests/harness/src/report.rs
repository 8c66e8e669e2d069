//! The outcome of a sale for its buyers.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use crate::buyer::Wanted;
use crate::http::Answer;

/// The outcome of an order for its buyer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fate {
    /// 201.
    Acknowledged {
        /// Its id.
        id: String,
        /// Log index.
        index: u64,
    },
    /// A definite refusal: the name of the problem.
    Refused(String),
    /// No definite answer in time: the last problem or error.
    Unknown(String),
}

/// An attempt to place an order at one node, or to read it.
#[derive(Clone, Debug)]
pub struct Attempt {
    /// Before anything was sent.
    pub began: Instant,
    /// After the whole answer was read, or when the attempt was given up.
    pub ended: Instant,
    /// API address of the node.
    pub node: SocketAddr,
    /// The answer, if there was one.
    pub answer: Option<Answer>,
}

/// One order of a sale.
#[derive(Clone, Debug)]
pub struct Bought {
    /// The request.
    pub wanted: Wanted,
    /// Its outcome.
    pub fate: Fate,
    /// When the outcome was known, since the start of the sale.
    pub at: Duration,
    /// Every attempt.
    pub attempts: Vec<Attempt>,
    /// Whether the outcome of an earlier attempt is unknown. It may still succeed after a refusal.
    pub ambiguous: bool,
}

impl Bought {
    /// An order before its first attempt.
    pub fn new(wanted: Wanted) -> Bought {
        Bought { wanted, fate: Fate::Unknown(String::new()), at: Duration::ZERO, attempts: Vec::new(), ambiguous: false }
    }
}

/// The longest time between two `moments`, from `from` up to the first one after `to`. `None` if there is none from `from` on.
pub fn longest_gap(moments: impl IntoIterator<Item = Duration>, from: Duration, to: Duration) -> Option<Duration> {
    let mut moments: Vec<Duration> = moments.into_iter().filter(|at| *at >= from).chain([from]).collect();
    moments.sort_unstable();
    moments.windows(2).take_while(|pair| pair[0] <= to).map(|pair| pair[1].saturating_sub(pair[0])).max()
}

/// The outcome of a sale.
#[derive(Clone, Debug, Default)]
pub struct SaleReport {
    /// All its orders.
    pub orders: Vec<Bought>,
}

impl SaleReport {
    /// Acknowledged orders.
    pub fn acknowledged(&self) -> impl Iterator<Item = &Bought> {
        self.orders.iter().filter(|order| matches!(order.fate, Fate::Acknowledged { .. }))
    }

    /// Number of acknowledged orders.
    pub fn acknowledged_count(&self) -> usize {
        self.acknowledged().count()
    }

    /// Ids of the acknowledged orders.
    pub fn ids(&self) -> Vec<String> {
        self.orders
            .iter()
            .filter_map(|order| match &order.fate {
                Fate::Acknowledged { id, .. } => Some(id.clone()),
                Fate::Refused(_) | Fate::Unknown(_) => None,
            })
            .collect()
    }

    /// Number of refusals by problem.
    pub fn refused(&self) -> BTreeMap<&str, usize> {
        let mut counts = BTreeMap::new();
        for order in &self.orders {
            if let Fate::Refused(problem) = &order.fate {
                *counts.entry(problem.as_str()).or_default() += 1;
            }
        }
        counts
    }

    /// Orders with an unknown outcome.
    pub fn unknown(&self) -> impl Iterator<Item = &Bought> {
        self.orders.iter().filter(|order| matches!(order.fate, Fate::Unknown(_)))
    }

    /// Fails unless every order is acknowledged or refused, `acknowledged` of them so, and every refusal is `problem`.
    pub fn ensure_exactly(&self, acknowledged: usize, problem: &str) -> Result<()> {
        ensure!(self.unknown().next().is_none(), "orders with an unknown outcome: {self}");
        ensure!(self.acknowledged_count() == acknowledged, "{} acknowledged instead of {acknowledged}: {self}", self.acknowledged_count());
        ensure!(self.refused().keys().all(|heard| *heard == problem), "refused for another reason than {problem:?}: {self}");
        Ok(())
    }
}

impl fmt::Display for SaleReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let attempts: usize = self.orders.iter().map(|order| order.attempts.len()).sum();
        let last = self.orders.iter().map(|order| order.at).max().unwrap_or_default();
        write!(f, "{} orders in {attempts} attempts and {last:.1?}: {} acknowledged", self.orders.len(), self.acknowledged_count())?;
        for (problem, count) in self.refused() {
            write!(f, ", {count} {problem}")?;
        }
        let unknown = self.unknown().count();
        if let Some(Bought { fate: Fate::Unknown(heard), .. }) = self.unknown().next() {
            write!(f, ", {unknown} unknown ({heard})")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bought(fate: Fate) -> Bought {
        Bought { fate, ..Bought::new(Wanted::one("b", "k", "s")) }
    }

    fn acknowledged() -> Bought {
        bought(Fate::Acknowledged { id: "o".into(), index: 1 })
    }

    #[test]
    fn the_longest_gap_counts_from_the_fault_to_the_first_sale_after_the_window() {
        let ms = Duration::from_millis;
        let gap = |from, to| longest_gap([10, 900, 100, 130, 1000].map(ms), ms(from), ms(to));
        assert_eq!([gap(120, 500), gap(20, 110), gap(950, 5000), gap(2000, 3000)], [Some(ms(770)), Some(ms(80)), Some(ms(50)), None]);
    }

    #[test]
    fn a_sale_with_an_unknown_outcome_or_another_refusal_is_not_exact() {
        let refused = |problem: &str| bought(Fate::Refused(problem.into()));
        let exact = SaleReport { orders: vec![acknowledged(), refused("sold-out")] };
        exact.ensure_exactly(1, "sold-out").unwrap();
        assert!(exact.ensure_exactly(2, "sold-out").is_err());
        let other = SaleReport { orders: vec![acknowledged(), refused("insufficient-stock")] };
        assert!(other.ensure_exactly(1, "sold-out").is_err());
        let unknown = SaleReport { orders: vec![acknowledged(), bought(Fate::Unknown("timeout".into()))] };
        assert!(unknown.ensure_exactly(1, "sold-out").unwrap_err().to_string().contains("timeout"));
    }
}
