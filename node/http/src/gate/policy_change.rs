//! Changes the replicated access policy by compare-and-swap on its version.

use holdfast_api::{AccessInfo, Limits, ProblemType};
use holdfast_inventory::{self as core, AuditAction, CommandOutcome, SetPolicy};
use holdfast_node_access::{Identity, Keyring, Mode, PolicyDoc, PolicyError, PolicyRefusal, Root};
use holdfast_raft::limits::RESTORE_LEAP_ENTRIES;

use super::Caller;
use super::caller::Who;
use super::refusal::Refusal;
use crate::capacities;
use crate::limits::MAX_POLICY_TRIES;
use crate::port::{Port, Unavailable};
use crate::reply::Reply;
use crate::reply::capacity_problems::{full, of_policy};
use crate::reply::problem::of_unavailable;
use crate::spec::{Guard, Permission};

/// The policy after a change.
pub(crate) struct Changed<T> {
    pub(crate) access: AccessInfo,
    /// The additional result of the change, such as a new API key.
    pub(crate) given: T,
}

impl<P: Port> Caller<P> {
    /// The policy that this node has applied, without secrets.
    pub(crate) fn access(&self) -> Result<AccessInfo, Reply> {
        let (version, document) = self.document()?;
        Ok(self.described(version, &self.gate.policy.enforced(document)))
    }

    /// The limits on orders that this node has applied.
    pub(crate) fn order_limits(&self) -> Result<Limits, Reply> {
        Ok(self.document()?.1.limits())
    }

    /// Changes the policy: the function `step` computes the new policy from the latest one, and runs again if a concurrent change wins. The
    /// audit log records the change as `action`.
    ///
    /// A node with `access.required` also sets mode `keys` with every change. Nodes without that setting then require keys too.
    pub(crate) async fn change_policy<T>(
        &self,
        action: AuditAction,
        step: impl Fn(&PolicyDoc, Option<&Root>) -> Result<(PolicyDoc, T), PolicyRefusal>,
    ) -> Result<Changed<T>, Reply> {
        // Catch up first. With an outdated policy, the node could refuse a new API key, or wrongly find nothing to change.
        self.port.linearize().await.map_err(of_unavailable)?;
        for _ in 0..MAX_POLICY_TRIES {
            let (version, mut document) = self.document()?;
            self.validate_again(&self.gate.policy.enforced(document.clone())).map_err(|refusal| {
                self.metrics.access_refusals.add(refusal.label(), 1);
                refusal.reply()
            })?;
            // An API key is derived from its name and number. So a restored cluster must skip the old cluster's numbers, or it could
            // reissue a revoked key. The restore has done that if the backup had a policy. If it had none (version 0), do it here.
            if version == 0 && self.port.inventory().last_index().0 >= RESTORE_LEAP_ENTRIES {
                document.skip_numbers(rand::random());
            }
            let enforced = self.gate.policy.enforced(document.clone());
            let (next, given) = step(&enforced, self.gate.policy.root.as_ref()).map_err(|refusal| of_policy(&refusal))?;
            if !self.gate.policy.allows(&document, &next) {
                return Err(of_policy(&PolicyRefusal::KeysRequired));
            }
            if next == document {
                return Ok(Changed { access: self.described(version, &document), given });
            }
            if let Some(version) = self.set_policy(version, &next, &action).await? {
                return Ok(Changed { access: self.described(version, &next), given });
            }
        }
        Err(of_unavailable(Unavailable::Overloaded))
    }

    /// Authorizes the caller again, against the policy that is about to change. The gate's check ran when the headers arrived. Without a
    /// second check, a caller could hold back the body until its key is revoked, and then still change the policy.
    fn validate_again(&self, document: &PolicyDoc) -> Result<(), Refusal> {
        let known = match &self.who {
            Who::Known(known) => Some(known),
            Who::Open | Who::Anyone => None,
        };
        if document.mode() != Mode::Keys && known.is_none_or(|known| known.call.guard != Guard::GivesKey) {
            return Ok(());
        }
        let Some(Identity::Key { name, .. }) = known.map(|known| &known.identity) else { return Err(Refusal::NoKey(Permission::Operate)) };
        Keyring::new(document, self.gate.policy.root.as_ref()).check_again(name, self.port.credential_time().0).map_err(Refusal::Credential)
    }

    /// Replaces the policy if its version is still `if_version`, and returns the new version. `None` after a concurrent change.
    async fn set_policy(&self, if_version: u64, next: &PolicyDoc, action: &AuditAction) -> Result<Option<u64>, Reply> {
        let bytes = next.write().map_err(|error| match error {
            PolicyError::TooLarge { .. } => full(ProblemType::Capacity, &capacities::POLICY),
            PolicyError::Unreadable(_) => Reply::internal(),
        })?;
        let set = SetPolicy { if_version, bytes, action: action.clone() };
        let command = set.by(self.author().unwrap_or_else(core::Who::anyone));
        let (_, _, outcome) = self.port.operate(command).await.map_err(of_unavailable)?;
        match outcome {
            CommandOutcome::Policy(Ok(set)) => Ok(Some(set.version)),
            CommandOutcome::Policy(Err(core::PolicyRefusal::VersionStale { .. })) => Ok(None),
            other => {
                tracing::error!(outcome = ?other, "the outcome does not fit a change of the policy");
                Err(Reply::internal())
            }
        }
    }

    fn document(&self) -> Result<(u64, PolicyDoc), Reply> {
        let policy = self.port.inventory().policy().clone();
        let document = PolicyDoc::read(&policy.bytes).map_err(|error| {
            tracing::error!(version = policy.version, %error, "the access policy cannot be read");
            Reply::internal()
        })?;
        Ok((policy.version, document))
    }

    fn described(&self, version: u64, document: &PolicyDoc) -> AccessInfo {
        let mut access = document.describe(version);
        (access.node, access.secret) = (self.port.node().0, self.gate.secret(document));
        (access.would_refuse, access.last_refused) = (self.gate.would_refuse(), self.gate.last_refused());
        access
    }
}
