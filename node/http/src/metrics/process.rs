//! The memory and the file descriptors of this process.

use std::fs::{read_dir, read_to_string};

use rustix::process::{Resource, getrlimit};

/// What the process uses. A number is `None` if the system does not tell it.
#[derive(Clone, Copy, Debug, Default)]
pub struct ProcessUse {
    /// Memory in RAM.
    pub resident_bytes: Option<u64>,
    /// Open file descriptors.
    pub open_fds: Option<usize>,
    /// The limit on open file descriptors.
    pub max_fds: Option<u64>,
}

impl ProcessUse {
    /// Measures the current use. This lists all open file descriptors, which blocks for some milliseconds if there are many connections.
    pub(crate) fn measure() -> Self {
        Self {
            resident_bytes: resident_bytes(),
            open_fds: read_dir("/proc/self/fd").ok().map(Iterator::count),
            max_fds: getrlimit(Resource::Nofile).current,
        }
    }
}

fn resident_bytes() -> Option<u64> {
    let status = read_to_string("/proc/self/status").ok()?;
    let kib: u64 = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?.split_whitespace().next()?.parse().ok()?;
    Some(kib * 1_024)
}
