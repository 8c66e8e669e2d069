//! The HTTP contract of Holdfast: requests, answers, problem types and paths.
//!
//! Promises:
//!
//! * Every body that crosses the `api` or `admin` listener has a struct here. Server and client share it, so they cannot drift apart.
//! * Requests refuse unknown fields. Answers tolerate them, so an older client can read a newer server.
//! * A struct that may gain a field is `#[non_exhaustive]`. Make one with its constructor or `default`, and then set its fields.
//! * Every problem type defines its status, whether a retry may help, and whether the request certainly had no effect.
//!
//! *Architecture invariant:* no transport, no state, no clock. This crate does not depend on axum, hyper or the inventory core.
//!
//! Map:
//!
//! | module | holds |
//! |---|---|
//! | `paths`, `headers`, `limits` | constants |
//! | `problem_type`, `problem_kind`, `problem`, `problem_reference` | every refusal and error, their body, their reference table |
//! | `sku`, `adjustment`, `audit`, `availability`, `retirement` | stock |
//! | `sale`, `report` | sales over several SKUs, and presales; how a sale went |
//! | `plan`, `seat_map` | seating plans, and which of their seats are free |
//! | `order`, `order_line`, `batch`, `order_list`, `order_history`, `event`, `feed_query` | orders |
//! | `line`, `line_notice`, `line_tag`, `phase`, `place`, `place_list`, `hex` | lines, and the places of buyers in them |
//! | `beacon_format`, `drand`, `line_record` | the one spelling of a draw's number; the rounds of drand; what became of each ticket |
//! | `time`, `idempotency_key`, `whole`, `names` | text formats of times, of the key header, of whole numbers and of lists of names |
//! | `overview`, `sku_table` | what the console shows |
//! | `amounts`, `refund_record`, `refund` | what was paid; the record of a refund; the cancels of a sale |
//! | `outage` | the latest outage |
//! | `upload`, `export` | the files that it reads and writes |
//! | `cluster`, `members`, `health`, `cluster_health` | cluster status, changes of members, and health, for operators |
//! | `settings`, `capacity`, `node_facts` | the replicated settings; how full the cluster is; what each node reports of its set-up |
//! | `halt`, `call_off`, `removal` | pausing, putting off and calling off a sale; removing many buyers from a line |
//! | `entered` | orders that staff enter or import |
//! | `erasure` | erasing a buyer |
//! | `gap`, `retention` | gaps in the history of orders; dropping its oldest part |
//! | `backup`, `monitor` | the calls of backups; what backups and webhook senders report |
//! | `access`, `acts`, `credential` | who may ask; what operators did; keys and tokens |
//! | `role`, `caller` | the roles of keys; who asks, and what a buyer has |
//! | `order_limits` | how much callers may order |
//! | `alarms` | the alarms that `holdfast status` and the console share; not part of the contract |
//! | `address` | which addresses are on loopback, and which use TLS; not part of the contract |
//! | `json_parts` | splits a batch's JSON, for the node and the client; not part of the contract |
//! | `fuzz` | fuzz targets; not part of the product |

mod access;
mod acts;
#[doc(hidden)]
pub mod address;
mod adjustment;
#[doc(hidden)]
pub mod alarms;
mod amounts;
mod audit;
mod availability;
mod backup;
mod batch;
mod beacon_format;
mod call_off;
mod caller;
mod capacity;
mod catch_up;
mod cluster;
mod cluster_health;
mod credential;
pub mod drand;
mod entered;
mod erasure;
mod event;
mod export;
mod feed_query;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod gap;
mod halt;
pub mod headers;
mod health;
pub mod hex;
mod idempotency_key;
#[doc(hidden)]
pub mod json_parts;
pub mod limits;
mod line;
mod line_notice;
mod line_record;
mod line_tag;
mod members;
mod monitor;
mod names;
mod node_facts;
mod order;
mod order_history;
mod order_limits;
mod order_line;
mod order_list;
mod outage;
mod overview;
pub mod paths;
mod phase;
mod place;
mod place_list;
mod plan;
mod problem;
mod problem_kind;
mod problem_reference;
mod problem_type;
mod refund;
mod refund_record;
mod removal;
mod report;
mod retention;
mod retirement;
mod role;
mod sale;
mod seat_map;
mod settings;
mod sku;
mod sku_table;
mod time;
mod upgrade;
mod upload;
mod whole;

pub use access::*;
pub use acts::*;
pub use adjustment::*;
pub use amounts::*;
pub use audit::*;
pub use availability::*;
pub use backup::*;
pub use batch::*;
pub use beacon_format::*;
pub use call_off::*;
pub use caller::*;
pub use capacity::*;
pub use catch_up::*;
pub use cluster::*;
pub use cluster_health::*;
pub use credential::*;
pub use entered::*;
pub use erasure::*;
pub use event::*;
pub use export::*;
pub use feed_query::*;
pub use gap::*;
pub use halt::*;
pub use health::*;
pub use idempotency_key::*;
pub use line::*;
pub use line_notice::*;
pub use line_record::*;
pub use line_tag::*;
pub use members::*;
pub use monitor::*;
pub use node_facts::*;
pub use order::*;
pub use order_history::*;
pub use order_limits::*;
pub use order_line::*;
pub use order_list::*;
pub use outage::*;
pub use overview::*;
pub use phase::*;
pub use place::*;
pub use place_list::*;
pub use plan::*;
pub use problem::*;
pub use problem_kind::*;
pub use problem_reference::*;
pub use problem_type::*;
pub use refund::*;
pub use refund_record::*;
pub use removal::*;
pub use report::*;
pub use retention::*;
pub use retirement::*;
pub use role::*;
pub use sale::*;
pub use seat_map::*;
pub use settings::*;
pub use sku::*;
pub use sku_table::*;
pub use time::*;
pub use upload::*;
pub use whole::whole_digits;
