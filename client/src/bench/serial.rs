//! The serial parts of the nodes: work that one thread at a time does, so that more cores do not make it faster.

use holdfast_api::paths;
use serde::Serialize;

use super::fetch;
use super::servers::sample;
use super::target::Target;

const METRIC: &str = "holdfast_serial_seconds_total";
const PARTS: [&str; 5] = ["desk", "consensus", "log", "apply", "order_log"];

/// The processor time, in seconds, of each single-threaded part of a node, in the order of [`PARTS`].
pub(super) type Seconds = [f64; 5];

/// Processor time of each single-threaded part of a node, taken from the node where that part was busiest. Times are in microseconds for
/// each answered request. The `batch` benchmark divides by orders instead, and the `purchase` benchmark by confirmed orders.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Serial {
    /// Time spent admitting orders and answering them while holding the Desk's lock.
    pub desk_us: f64,
    /// Time spent in Raft's core.
    pub consensus_us: f64,
    /// Writing the Raft log, without the wait for the disk.
    pub log_us: f64,
    /// Applying log entries, including the Desk's responses to the orders in them.
    pub apply_us: f64,
    /// The highest possible throughput: at this rate the slowest single-threaded part would use a whole core. That part is the Desk, Raft's
    /// core, the Raft log, applying, or the writer of the order log.
    pub ceiling_per_second: f64,
}

impl Serial {
    /// Divides the processor times in `spent` by `requests`; `None` without times or without requests.
    pub(super) fn of(spent: Option<Seconds>, requests: u64) -> Option<Self> {
        let parts @ [desk_us, consensus_us, log_us, apply_us, _] = spent?.map(|seconds| seconds * 1e6 / requests as f64);
        let longest = parts.into_iter().fold(0.0, f64::max);
        (requests > 0 && longest > 0.0).then(|| Self { desk_us, consensus_us, log_us, apply_us, ceiling_per_second: 1e6 / longest })
    }

    /// Returns the name and microseconds of the slowest part. If that is the order log, its time is derived from `ceiling_per_second`:
    /// `Serial` has no field for it, and adding one would break compatibility.
    pub(super) fn longest(self) -> (&'static str, f64) {
        let mut fields = PARTS.into_iter().zip([self.desk_us, self.consensus_us, self.log_us, self.apply_us]);
        fields.find(|(_, us)| 1e6 / us <= self.ceiling_per_second).unwrap_or((PARTS[4], 1e6 / self.ceiling_per_second))
    }
}

/// The admin listeners whose metrics have the processor time of a node's single-threaded parts.
pub(super) struct SerialSources {
    nodes: Vec<Target>,
    /// How many of `nodes` report the time of every single-threaded part.
    pub(super) complete: usize,
}

impl SerialSources {
    /// Finds the listeners in `admin` that report these times. Leaves out nodes that are down, or too old to have the metric.
    pub(super) async fn find(admin: &[Target]) -> Self {
        let mut found = Self { nodes: Vec::new(), complete: 0 };
        for node in admin {
            if let Some((_, is_complete)) = read(node).await {
                found.nodes.push(node.clone());
                found.complete += usize::from(is_complete);
            }
        }
        found
    }

    /// Reads each node's processor time by part; `None` if any node does not answer.
    pub(super) async fn read(&self) -> Option<Vec<Seconds>> {
        let mut all = Vec::new();
        for node in &self.nodes {
            all.push(read(node).await?.0);
        }
        Some(all)
    }
}

async fn read(node: &Target) -> Option<(Seconds, bool)> {
    let (_, page) = fetch::get(node, paths::METRICS).await.ok()?;
    let page = String::from_utf8_lossy(&page);
    let [desk, consensus, log, apply, order_log] = PARTS.map(|part| sample(&page, &format!("{METRIC}{{part=\"{part}\"}}")));
    Some(([desk?, consensus?, log?, apply?, order_log.unwrap_or(0.0)], order_log.is_some()))
}

/// Returns, for each part, the most processor time that any node spent between two readings; `None` if a counter fell, as after a restart.
pub(super) fn busiest(before: &[Seconds], after: &[Seconds]) -> Option<Seconds> {
    before.iter().zip(after).try_fold(Seconds::default(), |most, (before, after)| {
        let has_grown = before.iter().zip(after).all(|(before, after)| before <= after);
        has_grown.then(|| std::array::from_fn(|part| most[part].max(after[part] - before[part])))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_part_counts_at_its_busiest_node_and_the_longest_is_the_ceiling() {
        let spent = busiest(&[[1.0; 5], [10.0; 5]], &[[3.0, 2.0, 1.5, 5.0, 2.0], [10.0, 13.0, 11.0, 15.0, 12.0]]);
        let expected = Serial { desk_us: 2.0, consensus_us: 3.0, log_us: 1.0, apply_us: 5.0, ceiling_per_second: 200_000.0 };
        assert_eq!(Serial::of(spent, 1_000_000), Some(expected));
        assert_eq!(expected.longest(), ("apply", 5.0));
    }

    #[test]
    fn the_writer_of_the_order_log_can_set_the_ceiling() {
        let serial = Serial::of(Some([0.0, 3.0, 1.0, 5.0, 25.0]), 1_000_000).unwrap();
        assert_eq!((serial.ceiling_per_second, serial.longest()), (40_000.0, ("order_log", 25.0)));
    }

    #[test]
    fn there_is_no_figure_without_requests_without_nodes_or_after_a_restart() {
        assert_eq!(Serial::of(Some([1.0; 5]), 0), None);
        assert_eq!(Serial::of(busiest(&[], &[]), 5), None);
        assert_eq!(Serial::of(busiest(&[[5.0; 5]], &[[6.0, 6.0, 1.0, 6.0, 6.0]]), 5), None);
    }
}
