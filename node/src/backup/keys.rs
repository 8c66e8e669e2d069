//! The access policy of a restored cluster. A backup does not know what was revoked after it, so the operator is told which keys work.

use holdfast_api::{AccessMode, KeyInfo};
use holdfast_inventory::{Inventory, Stamp};
use holdfast_node_access::{PolicyDoc, PolicyRefusal, Root};
use holdfast_node_cli::failure::Failure;
use holdfast_node_server::config::Config;
use serde::Serialize;

const NEEDS_SECRET: &str = "the cluster of this backup has an access secret, and the configuration names none: set access.secret_file. If the \
                            secret is lost, make a new one with `holdfast access init`; all keys end then";

const REPLACED_SECRET: &str = "access.secret_file names a secret that the cluster of this backup has replaced: name its newest one, or make a \
                               new one with `holdfast access init`; all keys end then";

const NEEDS_NEW_SECRET: &str = "with an earlier time, tokens and keys that have expired would work again: move the access secret away, make a \
                                new one with `holdfast access init`, and restore again. All keys end then";

/// Who may ask the new cluster.
#[derive(Serialize)]
pub(super) struct Keys {
    mode: AccessMode,
    /// Keys that the new cluster accepts.
    revived: Vec<KeyInfo>,
    /// Keys that were made from another access secret than the configured one.
    ended: Vec<KeyInfo>,
    #[serde(skip)]
    pub(super) policy: Vec<u8>,
    /// Whether the new cluster has a key of the old one that is not revoked. It may have expired.
    #[serde(skip)]
    keeps_any: bool,
}

impl Keys {
    /// The policy of `state` under the configured access secret.
    pub(super) fn restored(state: &Inventory, config: &Config, now: Stamp) -> Result<Self, Failure> {
        let failed = |error: &dyn std::fmt::Display| Failure::Failed(error.to_string());
        let root = config.access.secret_file.as_deref().map(Root::read).transpose().map_err(|error| failed(&error))?;
        let old = PolicyDoc::read(&state.policy().bytes).map_err(|error| failed(&error))?;
        let new = old
            .restored(root.as_ref(), rand::random())
            .map_err(|refusal| failed(if refusal == PolicyRefusal::ReplacedSecret { &REPLACED_SECRET } else { &NEEDS_SECRET }))?;
        let new = match &root {
            Some(root) if config.access.required || config.is_exposed() => new.with_keys_required(root),
            _ => new,
        };
        let kept = new.describe(0).keys;
        let valid = old.describe(0).keys.into_iter().filter(|key| !key.revoked && key.ends_at.is_none_or(|ends| now.0 < ends.0));
        let (revived, ended) = valid.partition(|key| kept.contains(key));
        let keeps_any = kept.iter().any(|key| !key.revoked);
        Ok(Self { mode: new.mode(), revived, ended, keeps_any, policy: new.write().map_err(|error| failed(&error))? })
    }

    /// Refuses keys of the old cluster in one whose time was set back.
    pub(super) fn refuse_old_secret(&self) -> Result<(), Failure> {
        if self.keeps_any { Err(Failure::Failed(NEEDS_NEW_SECRET.into())) } else { Ok(()) }
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let mode = if self.mode == AccessMode::Keys { "callers need a key" } else { "callers need no key" };
        let mut fields = vec![("access", format!("{}: {mode}", self.mode))];
        for (name, keys, advice) in [
            ("valid keys", &self.revived, "revoke again those that you revoked or replaced after the backup"),
            ("ended keys", &self.ended, "the configuration names another access secret, so create them anew"),
        ] {
            let keys: Vec<String> = keys.iter().map(|key| format!("{}.{} ({})", key.name, key.number, key.role)).collect();
            fields.extend((!keys.is_empty()).then(|| (name, format!("{}: {advice}", keys.join(", ")))));
        }
        fields
    }
}
