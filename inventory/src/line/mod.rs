//! The waiting line of a SKU: buyers join once, and are served in the order of arrival or of a draw.
//!
//! A *ticket* is a place's number in the order of joining. Its *rank* is its position in the serving order. The rank is computed from
//! the ticket, so a draw stores nothing for each place. The *front* is the first rank whose turn has not come. A served place gets an
//! ordinary order.
//!
//! All of this exists from [`Level::L4_LINES`](crate::Level::L4_LINES) on. The rules are in `state/features/lines`.
//!
//! | file | holds |
//! |---|---|
//! | `command` | operators' commands and buyers' requests |
//! | `phase`, `id` | the lines of presales, and waiting lists; which line of a SKU is meant |
//! | `board`, `place` | the readable state of a line, and of one place |
//! | `fate` | the public record of a ticket |
//! | `format` | the one allowed spelling of a beacon's number |
//! | `proof`, `shuffle` | deriving the seed from public data; deriving the serving order from the seed |
//! | `limits` | the bounds |

mod board;
mod command;
mod fate;
mod format;
mod id;
mod limits;
mod phase;
mod place;
mod proof;
mod shuffle;

pub use board::*;
pub use command::*;
pub use fate::*;
pub use format::*;
pub use id::*;
pub use limits::*;
pub use phase::*;
pub use place::*;
pub use proof::*;
pub use shuffle::*;
