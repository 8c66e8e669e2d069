//! Recomputes a draw from public data, as `docs/reference/draw-proof.md` describes it.
//!
//! It shares no code with the nodes, so a mistake in their shuffle is not repeated here.

mod changes;
mod examine;
mod shuffle;
mod verify;

pub use examine::{Examined, Examiner, FateCount, Objection};
pub use shuffle::Shuffle;
pub use verify::{Flaw, Verified, Verifier, Winner};
