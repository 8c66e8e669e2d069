//! Starts the continuous backup beside a node.

use std::fs;
use std::path::{Path, PathBuf};

use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::monitor;
use holdfast_node_cli::whole_file::sync_folder;
use holdfast_raft::backup::Folder;
use serde::{Deserialize, Serialize};

use super::files::BACKUP_ENVIRONMENT;
use super::{ETC, environment, service};
use crate::init::folder::{SECRET, replace};

pub(super) const UNIT: &str = "holdfast-backup";
pub(super) const OFFSITE_UNIT: &str = "holdfast-restic";
/// Where the unit keeps its files.
pub(crate) const FOLDER: &str = "/var/lib/holdfast-backups";
/// A folder in it with the files of an earlier cluster has this name, and then that cluster's id.
const EARLIER: &str = "earlier-";

#[derive(Serialize, Deserialize)]
pub(crate) struct Started {
    /// Whether it had run with these settings.
    pub(crate) was_running: bool,
    /// Where the files of earlier clusters are.
    pub(crate) set_aside: Vec<PathBuf>,
    pub(crate) host_name: String,
    pub(crate) copies_offsite: bool,
}

/// How far the continuous backup of a machine reaches.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Kept {
    pub(crate) cluster: String,
    pub(crate) index: u64,
    pub(crate) as_of: Time,
}

/// None if this machine has no backup that can be read. Reads only the heads of its files. Blocks.
pub(crate) fn kept() -> Option<Kept> {
    let folder = Folder::read(Path::new(FOLDER)).ok()?;
    let (cluster, index) = (folder.cluster().ok()??, folder.reach()?);
    Some(Kept { cluster: cluster.to_string(), index: index.0, as_of: Time(folder.state_at(index).ok()??.clock.0) })
}

/// Variables that `variables` does not set stay. A needless restart would break a base off.
pub(super) fn start(cluster: &str, variables: &str) -> Result<Started, Failure> {
    let file = Path::new(ETC).join(BACKUP_ENVIRONMENT);
    let old = fs::read_to_string(&file).unwrap_or_default();
    let new = environment::merge(variables, &old);
    let other =
        Folder::read(Path::new(FOLDER)).ok().and_then(|folder| folder.cluster().ok()?).map(|id| id.to_string()).filter(|id| id != cluster);
    let was_running = new == old && other.is_none() && service::is_active(UNIT);
    if !was_running {
        service::systemctl(&["stop", UNIT])?;
        replace(&file, new, SECRET)?;
    }
    if let Some(other) = other {
        set_aside(Path::new(FOLDER), &other)?;
    }
    let entries = fs::read_dir(FOLDER).into_iter().flatten().flatten();
    let set_aside = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(EARLIER)).map(|entry| entry.path()).collect();
    service::enable(UNIT, false)?;
    Ok(Started { was_running, set_aside, host_name: monitor::default_name(None), copies_offsite: service::is_enabled(OFFSITE_UNIT)? })
}

/// The files stay inside the folder, which may be a disk of its own. The bases go last: by them a repetition knows the cluster.
fn set_aside(folder: &Path, cluster: &str) -> Result<(), Failure> {
    let place = folder.join(format!("{EARLIER}{cluster}"));
    fs::create_dir_all(&place)?;
    let mut names: Vec<String> = fs::read_dir(folder)?.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.sort_unstable();
    for name in names.iter().rev().filter(|name| !name.starts_with(EARLIER) && *name != "lost+found") {
        fs::rename(folder.join(name), place.join(name))?;
    }
    sync_folder(&place).and_then(|()| sync_folder(folder))?;
    Ok(())
}
