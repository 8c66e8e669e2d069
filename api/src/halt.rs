//! What a merchant does when a sale goes wrong: pause it, put it off, or call it off.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Time;
use crate::order::is_false;

/// A pause or a call-off. While one lasts, `state` is `closed`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Halt {
    /// Whether the sale is paused or called off.
    pub kind: HaltKind,
    /// The SKU that was paused or called off: this one, or a sale above it.
    pub sku: String,
    /// When the pause or the call-off began.
    pub since: Time,
    /// The log index at which it began. A cancel belongs to a call-off if its index is higher.
    pub index: u64,
    /// Whether the paused SKU is also closed, so that it sells again only when it is opened.
    #[serde(default, skip_serializing_if = "is_false")]
    pub stays_closed: bool,
    /// Whether the SKU was closed during this halt.
    #[serde(default, skip_serializing_if = "is_false")]
    pub closed_since_halt: bool,
}

/// Whether a sale is paused or called off. Later releases may add values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HaltKind {
    /// It takes no order and makes no offer. Its holds can be paid, and do not expire.
    Paused,
    /// Nobody can order, join its queue or pay a hold.
    CalledOff,
    /// A value of a later release. No node sends it.
    #[serde(other)]
    Unknown,
}

/// Body of `POST /v1/skus/{sku}/postpone`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Postpone {
    /// The new opening. The closing time, the presales and the hours of the SKUs under a sale move by as much, unless they have
    /// passed. A sale that has opened is put off from now. A raffle keeps its time.
    pub opens_at: Time,
    /// Change nothing, and only show in `moved` what would move.
    #[serde(default, skip_serializing_if = "is_false")]
    pub dry_run: bool,
}

/// Body of `POST /v1/skus/{sku}/open`, which may also have none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct OpenSku {
    /// End only a close, and leave any pause or call-off. From cluster level 16 on, that is the default, but a called-off
    /// SKU refuses an opening with neither field.
    #[serde(default, skip_serializing_if = "is_false")]
    pub only_close: bool,
    /// Also end the SKU's call-off. Orders that are not cancelled yet stay valid, and the units of the others are for sale.
    #[serde(default, skip_serializing_if = "is_false")]
    pub end_call_off: bool,
}

impl OpenSku {
    /// An opening that ends nothing but a close.
    pub fn only_close() -> Self {
        Self { only_close: true, end_call_off: false }
    }

    /// An opening that also ends a call-off.
    pub fn end_call_off() -> Self {
        Self { only_close: false, end_call_off: true }
    }
}

/// An opening or a closing time that moves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MovedTime {
    /// The SKU that has the time.
    pub sku: String,
    /// Set if the time is that of a presale of the SKU.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale: Option<String>,
    /// The setting: `opens_at` or `closes_at`.
    pub field: String,
    /// The old time. Absent if there was none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<Time>,
    /// The new time.
    pub after: Time,
}

impl MovedTime {
    /// The move of a setting of `sku`, or of its `presale`.
    pub fn new(sku: &str, presale: Option<&str>, field: &str, before: Option<Time>, after: Time) -> Self {
        Self { sku: sku.into(), presale: presale.map(str::to_owned), field: field.into(), before, after }
    }
}

impl Halt {
    /// The pause or call-off of `sku` that began at this time and index.
    pub fn new(kind: HaltKind, sku: String, since: Time, index: u64) -> Self {
        Self { kind, sku, since, index, stays_closed: false, closed_since_halt: false }
    }
}

impl Postpone {
    /// Puts a sale off until this opening.
    pub fn to(opens_at: Time) -> Self {
        Self { opens_at, dry_run: false }
    }
}

impl fmt::Display for HaltKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Paused => "paused",
            Self::CalledOff => "called off",
            Self::Unknown => "stopped",
        })
    }
}
