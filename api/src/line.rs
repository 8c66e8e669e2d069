//! The line of a SKU: its settings, its public board, and the roll that proves its draw.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{BeaconFormat, Halt, LineNotice, SaleState, Time, WaitingList, WaitingListSettings, whole};

/// How a queue decides whose turn it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LineOrder {
    /// First come, first served.
    #[default]
    Arrival,
    /// Everyone who joins before `draw_at` has the same chance. Later buyers follow in the order of their arrival.
    Draw,
}

/// Body of `PUT /v1/skus/{sku}/line`. It replaces all settings. `order`, `draw_at`, `beacon` and `beacon_format` are fixed once
/// somebody has joined.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = SetLine)]
#[non_exhaustive]
pub struct LineSettings {
    /// How the queue decides whose turn it is.
    pub order: LineOrder,
    /// Buyers who join before this time are in the raffle. A raffle requires it. It must be before the SKU's `closes_at`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub draw_at: Option<Time>,
    /// Names a public number that is due at least ten minutes after `draw_at`, and shows how it is spelled. The draw waits for that number.
    /// Default: the cluster draws by itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 500, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub beacon: Option<String>,
    /// The only spelling in which the draw takes the beacon's number: `ascending:N` (N whole numbers, such as `3 11 19`), `decimal:N` (a
    /// number with N digits behind its point), `digits:N` or `hex:N` (N digits). Default: the raffle's format, if its `beacon` stays.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "ascending:6", pattern = "^((ascending|decimal):([1-9][0-9]?|100)|decimal:0|(digits|hex):([1-9][0-9]?|[1-4][0-9]{2}|500))$")]
    pub beacon_format: Option<BeaconFormat>,
    /// How long units are held for a buyer whose turn has come, in milliseconds. Default: the SKU's `hold_ttl_ms`. From `draw_at` on this
    /// time cannot fall.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1)]
    pub offer_ttl_ms: Option<u64>,
    /// Most places that are served in a second. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 1_000_000)]
    pub per_second: Option<u32>,
    /// Most units that one place may ask for: 1–16. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 16)]
    pub max_quantity: Option<u32>,
    /// Most tickets that the queue ever gives out: up to 50,000,000. Default: 1,000,000.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 50_000_000)]
    pub max_places: Option<u32>,
    /// Buyers can join from this time on, which must be before `draw_at`. Until then nobody orders past the queue. Default: at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joins_at: Option<Time>,
    /// For the buyers who choose a sale, and so wait for the best that is left under it: goods or sales, best first. They get no other
    /// goods. Default: all goods, in order of creation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 256)]
    pub ranking: Vec<String>,
    /// Lets the queue end as a waiting list. Not for the queue of a presale. A list that has begun cannot be removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting_list: Option<WaitingListSettings>,
    /// Allows a new raffle outside mode `keys`, where one person can join under many names.
    #[serde(default, skip_serializing_if = "is_false")]
    pub any_name: bool,
}

/// Body of `POST /v1/skus/{sku}/line/draw`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct DrawLine {
    /// The public number that the raffle's `beacon` names, spelled as that says.
    #[schema(min_length = 1, max_length = 500, pattern = "^[!-~]+( [!-~]+)*$")]
    pub beacon: String,
}

/// A queue as everybody sees it, at log index `index`. Hashes and the secret are lower-case hex.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Board {
    /// The SKU's name.
    pub sku: String,
    /// How the queue decides whose turn it is.
    pub order: LineOrder,
    /// Whether the SKU is on sale, or for the queue of a presale whether that runs. Only then are places served.
    pub state: SaleState,
    /// When the sale or the presale starts or started.
    pub opens_at: Option<Time>,
    /// Tickets given out.
    pub joined: u32,
    /// Places that wait.
    pub waiting: u32,
    /// Places that got an order.
    pub served: u32,
    /// The first rank whose turn has not come.
    pub front: u32,
    /// Places before the front that wait for several units together.
    pub aside: u32,
    /// Units that no order has.
    pub available: u64,
    /// Units in held orders. Those that come back go to the next in the queue.
    pub held: u64,
    /// Whether nothing is held, and too little is available, or side by side, for any waiting place: only cancellations or new stock can help.
    #[serde(rename = "final")]
    pub is_final: bool,
    /// Whether an operator has ended the queue: its places and its roll are gone.
    pub ended: bool,
    /// How long an offer is held, in milliseconds; `null` if the SKU's `hold_ttl_ms` applies.
    pub offer_ttl_ms: Option<u64>,
    /// Most places that are served in a second.
    pub per_second: Option<u32>,
    /// Most units that one place may ask for.
    pub max_quantity: u32,
    /// Most tickets that the queue gives out.
    pub max_places: u32,
    /// The draw; `null` if the order is `arrival`.
    pub draw: Option<Draw>,
    /// Log index at which the board was read.
    pub index: u64,
    /// The board includes every change acknowledged up to this cluster time, in milliseconds.
    pub as_of_ms: u64,
}

/// The board of a queue: the fields of a [`Board`], and those by which a raffle is checked besides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LineBoard {
    /// The queue.
    #[serde(flatten)]
    pub board: Board,
    /// The only spelling in which the draw takes its number; absent if it takes any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "ascending:6")]
    pub beacon_format: Option<BeaconFormat>,
    /// The shortest time for which an offer of this queue was held, in milliseconds; absent before the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortest_offer_ms: Option<u64>,
    /// Places that a shop or an operator has removed; absent if there is none. The roll says which.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removed: Option<u32>,
    /// Units that staff have entered past the waiting buyers or a raffle; absent if there is none. The audit log has each order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passed: Option<u64>,
    /// How often buyers, or shops for them, have changed their choices; absent if none has. That is no change of a raffle by its merchant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub choices_changed: Option<u64>,
    /// What has changed since the raffle closed, even if it was set back. `hours`, `stock`, `items`, `presales`, `limits`, `halts` and
    /// `removals` count changes. `units` and `returns` count units that left or came back past the queue. It has only counts above 0, and
    /// may gain others. Absent before the raffle closes, and if it closed below level 14.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changes: Option<BTreeMap<String, u64>>,
    /// Set while the sale is paused or called off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halt: Option<Halt>,
    /// The merchant's notice to the buyers; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notice: Option<LineNotice>,
    /// Whether nothing limits the units. Then `available` is a huge number.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// With a plan of seats: the most free ones side by side, counted up to 16. A place for more waits, whatever is `available`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub together: Option<u64>,
    /// In the queue of a sale: all goods that it sells, in order of creation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<ChoiceBoard>,
    /// In the queue of a sale: the best that is left of it, and of each sale under it that a place has chosen.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub best: Vec<ChoiceBoard>,
    /// The presale whose queue this is. Absent for the SKU's own queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub presale: Option<String>,
    /// Differs for each queue that the SKU has or had. Absent if it is 0.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub number: u32,
    /// From when buyers can join; absent if they could at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joins_at: Option<Time>,
    /// When the presale ends or ended. Its queue serves nobody after that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closes_at: Option<Time>,
    /// What counts as the best, best first; absent if all goods do, in order of creation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ranking: Vec<String>,
    /// The waiting list as which the queue ends, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting_list: Option<WaitingList>,
    /// In the SKU's own queue: the presales that have not ended and have no queue. Their orders wait for nobody.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub presales_without_line: Vec<String>,
    /// For a SKU that is no sale: like the `cutoff` of a choice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cutoff: Option<u32>,
}

/// What the places in the queue of a sale can choose: goods, or the best that is left of a sale.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ChoiceBoard {
    /// The SKU's name.
    pub sku: String,
    /// The SKU's title, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Waiting places that have it among their choices.
    pub waiting: u32,
    /// Units that a place could get.
    pub available: u64,
    /// Whether nothing limits the units. Then `available` is a huge number.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// With a plan of seats: the most free ones side by side, counted up to 16. A place for more waits, whatever is `available`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub together: Option<u64>,
    /// Units in held orders that could come back to it.
    pub held: u64,
    /// Whether no waiting place would get it, even if all holds came back.
    #[serde(rename = "final")]
    pub is_final: bool,
    /// The highest rank that got it; absent before the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub served_to: Option<u32>,
    /// Whether the queue does not serve it because it is paused, or goods that compete with it are.
    #[serde(default, skip_serializing_if = "is_false")]
    pub held_back: bool,
    /// After a draw: the first rank that will miss it if everybody ahead takes her offer, or `joined` if none will. It counts units, not
    /// seats side by side, and is up to ten seconds old. Absent while another presale can sell first, and above a million places.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cutoff: Option<u32>,
}

/// What is public of a raffle. A field that is not `null` never changes once somebody has joined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Draw {
    /// Buyers who join before this time are in the raffle.
    pub draw_at: Time,
    /// Names the public number.
    pub beacon: Option<String>,
    /// SHA-256 of `secret`.
    pub commitment: String,
    /// From `draw_at` on: how many tickets are in the raffle.
    pub drawn: Option<u32>,
    /// From `draw_at` on: the hash chain over their receipts.
    pub roll: Option<String>,
    /// After the draw: the public number, if the raffle has a `beacon`.
    pub number: Option<String>,
    /// After the draw: the random bytes that the queue got when it was set.
    pub secret: Option<String>,
    /// After the draw: the seed of the shuffle.
    pub seed: Option<String>,
    /// Without a `beacon`: what this draw does not prove, for people.
    pub caveat: Option<String>,
}

/// Query of `GET /v1/skus/{sku}/line/roll`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct RollQuery {
    /// The presale whose queue is meant. Default: the SKU's own queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub presale: Option<String>,
    /// The first ticket of the page. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub from: Option<u32>,
}

/// Up to 1,000 tickets of a queue. It names no buyer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Roll {
    /// The first ticket of the page.
    pub from: u32,
    /// The receipts of the tickets from `from` on, in hex.
    pub receipts: Vec<String>,
    /// The tickets of this page that got an order.
    pub served: Vec<u32>,
    /// The board's `front` when the page was read.
    pub front: u32,
    /// `from` of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u32>,
}

impl DrawLine {
    /// Draws with the number that the beacon has published.
    pub fn new(beacon: impl Into<String>) -> Self {
        Self { beacon: beacon.into() }
    }
}

impl LineBoard {
    /// The settings of the queue, to change some and send them back.
    pub fn settings(&self) -> LineSettings {
        let board = &self.board;
        LineSettings {
            order: board.order,
            draw_at: board.draw.as_ref().map(|draw| draw.draw_at),
            beacon: board.draw.as_ref().and_then(|draw| draw.beacon.clone()),
            beacon_format: self.beacon_format,
            offer_ttl_ms: board.offer_ttl_ms,
            per_second: board.per_second,
            max_quantity: Some(board.max_quantity),
            max_places: Some(board.max_places),
            joins_at: self.joins_at,
            ranking: self.ranking.clone(),
            waiting_list: self.waiting_list.map(WaitingListSettings::from),
            any_name: false,
        }
    }
}

impl From<Board> for LineBoard {
    fn from(board: Board) -> Self {
        Self {
            board,
            beacon_format: None,
            shortest_offer_ms: None,
            removed: None,
            passed: None,
            choices_changed: None,
            changes: None,
            halt: None,
            notice: None,
            unlimited: false,
            together: None,
            choices: Vec::new(),
            best: Vec::new(),
            presale: None,
            number: 0,
            joins_at: None,
            closes_at: None,
            ranking: Vec::new(),
            waiting_list: None,
            presales_without_line: Vec::new(),
            cutoff: None,
        }
    }
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
pub(crate) fn is_zero(number: &u32) -> bool {
    *number == 0
}

impl fmt::Display for LineOrder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Arrival => "arrival",
            Self::Draw => "draw",
        })
    }
}
