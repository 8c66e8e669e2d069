//! What the [sealer](crate::orders::upkeep::sealer) remembers between its steps.

use std::collections::BTreeSet;
use std::path::PathBuf;

use holdfast_inventory::LogIndex;

use crate::disk::chance;
use crate::orders::format::log_position::Span;
use crate::orders::format::names::LayerId;
use crate::orders::layers::all::Layers;
use crate::orders::layers::source::Source;

/// The sealer's own state.
pub(crate) struct Sealer {
    /// The number of the newest layer.
    pub(crate) last: u64,
    /// The layers that this process has opened or made, until their files are gone. It removes no other file: an operator may have put it
    /// there.
    pub(crate) own: BTreeSet<LayerId>,
    /// How often the sealer has paused since it last changed the catalog.
    pub(crate) pauses: u64,
    pub(crate) scrub: Option<Scrub>,
    pub(crate) patrol: Patrol,
    pub(crate) salvage: Salvage,
    pub(crate) counted: Option<CountedRoom>,
    /// The closed database of the last attempt to seal one. A second attempt copies its pages, and so needs nothing from sled.
    pub(crate) tried: Option<u64>,
}

/// The room that sealing a closed database takes, from this begin of history on.
#[derive(Clone, Copy)]
pub(crate) struct CountedRoom {
    pub(crate) database: u64,
    pub(crate) begin: LogIndex,
    pub(crate) bytes: u64,
}

/// The search for missing history in the files that were set aside.
#[derive(Default)]
pub(crate) struct Salvage {
    /// The files of the last pass.
    pub(crate) files: Vec<(LayerId, PathBuf)>,
    /// What the running pass has yet to read.
    pub(crate) unread: Vec<(Source, Span)>,
    pub(crate) has_found: bool,
    /// The steps between two passes, and those that are left until the next one.
    pub(crate) backoff: u64,
    pub(crate) rest: u64,
}

/// How far history has been read back in search of damage.
#[derive(Default)]
pub(crate) struct Patrol {
    /// The layer that is read next, or a lower number.
    pub(crate) number: u64,
    /// The next pack of that volume, or the offset in that journal.
    pub(crate) at: u64,
    /// How many steps are skipped.
    pub(crate) rest: u64,
    /// A process begins at a random layer, so that a node that often restarts reads all of them too.
    pub(crate) began_midway: bool,
}

/// A scrub in progress. It has already closed the database that was being written, and started a new one.
pub(crate) struct Scrub {
    /// The scrub covers the erasures up to this entry.
    pub(crate) index: LogIndex,
    /// The numbers of the volumes that the scrub has not read yet.
    pub(crate) unread: Vec<u64>,
}

impl Sealer {
    pub(crate) fn of(layers: &Layers) -> Self {
        let catalog = layers.catalog();
        let (own, last) = (catalog.named(), catalog.last_number());
        let number = own.iter().nth(usize::from(chance::random::<u16>()) % own.len()).map_or(0, |layer| layer.number());
        let patrol = Patrol { number, began_midway: true, ..Patrol::default() };
        Self { last, own, pauses: 0, scrub: None, patrol, salvage: Salvage::default(), counted: None, tried: None }
    }
}
