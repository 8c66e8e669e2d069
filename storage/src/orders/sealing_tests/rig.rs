//! An order log without threads, and a disk that keeps what a power cut would leave at each sync.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use holdfast_inventory::{DiskId, Event, LogIndex};
use tempfile::TempDir;

use crate::disk::lock::DirLock;
use crate::limits::{PACKING, Packing};
use crate::orders::format::form::{Form, Owner};
use crate::orders::packing_tests::story::{ENTRIES, Story};
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::{pack_slice, write_all};
use crate::{Disk, OrderLog, Syncer};

/// Tiny size limits, so that a short history makes many packs and volumes. No database reaches `volume_bytes`, so the tests decide when a
/// database is closed and a new one begins.
const TINY: Packing = Packing {
    pack_bytes: 400,
    set_keys: 30,
    slice_keys: 20,
    volume_bytes: 1 << 30,
    volume_keys: 50,
    merged_bytes: 2_500,
    record_bytes: 500,
    checkpoint_bytes: 1_500,
    patrol_bytes: 2_000,
    ..PACKING
};
pub(super) const OWNER: Owner = Owner { cluster: Some(5), disk: DiskId(1) };
/// The entries that a snapshot skips.
const GAP: std::ops::RangeInclusive<u64> = 13..=21;

pub(super) struct Rig {
    pub(super) core: Arc<OrderCore>,
    pub(super) root: TempDir,
}

/// Simulates a power cut before each sync, by saving a copy of the order log. In the copy, a volume or a journal has only what was synced,
/// and a database with a journal has lost all its items.
#[derive(Default)]
pub(super) struct Cuts {
    orders: OnceLock<PathBuf>,
    /// The synced content of each file, by inode.
    synced: Mutex<BTreeMap<u64, Vec<u8>>>,
    left: Mutex<Vec<TempDir>>,
}

impl Cuts {
    pub(super) fn take(&self) -> Vec<TempDir> {
        std::mem::take(&mut self.left.lock().unwrap())
    }

    /// What a power cut now would leave.
    pub(super) fn cut(&self) -> TempDir {
        let (orders, root, synced) = (self.orders.get().unwrap(), tempfile::tempdir().unwrap(), self.synced.lock().unwrap());
        for (from, to) in copy(orders, &root.path().join("orders")) {
            if from.extension().is_some_and(|kind| kind == "volume" || kind == "journal") {
                fs::write(to, synced.get(&from.metadata().unwrap().ino()).cloned().unwrap_or_default()).unwrap();
            } else if from.ends_with("db") && from.parent().unwrap().with_extension("journal").exists() {
                fs::write(to, []).unwrap();
            }
        }
        root
    }
}

impl Syncer for Cuts {
    fn sync(&self, file: &File) -> io::Result<()> {
        self.left.lock().unwrap().push(self.cut());
        let mut content = vec![0; file.metadata()?.len().try_into().unwrap()];
        file.read_exact_at(&mut content, 0)?;
        self.synced.lock().unwrap().insert(file.metadata()?.ino(), content);
        Ok(())
    }
}

fn files_in(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    entries.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

/// Copies a directory tree. Returns the path of each file with the path of its copy.
pub(super) fn copy(from: &Path, to: &Path) -> Vec<(PathBuf, PathBuf)> {
    let one = |file: PathBuf| {
        let target = to.join(file.strip_prefix(from).unwrap());
        fs::create_dir_all(target.parent().unwrap()).and_then(|()| fs::copy(&file, &target)).unwrap();
        (file, target)
    };
    files_in(from).into_iter().map(one).collect()
}

impl Rig {
    /// An empty log that writes neither packs nor volumes, as below level 11.
    pub(super) fn new() -> Self {
        Self::open(tempfile::tempdir().unwrap(), &Disk::default())
    }

    pub(super) fn on(cuts: &Arc<Cuts>) -> Self {
        let root = tempfile::tempdir().unwrap();
        cuts.orders.set(root.path().join("orders")).unwrap();
        Self::open(root, &Disk { syncer: cuts.clone(), ..Disk::default() })
    }

    /// An empty log at level 16.
    pub(super) fn writing_once(cuts: &Arc<Cuts>) -> Self {
        let (root, form) = (tempfile::tempdir().unwrap(), Form::of(TINY));
        cuts.orders.set(root.path().join("orders")).unwrap();
        form.allow_writing_once();
        Self::open_with(root, &Disk { syncer: cuts.clone(), ..Disk::default() }, form).with_journals(OWNER)
    }

    /// Opens the log in `root`, and allows packs and volumes, as at level 12.
    pub(super) fn in_dir(root: TempDir) -> Self {
        let rig = Self::open(root, &Disk::default());
        rig.raise();
        rig
    }

    /// Opens the log in `root` at level 13.
    pub(super) fn journaled(root: TempDir, owner: Owner) -> Self {
        let form = Form::of(TINY);
        form.allow_packs();
        form.allow_volumes();
        form.allow_journals(owner);
        Self::open_with(root, &Disk::default(), form)
    }

    /// Raises the level to 13, and takes the sealer's steps that follow.
    pub(super) fn with_journals(self, owner: Owner) -> Self {
        self.raise();
        self.core.form.allow_journals(owner);
        self.seal_all();
        self
    }

    fn open(root: TempDir, disk: &Disk) -> Self {
        Self::open_with(root, disk, Form::of(TINY))
    }

    fn open_with(root: TempDir, disk: &Disk, form: Form) -> Self {
        let lock = Arc::new(DirLock::take(root.path()).unwrap());
        Self { core: Arc::new(OrderCore::open(&root.path().join("orders"), disk, form, lock).unwrap()), root }
    }

    /// A log with all entries of the generated history `story`, stored without packs or volumes. The tests compare other logs with it.
    pub(super) fn plain(story: &Story) -> Self {
        let rig = Self::new();
        (1..=ENTRIES).for_each(|index| story.append(&rig.log(), index));
        rig.round();
        rig
    }

    pub(super) fn closed(self) -> TempDir {
        self.root
    }

    /// Ends the log with a clean stop. `closed` ends it like a kill.
    pub(super) fn stopped(self) -> TempDir {
        self.sync();
        self.core.stop_cleanly();
        self.closed()
    }

    pub(super) fn sync(&self) {
        let appended = self.log().appended_index();
        self.core.memtable().sync_wanted = appended;
        self.round();
    }

    pub(super) fn restarted(self) -> Self {
        Self::in_dir(self.closed())
    }

    pub(super) fn raise(&self) {
        self.core.form.allow_packs();
        self.core.form.allow_volumes();
    }

    pub(super) fn log(&self) -> OrderLog {
        OrderLog::of(&self.core)
    }

    pub(super) fn round(&self) {
        write_all(&self.core).unwrap();
        pack_slice(&self.core).unwrap();
    }

    pub(super) fn rotate(&self) {
        assert!(self.core.sealer().rotate(&self.core).unwrap());
    }

    pub(super) fn seal(&self) -> bool {
        self.core.seal().unwrap()
    }

    pub(super) fn seal_all(&self) {
        while self.seal() {}
    }

    /// Takes the steps that a node takes by itself in a minute, among them the passes that read lost ranges again.
    pub(super) fn run_a_minute(&self) {
        for _ in 0..60 {
            self.core.patrol();
            self.seal_all();
        }
    }

    /// Fetches one small block of the first missing range. Returns false if there is none.
    pub(super) fn fetch(&self, peer: &Rig) -> bool {
        let Some(gap) = self.log().missing().first().copied() else { return false };
        self.log().install(&peer.log().pages(gap.from, gap.through, 700).unwrap().unwrap()).unwrap();
        true
    }

    /// Writes and seals the entries of the generated history `story` that the log lacks. The entries in `GAP` are skipped at first, and are
    /// fetched from `peer` while the last entries are appended.
    pub(super) fn tell(&self, story: &Story, peer: &Rig) {
        for step in (1..=ENTRIES).filter(|index| !GAP.contains(index)) {
            if step > 5 {
                self.raise();
            }
            story.append(&self.log(), step);
            if step > 26 {
                self.fetch(peer);
            }
            if step % 2 == 0 {
                self.round();
            }
            if [11, 24, 29, 33].contains(&step) {
                self.rotate();
            }
            self.seal();
        }
        while self.fetch(peer) {}
        self.round();
        self.seal_all();
    }

    /// Asserts that every entry that the log claims to have is there.
    pub(super) fn assert_whole(&self, story: &Story) {
        for index in 1..=self.log().appended_index().unwrap_or_default().0 {
            let events = self.log().events_of(LogIndex(index)).unwrap();
            // Dropping history also removes the texts of the dropped orders from later events. So after a drop, only the number of events
            // must match.
            let is_masked = |events: &[Event]| self.log().begin() > LogIndex(0) && events.len() == story.events(index).len();
            assert!(events.is_none_or(|events| events == story.events(index) || is_masked(&events)), "entry {index} is lost");
        }
        self.log().check().unwrap();
    }

    /// The paths of the files and directories directly in `orders/`.
    pub(super) fn names(&self) -> Vec<PathBuf> {
        fs::read_dir(&self.core.dir).unwrap().map(|entry| entry.unwrap().path()).collect()
    }

    pub(super) fn files_with(&self, text: &[u8]) -> Vec<PathBuf> {
        let has = |file: &PathBuf| fs::read(file).unwrap().windows(text.len()).any(|bytes| bytes == text);
        files_in(self.root.path()).into_iter().filter(has).collect()
    }
}
