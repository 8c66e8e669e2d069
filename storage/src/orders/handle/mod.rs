//! The interface of the order log.
//!
//! | file | holds |
//! |---|---|
//! | `order_log` | appends, syncs and reads |
//! | `changes`, `annotations` | statuses and options of many orders |
//! | `erased`, `dropped` | erasures; the begin of history |
//! | `repair` | filling gaps without a peer |
//! | `scrub` | removing erased texts from the files of a stopped node |

pub(crate) mod annotations;
pub(crate) mod changes;
pub(crate) mod dropped;
pub(crate) mod erased;
pub(crate) mod order_log;
mod refunds;
pub(crate) mod repair;
pub(crate) mod scrub;
