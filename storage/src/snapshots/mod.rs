//! Snapshots of the replicated state, as plain files.
//!
//! | file | holds |
//! |---|---|
//! | `info` | the first bytes of a snapshot file, and the description of a complete one |
//! | `files` | the snapshots of a directory, and which are kept |
//! | `writer`, `reader` | writing and reading one snapshot |
//! | `direct` | reading and writing with direct I/O |
//!
//! A snapshot consists of chunks, each with a checksum, and a checksum of the whole file. It is written under another name, synced and
//! renamed; then its directory is synced. Equal logs give equal bytes. A damaged snapshot is set aside, and the one before it is used,
//! with the log since then. `raft/src/trim.rs` decides when one is made.
//!
//! With millions of orders a snapshot has hundreds of megabytes and is written whole. Orders are slower for these seconds where nodes
//! share a disk and cores.

pub(crate) mod direct;
pub(crate) mod files;
pub(crate) mod info;
pub(crate) mod reader;
pub(crate) mod writer;
