//! Commands and requests on a line. The serialized layout is frozen: append variants, but never add a field.

use std::borrow::Cow;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::{
    BeaconFormat, LEAST_TICKET_SHARE, MAX_BEACON_BYTES, MAX_PER_SECOND, MAX_PLACE_UNITS, MAX_PLACES, MOST_TICKET_SHARE, MoreTerms,
    PhaseChange, TICKETS_PER_SHARE,
};
use crate::{Level, Millis, OperatorCommand, Params, PlaceRef, Settings, SkuId, Stamp};

/// An operator's command on a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LineCommand {
    /// Give a SKU a waiting line, or replace the line's terms. The SKU is pooled from then on.
    Set {
        /// The SKU that gets the line.
        sku: SkuId,
        /// The complete terms, which replace any earlier ones.
        terms: LineTerms,
        /// Fresh random bytes for the draw. An existing line keeps its old secret unless its [`LineOrder`] changes.
        secret: DrawSecret,
    },
    /// Enter the beacon's number, which triggers the draw of the serving order.
    Draw {
        /// The SKU that has the line.
        sku: SkuId,
        /// The number, spelled as the beacon's description says.
        number: Box<str>,
    },
    /// End the line and forget all its places. Orders and the board stay. If anybody has joined, only [`Phase`](Self::Phase) can give the SKU
    /// another line, because the ticket numbers are already used.
    End {
        /// The SKU that has the line.
        sku: SkuId,
    },
    /// Any change of any line of a SKU. The other variants mean its own line.
    Phase {
        /// The SKU that has the line.
        sku: SkuId,
        /// The presale whose line is meant. `None` for the SKU's own.
        presale: Option<Box<str>>,
        /// What to do.
        change: PhaseChange,
    },
}

/// The rules by which a waiting line admits and serves its buyers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineTerms {
    /// The order in which places are served. It cannot change after the first join.
    pub order: LineOrder,
    /// How long the order of a served place is held; not zero. None: the SKU's `hold_ttl`.
    pub offer_ttl: Option<Millis>,
    /// Most places that are served in a second, up to [`MAX_PER_SECOND`].
    pub per_second: Option<u32>,
    /// Maximum units of one place, up to [`MAX_PLACE_UNITS`]. After the first join it can only rise, because buyers' pages rely on it.
    pub max_quantity: u32,
    /// Maximum number of tickets that the line issues, up to [`MAX_PLACES`].
    pub max_places: u32,
}

/// The order in which a waiting line serves its places.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LineOrder {
    /// First come, first served.
    Arrival,
    /// The places that joined before `at` are served in a random order. Later places follow in order of arrival.
    Draw {
        /// First stamp at which a join is too late for the draw.
        at: Stamp,
        /// Describes a public number that is published after `at`. Without a beacon, the draw happens automatically at `at`.
        beacon: Option<Box<str>>,
    },
    /// A [`Draw`](Self::Draw) whose beacon number must be entered in one fixed format.
    DrawWithFormat {
        /// First stamp at which a join is too late for the draw.
        at: Stamp,
        /// Describes a public number that is published after `at`.
        beacon: Box<str>,
        /// How that number is spelled.
        format: BeaconFormat,
    },
}

/// The random bytes that the cluster contributes to the seed of a draw. They are secret until the draw, so `Debug` prints only
/// `DrawSecret(…)`.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrawSecret(pub [u8; 32]);

/// A buyer's request to join a waiting line. It needs no idempotency key: a buyer has at most one live place, which a retry finds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Join<'a> {
    /// The SKU that has the line.
    pub sku: SkuId,
    /// The buyer's name.
    #[serde(borrow)]
    pub buyer: Cow<'a, str>,
    /// Number of units that the buyer asks for. The buyer gets all of them together, or none.
    pub quantity: u32,
    /// Confirm the order at once instead of holding it.
    pub confirm: bool,
    /// The deadline: an entry with this stamp or a later one refuses the request without effect.
    pub apply_before: Stamp,
}

/// A request to change a waiting place. It needs no idempotency key, because repeating it has no further effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangePlace {
    /// The place to change.
    pub place: PlaceRef,
    /// Whether to remove the place or lower its quantity.
    pub change: PlaceChange,
    /// The deadline: an entry with this stamp or a later one refuses the request without effect.
    pub apply_before: Stamp,
}

/// How a `ChangePlace` request changes a place in a waiting line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PlaceChange {
    /// Remove the place permanently. Unlike after [`Request::Leave`](crate::Request::Leave), the buyer cannot return to it.
    Remove,
    /// Lower the place's quantity to this number, which must not exceed the current one. The place keeps its turn.
    Lower(u32),
    /// Give the place the [choices](crate::OrderOption::Choices) of the request: its own in their order, without any that are finally sold
    /// out, followed by new ones. The place keeps its turn.
    Choose,
    /// Leave a place whose order is paid. The order stays, and the buyer's next join gets a new ticket.
    Finish,
}

impl LineCommand {
    /// The cluster level that this command needs.
    pub fn level(&self) -> Level {
        match self {
            Self::Set { terms, .. } => terms.level(),
            Self::Draw { .. } | Self::End { .. } => Level::WAITING_LINES,
            Self::Phase { .. } => Level::LINES_OF_PHASES,
        }
    }

    /// The SKU of the line.
    pub fn sku(&self) -> SkuId {
        match *self {
            Self::Set { sku, .. } | Self::Draw { sku, .. } | Self::End { sku } | Self::Phase { sku, .. } => sku,
        }
    }

    /// The presale whose line the command is about, and what it does.
    pub(crate) fn as_change(&self) -> (Option<&str>, PhaseChange) {
        match self {
            Self::Set { terms, secret, .. } => (None, PhaseChange::Set { terms: terms.clone(), more: Box::default(), secret: *secret }),
            Self::Draw { number, .. } => (None, PhaseChange::Draw(number.clone())),
            Self::End { .. } => (None, PhaseChange::End),
            Self::Phase { presale, change, .. } => (presale.as_deref(), change.clone()),
        }
    }

    /// The same command in the form of the levels before [`Level::LINES_OF_PHASES`], if they have one.
    pub fn older_form(&self) -> Option<OperatorCommand> {
        let (sku, (None, change)) = (self.sku(), self.as_change()) else { return None };
        Some(OperatorCommand::Line(match change {
            PhaseChange::Set { terms, more, secret } if *more == MoreTerms::default() => Self::Set { sku, terms, secret },
            PhaseChange::Set { .. } => return None,
            PhaseChange::Draw(number) => Self::Draw { sku, number },
            PhaseChange::End => Self::End { sku },
            PhaseChange::Notice(text) => return Some(OperatorCommand::SetNotice { sku, text }),
        }))
    }
}

impl LineTerms {
    /// Maximum number of this line's tickets that one buyer may get. The limit applies from [`Level::L6_SAFEGUARDS`] on.
    pub fn ticket_share(&self) -> u32 {
        (self.max_places / TICKETS_PER_SHARE).clamp(LEAST_TICKET_SHARE, MOST_TICKET_SHARE).min(self.max_places / 2).max(1)
    }

    /// How long the order of a served place is held, given the SKU's `settings`. `None` means that the order is confirmed at once.
    pub fn offer_time(&self, settings: &Settings) -> Option<Millis> {
        self.offer_ttl.or(Some(settings.hold_ttl).filter(|ttl| *ttl > Millis(0)))
    }

    pub(crate) fn level(&self) -> Level {
        if self.order.format().is_some() { Level::BEACON_FORMATS } else { Level::WAITING_LINES }
    }

    pub(crate) fn is_in_bounds(&self, params: &Params) -> bool {
        self.order.beacon().is_none_or(is_beacon_text)
            && self.order.format().is_none_or(BeaconFormat::is_in_bounds)
            && self.offer_ttl.is_none_or(|ttl| (Millis(1)..=params.max_hold_ttl).contains(&ttl))
            && self.per_second.is_none_or(|pace| (1..=MAX_PER_SECOND).contains(&pace))
            && (1..=MAX_PLACE_UNITS.min(params.max_line_units)).contains(&self.max_quantity)
            && (1..=MAX_PLACES).contains(&self.max_places)
    }
}

impl LineOrder {
    /// When the draw closes, if there is one.
    pub fn draw_at(&self) -> Option<Stamp> {
        match self {
            Self::Arrival => None,
            Self::Draw { at, .. } | Self::DrawWithFormat { at, .. } => Some(*at),
        }
    }

    /// The description of the beacon, if there is one.
    pub fn beacon(&self) -> Option<&str> {
        match self {
            Self::Arrival => None,
            Self::Draw { beacon, .. } => beacon.as_deref(),
            Self::DrawWithFormat { beacon, .. } => Some(beacon),
        }
    }

    /// The format of the beacon's number, if it has one.
    pub fn format(&self) -> Option<BeaconFormat> {
        match self {
            Self::Arrival | Self::Draw { .. } => None,
            Self::DrawWithFormat { format, .. } => Some(*format),
        }
    }
}

pub(crate) fn is_beacon_text(text: &str) -> bool {
    (1..=MAX_BEACON_BYTES).contains(&text.len())
}

impl fmt::Debug for DrawSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DrawSecret(…)")
    }
}
