//! How the model applies operators' commands that have an author. The author affects only history, and not the rest of the state.

use super::*;

impl Model {
    pub(super) fn act(&mut self, index: LogIndex, command: &OperatorCommand) -> CommandOutcome {
        let plain = match command.clone() {
            OperatorCommand::SetPolicy(set) => return CommandOutcome::Policy(self.set_policy(&set)),
            OperatorCommand::SetParams(patch) => return self.at_years(|model| model.set_params(&patch)),
            OperatorCommand::SetParamsWith { patch, more } => return self.at_years(|model| model.set_params_with(&patch, &more)),
            OperatorCommand::Erase(erasure) => return self.at_years(|model| model.erase(index, &erasure, true)),
            OperatorCommand::EraseBuyer(buyer) => return self.at_years(|model| model.erase(index, &buyer.erasure, false)),
            OperatorCommand::NoteBackup { index: last } => return self.at_years(|model| model.note_backup(index, last)),
            OperatorCommand::DropHistory { index: begin, .. } | OperatorCommand::DropHistoryWith { index: begin, .. } => {
                return self.at_years(|model| model.drop_history(begin));
            }
            OperatorCommand::RetireSku { sku, .. } => return CommandOutcome::Sku(self.retire(index, sku)),
            OperatorCommand::Line(_) | OperatorCommand::Bar { .. } | OperatorCommand::SetNotice { .. } => {
                unreachable!("lines have a model of their own")
            }
            OperatorCommand::AddPlan(_)
            | OperatorCommand::AddLabelledPlan { .. }
            | OperatorCommand::RemovePlan { .. }
            | OperatorCommand::Block(_) => {
                unreachable!("seats have a model of their own")
            }
            OperatorCommand::DecideCallOff { .. } | OperatorCommand::NoteCallOffStuck { .. } => {
                unreachable!("call-offs have a model of their own")
            }
            OperatorCommand::CatchUp(_) => unreachable!("catch-ups have a model of their own"),
            OperatorCommand::SetMonitors(_) | OperatorCommand::RemoveMonitors(_) => unreachable!("no rule reads the monitors"),
            OperatorCommand::SetStock(_)
            | OperatorCommand::Open { .. }
            | OperatorCommand::EndClose { .. }
            | OperatorCommand::Halt { .. }
            | OperatorCommand::Postpone { .. } => {
                unreachable!("changes have a model of their own")
            }
            OperatorCommand::PatchSkuWith { patch, options } => return CommandOutcome::Sku(self.arrange(index, &patch, &options)),
            OperatorCommand::Member(command) if self.level >= Level::L3_ACCESS => Command::Member(command),
            OperatorCommand::Member(_) => return CommandOutcome::Member(Err(MemberRefusal::Level)),
            OperatorCommand::RaiseLevel { .. } | OperatorCommand::AcceptGaps(_) | OperatorCommand::CreateSkuWith { .. } => {
                return CommandOutcome::Done;
            }
            _ if self.level < Level::L3_ACCESS => return CommandOutcome::Sku(Err(SkuRefusal::OutOfBounds)),
            OperatorCommand::CreateSku { create, more } => Command::CreateSkuWith { create, more },
            OperatorCommand::PatchSku { patch, more } => Command::PatchSkuWith { patch, more },
            OperatorCommand::AdjustStock(adjust) => Command::AdjustStock(adjust),
            OperatorCommand::SetSale { sku, open } => Command::SetSale { sku, open },
            OperatorCommand::RemoveSku { sku, if_version } => Command::RemoveSku { sku, if_version },
        };
        self.command(index, &plain)
    }

    fn set_policy(&mut self, set: &SetPolicy) -> Result<PolicySet, PolicyRefusal> {
        let version = self.policy.version;
        if self.level < Level::L3_ACCESS {
            return Err(PolicyRefusal::Level);
        }
        if set.bytes.is_empty() {
            return Err(PolicyRefusal::OutOfBounds);
        }
        if set.if_version + 1 == version && set.bytes == *self.policy.bytes {
            return Ok(PolicySet { version });
        }
        if set.if_version != version {
            return Err(PolicyRefusal::VersionStale { version });
        }
        self.policy = Policy { version: version + 1, bytes: set.bytes.clone().into() };
        Ok(PolicySet { version: version + 1 })
    }
}
