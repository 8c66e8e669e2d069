//! Backups: the state at one log index, and the history of orders up to it, in one file.
//!
//! Promises:
//!
//! * A backup is made from a copy of the state in memory. It writes nothing on its node, so it also works when the disk is nearly full.
//! * A file that is cut, changed or followed by other bytes is refused.
//! * It has no text of an order that was erased up to its index, whether or not the node was scrubbed.
//! * A restore founds a new cluster. It has another id and other disks, so no node of the old cluster is ever let in.
//!
//! | file | holds |
//! |---|---|
//! | `file`, `manifest` | the format |
//! | `write`, `read` | making a backup, of a running or a stopped node; checking one |
//! | `restore` | writing the data directories of the new cluster |

mod file;
#[cfg(any(test, feature = "fuzzing"))]
pub(crate) mod fuzz;
mod manifest;
mod read;
mod restore;
#[cfg(test)]
mod tests;
mod write;

pub use file::BackupError;
pub use manifest::{LogEnd, Manifest};
pub use read::Backup;
pub use restore::{Founder, NewCluster, Restored};
pub use write::BackupChunks;
