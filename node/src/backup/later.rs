//! What a backup has after the point that was restored, for `holdfast catch-up run`.
//!
//! A folder is read again, so no further file has the buyers' names. The backup of a stopped node has no later entries. The steps from its
//! history go into a file beside it, which only this release reads.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use holdfast_api::LaterEntries;
use holdfast_inventory::catch_up::{Later, Step};
use holdfast_inventory::{Level, LogIndex, codec};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::progress::Progress;
use holdfast_raft::backup::{Folder, Manifest, Until};
use serde::{Deserialize, Serialize};

use super::left_out::LeftOut;
use crate::init::folder::{SECRET, replace};
use crate::limits::LATER_PART_STEPS;

const MAGIC: &[u8] = b"HFLATER";

/// The file has [`MAGIC`], the newest level of the program that wrote it, and parts with their lengths: this, and then its steps.
#[derive(Serialize, Deserialize)]
pub(super) struct LaterFile {
    /// The digest of the backup's state.
    digest: u128,
    pub(super) through: LogIndex,
    later: Later,
}

impl LaterFile {
    fn beside(backup: &Path) -> PathBuf {
        backup.with_added_extension("later")
    }

    fn head() -> Vec<u8> {
        [MAGIC, &Level::NEWEST.0.to_le_bytes()].concat()
    }

    /// Writes the file beside `backup`, and returns its path. None if there are no steps.
    pub(super) fn write(backup: &Path, manifest: &Manifest, left_out: LeftOut) -> Result<Option<PathBuf>, Failure> {
        let Some(through) = left_out.pending() else { return Ok(None) };
        let (path, mut file) = (Self::beside(backup), Self { digest: manifest.digest, through, later: left_out.later });
        let (steps, mut bytes) = (std::mem::take(&mut file.later.steps), Self::head());
        for part in [codec::encode(&file)].into_iter().chain(steps.chunks(LATER_PART_STEPS).map(codec::encode)) {
            bytes.extend((part.len() as u64).to_le_bytes().into_iter().chain(part));
        }
        // An empty part ends the file, so that one which is cut off is refused.
        bytes.extend(0_u64.to_le_bytes());
        replace(&path, bytes, SECRET)?;
        Ok(Some(path))
    }

    /// The file beside `backup`, if there is one that continues it.
    pub(super) fn of(backup: &Path, manifest: &Manifest) -> Result<Option<Self>, Failure> {
        let path = Self::beside(backup);
        let file = if path.exists() { Some(Self::read(&path)?) } else { None };
        Ok(file.filter(|file| file.digest == manifest.digest))
    }

    fn read(path: &Path) -> Result<Self, Failure> {
        let unknown = || io::Error::new(ErrorKind::InvalidData, "it is neither a folder, nor a whole file `.later` of this release");
        let read = fs::read(path).and_then(|bytes| Self::decode(&bytes).ok_or_else(unknown));
        read.map_err(|error| Failure::Failed(format!("cannot read {}: {error}", path.display())))
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let mut rest = bytes.strip_prefix(&Self::head()[..])?;
        let mut next = || {
            let (length, after) = rest.split_first_chunk()?;
            let (part, after) = after.split_at_checked(usize::try_from(u64::from_le_bytes(*length)).ok()?)?;
            rest = after;
            Some(part)
        };
        let mut file: Self = codec::decode(next()?).ok()?;
        loop {
            match next()? {
                [] => return Some(file),
                part => file.later.steps.extend(codec::decode::<Vec<Step>>(part).ok()?),
            }
        }
    }
}

/// See [`ReadLater`](holdfast_node_cli::catch_up::ReadLater).
pub(crate) fn read(path: &Path, restores: &[LaterEntries]) -> Result<(LaterEntries, Later), Failure> {
    let failed = |error: &dyn std::fmt::Display| Failure::Failed(format!("cannot read {}: {error}", path.display()));
    let foreign = || {
        let wanted = restores.first().map_or("", |first| &first.cluster_id);
        Failure::Failed(format!("{} does not continue the restored state: name the backup of cluster {wanted}", path.display()))
    };
    let has_digest = |entries: &&LaterEntries, digest: u128| entries.digest == format!("{digest:032x}");
    if !path.is_dir() {
        let file = LaterFile::read(path)?;
        return Ok((restores.iter().find(|entries| has_digest(entries, file.digest)).ok_or_else(foreign)?.clone(), file.later));
    }
    let _progress = Progress::of_time("reading the backup");
    let folder = Folder::read(path).map_err(|error| failed(&error))?;
    let cluster = folder.cluster().map_err(|error| failed(&error))?.map(|cluster| cluster.to_string());
    let entries = restores.iter().find(|entries| Some(&entries.cluster_id) == cluster.as_ref()).ok_or_else(foreign)?;
    let mut left_out = LeftOut::default();
    let until = Some(Until::Index(LogIndex(entries.index)));
    let recovered =
        folder.recover(until, |entry, applied, state| left_out.count(Some(entry), applied, state)).map_err(|error| failed(&error))?;
    if !has_digest(&entries, recovered.backup.manifest.digest) {
        return Err(foreign());
    }
    if left_out.through.is_none_or(|last| last.index.0 < entries.through) {
        return Err(failed(&format!("the restore has read it up to index {}, and now a file is missing or damaged", entries.through)));
    }
    left_out.finish(recovered.later_state.as_ref());
    Ok((entries.clone(), left_out.later))
}
