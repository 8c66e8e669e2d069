//! What the operator asked of the members, to compare it with what became of them.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_client::api::{MemberSeat, Standing};
use serde_json::{Value, json};

use crate::acts::Doom;

/// A part of a member's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    Drained,
    Vote,
    Weight,
}

/// All wishes of a run.
#[derive(Default)]
pub(crate) struct Wishes {
    /// What the cluster accepted last.
    accepted: BTreeMap<(u64, Part), Value>,
    /// Parts for which a call got no answer, and may still arrive after a later one.
    unsure: BTreeSet<(u64, Part)>,
    /// Members whose removal was accepted.
    removed: BTreeSet<u64>,
    /// Members that may be removed: by a call without an answer too, or because a new node takes their place.
    may_go: BTreeSet<u64>,
    /// The accepted commands, as the log of acts calls them.
    acts: Vec<String>,
    /// The loss that waits for its step of the current change.
    pub(crate) doom: Option<Doom>,
    /// Nodes whose machine or disk is lost for good.
    pub(crate) lost: BTreeSet<u64>,
}

impl Wishes {
    pub(crate) fn accept(&mut self, node: u64, part: Part, value: Value) {
        self.acts.push(match (part, value.as_bool()) {
            (Part::Drained, Some(true)) => format!("member drain {node}"),
            (Part::Drained, _) => format!("member resume {node}"),
            (Part::Vote, Some(true)) => format!("member promote {node}"),
            (Part::Vote, _) => format!("member demote {node}"),
            (Part::Weight, _) => format!("member weight {node}: {value}"),
        });
        self.accepted.insert((node, part), value);
    }

    pub(crate) fn doubt(&mut self, node: u64, part: Part) {
        self.unsure.insert((node, part));
    }

    pub(crate) fn remove(&mut self, node: u64) {
        self.acts.push(format!("member remove {node}"));
        self.removed.insert(node);
    }

    pub(crate) fn acts(&self) -> &[String] {
        &self.acts
    }

    pub(crate) fn let_go(&mut self, node: u64) {
        self.may_go.insert(node);
    }

    /// How a member record contradicts what was asked.
    pub(crate) fn contradiction(&self, record: &MemberSeat) -> Option<String> {
        let node = record.id;
        if record.standing == Standing::Gone {
            return (!self.may_go.contains(&node)).then(|| format!("node {node} was removed, and nobody asked for it"));
        }
        if self.removed.contains(&node) {
            return Some(format!("the removal of node {node} was accepted, and it is {}", record.standing));
        }
        let parts = [(Part::Drained, json!(record.drained)), (Part::Vote, json!(record.shall_vote)), (Part::Weight, json!(record.weight))];
        let differs = |(part, value): &(Part, Value)| {
            let wanted = self.accepted.get(&(node, *part)).filter(|_| !self.unsure.contains(&(node, *part)));
            wanted.is_some_and(|wanted| wanted != value)
        };
        parts.iter().find(|part| differs(part)).map(|(part, value)| format!("{part:?} of node {node} is {value}, which nobody asked for"))
    }
}
