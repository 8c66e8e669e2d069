//! A buyer's place in a line.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::line::is_zero;
use crate::order::is_false;
use crate::{OrderInfo, Party, TicketFate, Time, whole};

/// Body of `POST /v1/skus/{sku}/line`. It needs no `Idempotency-Key`: a buyer who has a place gets that place again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = JoinLine)]
#[non_exhaustive]
pub struct NewPlace {
    /// The shop's identifier of the buyer: 1–255 visible ASCII characters.
    #[schema(example = "buyer-17", pattern = "^[!-~]{1,255}$")]
    pub buyer: String,
    /// Number of units, which are served together: at most the queue's `max_quantity`. Default: 1.
    #[serde(default = "one", deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 16)]
    pub quantity: u32,
    /// Confirm the order when the turn comes, instead of holding the units. Not for a buyer's token.
    #[serde(default, skip_serializing_if = "is_false")]
    pub confirm: bool,
    /// Required in the queue of a sale: 1–4 different goods under it, best first. The place gets the first that has all its units.
    /// A sale, also the queue's own, stands for the best goods that are left under it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 4)]
    pub choices: Vec<String>,
    /// Groups places so that you can find bots, such as a keyed hash of the buyer's network: 1–64 visible ASCII characters. A ticket keeps
    /// the tag of its first join. Not for a buyer's token, which has the claim `line_tag` instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[!-~]{1,64}$")]
    pub tag: Option<String>,
    /// The presale whose queue the buyer joins. A token may name only its own. Default: that of the token, if its queue still runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub presale: Option<String>,
    /// Join the SKU's own queue, although the token's presale has one.
    #[serde(default, skip_serializing_if = "is_false")]
    pub public: bool,
    /// Stay for the waiting list. To ask for that later, repeat the join with it: the place keeps its rank, even if it has lapsed.
    #[serde(default, skip_serializing_if = "is_false")]
    pub stay: bool,
}

/// Query of `DELETE /v1/places/{place}`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct LeaveQuery {
    /// Required to leave a place whose order was confirmed at once. The order stays, and the buyer can join again.
    #[serde(default, skip_serializing_if = "is_false")]
    pub keep_order: bool,
}

/// Query of `GET /v1/places/{place}`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct PlaceQuery {
    /// Delays the answer while the place is `waiting`, for up to this many milliseconds: at most 30,000. The wait also ends when the
    /// place becomes `final`. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(maximum = 30000)]
    pub wait_ms: Option<u64>,
}

/// A place, as it was at log index `index`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Place {
    /// The place's id: an opaque token.
    pub id: String,
    /// The place's status.
    pub status: PlaceStatus,
    /// The SKU's name.
    pub sku: String,
    /// The shop's identifier of the buyer.
    pub buyer: String,
    /// Number of units.
    pub quantity: u32,
    /// Whether its order is confirmed at once.
    pub confirm: bool,
    /// How many joined before it.
    pub ticket: u32,
    /// What the public roll must have at this ticket, in hex.
    pub receipt: String,
    /// Its turn, from 0. Absent while that depends on a draw to come.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rank: Option<u32>,
    /// The order of a served place, for as long as the cluster remembers idempotency keys. Later the buyer's list of orders has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<OrderInfo>,
    /// Log index at which the answer was true.
    pub index: u64,
}

/// A place: the fields of a [`Place`], and what the public record says of it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the JSON")]
pub struct LinePlace {
    /// The place.
    #[serde(flatten)]
    pub place: Place,
    /// What became of it. Absent while it waits for its turn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fate: Option<TicketFate>,
    /// Who caused the fate `returned`, `left` or `removed`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<Party>,
    /// In a list: the id of `order`. A list has `order` itself only if that is held or confirmed, and has seats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_id: Option<String>,
    /// In the queue of a sale: the goods that it asks for, best first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<String>,
    /// Whether it waits, and would get nothing even if all holds came back: only cancellations or new stock can help.
    #[serde(rename = "final", default, skip_serializing_if = "is_false")]
    pub is_final: bool,
    /// In the queue of a sale: the goods that a served place got.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub goods: Option<String>,
    /// Whether the buyer was erased. Then `buyer` is empty.
    #[serde(default, skip_serializing_if = "is_false")]
    pub erased: bool,
    /// In a list: the tag of its join. A buyer never gets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tag: Option<String>,
    /// In a list: when it got its ticket, in whole seconds. Absent if that was below level 14.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joined_at: Option<Time>,
    /// The presale whose queue it is in. Absent in the SKU's own queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale: Option<String>,
    /// The `number` of that queue's board. Absent if it is 0.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub line_number: u32,
    /// Whether its buyer has asked to stay for the waiting list.
    #[serde(default, skip_serializing_if = "is_false")]
    pub stays: bool,
    /// Whether its buyer has paid and left it. Her next join gets a new place.
    #[serde(default, skip_serializing_if = "is_false")]
    pub finished: bool,
}

/// Body of `PATCH /v1/places/{place}`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct LowerPlace {
    /// The new number of units, at most the old one. The place keeps its turn.
    #[serde(deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 16)]
    pub quantity: u32,
}

/// Body of `POST /v1/places/{place}/choices`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChangeChoices {
    /// All goods that the place is to wait for: its choices so far in their order, followed by new ones. A choice can be left out only if it
    /// is finally sold out. The place keeps its turn.
    #[schema(min_items = 1, max_items = 4)]
    pub choices: Vec<String>,
}

impl ChangeChoices {
    /// Waits for these goods from now on.
    pub fn new(choices: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { choices: choices.into_iter().map(Into::into).collect() }
    }
}

/// Status of a place: `waiting → served | left | over_limit`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PlaceStatus {
    /// It has no order yet.
    Waiting,
    /// It got an order.
    Served,
    /// It ended without an order. If the buyer left, joining again before the turn has passed gives the same ticket. `fate` says whether it
    /// was removed or refused, or has lapsed instead.
    Left,
    /// It was passed over: when its turn came, its order would have exceeded the limit per buyer.
    OverLimit,
}

impl NewPlace {
    /// One unit, to be held.
    pub fn new(buyer: impl Into<String>) -> Self {
        Self {
            buyer: buyer.into(),
            quantity: one(),
            confirm: false,
            choices: Vec::new(),
            tag: None,
            presale: None,
            public: false,
            stay: false,
        }
    }
}

impl LowerPlace {
    /// To so many units.
    pub fn new(quantity: u32) -> Self {
        Self { quantity }
    }
}

impl From<Place> for LinePlace {
    fn from(place: Place) -> Self {
        Self {
            place,
            fate: None,
            by: None,
            order_id: None,
            choices: Vec::new(),
            is_final: false,
            goods: None,
            erased: false,
            tag: None,
            joined_at: None,
            presale: None,
            line_number: 0,
            stays: false,
            finished: false,
        }
    }
}

fn one() -> u32 {
    1
}

impl fmt::Display for PlaceStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Waiting => "waiting",
            Self::Served => "served",
            Self::Left => "left",
            Self::OverLimit => "over_limit",
        })
    }
}
