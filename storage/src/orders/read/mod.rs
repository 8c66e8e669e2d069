//! Reads of history, over the memtable and all layers.
//!
//! | file | holds |
//! |---|---|
//! | `history` | events in order |
//! | `order_reader`, `order_history` | an order, put together from all that the log has of it; its events |
//! | `status_reader`, `later`, `options` | statuses; partial returns and later options; the options of an event |
//! | `listing`, `references`, `audit_log`, `refunds` | lists of orders; audit entries; refunds |
//! | `marked_pages`, `hashed` | a SKU's pages; the keys of a buyer or a reference |

pub(crate) mod audit_log;
pub(crate) mod hashed;
pub(crate) mod history;
pub(crate) mod later;
pub(crate) mod listing;
pub(crate) mod marked_pages;
pub(crate) mod options;
pub(crate) mod order_history;
pub(crate) mod order_reader;
pub(crate) mod references;
pub(crate) mod refunds;
pub(crate) mod status_reader;
