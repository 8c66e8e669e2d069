//! The commands that operators issue, each with its required level and its description in the audit log.
//!
//! Add a new command only as a variant of [`OperatorCommand`]. The operator commands among the variants of [`Command`] are older, and
//! are converted to this type.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::words::{of_decision, of_halt, of_line, of_member, of_params, settings, utc};
use super::{AuditAction, SetPolicy, Who};
use crate::catch_up::CatchUpCommand;
use crate::{
    AdjustStock, Block, BuyerErasure, Command, CreateSku, Decision, Erasure, Fingerprint, Gap, HaltChange, Label, Level, LineCommand,
    LogIndex, MemberCommand, Monitor, MoreParamsPatch, MoreSettings, ParamsPatch, PatchSku, PlanId, Row, SetStock, SkuId, SkuOptions,
    Stamp, Stuck, Ticket, Version,
};

/// A command that an operator issues, as carried by [`Command::By`]. The serialized layout is frozen: append variants, but never add a
/// field.
///
/// This is a separate type so that one audited command cannot contain another. Otherwise a small corrupted entry could nest a million
/// deep.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OperatorCommand {
    /// See [`Command::CreateSkuWith`].
    CreateSku {
        /// The new SKU's name, stock and basic settings.
        create: CreateSku,
        /// The settings that [`CreateSku`] has no field for.
        more: MoreSettings,
    },
    /// See [`Command::PatchSkuWith`].
    PatchSku {
        /// The SKU, its expected version and the changes of its basic settings.
        patch: PatchSku,
        /// Changes of the settings that [`PatchSku`] has no field for.
        more: MoreSettings,
    },
    /// See [`Command::AdjustStock`].
    AdjustStock(AdjustStock),
    /// See [`Command::SetSale`].
    SetSale {
        /// The SKU whose sale is stopped or resumed.
        sku: SkuId,
        /// `true` resumes, `false` stops.
        open: bool,
    },
    /// See [`Command::RemoveSku`].
    RemoveSku {
        /// The SKU to remove.
        sku: SkuId,
        /// If set, the command is refused unless the SKU's settings still have this version.
        if_version: Option<Version>,
    },
    /// See [`Command::RaiseLevel`].
    RaiseLevel {
        /// The level to raise the cluster to.
        to: Level,
    },
    /// See [`Command::Member`].
    Member(MemberCommand),
    /// Replace the access policy, which says which caller may make which request.
    SetPolicy(SetPolicy),
    /// See [`Command::Line`].
    Line(LineCommand),
    /// Accept that these ranges of history are lost. The list contains everything that no member has, so it replaces the gaps that were
    /// accepted before.
    AcceptGaps(Vec<Gap>),
    /// Create a SKU. Unlike `CreateSku`, this variant can carry every `SkuOption`.
    CreateSkuWith {
        /// The new SKU's name, stock and basic settings.
        create: CreateSku,
        /// The settings that [`CreateSku`] has no field for.
        options: SkuOptions,
    },
    /// Change a SKU's settings. Unlike `PatchSku`, this variant can carry every `SkuOption`.
    PatchSkuWith {
        /// The SKU, its expected version and the changes of its basic settings.
        patch: PatchSku,
        /// Changes of the settings that [`PatchSku`] has no field for.
        options: SkuOptions,
    },
    /// Change the cluster's replicated parameters.
    SetParams(ParamsPatch),
    /// Permanently end a SKU that is closed and has no holds. Its name becomes free again, and its orders can still be cancelled.
    RetireSku {
        /// The SKU to retire.
        sku: SkuId,
        /// If set, the command is refused unless the SKU's settings still have this version.
        if_version: Option<Version>,
    },
    /// Erase the buyer from the listed orders and places in lines, and forget the orders. Nodes propose this only below
    /// [`Level::L11_CHANGES`].
    Erase(Erasure),
    /// Record that a complete backup was sent.
    NoteBackup {
        /// The last entry that the backup has.
        index: LogIndex,
    },
    /// Register a seat [plan](crate::Plan), so that SKUs can use it.
    AddPlan(Arc<[Row]>),
    /// Block or unblock seats.
    Block(Block),
    /// Erase the buyer from the listed orders and places in lines. Unlike `Erase`, this does not make the state forget the orders, so they
    /// follow the same rules as before the erasure.
    EraseBuyer(BuyerErasure),
    /// Change replicated parameters, including those that [`ParamsPatch`] has no field for.
    SetParamsWith {
        /// Changes of the basic parameters.
        patch: ParamsPatch,
        /// Changes of the capacities for seat plans, seat maps and erased orders.
        more: MoreParamsPatch,
    },
    /// Set a SKU's stock to an absolute number.
    SetStock(SetStock),
    /// Remove a seat plan that no live SKU uses.
    RemovePlan {
        /// The seat plan to remove.
        plan: PlanId,
        /// Remove the plan even if a removed or retired SKU used it. History then lacks the names of those seats.
        forget_names: bool,
    },
    /// Register a seat plan that has labels.
    AddLabelledPlan {
        /// The plan's rows of seats, best first.
        rows: Arc<[Row]>,
        /// The texts that pages show with the plan.
        labels: Arc<[Label]>,
    },
    /// Permanently drop the oldest part of the history.
    DropHistory {
        /// The first entry to keep.
        index: LogIndex,
        /// A cluster time that is later than every dropped event.
        at: Stamp,
    },
    /// [`DropHistory`](Self::DropHistory), with what the operator has agreed to lose. That is only for the audit log.
    DropHistoryWith {
        /// The first entry to keep.
        index: LogIndex,
        /// A cluster time that is later than every dropped event.
        at: Stamp,
        /// The SKUs whose confirmed orders may be among the dropped ones. None stands for all.
        agreed: Option<Vec<SkuId>>,
    },
    /// Add these monitors, or replace those of the same kind and name.
    SetMonitors(Vec<Monitor>),
    /// Remove all monitors with this name.
    RemoveMonitors(Box<str>),
    /// Pause, resume or call off a SKU and everything under it.
    Halt {
        /// The SKU or sale.
        sku: SkuId,
        /// What to do.
        change: HaltChange,
    },
    /// Move a SKU's opening to a later time, and its closing time, its presales and the hours of the SKUs under it by as much.
    Postpone {
        /// The SKU or sale.
        sku: SkuId,
        /// The new opening.
        opens_at: Stamp,
        /// If set, the command is refused unless the SKU's settings still have this version.
        if_version: Option<Version>,
    },
    /// Remove buyers from a waiting line so that they cannot join it again, or take that back.
    Bar {
        /// The SKU that has the line.
        sku: SkuId,
        /// Any ticket of each buyer, at most [`MAX_BARRED_AT_ONCE`](crate::MAX_BARRED_AT_ONCE). Names would outlast an erasure in the log.
        tickets: Vec<Ticket>,
        /// Whether to take the removal back.
        undo: bool,
    },
    /// Open a SKU like `SetSale`. If that ends only a close, a repetition does not end the halt too.
    Open {
        /// The SKU or sale.
        sku: SkuId,
        /// A hash of the request's idempotency key.
        key: Fingerprint,
    },
    /// Post or clear the [notice](crate::Notice) of a waiting line.
    SetNotice {
        /// The SKU that has the line.
        sku: SkuId,
        /// `None` clears the notice.
        text: Option<Box<str>>,
    },
    /// Open a SKU, but leave its pause or call-off, whenever that began.
    EndClose {
        /// The SKU or sale.
        sku: SkuId,
    },
    /// Say what happens to the orders of a SKU that is called off itself.
    DecideCallOff {
        /// The SKU or sale.
        sku: SkuId,
        /// It replaces any earlier one.
        decision: Decision,
    },
    /// The leader gives up on the remaining orders of a call-off.
    NoteCallOffStuck {
        /// The entry of the decision.
        decided: LogIndex,
        /// Why.
        stuck: Stuck,
    },
    /// A step of the catch-up after a restore, or its end.
    CatchUp(CatchUpCommand),
}

impl OperatorCommand {
    /// The level that this command needs when it carries an author. Nodes check the level before they propose the command, and `apply`
    /// refuses the command at a lower level.
    ///
    /// The match has no catch-all: an older member cannot decode a new variant, so each variant must state its level here.
    pub fn level(&self) -> Level {
        match self {
            Self::CreateSku { .. }
            | Self::PatchSku { .. }
            | Self::AdjustStock(_)
            | Self::SetSale { .. }
            | Self::RemoveSku { .. }
            | Self::RaiseLevel { .. }
            | Self::Member(_) => Level::AUDIT_LOG,
            Self::SetPolicy(_) => Level::ACCESS_POLICY,
            Self::Line(command) => command.level(),
            Self::AcceptGaps(_) => Level::ACCEPTED_GAPS,
            Self::CreateSkuWith { options, .. } | Self::PatchSkuWith { options, .. } => options.level().max(Level::OPTION_LISTS),
            Self::SetParams(_) => Level::PARAMS_CHANGE,
            Self::RetireSku { .. } => Level::RETIRING,
            Self::Erase(_) => Level::ERASURE,
            Self::NoteBackup { .. } => Level::BACKUPS_ARE_NOTED,
            Self::AddPlan(_) | Self::Block(_) => Level::SEATS,
            Self::EraseBuyer(_) => Level::ERASED_ORDERS_STAY,
            Self::SetParamsWith { .. } => Level::MORE_PARAMS,
            Self::SetStock(_) => Level::SET_STOCK,
            Self::RemovePlan { .. } | Self::AddLabelledPlan { .. } => Level::PLAN_UPKEEP,
            Self::DropHistory { .. } => Level::DROP_HISTORY,
            Self::DropHistoryWith { .. } => Level::DROP_NAMES_SKUS,
            Self::SetMonitors(_) | Self::RemoveMonitors(_) => Level::MONITORS,
            Self::Halt { .. } => Level::HALTS,
            Self::Postpone { .. } => Level::POSTPONING,
            Self::Bar { .. } => Level::BARS,
            Self::Open { .. } => Level::OPEN_KEEPS_HALT,
            Self::EndClose { .. } => Level::END_CLOSE,
            Self::SetNotice { .. } => Level::LINE_NOTICES,
            Self::DecideCallOff { .. } | Self::NoteCallOffStuck { .. } => Level::CALL_OFFS_FINISH,
            Self::CatchUp(_) => Level::CATCH_UPS,
        }
    }

    /// Describes the command for the audit log. `name` looks up a SKU's name in the state. All replicas must write the same text, so
    /// changing any word requires a new level.
    pub(crate) fn action(&self, name: impl Fn(SkuId) -> String) -> AuditAction {
        let created = |create: &CreateSku, options: &SkuOptions| {
            let stock = (options.plan().is_none() || create.stock > 0).then(|| format!("stock={}", create.stock));
            let said = [Vec::from_iter(stock), settings(&create.settings, options, &name)].concat();
            AuditAction::new("sku create", create.name.as_str(), &said.join(", "))
        };
        let patched = |patch: &PatchSku, options: &SkuOptions| {
            AuditAction::new("sku change", &name(patch.sku), &settings(&patch.settings, options, &name).join(", "))
        };
        let added = |rows: &[Row], labels: &[Label]| {
            let seats: usize = rows.iter().map(|row| row.seats.len()).sum();
            AuditAction::new("plan add", &PlanId::of(&crate::seat::written(rows, labels)).to_string(), &format!("seats={seats}"))
        };
        match self {
            Self::CreateSku { create, more } => created(create, &(*more).into()),
            Self::CreateSkuWith { create, options } => created(create, options),
            Self::PatchSku { patch, more } => patched(patch, &(*more).into()),
            Self::PatchSkuWith { patch, options } => patched(patch, options),
            Self::AdjustStock(adjust) => {
                AuditAction::new("sku adjust", &name(adjust.sku), &format!("{:+}, {}", adjust.delta, adjust.reason))
            }
            Self::SetSale { sku, open } => AuditAction::new(if *open { "sku open" } else { "sku close" }, &name(*sku), ""),
            Self::Open { sku, .. } | Self::EndClose { sku } => AuditAction::new("sku open", &name(*sku), ""),
            Self::RemoveSku { sku, .. } => AuditAction::new("sku remove", &name(*sku), ""),
            Self::RaiseLevel { to } => AuditAction::new("level raise", &to.to_string(), ""),
            Self::Member(command) => {
                let (what, detail) = of_member(command);
                AuditAction::new(what, &command.node().to_string(), &detail)
            }
            Self::SetPolicy(set) => AuditAction::new(&set.action.what, &set.action.on, &set.action.detail),
            Self::Line(command) => {
                let (what, detail) = of_line(command, &name);
                AuditAction::new(what, &name(command.sku()), &detail)
            }
            Self::AcceptGaps(gaps) => {
                let gaps: Vec<String> = gaps.iter().map(|gap| format!("index {} to {}", gap.from.0, gap.through.0)).collect();
                AuditAction::new("history accept", "", &gaps.join(", "))
            }
            Self::SetParams(patch) => AuditAction::new("settings set", "", &of_params(patch, &MoreParamsPatch::default())),
            Self::SetParamsWith { patch, more } => AuditAction::new("settings set", "", &of_params(patch, more)),
            Self::RetireSku { sku, .. } => AuditAction::new("sku retire", &name(*sku), ""),
            Self::Erase(Erasure { orders, places }) | Self::EraseBuyer(BuyerErasure { erasure: Erasure { orders, places }, .. }) => {
                AuditAction::new("buyer erase", "", &format!("orders={}, places={}", orders.len(), places.len()))
            }
            Self::NoteBackup { index } => AuditAction::new("backup", "", &format!("index={}", index.0)),
            Self::DropHistory { index, at } => dropped(*index, *at, ""),
            Self::DropHistoryWith { index, at, agreed } => match agreed.as_deref() {
                None => dropped(*index, *at, ", all_skus=true"),
                Some([]) => dropped(*index, *at, ""),
                Some(skus) => dropped(*index, *at, &format!(", skus={}", skus.iter().map(|sku| name(*sku)).collect::<Vec<_>>().join(" "))),
            },
            Self::SetMonitors(monitors) => AuditAction::new("monitor report", monitors.first().map_or("", |first| &first.name), ""),
            Self::RemoveMonitors(name) => AuditAction::new("monitor remove", name, ""),
            Self::Halt { sku, change } => AuditAction::new(of_halt(*change), &name(*sku), ""),
            Self::DecideCallOff { sku, decision } => AuditAction::new("call-off decide", &name(*sku), &of_decision(decision, &name)),
            Self::NoteCallOffStuck { .. } => AuditAction::new("call-off stuck", "", ""),
            Self::CatchUp(command) => command.action(),
            Self::Postpone { sku, opens_at, .. } => AuditAction::new("sku postpone", &name(*sku), &format!("opens_at={}", utc(*opens_at))),
            Self::Bar { sku, tickets, undo } => {
                AuditAction::new(if *undo { "line restore" } else { "line remove" }, &name(*sku), &format!("buyers={}", tickets.len()))
            }
            Self::SetNotice { sku, text } => AuditAction::new("line notice", &name(*sku), text.as_deref().unwrap_or_default()),
            Self::AddPlan(rows) => added(rows, &[]),
            Self::AddLabelledPlan { rows, labels } => added(rows, labels),
            Self::SetStock(SetStock { sku, stock, close_if_short, reason, .. }) => {
                let closing = if *close_if_short { ", close_if_short=true" } else { "" };
                AuditAction::new("sku set", &name(*sku), &format!("stock={stock}{closing}, {reason}"))
            }
            Self::RemovePlan { plan, forget_names } => {
                AuditAction::new("plan remove", &plan.to_string(), if *forget_names { "forget_names=true" } else { "" })
            }
            Self::Block(Block { sku, seats, blocked, reason, .. }) => AuditAction::new(
                if *blocked { "sku block" } else { "sku unblock" },
                &name(*sku),
                &format!("seats={}, {reason}", seats.len()),
            ),
        }
    }
}

fn dropped(index: LogIndex, at: Stamp, agreed: &str) -> AuditAction {
    AuditAction::new("history drop", "", &format!("before={}, index={}{agreed}", utc(at), index.0))
}

impl Command<'_> {
    /// Attaches an author to the command. Returns the command unchanged if `who` is `None` or if it is not an operator's command.
    ///
    /// Below [`Level::L3_ACCESS`] the state refuses commands that have an author.
    #[must_use]
    pub fn by(self, who: Option<Who>) -> Self {
        match who.zip(self.to_operator_command()) {
            Some((who, (command, _))) => Self::By { who, command: Box::new(command) },
            None => self,
        }
    }

    /// Converts an operator's command that has no author to an [`OperatorCommand`]. Also returns the level that the command needs in its
    /// unconverted form. `None` for all other commands.
    pub(crate) fn to_operator_command(&self) -> Option<(OperatorCommand, Level)> {
        let none = MoreSettings::default();
        Some(match self {
            Self::CreateSku(create) => (OperatorCommand::CreateSku { create: create.clone(), more: none }, Level::L0_FIRST_RELEASE),
            Self::PatchSku(patch) => (OperatorCommand::PatchSku { patch: patch.clone(), more: none }, Level::L0_FIRST_RELEASE),
            Self::AdjustStock(adjust) => (OperatorCommand::AdjustStock(adjust.clone()), Level::L0_FIRST_RELEASE),
            &Self::SetSale { sku, open } => (OperatorCommand::SetSale { sku, open }, Level::L0_FIRST_RELEASE),
            &Self::RaiseLevel { to } => (OperatorCommand::RaiseLevel { to }, Level::L0_FIRST_RELEASE),
            Self::CreateSkuWith { create, more } => {
                (OperatorCommand::CreateSku { create: create.clone(), more: *more }, Level::LONGEST_HOLD)
            }
            Self::PatchSkuWith { patch, more } => (OperatorCommand::PatchSku { patch: patch.clone(), more: *more }, Level::LONGEST_HOLD),
            &Self::RemoveSku { sku, if_version } => (OperatorCommand::RemoveSku { sku, if_version }, Level::SKU_REMOVAL),
            Self::Member(command) => (OperatorCommand::Member(command.clone()), Level::MEMBER_RECORDS),
            Self::Line(command) => (OperatorCommand::Line(command.clone()), command.level()),
            Self::Operate(command) => ((**command).clone(), self.level()),
            Self::Bootstrap(_)
            | Self::OpenSession(_)
            | Self::CloseSession { .. }
            | Self::Batch(_)
            | Self::Grant(_)
            | Self::SetMode { .. }
            | Self::Tick
            | Self::SkipTime { .. }
            | Self::RaiseWithMembers { .. }
            | Self::By { .. } => return None,
        })
    }

    /// The stock adjustment in this command, with or without an author. `None` for other commands.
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
