//! One file for each replicated command that belongs to no feature, and the dispatcher for all operator commands.
//!
//! An operator command may name its author, which only adds an entry to the audit log. With or without an author, `Inventory::operate`
//! executes the command.

pub(super) mod accept_gaps;
pub(super) mod adjust_stock;
pub(super) mod bootstrap;
mod catch_up;
pub(super) mod close_session;
pub(super) mod create_sku;
pub(super) mod drop_history;
pub(super) mod erase;
pub(super) mod grant;
pub(super) mod member;
pub(super) mod monitors;
pub(super) mod note_backup;
pub(super) mod open_session;
pub(super) mod patch_sku;
pub(super) mod raise_level;
pub(super) mod remove_sku;
pub(super) mod retire_sku;
mod sale_guards;
pub(super) mod set_members;
pub(super) mod set_mode;
pub(super) mod set_params;
pub(super) mod set_policy;
pub(super) mod set_sale;
pub(super) mod set_stock;

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{
    AuditEntry, AuditResult, CommandOutcome, EventKind, Level, MemberRefusal, MoreParamsPatch, OperatorCommand, PolicyRefusal, SkuId,
    SkuRefusal, UpkeepRefusal, Who,
};

impl Inventory {
    /// Runs an operator command that arrived in its older encoding, which names no author. The command is refused if the cluster's level is
    /// below `level`.
    pub(in crate::state) fn without_author(&mut self, cx: &mut EntryContext, command: &OperatorCommand, level: Level) -> CommandOutcome {
        if !self.is_bootstrapped {
            return refused(command, SkuRefusal::NotBootstrapped);
        }
        if self.level < level {
            return refused(command, SkuRefusal::OutOfBounds);
        }
        self.operate(cx, command)
    }

    /// Runs an operator command and writes its audit entry. A command above the cluster's level, which no node proposes, is refused without
    /// an audit entry.
    pub(in crate::state) fn by(&mut self, cx: &mut EntryContext, who: &Who, command: &OperatorCommand) -> CommandOutcome {
        if !self.is_bootstrapped || self.level < command.level() {
            return refused(command, SkuRefusal::OutOfBounds);
        }
        let is_so = self.is_so(command);
        let outcome = self.operate(cx, command);
        let (mut action, result) = (command.action(|sku| self.name_of(sku)), AuditResult::of(&outcome, is_so));
        if let OperatorCommand::SetSale { sku, open: true } | OperatorCommand::Open { sku, .. } | OperatorCommand::EndClose { sku } =
            command
            && let Some(sku) = self.skus.get(*sku).filter(|sku| sku.halt.is_some())
        {
            action.detail = if sku.is_called_off() { "still called off" } else { "still paused" }.into();
        }
        cx.record(EventKind::Acted(Box::new(AuditEntry { who: Who::new(who.as_str()), action, result })));
        outcome
    }

    fn operate(&mut self, cx: &mut EntryContext, command: &OperatorCommand) -> CommandOutcome {
        match command {
            OperatorCommand::CreateSku { create, more } => CommandOutcome::Sku(self.create_sku(cx, create, &(*more).into())),
            OperatorCommand::CreateSkuWith { create, options } => CommandOutcome::Sku(self.create_sku(cx, create, options)),
            OperatorCommand::PatchSku { patch, more } => CommandOutcome::Sku(self.patch_sku(cx, patch, &(*more).into())),
            OperatorCommand::PatchSkuWith { patch, options } => CommandOutcome::Sku(self.patch_sku(cx, patch, options)),
            OperatorCommand::AdjustStock(adjust) => CommandOutcome::Sku(self.adjust_stock(cx, adjust)),
            OperatorCommand::SetSale { sku, open } => CommandOutcome::Sku(self.set_sale(cx, *sku, *open)),
            OperatorCommand::Open { sku, key } => CommandOutcome::Sku(self.open_once(cx, *sku, *key)),
            OperatorCommand::EndClose { sku } => CommandOutcome::Sku(self.end_close(cx, *sku)),
            OperatorCommand::RemoveSku { sku, if_version } => CommandOutcome::Sku(self.remove_sku(cx, *sku, *if_version)),
            OperatorCommand::RaiseLevel { to } => self.raise_level(*to),
            OperatorCommand::Member(command) => CommandOutcome::Member(self.change_member(cx, command)),
            OperatorCommand::SetPolicy(set) => CommandOutcome::Policy(self.set_policy(set)),
            OperatorCommand::Line(command) => CommandOutcome::Sku(self.operate_line(cx, command)),
            OperatorCommand::AcceptGaps(lost) => self.accept_gaps(cx, lost),
            OperatorCommand::SetParams(patch) => CommandOutcome::Upkeep(self.set_params(patch, &MoreParamsPatch::default())),
            OperatorCommand::SetParamsWith { patch, more } => CommandOutcome::Upkeep(self.set_params(patch, more)),
            OperatorCommand::RetireSku { sku, if_version } => CommandOutcome::Sku(self.retire_sku(cx, *sku, *if_version)),
            OperatorCommand::Erase(erasure) => CommandOutcome::Upkeep(self.erase_and_forget(cx, erasure)),
            OperatorCommand::EraseBuyer(erasure) => CommandOutcome::Upkeep(self.erase_buyer(cx, erasure)),
            OperatorCommand::NoteBackup { index } => CommandOutcome::Upkeep(self.note_backup(cx, *index)),
            OperatorCommand::SetMonitors(reported) => CommandOutcome::Upkeep(self.set_monitors(reported)),
            OperatorCommand::RemoveMonitors(name) => CommandOutcome::Upkeep(Ok(self.remove_monitors(name))),
            OperatorCommand::AddPlan(rows) => CommandOutcome::Upkeep(self.add_plan(rows, [].into())),
            OperatorCommand::AddLabelledPlan { rows, labels } => CommandOutcome::Upkeep(self.add_plan(rows, labels.clone())),
            OperatorCommand::Block(block) => CommandOutcome::Sku(self.block(cx, block)),
            OperatorCommand::SetStock(set) => CommandOutcome::Sku(self.set_stock(cx, set)),
            OperatorCommand::Halt { sku, change } => CommandOutcome::Sku(self.halt(cx, *sku, *change)),
            OperatorCommand::DecideCallOff { sku, decision } => CommandOutcome::Sku(self.decide_call_off(cx, *sku, decision)),
            OperatorCommand::NoteCallOffStuck { decided, stuck } => CommandOutcome::Upkeep(self.note_call_off_stuck(*decided, stuck)),
            OperatorCommand::CatchUp(command) => self.catch_up(cx, command),
            OperatorCommand::Postpone { sku, opens_at, if_version } => CommandOutcome::Sku(self.postpone(cx, *sku, *opens_at, *if_version)),
            OperatorCommand::Bar { sku, tickets, undo } => CommandOutcome::Sku(self.bar(cx, *sku, tickets, *undo)),
            OperatorCommand::SetNotice { sku, text } => CommandOutcome::Sku(self.set_notice(cx, *sku, None, text.as_deref())),
            OperatorCommand::RemovePlan { plan, forget_names } => CommandOutcome::Upkeep(self.remove_plan(*plan, *forget_names)),
            OperatorCommand::DropHistory { index, at } | OperatorCommand::DropHistoryWith { index, at, .. } => {
                CommandOutcome::Upkeep(self.drop_history(cx, *index, *at))
            }
        }
    }

    /// Whether the command would change nothing. The command's audit entry reports this. Always false for the commands whose own outcome
    /// already says whether they changed something.
    fn is_so(&self, command: &OperatorCommand) -> bool {
        match command {
            OperatorCommand::SetSale { sku, open } => self.is_set_to(*sku, *open),
            OperatorCommand::SetStock(set) => self.has_stock(set),
            OperatorCommand::RaiseLevel { to } => *to <= self.level,
            OperatorCommand::SetPolicy(set) => self.has_policy(set),
            OperatorCommand::AcceptGaps(lost) => self.gaps.iter().map(|(gap, _)| gap).eq(lost.iter().copied()),
            _ => false,
        }
    }

    pub(crate) fn name_of(&self, sku: SkuId) -> String {
        self.sku_or_removed(sku).map_or_else(|| format!("#{sku}"), |sku| sku.name.to_string())
    }
}

/// The outcome of a command that arrives before the bootstrap or is above the cluster's level. Such a command has no effect. A command on a
/// SKU gets the refusal `of_sku`.
fn refused(command: &OperatorCommand, of_sku: SkuRefusal) -> CommandOutcome {
    match command {
        OperatorCommand::CreateSku { .. }
        | OperatorCommand::CreateSkuWith { .. }
        | OperatorCommand::PatchSku { .. }
        | OperatorCommand::PatchSkuWith { .. }
        | OperatorCommand::AdjustStock(_)
        | OperatorCommand::SetSale { .. }
        | OperatorCommand::Line(_)
        | OperatorCommand::Block(_)
        | OperatorCommand::SetStock(_)
        | OperatorCommand::Halt { .. }
        | OperatorCommand::DecideCallOff { .. }
        | OperatorCommand::Postpone { .. }
        | OperatorCommand::Bar { .. }
        | OperatorCommand::SetNotice { .. }
        | OperatorCommand::Open { .. }
        | OperatorCommand::EndClose { .. }
        | OperatorCommand::RetireSku { .. }
        | OperatorCommand::RemoveSku { .. } => CommandOutcome::Sku(Err(of_sku)),
        OperatorCommand::RaiseLevel { .. } | OperatorCommand::AcceptGaps(_) => CommandOutcome::Done,
        OperatorCommand::Member(_) => CommandOutcome::Member(Err(MemberRefusal::Level)),
        OperatorCommand::SetPolicy(_) => CommandOutcome::Policy(Err(PolicyRefusal::Level)),
        OperatorCommand::SetParams(_)
        | OperatorCommand::SetParamsWith { .. }
        | OperatorCommand::Erase(_)
        | OperatorCommand::EraseBuyer(_)
        | OperatorCommand::NoteBackup { .. }
        | OperatorCommand::NoteCallOffStuck { .. }
        | OperatorCommand::CatchUp(_)
        | OperatorCommand::SetMonitors(_)
        | OperatorCommand::RemoveMonitors(_)
        | OperatorCommand::DropHistory { .. }
        | OperatorCommand::DropHistoryWith { .. }
        | OperatorCommand::RemovePlan { .. }
        | OperatorCommand::AddLabelledPlan { .. }
        | OperatorCommand::AddPlan(_) => CommandOutcome::Upkeep(Err(UpkeepRefusal::Level)),
    }
}
