//! The order log: the history of every order. Its newest part is in sled, and from level 12 on the rest is in volumes. From level 13 on a
//! journal has the newest part too, so that nothing depends on sled's file alone.
//!
//! Each of these modules uses only those above it in the table. `tests/tidy` checks that, and that no files form a circle.
//!
//! | module | holds |
//! |---|---|
//! | `engine` | sled, named nowhere else |
//! | `format` | the encoding of keys, pages, packs, journals and the catalog |
//! | `layers` | the databases, journals and volumes that readers see |
//! | `write` | the memtable, and the writers of the open database and its journal |
//! | `start` | recovery |
//! | `shared` | what handles and threads share; the writer's thread |
//! | `read` | orders, lists and events |
//! | `upkeep` | sealing, dropping, scrubbing, fetching, checking |
//! | `handle` | the interface |
//!
//! The order log is keyed by log position: the index of a Raft entry, and the position of an event within that entry. A page holds events
//! of one entry from a position on, and has at most 4 KiB unless one event is longer. An entry without events has no page. A range that a
//! snapshot skipped is recorded as missing, so history is returned with a gap only if the caller names that gap.
//!
//! Terms used in these files:
//!
//! * An *item* is a key with its value. A *plain* item is stored directly in sled, and not in a pack.
//! * The *writer* is the thread that stores items. It stores the items of many entries together, in one *round*. Until then they wait in
//!   the *memtable*.
//! * A *layer* is one database or one volume. The *open* database is the one being written. To *rotate* is to close it and start a new one.
//!   The *sealer* is the thread that rotates, and that turns closed databases into volumes.
//! * A *journal* is the write-ahead log of one database. A *checkpoint* in it says how far it is synced.
//! * A *SKU mark* is an index record which says that a page has an order of a SKU.
//! * *Open keys* are index keys that wait in memory to be packed. A *run* is a sorted sequence of packs with the keys of one
//!   such set.
//! * To *mask* a page is to remove the texts of erased orders from its decoded events.

#[cfg(not(feature = "simulation"))]
pub(crate) mod engine;
pub(crate) mod format;
pub(crate) mod handle;
pub(crate) mod layers;
#[cfg(test)]
mod packing_tests;
pub(crate) mod read;
#[cfg(test)]
mod sealing_tests;
pub(crate) mod shared;
pub(crate) mod start;
pub(crate) mod upkeep;
pub(crate) mod write;

#[cfg(feature = "simulation")]
pub(crate) use crate::simulated::engine;
