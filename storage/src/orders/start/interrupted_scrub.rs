//! Mends a directory in which `holdfast scrub` of a release up to 0.8.0 was interrupted.
//!
//! Below level 12 that command wrote and synced a copy of the order log, renamed the original, renamed the copy, and removed the original.
//! The first rename was its commit point.

use std::io;
use std::path::Path;

use crate::disk::durable_file::sync_dir;
use crate::disk::files;

const ORDERS: &str = "orders";
const COPY: &str = "orders.scrubbed";
const ORIGINAL: &str = "orders.unscrubbed";

/// Completes an interrupted scrub if it had renamed the original, and rolls it back otherwise. Changes nothing if no scrub was
/// interrupted.
pub(crate) fn finish(data: &Path) -> io::Result<()> {
    let [orders, copy, original] = [ORDERS, COPY, ORIGINAL].map(|name| data.join(name));
    if !files::exists(&copy) && !files::exists(&original) {
        return Ok(());
    }
    // A process that was killed may not have synced its last rename.
    sync_dir(data)?;
    if files::exists(&original) && files::exists(&copy) {
        // A scrub never leaves all three directories. Refuse to guess, because removing two of them might remove all history.
        if files::exists(&orders) {
            return Err(io::Error::other(format!(
                "a scrub was interrupted, and {ORDERS} was made afterwards: move that out of the directory"
            )));
        }
        files::rename(&copy, &orders)?;
        sync_dir(data)?;
    }
    [copy, original].iter().filter(|rest| files::exists(rest) && files::exists(&orders)).try_for_each(|rest| remove(rest))
}

/// Removes a file or a directory, durably.
fn remove(path: &Path) -> io::Result<()> {
    if files::is_file(path) { files::remove_file(path) } else { files::remove_dir_all(path) }?;
    path.parent().map_or(Ok(()), sync_dir)
}
