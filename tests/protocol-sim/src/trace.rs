//! A readable trace of a run, written only on request.

use holdfast_inventory::MonotonicTime;

use super::World;

/// The lines of one run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    is_kept: bool,
    lines: Vec<String>,
}

impl Trace {
    pub(super) fn new(is_kept: bool) -> Self {
        Self { is_kept, lines: Vec::new() }
    }

    /// Adds a line; its words are made only if it is kept.
    pub(super) fn note(&mut self, now: MonotonicTime, words: impl FnOnce() -> String) {
        if self.is_kept {
            self.lines.push(format!("{:>9.3} ms  {}", now.0 as f64 / 1e3, words()));
        }
    }

    /// All lines.
    pub fn lines(&self) -> &[String] {
        &self.lines
    }
}

impl World {
    /// How everything stands, for people.
    pub(super) fn state(&self) -> Vec<String> {
        let mut lines = vec![format!("log: {} committed, {} not, term {}", self.log.committed(), self.log.uncommitted(), self.log.term)];
        if self.plan.changes_members() {
            lines.push(format!("{:?}", self.log.membership()));
            lines.extend(self.head.member_records().iter().map(|record| format!("{record:?}")));
        }
        lines.extend(self.head.skus().map(|sku| format!("{sku:?}")));
        lines.extend(self.head.sessions().map(|session| {
            format!("session {} of node {}: open {}, last batch {}", session.id, session.node, session.open, session.last_seq)
        }));
        lines.extend(self.nodes.iter().map(|node| {
            let desk = &node.desk;
            format!(
                "node {} ({:?}): up {}, paused until {:?}, applied {}, knows {}, leader {:?}, leads {}, session {:?}, queued {}, flying {}",
                node.id,
                node.stage,
                node.is_up,
                node.paused_until,
                node.inventory.last_index(),
                node.known,
                node.leader.map(|leader| leader + 1),
                node.leads,
                desk.session(),
                desk.queued(),
                desk.in_flight(),
            )
        }));
        lines
    }
}
