//! Holdfast beside its peers, on the machine that this runs on: ratios, not rates, since machines differ by more than systems do.
//!
//! A round starts one system after the other and measures each under the same loads, the bare handler again beside every
//! group of them; a ratio is made of cells of one round. Every system is asked by the same generator on the same cores, which takes from
//! each what it costs. What cannot be run is named.
//!
//! | module | holds |
//! |---|---|
//! | `cell` | who is measured under which load, and what came of it |
//! | `row`, `spread`, `results` | ratios with their targets; the middle of all rounds; the tables |
//! | `part` | what `--only` knows |
//! | `run`, `floor` | a whole comparison; the short one that looks for a collapse |
//! | `wrk`, `subject` | the generator; one system under it |
//! | `bare`, `bares` | the yardstick: the handler, and its processes |
//! | `holdfast`, `refusals` | the product; refusals that are what they should be |
//! | `peer`, `recommended`, `etcd`, `etcd_members`, `stack`, `postgresql` | each system in its best form: the product, and the others |
//! | `syncs`, `disk` | the disk alone; the disk with slower syncs |
//! | `purchases` | whole purchases: single, paid later, joined, through the SDKs, for minutes |
//! | `held_back` | nodes that are slowed on purpose |
//! | `growth`, `space` | millions of orders |
//! | `builds` | two builds, in turn |
//! | `sides`, `prepared` | keys, sales, seats and reads, in turn; the requests of both sides |
//! | `crowds` | orders beside the readers of each public read |
//! | `extra` | figures that are no ratios of cells |

pub mod bare;
pub mod bares;
pub mod builds;
pub mod cell;
mod crowds;
pub mod disk;
pub mod etcd;
pub mod etcd_members;
pub mod extra;
pub mod floor;
pub mod growth;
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
pub mod syncs;
pub mod wrk;

pub use self::growth::Growth;
pub use self::part::Part;
pub use self::purchases::Side;
pub use self::results::Results;
pub use self::run::Compare;
