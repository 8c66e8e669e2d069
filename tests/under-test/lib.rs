//! Whole-system tests of Holdfast. The tests are in `tests/system`; they use `holdfast-harness` through this crate.
//!
//! *Architecture invariant:* only the binary `holdfast-under-test` links the server.
//!
//! | module | holds |
//! |---|---|
//! | `chaos` | random faults on a real cluster, checked by the oracle |
//! | `console` | sessions printed in documents |

#[path = "../chaos/mod.rs"]
pub mod chaos;
pub mod console;

pub use holdfast_harness::*;

/// Path of the program under test; only an integration test knows it, at compile time.
#[macro_export]
macro_rules! program {
    () => {
        env!("CARGO_BIN_EXE_holdfast-under-test")
    };
}

// A dependency only so that this feature turns on the simulator's own.
#[cfg(feature = "planted-bugs")]
use holdfast_sim as _;
