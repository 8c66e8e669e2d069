//! Snapshots of the replicated state, as plain files.
//!
//! | file | holds |
//! |---|---|
//! | `info` | the first bytes of a snapshot file, and the description of a complete one |
//! | `files` | the snapshots of a directory, and which are kept |
//! | `writer`, `reader` | writing and reading one snapshot |
//! | `refusal` | remembering that a snapshot has failed its check |
//! | `direct` | reading and writing with direct I/O |
//!
//! A snapshot consists of chunks, each with a checksum, and a checksum of the whole file. It is written under another name, synced and
//! renamed; then its directory is synced. Nodes that have applied the same log write the same bytes. A damaged snapshot is set aside, and
//! the node loads the previous one and replays the log from there. `raft/src/upkeep/trim.rs` decides when a snapshot is made.
//!
//! With millions of orders a snapshot has hundreds of megabytes, and it is always written whole. That takes seconds, during which orders
//! are slower if several nodes share a disk and cores.

pub(crate) mod direct;
pub(crate) mod files;
pub(crate) mod info;
pub(crate) mod reader;
mod refusal;
pub(crate) mod writer;
