//! Who may ask: the mode, the keys, and how operators change them.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{AccessRole, Credential, Time, role, whole};

/// Whether callers need a key. Later modes ask for more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccessMode {
    /// Everybody who reaches a listener may make its calls.
    #[default]
    Open,
    /// The same, and the nodes count the requests that `keys` would refuse.
    Observe,
    /// Each call needs a key or a token that allows it.
    Keys,
}

/// Whether a node has the access secret from which all keys are made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccessSecret {
    /// It has none.
    #[default]
    Absent,
    /// It has another one than the cluster.
    Other,
    /// It has the right one.
    Right,
}

/// Answer to `GET /v1/access`, and to changes of it. Has no secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Access)]
#[non_exhaustive]
pub struct AccessInfo {
    /// Whether callers need a key.
    pub mode: AccessMode,
    /// Counts the changes. 0: nothing was ever set.
    pub version: u64,
    /// The node that answers.
    pub node: u64,
    /// Whether that node has the access secret.
    pub secret: AccessSecret,
    /// The keys, oldest first, with those that ended lately.
    pub keys: Vec<KeyInfo>,
    /// Buyers whose tokens are refused.
    pub refused_buyers: Vec<String>,
    /// Requests to this node since its start that mode `keys` would have refused. Counted in mode `observe`.
    #[serde(default)]
    pub would_refuse: u64,
    /// The newest of these requests, for people.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_refused: Option<String>,
}

/// A key without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = AccessKey)]
#[non_exhaustive]
pub struct KeyInfo {
    /// Name of its holder.
    pub name: String,
    /// Tells apart the keys that the holder had. Never used again.
    pub number: u64,
    /// What it allows. Later releases may add roles.
    #[serde(deserialize_with = "role::or_unknown")]
    pub role: AccessRole,
    /// When it was made.
    pub created_at: Time,
    /// When its secret was last given out.
    pub given_at: Time,
    /// When it ends, because a new key has replaced it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_at: Option<Time>,
    /// Whether an operator has revoked it.
    #[serde(default)]
    pub revoked: bool,
}

/// Body of `PATCH /v1/access`. Each field is a change of its own, and a repeated change has no further effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct PatchAccess {
    /// Whether callers need a key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<AccessMode>,
    /// Refuse the tokens of these buyers from now on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refuse_buyers: Vec<String>,
    /// Accept the tokens of these buyers again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub accept_buyers: Vec<String>,
    /// Take the access secret of the asked node as that of the cluster. All keys and tokens made from the earlier one end.
    #[serde(default, skip_serializing_if = "is_false")]
    pub new_secret: bool,
}

/// Body of `POST /v1/access/keys`. The same request gives the same key, as long as the key is valid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CreateKey)]
#[non_exhaustive]
pub struct NewKey {
    /// Name of the key's holder.
    #[schema(pattern = "^[a-z0-9][a-z0-9_-]{0,31}$")]
    pub name: String,
    /// What the key allows.
    pub role: AccessRole,
}

/// Body of `POST /v1/access/keys/{name}/rotate`. May be absent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct RotateKey {
    /// Number of the key to replace. If it was replaced already, the answer has the key that replaced it, so that a repeated request makes
    /// no further one.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    pub number: Option<u64>,
    /// How long the earlier key, and the tokens that it signed, stay valid. Default: not at all.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(maximum = 2_592_000_000_u64)]
    pub grace_ms: Option<u64>,
}

/// A key with its secret: answer to `POST /v1/access/keys` and `POST /v1/access/keys/{name}/rotate`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = GivenKey)]
#[non_exhaustive]
pub struct GivenKeyInfo {
    /// The key, as `Authorization: Bearer …` carries it. No node stores it.
    #[schema(value_type = String)]
    pub key: Credential,
    /// Name of its holder.
    pub name: String,
    /// Its number.
    pub number: u64,
    /// What it allows. Later releases may add roles.
    #[serde(deserialize_with = "role::or_unknown")]
    pub role: AccessRole,
    /// When the holder's earlier key ends, if it is still valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier_ends_at: Option<Time>,
}

impl KeyInfo {
    /// A valid key that was made and given out at `created_at`.
    pub fn new(name: String, number: u64, role: AccessRole, created_at: Time) -> Self {
        Self { name, number, role, created_at, given_at: created_at, ends_at: None, revoked: false }
    }
}

impl NewKey {
    /// A key for the holder `name`.
    pub fn new(name: impl Into<String>, role: AccessRole) -> Self {
        Self { name: name.into(), role }
    }
}

impl GivenKeyInfo {
    /// A key that replaces none.
    pub fn new(key: Credential, name: String, number: u64, role: AccessRole) -> Self {
        Self { key, name, number, role, earlier_ends_at: None }
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_false(value: &bool) -> bool {
    !value
}

impl fmt::Display for AccessMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Open => "open",
            Self::Observe => "observe",
            Self::Keys => "keys",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_the_json_words() {
        for mode in [AccessMode::Open, AccessMode::Observe, AccessMode::Keys] {
            assert_eq!(serde_json::to_value(mode).unwrap(), mode.to_string());
        }
        for role in [AccessRole::Shop, AccessRole::Viewer, AccessRole::Merchant, AccessRole::Operator, AccessRole::Backup, AccessRole::Door]
        {
            assert_eq!(serde_json::to_value(role).unwrap(), role.to_string());
        }
        assert!(AccessMode::Open < AccessMode::Observe && AccessMode::Observe < AccessMode::Keys);
    }

    #[test]
    fn a_patch_says_only_what_it_changes() {
        let patch = PatchAccess { refuse_buyers: vec!["ann".into()], ..PatchAccess::default() };
        assert_eq!(serde_json::to_string(&patch).unwrap(), r#"{"refuse_buyers":["ann"]}"#);
        assert_eq!(serde_json::from_str::<PatchAccess>("{}").unwrap(), PatchAccess::default());
        assert!(serde_json::from_str::<PatchAccess>(r#"{"refused_buyers":["ann"]}"#).is_err());
        assert!(serde_json::from_str::<NewKey>(r#"{"name":"a","role":"admin"}"#).is_err());
    }

    #[test]
    fn a_given_key_is_secret_in_debug_output_only() {
        let key = Credential::new("ops.2.secret");
        let given = GivenKeyInfo::new(key, "ops".into(), 2, AccessRole::Operator);
        assert!(!format!("{given:?}").contains("secret"));
        assert_eq!(serde_json::to_string(&given).unwrap(), r#"{"key":"ops.2.secret","name":"ops","number":2,"role":"operator"}"#);
    }

    #[test]
    fn a_role_of_a_later_release_is_read_as_unknown_and_never_requested() {
        let written = serde_json::to_string(&KeyInfo::new("anna".into(), 1, AccessRole::Merchant, Time(0))).unwrap();
        let role = |text: &str| serde_json::from_str::<KeyInfo>(text).unwrap().role;
        assert_eq!((role(&written), role(&written.replace("merchant", "auditor"))), (AccessRole::Merchant, AccessRole::Unknown));
        assert!(serde_json::from_str::<NewKey>(r#"{"name":"a","role":"auditor"}"#).is_err());
        assert!(serde_json::from_str::<NewKey>(r#"{"name":"a","role":"unknown"}"#).is_err());
    }
}
