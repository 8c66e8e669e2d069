//! What a restore reads: a backup file, or the folder of a continuous backup.

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_api::{Time, TimeError};
use holdfast_inventory::catch_up::LaterErasure;
use holdfast_inventory::{LogIndex, Policy, Stamp};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::progress::Progress;
use holdfast_node_cli::values::read_time;
use holdfast_raft::backup::{Backup, BackupError, Folder, Recovered, Shortfall, Until};

use super::cost::{self, Later, TimeSpan};
use super::later::LaterFile;
use super::left_out::LeftOut;
use super::losses;
use super::summary::{FolderSummary, Summary};
use crate::limits::{RESTORE_LOG_ROOM_FACTOR, RESTORE_ROOM_FACTOR};

/// How much of a folder is restored.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Wanted {
    /// Restore a folder as it was at this cluster time, such as 2027-03-14T19:30:00Z. That millisecond is included.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    until: Option<Time>,
    /// Restore a folder as it was just before this log index or time. Take either from `holdfast audit log` to undo a mistake.
    #[arg(long, value_name = "INDEX|TIME", value_parser = read_before, conflicts_with = "until")]
    before: Option<Until>,
    /// Accept a folder that ends too early, because a file is missing or damaged. The restore goes as far as it can.
    #[arg(long)]
    may_lack_orders: bool,
}

impl Wanted {
    pub(crate) fn is_point_in_time(self) -> bool {
        self.until.is_some() || self.before.is_some()
    }

    pub(crate) fn is_given(self) -> bool {
        self.is_point_in_time() || self.may_lack_orders
    }
}

fn read_before(text: &str) -> Result<Until, TimeError> {
    match text.parse::<u64>() {
        Ok(index) => Ok(Until::Index(LogIndex(index.saturating_sub(1)))),
        Err(_) => read_time(text).map(|time| Until::Time(Stamp(time.0.saturating_sub(1)))),
    }
}

/// A backup that was checked.
pub(super) struct Source {
    pub(super) backup: Backup,
    /// The file with its oldest history.
    pub(super) base: PathBuf,
    pub(super) summary: Summary,
    /// What one data directory is expected to take.
    pub(super) room_bytes: u64,
    /// The last of the backup's entries after the restored point, if a catch-up must repeat some of them.
    pub(super) pending: Option<LogIndex>,
    /// The erasures among those entries.
    pub(super) erasures: Vec<LaterErasure>,
    /// The access policy after the last of them.
    pub(super) policy: Policy,
}

impl Source {
    /// With `lists_spans` it reads every file of a folder, and not only those that it needs. Blocks.
    pub(super) fn read(path: &Path, Wanted { until, before, may_lack_orders }: Wanted, lists_spans: bool) -> Result<Self, Failure> {
        let until = until.map(|until| Until::Time(Stamp(until.0))).or(before);
        if path.is_dir() {
            return Self::of_folder(path, until, may_lack_orders, lists_spans);
        }
        let backup = open(path, "checking the backup").and_then(Backup::read).map_err(|error| refused(path, error))?;
        let own = [Until::Index(backup.manifest.index), Until::Time(backup.manifest.clock)];
        if may_lack_orders || until.is_some_and(|until| !own.contains(&until)) {
            return Err(Failure::Usage(format!(
                "--until, --before and --may-lack-orders need the folder of `holdfast backup --follow`. This file has only one point, \
                 --before {}",
                backup.manifest.index.0 + 1
            )));
        }
        Ok(Self {
            base: path.to_owned(),
            summary: Summary::of_read(path, &backup)?,
            room_bytes: path.metadata()?.len() * RESTORE_ROOM_FACTOR,
            pending: LaterFile::of(path, &backup.manifest)?.map(|file| file.through),
            erasures: Vec::new(),
            policy: backup.state.policy().clone(),
            backup,
        })
    }

    fn of_folder(path: &Path, until: Option<Until>, may_lack_orders: bool, lists_spans: bool) -> Result<Self, Failure> {
        let progress = Progress::of_time("checking the backup");
        let folder = Folder::read(path).map_err(|error| refused(path, error.into()))?;
        let mut left_out = LeftOut::default();
        let recovered = folder.recover(until, |entry, applied, state| left_out.count(Some(entry), applied, state));
        let losses = losses::of(&folder);
        let (periods, unread) = if lists_spans { folder.periods() } else { Default::default() };
        drop(progress);
        let spans: Vec<TimeSpan> = periods.iter().map(TimeSpan::of).collect();
        // A refusal says what the folder has instead.
        let others = || spans.iter().map(|span| format!("It can restore {}", span.field().1)).chain(losses.iter().cloned());
        let Recovered { backup, base, refused: unused, shortfall, last_act, later_state, is_partial } =
            recovered.map_err(|error| match refused(path, error) {
                Failure::Unsound(reason) => Failure::Unsound([reason].into_iter().chain(others()).collect::<Vec<_>>().join(". ")),
                failure => failure,
            })?;
        let policy = later_state.map_or_else(|| backup.state.policy().clone(), |last| last.policy().clone());
        left_out.is_partial = is_partial;
        let mut unused: Vec<String> = unused.iter().chain(&unread).map(ToString::to_string).collect();
        unused.sort();
        unused.dedup();
        let (index, as_of) = (backup.manifest.index, Time(backup.manifest.clock.0));
        let lacks = shortfall.map(|shortfall| match shortfall {
            Shortfall::Gap(end) => format!("no sound file has the entry after index {index}, although the folder goes on to index {end}"),
            Shortfall::EndsBefore(Until::Time(until)) => {
                format!("the folder has no entry after {}: the cluster was idle, or the backup is behind", Time(until.0))
            }
            Shortfall::EndsBefore(Until::Index(until)) => format!("the folder ends at index {index}, before index {until}"),
        });
        if let Some(lacks) = lacks.as_ref().filter(|_| !may_lack_orders) {
            let way_out = format!("Fetch the files that are missing, or add --may-lack-orders to restore the cluster as of {as_of}");
            let reasons = [std::slice::from_ref(lacks), &unused, &others().collect::<Vec<_>>(), &[way_out]].concat().join(". ");
            return Err(Failure::Unsound(format!("{} was refused, and nothing was written: {reasons}", path.display())));
        }
        let log_bytes = backup.logs().iter().map(|log| Ok(log.metadata()?.len())).sum::<io::Result<u64>>()?;
        let room_bytes = base.metadata()?.len() * RESTORE_ROOM_FACTOR + log_bytes * RESTORE_LOG_ROOM_FACTOR;
        let included_act = last_act
            .filter(|(at, _)| until == Some(Until::Time(at.stamp)))
            .map(|act| format!("{}. To leave it out, restore with --before {}", cost::act(&act), act.0.index));
        let (log_files, later) = (backup.logs().len(), Later::of(&left_out));
        let folder = FolderSummary { log_files, log_bytes, unused, lacks, losses, included_act, left_out: later, spans };
        let (summary, pending) = (Summary::of_read(&base, &backup)?.and_folder(folder), left_out.pending());
        Ok(Self { backup, base, summary, room_bytes, pending, erasures: left_out.later.erasures, policy })
    }
}

/// Shows how much of the file is read, until the reader is dropped.
pub(super) fn open(file: &Path, what: &'static str) -> Result<impl Read + use<>, BackupError> {
    // It is read twice, which a pipe does not allow.
    if !file.metadata()?.is_file() {
        return Err(io::Error::other("it is not a regular file").into());
    }
    Ok(BufReader::new(Progress::of_bytes(what, Some(file.metadata()?.len())).into_reader(File::open(file)?)))
}

fn refused(path: &Path, error: BackupError) -> Failure {
    match error {
        BackupError::Io(error) => Failure::Failed(format!("cannot read {}: {error}", path.display())),
        error => Failure::Unsound(format!("{} was refused, and nothing was written: {error}", path.display())),
    }
}
