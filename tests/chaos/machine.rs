//! Detects which faults this machine allows.

use tokio::process::Command;

use crate::cables::Cables;
use crate::command_line::tool;
use crate::disk;

/// The reasons why some faults are not possible here; `None`: possible.
#[derive(Clone, Debug, Default)]
pub struct Machine {
    /// File systems whose power can be cut.
    pub no_disks: Option<String>,
    /// Faults in single system calls.
    pub no_strace: Option<String>,
    /// Hosts on a network of their own.
    pub no_cables: Option<String>,
}

impl Machine {
    /// Tries each once.
    pub async fn look() -> Machine {
        let no_cables = Cables::join(1).await.err().map(|error| format!("{error:#}"));
        Machine { no_disks: disk::why_not().await, no_strace: no_strace().await, no_cables }
    }
}

async fn no_strace() -> Option<String> {
    let tried = tool(Command::new("strace").args(["-f", "--seccomp-bpf", "-e", "trace=fdatasync", "-o", "/dev/null", "true"])).await;
    tried.err().map(|error| format!("{error:#}"))
}
