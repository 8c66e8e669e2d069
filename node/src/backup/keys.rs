//! The access policy of a restored cluster. It is the newest one that the backup has, and asks for keys if it can.
//!
//! A backup does not know what was revoked after its end, so the operator is told which keys work.

use clap::ValueEnum;
use holdfast_api::{AccessMode, KeyInfo};
use holdfast_inventory::{Policy, Stamp};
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

/// The access mode that an operator names.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum NamedMode {
    Keys,
    Observe,
    Open,
}

/// Who may ask the new cluster.
#[derive(Serialize)]
pub(super) struct Keys {
    mode: AccessMode,
    /// Keys that the new cluster accepts.
    revived: Vec<KeyInfo>,
    /// Keys that were made from another access secret than the configured one.
    ended: Vec<KeyInfo>,
    #[serde(skip)]
    /// None if the cluster has had no policy, and needs none.
    pub(super) policy: Option<Vec<u8>>,
    /// Whether the new cluster has a key of the old one that is not revoked. It may have expired.
    #[serde(skip)]
    keeps_any: bool,
}

impl Keys {
    /// The backup's `policy` under the configured access secret.
    pub(super) fn restored(policy: &Policy, named: Option<NamedMode>, config: &Config, now: Stamp) -> Result<Self, Failure> {
        let failed = |error: &dyn std::fmt::Display| Failure::Failed(error.to_string());
        let root = config.access.secret_file.as_deref().map(Root::read).transpose().map_err(|error| failed(&error))?;
        let old = PolicyDoc::read(&policy.bytes).map_err(|error| failed(&error))?;
        let new = old
            .restored(root.as_ref(), rand::random())
            .map_err(|refusal| failed(if refusal == PolicyRefusal::ReplacedSecret { &REPLACED_SECRET } else { &NEEDS_SECRET }))?;
        let mode = match (named, &root) {
            (None | Some(NamedMode::Keys), Some(_)) => AccessMode::Keys,
            (Some(NamedMode::Keys | NamedMode::Observe), None) => {
                return Err(Failure::Usage("that --access needs an access secret: set access.secret_file".into()));
            }
            (Some(_), Some(_)) if config.access.required || config.is_exposed() => {
                return Err(Failure::Usage("the nodes of this configuration serve only with keys: leave --access out".into()));
            }
            (Some(NamedMode::Observe), Some(_)) => AccessMode::Observe,
            (Some(NamedMode::Open), _) | (None, None) => AccessMode::Open,
        };
        let new = new.in_mode(mode);
        let kept = new.describe(0).keys;
        let valid = old.describe(0).keys.into_iter().filter(|key| !key.revoked && key.ends_at.is_none_or(|ends| now.0 < ends.0));
        let (revived, ended) = valid.partition(|key| kept.contains(key));
        let keeps_any = kept.iter().any(|key| !key.revoked);
        let is_needed = policy.version > 0 || root.is_some();
        Ok(Self { mode, revived, ended, keeps_any, policy: is_needed.then(|| new.write()).transpose().map_err(|error| failed(&error))? })
    }

    /// Refuses keys of the old cluster in one whose time was set back.
    pub(super) fn refuse_old_secret(&self) -> Result<(), Failure> {
        if self.keeps_any { Err(Failure::Failed(NEEDS_NEW_SECRET.into())) } else { Ok(()) }
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let mode = if self.mode == AccessMode::Keys { "callers need a key" } else { "callers need no key" };
        let mut fields = vec![("access", format!("{}: {mode}", self.mode))];
        for (name, keys, advice) in [
            ("valid keys", &self.revived, "revoke again those that you revoked or replaced after the backup's end"),
            ("ended keys", &self.ended, "the configuration names another access secret, so create them anew"),
        ] {
            let keys: Vec<String> = keys.iter().map(|key| format!("{}.{} ({})", key.name, key.number, key.role)).collect();
            fields.extend((!keys.is_empty()).then(|| (name, format!("{}: {advice}", keys.join(", ")))));
        }
        fields
    }
}
