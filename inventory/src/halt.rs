//! Pauses and call-offs, from [`Level::HALTS`](crate::Level::HALTS) on. The rules are in `state/features/pauses`.

use serde::{Deserialize, Serialize};

use crate::EntryAt;

/// Most ended pauses that the state keeps of one SKU. It keeps a pause only while a hold from before it may be live.
pub const MAX_PAUSES: usize = 256;

/// Most ended call-offs that the state keeps of one SKU, and most moves since a call-off.
pub const MAX_CALL_OFFS: usize = 256;

/// Why a SKU and everything under it does not sell, with the entry that began it. The serialized layout is frozen: append variants, but
/// never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Halt {
    /// No order is accepted and no offer is made. Holds can be paid, and do not expire.
    Paused(EntryAt),
    /// No order is accepted, nobody joins the line, and no hold can be paid. The SKU is also stopped.
    CalledOff(EntryAt),
}

/// A change of a SKU's [`Halt`]. Opening may end either kind. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HaltChange {
    /// Begin a pause.
    Pause,
    /// End a pause. A SKU that is also stopped stays so.
    Resume,
    /// Call the sale off. That ends its pause.
    CallOff,
}

impl Halt {
    /// The entry that began it.
    pub fn began(self) -> EntryAt {
        let (Self::Paused(at) | Self::CalledOff(at)) = self;
        at
    }
}
