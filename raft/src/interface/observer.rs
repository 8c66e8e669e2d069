//! The traits that the user of this crate implements.

use bytes::Bytes;
use futures_util::future::BoxFuture;
use holdfast_inventory::{Applied, NodeId, Stamp};

/// Receives the applied entries. The apply task makes the calls, so implementations must return at once and never block.
pub trait Observer: Send + Sync + 'static {
    /// These entries were applied, in log order and without gaps. The state is not locked, and may already be ahead of the last of them.
    fn applied(&self, batch: Vec<Applied>);

    /// A snapshot replaced the state. [`applied`](Self::applied) is never called for the entries in it.
    fn installed(&self);

    /// The memory that this node can still take, if that is known.
    fn free_memory_bytes(&self) -> Option<u64> {
        None
    }
}

/// For an observer that owns the node.
impl<T: Observer> Observer for std::sync::Weak<T> {
    fn applied(&self, batch: Vec<Applied>) {
        if let Some(observer) = self.upgrade() {
            observer.applied(batch);
        }
    }

    fn installed(&self) {
        if let Some(observer) = self.upgrade() {
            observer.installed();
        }
    }

    fn free_memory_bytes(&self) -> Option<u64> {
        self.upgrade()?.free_memory_bytes()
    }
}

/// Handles the [calls](crate::RaftNode::call) of other nodes.
pub trait Service: Send + Sync + 'static {
    /// Handles one call from the authenticated node `from`. The future is dropped when the caller disconnects.
    fn handle(&self, from: NodeId, body: Bytes) -> BoxFuture<'static, Bytes>;

    /// Why a joining node must not replace this member now, as sentences.
    fn why_needed(&self, _member: NodeId) -> BoxFuture<'static, Option<String>> {
        Box::pin(std::future::ready(None))
    }
}

/// The leader's cluster clock.
pub trait StampSource: Send + Sync + 'static {
    /// The stamp for an entry that is proposed now. None while the leader does not know the time: it then proposes nothing.
    fn stamp(&self) -> Option<Stamp>;
}
