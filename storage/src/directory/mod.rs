//! A node's data directory: its layout, its identity, and the peers it knows.
//!
//! | file | holds |
//! |---|---|
//! | `data_dir`, `copy` | opening a directory; a copy of one for inspection |
//! | `identity`, `own_starts`, `peers` | the disk's id and cluster; its starts; the latest disk and start of each peer |
//! | `members` | the members as this node last knew them |
//! | `cleaning` | how far log and snapshots are free of erased texts |
//! | `succession` | which cluster this one replaces, and which one has replaced it |
//! | `watch` | noticing deleted files, and writing them again |

pub(crate) mod cleaning;
pub(crate) mod copy;
pub(crate) mod data_dir;
pub(crate) mod identity;
pub(crate) mod members;
pub(crate) mod own_starts;
pub(crate) mod peers;
pub(crate) mod succession;
pub(crate) mod watch;
