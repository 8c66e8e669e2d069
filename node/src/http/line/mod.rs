//! The calls for lines.
//!
//! A node holds a few thousand connections, and a line may have millions of places. So waiting buyers read the board, which is the same for
//! all and which caches may serve. Only joining and fetching an offer need a node.

pub(super) mod board;
pub(super) mod calls;
pub(super) mod join;
pub(super) mod operate;
pub(super) mod place;
pub(super) mod problems;
