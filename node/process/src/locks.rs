//! Locks of shared state. A panic in the middle of a change ends the process.

use std::sync::{Mutex, MutexGuard, RwLock, RwLockReadGuard};

/// Locks a mutex. A poisoned lock means that a task panicked in the middle of a change, so the process exits.
pub fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(|_| broken())
}

/// Locks for reading, like [`locked`].
pub fn read<T>(lock: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    lock.read().unwrap_or_else(|_| broken())
}

/// Exits immediately, because the state in memory may be inconsistent.
fn broken() -> ! {
    tracing::error!("a task panicked while it changed shared state: the node exits because that state may be inconsistent");
    crate::log::flush();
    crate::stay_down::instead_of(crate::exit::Exit::Disk);
    std::process::exit(crate::exit::Exit::Disk as i32)
}
