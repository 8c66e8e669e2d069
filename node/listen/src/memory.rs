//! One bound on the memory of all requests of both listeners.
//!
//! * Bytes count when they arrive, and until their request is answered. If the declared length counted, a few silent clients could reserve
//!   everything.
//! * A request that finds no room is refused and frees its bytes. If it waited, half-read bodies would wait for each other.
//! * A request of up to [`SMALL_REQUEST_BYTES`] is not counted: the number of connections bounds those. So large bodies cannot keep orders
//!   or operators out, and an order does not touch the counter that all threads share.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};

use thiserror::Error;

use crate::limits::SMALL_REQUEST_BYTES;

/// A request found no room in the [`RequestMemory`].
#[derive(Debug, Error)]
#[error("This node has no memory left for large requests. Repeat the request with the same key, here or at another node.")]
pub struct MemoryFull;

/// The memory that requests may take together. Clones share it.
#[derive(Clone, Debug)]
pub struct RequestMemory(Arc<Account>);

#[derive(Debug)]
struct Account {
    max_bytes: usize,
    used_bytes: AtomicUsize,
    refusals: AtomicU64,
}

impl RequestMemory {
    /// Room for `max_bytes`.
    pub fn new(max_bytes: usize) -> Self {
        Self(Arc::new(Account { max_bytes, used_bytes: AtomicUsize::new(0), refusals: AtomicU64::new(0) }))
    }

    /// Bytes that requests hold now.
    pub fn used_bytes(&self) -> usize {
        self.0.used_bytes.load(Relaxed)
    }

    /// Requests that found no room so far.
    pub fn refusals(&self) -> u64 {
        self.0.refusals.load(Relaxed)
    }

    /// An empty claim.
    pub(crate) fn claim(&self) -> Claim {
        Claim { account: Arc::clone(&self.0), bytes: AtomicUsize::new(0) }
    }
}

/// The memory counted for one request, until this is dropped. Only the code that reads the request may resize it.
pub(crate) struct Claim {
    account: Arc<Account>,
    bytes: AtomicUsize,
}

impl Claim {
    /// Notes that the request now has `bytes`. Only growing can fail, and then changes nothing.
    #[inline]
    pub(crate) fn resize(&self, bytes: usize) -> Result<(), MemoryFull> {
        let held = self.bytes.load(Relaxed);
        if counted(bytes) <= held {
            self.shrink(bytes);
            return Ok(());
        }
        let Account { max_bytes, used_bytes, refusals } = &*self.account;
        if used_bytes.try_update(Relaxed, Relaxed, |used| used.checked_add(bytes - held).filter(|sum| sum <= max_bytes)).is_err() {
            refusals.fetch_add(1, Relaxed);
            return Err(MemoryFull);
        }
        self.bytes.store(bytes, Relaxed);
        Ok(())
    }

    /// Frees all but `bytes`.
    #[inline]
    pub(crate) fn shrink(&self, bytes: usize) {
        let (held, kept) = (self.bytes.load(Relaxed), counted(bytes));
        if kept < held {
            self.account.used_bytes.fetch_sub(held - kept, Relaxed);
            self.bytes.store(kept, Relaxed);
        }
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        self.shrink(0);
    }
}

fn counted(bytes: usize) -> usize {
    if bytes > SMALL_REQUEST_BYTES { bytes } else { 0 }
}
