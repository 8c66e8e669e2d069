//! Operators with names, and keys: commands with an author, changes of the policy, and what history must say of them.
//!
//! The state keeps the policy as bytes that only nodes read. Here it is a list of the valid keys.

use std::collections::BTreeSet;

use holdfast_inventory::{
    Applied, AuditAction, AuditEntry, AuditRefusal, AuditResult, Author, Command, CommandOutcome, EventKind, Inventory, OperatorCommand,
    Outcome, PolicyRefusal, PolicySet, SetPolicy, Who,
};

use super::World;
use super::payments::judged;
use super::tally::{Operation, Seen, Tally};
use super::violation::{Checked, hold};

const REVOKE: &str = "key revoke";

impl World {
    /// The command as an operator gives it: mostly with a name, if the run has keys.
    pub(super) fn signed<'a>(&mut self, command: Command<'a>) -> Command<'a> {
        let is_signed = self.plan.uses_keys() && self.random.chance(800);
        command.by(is_signed.then(|| self.author()))
    }

    pub(super) fn author(&mut self) -> Who {
        Who::new(self.random.one(["root", "ann.1", "bob.2"]))
    }

    /// Makes or revokes a key, from the policy that some node has. That node may be behind.
    pub(super) fn change_keys(&mut self, operation: Operation) {
        let at = self.random.place(self.nodes.len());
        let policy = self.nodes[at].inventory.policy().clone();
        let mut keys = keys_in(&policy.bytes);
        let action = if operation == Operation::CreateKey {
            let key = format!("shop.{}", self.tally.operations(Operation::CreateKey));
            keys.push(key.clone());
            AuditAction::new("key create", &key, "")
        } else if keys.is_empty() {
            return;
        } else {
            AuditAction::new(REVOKE, &keys.remove(self.random.place(keys.len())), "")
        };
        let set = SetPolicy { if_version: policy.version, bytes: format!("{}\n", keys.join(" ")).into_bytes(), action };
        let command = set.by(self.author());
        self.command(operation, &command);
    }
}

fn keys_in(policy: &[u8]) -> Vec<String> {
    String::from_utf8_lossy(policy).split_whitespace().map(str::to_owned).collect()
}

/// The same command without its author, for the checks that know none. A change of the policy stays as it is.
pub(super) fn unsigned(command: Command<'_>) -> Command<'_> {
    let Command::By { command: inner, .. } = &command else { return command };
    match OperatorCommand::clone(inner) {
        OperatorCommand::CreateSku { create, more } => Command::create_sku(create, more),
        OperatorCommand::PatchSku { patch, more } => Command::patch_sku(patch, more),
        OperatorCommand::CreateSkuWith { create, options } => Command::create_sku(create, options),
        OperatorCommand::PatchSkuWith { patch, options } => Command::patch_sku(patch, options),
        OperatorCommand::AdjustStock(adjust) => Command::AdjustStock(adjust),
        OperatorCommand::SetSale { sku, open } => Command::SetSale { sku, open },
        OperatorCommand::RemoveSku { sku, if_version } => Command::RemoveSku { sku, if_version },
        OperatorCommand::RaiseLevel { to } => Command::RaiseLevel { to },
        OperatorCommand::Member(record) => Command::Member(record),
        OperatorCommand::Line(line) => Command::Line(line),
        inner @ (OperatorCommand::SetParams(_)
        | OperatorCommand::SetParamsWith { .. }
        | OperatorCommand::RetireSku { .. }
        | OperatorCommand::Erase(_)
        | OperatorCommand::EraseBuyer(_)
        | OperatorCommand::SetStock(_)
        | OperatorCommand::AddPlan(_)
        | OperatorCommand::AddLabelledPlan { .. }
        | OperatorCommand::RemovePlan { .. }
        | OperatorCommand::Block(_)) => Command::Operate(Box::new(inner)),
        _ => command,
    }
}

/// An independent record of the policy. Every entry is compared with it, and with its author.
#[derive(Debug, Default)]
pub(super) struct Authors {
    version: u64,
    policy: Vec<u8>,
    revoked: BTreeSet<String>,
}

impl Authors {
    /// Takes an entry that was applied to the state `head`.
    pub(super) fn note(&mut self, command: Option<&Command<'_>>, applied: &Applied, head: &Inventory, tally: &mut Tally) -> Checked {
        let act_of = |kind: &EventKind| if let EventKind::Acted(act) = kind { Some(AuditEntry::clone(act)) } else { None };
        let acts: Vec<AuditEntry> = applied.events.iter().filter_map(|event| act_of(&event.kind)).collect();
        let Some(Command::By { who, command }) = command else {
            let returns = judged(command, applied).filter_map(|(request, outcome)| match (request.options().author(), outcome) {
                (Author::Operator(who), Outcome::Transitioned(step)) if step.changed => Some(who),
                (Author::Operator(who), Outcome::Accepted { .. }) if request.options().replaces().is_some() => Some(who),
                _ => None,
            });
            let is_true = returns.eq(acts.iter().map(|act| &act.who)) && acts.iter().all(|act| act.action.what.starts_with("order "));
            hold!(ActsRecorded, is_true, "entry {} is {command:?}, and history has {acts:?}", applied.index);
            if !acts.is_empty() {
                tally.saw(Seen::ReturnRecorded);
            }
            return Ok(());
        };
        let refusal = refusal_in(&applied.outcome);
        let is_true = |act: &AuditEntry| act.who == *who && act.result.refusal() == refusal && act.action.what.starts_with(topic(command));
        hold!(ActsRecorded, matches!(&acts[..], [act] if is_true(act)), "{who} gave {command:?}, and history has {acts:?}");
        tally.saw(match acts[0].result {
            AuditResult::Done => Seen::ActDone,
            AuditResult::Unchanged => Seen::ActUnchanged,
            AuditResult::Refused(_) => Seen::ActRefused,
        });
        match &**command {
            OperatorCommand::SetPolicy(set) => self.note_policy(set, &applied.outcome, head, tally)?,
            OperatorCommand::Member(_) => tally.saw(Seen::ActOnMember),
            _ => {}
        }
        Ok(())
    }

    fn note_policy(&mut self, set: &SetPolicy, outcome: &CommandOutcome, head: &Inventory, tally: &mut Tally) -> Checked {
        let back = keys_in(&head.policy().bytes).into_iter().find(|key| self.revoked.contains(key));
        hold!(RevokedStays, back.is_none(), "{back:?} was revoked, and is valid again after {:?}", set.action);
        let is_repeated = set.if_version + 1 == self.version && set.bytes == self.policy;
        let expected = if set.if_version == self.version {
            (self.version, self.policy) = (self.version + 1, set.bytes.clone());
            if *set.action.what == *REVOKE {
                self.revoked.insert(set.action.on.to_string());
                tally.saw(Seen::KeyRevoked);
            }
            Ok(PolicySet { version: self.version })
        } else if is_repeated {
            Ok(PolicySet { version: self.version })
        } else {
            tally.saw(Seen::PolicyStale);
            Err(PolicyRefusal::VersionStale { version: self.version })
        };
        hold!(RevokedStays, *outcome == CommandOutcome::Policy(expected), "{set:?} is {outcome:?}, not {expected:?}");
        hold!(RevokedStays, *head.policy().bytes == *self.policy, "the policy is {:?}, not {:?}", head.policy(), self.policy);
        Ok(())
    }
}

fn refusal_in(outcome: &CommandOutcome) -> Option<AuditRefusal> {
    match outcome {
        CommandOutcome::Sku(Err(refusal)) => Some(AuditRefusal::Sku(*refusal)),
        CommandOutcome::Member(Err(refusal)) => Some(AuditRefusal::Member(*refusal)),
        CommandOutcome::Policy(Err(refusal)) => Some(AuditRefusal::Policy(*refusal)),
        CommandOutcome::Upkeep(Err(refusal)) => Some(AuditRefusal::Upkeep(*refusal)),
        _ => None,
    }
}

/// How history begins to call a command that is drawn here.
fn topic(command: &OperatorCommand) -> &str {
    match command {
        OperatorCommand::SetPolicy(set) => &set.action.what,
        OperatorCommand::CreateSku { .. } | OperatorCommand::CreateSkuWith { .. } => "sku create",
        OperatorCommand::AdjustStock(_) => "sku adjust",
        OperatorCommand::SetSale { open: true, .. } => "sku open",
        OperatorCommand::SetSale { open: false, .. } => "sku close",
        OperatorCommand::RemoveSku { .. } => "sku remove",
        OperatorCommand::RaiseLevel { .. } => "level raise",
        OperatorCommand::Member(_) => "member ",
        OperatorCommand::Line(_) => "line ",
        OperatorCommand::SetParams(_) | OperatorCommand::SetParamsWith { .. } => "settings set",
        OperatorCommand::RetireSku { .. } => "sku retire",
        OperatorCommand::Erase(_) | OperatorCommand::EraseBuyer(_) => "buyer erase",
        OperatorCommand::Block(block) if block.blocked => "sku block",
        OperatorCommand::Block(_) => "sku unblock",
        OperatorCommand::SetStock(_) => "sku set",
        OperatorCommand::AddPlan(_) | OperatorCommand::AddLabelledPlan { .. } => "plan add",
        OperatorCommand::RemovePlan { .. } => "plan remove",
        _ => "sku change",
    }
}
