//! Measures the memory of the machine, and of each control group above this process. The tightest of them counts.
//!
//! In a container, the groups above its own are out of sight. Version 1 still shows their lowest limit. Version 2 needs a configured one.
//!
//! Cache that the kernel can drop is free. Swap is not: a node reads its orders in random order.

use std::collections::BTreeMap;
use std::fs::read_to_string;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

/// The configured limit of this process, or 0.
static LIMIT_BYTES: AtomicU64 = AtomicU64::new(0);

/// This process, as a name in `/proc`.
const OWN: &str = "self";

/// The memory of a machine or a control group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pool {
    pub(crate) total_bytes: u64,
    pub(crate) free_bytes: u64,
}

/// Where one version of Linux's control groups has its figures.
struct Layout {
    folder: &'static str,
    /// The files with limits. Above `memory.high` the kernel slows a process down to a standstill.
    limits: &'static [&'static str],
    /// The lines of `memory.stat` for what the kernel cannot drop. The usage minus the cache would come from two files, and a large file
    /// that is deleted between the two reads would look like a shortage.
    kept: &'static [&'static str],
}

const VERSION_2: Layout = Layout {
    folder: "sys/fs/cgroup",
    limits: &["memory.max", "memory.high"],
    kept: &["anon ", "shmem ", "sock ", "kernel_stack ", "pagetables ", "slab_unreclaimable "],
};
const VERSION_1: Layout =
    Layout { folder: "sys/fs/cgroup/memory", limits: &["memory.limit_in_bytes"], kept: &["total_rss ", "total_shmem "] };

/// The bytes of memory that this process may still take. `None` if the system does not report that. Blocks.
pub fn bytes() -> Option<u64> {
    tightest().map(|pool| pool.free_bytes)
}

/// The pool with the least free memory. Blocks.
pub(crate) fn tightest() -> Option<Pool> {
    let limit = Some(LIMIT_BYTES.load(Ordering::Relaxed)).filter(|limit| *limit > 0);
    let configured = limit.and_then(|total_bytes| Some(Pool { total_bytes, free_bytes: total_bytes.saturating_sub(own_bytes()?) }));
    pools(Path::new("/"), OWN).into_values().chain(configured).min_by_key(|pool| pool.free_bytes)
}

/// Counts this limit of the process from now on, besides those that the kernel shows. 0 is none.
pub(crate) fn assume_limit(bytes: u64) {
    LIMIT_BYTES.store(bytes, Ordering::Relaxed);
}

/// The pools from which both this process and the process `other` take memory. Blocks.
pub(crate) fn shared_with(other: &str) -> BTreeMap<PathBuf, Pool> {
    let (mut shared, others) = (pools(Path::new("/"), OWN), pools(Path::new("/"), other));
    shared.retain(|name, _| others.contains_key(name));
    shared
}

/// The size of the smallest pool. Blocks.
pub(crate) fn total_bytes() -> Option<u64> {
    pools(Path::new("/"), OWN).values().map(|pool| pool.total_bytes).min()
}

/// The memory of this process that the kernel cannot drop. Blocks.
pub(crate) fn own_bytes() -> Option<u64> {
    bytes_of(OWN)
}

/// The same of any process. Blocks.
pub(crate) fn bytes_of(process: &str) -> Option<u64> {
    kibibytes(&read_to_string(format!("/proc/{process}/status")).ok()?, "RssAnon:")
}

/// The pools of a process, by their folders.
fn pools(root: &Path, process: &str) -> BTreeMap<PathBuf, Pool> {
    let mut pools = BTreeMap::from_iter(machine(root).map(|pool| (root.to_owned(), pool)));
    let groups = read_to_string(root.join(format!("proc/{process}/cgroup"))).unwrap_or_default();
    for (controllers, path) in groups.lines().filter_map(|line| line.split_once(':')?.1.split_once(':')) {
        if controllers.is_empty() || controllers.split(',').any(|one| one == "memory") {
            let layout = if controllers.is_empty() { &VERSION_2 } else { &VERSION_1 };
            let above = Path::new(path.trim_start_matches('/')).ancestors();
            let folders = above.map(|name| root.join(layout.folder).join(name));
            pools.extend(folders.filter_map(|folder| group(&folder, layout).map(|pool| (folder, pool))));
        }
    }
    pools
}

fn machine(root: &Path) -> Option<Pool> {
    let figures = read_to_string(root.join("proc/meminfo")).ok()?;
    // ZFS has a cache of its own, which shrinks on demand but does not count as available.
    let zfs = read_to_string(root.join("proc/spl/kstat/zfs/arcstats")).unwrap_or_default();
    let cache = number(&zfs, "size ").zip(number(&zfs, "c_min ")).map_or(0, |(size, least)| size.saturating_sub(least));
    let total_bytes = kibibytes(&figures, "MemTotal:")?;
    Some(Pool { total_bytes, free_bytes: kibibytes(&figures, "MemAvailable:")?.saturating_add(cache).min(total_bytes) })
}

/// `None` if the group has no limit. Version 1 then shows a number near the largest signed one.
fn group(folder: &Path, layout: &Layout) -> Option<Pool> {
    let limits = layout.limits.iter().filter_map(|file| number(&read_to_string(folder.join(file)).ok()?, ""));
    let own = limits.min();
    // Version 2 has no number without a limit, and its `memory.stat` is slow to read.
    let figures = own.and_then(|_| read_to_string(folder.join("memory.stat")).ok())?;
    let total_bytes = own.into_iter().chain(number(&figures, "hierarchical_memory_limit ")).min().filter(|limit| *limit < u64::MAX / 4)?;
    let kept: u64 = layout.kept.iter().filter_map(|label| number(&figures, label)).sum();
    Some(Pool { total_bytes, free_bytes: total_bytes.saturating_sub(kept) })
}

fn kibibytes(text: &str, label: &str) -> Option<u64> {
    number(text, label).map(|kib| kib.saturating_mul(1_024))
}

/// The last number in the first line that begins with `label`.
fn number(text: &str, label: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().rev().find_map(|word| word.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tightest_limit_counts_and_caches_are_free() {
        let root = tempfile::tempdir().unwrap();
        let with = |files: &[(&str, &str)]| {
            for (name, text) in files {
                let file = root.path().join(name);
                std::fs::create_dir_all(file.parent().unwrap()).unwrap();
                std::fs::write(file, text).unwrap();
            }
            pools(root.path(), OWN).values().map(|pool| pool.free_bytes).min()
        };
        assert_eq!(with(&[]), None);
        assert_eq!(with(&[("proc/meminfo", "MemTotal: 99 kB\nMemAvailable:      8 kB\n")]), Some(8_192));
        assert_eq!(with(&[("proc/spl/kstat/zfs/arcstats", "c_min   4    192\nsize    4    1000\n")]), Some(9_000));
        let own =
            [("sys/fs/cgroup/a/b/memory.max", "max\n"), ("sys/fs/cgroup/a/b/memory.stat", "anon 1\n"), ("proc/self/cgroup", "0::/a/b\n")];
        assert_eq!(with(&own), Some(9_000));
        let figures = "anon 2000\nfile 2900\nshmem 500\nanon_thp 999\nactive_file 2400\nslab_reclaimable 100\n";
        assert_eq!(with(&[("sys/fs/cgroup/a/memory.max", "5000\n"), ("sys/fs/cgroup/a/memory.stat", figures)]), Some(2_500));
        assert_eq!(with(&[("sys/fs/cgroup/a/memory.high", "4000\n")]), Some(1_500));
        with(&[
            ("sys/fs/cgroup/memory/memory.limit_in_bytes", "900"),
            ("sys/fs/cgroup/memory/memory.stat", "total_cache 99\ntotal_rss 800"),
        ]);
        assert_eq!(with(&[("proc/self/cgroup", "3:cpu:/x\n4:memory:/docker/1\n")]), Some(100));
        let above = [
            ("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712"),
            ("sys/fs/cgroup/memory/memory.stat", "hierarchical_memory_limit 850\ntotal_rss 800"),
        ];
        assert_eq!(with(&above), Some(50), "the limit of a group above the container");
    }
}
