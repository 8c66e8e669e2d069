//! Clusters of Holdfast for tests and benchmarks: real processes, real sockets, real disks.
//!
//! It sees what a buyer or an operator sees from outside: over HTTP, on the command line, by exit codes. It has its own HTTP client instead
//! of the product's, so that a fault of the client cannot hide one of the server. Every process ends with its test. Nothing sleeps as
//! synchronisation: tests wait for conditions, with the deadlines of [`limits`].
//!
//! *Architecture invariant:* it does not depend on the server. The program under test is a path.
//!
//! | module | holds |
//! |---|---|
//! | `turn`, `skip` | which tests run clusters at the same time; tests that cannot run on this machine |
//! | `ports`, `options`, `process`, `cluster` | a cluster of child processes |
//! | `proc` | state, processor time and memory of a process |
//! | `dev` | a cluster of `holdfast dev` |
//! | `disk` | a file system whose power can be cut |
//! | `cables` | hosts on a network of their own, whose cables can be pulled |
//! | `nginx` | the load balancer of the manual |
//! | `http`, `admission`, `nodes` | an HTTP client; its keys and TLS; which node gets the next attempt |
//! | `operator`, `members`, `keys` | calls of an operator |
//! | `buyer`, `sale`, `report` | one order until its outcome is known; many concurrent orders; their outcome |
//! | `ledger`, `checks` | lists of orders; the checks after a sale, by the oracle |
//! | `feed` | the change feed from its beginning |
//! | `liar` | a proxy that changes the answers of a node |
//! | `command_line`, `files` | runs subcommands and tools; directory trees |
//! | `wait` | waits for a condition |

pub mod admission;
pub mod buyer;
pub mod cables;
pub mod checks;
pub mod cluster;
pub mod command_line;
pub mod dev;
pub mod disk;
pub mod feed;
pub mod files;
pub mod http;
pub mod keys;
pub mod ledger;
pub mod liar;
pub mod limits;
pub mod members;
pub mod nginx;
pub mod nodes;
pub mod operator;
pub mod options;
pub mod ports;
pub mod proc;
pub mod process;
pub mod report;
pub mod sale;
pub mod skip;
pub mod turn;
pub mod wait;
