//! Compares the values, such as digests, that several nodes report for the same log index.

use std::collections::BTreeMap;
use std::fmt::Display;

use crate::limits::MAX_DIGESTS_COMPARED;

/// The values that the nodes have reported for one subject, such as the digest, at the latest log indices.
#[derive(Debug)]
pub(super) struct Comparison<T> {
    /// The number of nodes that are compared. A value counts as agreed only when all of them have reported it.
    nodes: usize,
    /// For each log index, the reported pairs of node id and value. A node that reports two different values appears twice.
    reports: BTreeMap<u64, Vec<(u64, T)>>,
}

impl<T: PartialEq + Display> Comparison<T> {
    /// Starts without reports.
    pub(super) fn new(nodes: usize) -> Self {
        Self { nodes, reports: BTreeMap::new() }
    }

    /// Records what a node reported about the state at `index`.
    pub(super) fn record(&mut self, node: u64, index: u64, value: T) {
        let known = self.reports.entry(index).or_default();
        if !known.iter().any(|(other, before)| *other == node && *before == value) {
            known.push((node, value));
        }
        while self.reports.len() > MAX_DIGESTS_COMPARED {
            self.reports.pop_first();
        }
    }

    /// The latest index at which all nodes reported the same value, and the value.
    pub(super) fn agreed(&self) -> Option<(u64, &T)> {
        self.reports.iter().rev().find_map(|(index, values)| {
            let (_, first) = values.first()?;
            (values.len() == self.nodes && values.iter().all(|(_, one)| one == first)).then_some((*index, first))
        })
    }

    /// Describes the first index with different reports about `thing`: which nodes differ, and what each reported.
    pub(super) fn difference(&self, thing: &str) -> Option<String> {
        let (index, values) = self.reports.iter().find(|(_, values)| values.iter().any(|(_, one)| *one != values[0].1))?;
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
        let is_outvoted = |nodes: &[u64]| 2 * most <= values.len() || nodes.len() < most;
        let mut differ: Vec<_> = groups.iter().filter(|(nodes, _)| is_outvoted(nodes)).flat_map(|(nodes, _)| nodes.clone()).collect();
        differ.sort_unstable();
        differ.dedup();
        let verb = if differ.len() == 1 { "differs" } else { "differ" };
        let each: Vec<_> = groups.iter().map(|(nodes, one)| format!("{} said {one}", named(nodes))).collect();
        Some(format!("{} {verb} at index {index} in {thing}: {}", named(&differ), each.join("; ")))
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

    #[test]
    fn nodes_agree_only_after_all_reported_the_same_index() {
        let mut digests = Comparison::new(2);
        digests.record(1, 5, "a");
        digests.record(1, 5, "a");
        assert_eq!(digests.agreed(), None, "the same node twice is one node");
        digests.record(2, 6, "b");
        assert_eq!(digests.agreed(), None);
        digests.record(2, 5, "a");
        assert_eq!((digests.agreed(), digests.difference("the digest")), (Some((5, &"a")), None));
    }

    #[test]
    fn of_three_nodes_the_outvoted_one_is_named_and_of_two_both() {
        let mut terms = Comparison::new(3);
        terms.record(1, 7, "stock 9");
        terms.record(3, 7, "stock 8");
        let two = "nodes 1 and 3 differ at index 7 in tee: node 1 said stock 9; node 3 said stock 8";
        assert_eq!(terms.difference("tee").as_deref(), Some(two));
        terms.record(2, 7, "stock 8");
        let three = "node 1 differs at index 7 in tee: node 1 said stock 9; nodes 2 and 3 said stock 8";
        assert_eq!(terms.difference("tee").as_deref(), Some(three));
        assert_eq!(terms.agreed(), None);
    }

    #[test]
    fn a_node_with_two_reports_for_one_index_is_named() {
        let mut digests = Comparison::new(2);
        for (node, said) in [(2, "a"), (2, "x"), (1, "a")] {
            digests.record(node, 7, said);
        }
        let difference = "node 2 differs at index 7 in the digest: node 2 said x; nodes 1 and 2 said a";
        assert_eq!((digests.agreed(), digests.difference("the digest").as_deref()), (None, Some(difference)));
    }
}
