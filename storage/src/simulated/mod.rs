//! Disks in memory, and the stores' writers as tasks, for simulations of whole nodes in one thread. No build of the product includes this
//! module.
//!
//! All code above the operating system's files is the product's own: the Raft log and its recovery, snapshots, the disk's identity, the
//! order log. Only sled is replaced, by a file of its write batches. A disk and the stores on it belong to the thread that made them. The
//! first component of a path names the disk.

mod disk;
pub(crate) mod engine;
pub(crate) mod files;
mod planted;
mod writers;

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub use disk::Broken;
pub use files::{File, Metadata};
pub use planted::{Planted, plant};
pub(crate) use writers::{Bell, round, start_log_writer, start_order_workers};

use disk::MemoryDisk;
use rand::distr::{Distribution, StandardUniform};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

thread_local! {
    static CHANCE: RefCell<SmallRng> = RefCell::new(SmallRng::seed_from_u64(0));
}

/// Begins a simulation on this thread, without disks, and with `seed` for all random values.
pub fn begin(seed: u64) {
    files::clear();
    CHANCE.set(SmallRng::seed_from_u64(seed));
}

/// The next random value.
pub fn random<T>() -> T
where
    StandardUniform: Distribution<T>,
{
    CHANCE.with_borrow_mut(RngExt::random)
}

/// The disk of a simulated node, for the simulation's own use. It outlives the processes that use it.
#[derive(Clone, Debug)]
pub struct SimulatedDisk {
    root: PathBuf,
}

impl SimulatedDisk {
    /// Creates an empty disk at `root`. `seed` decides what survives a power cut.
    pub fn insert(root: impl Into<PathBuf>, seed: u64) -> Self {
        let root = root.into();
        files::insert(&root, MemoryDisk::new(seed));
        Self { root }
    }

    /// Replaces this disk by an image of `original` at this moment. A process may be using the original.
    pub fn copy_from(&self, original: &Self) {
        if let Some(copy) = files::at(&original.root, |disk| disk.copy(&original.root, &self.root, random())) {
            files::insert(&self.root, copy);
        }
    }

    /// Path of the disk.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Ends the process that uses the disk. Everything written stays.
    pub fn kill(&self) {
        files::at(&self.root, MemoryDisk::kill);
    }

    /// Cuts the power: unsynced bytes and names may be lost.
    pub fn cut_power(&self) {
        files::at(&self.root, MemoryDisk::cut_power);
    }

    /// Lets a new process use the disk, after a kill or a power cut.
    pub fn use_again(&self) {
        files::at(&self.root, MemoryDisk::use_again);
    }

    /// Kills the process or cuts the power, as `how` says, at the next sync of a file, before anything is synced.
    pub fn break_at_next_sync(&self, how: Broken) {
        files::at(&self.root, |disk| disk.break_at_next_sync(how));
    }

    /// The files in which a process would find these bytes, which must not be empty.
    pub fn files_with(&self, bytes: &[u8]) -> Vec<PathBuf> {
        files::at(&self.root, |disk| disk.files_with(bytes)).unwrap_or_default()
    }

    /// Kills the process or cuts the power, as `how` says, at the sync of the node's next Raft vote.
    pub fn break_at_next_vote(&self, how: Broken) {
        files::at(&self.root, |disk| disk.break_at_next_vote(how));
    }

    /// Sets whether a process is killed, once, between listing a received snapshot and purging its shorter Raft log.
    pub fn kill_before_purge(&self, kills: bool) {
        files::at(&self.root, |disk| disk.kill_before_purge(kills));
    }

    /// Returns the planned kill or power cut that has happened at a sync since the last call, if any.
    pub fn take_broke(&self) -> Option<Broken> {
        files::at(&self.root, MemoryDisk::take_broke).flatten()
    }

    /// Makes the next `count` syncs fail. Syncs of unfinished snapshots also fail during that time, but are not counted.
    pub fn fail_syncs(&self, count: u32) {
        files::at(&self.root, |disk| disk.fail_syncs(count));
    }

    /// Removes planned faults. Returns whether there were any.
    pub fn clear_faults(&self) -> bool {
        files::at(&self.root, MemoryDisk::clear_faults).unwrap_or_default()
    }

    /// Sets the shortest and longest duration of a sync of the Raft log.
    pub fn set_sync_time(&self, least: Duration, most: Duration) {
        files::at(&self.root, |disk| disk.set_sync_time(least, most));
    }

    /// Number of successful syncs of files.
    pub fn syncs(&self) -> u64 {
        files::at(&self.root, |disk| disk.syncs()).unwrap_or_default()
    }
}
