//! Processor time of the generator and of each node. They share the machine, so what one takes shows in the latency of all.

use std::collections::BTreeMap;
use std::time::Instant;

use holdfast_harness::cluster::Cluster;
use holdfast_harness::proc::{own_processor_seconds, processor_seconds};

/// Seconds of processor time until some moment.
#[derive(Debug)]
pub(super) struct Usage {
    at: Instant,
    generator: f64,
    nodes: BTreeMap<u64, f64>,
}

impl Usage {
    pub(super) fn now(cluster: &Cluster) -> Usage {
        let nodes = cluster.up().into_iter().filter_map(|id| Some((id, processor_seconds(cluster.process_id(id)?)))).collect();
        Usage { at: Instant::now(), generator: own_processor_seconds(std::process::id()), nodes }
    }

    /// The cores that each used on average since `earlier`. A node that has ended since is left out.
    pub(super) fn cores_since(&self, earlier: &Usage) -> String {
        let seconds = self.at.duration_since(earlier.at).as_secs_f64();
        let node = |(id, used): (&u64, &f64)| format!("node {id} {:.2}", (used - earlier.nodes.get(id).unwrap_or(&0.0)) / seconds);
        let nodes: Vec<String> = self.nodes.iter().map(node).collect();
        format!("cores: generator {:.2}, {}", (self.generator - earlier.generator) / seconds, nodes.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_new_node_counts_from_its_start_and_an_ended_one_is_left_out() {
        let earlier = Usage { at: Instant::now(), generator: 1.0, nodes: [(1, 3.0), (2, 3.0)].into() };
        let later = Usage { at: earlier.at + Duration::from_secs(2), generator: 1.5, nodes: [(1, 4.0), (4, 1.5)].into() };
        assert_eq!(later.cores_since(&earlier), "cores: generator 0.25, node 1 0.50, node 4 0.75");
    }
}
