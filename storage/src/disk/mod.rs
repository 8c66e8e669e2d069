//! What all stores share: files, checked values, syncs, and what happens when one fails.
//!
//! | file | holds |
//! |---|---|
//! | `files`, `chance` | files and randomness: the system's, or a simulation's |
//! | `durable_file`, `frame`, `queue`, `lock` | files replaced atomically; values with a checksum; bounded queues; the directory's lock |
//! | `syncer`, `poison`, `watchdog`, `bell` | the sync; a store after a failure; a disk that hangs; the signal that wakes a writer |
//! | `removal`, `rewrite` | removing a large file without delaying a sync; writing a deleted one again |
//! | `open_error`, `abort` | why a directory was not opened; crash points for tests |
//!
//! A simulation replaces files, randomness and threads. Each replacement is an import in one small file: `files`, `bell` and `chance`
//! here, `worker` in `log` and `orders`, and in other crates `raft/src/system/net.rs`, `blocking.rs`, `chance.rs` and
//! `node/server/src/runtime/clock.rs`. With the feature `simulation` the import names the simulated item, otherwise the operating
//! system's. There is no trait in between, so the product pays nothing, and a simulation runs the product's own recovery. No product may
//! be built with that feature, so `tests/cluster-sim/` is outside of the workspace.

pub mod abort;
pub(crate) mod bell;
pub(crate) mod chance;
pub(crate) mod durable_file;
pub(crate) mod files;
pub(crate) mod frame;
pub(crate) mod lock;
pub(crate) mod open_error;
pub(crate) mod poison;
pub(crate) mod queue;
pub(crate) mod removal;
pub(crate) mod rewrite;
pub(crate) mod syncer;
pub(crate) mod watchdog;
