//! The interface of the order log.
//!
//! | file | holds |
//! |---|---|
//! | `order_log` | appends, syncs and reads |
//! | `changes`, `annotations` | statuses and options of many orders |
//! | `erased`, `dropped` | erasures; the begin of history |
//! | `repair`, `deleted` | filling gaps without a peer; writing deleted files again |

pub(crate) mod annotations;
pub(crate) mod changes;
pub(crate) mod deleted;
pub(crate) mod dropped;
pub(crate) mod erased;
pub(crate) mod order_log;
mod refunds;
pub(crate) mod repair;
