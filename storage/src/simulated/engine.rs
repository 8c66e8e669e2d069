//! Replaces sled: a map in memory, and a file of its batches.
//!
//! A database that was created at level 13 is as unreliable as sled: until it is closed and synced, a power cut may garble any of its
//! batches, synced or not, and the next opening skips those without an error. The batches of an older database survive in order, because
//! the product has no defence at those levels.
//!
//! Layout of the file: for each batch its length and its CRC-32 (u32 LE each). Then, for each put in the batch, the key and the value, each
//! preceded by its length (u32 LE).

use std::collections::BTreeMap;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use holdfast_inventory::{Level, codec};

use crate::Syncer;
use crate::directory::identity::IdentityV2;
use crate::disk::durable_file::{DurableFile, sync_dir};
use crate::disk::files::{DirBuilder, File, OpenOptions, exists, read};
use crate::disk::watchdog::Progress;

/// A key or a value of the simulated database.
pub(crate) type Slice = Vec<u8>;

type Map = BTreeMap<Vec<u8>, Vec<u8>>;

/// One open database with one tree.
pub(crate) struct Engine {
    file: Arc<File>,
    is_fragile: bool,
    syncer: Arc<dyn Syncer>,
    state: Arc<Mutex<State>>,
}

struct State {
    map: Map,
    end: u64,
}

/// The file of a database.
pub(crate) struct EngineFiles(Arc<File>);

impl EngineFiles {
    pub(crate) fn sync_when_closed(&self) -> io::Result<()> {
        self.0.sync_all().and_then(|()| self.0.set_fragile(false))
    }
}

/// The simulated error source of the engine. It never reports an error, because this engine has no threads of its own.
#[derive(Clone)]
pub(crate) struct EngineFault;

impl EngineFault {
    #[allow(clippy::unnecessary_wraps, clippy::unused_self, reason = "the signature of the other engine")]
    pub(crate) fn check(&self) -> io::Result<Progress> {
        Ok(Progress::default())
    }
}

/// Writes that become visible together.
#[derive(Default)]
pub(crate) struct Batch {
    puts: Vec<(Vec<u8>, Vec<u8>)>,
    bytes: usize,
}

impl Batch {
    pub(crate) fn put(&mut self, key: &[u8], value: Slice) {
        self.bytes += key.len() + value.len();
        self.puts.push((key.to_vec(), value));
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    fn encode(&self) -> Vec<u8> {
        let mut body = Vec::with_capacity(self.bytes + 8 * self.puts.len());
        for part in self.puts.iter().flat_map(|(key, value)| [key, value]) {
            body.extend_from_slice(&length(part));
            body.extend_from_slice(part);
        }
        [&length(&body), &crc32fast::hash(&body).to_le_bytes()[..], &body].concat()
    }
}

/// Encodes the length of `bytes` as a little-endian `u32`. All lengths here are far below 4 GiB.
fn length(bytes: &[u8]) -> [u8; 4] {
    u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_le_bytes()
}

impl Engine {
    /// Opens the database in `dir`, or creates it. Cuts off a torn end, as sled does.
    pub(crate) fn open(dir: &Path, syncer: Arc<dyn Syncer>) -> io::Result<Self> {
        match DirBuilder::new().create(dir) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
            _ => {}
        }
        let (path, marker) = (dir.join("db"), dir.join("fragile"));
        if !exists(&path) && level_above(dir) >= Some(Level::JOURNALS) {
            OpenOptions::new().create(true).open(&marker)?;
        }
        let (file, is_fragile) = (OpenOptions::new().create(true).open(&path)?, exists(&marker));
        let (map, end) = recover(&read(&path)?, is_fragile);
        file.sync_all()?;
        sync_dir(dir)?;
        Ok(Self { file: Arc::new(file), is_fragile, syncer, state: Arc::new(Mutex::new(State { map, end })) })
    }

    pub(crate) fn open_closed(dir: &Path, syncer: Arc<dyn Syncer>) -> io::Result<Self> {
        Self::open(dir, syncer)
    }

    pub(crate) fn apply(&self, batch: Batch) -> io::Result<()> {
        // Skip an empty batch, which would look like a torn end in the file.
        if batch.puts.is_empty() {
            return Ok(());
        }
        let bytes = batch.encode();
        let mut state = self.state();
        self.file.set_fragile(self.is_fragile)?;
        self.file.write_all_at(&bytes, state.end)?;
        state.end += bytes.len() as u64;
        state.map.extend(batch.puts);
        Ok(())
    }

    #[allow(clippy::unnecessary_wraps, clippy::unused_self, reason = "the signature of the other engine; this one has no leaves")]
    pub(crate) fn reserve(&self, _: &[&[u8]], _: &[u8]) -> io::Result<()> {
        Ok(())
    }

    pub(crate) fn sync(&self) -> io::Result<()> {
        self.syncer.sync(&self.file)
    }

    #[allow(clippy::unnecessary_wraps, reason = "the signature of the other engine")]
    pub(crate) fn get(&self, key: &[u8]) -> io::Result<Option<Slice>> {
        Ok(self.state().map.get(key).cloned())
    }

    /// Keys from `from` on and before `to`, ascending; descending from the back.
    pub(crate) fn range(&self, from: &[u8], to: &[u8]) -> impl DoubleEndedIterator<Item = io::Result<(Slice, Slice)>> + use<> {
        Range { state: Arc::clone(&self.state), from: from.to_vec(), to: to.to_vec() }
    }

    pub(crate) fn size_on_disk(&self) -> io::Result<u64> {
        self.file.metadata().map(|metadata| metadata.len())
    }

    pub(crate) fn files(&self) -> EngineFiles {
        EngineFiles(Arc::clone(&self.file))
    }

    #[allow(clippy::unused_self, reason = "the signature of the other engine")]
    pub(crate) fn fault(&self) -> EngineFault {
        EngineFault
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// An iterator over the database keys in `from..to`. Each step narrows the range and searches the map anew, so it sees later writes.
struct Range {
    state: Arc<Mutex<State>>,
    from: Vec<u8>,
    to: Vec<u8>,
}

impl Range {
    fn end(&self, is_back: bool) -> Option<(Slice, Slice)> {
        let state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let mut left = (self.from < self.to).then(|| state.map.range::<Vec<u8>, _>(&self.from..&self.to))?;
        if is_back { left.next_back() } else { left.next() }.map(|(key, value)| (key.clone(), value.clone()))
    }
}

impl Iterator for Range {
    type Item = io::Result<(Slice, Slice)>;

    fn next(&mut self) -> Option<Self::Item> {
        self.end(false).inspect(|(key, _)| self.from = [key, &[0][..]].concat()).map(Ok)
    }
}

impl DoubleEndedIterator for Range {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.end(true).inspect(|(key, _)| self.to.clone_from(key)).map(Ok)
    }
}

/// The level of the data directory that has the numbered database `dir`.
fn level_above(dir: &Path) -> Option<Level> {
    let (_, identity) = DurableFile::new(dir.parent()?.with_file_name("identity"), 1).read_versioned().ok()??;
    codec::decode::<IdentityV2>(&identity).ok().map(|identity| identity.level)
}

/// Replays the batches in the database's file up to the first bad one, or all good ones if it `skips` the bad. Returns the resulting map, and
/// the offset at which the next batch is written.
fn recover(bytes: &[u8], skips: bool) -> (Map, u64) {
    let (mut map, mut rest) = (Map::new(), bytes);
    while let Some((batch, after)) = next_batch(rest).filter(|(batch, _)| skips || batch.is_some()) {
        map.extend(batch.into_iter().flatten());
        rest = after;
    }
    (map, (bytes.len() - rest.len()) as u64)
}

type Puts = Vec<(Vec<u8>, Vec<u8>)>;

/// The next batch, unless it fails its checksum, and the bytes after it.
fn next_batch(bytes: &[u8]) -> Option<(Option<Puts>, &[u8])> {
    let (length, rest) = bytes.split_first_chunk::<4>()?;
    let (sum, rest) = rest.split_first_chunk::<4>()?;
    let (mut body, after) = rest.split_at_checked(u32::from_le_bytes(*length) as usize).filter(|(body, _)| !body.is_empty())?;
    if crc32fast::hash(body) != u32::from_le_bytes(*sum) {
        return Some((None, after));
    }
    let mut puts = Vec::new();
    while !body.is_empty() {
        puts.push((next_part(&mut body)?, next_part(&mut body)?));
    }
    Some((Some(puts), after))
}

fn next_part(body: &mut &[u8]) -> Option<Vec<u8>> {
    let (length, rest) = body.split_first_chunk::<4>()?;
    let (part, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
    *body = rest;
    Some(part.to_vec())
}

/// The simulated database returns all its errors.
#[must_use]
pub fn is_failed_sync(_: &std::panic::PanicHookInfo<'_>) -> bool {
    false
}
