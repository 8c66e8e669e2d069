//! Who runs clusters on this machine: three servers and a load driver fill a small one.

use std::fs::File;
use std::io;
use std::sync::{Arc, LazyLock, Weak};

use anyhow::{Context, Result};
use tokio::sync::{Mutex, Semaphore, SemaphorePermit};

use crate::limits::CLUSTERS_A_CORE;

/// The right to run a cluster on this machine; held for a whole test.
///
/// A file lock and not a mutex: it also keeps test binaries apart that run side by side.
#[derive(Debug)]
pub struct Turn {
    _lock: File,
    _place: Option<SemaphorePermit<'static>>,
}

impl Turn {
    /// Waits until no other test runs a cluster, and keeps others from it. For a test that measures time or needs all cores. Cancel safe.
    pub async fn take() -> Result<Turn> {
        Turn::wait(File::lock, None).await
    }

    /// The same for tests that measure time and mostly sleep: those of one process share it. Cancel safe.
    pub async fn quiet() -> Result<Arc<Turn>> {
        static QUIET: Mutex<Weak<Turn>> = Mutex::const_new(Weak::new());
        let mut quiet = QUIET.lock().await;
        let turn = if let Some(turn) = quiet.upgrade() { turn } else { Arc::new(Turn::take().await?) };
        *quiet = Arc::downgrade(&turn);
        Ok(turn)
    }

    /// Waits until no test has the machine for itself, and there is room for one more cluster. A test takes one at a time. Cancel safe.
    pub async fn share() -> Result<Turn> {
        static PLACES: LazyLock<Semaphore> =
            LazyLock::new(|| Semaphore::new(CLUSTERS_A_CORE * std::thread::available_parallelism().map_or(1, usize::from)));
        Turn::wait(File::lock_shared, Some(PLACES.acquire().await?)).await
    }

    async fn wait(lock: fn(&File) -> io::Result<()>, place: Option<SemaphorePermit<'static>>) -> Result<Turn> {
        // Unlike a file lock, it keeps the order of those who wait.
        static ORDER: Mutex<()> = Mutex::const_new(());
        let _first = ORDER.lock().await;
        let locked = tokio::task::spawn_blocking(move || -> Result<File> {
            // First come, first served: those who share would otherwise keep out who wants the machine alone.
            let _queue = locked("queue", File::lock)?;
            locked("lock", lock)
        });
        Ok(Turn { _lock: locked.await??, _place: place })
    }
}

fn locked(kind: &str, lock: fn(&File) -> io::Result<()>) -> Result<File> {
    // By user: nobody can lock another user's file in a shared temporary directory.
    let user = rustix::process::geteuid().as_raw();
    let path = std::env::temp_dir().join(format!("holdfast-tests{user}.{kind}"));
    let file = File::options().create(true).append(true).open(&path).with_context(|| format!("cannot open {}", path.display()))?;
    lock(&file).with_context(|| format!("cannot lock {}", path.display()))?;
    Ok(file)
}
