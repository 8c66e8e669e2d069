//! Typed client of Holdfast: places, confirms and lists orders, and follows the change feed.
//!
//! [`Holdfast`] groups and names its methods as the SDKs do. Place an order, take the payment, confirm:
//!
//! ```no_run
//! # use holdfast_client::api::OrderInfo;
//! # async fn take_payment(_: &OrderInfo) -> Result<String, Box<dyn std::error::Error>> { Ok(String::new()) }
//! # async fn buy() -> Result<(), Box<dyn std::error::Error>> {
//! use holdfast_client::{ClientConfig, Holdfast, OrderDraft, api::{ConfirmOrder, Paid, PaidLine}};
//!
//! let holdfast = Holdfast::new(ClientConfig::with_api(["http://127.0.0.1:7110", "http://127.0.0.1:7120"]))?;
//! let mut draft = OrderDraft::new("buyer-17").line("tee-m", 1);
//! let order = match holdfast.orders().create(&mut draft).await {
//!     Err(error) if error.code() == Some("sold-out") => return Ok(()), // Tell the buyer.
//!     placed => placed?.order, // After `Unknown`, place the same draft again later: it never buys twice.
//! };
//! let payment = take_payment(&order).await?; // The units are held until `order.expires_at`.
//! let mut confirm = ConfirmOrder::paid_by(&payment);
//! confirm.paid = Some(Paid::new(2_750, vec![PaidLine::new("tee-m", 1, 2_500)])); // In cents, with a fee.
//! match holdfast.orders().confirm(&order.id, &confirm).await {
//!     Err(error) if error.refund_required() => {} // It came too late, or is a second payment. A record has its refund.
//!     Err(error) if error.is_payment_settled() => {} // A repeated notice: the order was changed since.
//!     confirmed => drop(confirmed?), // After any other error, confirm again.
//! }
//! # Ok(())
//! # }
//! ```
//!
//! If the payment fails, call [`Orders::release`] or let the hold expire. If the hold expires before the payment is done, the confirm is
//! refused with `hold-expired`. For a SKU with `late_confirm: reacquire` it buys the units again if there are any left.
//!
//! Every refund has a record, whatever its cause. Follow them with [`Feed::with_refunds`], or list them with [`Holdfast::refunds`],
//! and pay each as [`Refunds`] says. [`Orders::settle`] also returns the record of a refused payment.
//!
//! # When the answer is unknown
//!
//! A connection can break after a node took the order. The client asks again by itself, at every node, for
//! [`retry_for`](ClientConfig::retry_for). After that a call returns one of five errors:
//!
//! | error | what happened | what to do |
//! |---|---|---|
//! | [`Refused`](ClientError::Refused) | no effect, now or later: sold out, over the buyer's limit … | tell the buyer |
//! | [`Unavailable`](ClientError::Unavailable) | no effect, now or later: no node could serve | try later |
//! | [`Unknown`](ClientError::Unknown) | the order may exist | make the same call again, with the same draft |
//! | [`Protocol`](ClientError::Protocol) | the answer could not be read; the order may exist | the same, and report it |
//! | [`Usage`](ClientError::Usage) | nothing was sent: the call itself is wrong | correct the call |
//!
//! Each [`OrderDraft`] has an idempotency key, and a key buys at most once. A new draft has a new key and could buy a second time. If your
//! process may restart between two attempts, store [`OrderDraft::key`] before the first one and rebuild the draft with
//! [`OrderDraft::under`]. A draft that buys at once is refused without such a key.
//!
//! # Many buyers at once
//!
//! Share one client between all tasks. While two orders are unanswered, further ones wait for at most 100 ms and then go in one request,
//! and so do confirms. Each call keeps its own idempotency key, answer and error. [`Holdfast::with_join_calls`] switches this off.
//!
//! # Keys and tokens
//!
//! If the cluster asks for keys, the client sends one with every request:
//!
//! ```no_run
//! # fn client() -> Result<holdfast_client::Holdfast, Box<dyn std::error::Error>> {
//! use holdfast_client::{ClientConfig, Holdfast, api::Credential};
//!
//! let key = Credential::new(&std::env::var("HOLDFAST_KEY")?);
//! let holdfast = Holdfast::new(ClientConfig::with_api(["http://127.0.0.1:7110"]).and_credential(key))?;
//! # Ok(holdfast)
//! # }
//! ```
//!
//! `unauthorized` and `forbidden` are refusals. They say nothing about earlier attempts, so after an unanswered one the error is
//! [`Unknown`](ClientError::Unknown): make the call again with a valid key. [`Holdfast::with_credential`] replaces a token that has expired.
//!
//! # TLS
//!
//! Addresses with `https://` use TLS. The client trusts the certificate authorities of the operating system, or only your own:
//!
//! ```no_run
//! # fn client() -> Result<holdfast_client::Holdfast, Box<dyn std::error::Error>> {
//! use holdfast_client::{ClientConfig, Holdfast, Trust};
//!
//! let trust = Trust::from_pem(&std::fs::read("ca.pem")?)?;
//! let holdfast = Holdfast::new(ClientConfig::with_api(["https://n1.internal:7110"]).and_trust(trust))?;
//! # Ok(holdfast)
//! # }
//! ```
//!
//! # Cargo features
//!
//! Both are on by default. A shop needs neither: `default-features = false`.
//!
//! | feature | adds |
//! |---|---|
//! | `bench` | the load generator behind `holdfast bench` |
//! | `oracle` | checks recorded calls against the change feed |
//!
//! # How it works
//!
//! Each attempt to place or change an order names the cluster time until which it may be applied (`Apply-Before`). A refusal is final once
//! its stamp has reached that time for every earlier unanswered attempt; until then the client keeps asking. It also asks again
//! if a node that lags refuses what has just succeeded. Retries use exponential
//! backoff with full jitter, honour `Retry-After`, and are bounded in time for each call and in number for each client.
//!
//! A proxy may have sent an attempt to several nodes. Unless it answers with `Holdfast-Delivery: once`, the attempt counts as unanswered, and
//! a refusal such as "sold out" takes about three seconds.
//!
//! *Architecture invariant:* depends on the contract (`holdfast-api`) and on nothing of the server. Reads no wall clock: it learns cluster
//! time from answers and advances it with the monotonic clock. Every call is cancel safe: a draft remembers the attempts of a dropped call.
//!
//! | module | holds |
//! |---|---|
//! | `config`, `limits` | settings; fixed bounds |
//! | `holdfast` | the calls as the SDKs name them |
//! | `client`, `orders`, `place`, `place_many`, `sales`, `mishaps`, `seats`, `cluster`, `settings`, `endings`, `access`, `events` | the calls |
//! | `call`, `verdict`, `copies`, `subject`, `fate`, `open_steps`, `successes`, `pace`, `puzzle` | one call over many attempts: judge an answer, track open attempts, pause |
//! | `flow` | retry budgets, and what new orders do while the cluster sheds load |
//! | `join` | concurrent calls in one request |
//! | `transport`, `trust`, `endpoints`, `cluster_clock` | one attempt: connection, certificate, node, time |
//! | `sse` | parser of the change feed |
//! | `line`, `draw` | the calls of lines; recomputes a draw |

mod access;
mod back_office;
mod backup;
#[cfg(feature = "bench")]
pub mod bench;
mod call;
mod catch_up;
mod client;
mod cluster;
mod cluster_clock;
mod config;
mod copies;
mod draft;
pub mod draw;
mod endings;
mod endpoints;
mod error;
mod events;
mod fate;
mod flow;
mod holdfast;
mod join;
mod json;
pub mod limits;
mod line;
mod mishaps;
mod monitors;
mod open_steps;
#[cfg(feature = "oracle")]
pub mod oracle;
mod order_limits;
mod orders;
mod pace;
mod place;
mod place_many;
mod puzzle;
mod reasons;
mod sales;
mod seats;
mod settings;
mod sse;
mod subject;
mod successes;
mod transport;
mod trust;
mod verdict;

pub use backup::BackupStream;
pub use client::Client;
pub use config::ClientConfig;
pub use draft::{BadKey, IdempotencyKey, OrderDraft};
pub use error::{ClientError, ConfirmError};
pub use events::EventStream;
pub use holdfast::{CancelOptions, Feed, FeedError, Holdfast, Lines, List, Orders, Places, Plans, Refunds, Skus, WaitOptions};
pub use line::LineName;
pub use place::PlacedInfo;
pub use trust::Trust;

pub use holdfast_api as api;
