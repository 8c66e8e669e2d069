//! Disks whose syncs take longer, as those of a cloud do: `slow-syncs.c` delays the syncs of any program.

use std::ffi::OsStr;
use std::fmt;
use std::fs::File;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use holdfast_harness::command_line::tool;
use rustix::fs::{major, minor, syncfs};
use tempfile::TempDir;
use tokio::process::Command;
use tokio::task::spawn_blocking;

use super::cell::Measured;
use super::wrk::bench_file;

const LAUNCHER: &str = "slow-syncs";

/// The disk of the temporary directory. By default as fast as it is.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    /// Added to each sync.
    pub added_ms: u32,
    /// Holds the compiled launcher.
    dir: Option<Arc<TempDir>>,
}

impl Disk {
    /// Compiles the launcher and tries it, unless nothing is added.
    pub async fn slowed_by(added_ms: u32) -> Result<Disk> {
        if added_ms == 0 {
            return Ok(Disk::default());
        }
        let (dir, needs) = (TempDir::with_prefix("holdfast-disk-")?, "slow syncs need cc and Linux 5.19; --syncs 0 leaves them out");
        tool(Command::new("cc").args(["-O2", "-o"]).arg(dir.path().join(LAUNCHER)).arg(bench_file("slow-syncs.c"))).await.context(needs)?;
        let disk = Disk { added_ms, dir: Some(Arc::new(dir)) };
        tool(&mut disk.command("true")).await.context(needs)?;
        Ok(disk)
    }

    /// Runs `program` and its children on this disk. The process is that of `program` itself.
    pub fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let Some(dir) = &self.dir else { return Command::new(program) };
        let mut command = Command::new(dir.path().join(LAUNCHER));
        command.arg(self.added_ms.to_string()).arg(program);
        command
    }

    /// Fails unless a lone client waited for the delay. Otherwise the system syncs in another way, or answers before it has synced.
    pub fn confirm(&self, lone: &Measured) -> Result<()> {
        ensure!(lone.per_second > 0.0, "one client got no write accepted, and {} other answers", lone.unexpected);
        let each_ms = 1e3 / lone.per_second;
        ensure!(each_ms >= f64::from(self.added_ms), "{self} have no effect: one client got an answer every {each_ms:.2} ms");
        Ok(())
    }
}

impl fmt::Display for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "syncs +{} ms", self.added_ms)
    }
}

/// Waits until the disk has written and removed all that it was given. The syncs of the next measurement would wait for that.
pub async fn settle() -> Result<()> {
    let disk = File::open(std::env::temp_dir())?;
    Ok(spawn_blocking(move || syncfs(disk)).await??)
}

/// The bytes that the disk has taken from all programs, once it has [settled](settle). `None` if the file system names no device.
///
/// A process's own counter would not do: it counts a whole page of the cache, of up to megabytes, each time that a part of it changes.
pub async fn written_bytes() -> Result<Option<f64>> {
    settle().await?;
    Ok(written_to(std::fs::metadata(std::env::temp_dir())?.dev()))
}

fn written_to(device: u64) -> Option<f64> {
    let counters = std::fs::read_to_string(format!("/sys/dev/block/{}:{}/stat", major(device), minor(device))).ok()?;
    // The seventh counts written sectors, which have 512 bytes on any device.
    Some(counters.split_whitespace().nth(6)?.parse::<f64>().ok()? * 512.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lone_client_that_is_faster_than_the_syncs_or_gets_nothing_is_an_error() {
        let confirm = |per_second| Disk { added_ms: 8, dir: None }.confirm(&Measured { per_second, ..Measured::default() });
        assert!(confirm(125.0).is_ok());
        assert!(confirm(126.0).unwrap_err().to_string().starts_with("syncs +8 ms have no effect"));
        assert!(confirm(0.0).is_err());
    }
}
