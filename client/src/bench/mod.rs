//! A load generator for your own cluster: how many orders it takes, how fast it answers, and whether the answers are right.
//!
//! Promises: latency counts from when a request *should* have been sent. Different outcomes are counted separately and never added up. The
//! report says if the generator itself was the bottleneck. A run is bounded in time, connections and memory; an interrupt ends it soon,
//! with the results so far. It creates its own SKUs, `bench-…`, and closes them at the end. Their orders stay in the cluster until it
//! forgets them.
//!
//! Outside `joined` and `browsers`, a request costs one write and one read on one thread, without an HTTP library or a timer: on a shared
//! machine, the generator takes its processor time away from the nodes.
//!
//! | module | holds |
//! |---|---|
//! | `run`, `settings`, `error`, `limits` | a run from its caller's view |
//! | `ladder`, `rate`, `flash`, `mix`, `batch` | one benchmark each |
//! | `purchase`, `joined`, `lean` | whole purchases: as single requests, joined by the client, and joined by the generator itself |
//! | `overload` | purchases made against purchases offered, with confirms judged apart from holds |
//! | `browsers` | crowds on the shop page, each browser with its own connection: an opening, and a stream of visits |
//! | `line` | the same sale with direct orders and with a waiting line |
//! | `session`, `measure`, `load` | the cluster and the run's SKUs; one measurement over all threads |
//! | `thread`, `worker`, `connection`, `pacer`, `schedule` | one thread: its connections, and which sends when |
//! | `work`, `outcome`, `mixed`, `request`, `answer`, `target` | what is requested, as bytes and back |
//! | `tally`, `histogram`, `zipf` | counts, latencies, random SKUs |
//! | `machine`, `listeners`, `servers`, `serial`, `generator`, `fetch` | processor time and memory of the nodes and of the generator |
//! | `recorder`, `check` | every call, checked by the oracle |
//! | `report` | JSON, tables, HTML page |

mod answer;
mod batch;
pub mod browsers;
mod check;
mod connection;
mod error;
mod fetch;
mod flash;
mod generator;
mod histogram;
pub mod joined;
mod ladder;
mod lean;
pub mod limits;
pub mod line;
mod link;
mod listeners;
mod load;
mod machine;
mod measure;
mod mix;
mod mixed;
mod outcome;
pub mod overload;
mod pacer;
pub mod purchase;
mod rate;
mod recorder;
pub mod report;
mod request;
mod run;
mod schedule;
mod serial;
mod servers;
mod session;
mod settings;
mod tally;
mod target;
mod thread;
mod work;
mod worker;
mod zipf;

pub use error::BenchError;
pub use generator::Generator;
pub use histogram::Histogram;
pub use mix::Mix;
pub use mixed::Shares;
pub use report::Report;
pub use run::{Mode, run};
pub use serial::Serial;
pub use settings::{Progress, Settings, Watcher};
pub use tally::{Counts, Slot};
pub use zipf::Zipf;
