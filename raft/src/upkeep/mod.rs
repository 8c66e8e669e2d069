//! The tasks that look after a running node's files: missing history, erased texts, the log's size, deleted files and the notes of holds.

pub(crate) mod backfill;
pub(crate) mod clean;
pub(crate) mod files;
pub(crate) mod hold_notes;
pub(crate) mod trim;
