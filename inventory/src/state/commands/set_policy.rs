//! `SetPolicy`: replaces the access policy, if the caller has seen the latest version. A repeated command has no further effect, so a
//! caller that got no response can retry safely.

use crate::planted::planted;
use crate::state::Inventory;
use crate::{MAX_POLICY_BYTES, Policy, PolicyRefusal, PolicySet, SetPolicy};

impl Inventory {
    pub(in crate::state) fn set_policy(&mut self, set: &SetPolicy) -> Result<PolicySet, PolicyRefusal> {
        if !(1..=MAX_POLICY_BYTES).contains(&set.bytes.len()) {
            return Err(PolicyRefusal::OutOfBounds);
        }
        if !self.has_policy(set) {
            let version = self.policy.version;
            let is_stale = set.if_version != version;
            planted!(OverwritePolicy => let is_stale = false);
            if is_stale {
                return Err(PolicyRefusal::VersionStale { version });
            }
            // Validation is done: change the state.
            self.policy = Policy { version: version.saturating_add(1), bytes: set.bytes.as_slice().into() };
        }
        Ok(PolicySet { version: self.policy.version })
    }

    /// Whether this command was already applied: the current policy has its bytes and the version that it would produce.
    pub(in crate::state) fn has_policy(&self, set: &SetPolicy) -> bool {
        self.policy.version.checked_sub(1) == Some(set.if_version) && *self.policy.bytes == *set.bytes
    }
}
