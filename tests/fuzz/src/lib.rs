//! The fuzz targets of all crates, by name. Each crate has its own in `fuzz.rs`.

use holdfast_api::fuzz::TARGETS as API;
use holdfast_inventory::fuzz::TARGETS as INVENTORY;
use holdfast_node::fuzz::TARGETS as NODE;
use holdfast_raft::fuzz::TARGETS as RAFT;
use holdfast_storage::fuzz::TARGETS as STORAGE;

/// A promise of any crate about bytes from outside.
#[derive(Clone, Copy)]
pub struct Promise {
    /// Name of its target.
    pub name: &'static str,
    /// Panics if it is broken.
    pub check: fn(&[u8]),
    /// The first inputs of the fuzzer.
    pub seeds: fn() -> Vec<Vec<u8>>,
}

/// The promises of all crates.
pub fn promises() -> Vec<Promise> {
    macro_rules! of {
        ($($targets:ident),*) => {
            [$($targets.iter().map(|of| Promise { name: of.name, check: of.check, seeds: of.seeds }).collect::<Vec<_>>()),*].concat()
        };
    }
    of!(API, INVENTORY, STORAGE, RAFT, NODE)
}

/// The check of a promise.
///
/// # Panics
/// If no crate has a promise of this name, although the manifest lists its target.
pub fn check(name: &str) -> fn(&[u8]) {
    promises().iter().find(|promise| promise.name == name).map(|promise| promise.check).expect("a promise of this name")
}
