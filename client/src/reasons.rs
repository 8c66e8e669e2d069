//! Collects the failures of a call's attempts for its error message. The last failure alone could mislead: it may come from a node that is
//! known to be down, and hide what the other nodes answered.

use std::collections::BTreeMap;

/// The newest problem that any node has returned, and why each silent node has not answered.
#[derive(Default)]
pub(crate) struct Reasons {
    problem: Option<String>,
    /// Why each node's last attempt got no response, keyed by the node's index in the list of addresses.
    faults: BTreeMap<usize, String>,
}

impl Reasons {
    /// Records that the node at `node_index` has answered with a problem.
    pub(crate) fn answered(&mut self, node_index: usize, problem: String) {
        self.faults.remove(&node_index);
        self.problem = Some(problem);
    }

    /// Records that the node at `node_index` has not answered.
    pub(crate) fn failed(&mut self, node_index: usize, fault: String) {
        self.faults.insert(node_index, fault);
    }

    /// Joins all recorded failures into one sentence.
    pub(crate) fn into_detail(self) -> String {
        let mut all: Vec<String> = self.problem.into_iter().chain(self.faults.into_values()).collect();
        all.dedup();
        all.into_iter().reduce(|before, next| format!("{}; {next}", before.trim_end_matches('.'))).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_comes_first_and_ends_the_fault_of_its_node() {
        let mut reasons = Reasons::default();
        reasons.failed(2, "c was slow".into());
        reasons.failed(0, "a is down".into());
        reasons.failed(1, "b is down".into());
        reasons.answered(1, "No leader.".into());
        reasons.failed(2, "c is down".into());
        assert_eq!(reasons.into_detail(), "No leader; a is down; c is down");
    }
}
