//! What buyers and operators do to a cluster, and what they must hear. Chaos and the simulation of whole nodes both run these workloads,
//! each through its own [`Driver`]. Faults stay with the driver. The judges of orders, seats and choices are the client's oracle.
//!
//! *Architecture invariant:* a seed repeats its run. Random numbers come from an [`Actor`], time from tokio and the [`Recorder`], and no
//! collection has hash order.
//!
//! | module | holds |
//! |---|---|
//! | `stage`, `actor` | the driver and what a run shares; random numbers and the retry loop |
//! | `request`, `recorder` | requests and answers; their history for the oracle |
//! | `joined` | attempts of several actors in one request |
//! | `ware`, `shop`, `buyer`, `life` | SKUs; those of every run; orders and their steps; what ordinary buyers do |
//! | `feature` | the list of workloads, and their phases |
//! | `books`, `changes`, `checkouts`, `entered`, `keys`, `lines`, `mishaps`, `money`, `past`, `payments`, `seats`, `settings`, `tour` | the workloads |
//! | `half_broken` | what must hold while the links of one node half work |
//! | `outage` | what must hold after all nodes were away |
//! | `upgrade` | what must hold once no member holds the upgrade |
//! | `closing` | the end of a run: feeds, audits and the oracle |

mod actor;
mod books;
mod buyer;
mod changes;
mod checkouts;
pub mod closing;
mod entered;
mod feature;
pub mod half_broken;
mod joined;
pub mod keys;
pub mod life;
pub mod limits;
mod lines;
mod mishaps;
mod money;
mod outage;
pub mod past;
pub mod payments;
pub mod recorder;
mod request;
pub mod seats;
pub mod settings;
pub mod shop;
mod stage;
pub mod tour;
pub mod upgrade;
mod ware;

pub use actor::Actor;
pub use buyer::Bought;
pub use feature::{Feature, Workload};
pub use recorder::Recorder;
pub use request::{Answer, Missed, Request};
pub use stage::{Cue, Driver, Phase, Scale, Stage, lock};
pub use ware::{NO_LIMIT, Ware};
