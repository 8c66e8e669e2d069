//! Causes each fault and collects evidence that it happened.
//!
//! A fault of nodes may leave some of them stopped; the caller restarts them. A fault of the surroundings (links, clients) restores them
//! itself. So one of each can happen at the same time.

mod cable;
mod clients;
mod clock;
mod copies;
pub mod crash;
mod damage;
pub mod five;
mod full;
mod half_broken;
mod hostile;
mod identity;
mod members;
mod memory;
mod network;
mod pause;
mod power;
mod rotation;
mod scarce;
mod scrub;
pub mod slow;
mod snapshot;
mod standby;
pub mod starved;
mod sync;
mod transfers;

use std::sync::Arc;

use anyhow::Result;
use holdfast_workload::half_broken::Handicap;
use rand::rngs::StdRng;

use super::crowd::Crowd;
use super::fault::{FaultKind, Made};
use super::links::Links;
use super::machine::Machine;
use super::site::Site;

/// The surroundings of the nodes.
#[derive(Debug)]
pub struct Surroundings {
    /// The links between them.
    pub links: Arc<Links>,
    /// The buyers.
    pub crowd: Arc<Crowd>,
}

/// The reason why this build can never cause a fault.
fn never(kind: FaultKind) -> Option<&'static str> {
    match kind {
        FaultKind::F2 if !cfg!(feature = "abort-points") => Some("this build has no abort points (feature abort-points)"),
        _ => None,
    }
}

/// The reason why this machine cannot cause a fault.
pub fn why_not(kind: FaultKind, machine: &Machine) -> Option<String> {
    let lacking = match kind {
        FaultKind::F13 | FaultKind::F16 => machine.no_disks.as_deref(),
        FaultKind::F14 | FaultKind::F15 => machine.no_strace.as_deref(),
        FaultKind::F27 => machine.no_cables.as_deref(),
        _ => None,
    };
    never(kind).or(lacking).map(str::to_owned)
}

/// Whether a fault needs the proxies between nodes.
pub fn needs_proxies(kind: FaultKind) -> bool {
    use FaultKind::{F6, F7, F8, F9, F10, F11, F44};
    matches!(kind, F6 | F7 | F8 | F9 | F10 | F11 | F44)
}

/// Whether a kind is one of the [`routines`](super::routines), which go on beside the faults.
pub fn is_routine(kind: FaultKind) -> bool {
    use FaultKind::{F28, F29, F30, F31, F33, F34, F35, F36, F37, F38, F39, F43, F45, F49, F50, F51};
    matches!(kind, F28 | F29 | F30 | F31 | F33 | F34 | F35 | F36 | F37 | F38 | F39 | F43 | F45 | F49 | F50 | F51)
}

/// Whether a fault has a cluster of its own, which is slow or has five voters.
pub fn has_own_cluster(kind: FaultKind) -> bool {
    matches!(kind, FaultKind::F32 | FaultKind::F48)
}

/// Whether a fault affects the surroundings.
pub fn is_around(kind: FaultKind) -> bool {
    use FaultKind::{F6, F7, F8, F9, F10, F11, F12, F24, F25, F26, F44};
    matches!(kind, F6 | F7 | F8 | F9 | F10 | F11 | F12 | F24 | F25 | F26 | F44)
}

/// Whether a fault needs working links, because it checks a node that must reach the others, or a change that they must complete.
pub fn needs_fair_links(kind: FaultKind) -> bool {
    use FaultKind::{F18, F19, F21, F22, F23, F27, F40, F42, F46, F47, F48};
    matches!(kind, F18 | F19 | F21 | F22 | F23 | F27 | F40 | F42 | F46 | F47 | F48)
}

/// Whether a fault can be caused yet. A scrub needs an erasure.
pub fn is_ready(kind: FaultKind, around: &Surroundings) -> bool {
    kind != FaultKind::F40 || !around.crowd.recorder.erased().is_empty()
}

/// Whether a fault has so many variants that it comes more often than others.
pub fn is_often(kind: FaultKind) -> bool {
    matches!(kind, FaultKind::F21 | FaultKind::F22)
}

/// Causes a fault of nodes.
pub async fn make(kind: FaultKind, site: &mut Site, crowd: &Crowd, random: &mut StdRng) -> Result<Made> {
    let recorder = &crowd.recorder;
    match kind {
        FaultKind::F1 => crash::kill(site, random).await,
        FaultKind::F2 => crash::at_a_point(site, random).await,
        FaultKind::F3 => crash::kill_in_recovery(site, random).await,
        FaultKind::F4 => pause::leader(site, random).await,
        FaultKind::F5 => pause::any(site, random).await,
        FaultKind::F13 => power::cut(site, crowd, random).await,
        FaultKind::F14 => sync::fails(site, random).await,
        FaultKind::F15 => sync::is_slow(site, random).await,
        FaultKind::F16 => full::fill(site, random).await,
        FaultKind::F17 => damage::damage(site, random).await,
        FaultKind::F18 => identity::exchange(site, random).await,
        FaultKind::F19 => clock::wrong(site, random).await,
        FaultKind::F20 => scarce::starve(site, random).await,
        FaultKind::F21 => members::change(site, random).await,
        FaultKind::F22 => transfers::storm(site, random).await,
        FaultKind::F23 => snapshot::lag(site).await,
        FaultKind::F27 => cable::pull(site, random).await,
        FaultKind::F40 => scrub::scrub(site, recorder, random).await,
        FaultKind::F41 => rotation::rotate(site, random).await,
        FaultKind::F42 => standby::follow(site, recorder).await,
        FaultKind::F46 => copies::make(site, random).await,
        FaultKind::F47 => starved::kill_leader(&mut site.cluster).await,
        FaultKind::F48 => five::two_faults(&mut site.cluster, &site.links, crowd, Handicap::draw(random)).await,
        _ => Ok(Made::not_run(never(kind).unwrap_or("it is no fault of nodes"))),
    }
}

/// Causes a fault of the surroundings.
pub async fn make_around(kind: FaultKind, around: &Surroundings, random: &mut StdRng) -> Result<Made> {
    match kind {
        FaultKind::F6 | FaultKind::F7 | FaultKind::F8 | FaultKind::F9 | FaultKind::F10 | FaultKind::F11 => {
            network::make(kind, around, random).await
        }
        FaultKind::F12 => clients::impatient(&around.crowd).await,
        FaultKind::F24 => clients::race(&around.crowd, random).await,
        FaultKind::F25 => clients::burst(&around.crowd, random).await,
        FaultKind::F26 => hostile::come(&around.crowd, random).await,
        FaultKind::F44 => half_broken::make(around, random).await,
        _ => Ok(Made::not_run("it is a fault of nodes")),
    }
}
