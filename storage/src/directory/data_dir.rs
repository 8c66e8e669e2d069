//! A node's data directory, accessible only to the node's user.
//!
//! It contains `lock identity starts peers members cleaning succession log.made log/ orders/ snapshots/`.

use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use holdfast_inventory::{Incarnation, Level, NodeId, codec};

use super::identity::{IdentityV1, IdentityV2};
use crate::disk::chance;
use crate::disk::durable_file::{DurableFile, VERSION, VERSION_WITH_LEVEL, sync_dir};
use crate::disk::files::{self, DirBuilder};
use crate::disk::lock::DirLock;
use crate::limits::{LOG_FIRST_SEGMENT_BYTES, LOG_SEGMENT_BYTES};
use crate::log::segment::SegmentBytes;
use crate::orders::format::form::{Form, Owner};
use crate::orders::start::interrupted_scrub;
use crate::planted::{self, Planted};
use crate::{Disk, DiskId, Identity, Loaded, LogStore, OpenError, OrderLog, OwnStarts, Peers, Roster, SnapshotReader, Snapshots, Syncer};

pub(super) const IDENTITY_KIND: u8 = 1;
const PEERS_KIND: u8 = 2;
/// Sizes of the Raft log's files. They are small in a simulation, so that even its short logs fill several files.
const SEGMENTS: SegmentBytes = if cfg!(feature = "simulation") {
    SegmentBytes { first: 16 << 10, most: 64 << 10 }
} else {
    SegmentBytes { first: LOG_FIRST_SEGMENT_BYTES, most: LOG_SEGMENT_BYTES }
};

pub(super) const PARTS: [&str; 3] = ["log", "orders", "snapshots"];

/// Whether to create a missing directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    /// Create the directory if it does not exist.
    Create,
    /// Fail if the directory does not exist.
    Existing,
}

/// An open data directory. It stays locked while this value or any store opened from it lives.
#[derive(Clone, Debug)]
pub struct DataDir {
    path: PathBuf,
    pub(super) lock: Arc<DirLock>,
    disk: Disk,
    /// Which storage formats the order log may write. Shared with the order log, so that a raised level takes effect there.
    form: Form,
    /// Whether this directory is a [copy](Self::copy) for inspection. The history in a copy is never sealed into volumes.
    pub(super) is_copy: bool,
}

impl DataDir {
    /// Opens and locks the directory. Refuses one with files that are not a node's. Completes or rolls back a scrub that was interrupted.
    pub fn open(path: &Path, mode: OpenMode) -> Result<Self, OpenError> {
        if !files::exists(path) {
            if mode == OpenMode::Existing {
                return Err(OpenError::Absent(path.to_owned()));
            }
            files::create_dir_durably(path, 0o700).map_err(OpenError::io(path))?;
        }
        refuse_foreign(path)?;
        files::set_permissions(path, std::fs::Permissions::from_mode(0o700)).map_err(OpenError::io(path))?;
        let lock = Arc::new(DirLock::take(path)?);
        let dir = Self { path: path.to_owned(), lock, disk: Disk::default(), form: Form::default(), is_copy: false };
        dir.refuse_parts_without_identity()?;
        dir.refuse_member_without_log()?;
        interrupted_scrub::finish(path).map_err(OpenError::io(path))?;
        Ok(dir)
    }

    /// Uses `disk` for the stores opened from now on. Tests pass a disk that fails or hangs.
    #[must_use]
    pub fn on_disk(self, disk: Disk) -> Self {
        Self { disk, ..self }
    }

    /// The path with which the directory was opened.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Records a new start of `node` on this directory: increments the incarnation, and syncs it before returning. An empty directory is
    /// given a disk id here, and belongs to `node` from then on.
    pub fn start(&self, node: NodeId) -> Result<Identity, OpenError> {
        let before = self.read_identity()?;
        if let Some(owner) = before.as_ref().map(|stored| stored.identity.node).filter(|owner| *owner != node) {
            return Err(OpenError::OtherNode { path: self.path.clone(), owner, asked: node });
        }
        let mut stored = before.unwrap_or_else(|| IdentityV2 {
            identity: IdentityV1 { disk: DiskId(chance::random()), node, incarnation: Incarnation(0), cluster: None },
            level: Level::L0_FIRST_RELEASE,
        });
        stored.identity.incarnation = Incarnation(stored.identity.incarnation.0 + 1);
        self.write_identity(&stored).map_err(OpenError::io(self.identity_file().path()))?;
        let start_nonce = chance::random();
        let starts = self.note_start(stored.identity.incarnation, start_nonce)?;
        for part in PARTS {
            make_dir(&self.path.join(part))?;
        }
        sync_dir(&self.path).map_err(OpenError::io(&self.path))?;
        self.path.canonicalize().map_or(Ok(()), |path| files::sync_name(&path)).map_err(OpenError::io(&self.path))?;
        Ok(stored.into_identity(start_nonce, starts))
    }

    /// The identity at the last start; none if the directory is empty. Changes nothing: for inspection of a stopped node.
    pub fn peek(&self) -> Result<Option<Identity>, OpenError> {
        Ok(self.read_identity()?.map(|identity| identity.into_identity(chance::random(), OwnStarts::default())))
    }

    /// The cluster that the directory at `path` belongs to. Takes no lock and writes nothing, so its node may be running.
    pub fn cluster_of(path: &Path) -> Result<Option<crate::ClusterId>, OpenError> {
        Ok(Self::identity_in(path)?.and_then(|stored| stored.identity.cluster).map(|roster| roster.cluster))
    }

    /// Records the cluster that this disk belongs to, synced before this returns. A directory never changes its cluster id.
    pub fn set_roster(&self, identity: &mut Identity, roster: Roster) -> Result<(), OpenError> {
        let path = self.identity_file().path().to_owned();
        if identity.cluster.as_ref().is_some_and(|now| now.cluster != roster.cluster) {
            return Err(OpenError::Damaged { path, reason: "it belongs to another cluster".into() });
        }
        let (disk, node, incarnation) = (identity.disk, identity.node, identity.incarnation);
        let written = IdentityV1 { disk, node, incarnation, cluster: Some(roster.clone()) };
        let stored = IdentityV2 { identity: written, level: identity.level };
        self.write_identity(&stored).map_err(OpenError::io(path))?;
        identity.cluster = Some(roster);
        self.allow_form_of(Some(&stored));
        Ok(())
    }

    /// Records that the cluster uses `level`, synced before this returns. Builds that do not know that level refuse the directory from
    /// then on.
    pub fn raise_level(&self, level: Level) -> Result<(), OpenError> {
        if let Some(stored) = self.read_identity()?.filter(|stored| stored.level < level) {
            let raised = IdentityV2 { level, ..stored };
            self.write_identity(&raised).map_err(OpenError::io(self.identity_file().path()))?;
            self.allow_form_of(Some(&raised));
        }
        Ok(())
    }

    /// Lets the order log use the formats of the level in `stored`. The identity file must already record that level durably, so that older
    /// builds refuse the directory.
    fn allow_form_of(&self, stored: Option<&IdentityV2>) {
        let level = stored.map_or(Level::L0_FIRST_RELEASE, |stored| stored.level);
        if level >= Level::PACKED_HISTORY || planted::is(Planted::PackBeforeIdentity) {
            self.form.allow_packs();
        }
        if level >= Level::VOLUMES && !self.is_copy {
            self.form.allow_volumes();
        }
        if level >= Level::HISTORY_WRITTEN_ONCE {
            self.form.allow_writing_once();
        }
        if let Some(IdentityV2 { identity, .. }) = stored.filter(|_| level >= Level::JOURNALS) {
            self.form.allow_journals(Owner { cluster: identity.cluster.as_ref().map(|roster| roster.cluster.0), disk: identity.disk });
        }
    }

    /// Opens the record of the latest known start of each other member.
    pub fn peers(&self, identity: &Identity) -> Result<Peers, OpenError> {
        Peers::open(DurableFile::new(self.path.join("peers"), PEERS_KIND), identity.cluster.as_ref())
    }

    /// Opens the Raft log. Call it once per process.
    pub fn log(&self) -> Result<LogStore, OpenError> {
        self.open_log(SEGMENTS, &self.disk)
    }

    /// Opens the Raft log so that it syncs its files through `syncer`. A test passes a `syncer` that fails.
    pub fn log_with(&self, syncer: Arc<dyn Syncer>) -> Result<LogStore, OpenError> {
        self.log_sized(syncer, SEGMENTS.first, SEGMENTS.most)
    }

    /// Opens the Raft log with other file sizes: `first` bytes for its first file (segment), `most` for the largest.
    pub fn log_sized(&self, syncer: Arc<dyn Syncer>, first: u64, most: u64) -> Result<LogStore, OpenError> {
        self.open_log(SegmentBytes { first, most }, &Disk { syncer, ..self.disk.clone() })
    }

    fn open_log(&self, sizes: SegmentBytes, disk: &Disk) -> Result<LogStore, OpenError> {
        LogStore::open(&self.path.join("log"), sizes, disk, Arc::clone(&self.lock))
    }

    /// Opens the order log. Call it once per process. A damaged one is set aside and comes back empty: see [`OrderLog::was_reset`].
    pub fn orders(&self) -> Result<OrderLog, OpenError> {
        self.allow_form_of(self.read_identity()?.as_ref());
        OrderLog::open(&self.path.join("orders"), &self.disk, self.form.clone(), Arc::clone(&self.lock))
    }

    /// Opens the snapshots and verifies the whole of the newest one. Damaged ones are set aside.
    pub fn snapshots(&self) -> Result<Snapshots, OpenError> {
        self.snapshots_read(|_| Ok(())).map(|(snapshots, _)| snapshots)
    }

    /// Opens the snapshots and passes the newest good one to `read`. If that snapshot turns out to be damaged, the result of `read` is
    /// dropped and the previous snapshot is read. `read` may report damage itself, as [`io::ErrorKind::InvalidData`]. Any other error is
    /// returned.
    pub fn snapshots_read<T>(
        &self,
        read: impl FnMut(&mut SnapshotReader) -> io::Result<T>,
    ) -> Result<(Snapshots, Option<Loaded<T>>), OpenError> {
        Snapshots::open(&self.path.join("snapshots"), read)
    }

    pub(super) fn identity_file(&self) -> DurableFile {
        DurableFile::new(self.path.join("identity"), IDENTITY_KIND)
    }

    pub(super) fn read_identity(&self) -> Result<Option<IdentityV2>, OpenError> {
        Self::identity_in(&self.path)
    }

    fn identity_in(path: &Path) -> Result<Option<IdentityV2>, OpenError> {
        let file = DurableFile::new(path.join("identity"), IDENTITY_KIND);
        let Some((version, body)) = file.read_versioned()? else { return Ok(None) };
        let read = if version == VERSION {
            codec::decode(&body).map(|identity| IdentityV2 { identity, level: Level::L0_FIRST_RELEASE })
        } else {
            codec::decode(&body)
        };
        let stored = read.map_err(|e| OpenError::Damaged { path: file.path().to_owned(), reason: e.to_string() })?;
        if stored.level.is_known() { Ok(Some(stored)) } else { Err(OpenError::Level { path: path.to_owned(), level: stored.level }) }
    }

    pub(super) fn write_identity(&self, stored: &IdentityV2) -> io::Result<()> {
        if stored.level == Level::L0_FIRST_RELEASE {
            self.identity_file().write(&codec::encode(&stored.identity))
        } else {
            self.identity_file().write_versioned(VERSION_WITH_LEVEL, &codec::encode(stored))
        }
    }

    /// Fails if `log/`, `orders/` or `snapshots/` exists without the file `identity`. That file is written first, so it must have been
    /// lost.
    fn refuse_parts_without_identity(&self) -> Result<(), OpenError> {
        let identity = self.path.join("identity");
        if !files::exists(&identity) && PARTS.iter().any(|part| files::exists(&self.path.join(part))) {
            return Err(OpenError::Damaged { path: identity, reason: "it is missing, but other parts exist".into() });
        }
        Ok(())
    }

    /// Fails if a member's Raft log is missing. The log holds the node's votes and acknowledged entries, so the node must not silently
    /// start a new one. The other parts of the directory can be fetched from a peer.
    fn refuse_member_without_log(&self) -> Result<(), OpenError> {
        let path = self.path.join("log");
        if self.is_member()? && !files::exists(&path) {
            return Err(OpenError::LogDamaged { path, reason: "it is missing".into() });
        }
        Ok(())
    }

    /// Fails if this is a member's directory and lacks `log/`, `orders/` or `snapshots/`. A node creates all three at its first start.
    pub(crate) fn refuse_missing_part(&self) -> Result<(), OpenError> {
        match PARTS.iter().map(|part| self.path.join(part)).find(|part| !files::exists(part)) {
            Some(part) if self.is_member()? => Err(OpenError::PartGone(part)),
            _ => Ok(()),
        }
    }

    fn is_member(&self) -> Result<bool, OpenError> {
        Ok(self.read_identity()?.is_some_and(|stored| stored.identity.cluster.is_some()))
    }
}

fn make_dir(path: &Path) -> Result<(), OpenError> {
    match DirBuilder::new().mode(0o700).create(path) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(OpenError::io(path)(error)),
        _ => Ok(()),
    }
}

fn refuse_foreign(path: &Path) -> Result<(), OpenError> {
    let ours = |name: &str| {
        matches!(
            name,
            "lock"
                | "identity"
                | "identity.tmp"
                | "starts"
                | "starts.tmp"
                | "peers"
                | "peers.tmp"
                | "members"
                | "members.tmp"
                | "log.made"
                | "log.tmp"
                | "lost+found"
        ) || PARTS.contains(&name)
            || name.starts_with("orders.damaged-")
    };
    for entry in files::read_dir(path).map_err(OpenError::io(path))? {
        let name = entry.map_err(OpenError::io(path))?.file_name();
        if files::exists(&path.join("identity")) {
            return Ok(());
        }
        if !name.to_str().is_some_and(ours) {
            return Err(OpenError::Foreign(path.to_owned()));
        }
    }
    Ok(())
}

impl IdentityV2 {
    fn into_identity(self, start_nonce: u64, starts: OwnStarts) -> Identity {
        let IdentityV1 { disk, node, incarnation, cluster } = self.identity;
        Identity { disk, node, incarnation, start_nonce, starts, cluster, level: self.level }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ClusterId;

    #[test]
    fn a_raised_level_stays_and_changes_the_version_that_older_builds_refuse() {
        let root = tempfile::tempdir().unwrap();
        let open = || DataDir::open(root.path(), OpenMode::Create).unwrap();
        let version = || std::fs::read(root.path().join("identity")).unwrap()[3];
        let first = open().start(NodeId(1)).unwrap();
        assert_eq!((first.level, version()), (Level::L0_FIRST_RELEASE, 4));
        open().raise_level(Level(1)).unwrap();
        let second = open().start(NodeId(1)).unwrap();
        assert_eq!((second.disk, second.incarnation, second.level, version()), (first.disk, Incarnation(2), Level(1), 5));
        open().raise_level(Level::L0_FIRST_RELEASE).unwrap();
        assert_eq!(open().peek().unwrap().unwrap().level, Level(1));

        open().raise_level(Level(Level::NEWEST.0 + 1)).unwrap();
        let refused = DataDir::open(root.path(), OpenMode::Create).unwrap_err();
        assert!(refused.refused() && refused.to_string().contains("start a newer build"), "{refused}");
    }

    #[test]
    fn each_start_counts_and_the_disk_stays() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("data");
        let first = DataDir::open(&path, OpenMode::Create).unwrap().start(NodeId(1)).unwrap();
        let second = DataDir::open(&path, OpenMode::Existing).unwrap().start(NodeId(1)).unwrap();
        assert_eq!((first.incarnation, second.incarnation), (Incarnation(1), Incarnation(2)));
        assert_eq!(first.disk, second.disk);
        assert_ne!(first.start_nonce, second.start_nonce);
        assert!(second.starts.has(first.incarnation, first.start_nonce) && second.starts.has(second.incarnation, second.start_nonce));
        assert!(!second.starts.has(first.incarnation, second.start_nonce));
        assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o700);
        assert_eq!(std::fs::metadata(path.join("identity")).unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn a_directory_in_use_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let held = DataDir::open(root.path(), OpenMode::Create).unwrap();
        let error = DataDir::open(root.path(), OpenMode::Create).unwrap_err();
        assert!(matches!(error, OpenError::InUse(_)) && error.refused());
        drop(held);
        DataDir::open(root.path(), OpenMode::Create).unwrap();
    }

    #[test]
    fn the_directory_of_another_node_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let dir = DataDir::open(root.path(), OpenMode::Create).unwrap();
        dir.start(NodeId(1)).unwrap();
        let error = dir.start(NodeId(2)).unwrap_err();
        assert!(matches!(error, OpenError::OtherNode { .. }) && error.refused());
    }

    #[test]
    fn a_roster_outlives_the_process_and_is_not_exchanged() {
        let root = tempfile::tempdir().unwrap();
        let dir = DataDir::open(root.path(), OpenMode::Create).unwrap();
        let mut identity = dir.start(NodeId(1)).unwrap();
        let roster = Roster { cluster: ClusterId(5), members: [(NodeId(1), identity.disk)].into() };
        dir.set_roster(&mut identity, roster.clone()).unwrap();
        assert_eq!(dir.start(NodeId(1)).unwrap().cluster, Some(roster));
        let other = Roster { cluster: ClusterId(6), members: [].into() };
        assert!(dir.set_roster(&mut identity, other).is_err());
    }

    #[test]
    fn foreign_files_and_a_lost_identity_are_refused() {
        let root = tempfile::tempdir().unwrap();
        std::fs::write(root.path().join("thesis.doc"), b"").unwrap();
        assert!(matches!(DataDir::open(root.path(), OpenMode::Create), Err(OpenError::Foreign(_))));
        let root = tempfile::tempdir().unwrap();
        std::fs::create_dir(root.path().join("log")).unwrap();
        let error = DataDir::open(root.path(), OpenMode::Create).unwrap_err();
        assert!(matches!(error, OpenError::Damaged { .. }) && !error.refused());
        assert!(matches!(DataDir::open(&root.path().join("none"), OpenMode::Existing), Err(OpenError::Absent(_))));
    }
}
