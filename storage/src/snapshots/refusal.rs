//! The empty files by which a node remembers that its state has failed the check of a snapshot.

use std::io;
use std::os::unix::fs::OpenOptionsExt;

use super::files::Snapshots;
use crate::disk::durable_file::sync_dir;
use crate::disk::files::{self, OpenOptions};

impl Snapshots {
    /// The file that exists while the last snapshot that this node has tried was refused.
    pub const REFUSED: &str = "refused";
    /// Its name after a later snapshot has passed. It stays until an operator deletes it.
    pub const REFUSED_EARLIER: &str = "refused-earlier";

    /// Notes that a snapshot was refused. Returns false if the one before it was refused too. Blocks on the disk.
    pub fn note_refused(&self) -> io::Result<bool> {
        let path = self.dir().join(Self::REFUSED);
        let is_first = !files::exists(&path);
        OpenOptions::new().create(true).write(true).truncate(true).mode(0o600).open(&path)?;
        sync_dir(self.dir()).map(|()| is_first)
    }

    /// Notes that a snapshot has passed its check. Blocks on the disk.
    pub fn note_passed(&self) -> io::Result<()> {
        let path = self.dir().join(Self::REFUSED);
        if files::exists(&path) { files::rename(&path, self.dir().join(Self::REFUSED_EARLIER)) } else { Ok(()) }
    }
}
