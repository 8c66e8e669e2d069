//! The Raft log: write-ahead files with group commit.
//!
//! | file | holds |
//! |---|---|
//! | `store`, `record` | the interface; the types that callers pass and get |
//! | `core`, `tail` | what handles and threads share; recent entries in memory |
//! | `worker`, `writer`, `appender` | the thread that gathers groups; the write and sync of one group |
//! | `group`, `segment`, `image`, `supply` | bytes of a group; a file of groups; the index of what the files hold; making new files |
//! | `recovery`, `seen` | opening: a torn end or damage; the last group that was synced |
//! | `remains` | the readable entries of a damaged log, for a backup |
//!
//! The log has its own file format instead of using a database, because a database commits in several writes, wakes its own threads for
//! each, and copies records again when others are purged. Here a *group* of records takes one write and one sync. It goes into a *segment*,
//! a file that was created at its full size beforehand.
//!
//! Besides entries, there are records for a truncation (removing the newest entries), a purge (removing the oldest), the vote, and the
//! *committed mark*, which is the caller's note of the last committed entry. A new segment begins with copies of the vote, the committed
//! mark and the last purge, so old segments can be removed, or reused, as whole files.
//!
//! The price of a custom format is that recovery is our own code. `damage_tests` tries it on every state that a crash can leave.

pub(crate) mod appender;
pub(crate) mod core;
#[cfg(test)]
pub(crate) mod damage_tests;
pub(crate) mod group;
pub(crate) mod image;
pub(crate) mod record;
pub(crate) mod recovery;
pub(crate) mod remains;
pub(crate) mod seen;
pub(crate) mod segment;
pub(crate) mod store;
pub(crate) mod supply;
pub(crate) mod tail;
pub(crate) mod worker;
pub(crate) mod writer;
