//! Runs work on untrusted input in a child process with limits on memory and time, so that no input can stop or starve the parent.
//!
//! The child is the same program. It sets its limits itself, before it reads a byte: between fork and exec that would need `unsafe`, and a
//! fork would copy the page tables of a large node.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use rustix::process::{Resource, Rlimit, getrlimit, setpriority_process, setrlimit};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::Command;

use crate::limits::{CONFINED_CPU_SECONDS, CONFINED_MEMORY_BYTES, CONFINED_OUTPUT_BYTES, CONFINED_WITHIN};

/// A tenth of the share of a normal process. With less, a small file would time out on a busy node.
const NICENESS: i32 = 10;

/// The allocator would otherwise map a gigabyte before the child sets its limit, and the limit only refuses new mappings.
const ALLOCATOR: [(&str, &str); 2] = [("MIMALLOC_ARENA_RESERVE", "0"), ("MIMALLOC_ALLOW_THP", "0")];

/// The end of a child that kept its limits.
#[derive(Debug)]
pub struct Ended {
    /// Its exit code.
    pub code: i32,
    /// Its standard output.
    pub output: Vec<u8>,
}

/// The path of this program. On Linux it stays this build after an upgrade has replaced the file.
pub fn own_program() -> io::Result<PathBuf> {
    let running = Path::new("/proc/self/exe");
    if running.exists() { Ok(running.to_owned()) } else { std::env::current_exe() }
}

/// Runs a program that calls [`enter`], with this standard input. `None` if it has exceeded a limit. Dropping the future kills it.
pub async fn run(program: &Path, args: &[&str], input: &[u8]) -> io::Result<Option<Ended>> {
    let mut command = Command::new(program);
    // The environment may have secrets, and settings of the allocator that suit a node.
    command.args(args).env_clear().envs(ALLOCATOR).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
    // Starting it may wait for the disk.
    let mut child = tokio::task::spawn_blocking(move || command.spawn()).await??;
    let (mut to, from) = child.stdin.take().zip(child.stdout.take()).ok_or(io::ErrorKind::BrokenPipe)?;
    let exchange = async {
        // The child answers only after it has read everything. If it ends before, its exit code says why.
        to.write_all(input).await.ok();
        drop(to);
        let mut output = Vec::new();
        if from.take(CONFINED_OUTPUT_BYTES as u64 + 1).read_to_end(&mut output).await? > CONFINED_OUTPUT_BYTES {
            return Ok(None);
        }
        Ok(child.wait().await?.code().map(|code| Ended { code, output }))
    };
    let ended = tokio::time::timeout(CONFINED_WITHIN, exchange).await.unwrap_or(Ok(None));
    // Its memory is free before the caller starts another.
    child.kill().await.ok();
    ended
}

/// Limits this process for good. Only Linux counts all its memory.
pub fn enter() -> io::Result<()> {
    for (resource, most) in [(Resource::Data, CONFINED_MEMORY_BYTES), (Resource::Cpu, CONFINED_CPU_SECONDS), (Resource::Core, 0)] {
        let most = Some(getrlimit(resource).current.map_or(most, |inherited| inherited.min(most)));
        setrlimit(resource, Rlimit { current: most, maximum: most })?;
    }
    // Refused only if it has a lower priority already.
    setpriority_process(None, NICENESS).ok();
    // If the machine lacks memory all the same, Linux ends this process first. Other systems have no such file.
    std::fs::write("/proc/self/oom_score_adj", "1000").ok();
    Ok(())
}
