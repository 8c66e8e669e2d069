//! `holdfast backup --follow`: keeps a folder of bases and log files up to date.
//!
//! Promises:
//!
//! * The cluster records a backup only when a restore of the folder would reach it.
//! * Each round begins with the names in the folder. So a restart needs no special case, and a file that has gone leads to a new base.
//! * Log files wait neither for a base nor for the check of older files, which other threads do.
//! * No file is deleted that a restore within `--keep` needs, unless the disk is full. Then the newest base and the log files after it stay.
//! * A base goes only after a later one is known to load.
//! * The disk counts as full before the reserve of a node on it is touched.
//! * No file of another cluster or of another history is added.
//! * While only time passes in the cluster, no log file is written.
//!
//! | file | purpose |
//! |---|---|
//! | `options` | the command line, and the times that follow from it |
//! | `nodes` | finds the nodes that have the next entries, and makes all keep them |
//! | `log_file` | copies the next entries from one node |
//! | `chores` | what takes long: a base, making room |
//! | `ages` | when bases expire |
//! | `gaps` | notes the losses that the patrol cannot see |
//! | `patrol` | reads the folder back |

mod ages;
mod chores;
mod gaps;
mod log_file;
mod nodes;
mod options;
mod patrol;

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

use holdfast_api::{BackupReport, MonitorKind, Time};
use holdfast_client::{Client, ClientConfig};
use holdfast_inventory::LogIndex;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::member::addresses::MemberAddresses;
use holdfast_node_cli::whole_file::UNFINISHED;
use holdfast_node_cli::{monitor, output};
use holdfast_node_process::stop;
use holdfast_raft::backup::Folder;
use tokio::runtime::Handle;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

use self::ages::Ages;
use self::log_file::{Copied, Start};
pub(super) use self::nodes::reserve_beside;
use self::nodes::{Nodes, Source, digest_of};
pub(super) use self::options::Options;
use self::patrol::Patrol;
use super::draft::unwritable;
use super::{losses, now};
use crate::limits::{FOLLOW_BASE_BACKOFF, FOLLOW_KEPT_ROUNDS, FOLLOW_LAST_FILE, FOLLOW_READ_EVERY, FOLLOW_RETRY, FOLLOW_RUSH_BYTES};

/// In the folder: the addresses of the members.
const MEMBERS: &str = "members.json";

struct Follower {
    options: Options,
    name: String,
    members: MemberAddresses,
    nodes: Nodes,
    stop: CancellationToken,
    /// Where a new row of log files begins, until its first is written.
    begin: Option<LogIndex>,
    /// When a restore of the folder last had every change.
    current_at: Option<Instant>,
    /// Whether the last log file was large.
    is_rush: bool,
    /// One at most.
    chores: JoinSet<Result<(), Failure>>,
    wants_room: bool,
    /// No base is begun before this. Each failure doubles the backoff.
    base_at: Instant,
    base_backoff: Duration,
    /// Whether the base that is due was unsound, or could not be written.
    is_base_refused: bool,
    ages: Ages,
    /// One pass at most. It returns the patrol, and when it began.
    patrols: JoinSet<(Patrol, Result<Instant, Failure>)>,
    /// When the last complete pass began.
    checked_at: Option<Instant>,
    /// The newest base that the patrol has found sound.
    proven: Option<LogIndex>,
    /// Why the last pass has failed.
    unread: Option<String>,
    /// The bases that the last round has left in the folder.
    bases: Vec<LogIndex>,
    /// The warning of the last round, which is not repeated.
    warning: Option<String>,
}

/// Runs until a signal, or until the folder is gone. Blocks the thread that it is awaited on.
pub(super) async fn run(path: &Path, options: Options, config: ClientConfig) -> Result<(), Failure> {
    let _lock = take(path)?;
    let folder = list(path)?;
    let cluster = folder.cluster().map_err(|error| Failure::Unsound(error.to_string()))?;
    gaps::note_at_start(&folder)?;
    let (stop, warn) = (stop::on_signal()?, |text: &str| output::warning(&format!("warning: {text}")));
    let mut follower = Follower {
        members: MemberAddresses::start(config.clone(), path.join(MEMBERS), cluster.map(|id| id.to_string()), warn).await?,
        name: options.name.clone().unwrap_or_else(|| monitor::default_name(Some(path))),
        nodes: Nodes::new(config, cluster, options.every * FOLLOW_KEPT_ROUNDS, path)?,
        stop: stop.clone(),
        begin: None,
        current_at: None,
        is_rush: false,
        chores: JoinSet::new(),
        wants_room: false,
        base_at: Instant::now(),
        base_backoff: options.every,
        is_base_refused: false,
        ages: Ages::open(&folder),
        patrols: JoinSet::new(),
        checked_at: None,
        proven: None,
        unread: None,
        bases: Vec::new(),
        warning: None,
        options,
    };
    let ended = stop.run_until_cancelled(follower.follow(path)).await;
    stop.cancel();
    while follower.chores.join_next().await.is_some() {}
    if let (None, Ok(folder)) = (&ended, list(path)) {
        // Also the idle entries, so that the folder can restore any time up to now.
        drop(timeout(FOLLOW_LAST_FILE, follower.copy(&folder)).await);
    }
    ended.unwrap_or(Ok(()))
}

/// Creates and locks the folder, and removes the drafts of a killed run.
fn take(path: &Path) -> Result<File, Failure> {
    let failed = |error: io::Error| unwritable(path, &error);
    holdfast_storage::create_dir_durably(path, 0o700).map_err(failed)?;
    let lock = File::open(path).map_err(failed)?;
    lock.try_lock().map_err(|error| Failure::Failed(format!("cannot lock {}, which another backup may use: {error}", path.display())))?;
    for entry in fs::read_dir(path).map_err(failed)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with(UNFINISHED) && entry.file_type()?.is_file() {
            fs::remove_file(entry.path()).map_err(failed)?;
        }
    }
    // A killed run may not have synced its last name.
    lock.sync_all().map_err(failed)?;
    Ok(lock)
}

fn list(path: &Path) -> Result<Folder, Failure> {
    Folder::read(path).map_err(|error| Failure::Failed(format!("cannot read {}: {error}", path.display())))
}

impl Follower {
    async fn follow(&mut self, path: &Path) -> Result<(), Failure> {
        loop {
            let began = Instant::now();
            let urls = self.members.urls();
            self.nodes.move_to(&urls)?;
            let outcome = self.round(&list(path)?).await;
            let warning = outcome.and(self.report(&list(path)?).await).err().map(|failure| self.warning_of(&failure));
            let next = if warning.is_some() { Instant::now() + self.options.every.min(FOLLOW_RETRY) } else { began + self.options.every };
            match &warning {
                _ if warning == self.warning => {}
                Some(warning) => output::warning(warning),
                None => output::line("the backup goes on")?,
            }
            self.warning = warning;
            self.wait(next, &urls).await;
        }
    }

    /// Waits until `next`, until a chore has succeeded, or until there is a node that the last round has not `asked`. It must be asked to
    /// keep its log before an old one leaves.
    async fn wait(&mut self, next: Instant, asked: &[String]) {
        loop {
            let done = tokio::select! {
                biased;
                Some(done) = self.chores.join_next() => done,
                () = sleep_until(next) => return,
                () = self.members.added_to(asked) => return,
            };
            let Err(failure) = done.unwrap_or_else(|error| Err(Failure::Failed(error.to_string()))) else {
                (self.base_at, self.base_backoff) = (Instant::now() + self.options.every, self.options.every);
                self.is_base_refused = false;
                return;
            };
            self.is_base_refused |= matches!(failure, Failure::Unsound(_) | Failure::Io(_));
            output::warning(&self.warning_of(&failure));
            (self.base_at, self.base_backoff) = (Instant::now() + self.base_backoff, FOLLOW_BASE_BACKOFF.min(2 * self.base_backoff));
        }
    }

    fn warning_of(&mut self, failure: &Failure) -> String {
        self.wants_room |=
            matches!(failure, Failure::Io(error) if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded));
        format!("warning: {}. Trying again", failure.detail().trim_end_matches('.'))
    }

    async fn round(&mut self, folder: &Folder) -> Result<(), Failure> {
        let removed = self.expire(folder);
        self.nodes.growth_bytes = chores::growth_bytes(folder);
        let copied = self.copy(folder).await;
        let folder = list(folder.path())?;
        let named = self.nodes.cluster().map_or(Ok(()), |id| chores::name_cluster(&folder, id, self.current_at.map(|at| at.elapsed())));
        let delay = if self.is_rush { self.options.base_delay() } else { Duration::ZERO };
        let is_base_due =
            folder.reach() < folder.last_logged().max(self.begin) || is_older(&folder, self.options.base_every.saturating_add(delay));
        self.is_base_refused &= is_base_due;
        // A base would only repeat the warning of a round that has reached no node.
        self.begin_chore(&folder, is_base_due && self.nodes.have_answered())?;
        self.patrol(folder);
        copied.and(removed).and(named)
    }

    /// Notes the bases that have vanished, and deletes what `--keep` no longer needs.
    fn expire(&mut self, folder: &Folder) -> Result<(), Failure> {
        let vanished = self.bases.iter().filter(|base| !folder.bases().contains(base)).map(|base| folder.base(*base));
        let vanished: Vec<_> = vanished.filter(|base| !losses::has_noted(folder, base)).collect();
        let mut expired = self.ages.expired(folder, self.options.keep);
        if self.proven.is_none_or(|base| !folder.bases().contains(&base) || expired.contains(&folder.base(base))) {
            // The later bases may not load: an earlier release did not check that, and a file may have rotted since.
            expired.clear();
        } else if !vanished.is_empty() || losses::lacks_base(folder) {
            // Its log files count again if the operator puts that base back.
            expired.retain(|path| folder.bases().iter().any(|base| folder.base(*base) == *path));
        }
        self.bases = folder.bases().iter().copied().filter(|base| !expired.contains(&folder.base(*base))).collect();
        let noted = vanished.iter().try_for_each(|base| losses::note_missing(folder, base, "it has vanished"));
        chores::remove(folder, &expired).and(noted)
    }

    /// Brings the log files up to date.
    async fn copy(&mut self, folder: &Folder) -> Result<(), Failure> {
        let mut positions = self.positions(folder);
        while let Some(mut source) = self.nodes.source(&positions).await? {
            let (outcome, asked) = (self.copy_from(folder, &mut source).await, positions.len());
            // A node that is cut off purges nothing, and so claims entries that it cannot give.
            positions.retain(|position| *position > source.after);
            if matches!(outcome, Ok(()) | Err(Failure::Io(_))) || !source.is_lost_somewhere || positions.len() == asked {
                return outcome;
            }
        }
        Err(Failure::Failed("no node has entries to continue the folder".into()))
    }

    /// Writes the next log file, from the first node that gives it.
    async fn copy_from(&mut self, folder: &Folder, source: &mut Source) -> Result<(), Failure> {
        let Source { after, answers, is_lost_somewhere } = source;
        if self.begin != Some(*after) {
            gaps::note_skipped(folder, *after)?;
        }
        self.begin = Some(*after).filter(|after| Some(*after) != folder.last_logged());
        let start = Start { after: *after, state: folder.state_at(*after).map_err(|error| Failure::Unsound(error.to_string()))? };
        let (began, own) = (Instant::now(), start.state.map(|state| state.digest));
        // A log file must reach the newest base, or the times before that base could not be restored.
        let may_wait = own.is_some() && folder.newest_base() <= Some(*after) && !self.stop.is_cancelled();
        let mut alike = answers.iter().filter(|(_, source)| digest_of(source) == own);
        if let Some((client, idle)) = alike.clone().next().filter(|_| may_wait && alike.all(|(_, source)| source.is_idle)) {
            self.is_rush = false;
            return self.record(client, folder, start, LogIndex(idle.applied), began).await;
        }
        let (mut others, mut failures) = (0, Vec::new());
        for answer in &*answers {
            match log_file::copy(answer, &self.nodes, folder, start).await {
                Ok(Copied::Through(through, bytes)) => {
                    self.is_rush = bytes > FOLLOW_RUSH_BYTES * self.options.every.as_secs();
                    return self.record(&answer.0, folder, start, through, began).await;
                }
                Ok(Copied::OtherHistory) => others += 1,
                Ok(Copied::Unproven) => {
                    *is_lost_somewhere = true;
                    failures.push(Failure::Failed(format!("a node cannot show that it continues the folder after index {after}")));
                }
                // Another node does not help if this machine cannot write.
                Err(failure @ Failure::Io(_)) => return Err(failure),
                Err(failure) => failures.push(failure),
            }
        }
        if self.nodes.are_most(others) {
            return self.begin_anew(folder).await;
        }
        // A minority may just be wrong itself.
        Err(failures
            .pop()
            .unwrap_or_else(|| Failure::Unsound("a node has another history than the folder, and most give no answer".into())))
    }

    /// Lets the cluster record the backup, if the folder is whole up to `start`.
    async fn record(&mut self, client: &Client, folder: &Folder, start: Start, through: LogIndex, at: Instant) -> Result<(), Failure> {
        if let Some(cluster) = self.nodes.cluster().filter(|_| folder.reach() >= Some(start.after)) {
            log_file::record(client, cluster, folder, through).await?;
            self.current_at = Some(at);
        }
        Ok(())
    }

    /// Sets all files aside, because the cluster has another history. A base that is being written may be of either.
    async fn begin_anew(&mut self, folder: &Folder) -> Result<(), Failure> {
        while self.chores.join_next().await.is_some() {}
        // The pass in progress works on an older listing. What it knows is of no use any more.
        self.patrols.detach_all();
        (self.begin, self.base_at, self.bases) = (None, Instant::now(), Vec::new());
        let folder = list(folder.path())?;
        if folder.last_logged().max(folder.newest_base()).is_none() { Ok(()) } else { losses::set_history_aside(&folder, Time(now().0)) }
    }

    /// The entries after which the next log file may begin, best first.
    fn positions(&self, folder: &Folder) -> Vec<LogIndex> {
        let logged = folder.last_logged();
        let mut positions: Vec<LogIndex> =
            [logged, folder.newest_base(), self.begin].into_iter().filter(|at| *at >= logged).flatten().collect();
        positions.sort_unstable();
        positions.dedup();
        positions
    }

    fn begin_chore(&mut self, folder: &Folder, is_base_due: bool) -> Result<(), Failure> {
        if !self.chores.is_empty() {
            return Ok(());
        }
        let (folder, stop) = (folder.clone(), self.stop.clone());
        if std::mem::take(&mut self.wants_room) && !folder.oldest_files().is_empty() {
            self.chores.spawn_blocking(move || chores::make_room(&folder, &stop));
        } else if is_base_due && Instant::now() >= self.base_at {
            let (client, nodes, runtime) = (self.nodes.next_client()?, self.nodes.clone(), Handle::current());
            let base = async move { stop.run_until_cancelled(chores::take_base(&client, &nodes, &folder)).await.unwrap_or(Ok(())) };
            self.chores.spawn_blocking(move || runtime.block_on(base));
        }
        Ok(())
    }

    /// Begins the next pass of the patrol if the last one has ended.
    fn patrol(&mut self, folder: Folder) {
        let (mut patrol, outcome) = match self.patrols.try_join_next() {
            Some(Ok((patrol, outcome))) => (patrol, outcome.map(|began| self.checked_at = Some(began))),
            Some(Err(error)) => (Patrol::default(), Err(Failure::Failed(error.to_string()))),
            None if self.patrols.is_empty() => (Patrol::default(), Ok(())),
            None => return,
        };
        let unread = outcome.err().map(|failure| self.warning_of(&failure));
        if let Some(warning) = unread.as_ref().filter(|_| unread != self.unread) {
            output::warning(warning);
        }
        (self.unread, self.proven) = (unread, patrol.newest_base());
        let (cluster, stop, began) = (self.nodes.cluster(), self.stop.clone(), Instant::now());
        self.patrols.spawn_blocking(move || {
            let outcome = patrol.pass(&folder, cluster, &stop).map(|()| began);
            (patrol, outcome)
        });
    }

    /// Tells the cluster the ages of the log files, the base and the check.
    async fn report(&mut self, folder: &Folder) -> Result<(), Failure> {
        let logs = monitor::work(MonitorKind::BackupLog, self.current_at.map(|at| at.elapsed()), self.options.logs_within());
        let mut base = monitor::work(MonitorKind::BackupBase, base_age(folder), self.options.base_within());
        base.failed = self.is_base_refused;
        let mut check = monitor::work(MonitorKind::BackupCheck, self.checked_at.map(|at| at.elapsed()), FOLLOW_READ_EVERY);
        check.failed = self.unread.is_some() || !losses::of(folder).is_empty();
        self.nodes.report(&BackupReport::new(self.name.clone(), vec![logs, base, check])).await
    }
}

/// The age of the newest base. If the clock was set back, the distance counts.
fn base_age(folder: &Folder) -> Option<Duration> {
    chores::age(folder, folder.newest_base()?).map(|age| age.unwrap_or_else(|ahead| ahead))
}

/// Whether the newest base has this age, or there is none.
fn is_older(folder: &Folder, age: Duration) -> bool {
    base_age(folder).is_none_or(|own| own >= age)
}
