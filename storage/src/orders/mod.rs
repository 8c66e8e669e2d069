//! The order log: the history of every order, in sled.
//!
//! | file | holds |
//! |---|---|
//! | `order_log`, `changes` | the interface; current statuses of many orders |
//! | `core`, `memtable`, `key_set` | what handles and the writer share; unwritten items; keys in memory |
//! | `engine`, `keys`, `place` | sled, named nowhere else; its keys; places in history |
//! | `items` | what is written, in all its forms |
//! | `packs`, `open_keys`, `runs`, `filter` | those of level 11: many items in one value; keys that wait for a pack; keys with a hash |
//! | `pages`, `statuses`, `marks` | the stored items: events, current statuses, and which pages have orders of a SKU |
//! | `order_reader`, `biography` | an order, put together from all that the log has of it; its events |
//! | `status_reader`, `later`, `options`, `marked_pages` | looking up statuses, partial returns, options, and a SKU's pages |
//! | `seats` | which events have the seats of an order |
//! | `page_writer`, `packer`, `worker` | the thread that writes |
//! | `history` | events in order |
//! | `listing`, `references`, `acts` | lists of orders; the acts of operators |
//! | `backfill`, `sku_counts` | pages fetched from a peer; which SKUs a missing range cannot have |
//! | `erased`, `scrub` | masking erased orders; a copy of the database without their texts |
//! | `check`, `segments`, `aside` | a check of the whole history; one of the engine's file before it is opened; damaged databases |
//!
//! The order log is keyed by log position. A page holds events of one entry from a position on, and has at most 4 KiB unless one event is
//! longer. An entry without events has no page. A range that a snapshot skipped is recorded as missing, so history is returned with a gap
//! only if the caller names that gap.

pub(crate) mod acts;
pub(crate) mod aside;
pub(crate) mod backfill;
pub(crate) mod biography;
pub(crate) mod changes;
pub(crate) mod check;
pub(crate) mod core;
#[cfg(not(feature = "simulation"))]
pub(crate) mod engine;
pub(crate) mod erased;
pub(crate) mod filter;
pub(crate) mod history;
pub(crate) mod items;
pub(crate) mod key_set;
pub(crate) mod keys;
pub(crate) mod later;
pub(crate) mod listing;
pub(crate) mod marked_pages;
pub(crate) mod marks;
pub(crate) mod memtable;
mod open_keys;
pub(crate) mod options;
pub(crate) mod order_log;
pub(crate) mod order_reader;
pub(crate) mod packer;
#[cfg(test)]
mod packing_tests;
pub(crate) mod packs;
pub(crate) mod page_writer;
pub(crate) mod pages;
pub(crate) mod place;
pub(crate) mod references;
mod runs;
pub(crate) mod scrub;
mod seats;
mod segments;
pub(crate) mod sku_counts;
pub(crate) mod status_reader;
pub(crate) mod statuses;
pub(crate) mod worker;

#[cfg(feature = "simulation")]
pub(crate) use crate::simulated::engine;
