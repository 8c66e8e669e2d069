//! A disk that remembers what was synced, so that a test can cut its power at any moment.
//!
//! It models the worst that a power cut may do to the data of files: each file has exactly the content of its last sync. It does not model
//! the loss of creations, renames and removals. `power_cut.rs` covers those, on a real file system.

use std::collections::HashMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;
use std::sync::{Arc, Mutex};

use holdfast_storage::Syncer;

/// Content of each file, by inode, at its last sync.
#[derive(Clone, Default)]
pub struct SyncedDisk(Arc<Mutex<HashMap<u64, Vec<u8>>>>);

impl Syncer for SyncedDisk {
    fn sync(&self, file: &File) -> io::Result<()> {
        let about = file.metadata()?;
        let mut content = vec![0; about.len() as usize];
        file.read_exact_at(&mut content, 0)?;
        self.0.lock().unwrap().insert(about.ino(), content);
        Ok(())
    }
}

impl SyncedDisk {
    /// Treats all files below `dir` as synced. Call it after a store was opened, which syncs what it finds.
    pub fn trust(&self, dir: &Path) {
        for entry in std::fs::read_dir(dir).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                self.trust(&path);
            } else {
                self.sync(&File::open(&path).unwrap()).unwrap();
            }
        }
    }

    /// Creates at `to` what a power cut now would leave of the directory `from`. A file that was never synced through this disk is copied
    /// as it is: the stores sync such small files themselves, before they rename them into place. The exception is the Raft log's file
    /// `seen`, which is never synced and so is left out.
    pub fn cut(&self, from: &Path, to: &Path) {
        std::fs::create_dir(to).unwrap();
        for entry in std::fs::read_dir(from).unwrap() {
            let entry = entry.unwrap();
            let (path, target) = (entry.path(), to.join(entry.file_name()));
            // Skip a file that was removed or renamed since the listing. It was an empty Raft log file that was being prepared.
            let Ok(about) = entry.metadata() else { continue };
            if about.is_dir() {
                self.cut(&path, &target);
            } else if let Some(content) = self.0.lock().unwrap().get(&about.ino()) {
                std::fs::write(&target, content).unwrap();
            } else if entry.file_name() != "seen" && path.exists() {
                std::fs::copy(&path, &target).unwrap();
            }
        }
    }
}
