//! The program `holdfast`: the root of its command line, and the commands that run a node or open its files.
//!
//! | crate | holds |
//! |---|---|
//! | this one | `cli`, the root; `init` with `enroll` and `install`, `setup`, `deploy`, `serve`, `config_check`, `dev`, `backup` with `restore`, `verify`, `readmit`, `kubernetes`; `guest`, which spares a node's memory; the generated help |
//! | `node/cli` | every command that only calls a cluster |
//! | `node/server` | one node: configuration, start, stop, runtime |
//! | `node/http`, `node/listen`, `node/access` | the endpoints; connections; keys and tokens |
//! | `node/process` | log, signals and exit codes |
//!
//! The crate is a library, so that tests can build their own program with a disk that fails.

mod backup;
pub mod cli;
mod config_check;
mod deploy;
mod dev;
mod failure;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod guest;
mod init;
mod kubernetes;
mod limits;
mod readmit;
mod serve;
mod setup;
mod stopped;
mod verify;

pub use holdfast_node_http::metrics;
pub use holdfast_node_process::exit;
pub use holdfast_node_server as server;
pub use holdfast_node_server::config;
