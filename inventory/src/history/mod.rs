//! What the events of history mean: why an order began, why it ended, and why stock moved.
//!
//! An event alone does not say that. The status `Cancelled` may mean a refund, a replacement or an import that was taken back, and the
//! difference is in the *annotation*, the event that follows. Only the functions here interpret those marks. A reader still follows the
//! links of a chain of replacements itself, and fetches the annotation, because either may lie on a missing page.
//!
//! Readers match these enums without a wildcard, so a new variant is a list of compile errors: one for each decision that it needs. The
//! enums therefore have no `PartialEq`, and `cargo tidy` refuses `_ =>`, `matches!` and `if let` on them. The verifier in `raft/src/replay`
//! does not use this module, so that it shares no mistake with it.

mod beginning;
mod ending;
pub(crate) mod stock;

pub use beginning::{Beginning, Origin};
pub use ending::Ending;
pub use stock::StockMove;
