//! Every order of a part with its outcome, and the figures of a span of time.

use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_harness::report::{Fate, SaleReport, longest_gap};

/// From one moment to another, since the load began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Span {
    pub(super) from: Duration,
    pub(super) to: Duration,
}

/// One order.
#[derive(Clone, Debug)]
pub(super) struct Placed {
    /// When it should have been sent.
    pub(super) due: Duration,
    /// When its outcome was known.
    pub(super) ended: Duration,
    /// How often it was sent.
    pub(super) sent: u32,
    /// Whether the oracle judges its SKU.
    pub(super) is_judged: bool,
    pub(super) fate: Fate,
}

/// All orders of a part.
#[derive(Debug, Default)]
pub(super) struct Book {
    pub(super) placed: Vec<Placed>,
    /// The orders of the judged SKU, with every attempt.
    pub(super) judged: SaleReport,
    /// Why orders were sent again.
    pub(super) again: BTreeMap<String, usize>,
}

impl Book {
    /// The latency that 99 % of the orders due in `span` did not exceed.
    pub(super) fn p99(&self, span: Span) -> Duration {
        let due = self.placed.iter().filter(|order| (span.from..span.to).contains(&order.due));
        let mut latencies: Vec<Duration> = due.map(|order| order.ended.saturating_sub(order.due)).collect();
        latencies.sort_unstable();
        let within = (latencies.len() * 99).div_ceil(100).saturating_sub(1);
        latencies.get(within).copied().unwrap_or_default()
    }

    /// The longest time in `span` without an accepted order, up to the first one behind it.
    pub(super) fn longest_gap(&self, span: Span) -> Duration {
        let moments = self.placed.iter().filter(|order| matches!(order.fate, Fate::Acknowledged { .. })).map(|order| order.ended);
        let after_the_last = span.to.saturating_sub(moments.clone().fold(span.from, Duration::max));
        longest_gap(moments, span.from, span.to).unwrap_or_default().max(after_the_last)
    }

    /// Orders that were sent more than once.
    pub(super) fn sent_again(&self) -> usize {
        self.placed.iter().filter(|order| order.sent > 1).count()
    }

    /// Ids of the accepted orders of the SKU that the oracle judges, or of the other one.
    pub(super) fn accepted(&self, is_judged: bool) -> impl Iterator<Item = &str> {
        self.placed.iter().filter(move |order| order.is_judged == is_judged).filter_map(|order| match &order.fate {
            Fate::Acknowledged { id, .. } => Some(id.as_str()),
            Fate::Refused(_) | Fate::Unknown(_) => None,
        })
    }

    /// Orders without a yes, by what their buyers heard.
    pub(super) fn denied(&self) -> BTreeMap<String, usize> {
        let mut denied = BTreeMap::new();
        for order in &self.placed {
            let reason = match &order.fate {
                Fate::Acknowledged { .. } => continue,
                Fate::Refused(reason) => reason.clone(),
                Fate::Unknown(reason) => format!("unknown: {reason}"),
            };
            *denied.entry(reason).or_default() += 1;
        }
        denied
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn book(times: &[(u64, u64)]) -> Book {
        let ms = Duration::from_millis;
        let order = |(due, ended): &(u64, u64)| {
            let fate = Fate::Acknowledged { id: due.to_string(), index: 0 };
            Placed { due: ms(*due), ended: ms(*ended), sent: 1, is_judged: false, fate }
        };
        Book { placed: times.iter().map(order).collect(), ..Book::default() }
    }

    fn span(from: u64, to: u64) -> Span {
        Span { from: Duration::from_millis(from), to: Duration::from_millis(to) }
    }

    #[test]
    fn latency_counts_from_when_an_order_was_due_in_the_span() {
        let times: Vec<(u64, u64)> = (0..200).map(|due| (due, due + if due < 100 { 500 } else { due - 99 })).collect();
        assert_eq!(book(&times).p99(span(100, 200)), Duration::from_millis(99));
        assert_eq!(book(&times).p99(span(0, 100)), Duration::from_millis(500));
        assert_eq!(book(&[]).p99(span(0, 9)), Duration::ZERO);
    }

    #[test]
    fn a_gap_may_begin_before_the_first_order_and_end_behind_the_span() {
        let book = book(&[(0, 10), (0, 130), (0, 100), (0, 900), (0, 1_500)]);
        assert_eq!(book.longest_gap(span(50, 120)), Duration::from_millis(50));
        assert_eq!(book.longest_gap(span(110, 500)), Duration::from_millis(770));
        assert_eq!(book.longest_gap(span(2_000, 3_000)), Duration::from_secs(1), "nothing was sold");
    }
}
