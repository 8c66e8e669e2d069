//! A file system whose power can be cut: ext4 in a file, mounted through a loop device.
//!
//! [`PowerCutDisk::cut`] shuts the file system down without flushing its journal: unsynced data is lost, as in a power failure. Needs
//! root, loop devices, `mkfs.ext4` and `python3`. Without them a test prints that it was skipped, and passes.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use tokio::process::Command;

use crate::command_line::tool;

/// Size of the file system: 512 MiB for data, and the reserve below which new orders stop.
const DISK_BYTES: u64 = 640 << 20;

/// `EXT4_IOC_SHUTDOWN` with `EXT4_GOING_FLAGS_NOLOGFLUSH`. In Python because an ioctl is `unsafe` in Rust.
const SHUT_DOWN: &str = "import fcntl, os, struct, sys; \
     fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587D, struct.pack('I', 2))";

/// A file system whose power can be cut. Dropping it unmounts it and leaves its file.
#[derive(Debug)]
pub struct PowerCutDisk {
    image: PathBuf,
    mounted_at: PathBuf,
}

impl PowerCutDisk {
    /// Creates a file system and mounts it at `dir/name`.
    pub async fn create(dir: &Path, name: &str) -> Result<PowerCutDisk> {
        let disk = PowerCutDisk { image: dir.join(format!("{name}.ext4")), mounted_at: dir.join(name) };
        std::fs::File::create(&disk.image)?.set_len(DISK_BYTES)?;
        std::fs::create_dir_all(&disk.mounted_at)?;
        tool(Command::new("mkfs.ext4").arg("-q").arg("-F").arg(&disk.image)).await?;
        disk.mount().await?;
        Ok(disk)
    }

    /// One in `dir` for each of so many nodes.
    pub async fn several(dir: &Path, nodes: u64) -> Result<Vec<PowerCutDisk>> {
        let mut disks = Vec::new();
        for id in 1..=nodes {
            disks.push(PowerCutDisk::create(dir, &format!("disk-{id}")).await?);
        }
        Ok(disks)
    }

    /// Where it is mounted.
    pub fn path(&self) -> &Path {
        &self.mounted_at
    }

    /// Mounts it and replays its journal, as at boot.
    pub async fn mount(&self) -> Result<()> {
        tool(Command::new("mount").args(["-o", "loop"]).arg(&self.image).arg(&self.mounted_at)).await
    }

    /// Cuts the power: nothing more is written, not even the journal in memory.
    pub async fn cut(&self) -> Result<()> {
        tool(Command::new("python3").args(["-c", SHUT_DOWN]).arg(&self.mounted_at)).await
    }

    /// Blocks every write until [`thaw`](Self::thaw). A killed process that writes to it cannot exit until then.
    pub async fn freeze(&self) -> Result<()> {
        tool(Command::new("fsfreeze").arg("--freeze").arg(&self.mounted_at)).await
    }

    /// Unblocks writes.
    pub async fn thaw(&self) -> Result<()> {
        tool(Command::new("fsfreeze").arg("--unfreeze").arg(&self.mounted_at)).await
    }

    /// Unmounts it. No process may use it.
    pub async fn unmount(&self) -> Result<()> {
        tool(Command::new("umount").arg(&self.mounted_at)).await
    }
}

impl Drop for PowerCutDisk {
    fn drop(&mut self) {
        // A failed test may have left it frozen, and then processes that write to it cannot exit. Errors do not matter.
        drop(std::process::Command::new("fsfreeze").arg("--unfreeze").arg(&self.mounted_at).stderr(std::process::Stdio::null()).status());
        // Lazy, because a killed process may still use it. A test may have unmounted it already.
        drop(std::process::Command::new("umount").arg("--lazy").arg(&self.mounted_at).stderr(std::process::Stdio::null()).status());
    }
}

/// The reason why this machine cannot cut the power of a file system; `None` if it can.
pub async fn why_not() -> Option<String> {
    let dir = match tempfile::tempdir() {
        Ok(dir) => dir,
        Err(e) => return Some(e.to_string()),
    };
    let tried = async {
        let disk = PowerCutDisk::create(dir.path(), "trial").await?;
        std::fs::write(disk.path().join("unsynced"), "gone after a power cut")?;
        disk.cut().await?;
        disk.unmount().await?;
        disk.mount().await?;
        let kept = std::fs::read(disk.path().join("unsynced")).unwrap_or_default();
        disk.unmount().await?;
        ensure!(kept.is_empty(), "an unsynced file survived the cut");
        Ok(())
    };
    tried.await.err().map(|e: anyhow::Error| format!("{e:#}"))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;
    use crate::skip::not_run;

    #[tokio::test]
    async fn a_power_cut_loses_what_was_not_synced_and_keeps_what_was() {
        if let Some(reason) = why_not().await {
            not_run(&format!("no power can be cut on this machine: {reason}")).unwrap();
            return;
        }
        let room = tempfile::tempdir().unwrap();
        let disk = PowerCutDisk::create(room.path(), "disk").await.unwrap();
        let synced = disk.path().join("synced");
        let mut file = std::fs::File::create(&synced).unwrap();
        file.write_all(b"kept").unwrap();
        file.sync_all().unwrap();
        std::fs::File::open(disk.path()).unwrap().sync_all().unwrap();
        std::fs::write(disk.path().join("unsynced"), "lost").unwrap();
        drop(file);

        disk.cut().await.unwrap();
        disk.unmount().await.unwrap();
        disk.mount().await.unwrap();

        assert_eq!(std::fs::read(&synced).unwrap(), b"kept");
        assert!(!disk.path().join("unsynced").exists());
        disk.unmount().await.unwrap();
    }
}
