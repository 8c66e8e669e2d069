//! Keeps a tool that loads the state out of the memory that a node on the same machine needs. That node would refuse orders.
//!
//! Nobody knows beforehand what a replay takes, so a thread watches, and ends the process in time. That is as safe as a kill, which each of
//! these tools survives. The reserves are only estimates, so an operator can turn the watch off.

use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::thread;

use holdfast_node_cli::failure::Failure;
use holdfast_node_process::leave;
use holdfast_node_process::locks::locked;
use holdfast_node_server::neighbours::{Neighbours, own_bytes};

use crate::limits::{GUEST_ALLOWED_BYTES, GUEST_LOOK, GUEST_MARGIN_BYTES};

/// With the value `off`, a tool takes the memory that it needs.
const GUARD_VARIABLE: &str = "HOLDFAST_MEMORY_GUARD";

static UNFINISHED: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Watches until the process ends. `json` says how the command reports a failure.
pub(crate) fn spare_nodes(json: bool) {
    // If memory runs out all the same, the kernel shall kill this process, and not a node.
    std::fs::write("/proc/self/oom_score_adj", "1000").ok();
    if std::env::var_os(GUARD_VARIABLE).is_some_and(|value| value == "off") {
        return;
    }
    let Some(nodes) = Neighbours::find() else { return };
    let allowed = own_bytes() + GUEST_ALLOWED_BYTES;
    let watch = move || {
        while own_bytes() <= allowed || nodes.spare_bytes().is_none_or(|spare| spare >= GUEST_MARGIN_BYTES) {
            thread::sleep(GUEST_LOOK);
        }
        let failure = Failure::Failed(format!(
            "stopped at {} MiB, because a node on this machine needs the rest of the memory to keep selling. This says nothing about the \
             data: run the command on another machine, add memory, or stop that node. To run it here all the same, set {GUARD_VARIABLE}=off. \
             The node may then refuse orders until the command ends",
            own_bytes() >> 20
        ));
        for path in locked(&UNFINISHED).iter() {
            std::fs::remove_dir_all(path).ok();
        }
        leave(failure.message(json), failure.exit())
    };
    thread::Builder::new().name("spare-nodes".into()).spawn(watch).ok();
}

/// Removes this temporary directory if the watch ends the process.
pub(crate) fn remove_at_stop(directory: &Path) {
    locked(&UNFINISHED).push(directory.to_owned());
}
