//! What a node and a command need of their process alike: its log, its signals, its files, and its end.
//!
//! Promises: logging never waits, and a process that has decided to end does so within a bounded time, whatever hangs.
//!
//! The crate knows nothing of stock, Raft or HTTP, so that the command line can use it without the server.
//!
//! | module | holds |
//! |---|---|
//! | `exit`, `leave`, `stay_down`, `locks` | exit codes; ending after a fault, or waiting instead; locks whose poisoning ends the process |
//! | `log`, `terminal`, `stop` | the log on standard error; escaping what could manipulate a terminal; signals |
//! | `systemd` | reporting a successful start; priorities in the journal |
//! | `confined` | a child process with limits on memory and time |
//! | `bounded_file`, `platform` | reading small files; the limit on open files, and huge pages |

pub mod bounded_file;
pub mod confined;
pub mod exit;
mod leave;
pub mod limits;
pub mod locks;
pub mod log;
mod platform;
pub mod stay_down;
pub mod stop;
pub mod systemd;
pub mod terminal;

pub use leave::leave;
pub use platform::{disable_huge_pages, raise_open_files};
