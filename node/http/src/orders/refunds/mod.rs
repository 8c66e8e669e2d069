//! The records of refunds. A shop refunds each record once, by its id.
//!
//! Promises:
//!
//! * History has a record before any response shows it, unless the response says `only_here`.
//! * A cause has one record, however often it is repeated, and every repeat shows that record again.
//! * Only an erasure changes a stored record: it takes the payments away, and asks for a person.
//!
//! | file | holds |
//! |---|---|
//! | `cancel` | the money that a cancel or an exchange brings for its record, and the record in its response |
//! | `payment` | the record that the payment of a confirm makes due |
//! | `books` | reads a chain of orders with all its records |
//! | `shown` | a record as responses, the feed and lists show it |
//! | `list` | `GET /v1/refunds` |

mod books;
mod cancel;
pub(crate) mod list;
mod payment;
mod shown;

pub(super) use books::Reading;
pub(super) use cancel::{account, for_cancel, of_cancel, of_exchange, other_payment};
pub(super) use payment::{only_here, settle};
pub(super) use shown::add_money;
pub(crate) use shown::{read, to_api};
