//! The nodes that run beside a tool, and the memory that they need.
//!
//! A tool has no key with which it could ask them, so it finds them in `/proc`, and estimates their reserves from their sizes. In the container
//! of a node, it also counts against the hidden limit that the node's configuration names.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use crate::config::Config;
use crate::free_memory::{self, Pool};
use crate::memory_room::reserve_at_most;

/// The processes of the nodes on this machine.
#[derive(Debug)]
pub struct Neighbours(Vec<Neighbour>);

#[derive(Debug)]
struct Neighbour {
    process: String,
    /// Its `orders.memory_limit_bytes`, if it has one and is in the control group of this process.
    limit_bytes: Option<u64>,
}

impl Neighbours {
    /// None if no node runs, or if the system does not show that. Blocks.
    pub fn find() -> Option<Self> {
        let processes = fs::read_dir("/proc").ok()?.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        let nodes: Vec<Neighbour> = processes.filter_map(Neighbour::of).collect();
        (!nodes.is_empty()).then_some(Self(nodes))
    }

    /// The memory that this process may still take before one of them may refuse orders. None if all have ended. Blocks.
    pub fn spare_bytes(&self) -> Option<u64> {
        let (mut shared, mut hidden) = (BTreeMap::new(), Vec::new());
        for (node, bytes) in self.0.iter().filter_map(|node| Some((node, free_memory::bytes_of(&node.process)?))) {
            for (name, pool) in free_memory::shared_with(&node.process) {
                shared.entry(name).or_insert((pool, Vec::new())).1.push(bytes);
            }
            hidden.extend(node.limit_bytes.map(|limit| spare_below(limit, bytes, own_bytes())));
        }
        shared.values().map(|(pool, nodes)| spare_in(*pool, nodes)).chain(hidden).min()
    }
}

impl Neighbour {
    /// None if the process is no node.
    fn of(process: String) -> Option<Self> {
        let folder = Path::new("/proc").join(&process);
        let command_line = fs::read(folder.join("cmdline")).ok().filter(|line| is_node(line))?;
        let is_in_own_group = fs::read(folder.join("cgroup")).ok() == fs::read("/proc/self/cgroup").ok();
        Some(Self { process, limit_bytes: configured_limit(&folder.join("cwd"), &command_line).filter(|_| is_in_own_group) })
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

fn spare_below(limit_bytes: u64, node_bytes: u64, tool_bytes: u64) -> u64 {
    spare_in(Pool { total_bytes: limit_bytes, free_bytes: limit_bytes.saturating_sub(node_bytes + tool_bytes) }, &[node_bytes])
}

/// Reads only that key, because the node may run another release. None also if this user may not read the file.
fn configured_limit(directory: &Path, command_line: &[u8]) -> Option<u64> {
    let line = String::from_utf8_lossy(command_line).replace("\0--config=", "\0--config\0");
    let file = line.split('\0').skip_while(|word| *word != "--config").nth(1).unwrap_or("cluster.toml");
    let config: toml::Table = toml::from_str(&Config::read_text(&directory.join(file)).ok()?).ok()?;
    u64::try_from(config.get("orders")?.get("memory_limit_bytes")?.as_integer()?).ok().filter(|limit| *limit > 0)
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

    #[test]
    fn a_tool_counts_against_the_limit_in_the_configuration_of_a_node() {
        let directory = tempfile::tempdir().unwrap();
        for (file, limit) in [("cluster.toml", 7), ("other.toml", 8), ("none.toml", 0)] {
            fs::write(directory.path().join(file), format!("[orders]\nmemory_limit_bytes = {limit}\nof_a_later_release = 1\n")).unwrap();
        }
        let limit = |more| configured_limit(directory.path(), format!("holdfast serve --node 1{more}").replace(' ', "\0").as_bytes());
        let options = ["", " --config other.toml", " --config=other.toml", " --config none.toml", " --config missing.toml"];
        assert_eq!(options.map(limit), [Some(7), Some(8), Some(8), None, None]);
        let [idle, busy, full] = [0, 100 << 20, 2 << 30].map(|tool| spare_below(2 << 30, 200 << 20, tool));
        assert_eq!((idle - busy, full), (100 << 20, 0));
    }
}
