//! openraft's log, snapshots and state machine on our storage: opening a data directory, applying entries, and how much log is kept.

pub(crate) mod cleanliness;
pub(crate) mod log;
pub(crate) mod machine;
pub(crate) mod replica;
pub(crate) mod restores;
pub(crate) mod retention;
pub(crate) mod snapshot;
pub(crate) mod stores;
#[cfg(test)]
mod suite;
