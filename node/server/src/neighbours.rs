//! The nodes that run beside a tool, and the memory that they need.
//!
//! A tool has no key with which it could ask them, so it finds them in `/proc`, and estimates their reserves from their sizes.

use std::collections::BTreeMap;
use std::fs;

use crate::free_memory::{self, Pool};
use crate::memory_room::reserve_at_most;

/// The processes of the nodes on this machine.
#[derive(Debug)]
pub struct Neighbours(Vec<String>);

impl Neighbours {
    /// None if no node runs, or if the system does not show that. Blocks.
    pub fn find() -> Option<Self> {
        let processes = fs::read_dir("/proc").ok()?.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        let is_node = |process: &String| fs::read(format!("/proc/{process}/cmdline")).is_ok_and(|line| is_node(&line));
        let nodes: Vec<String> = processes.filter(is_node).collect();
        (!nodes.is_empty()).then_some(Self(nodes))
    }

    /// The memory that this process may still take before one of them may refuse orders. None if all have ended. Blocks.
    pub fn spare_bytes(&self) -> Option<u64> {
        let mut shared = BTreeMap::new();
        for (node, bytes) in self.0.iter().filter_map(|node| Some((node, free_memory::bytes_of(node)?))) {
            for (name, pool) in free_memory::shared_with(node) {
                shared.entry(name).or_insert((pool, Vec::new())).1.push(bytes);
            }
        }
        shared.values().map(|(pool, nodes)| spare_in(*pool, nodes)).min()
    }
}

/// The memory of this process that the kernel cannot drop. Blocks.
pub fn own_bytes() -> u64 {
    free_memory::own_bytes().unwrap_or(0)
}

/// `nodes` has the size of each node in the pool.
fn spare_in(pool: Pool, nodes: &[u64]) -> u64 {
    pool.free_bytes.saturating_sub(nodes.iter().map(|bytes| reserve_at_most(*bytes, pool.total_bytes / nodes.len() as u64)).sum())
}

fn is_node(command_line: &[u8]) -> bool {
    let mut words = command_line.split(|byte| *byte == 0).skip(1);
    words.next() == Some(b"serve") && words.any(|word| word == b"--node" || word.starts_with(b"--node="))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_nodes_count_and_each_keeps_its_reserve() {
        let lines =
            ["holdfast serve --config c --node 1", "/proc/self/exe serve --node=2", "holdfast backup --node", "npx serve --node-env"];
        assert_eq!(lines.map(|line| is_node(line.replace(' ', "\0").as_bytes())), [true, true, false, false]);
        let pool = Pool { total_bytes: 16 << 30, free_bytes: 1 << 30 };
        assert_eq!([1, 2, 3].map(|count| spare_in(pool, &vec![200 << 20; count]) >> 20), [707, 390, 73]);
        assert_eq!(spare_in(pool, &[4 << 30]), 0);
    }
}
