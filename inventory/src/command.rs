//! The commands of the replicated log.
//!
//! A command is only ever the serialized form of itself: append variants, never add a field to a command or its parts. [`Params`] and
//! [`Settings`] also live in the state, and have a serialized form of their own.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::codec::written_as;
use crate::name::RELEASED_NAME_BYTES;
use crate::{
    Attempt, Batch, FirstMember, Incarnation, Level, LineCommand, MemberCommand, Membership, Millis, MoreSettings, NodeId, OperatorCommand,
    Params, Request, SessionId, SkuId, SkuName, SkuOptions, Stamp, Version, Who,
};

/// A command in the log. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command<'a> {
    /// The first command of a cluster's life.
    Bootstrap(Bootstrap),
    /// Put a SKU on sale.
    CreateSku(CreateSku),
    /// Change a SKU's settings.
    PatchSku(PatchSku),
    /// Add or remove stock.
    AdjustStock(AdjustStock),
    /// Stop or resume the sale of a SKU at once.
    SetSale {
        /// The SKU.
        sku: SkuId,
        /// `true` resumes, `false` stops.
        open: bool,
    },
    /// Give a node the right to propose.
    OpenSession(OpenSession),
    /// Reclaim: fence a node by closing its session. Its slices return to the pool.
    CloseSession {
        /// The session. No effect if it is not open.
        session: SessionId,
    },
    /// A node's requests.
    #[serde(borrow)]
    Batch(Batch<'a>),
    /// Move units from the pool into slices.
    Grant(Vec<Grant>),
    /// Switch SKUs between sliced and pooled.
    SetMode {
        /// The SKUs.
        skus: Vec<SkuId>,
        /// Their new mode.
        mode: Mode,
    },
    /// Advance the cluster clock, which sweeps expired records, at most `sweep_per_entry` of each kind.
    Tick,
    /// Let the cluster use what the builds of all its members know. A lower level than the current one changes nothing.
    RaiseLevel {
        /// To which level.
        to: Level,
    },
    /// Put a SKU on sale, with settings that [`CreateSku`] does not have.
    CreateSkuWith {
        /// The SKU.
        create: CreateSku,
        /// The further settings.
        more: MoreSettings,
    },
    /// Change a SKU's settings, with those that [`PatchSku`] does not have.
    PatchSkuWith {
        /// The changes.
        patch: PatchSku,
        /// The further changes.
        more: MoreSettings,
    },
    /// Remove a SKU of which no order has units. Its remaining stock goes, and its name is free again.
    RemoveSku {
        /// The SKU.
        sku: SkuId,
        /// The version that the caller has seen, if it matters. Refused if the SKU has another by now.
        if_version: Option<Version>,
    },
    /// [`RaiseLevel`](Self::RaiseLevel) up to [`Level::MEMBERS`] or further, with the first member records. They count only if there are
    /// none yet.
    RaiseWithMembers {
        /// To which level.
        to: Level,
        /// All members.
        records: Vec<FirstMember>,
    },
    /// Admit, change or remove a member.
    Member(MemberCommand),
    /// Carry out an operator's command, and record in history who gave it. See [`Command::by`].
    By {
        /// The operator.
        who: Who,
        /// The command. It has the outcome that it has without an author.
        command: Box<OperatorCommand>,
    },
    /// Set, draw or end the line of a SKU.
    Line(LineCommand),
    /// Carry out an operator's command without an author. Every command from [`Level::SAFEGUARDS`] on has only this form and [`By`](Self::By).
    Operate(Box<OperatorCommand>),
}

impl Command<'_> {
    /// Puts a SKU on sale, with the oldest command that can.
    pub fn create_sku(create: CreateSku, options: impl Into<SkuOptions>) -> Self {
        match options.into() {
            options if options.is_empty() => Self::CreateSku(create),
            options if options.level() <= Level::SHOPS => Self::CreateSkuWith { create, more: options.older_form() },
            options => Self::Operate(Box::new(OperatorCommand::CreateSkuWith { create, options })),
        }
    }

    /// Changes a SKU's settings, with the oldest command that can.
    pub fn patch_sku(patch: PatchSku, options: impl Into<SkuOptions>) -> Self {
        match options.into() {
            options if options.is_empty() => Self::PatchSku(patch),
            options if options.level() <= Level::SHOPS => Self::PatchSkuWith { patch, more: options.older_form() },
            options => Self::Operate(Box::new(OperatorCommand::PatchSkuWith { patch, options })),
        }
    }

    /// The level to which it raises the cluster.
    pub(crate) fn raises_to(&self) -> Option<Level> {
        match self {
            Self::RaiseLevel { to } | Self::RaiseWithMembers { to, .. } => Some(*to),
            Self::By { command, .. } | Self::Operate(command) => match **command {
                OperatorCommand::RaiseLevel { to } => Some(to),
                _ => None,
            },
            _ => None,
        }
    }

    /// The level that the cluster needs before a node may propose this command. Below it older builds could not read the command, or it
    /// would be refused.
    pub fn level(&self) -> Level {
        let needs_shops = match self {
            Self::CreateSku(create) => !create.name.is_plain() || create.settings.has_long_title(),
            Self::PatchSku(patch) => patch.settings.has_long_title(),
            Self::AdjustStock(adjust) => adjust.key.len() > RELEASED_NAME_BYTES,
            Self::CreateSkuWith { .. } | Self::PatchSkuWith { .. } | Self::RemoveSku { .. } => true,
            Self::Batch(batch) => return batch.requests.iter().map(Request::level).max().unwrap_or_default(),
            Self::Member(_) => return Level::MEMBERS,
            Self::Line(command) => return command.level(),
            Self::By { command, .. } => return command.level(),
            Self::Operate(command) => return command.level().max(Level::SAFEGUARDS),
            Self::Bootstrap(_)
            | Self::SetSale { .. }
            | Self::OpenSession(_)
            | Self::CloseSession { .. }
            | Self::Grant(_)
            | Self::SetMode { .. }
            | Self::Tick
            | Self::RaiseLevel { .. }
            | Self::RaiseWithMembers { .. } => false,
        };
        if needs_shops { Level::SHOPS } else { Level::RELEASED }
    }
}

/// The first state of a new cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bootstrap {
    /// The replicated parameters, from `cluster.toml`.
    pub params: Params,
    /// Key of all hashes and order ids: random bytes, never shown.
    pub secret: Secret,
}

/// The key of all hashes and order ids. Prints as `Secret(…)`.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Secret(pub [u8; 16]);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(…)")
    }
}

/// Settings of a SKU that its owner may change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// Title for people; at most [`MAX_TITLE_CHARS`].
    pub title: Option<Box<str>>,
    /// First stamp at which the SKU sells.
    pub opens_at: Option<Stamp>,
    /// First stamp at which it sells no more.
    pub closes_at: Option<Stamp>,
    /// Most units that one buyer may have, held and confirmed.
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held. Zero: orders are confirmed at once.
    pub hold_ttl: Millis,
    /// What a confirm does after the hold has expired.
    pub late_confirm: LateConfirm,
    /// All further settings.
    pub options: SkuOptions,
}

impl Settings {
    /// The longest hold that an order may ask for.
    pub fn longest_hold(&self) -> Millis {
        self.options.max_hold_ttl().unwrap_or(self.hold_ttl)
    }
}

/// Longest title, in characters.
pub const MAX_TITLE_CHARS: usize = 500;

/// Longest title below [`Level::SHOPS`], in characters.
pub(crate) const RELEASED_TITLE_CHARS: usize = 200;

/// The serialized form of [`Settings`], in snapshots and in the digest. From [`Level::SHOPS`] on both have the skipped field behind it.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Settings")]
struct SettingsV1 {
    title: Option<Box<str>>,
    opens_at: Option<Stamp>,
    closes_at: Option<Stamp>,
    per_buyer_limit: Option<u32>,
    hold_ttl: Millis,
    late_confirm: LateConfirm,
    #[serde(skip)]
    options: SkuOptions,
}

written_as!(Settings, SettingsV1);

/// What a confirm does after the hold has expired. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum LateConfirm {
    /// It is refused.
    #[default]
    Refuse,
    /// It takes the units again, if there are enough.
    Reacquire,
}

/// Whether a SKU's orders draw from slices or from the pool. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    /// Nodes sell from their slices.
    Sliced,
    /// Every order draws from the pool in log order.
    Pooled,
}

/// Put a SKU on sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateSku {
    /// Its name; must be new.
    pub name: SkuName,
    /// Units at the start.
    pub stock: u64,
    /// Its settings. Without `hold_ttl` it gets the default of [`Params`].
    pub settings: SettingsPatch,
}

/// Change a SKU's settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PatchSku {
    /// The SKU.
    pub sku: SkuId,
    /// The version that the caller has seen. Refused if the SKU has another by now.
    pub if_version: Version,
    /// The changes.
    pub settings: SettingsPatch,
}

/// Changes of settings. `None` keeps a setting, `Some(None)` removes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsPatch {
    /// See [`Settings::title`].
    pub title: Option<Option<Box<str>>>,
    /// See [`Settings::opens_at`].
    pub opens_at: Option<Option<Stamp>>,
    /// See [`Settings::closes_at`].
    pub closes_at: Option<Option<Stamp>>,
    /// See [`Settings::per_buyer_limit`].
    pub per_buyer_limit: Option<Option<u32>>,
    /// See [`Settings::hold_ttl`].
    pub hold_ttl: Option<Millis>,
    /// See [`Settings::late_confirm`].
    pub late_confirm: Option<LateConfirm>,
}

impl SettingsPatch {
    fn has_long_title(&self) -> bool {
        self.title.as_ref().and_then(Option::as_ref).is_some_and(|title| title.chars().count() > RELEASED_TITLE_CHARS)
    }
}

/// Add or remove stock, all or nothing. Units are removed from the pool only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AdjustStock {
    /// The SKU.
    pub sku: SkuId,
    /// Units; negative to remove.
    pub delta: i64,
    /// The reason; 1–200 characters.
    pub reason: Box<str>,
    /// The operator's own reference, such as a delivery note; at most 200 characters.
    pub reference: Option<Box<str>>,
    /// Idempotency key: a repeated adjustment has no further effect.
    pub key: Box<str>,
}

/// Set a stock to a number. Units are removed from the pool and from all slices.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetStock {
    /// The SKU.
    pub sku: SkuId,
    /// The new stock.
    pub stock: u64,
    /// The stock that the caller has seen, if it matters.
    pub if_stock: Option<u64>,
    /// If orders have more units than `stock`: remove all free units and stop the sale, instead of refusing.
    pub close_if_short: bool,
    /// The reason; 1–200 characters.
    pub reason: Box<str>,
    /// The operator's own reference; at most 200 characters.
    pub reference: Option<Box<str>>,
    /// Idempotency key, among those of adjustments.
    pub key: Box<str>,
}

/// Give a node the right to propose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenSession {
    /// The node; must be a member.
    pub node: NodeId,
    /// Incarnation of its process.
    pub incarnation: Incarnation,
    /// Number of the session within that process.
    pub attempt: Attempt,
}

/// Move units of one SKU from the pool into one session's slice. No effect if the session is closed, the SKU is pooled, or the pool has too
/// few units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// The SKU.
    pub sku: SkuId,
    /// The session that receives the units.
    pub session: SessionId,
    /// Number of units.
    pub units: u64,
}

/// One log entry, as the Raft layer passes it to the state.
#[derive(Clone, Debug)]
pub enum Entry<'a> {
    /// A leader's empty entry.
    Blank,
    /// The members from here on, all of them voters.
    Members(Cow<'a, [NodeId]>),
    /// The members and the voters from here on.
    Membership(Membership),
    /// A stamped command.
    Command(Stamp, Command<'a>),
}
