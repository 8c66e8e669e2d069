//! The oracle: checks a cluster by its clients' answers and its ledger, and by nothing else.
//!
//! A [`History`] has every call: when it began and ended, what it requested, what was answered. A [`Ledger`] has every change that the
//! cluster reports, in log order: the change feed from its beginning. [`judge`] replays the ledger and compares the two. It settles calls
//! with an unknown outcome: if the order is in the ledger it was placed, otherwise it was not. A [`Closing`] adds reports of the nodes
//! after the run. [`judge_with_sales`] also takes the [`Sales`] that the SKUs lie in. The history also has the [`Act`]s that cancel a part,
//! change a setting, retire a SKU or erase a buyer.
//!
//! Promises: a correct cluster gives no violation, however many answers its clients missed. Each [`Violation`] names its invariant and the
//! calls involved. Every check sorts and scans, O(n log n) in calls and changes. Memory is about 300 bytes for a call and for an order. At
//! most [`MAX_TOLD`](limits::MAX_TOLD) violations are kept with details.
//!
//! *Architecture invariant:* pure. No IO, no clock, no randomness; times are the caller's microseconds.
//!
//! The caller makes sure that no idempotency key is repeated after the cluster may have forgotten it (an hour by default), that the history
//! has *every* call on these SKUs, failed ones included, and that the ledger is complete, read after the last call, and the same on a
//! majority. [`Ledger::difference`] compares two ledgers.
//!
//! | module | holds |
//! |---|---|
//! | `names`, `body`, `call`, `answer`, `acts`, `history` | what the clients saw |
//! | `ledger`, `reductions` | what the cluster reports; partial returns of orders |
//! | `replay` | the ledger by itself: stock (I2), ids (I10), limits (I11), life cycle of orders (I12), log time (I13) |
//! | `case`, `known`, `hold_terms`, `terms` | the checks' input; which index was known when; how long orders are held; the SKUs' terms |
//! | `sales`, `presales`, `offers` | sales and the lines that they imply; orders before an opening; availability in a sale |
//! | `choices` | a line over a sale, which is judged by itself |
//! | `seats` | the owner of each seat and leg, which a [`SeatBook`] judges by itself |
//! | `settle`, `keys` | calls against orders: nothing lost (I5, I6), nothing invented (I7), one order for a key (I8) |
//! | `adjustments` | the same for adjustments of stock |
//! | `steps` | confirm, release, cancel, extend and reads against the order's life cycle (I5, I7, I16) |
//! | `cancels` | partial cancels against their keys (I5, I7, I8); the window for cancels (I6, I12) |
//! | `settings`, `retirements`, `erasures` | settings that change (I6); retired SKUs (I7, I12); erased buyers (I5, I7) |
//! | `holds` | how long holds last, by the terms and log time (I13) |
//! | `outages` | how much longer they may last after an outage (I13) |
//! | `real_time` | calls in real time against the log's order (I16); holds by the clients' clock (I13) |
//! | `refusals` | whether refusals were justified (I11, I17) |
//! | `clock` | cluster time against the clients' clock (I13) |
//! | `closing` | reports after the run: audits (I6), stranded units (I18), metrics (I24) |
//! | `judge`, `judgement` | runs the checks; the result |

mod acts;
mod adjustments;
mod answer;
mod body;
mod call;
mod cancels;
mod case;
mod choices;
mod clock;
mod closing;
mod erasures;
mod history;
mod hold_terms;
mod holds;
mod judge;
mod judgement;
mod keys;
mod known;
mod ledger;
pub mod limits;
mod names;
mod offers;
mod outages;
mod presales;
mod real_time;
mod reductions;
mod refusals;
mod replay;
mod retirements;
mod sales;
mod seats;
mod settings;
mod settle;
mod steps;
mod terms;

pub use acts::{Act, Deed, Outcome};
pub use answer::{Answer, Read};
pub use body::{Body, BodyId, Line};
pub use call::{Asked, Call, Content, Heard, Step};
pub use choices::ChoiceLine;
pub use closing::{Closing, Counters, SkuCounters};
pub use erasures::text_in;
pub use history::History;
pub use judge::{judge, judge_with_sales};
pub use judgement::{Counts, Invariant, Judgement, Violation};
pub use ledger::{Change, Entry, Ledger, LedgerOrder, Place};
pub use names::{Name, Names};
pub use outages::{Gaps, inherited_deadlines};
pub use presales::PresaleTerms;
pub use reductions::Reduction;
pub use sales::Sales;
pub use seats::SeatBook;
pub use terms::Terms;
