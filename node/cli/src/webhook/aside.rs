//! The file of events that the receiver keeps refusing: one line of JSON each.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use holdfast_api::FeedEvent;

use super::receiver::payload;
use crate::whole_file::{folder_of, sync_folder};

/// The dead-letter file. It is reopened for each event, so an operator may move it away at any time.
pub(super) struct Aside(PathBuf);

impl Aside {
    /// Creates the file if it is missing, so that a wrong path fails when the sender starts, and not at the first refused event.
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let aside = Self(path.to_owned());
        aside.file().map(|_| aside)
    }

    /// Appends the event, syncs the file, and then syncs its folder. Only afterwards may the cursor move past the event.
    pub(super) fn add(&self, event: &FeedEvent, cause: &str) -> io::Result<()> {
        let line = serde_json::json!({ "id": event.id().to_string(), "cause": cause, "body": payload(event) });
        self.append(&line.to_string()).map_err(|error| io::Error::other(format!("cannot write {}: {error}", self.0.display())))
    }

    fn append(&self, line: &str) -> io::Result<()> {
        let (mut file, mut last) = (self.file()?, *b"\n");
        // Start a new line if a full disk has truncated the last one.
        if let Some(end) = file.metadata()?.len().checked_sub(1) {
            file.read_exact_at(&mut last, end)?;
        }
        file.write_all(format!("{}{line}\n", if last == *b"\n" { "" } else { "\n" }).as_bytes())?;
        file.sync_all()?;
        sync_folder(folder_of(&self.0))
    }

    /// Opens or creates the file. A new file is readable only by its owner, because events contain buyers' names.
    fn file(&self) -> io::Result<File> {
        File::options().read(true).append(true).create(true).mode(0o600).open(&self.0)
    }
}
