//! `holdfast backup` and `holdfast restore`. Both write under a temporary name, so what has its final name is complete.
//!
//! | file | purpose |
//! |---|---|
//! | `take` | writes a backup of a running cluster or a stopped node |
//! | `restore`, `keys` | writes the data directories of a new cluster; decides about its access policy |
//! | `summary` | what both print about a backup |

mod keys;
pub(super) mod restore;
mod summary;
pub(super) mod take;

use std::io;
use std::path::Path;

/// Begins the name of a file or directory that is being written.
const UNFINISHED: &str = "holdfast-unfinished-";

/// The directory that `path` is in.
fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Makes the names in a directory durable.
fn sync_folder(folder: &Path) -> io::Result<()> {
    std::fs::File::open(folder)?.sync_all()
}
