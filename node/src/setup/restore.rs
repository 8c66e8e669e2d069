//! Restores a backup onto machines, and makes the operator's folder that of the new cluster. Its ids begin at 1 again.
//!
//! Order: write the nodes' files and data into the folder; deliver each node; delete the data here; take the new nodes into the folder;
//! start them. Two restores make two clusters, so a repetition goes on with the first. No node starts while a copy of its data is left here,
//! because a later run must never put that back.

use std::fs;
use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_cli::whole_file::{UNFINISHED, sync_folder};
use holdfast_node_server::config::Member;
use serde::{Deserialize, Serialize};
use tempfile::TempDir;

use super::SetupArgs;
use super::machine::Machine;
use super::survey::Survey;
use crate::backup::restore::Checked;
use crate::init::folder::{CONFIG, Draft, KEY, SECRET, node_folder, read, replace};
use crate::init::install::Files;
use crate::init::install::backup::Kept;
use crate::init::install::step::Step;
use crate::init::top::Top;
use crate::init::{self, edit, founded, shell};

/// In the operator's folder: one like it for the new cluster, with the file [`PROGRESS`].
const RESTORING: &str = "restoring";
const PROGRESS: &str = "restore.json";

/// A restore whose data is written.
#[derive(Serialize, Deserialize)]
struct Written {
    /// What the operator has asked for.
    request: String,
    /// The name of the folder with the data.
    out: String,
    /// The old and the new one.
    clusters: [String; 2],
}

pub(super) async fn run(args: &SetupArgs, backup: &Path) -> Result<(), Failure> {
    let (top, nodes, place) = (Top::read(&args.dir)?, init::members(&args.hosts)?, args.dir.join(RESTORING));
    let request = format!("{} {:?} {:?} {:?}", backup.display(), args.wanted, args.start, args.hosts);
    let (mut lacking, earlier) = (Vec::new(), progress(&args.dir));
    for node in &nodes {
        let (installed, key) = (Machine::new(node, &args.user).inspect()?, read(&place.join(node_folder(node.id)).join(KEY)).ok());
        lacking.extend(installed.is_none_or(|installed| Some(installed.key) != key).then_some(node));
    }
    let data = |written: &Written, node: &Member| args.dir.join(&written.out).join(node_folder(node.id));
    let goes_on = |written: &Written| {
        written.request == request && lacking.len() < nodes.len() && lacking.iter().all(|node| data(written, node).exists())
    };
    // A new restore is refused unless all machines lack their data.
    let written = match earlier.filter(goes_on) {
        Some(written) => written,
        None => write(args, &top, backup, request).await?,
    };
    let new = Top::read(&place)?;
    for node in lacking {
        Machine::new(node, &args.user).deliver(&new, node.id, &data(&written, node))?;
    }
    delete_data(&args.dir, &written)?;
    written.clusters.iter().try_for_each(|cluster| founded::note(&args.dir, cluster))?;
    adopt(&top, &new)?;
    nodes.iter().try_for_each(|node| Machine::new(node, &args.user).take(&Step::Start { node: node.id, restarts: false }))
}

/// Deletes what a restore has kept for a repetition.
pub(super) fn forget(dir: &Path) -> Result<(), Failure> {
    if let Some(written) = progress(dir) {
        delete_data(dir, &written)?;
        fs::remove_dir_all(dir.join(RESTORING))?;
    }
    Ok(())
}

fn progress(dir: &Path) -> Option<Written> {
    serde_json::from_slice(&read(&dir.join(RESTORING).join(PROGRESS)).ok()?).ok()
}

async fn write(args: &SetupArgs, top: &Top<'_>, backup: &Path, request: String) -> Result<Written, Failure> {
    let checked = Checked::read(backup, args.wanted, args.start)?;
    let survey = Survey::search(args, top, &checked.members()).await?;
    if !survey.0.is_empty() {
        return Err(survey.refusal());
    }
    let room = TempDir::with_prefix_in(UNFINISHED, &args.dir)?;
    let place = room.path().join(RESTORING);
    init::write_for(&args.hosts, &place, Some(&args.dir), &args.naming, args.life)?;
    let new = Top::read(&place)?;
    let mut kept = Vec::new();
    for node in &new.config.members {
        let machine = Machine::new(node, &args.user);
        machine.take(&Step::Receive { node: node.id, files: Files::read(&new.folder(node.id))?, data: None })?;
        // The program of an earlier release does not know this step, and says so.
        kept.extend(machine.ask::<Option<Kept>>(&Step::FindBackup).ok().flatten().map(|backup| (machine.host.clone(), backup)));
    }
    let (old, out) =
        (checked.cluster(), format!("restored-{}", SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()));
    if let Some(newest) = founded::clusters(&args.dir)?.last().filter(|newest| **newest != old && !args.wanted.is_point_in_time()) {
        return Err(Failure::Failed(format!(
            "the backup is of cluster {old}, and lacks all that the folder's newest cluster {newest} has sold: fetch a backup of that one, \
             or {}",
            checked.name_the_point()
        )));
    }
    forget(&args.dir)?;
    let clusters = [old, checked.restore(&place.join(CONFIG), &args.dir.join(&out), &kept)?];
    let written = Written { request, out, clusters };
    replace(&place.join(PROGRESS), serde_json::to_vec(&written).map_err(std::io::Error::from)?, SECRET)?;
    fs::rename(&place, args.dir.join(RESTORING)).and_then(|()| sync_folder(&args.dir))?;
    output::line("")?;
    Ok(written)
}

fn delete_data(dir: &Path, written: &Written) -> Result<(), Failure> {
    let out = dir.join(&written.out);
    for entry in fs::read_dir(&out).into_iter().flatten().flatten().filter(|entry| entry.path().is_dir()) {
        discard(dir, &entry.path())?;
    }
    drop(fs::remove_dir(out));
    Ok(())
}

/// Deletes `path` in one step, as far as a later run can see.
fn discard(dir: &Path, path: &Path) -> Result<(), Failure> {
    let bin = tempfile::tempdir_in(dir.join(RESTORING))?;
    Ok(fs::rename(path, bin.path().join("discarded")).and_then(|()| sync_folder(bin.path()))?)
}

/// Gives the folder the nodes of `new` instead of its own.
fn adopt(top: &Top<'_>, new: &Top<'_>) -> Result<(), Failure> {
    for old in top.folders.keys().map(|id| top.folder(*id)).chain(top.gone.iter().map(|id| top.gone_mark(*id))) {
        discard(top.dir, &old)?;
    }
    for id in new.folders.keys() {
        let draft = Draft::begin(&top.folder(*id), "repeat this command")?;
        Files::read(&new.folder(*id))?.0.iter().try_for_each(|(name, content)| replace(&draft.path().join(name), content, SECRET))?;
        draft.finish()?;
    }
    edit::write_members(&top.dir.join(CONFIG), &new.config.members)?;
    shell::follow(&top.dir.join(shell::FILE), &new.config.members)
}
