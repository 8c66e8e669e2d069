//! A weak handle to the node, for the node's own background tasks.

use std::sync::{Arc, Weak};

use crate::node::handle::{Handle, RaftNode};

/// A handle that does not keep the node running.
pub(crate) struct WeakNode(Weak<Handle>);

impl WeakNode {
    pub(crate) fn upgrade(&self) -> Option<RaftNode> {
        self.0.upgrade().map(RaftNode)
    }
}

impl RaftNode {
    pub(crate) fn downgrade(&self) -> WeakNode {
        WeakNode(Arc::downgrade(&self.0))
    }
}
