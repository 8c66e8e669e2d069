//! `By`: carries out an operator's command as without its author, then records it in history.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{Act, ActResult, CommandOutcome, EventKind, MemberRefusal, OperatorCommand, PolicyRefusal, SkuId, SkuRefusal, Who};

impl Inventory {
    pub(in crate::state) fn by(&mut self, cx: &mut EntryContext, who: &Who, command: &OperatorCommand) -> CommandOutcome {
        if self.level < command.level() {
            return outcome_below_level(command);
        }
        let is_so = self.is_so(command);
        let outcome = self.operate(cx, command);
        let (deed, result) = (command.deed(|sku| self.name_of(sku)), ActResult::of(&outcome, is_so));
        cx.record(EventKind::Acted(Box::new(Act { who: Who::new(who.as_str()), deed, result })));
        outcome
    }

    fn operate(&mut self, cx: &mut EntryContext, command: &OperatorCommand) -> CommandOutcome {
        match command {
            OperatorCommand::CreateSku { create, more } => CommandOutcome::Sku(self.create_sku(cx, create, *more)),
            OperatorCommand::PatchSku { patch, more } => CommandOutcome::Sku(self.patch_sku(cx, patch, *more)),
            OperatorCommand::AdjustStock(adjust) => CommandOutcome::Sku(self.adjust_stock(cx, adjust)),
            OperatorCommand::SetSale { sku, open } => CommandOutcome::Sku(self.set_sale(cx, *sku, *open)),
            OperatorCommand::RemoveSku { sku, if_version } => CommandOutcome::Sku(self.remove_sku(cx, *sku, *if_version)),
            OperatorCommand::RaiseLevel { to } => self.raise_level(*to),
            OperatorCommand::Member(command) => CommandOutcome::Member(self.record(cx, command)),
            OperatorCommand::SetPolicy(set) => CommandOutcome::Policy(self.set_policy(set)),
            OperatorCommand::Line(command) => CommandOutcome::Sku(self.operate_line(cx, command)),
            OperatorCommand::AcceptGaps(lost) => self.accept_gaps(cx, lost),
        }
    }

    /// Whether the state is as the command wants it already. Of other commands the outcome says so.
    fn is_so(&self, command: &OperatorCommand) -> bool {
        match command {
            OperatorCommand::SetSale { sku, open } => self.skus.get(*sku).is_some_and(|sku| sku.stopped.is_none() == *open),
            OperatorCommand::RaiseLevel { to } => *to <= self.level,
            OperatorCommand::SetPolicy(set) => self.has_policy(set),
            OperatorCommand::AcceptGaps(lost) => self.gaps.iter().map(|(gap, _)| gap).eq(lost.iter().copied()),
            _ => false,
        }
    }

    fn name_of(&self, sku: SkuId) -> String {
        self.sku_or_removed(sku).map_or_else(|| format!("#{sku}"), |sku| sku.name.to_string())
    }
}

/// Below the level no such command has an effect, and none is recorded: no node proposes one.
pub(in crate::state) fn outcome_below_level(command: &OperatorCommand) -> CommandOutcome {
    match command {
        OperatorCommand::CreateSku { .. }
        | OperatorCommand::PatchSku { .. }
        | OperatorCommand::AdjustStock(_)
        | OperatorCommand::SetSale { .. }
        | OperatorCommand::Line(_)
        | OperatorCommand::RemoveSku { .. } => CommandOutcome::Sku(Err(SkuRefusal::OutOfBounds)),
        OperatorCommand::RaiseLevel { .. } | OperatorCommand::AcceptGaps(_) => CommandOutcome::Done,
        OperatorCommand::Member(_) => CommandOutcome::Member(Err(MemberRefusal::Level)),
        OperatorCommand::SetPolicy(_) => CommandOutcome::Policy(Err(PolicyRefusal::Level)),
    }
}
