//! `holdfast restore`: makes the data directories of a new cluster from a backup. It talks to no node, and changes no existing directory.

use std::fs;
use std::path::{Path, PathBuf};

use clap::Args;
use holdfast_api::{Time, next_step_of_catch_up};
use holdfast_inventory::{Millis, NodeId, Stamp, Stay};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_cli::whole_file::{UNFINISHED, sync_folder};
use holdfast_node_server::config::{Config, Member};
use holdfast_node_server::disk_space::free_bytes;
use holdfast_node_server::limits::MAX_VOTERS;
use holdfast_node_server::peer_node;
use holdfast_raft::backup::{Backup, BackupError, Founder, NewCluster, Restored};
use holdfast_storage::{ClusterId, DataDir, OpenMode, create_dir_durably};
use serde::Serialize;
use tempfile::TempDir;

use super::keys::{Keys, NamedMode};
use super::lines::Lines;
use super::newer;
use super::source::{Source, Wanted, open};
use super::summary::Summary;
use crate::failure::of_node;
use crate::guest;
use crate::init::install::backup::{Kept, kept};
use crate::init::successors;
use crate::limits::RESTORE_SPARE_BYTES;

/// Make the data directories of a new cluster from a backup. The old cluster must never sell again.
///
/// The new cluster sells nothing until `holdfast catch-up end`.
#[derive(Debug, Args)]
pub(crate) struct RestoreArgs {
    /// The backup: a file, or the folder of `holdfast backup --follow`.
    #[arg(value_name = "BACKUP")]
    file: PathBuf,
    #[command(flatten)]
    wanted: Wanted,
    /// Configuration of the new cluster. Its members may differ from the old ones. All of them vote. In the folder of
    /// `holdfast init`, a member that was replaced gives way to its successor.
    #[arg(long, value_name = "FILE", default_value = "cluster.toml")]
    config: PathBuf,
    /// Where to write a directory `node-ID` for each member. None of them may exist.
    #[arg(long, value_name = "DIR", required_unless_present = "check")]
    out: Option<PathBuf>,
    /// Set cluster time back to this machine's clock, if wrong clocks have put it ahead. Holds keep the time that they had left. A cluster
    /// with keys needs a new access secret, because expired tokens would work again.
    #[arg(long)]
    reset_time: bool,
    /// Make this cluster stop selling when it meets the new one. It must be the cluster of the backup, and both need the same name and
    /// cluster secret. Never use it in a rehearsal.
    #[arg(long, value_name = "CLUSTER_ID", conflicts_with = "check")]
    supersede: Option<ClusterId>,
    #[command(flatten)]
    start: Start,
    /// Only check the backup, say what it has after the point, and list the times that a folder can restore. Writes nothing.
    #[arg(long, conflicts_with_all = ["out", "config", "reset_time", "closed", "open", "access"])]
    check: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// How the new cluster starts.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Start {
    /// Sell nothing until `holdfast catch-up end`. That is the default.
    #[arg(long, hide = true)]
    closed: bool,
    /// For a rehearsal: sell at once, without a catch-up. Units and seats that were sold after the backup are sold again.
    #[arg(long, conflicts_with = "closed")]
    pub(crate) open: bool,
    /// The access mode of the new cluster. Default: keys, if the configuration has an access secret.
    #[arg(long, value_name = "MODE")]
    access: Option<NamedMode>,
}

impl Start {
    pub(crate) fn is_given(self) -> bool {
        self.closed || self.open || self.access.is_some()
    }
}

const WARNING: &str = "STOP EVERY NODE OF THE OLD CLUSTER FOR GOOD before the new one sells. Otherwise both sell the same units.";

/// A backup has neither name nor secret, so a restore cannot check them.
const SUPERSEDES_IF: &str = "but only if that has the same name and cluster secret, and dials an address of the new cluster";

#[derive(Serialize)]
struct Report {
    backup: Summary,
    cluster_id: String,
    index: u64,
    /// The cluster that stops when it meets the new one.
    #[serde(skip_serializing_if = "Option::is_none")]
    supersedes: Option<String>,
    directories: Vec<String>,
    /// Where the members are not those of the configuration, or should not be.
    member_notes: Vec<String>,
    /// How far cluster time in the backup is ahead of this machine's clock.
    time_ahead_ms: u64,
    /// Whether the new cluster begins that much earlier.
    time_reset: bool,
    /// What to know about cluster time.
    #[serde(skip)]
    time_note: Option<String>,
    access: Keys,
    lines: Lines,
    catching_up: bool,
    /// The cluster lacks the shop's payments and refunds since this time.
    payments_since: Time,
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// A rehearsal has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<&'static str>,
}

impl RestoreArgs {
    pub(crate) fn json(&self) -> bool {
        self.json
    }

    fn source(&self) -> Result<Source, Failure> {
        Source::read(&self.file, self.wanted, self.check)
    }
}

/// Checks the configuration and the whole backup before it writes anything. Blocks.
pub(crate) fn run(args: &RestoreArgs) -> Result<(), Failure> {
    guest::spare_nodes(args.json);
    let Some(out) = args.out.as_deref().filter(|_| !args.check) else {
        return args.source()?.summary.show(args.json);
    };
    let mut config = Config::load(&args.config).map_err(of_node)?;
    refuse_members(&config, out)?;
    // First, because a running backup may add to the very folder that is restored.
    let kept = Vec::from_iter(kept().map(|backup| ("this machine".to_owned(), backup)));
    let source = args.source()?;
    let member_notes = successors::put_in(&args.config, &mut config.members, source.backup.state.member_records());
    let report = Report { member_notes, ..restore(args, source, &config, out, &kept)? };
    if args.json {
        return output::json(&report);
    }
    report.show()?;
    output::line("Move each directory to its machine, and start `holdfast serve` on it, without --bootstrap.")
}

/// A backup that `holdfast setup` has read, and may restore.
pub(crate) struct Checked {
    args: RestoreArgs,
    source: Source,
}

impl Checked {
    /// Blocks.
    pub(crate) fn read(file: &Path, wanted: Wanted, start: Start) -> Result<Self, Failure> {
        guest::spare_nodes(false);
        let source = Source::read(file, wanted, false)?;
        let (file, config, supersede) = (file.to_owned(), PathBuf::new(), Some(source.backup.manifest.cluster));
        Ok(Self {
            args: RestoreArgs { file, wanted, config, out: None, reset_time: false, supersede, start, check: false, json: false },
            source,
        })
    }

    pub(crate) fn cluster(&self) -> String {
        self.source.backup.manifest.cluster.to_string()
    }

    /// The option that says that this very backup is meant.
    pub(crate) fn name_the_point(&self) -> String {
        newer::name_the_point(&self.source.backup.manifest)
    }

    /// The members whose addresses the backup has: those that have joined or moved.
    pub(crate) fn members(&self) -> Vec<Member> {
        let records = self.source.backup.state.member_records().iter().filter(|record| record.stay != Stay::Gone);
        let known = records.filter_map(|record| Some((record.node, record.addresses.as_ref()?)));
        known
            .map(|(id, at)| Member { id, api: at.api.to_string(), admin: at.admin.to_string(), peer: at.peer.to_string(), weight: 1 })
            .collect()
    }

    /// Writes the directories of a cluster that supersedes the old one, prints the report, and returns the new id. `kept` has the
    /// backups of the new machines, by host. Blocks.
    pub(crate) fn restore(self, config: &Path, out: &Path, kept: &[(String, Kept)]) -> Result<String, Failure> {
        let report = restore(&self.args, self.source, &Config::load(config).map_err(of_node)?, out, kept)?;
        report.show()?;
        Ok(report.cluster_id)
    }
}

fn restore(args: &RestoreArgs, source: Source, config: &Config, out: &Path, kept: &[(String, Kept)]) -> Result<Report, Failure> {
    let Source { backup, base, summary, room_bytes, pending, erasures, policy } = source;
    if !args.wanted.is_point_in_time() {
        newer::refuse_older(&backup.manifest, kept)?;
    }
    let supersedes = args.supersede.map(|old| predecessor(old, &backup, config)).transpose()?;
    refuse_members(config, out)?;
    refuse_small_disk(room_bytes, config, out)?;
    let now = super::now();
    let access = Keys::restored(&policy, args.start.access, config, now)?;
    let (lines, catches_up, payments_since) = (Lines::of(&backup.state), !args.start.open, Time(backup.manifest.clock.0));
    let (ahead, reset_time) = (backup.manifest.clock - now, args.reset_time);
    let time_reset = reset_time && ahead > Millis(0);
    if time_reset {
        access.refuse_old_secret()?;
    }
    let time_note = time_note(&backup, now, reset_time);
    if !args.json {
        output::fields(&summary.fields())?;
        output::line("")?;
    }
    let (name, policy) = (config.cluster.name.clone(), access.policy.clone());
    let new = |founders| NewCluster { name, founders, policy, now, reset_time, catches_up, pending, erasures, supersedes };
    create_dir_durably(out, 0o777).map_err(|error| Failure::Failed(format!("cannot write into {}: {error}", out.display())))?;
    let Restored { cluster, index } = write(config, out, |founders| backup.restore(open(&base, "restoring")?, &new(founders)))
        .map_err(|error| Failure::Failed(format!("cannot restore {} into {}: {error}", args.file.display(), out.display())))?;
    let directories = config.members.iter().map(|member| directory(out, member.id).display().to_string()).collect();
    Ok(Report {
        backup: summary,
        cluster_id: cluster.to_string(),
        index: index.0,
        supersedes: supersedes.map(|old| old.to_string()),
        directories,
        member_notes: Vec::new(),
        time_ahead_ms: ahead.0,
        time_reset,
        time_note,
        access,
        lines,
        catching_up: catches_up,
        payments_since,
        next: catches_up.then(|| next_step_of_catch_up(payments_since, pending.is_some())),
        warning: (catches_up || supersedes.is_some()).then_some(WARNING),
    })
}

fn time_note(backup: &Backup, now: Stamp, reset_time: bool) -> Option<String> {
    let ahead = backup.manifest.clock - now;
    match (reset_time, ahead.0) {
        (true, 0) => Some("not set back: the backup is not ahead of this machine's clock".into()),
        (true, _) => Some(format!("set back by {ahead}, to {}", Time(now.0))),
        (false, _) if backup.is_ahead_of(now) => {
            Some(format!("{ahead} AHEAD of this machine's clock: if that clock is right, restore again with --reset-time"))
        }
        (false, _) => None,
    }
}

fn directory(parent: &Path, node: NodeId) -> PathBuf {
    parent.join(format!("node-{node}"))
}

/// A wrong id or a missing secret would show only when the old cluster sells again.
fn predecessor(old: ClusterId, backup: &Backup, config: &Config) -> Result<ClusterId, Failure> {
    if old != backup.manifest.cluster {
        return Err(Failure::Failed(format!("--supersede names cluster {old}, but the backup is of cluster {}", backup.manifest.cluster)));
    }
    let lacks_secret =
        || Failure::Failed("--supersede needs the old cluster's secret in the configuration: set cluster.secret_file".into());
    config.cluster.secret.as_ref().map(|_| old).ok_or_else(lacks_secret)
}

fn refuse_members(config: &Config, out: &Path) -> Result<(), Failure> {
    let members = config.members.len();
    if members > MAX_VOTERS {
        let reason =
            format!("a restored cluster can have {MAX_VOTERS} members, and the configuration has {members}: let the others join later");
        return Err(Failure::Failed(reason));
    }
    match config.members.iter().map(|member| directory(out, member.id)).find(|path| path.symlink_metadata().is_ok()) {
        Some(path) => Err(Failure::Failed(format!("{} exists already: move it away, or choose another --out", path.display()))),
        None => Ok(()),
    }
}

fn refuse_small_disk(room_bytes: u64, config: &Config, out: &Path) -> Result<(), Failure> {
    let needed = (room_bytes + RESTORE_SPARE_BYTES) * config.members.len() as u64;
    let free = free_bytes(out.ancestors().find(|path| path.exists()).unwrap_or(Path::new(".")));
    if free >= needed {
        return Ok(());
    }
    let (out, free, needed) = (out.display(), free >> 20, needed.div_ceil(1 << 20));
    Err(Failure::Failed(format!("{out} has {free} MiB free, and the directories need {needed} MiB or more: choose another --out")))
}

/// Order: fill and sync all directories inside a temporary one, close them, move them out, sync `out`.
fn write(config: &Config, out: &Path, fill: impl FnOnce(Vec<Founder>) -> Result<Restored, BackupError>) -> Result<Restored, BackupError> {
    let draft = TempDir::with_prefix_in(UNFINISHED, out)?;
    guest::remove_at_stop(draft.path());
    let mut founders = Vec::new();
    for member in &config.members {
        let data = DataDir::open(&directory(draft.path(), member.id), OpenMode::Create)?;
        founders.push(Founder { node: member.id, member: peer_node(member), data });
    }
    let restored = fill(founders)?;
    for member in &config.members {
        fs::rename(directory(draft.path(), member.id), directory(out, member.id))?;
    }
    sync_folder(out)?;
    Ok(restored)
}

impl Report {
    fn show(&self) -> Result<(), Failure> {
        let mut new =
            vec![("new cluster", format!("{}, from index {}", self.cluster_id, self.index)), ("written", self.directories.join(", "))];
        new.extend(self.supersedes.iter().map(|old| ("supersedes", format!("{old}, {SUPERSEDES_IF}"))));
        new.extend(self.member_notes.iter().map(|note| ("members", note.clone())));
        new.extend(self.time_note.clone().map(|note| ("time", note)));
        new.extend([self.access.fields(), self.lines.fields()].concat());
        match &self.next {
            Some(next) => new.extend([("catching up", "sells nothing until `holdfast catch-up end`".to_owned()), ("next", next.clone())]),
            None => new.push(("open", "sells at once, also the units and seats that were sold after the backup".to_owned())),
        }
        output::fields(&new)?;
        output::line("")?;
        self.warning.map_or(Ok(()), output::line)
    }
}
