//! Runs work that may block on the disk, away from the worker threads.

use std::io;

use tokio::sync::Semaphore;

use crate::limits::{BODY_THREADS, REQUEST_THREADS};

/// Runs `work` on a blocking thread. Fails only if it panics. If the future is dropped, the work continues.
#[cfg(not(feature = "simulation"))]
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)
}

/// Runs `work` at once: a simulation has one thread, and its disks never block.
#[cfg(feature = "simulation")]
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    tokio::task::yield_now().await;
    Ok(work())
}

/// Like [`blocking`], for work that a client has asked for. A burst of it queues for a bounded number of threads, and consensus does not
/// wait behind it.
pub async fn blocking_for_request<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    static THREADS: Semaphore = Semaphore::const_new(REQUEST_THREADS);
    bounded(&THREADS, work).await
}

/// Like [`blocking_for_request`], for parsing or verifying a large body. It has its own queue, so orders do not wait behind a slow disk.
pub async fn blocking_for_body<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    static THREADS: Semaphore = Semaphore::const_new(BODY_THREADS);
    bounded(&THREADS, work).await
}

async fn bounded<T: Send + 'static>(threads: &'static Semaphore, work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    // Simulated nodes share one process, and must not influence each other.
    let permit = if cfg!(feature = "simulation") { None } else { Some(threads.acquire().await) };
    blocking(move || {
        let _permit = permit;
        work()
    })
    .await
}

#[cfg(all(test, not(feature = "simulation")))]
mod tests {
    use std::sync::Arc;

    use futures_util::FutureExt;
    use tokio::sync::RwLock;
    use tokio::task::unconstrained;

    use super::*;

    #[tokio::test]
    async fn requests_that_give_up_on_a_hanging_disk_leave_a_bounded_number_of_threads() {
        let disk = Arc::new(RwLock::new(()));
        let hanging = disk.write().await;
        for _ in 0..1_000 {
            let disk = Arc::clone(&disk);
            assert!(unconstrained(blocking_for_request(move || drop(disk.blocking_read()))).now_or_never().is_none());
        }
        assert_eq!(Arc::strong_count(&disk), 1 + REQUEST_THREADS);
        blocking(|| ()).await.unwrap();
        blocking_for_body(|| ()).await.unwrap();
        drop(hanging);
        blocking_for_request(|| ()).await.unwrap();
    }
}
