//! `holdfast monitor`: lists and removes the monitors of backups and webhook senders. It also runs a command that copies a backup to
//! another site, and reports the copy to the cluster.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use std::{env, fs, io};

use clap::{Args, Subcommand};
use holdfast_client::api::{BackupReport, Monitor, MonitorKind, WorkReport};
use holdfast_inventory::{MAX_BUYER_BYTES, NameError, check_visible};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::MONITOR_WITHIN;
use crate::output::{self, or_dash};
use crate::values::read_duration;

/// Name prefix of an empty marker file in a continuous backup's folder. The rest of the name identifies the cluster. The file's
/// modification time says when the backup was last up to date. The backup files cannot show that, because none is written while the cluster
/// is idle.
pub const CLUSTER_FILE: &str = "cluster-";

/// Environment variable that takes the place of the host name in a monitor's default name.
pub const HOST_VARIABLE: &str = "HOLDFAST_MONITOR_HOST";

/// Show whether backups and webhook senders keep up.
///
/// Each of them reports to the cluster. One that stops or falls behind becomes overdue, which raises an alert and fails
/// `holdfast doctor`.
#[derive(Debug, Args)]
pub(crate) struct MonitorArgs {
    #[command(subcommand)]
    command: MonitorCommand,
}

#[derive(Debug, Subcommand)]
enum MonitorCommand {
    /// List what each program has reported.
    List(Endpoints),
    /// Stop watching a program that is gone for good.
    Remove {
        /// Its name in the list.
        #[arg(value_parser = read_name)]
        name: String,
        #[command(flatten)]
        endpoints: Endpoints,
    },
    /// Run a command that copies a backup to another site, and report how new the copy is. It needs a key with the role backup.
    Offsite(OffsiteArgs),
}

#[derive(Debug, Args)]
struct OffsiteArgs {
    /// The name of this copy in `holdfast monitor list`. Default: this machine's host name.
    #[arg(long, value_parser = read_name)]
    name: Option<String>,
    /// What the command copies: the folder of a continuous backup, or a backup file.
    #[arg(long, value_name = "PATH", default_value = ".")]
    backup: PathBuf,
    /// The copy is overdue when its newest data is this old.
    #[arg(long, value_name = "TIME", default_value = "1h", value_parser = read_within)]
    within: Duration,
    #[command(flatten)]
    endpoints: Endpoints,
    /// The command, such as `restic backup .`. It runs even if the cluster is down.
    #[arg(last = true, required = true, value_name = "COMMAND")]
    command: Vec<String>,
}

impl MonitorArgs {
    pub(crate) fn json(&self) -> bool {
        let (MonitorCommand::List(endpoints)
        | MonitorCommand::Remove { endpoints, .. }
        | MonitorCommand::Offsite(OffsiteArgs { endpoints, .. })) = &self.command;
        endpoints.json
    }
}

pub(crate) async fn run(args: MonitorArgs) -> Result<(), Failure> {
    match &args.command {
        MonitorCommand::List(endpoints) => list(endpoints).await,
        MonitorCommand::Remove { name, endpoints } => match endpoints.client()?.remove_monitors(name).await? {
            removed if !removed.changed => Err(Failure::Failed(format!("there is no monitor {name}: see `holdfast monitor list`"))),
            removed if endpoints.json => output::json(&removed),
            _ => output::line(&format!("removed {name}. If it still runs, its next report adds it again")),
        },
        MonitorCommand::Offsite(args) => offsite(args).await,
    }
}

async fn list(endpoints: &Endpoints) -> Result<(), Failure> {
    let client = endpoints.health_client()?;
    let monitors = client.health().await?.monitors;
    if endpoints.json {
        return output::json(&monitors);
    }
    let row = |monitor: &Monitor| {
        let state = match monitor.due_at {
            due if due.0 == 0 => "FAILED".to_owned(),
            due if monitor.overdue => format!("OVERDUE since {due}"),
            due if monitor.done_at.is_none() => format!("NOT DONE YET, due at {due}"),
            _ => "ok".to_owned(),
        };
        [monitor.kind.to_string(), monitor.name.clone(), or_dash(monitor.done_at), state]
    };
    output::table(["KIND", "NAME", "DONE UP TO", "STATE"], &monitors.iter().map(row).collect::<Vec<_>>())
}

async fn offsite(args: &OffsiteArgs) -> Result<(), Failure> {
    let name = args.name.clone().unwrap_or_else(|| default_name(None));
    let report = |age| BackupReport::new(name.clone(), vec![work(MonitorKind::Offsite, age, args.within)]);
    let [program, words @ ..] = &args.command[..] else { unreachable!("the command line needs a command") };
    let (began, age) = (Instant::now(), age_of(&args.backup));
    let mut child = Command::new(program).args(words).spawn();
    // Register the monitor before the copy ends, so that it becomes overdue even if no copy ever succeeds.
    send(&args.endpoints, &report(None)).await;
    let status = child.as_mut().map_err(|error| error.to_string()).and_then(|child| child.wait().map_err(|error| error.to_string()));
    match status.map_err(|error| Failure::Failed(format!("cannot run {program}: {error}")))? {
        status if status.success() => send(&args.endpoints, &report(Some(age?.saturating_add(began.elapsed())))).await,
        status => return Err(Failure::Failed(format!("{program} has failed: {status}"))),
    }
    Ok(())
}

/// The time since a backup was last up to date, by its modification time. If a wrong clock has put that time in the future, the distance to
/// it counts as the age, so that the backup does not look fresh.
fn age_of(backup: &Path) -> Result<Duration, Failure> {
    let current_at = || {
        if !backup.is_dir() {
            return backup.metadata()?.modified();
        }
        let file = fs::read_dir(backup)?.flatten().find(|entry| entry.file_name().to_string_lossy().starts_with(CLUSTER_FILE));
        file.ok_or_else(|| io::Error::other("it is not the folder of a continuous backup"))?.metadata()?.modified()
    };
    current_at().map(|at| at.elapsed().unwrap_or_else(|ahead| ahead.duration())).map_err(|error| {
        Failure::Failed(format!("the copy does not count, because --backup {} has no known age: {error}", backup.display()))
    })
}

/// Sends `report` to the cluster. A failure is only a warning, because copying the backup matters more than reporting it.
async fn send(endpoints: &Endpoints, report: &BackupReport) {
    let sent = async { endpoints.impatient_client()?.report_backup(report).await.map_err(Failure::from) };
    if let Err(failure) = sent.await {
        output::warning(&format!("warning: the cluster has not recorded the copy: {}", failure.detail()));
    }
}

/// Builds the report that a backup or a webhook sender sends to the cluster. `age` is the time since it was last up to date, if known. It
/// becomes overdue when that time reaches `within`.
pub fn work(kind: MonitorKind, age: Option<Duration>, within: Duration) -> WorkReport {
    WorkReport::new(kind, age.map(millis), millis(within.min(*MONITOR_WITHIN.end())))
}

pub(crate) fn millis(time: Duration) -> u64 {
    time.as_millis().try_into().unwrap_or(u64::MAX)
}

/// Builds a monitor's default name from the host name and `path`, such as `backup-1:/var/lib/holdfast-backups`.
pub fn default_name(path: Option<&Path>) -> String {
    let host = env::var(HOST_VARIABLE)
        .or_else(|_| fs::read_to_string("/proc/sys/kernel/hostname"))
        .or_else(|_| env::var("HOSTNAME"))
        .unwrap_or_else(|_| "localhost".into());
    let path =
        path.map(|path| format!(":{}", std::path::absolute(path).unwrap_or_else(|_| path.to_owned()).components().as_path().display()));
    let name: String =
        host.trim().chars().chain(path.unwrap_or_default().chars()).map(|c| if c.is_ascii_graphic() { c } else { '_' }).collect();
    name[name.len().saturating_sub(MAX_BUYER_BYTES)..].to_owned()
}

/// Reads the name of a monitor.
pub fn read_name(text: &str) -> Result<String, NameError> {
    check_visible(text).map(|()| text.to_owned())
}

pub(crate) fn read_within(text: &str) -> Result<Duration, String> {
    Some(read_duration(text).map_err(|error| error.to_string())?)
        .filter(|within| MONITOR_WITHIN.contains(within))
        .ok_or_else(|| "must be from 4 seconds to a year".to_owned())
}
