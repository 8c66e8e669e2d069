//! The calls that only Linux has, and what other systems do instead: they use the page cache, neither allocate blocks nor punch holes,
//! and run all threads at one priority.
//!
//! Syncs need no code for each system: on macOS `sync_all` and `sync_data` of `std` are `F_FULLFSYNC`, which also empties the drive's
//! cache.

#[cfg(all(target_os = "linux", not(holdfast_portable)))]
pub use linux::forget_cached;
#[cfg(all(target_os = "linux", not(holdfast_portable)))]
pub(crate) use linux::{allocate, end_direct, lower_priority, open_direct, punch_hole};
#[cfg(not(all(target_os = "linux", not(holdfast_portable))))]
pub use portable::forget_cached;
#[cfg(not(all(target_os = "linux", not(holdfast_portable))))]
pub(crate) use portable::{allocate, end_direct, lower_priority, open_direct, punch_hole};

/// Runs `work` at a low priority, and waits for it. That needs a new thread, because a thread may not raise its priority again.
pub fn in_background<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    if cfg!(feature = "simulation") {
        return work();
    }
    let lowered = || {
        lower_priority();
        work()
    };
    std::thread::scope(|scope| scope.spawn(lowered).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Whether the error means that direct I/O is refused: the file system can't bypass its cache, or the buffer or the file offset is not
/// aligned as it requires.
pub(crate) fn is_not_direct(error: &std::io::Error) -> bool {
    matches!(error.kind(), std::io::ErrorKind::InvalidInput | std::io::ErrorKind::Unsupported)
}

#[cfg(all(target_os = "linux", not(holdfast_portable)))]
mod linux {
    use std::fs::{File, OpenOptions};
    use std::io;
    use std::os::unix::fs::OpenOptionsExt;
    use std::path::Path;

    use rustix::fs::{Advice, FallocateFlags, OFlags, fadvise, fallocate, fcntl_getfl, fcntl_setfl};
    use rustix::process::setpriority_process;

    use super::is_not_direct;
    use crate::limits::BACKGROUND_NICE;

    /// Opens a file for direct I/O, which bypasses the page cache, if the file system supports that. Also returns whether the file is
    /// direct.
    pub(crate) fn open_direct(options: &OpenOptions, path: &Path) -> io::Result<(File, bool)> {
        match options.clone().custom_flags(OFlags::DIRECT.bits().cast_signed()).open(path) {
            Err(error) if is_not_direct(&error) => Ok((options.open(path)?, false)),
            opened => Ok((opened?, true)),
        }
    }

    /// Makes all later reads and writes of the file use the page cache.
    pub(crate) fn end_direct(file: &File) -> io::Result<()> {
        Ok(fcntl_setfl(file, fcntl_getfl(file)? - OFlags::DIRECT)?)
    }

    /// Drops `bytes` from `offset` on from the page cache, so that the next read of them reaches the disk. Unsynced bytes stay.
    pub fn forget_cached(file: &File, offset: u64, bytes: u64) {
        if let Err(error) = fadvise(file, offset, bytes.try_into().ok(), Advice::DontNeed) {
            tracing::debug!(%error, "a file stays in the page cache");
        }
    }

    /// Lengthens the file to `bytes`, and reserves its disk blocks without writing them. They read as zeros.
    pub(crate) fn allocate(file: &File, bytes: u64) -> io::Result<()> {
        Ok(fallocate(file, FallocateFlags::empty(), 0, bytes)?)
    }

    /// Frees the disk blocks of the first `bytes` of the file. They read as zeros from then on.
    pub(crate) fn punch_hole(path: &Path, bytes: u64) -> io::Result<()> {
        Ok(fallocate(OpenOptions::new().write(true).open(path)?, FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE, 0, bytes)?)
    }

    /// Lowers the priority of the calling thread, and of all threads that it starts from now on. If the system refuses, the thread runs as
    /// before.
    ///
    /// A commit must never wait for such a thread: beside busy processes it gets almost no processor time.
    pub(crate) fn lower_priority() {
        // On Linux, `None` means the calling thread and not its process.
        if let Err(error) = setpriority_process(None, BACKGROUND_NICE) {
            tracing::debug!(%error, "background threads run at full priority");
        }
    }
}

#[cfg(any(test, not(all(target_os = "linux", not(holdfast_portable)))))]
pub(crate) mod portable {
    use std::fs::{File, OpenOptions};
    use std::io;
    use std::path::Path;

    /// Opens a file that uses the page cache.
    pub(crate) fn open_direct(options: &OpenOptions, path: &Path) -> io::Result<(File, bool)> {
        Ok((options.open(path)?, false))
    }

    /// Would switch a file from direct I/O to the page cache. Does nothing here, because only Linux uses direct I/O.
    #[allow(clippy::unnecessary_wraps, reason = "the signature of the other one")]
    pub(crate) fn end_direct(_: &File) -> io::Result<()> {
        Ok(())
    }

    /// Does nothing, so a later read may come from the page cache.
    #[cfg_attr(test, allow(dead_code, unreachable_pub, reason = "tests on Linux use only a part of this module"))]
    pub fn forget_cached(_: &File, _: u64, _: u64) {}

    /// Fails, so the caller has to write zeros.
    #[cfg_attr(test, allow(dead_code, reason = "tests on Linux use only a part of this module"))]
    pub(crate) fn allocate(_: &File, _: u64) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Fails, so the blocks stay in use until the file is removed.
    #[cfg_attr(test, allow(dead_code, reason = "tests on Linux use only a part of this module"))]
    pub(crate) fn punch_hole(_: &Path, _: u64) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Does nothing: elsewhere `setpriority` would lower the whole process, the writer of the Raft log included.
    #[cfg_attr(test, allow(unreachable_pub, reason = "tests on Linux use only a part of this module"))]
    pub(crate) fn lower_priority() {}
}

#[cfg(test)]
mod tests {
    use super::*;

    fn priority() -> i32 {
        rustix::process::getpriority_process(None).unwrap()
    }

    /// Returns three priorities: of a new thread that calls `lower`, of a thread that the new one then starts, and of the test's own
    /// thread.
    fn priorities_after(lower: fn()) -> [i32; 3] {
        let lowered = std::thread::spawn(move || {
            lower();
            (priority(), std::thread::spawn(priority).join().unwrap())
        });
        let (own, started) = lowered.join().unwrap();
        [own, started, priority()]
    }

    #[cfg(all(target_os = "linux", not(holdfast_portable)))]
    #[test]
    fn a_thread_that_gives_way_takes_those_it_starts_with_it_and_no_other() {
        let (before, low) = (priority(), crate::limits::BACKGROUND_NICE);
        assert_eq!(priorities_after(lower_priority), [low, low, before]);
    }

    #[test]
    fn on_other_systems_no_thread_gives_way() {
        let before = priority();
        assert_eq!(priorities_after(portable::lower_priority), [before; 3]);
    }
}
