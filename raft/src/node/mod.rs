//! The [`RaftNode`](crate::RaftNode) handle: the order of its start, the weak handle for its tasks, its view of the leader, and what it tells
//! operators.

mod diagnosis;
pub(crate) mod handle;
mod start;
pub(crate) mod tenure;
pub(crate) mod watcher;
pub(crate) mod weak_node;
