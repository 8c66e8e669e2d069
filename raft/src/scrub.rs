//! Removes the texts of erased orders from the order log of a stopped node.
//!
//! A scrub covers the orders that are erased as of the last entry which the Raft log marks as committed. So the node needs no fresh
//! snapshot, and its next start knows all those erasures again before it fetches any page from a peer.

use std::io;

use holdfast_inventory::{EntryAt, LogIndex};
use holdfast_storage::{DataDir, OpenError, ScrubStep, ScrubbedOrders, set_aside_in};
use thiserror::Error;

use crate::ReplayError;
use crate::replay::replay_committed;
use crate::stores::Stores;

/// The result of a scrub.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scrubbed {
    /// The last entry that the node knows to be committed. The scrub covers all erasures up to it.
    pub index: LogIndex,
    /// The last erasure up to `index`. If there is none, the order log was left unchanged.
    pub last_erasure: Option<EntryAt>,
    /// The number of orders that those erasures cover.
    pub erased_orders: usize,
    /// What the scrub changed in the order log.
    pub orders: ScrubbedOrders,
    /// Whether the Raft log and the snapshots are clean too. Otherwise the node cleans them after its next start.
    pub is_log_clean: bool,
}

/// Why an order log was not scrubbed.
#[derive(Debug, Error)]
pub enum ScrubError {
    /// The directory cannot be opened, or its log cannot be replayed.
    #[error(transparent)]
    Replay(#[from] ReplayError),
    /// Damage was found now, or earlier and history is still missing. A scrub would remove what may be the last copy of that history.
    #[error(
        "damage was found, and {0} was set aside: start the node, wait until `holdfast status` shows no gap or accept it, and scrub again"
    )]
    Damage(String),
    /// The disk has no room for the scrubbed copy of the order log.
    #[error("{0}: make room on this disk, and scrub again; the order log is as it was")]
    NoRoom(io::Error),
    /// Writing the scrubbed copy failed.
    #[error("the scrub failed, and no order was lost: {0}")]
    Copy(io::Error),
}

/// Scrubs the directory of a stopped node. It may be interrupted at any point, also by a power cut. Blocks.
pub fn scrub(data: &DataDir, progress: &mut dyn FnMut(ScrubStep)) -> Result<Scrubbed, ScrubError> {
    let set_aside = set_aside_in(data.path());
    let stores = open(data)?;
    if let Some(new) = set_aside_in(data.path()).into_iter().find(|name| !set_aside.contains(name)) {
        return Err(ScrubError::Damage(new));
    }
    let (state, orders) = replay_committed(data, stores)?;
    let (index, last_erasure, erased_orders) = (state.last_index(), state.last_erasure(), state.erased().len());
    let awaits_history = orders.missing().iter().any(|range| state.accepted_gaps().since(range.entries()).is_none());
    drop(state);
    if let Some(kept) = set_aside.into_iter().next().filter(|_| awaits_history && last_erasure.is_some()) {
        return Err(ScrubError::Damage(kept));
    }
    let explained =
        |error: io::Error| if error.kind() == io::ErrorKind::StorageFull { ScrubError::NoRoom(error) } else { ScrubError::Copy(error) };
    let orders = last_erasure.map(|_| data.scrub_orders(orders, index, progress)).transpose().map_err(explained)?.unwrap_or_default();
    let is_log_clean = last_erasure.is_none_or(|last| last.index <= data.cleaning().log);
    Ok(Scrubbed { index, last_erasure, erased_orders, orders, is_log_clean })
}

/// Opens the stores as a start does, but does not increment the incarnation.
fn open(data: &DataDir) -> Result<Stores, ReplayError> {
    let identity = data.peek()?.ok_or_else(|| OpenError::NoData(data.path().to_owned()))?;
    let damage = data.suspect_orders()?;
    let stores = Stores::read(data)?;
    stores.refuse(&identity, data)?;
    Ok(stores.mend(data, damage)?)
}
