//! The commands that operators give, each with its level and its words in history.
//!
//! A new one is a variant of [`OperatorCommand`] only. The variants of [`Command`] that operators give are older, and convert to these.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::words::{of_member, of_params, of_terms, settings};
use super::{Deed, SetPolicy, Who};
use crate::{
    AdjustStock, Block, BuyerErasure, Command, CreateSku, Erasure, Gap, Label, Level, LineCommand, LogIndex, MemberCommand,
    MoreParamsPatch, MoreSettings, ParamsPatch, PatchSku, PlanId, Row, SetStock, SkuId, SkuOptions, Stamp, Version,
};

/// A command that operators give, as [`Command::By`] has it. The serialized layout is frozen: append variants, but never add a field.
///
/// It is a type of its own, so that no act can be within another one: a few bad bytes could nest a million.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperatorCommand {
    /// See [`Command::CreateSkuWith`].
    CreateSku {
        /// The SKU.
        create: CreateSku,
        /// The further settings.
        more: MoreSettings,
    },
    /// See [`Command::PatchSkuWith`].
    PatchSku {
        /// The changes.
        patch: PatchSku,
        /// The further changes.
        more: MoreSettings,
    },
    /// See [`Command::AdjustStock`].
    AdjustStock(AdjustStock),
    /// See [`Command::SetSale`].
    SetSale {
        /// The SKU.
        sku: SkuId,
        /// `true` resumes, `false` stops.
        open: bool,
    },
    /// See [`Command::RemoveSku`].
    RemoveSku {
        /// The SKU.
        sku: SkuId,
        /// The version that the caller has seen, if it matters.
        if_version: Option<Version>,
    },
    /// See [`Command::RaiseLevel`].
    RaiseLevel {
        /// To which level.
        to: Level,
    },
    /// See [`Command::Member`].
    Member(MemberCommand),
    /// Replace the policy.
    SetPolicy(SetPolicy),
    /// See [`Command::Line`].
    Line(LineCommand),
    /// Accept that this history is lost. It is all that no member has, so it replaces the gaps that were accepted before.
    AcceptGaps(Vec<Gap>),
    /// Put a SKU on sale, with any options.
    CreateSkuWith {
        /// The SKU.
        create: CreateSku,
        /// Its further settings.
        options: SkuOptions,
    },
    /// Change a SKU's settings, with any options.
    PatchSkuWith {
        /// The changes.
        patch: PatchSku,
        /// The further changes.
        options: SkuOptions,
    },
    /// Change parameters.
    SetParams(ParamsPatch),
    /// End a closed SKU without holds for good. Its name is free again, and its orders can still be cancelled.
    RetireSku {
        /// The SKU.
        sku: SkuId,
        /// The version that the caller has seen, if it matters.
        if_version: Option<Version>,
    },
    /// Erase the buyer of orders and places, and forget the orders. Nodes propose it only below [`Level::CHANGES`].
    Erase(Erasure),
    /// Record that a whole backup was sent.
    NoteBackup {
        /// The last entry that the backup has.
        index: LogIndex,
    },
    /// Make a [plan](crate::Plan) of seats known.
    AddPlan(Arc<[Row]>),
    /// Block or unblock seats.
    Block(Block),
    /// Erase the buyer of orders and places.
    EraseBuyer(BuyerErasure),
    /// Change parameters, also further ones.
    SetParamsWith {
        /// The changes.
        patch: ParamsPatch,
        /// The further changes.
        more: MoreParamsPatch,
    },
    /// Set a stock to a number.
    SetStock(SetStock),
    /// Remove a plan that no live SKU has.
    RemovePlan {
        /// The plan.
        plan: PlanId,
        /// Also if a removed or retired SKU had it. History then lacks the names of these seats.
        forget_names: bool,
    },
    /// Make a plan with labels known.
    AddLabelledPlan {
        /// Its rows.
        rows: Arc<[Row]>,
        /// Its labels.
        labels: Arc<[Label]>,
    },
    /// Drop the oldest history for good.
    DropHistory {
        /// The first entry to keep.
        index: LogIndex,
        /// No event to drop is from this cluster time or later.
        at: Stamp,
    },
}

impl OperatorCommand {
    /// The level that the command needs with its author. Nodes ask for it before they propose the command, and `apply` refuses it below.
    ///
    /// The match has no catch-all: an older member cannot decode a new variant, so each one must name its level here.
    pub fn level(&self) -> Level {
        match self {
            Self::CreateSku { .. }
            | Self::PatchSku { .. }
            | Self::AdjustStock(_)
            | Self::SetSale { .. }
            | Self::RemoveSku { .. }
            | Self::RaiseLevel { .. }
            | Self::Member(_)
            | Self::SetPolicy(_) => Level::ACCESS,
            Self::Line(command) => command.level(),
            Self::AcceptGaps(_) => Level::REPAIRS,
            Self::CreateSkuWith { options, .. } | Self::PatchSkuWith { options, .. } => options.level().max(Level::SAFEGUARDS),
            Self::SetParams(_) | Self::RetireSku { .. } | Self::Erase(_) | Self::NoteBackup { .. } => Level::YEARS,
            Self::AddPlan(_) | Self::Block(_) => Level::SEATS,
            Self::EraseBuyer(_)
            | Self::SetParamsWith { .. }
            | Self::SetStock(_)
            | Self::RemovePlan { .. }
            | Self::AddLabelledPlan { .. } => Level::CHANGES,
            Self::DropHistory { .. } => Level::CHAINS,
        }
    }

    /// How history calls the command, with the names that SKUs have in the state. All replicas must write the same words: changing one
    /// needs a new level.
    pub(crate) fn deed(&self, name: impl Fn(SkuId) -> String) -> Deed {
        let created = |create: &CreateSku, options: &SkuOptions| {
            let stock = (options.plan().is_none() || create.stock > 0).then(|| format!("stock={}", create.stock));
            let said = [Vec::from_iter(stock), settings(&create.settings, options, &name)].concat();
            Deed::new("sku create", create.name.as_str(), &said.join(", "))
        };
        let patched = |patch: &PatchSku, options: &SkuOptions| {
            Deed::new("sku change", &name(patch.sku), &settings(&patch.settings, options, &name).join(", "))
        };
        let added = |rows: &[Row], labels: &[Label]| {
            let seats: usize = rows.iter().map(|row| row.seats.len()).sum();
            Deed::new("plan add", &PlanId::of(&crate::seat::written(rows, labels)).to_string(), &format!("seats={seats}"))
        };
        match self {
            Self::CreateSku { create, more } => created(create, &(*more).into()),
            Self::CreateSkuWith { create, options } => created(create, options),
            Self::PatchSku { patch, more } => patched(patch, &(*more).into()),
            Self::PatchSkuWith { patch, options } => patched(patch, options),
            Self::AdjustStock(adjust) => Deed::new("sku adjust", &name(adjust.sku), &format!("{:+}, {}", adjust.delta, adjust.reason)),
            Self::SetSale { sku, open } => Deed::new(if *open { "sku open" } else { "sku close" }, &name(*sku), ""),
            Self::RemoveSku { sku, .. } => Deed::new("sku remove", &name(*sku), ""),
            Self::RaiseLevel { to } => Deed::new("level raise", &to.to_string(), ""),
            Self::Member(command) => {
                let (what, detail) = of_member(command);
                Deed::new(what, &command.node().to_string(), &detail)
            }
            Self::SetPolicy(set) => Deed::new(&set.deed.what, &set.deed.on, &set.deed.detail),
            Self::Line(LineCommand::Set { sku, terms, secret: _ }) => Deed::new("line set", &name(*sku), &of_terms(terms)),
            Self::Line(LineCommand::Draw { sku, number }) => Deed::new("line draw", &name(*sku), number),
            Self::Line(LineCommand::End { sku }) => Deed::new("line end", &name(*sku), ""),
            Self::AcceptGaps(gaps) => {
                let gaps: Vec<String> = gaps.iter().map(|gap| format!("index {} to {}", gap.from.0, gap.through.0)).collect();
                Deed::new("history accept", "", &gaps.join(", "))
            }
            Self::SetParams(patch) => Deed::new("settings set", "", &of_params(patch, &MoreParamsPatch::default())),
            Self::SetParamsWith { patch, more } => Deed::new("settings set", "", &of_params(patch, more)),
            Self::RetireSku { sku, .. } => Deed::new("sku retire", &name(*sku), ""),
            Self::Erase(Erasure { orders, places }) | Self::EraseBuyer(BuyerErasure { erasure: Erasure { orders, places }, .. }) => {
                Deed::new("buyer erase", "", &format!("orders={}, places={}", orders.len(), places.len()))
            }
            Self::NoteBackup { index } => Deed::new("backup", "", &format!("index={}", index.0)),
            Self::DropHistory { index, .. } => Deed::new("history drop", "", &format!("before index {}", index.0)),
            Self::AddPlan(rows) => added(rows, &[]),
            Self::AddLabelledPlan { rows, labels } => added(rows, labels),
            Self::SetStock(SetStock { sku, stock, close_if_short, reason, .. }) => {
                let closing = if *close_if_short { ", close_if_short=true" } else { "" };
                Deed::new("sku set", &name(*sku), &format!("stock={stock}{closing}, {reason}"))
            }
            Self::RemovePlan { plan, forget_names } => {
                Deed::new("plan remove", &plan.to_string(), if *forget_names { "forget_names=true" } else { "" })
            }
            Self::Block(Block { sku, seats, blocked, reason, .. }) => {
                Deed::new(if *blocked { "sku block" } else { "sku unblock" }, &name(*sku), &format!("seats={}, {reason}", seats.len()))
            }
        }
    }
}

impl Command<'_> {
    /// The same command with its author. It stays as it is without one, and if operators do not give it.
    ///
    /// Below [`Level::ACCESS`] the state refuses commands with an author.
    #[must_use]
    pub fn by(self, who: Option<Who>) -> Self {
        match who.zip(self.to_operator_command()) {
            Some((who, (command, _))) => Self::By { who, command: Box::new(command) },
            None => self,
        }
    }

    /// What an operator's command without an author stands for, and the level that brought this form of it. None for other commands.
    pub(crate) fn to_operator_command(&self) -> Option<(OperatorCommand, Level)> {
        let none = MoreSettings::default();
        Some(match self {
            Self::CreateSku(create) => (OperatorCommand::CreateSku { create: create.clone(), more: none }, Level::RELEASED),
            Self::PatchSku(patch) => (OperatorCommand::PatchSku { patch: patch.clone(), more: none }, Level::RELEASED),
            Self::AdjustStock(adjust) => (OperatorCommand::AdjustStock(adjust.clone()), Level::RELEASED),
            &Self::SetSale { sku, open } => (OperatorCommand::SetSale { sku, open }, Level::RELEASED),
            &Self::RaiseLevel { to } => (OperatorCommand::RaiseLevel { to }, Level::RELEASED),
            Self::CreateSkuWith { create, more } => (OperatorCommand::CreateSku { create: create.clone(), more: *more }, Level::SHOPS),
            Self::PatchSkuWith { patch, more } => (OperatorCommand::PatchSku { patch: patch.clone(), more: *more }, Level::SHOPS),
            &Self::RemoveSku { sku, if_version } => (OperatorCommand::RemoveSku { sku, if_version }, Level::SHOPS),
            Self::Member(command) => (OperatorCommand::Member(command.clone()), Level::MEMBERS),
            Self::Line(command) => (OperatorCommand::Line(command.clone()), command.level()),
            Self::Operate(command) => ((**command).clone(), self.level()),
            Self::Bootstrap(_)
            | Self::OpenSession(_)
            | Self::CloseSession { .. }
            | Self::Batch(_)
            | Self::Grant(_)
            | Self::SetMode { .. }
            | Self::Tick
            | Self::RaiseWithMembers { .. }
            | Self::By { .. } => return None,
        })
    }

    /// The adjustment of stock that it makes, if it makes one.
    pub fn adjustment(&self) -> Option<&AdjustStock> {
        match self {
            Self::AdjustStock(adjust) => Some(adjust),
            Self::By { command, .. } | Self::Operate(command) => match &**command {
                OperatorCommand::AdjustStock(adjust) => Some(adjust),
                _ => None,
            },
            _ => None,
        }
    }
}
