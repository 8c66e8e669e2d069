//! How much more memory this process may take: the least of what the machine and each control group above the process have left.

use std::fs::read_to_string;
use std::path::Path;

/// Where one version of Linux's control groups has its memory figures. `limit` and `usage` are file names. `cache` is the label, in
/// `memory.stat`, of the page cache that the kernel would drop first.
struct Layout {
    folder: &'static str,
    limit: &'static str,
    usage: &'static str,
    cache: &'static str,
}

const VERSION_2: Layout = Layout { folder: "sys/fs/cgroup", limit: "memory.max", usage: "memory.current", cache: "inactive_file " };
const VERSION_1: Layout = Layout {
    folder: "sys/fs/cgroup/memory",
    limit: "memory.limit_in_bytes",
    usage: "memory.usage_in_bytes",
    cache: "total_inactive_file ",
};

/// The bytes of memory that this process may still take. `None` if the system does not report that. Blocks.
pub(crate) fn bytes() -> Option<u64> {
    below(Path::new("/"))
}

fn below(root: &Path) -> Option<u64> {
    let machine = number(&root.join("proc/meminfo"), "MemAvailable:").map(|kib| kib.saturating_mul(1_024));
    let groups = read_to_string(root.join("proc/self/cgroup")).unwrap_or_default();
    let of_group = |line: &str| {
        let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
        let layout =
            if controllers.is_empty() { &VERSION_2 } else { controllers.split(',').any(|one| one == "memory").then_some(&VERSION_1)? };
        Path::new(path.trim_start_matches('/')).ancestors().filter_map(|group| left_in(&root.join(layout.folder).join(group), layout)).min()
    };
    groups.lines().filter_map(of_group).chain(machine).min()
}

/// The bytes left below a control group's limit, counting droppable page cache as free. `None` if the group has no limit.
fn left_in(group: &Path, layout: &Layout) -> Option<u64> {
    let (limit, usage) = (number(&group.join(layout.limit), "")?, number(&group.join(layout.usage), "")?);
    Some(limit.saturating_sub(usage.saturating_sub(number(&group.join("memory.stat"), layout.cache).unwrap_or(0))))
}

/// The number in the first line of `file` that begins with `label`.
fn number(file: &Path, label: &str) -> Option<u64> {
    read_to_string(file).ok()?.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tightest_limit_counts_and_the_page_cache_is_free() {
        let root = tempfile::tempdir().unwrap();
        let with = |files: &[(&str, &str)]| {
            for (name, text) in files {
                let file = root.path().join(name);
                std::fs::create_dir_all(file.parent().unwrap()).unwrap();
                std::fs::write(file, text).unwrap();
            }
            below(root.path())
        };
        assert_eq!(with(&[]), None);
        assert_eq!(with(&[("proc/meminfo", "MemTotal: 99 kB\nMemAvailable:      8 kB\n")]), Some(8_192));
        let own =
            [("sys/fs/cgroup/a/b/memory.max", "max\n"), ("sys/fs/cgroup/a/b/memory.current", "1\n"), ("proc/self/cgroup", "0::/a/b\n")];
        assert_eq!(with(&own), Some(8_192));
        assert_eq!(with(&[("sys/fs/cgroup/a/memory.max", "5000\n"), ("sys/fs/cgroup/a/memory.current", "3000\n")]), Some(2_000));
        assert_eq!(with(&[("sys/fs/cgroup/a/memory.stat", "anon 1\ninactive_file 500\n")]), Some(2_500));
        let older = [("sys/fs/cgroup/memory/memory.limit_in_bytes", "900"), ("sys/fs/cgroup/memory/memory.usage_in_bytes", "800")];
        with(&older);
        assert_eq!(with(&[("proc/self/cgroup", "3:cpu:/x\n4:memory:/docker/1\n")]), Some(100));
    }
}
