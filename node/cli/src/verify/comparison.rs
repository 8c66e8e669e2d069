//! Compares the values, such as digests, that several nodes report for the same log index.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use crate::limits::MAX_DIGESTS_COMPARED;

/// The values that the nodes have reported for one subject, such as the digest, at the latest log indices.
#[derive(Debug)]
pub(super) struct Comparison<T> {
    /// The number of nodes that are compared. A value counts as agreed only when all of them have reported it.
    nodes: usize,
    /// For each log index, the reported pairs of node id and value. A node that reports two different values appears twice.
    reports: BTreeMap<u64, Vec<(u64, T)>>,
    /// Of the indices with different values, the one that most nodes have reported. Its reports are never dropped.
    differing: Option<u64>,
}

/// Different reports for one log index.
#[derive(Debug)]
pub(super) struct Difference {
    /// The number of nodes that have not reported this index. They could still show which node is wrong.
    pub(super) missing: usize,
    /// Which nodes differ, what each reported, and what to do.
    pub(super) sentence: String,
}

impl<T: PartialEq + Display> Comparison<T> {
    /// Starts without reports.
    pub(super) fn new(nodes: usize) -> Self {
        Self { nodes, reports: BTreeMap::new(), differing: None }
    }

    /// Records what a node reported about the state at `index`.
    pub(super) fn record(&mut self, node: u64, index: u64, value: T) {
        let known = self.reports.entry(index).or_default();
        if !known.iter().any(|(other, before)| *other == node && *before == value) {
            known.push((node, value));
        }
        let differs = known.iter().any(|(_, one)| *one != known[0].1);
        if differs && self.differing.is_none_or(|best| self.missing(index) < self.missing(best)) {
            self.differing = Some(index);
        }
        if self.reports.len() > MAX_DIGESTS_COMPARED
            && let Some(oldest) = self.reports.keys().copied().find(|kept| Some(*kept) != self.differing)
        {
            self.reports.remove(&oldest);
        }
    }

    /// The number of nodes that have not reported `index`.
    fn missing(&self, index: u64) -> usize {
        let reported: BTreeSet<_> = self.reports.get(&index).into_iter().flatten().map(|(node, _)| node).collect();
        self.nodes.saturating_sub(reported.len())
    }

    /// Whether the reports for any index differ.
    pub(super) fn differs(&self) -> bool {
        self.differing.is_some()
    }

    /// The latest index that all nodes reported, and their value. `None` if the reports for any index differ.
    pub(super) fn agreed(&self) -> Option<(u64, &T)> {
        if self.differs() {
            return None;
        }
        let (index, values) = self.reports.iter().rev().find(|(_, values)| values.len() == self.nodes)?;
        Some((*index, &values.first()?.1))
    }

    /// Describes the different reports about `thing`, at the index that most nodes have reported.
    pub(super) fn difference(&self, thing: &str) -> Option<Difference> {
        let index = self.differing?;
        let (values, missing) = (self.reports.get(&index)?, self.missing(index));
        let mut groups: Vec<(Vec<u64>, &T)> = Vec::new();
        for (node, one) in values {
            match groups.iter_mut().find(|(_, other)| *other == one) {
                Some((nodes, _)) => nodes.push(*node),
                None => groups.push((vec![*node], one)),
            }
        }
        // The message blames the nodes that disagree with the majority. Without a majority any node may be wrong, so it names all.
        for (nodes, _) in &mut groups {
            nodes.sort_unstable();
        }
        groups.sort_by_key(|(nodes, _)| nodes.len());
        let most = groups.last().map_or(0, |(nodes, _)| nodes.len());
        let has_majority = 2 * most > values.len() + missing;
        let is_outvoted = |nodes: &[u64]| !has_majority || nodes.len() < most;
        let mut differ: Vec<_> = groups.iter().filter(|(nodes, _)| is_outvoted(nodes)).flat_map(|(nodes, _)| nodes.clone()).collect();
        differ.sort_unstable();
        differ.dedup();
        let verb = if differ.len() == 1 { "differs" } else { "differ" };
        let each: Vec<_> = groups.iter().map(|(nodes, one)| format!("{} said {one}", named(nodes))).collect();
        let advice = if missing > 0 && !has_majority {
            "too few nodes reported this index to tell which is wrong, so run the command again before you stop one".to_owned()
        } else {
            format!("stop {} and keep the data", named(&differ))
        };
        let sentence = format!("{} {verb} at index {index} in {thing}: {}; {advice}", named(&differ), each.join("; "));
        Some(Difference { missing, sentence })
    }
}

/// Formats ids as `node 1` or `nodes 1, 2 and 3`.
pub(super) fn named(ids: &[u64]) -> String {
    let listed: Vec<_> = ids.iter().map(u64::to_string).collect();
    match listed.split_last() {
        Some((last, [])) => format!("node {last}"),
        Some((last, before)) => format!("nodes {} and {last}", before.join(", ")),
        None => "no node".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(comparison: &Comparison<&str>) -> (usize, String) {
        let difference = comparison.difference("tee").unwrap();
        (difference.missing, difference.sentence)
    }

    #[test]
    fn nodes_agree_only_after_all_reported_the_same_index() {
        let mut digests = Comparison::new(2);
        digests.record(1, 5, "a");
        digests.record(1, 5, "a");
        assert_eq!(digests.agreed(), None, "the same node twice is one node");
        digests.record(2, 6, "b");
        assert_eq!(digests.agreed(), None);
        digests.record(2, 5, "a");
        assert_eq!((digests.agreed(), digests.differs()), (Some((5, &"a")), false));
    }

    #[test]
    fn a_third_node_that_skipped_the_index_of_a_difference_decides_at_a_later_one() {
        let mut terms = Comparison::new(3);
        terms.record(1, 7, "stock 9");
        terms.record(3, 7, "stock 8");
        let two = "nodes 1 and 3 differ at index 7 in tee: node 1 said stock 9; node 3 said stock 8; too few nodes reported this index to tell \
                   which is wrong, so run the command again before you stop one";
        assert_eq!(told(&terms), (1, two.to_owned()));
        for (node, said) in [(2, "stock 8"), (1, "stock 9"), (3, "stock 8")] {
            terms.record(node, 8, said);
        }
        let three = "node 1 differs at index 8 in tee: node 1 said stock 9; nodes 2 and 3 said stock 8; stop node 1 and keep the data";
        assert_eq!((terms.agreed(), told(&terms)), (None, (0, three.to_owned())));
    }

    #[test]
    fn without_a_majority_of_all_nodes_none_is_outvoted() {
        let mut two = Comparison::new(2);
        let mut five = Comparison::new(5);
        for (node, said) in [(1, "a"), (2, "b")] {
            two.record(node, 7, said);
            five.record(node, 7, said);
        }
        five.record(3, 7, "b");
        assert_eq!(
            told(&two).1,
            "nodes 1 and 2 differ at index 7 in tee: node 1 said a; node 2 said b; stop nodes 1 and 2 and keep the data"
        );
        assert!(told(&five).1.starts_with("nodes 1, 2 and 3 differ"), "{:?}", told(&five));
        five.record(4, 7, "b");
        assert!(told(&five).1.ends_with("stop node 1 and keep the data"), "{:?}", told(&five));
    }

    #[test]
    fn no_later_agreement_hides_a_difference() {
        let mut terms = Comparison::new(3);
        terms.record(1, 7, "a");
        terms.record(3, 7, "x");
        for index in (8..).take(2 * MAX_DIGESTS_COMPARED) {
            for node in 1..=3 {
                terms.record(node, index, "b");
            }
        }
        assert_eq!((terms.agreed(), terms.reports.len()), (None, MAX_DIGESTS_COMPARED));
        assert!(told(&terms).1.starts_with("nodes 1 and 3 differ at index 7"), "{:?}", told(&terms));
    }

    #[test]
    fn a_node_with_two_reports_for_one_index_is_named() {
        let mut digests = Comparison::new(2);
        for (node, said) in [(2, "a"), (2, "x"), (1, "a")] {
            digests.record(node, 7, said);
        }
        let difference = "node 2 differs at index 7 in tee: node 2 said x; nodes 1 and 2 said a; stop node 2 and keep the data";
        assert_eq!((digests.agreed(), told(&digests)), (None, (0, difference.to_owned())));
    }
}
