//! The commands of the replicated log.
//!
//! Commands are serialized directly, so their layout is frozen: append variants, but never add a field to a command or its parts.
//! [`Params`] and [`Settings`] are exceptions: the state keeps them too, and they are serialized through separate versioned structs.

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
        /// The SKU whose sale is stopped or resumed.
        sku: SkuId,
        /// `true` resumes, `false` stops.
        open: bool,
    },
    /// Open a session for a node, which gives it the right to propose batches of orders.
    OpenSession(OpenSession),
    /// Reclaim: fence a node by closing its session. Its slices return to the pool.
    CloseSession {
        /// The session to close. The command has no effect if it is not open.
        session: SessionId,
    },
    /// A batch of requests that one node has admitted.
    #[serde(borrow)]
    Batch(Batch<'a>),
    /// Move units from the pool into slices.
    Grant(Vec<Grant>),
    /// Switch SKUs between sliced and pooled.
    SetMode {
        /// The SKUs to switch.
        skus: Vec<SkuId>,
        /// The new mode of all these SKUs.
        mode: Mode,
    },
    /// Advance the cluster clock. This removes expired records, such as holds and idempotency keys: at most `Params::sweep_per_entry` of
    /// each kind.
    Tick,
    /// Raise the cluster's level, once the builds of all members support it. A lower level than the current one changes nothing.
    RaiseLevel {
        /// The level to raise the cluster to.
        to: Level,
    },
    /// Put a SKU on sale, with settings that [`CreateSku`] does not have.
    CreateSkuWith {
        /// The new SKU's name, stock and basic settings.
        create: CreateSku,
        /// The settings that [`CreateSku`] has no field for.
        more: MoreSettings,
    },
    /// Change a SKU's settings, including those that [`PatchSku`] has no field for.
    PatchSkuWith {
        /// The SKU, its expected version and the changes of its basic settings.
        patch: PatchSku,
        /// Changes of the settings that [`PatchSku`] has no field for.
        more: MoreSettings,
    },
    /// Remove a SKU that has no held or confirmed units. Its remaining stock is discarded, and its name becomes free again.
    RemoveSku {
        /// The SKU to remove.
        sku: SkuId,
        /// If set, the command is refused unless the SKU's settings still have this version.
        if_version: Option<Version>,
    },
    /// Like [`RaiseLevel`](Self::RaiseLevel), to [`Level::L2_MEMBERS`] or higher, but with the initial member records. The records are
    /// ignored if the state already has some.
    RaiseWithMembers {
        /// The level to raise the cluster to.
        to: Level,
        /// One initial record for each current member.
        records: Vec<FirstMember>,
    },
    /// Admit, change or remove a member.
    Member(MemberCommand),
    /// Carry out an operator's command, and record in history who gave it. See [`Command::by`].
    By {
        /// The operator who issued the command.
        who: Who,
        /// The command to carry out. Recording the operator does not change the command's outcome.
        command: Box<OperatorCommand>,
    },
    /// Create, change, draw or end the waiting line of a SKU.
    Line(LineCommand),
    /// Carry out an operator's command without recording who gave it. Operator commands that were introduced at [`Level::L6_SAFEGUARDS`] or
    /// later have no variant of their own in this enum: they are always wrapped in this variant or in [`By`](Self::By).
    Operate(Box<OperatorCommand>),
    /// A test clock is about to jump. No gap between stamps that begins by this time is an [outage](crate::OUTAGE_GAP).
    SkipTime {
        /// The time to which it jumps.
        until: Stamp,
    },
}

impl Command<'_> {
    /// Builds the command that creates a SKU. Uses the oldest variant that can carry `options`, so that it needs the lowest level.
    pub fn create_sku(create: CreateSku, options: impl Into<SkuOptions>) -> Self {
        match options.into() {
            options if options.is_empty() => Self::CreateSku(create),
            options if options.level() <= Level::LONGEST_HOLD => Self::CreateSkuWith { create, more: options.older_form() },
            options => Self::Operate(Box::new(OperatorCommand::CreateSkuWith { create, options })),
        }
    }

    /// Builds the command that changes a SKU's settings. Uses the oldest variant that can carry `options`, so that it needs the lowest
    /// level.
    pub fn patch_sku(patch: PatchSku, options: impl Into<SkuOptions>) -> Self {
        match options.into() {
            options if options.is_empty() => Self::PatchSku(patch),
            options if options.level() <= Level::LONGEST_HOLD => Self::PatchSkuWith { patch, more: options.older_form() },
            options => Self::Operate(Box::new(OperatorCommand::PatchSkuWith { patch, options })),
        }
    }

    /// The level to which this command raises the cluster; `None` for other commands.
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

    /// The level that the cluster needs before a node may propose this command. At a lower level, older builds could not decode the
    /// command, or `apply` would refuse it.
    pub fn level(&self) -> Level {
        match self {
            Self::CreateSku(create) if !create.name.is_plain() || create.settings.has_long_title() => Level::LONG_TEXTS,
            Self::PatchSku(patch) if patch.settings.has_long_title() => Level::LONG_TEXTS,
            Self::AdjustStock(adjust) if adjust.key.len() > RELEASED_NAME_BYTES => Level::LONG_TEXTS,
            Self::CreateSkuWith { .. } | Self::PatchSkuWith { .. } => Level::LONGEST_HOLD,
            Self::RemoveSku { .. } => Level::SKU_REMOVAL,
            Self::Batch(batch) => batch.requests.iter().map(Request::level).max().unwrap_or_default(),
            Self::Member(_) => Level::MEMBER_RECORDS,
            Self::Line(command) => command.level(),
            Self::By { command, .. } => command.level(),
            Self::Operate(command) => command.level().max(Level::OPTION_LISTS),
            Self::SkipTime { .. } => Level::OUTAGES,
            Self::Bootstrap(_)
            | Self::CreateSku(_)
            | Self::PatchSku(_)
            | Self::AdjustStock(_)
            | Self::SetSale { .. }
            | Self::OpenSession(_)
            | Self::CloseSession { .. }
            | Self::Grant(_)
            | Self::SetMode { .. }
            | Self::Tick
            | Self::RaiseLevel { .. }
            | Self::RaiseWithMembers { .. } => Level::L0_FIRST_RELEASE,
        }
    }
}

/// The first state of a new cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bootstrap {
    /// The replicated parameters, from `cluster.toml`.
    pub params: Params,
    /// The secret key for all keyed hashes and for the MAC in order ids. It consists of random bytes and is never shown.
    pub secret: Secret,
}

/// The secret key of all keyed hashes and order ids. `Debug` prints only `Secret(…)`.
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
    /// First stamp at which the SKU no longer sells.
    pub closes_at: Option<Stamp>,
    /// Most units that one buyer may have, held and confirmed.
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held. Zero: orders are confirmed at once.
    pub hold_ttl: Millis,
    /// What a confirm does after the hold has expired.
    pub late_confirm: LateConfirm,
    /// Further, optional settings that have no field in this struct, such as presales or the longest hold time.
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

/// Longest SKU title, in characters, while the cluster's level is below [`Level::L1_SHOPS`].
pub(crate) const RELEASED_TITLE_CHARS: usize = 200;

/// The serialized form of [`Settings`], in snapshots and in the digest. It skips the field `options`. From [`Level::L1_SHOPS`] on,
/// snapshots and the digest append the options separately, after this struct.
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
    /// The confirm is refused.
    #[default]
    Refuse,
    /// The confirm takes the units again, if enough are available.
    Reacquire,
}

/// Whether a SKU's orders draw from slices or from the pool. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    /// Nodes sell from their slices.
    Sliced,
    /// Every order takes its units from the pool, in the sequence of the log.
    Pooled,
}

/// Put a SKU on sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateSku {
    /// The SKU's name, which must not be in use.
    pub name: SkuName,
    /// The initial stock, in units.
    pub stock: u64,
    /// The initial settings. Without `hold_ttl`, the SKU gets the default from [`Params`].
    pub settings: SettingsPatch,
}

/// Change a SKU's settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PatchSku {
    /// The SKU to change.
    pub sku: SkuId,
    /// The settings version that the caller has read. The command is refused if the settings have changed since.
    pub if_version: Version,
    /// The settings to set or remove.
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
    /// The SKU whose stock changes.
    pub sku: SkuId,
    /// Units to add; negative to remove.
    pub delta: i64,
    /// The reason; 1–200 characters.
    pub reason: Box<str>,
    /// The operator's own reference, such as a delivery note; at most 200 characters.
    pub reference: Option<Box<str>>,
    /// Idempotency key: a repeated adjustment has no further effect.
    pub key: Box<str>,
}

/// Set a SKU's stock to an absolute number. Excess units are removed from the pool and from all slices.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetStock {
    /// The SKU whose stock is set.
    pub sku: SkuId,
    /// The new stock.
    pub stock: u64,
    /// If set, the command is refused unless the current stock equals this number.
    pub if_stock: Option<u64>,
    /// What happens if more units are held and confirmed than the new `stock`. If true, all free units are removed and the SKU stops
    /// selling. If false, the command is refused.
    pub close_if_short: bool,
    /// The reason; 1–200 characters.
    pub reason: Box<str>,
    /// The operator's own reference; at most 200 characters.
    pub reference: Option<Box<str>>,
    /// Idempotency key. It shares one namespace with the keys of stock adjustments.
    pub key: Box<str>,
}

/// Open a session for a node, which gives it the right to propose batches of orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenSession {
    /// The node; must be a member.
    pub node: NodeId,
    /// Incarnation of the node's process.
    pub incarnation: Incarnation,
    /// Counts the sessions that this process of the node has requested, from 1.
    pub attempt: Attempt,
}

/// Move units of one SKU from the pool into one session's slice. No effect if the session is closed, the SKU is pooled, or the pool has too
/// few units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// The SKU whose units move.
    pub sku: SkuId,
    /// The session that receives the units.
    pub session: SessionId,
    /// Number of units.
    pub units: u64,
}

/// One log entry, as the Raft layer passes it to the state.
#[derive(Clone, Debug)]
pub enum Entry<'a> {
    /// An entry without a command, which a Raft leader appends when it takes office.
    Blank,
    /// A membership change to these members, all of which vote.
    Members(Cow<'a, [NodeId]>),
    /// A membership change that lists members and voters separately.
    Membership(Membership),
    /// A command with the cluster time that the leader gave it.
    Command(Stamp, Command<'a>),
}
