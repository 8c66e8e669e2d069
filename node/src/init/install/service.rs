//! The units of `deploy`, driven through `systemctl`.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;

use crate::init::folder::{PUBLIC, replace};

pub(super) fn unit(node: NodeId) -> String {
    format!("holdfast@{node}")
}

/// Fails unless this is root on a machine with systemd and the package. Returns the id of the nodes' group.
pub(super) fn require(node: NodeId) -> Result<u32, Failure> {
    if !rustix::process::geteuid().is_root() {
        return Err(Failure::Failed("only root can install a node".into()));
    }
    let has_unit = systemctl(&["show", "--value", "--property=LoadState", &unit(node)])? == "loaded";
    let group = output("id", &["-g", "holdfast"]).ok().and_then(|id| id.parse().ok()).filter(|_| has_unit);
    group.ok_or_else(|| Failure::Failed("this machine lacks the unit holdfast@ or the user holdfast: docs/operating/installing.md".into()))
}

pub(super) fn is_enabled(node: NodeId) -> Result<bool, Failure> {
    Ok(systemctl(&["show", "--value", "--property=UnitFileState", &unit(node)])? == "enabled")
}

pub(super) fn disable(node: NodeId) -> Result<(), Failure> {
    systemctl(&["disable", "--now", &unit(node)]).map(drop)
}

/// Starts the node with `flags`, which no later start gets. The unit deletes their file too, in case this process is killed.
pub(super) fn first_start(node: NodeId, flags: &str) -> Result<(), Failure> {
    let (unit, file) = (unit(node), format!("/run/holdfast-first-start-{node}"));
    replace(Path::new(&file), format!("HOLDFAST_FIRST_START={flags}\n"), PUBLIC)?;
    let started = systemctl(&["start", &unit]);
    drop(fs::remove_file(&file));
    if started.is_err() {
        // Or systemd would go on trying without the flags.
        systemctl(&["stop", &unit])?;
        return Err(Failure::Failed(format!("node {node} has not started: `journalctl -u {unit}` says why")));
    }
    systemctl(&["enable", &unit]).map(drop)
}

pub(super) fn start_backup() -> Result<(), Failure> {
    ["enable", "restart"].iter().try_for_each(|verb| systemctl(&[verb, "holdfast-backup"]).map(drop))
}

fn systemctl(words: &[&str]) -> Result<String, Failure> {
    output("systemctl", words)
}

fn output(program: &str, words: &[&str]) -> Result<String, Failure> {
    let failed = |why: &str| Failure::Failed(format!("`{program} {}` has failed: {why}", words.join(" ")));
    let done = Command::new(program).args(words).stdin(Stdio::null()).output().map_err(|error| failed(&error.to_string()))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if done.status.success() { Ok(text(&done.stdout)) } else { Err(failed(&text(&done.stderr))) }
}
