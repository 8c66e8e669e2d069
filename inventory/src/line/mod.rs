//! The waiting line of a SKU: buyers join once, and are served in the order of arrival or of a draw.
//!
//! A *ticket* is the number of joining. The *rank* is the turn, computed from the ticket, so a draw stores nothing for each place. The *front*
//! is the first rank that has not had its turn. A served place gets an ordinary order.
//!
//! All of this exists from [`Level::LINES`](crate::Level::LINES) on. The rules are in `state/lines`.
//!
//! | file | holds |
//! |---|---|
//! | `command` | what operators and buyers ask |
//! | `board`, `place` | what is read of a line, and of one place |
//! | `fate` | the public record of a ticket |
//! | `format` | the one spelling of a beacon's number |
//! | `proof`, `shuffle` | from public data to the seed; from the seed to the order |
//! | `limits` | the bounds |

mod board;
mod command;
mod fate;
mod format;
mod limits;
mod place;
mod proof;
mod shuffle;

pub use board::*;
pub use command::*;
pub use fate::*;
pub use format::*;
pub use limits::*;
pub use place::*;
pub use proof::*;
pub use shuffle::*;
