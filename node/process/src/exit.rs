//! Exit codes.

use std::process::ExitCode;

/// How a run of `holdfast` ended; the number is the process's exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Success, or stopped as requested.
    Done = 0,
    /// The command failed: the cluster refused it, an address is in use, the configuration is wrong.
    Failed = 1,
    /// The command line is wrong.
    Usage = 2,
    /// The disk failed, is full, or has damaged data. A restart alone does not help.
    Disk = 3,
    /// The data directory cannot be used: it is empty without `--bootstrap` or `--join`, in use, an older copy, or of a removed
    /// member, another node or another cluster.
    DataDirectory = 4,
}

impl Exit {
    /// The meaning of another process's exit code.
    pub fn from_code(code: i32) -> Self {
        let known = [Self::Done, Self::Usage, Self::Disk, Self::DataDirectory];
        known.into_iter().find(|exit| *exit as i32 == code).unwrap_or(Self::Failed)
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit as u8)
    }
}
