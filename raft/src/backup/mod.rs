//! Backups: the state at one log index, and the history of orders up to it, in one file. A continuous backup is a folder of such
//! files, its bases, and of log files with the committed entries since.
//!
//! Promises:
//!
//! * A backup is made from a copy of the state in memory. It writes nothing on its node, so it also works when the disk is nearly full.
//! * A file that is cut, changed or followed by other bytes is refused.
//! * A backup has no text of an order that was erased up to the backup's index, whether or not the node was scrubbed.
//! * A log file has only applied entries, exactly as they were logged. So it still has the texts of orders that are erased later.
//! * A folder is restored up to the first entry that it lacks, and the gap is reported. Files of two clusters are refused.
//! * A restore founds a new cluster. It has another id and other disks, so no node of the old cluster is ever let in.
//!
//! | file | holds |
//! |---|---|
//! | `file`, `manifest` | the format |
//! | `write`, `read` | making a backup, of a running or a stopped node; checking one |
//! | `log_file`, `source` | making and checking a log file; the entries that a node keeps for one |
//! | `folder`, `recover` | the files of a continuous backup; the state that they give |
//! | `periods` | the times that a folder can restore |
//! | `fill` | the pages that a running node lacks |
//! | `restore`, `leap` | writing the data directories of the new cluster; its first log index |

mod file;
mod fill;
mod folder;
#[cfg(test)]
mod folder_tests;
#[cfg(any(test, feature = "fuzzing"))]
pub(crate) mod fuzz;
mod leap;
mod log_file;
mod manifest;
mod periods;
mod read;
mod recover;
mod restore;
mod source;
#[cfg(test)]
mod tests;
mod write;

pub use file::BackupError;
pub use fill::HistoryFill;
pub use folder::{FileEnd, Folder, Span};
pub use log_file::{LogChunks, LogHead};
pub use manifest::{LogEnd, Manifest};
pub use periods::{Link, Period};
pub use read::Backup;
pub use recover::{Recovered, Shortfall, Until, act_of};
pub use restore::{Founder, NewCluster, Restored};
pub use source::LogSource;
pub use write::BackupChunks;
