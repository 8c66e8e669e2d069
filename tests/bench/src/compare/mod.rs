//! Holdfast beside its peers, on the machine that this runs on: ratios, not rates, since machines differ by more than systems do.
//!
//! A round starts one system after the other and measures each under the same load; a ratio is made of figures of one round. Every system
//! is asked on the same cores as its generator. What cannot be run is named.
//!
//! | module | holds |
//! |---|---|
//! | `part`, `run` | what `--only` knows; a whole comparison |
//! | `purchases` | whole purchases: single, joined, through the SDKs, for minutes |
//! | `builds`, `sides`, `prepared` | two builds, in turn: plain orders; with keys; the requests of both sides |
//! | `held_back` | nodes that are slowed on purpose |
//! | `crowds` | orders beside the readers of each public read |
//! | `refusals` | the cost of a refusal and of a read |
//! | `floor`, `bare` | the short comparison that looks for a collapse; its yardstick, a handler that does nothing |
//! | `cell` | who is measured under which load, and what came of it |
//! | `extra`, `row`, `spread`, `results` | figures with their verdicts; their targets; the middle of all rounds; the table |
//! | `wrk`, `subject` | the generator; one system under it |
//! | `holdfast`, `space` | a cluster of the product; its memory |
//! | `peer`, `recommended`, `stack`, `postgresql` | each system in its best form: the product, Redis and `PostgreSQL` |
//! | `disk` | a disk with slower syncs |

pub mod bare;
pub mod builds;
pub mod cell;
mod crowds;
pub mod disk;
pub mod extra;
pub mod floor;
pub mod held_back;
pub mod holdfast;
pub mod limits;
pub mod part;
pub mod peer;
pub mod postgresql;
mod prepared;
mod purchases;
pub mod recommended;
pub mod refusals;
pub mod results;
pub mod row;
pub mod run;
pub mod sides;
pub mod space;
pub mod spread;
pub mod stack;
pub mod subject;
pub mod wrk;

pub use self::part::Part;
pub use self::purchases::Side;
pub use self::results::Results;
pub use self::run::Compare;
