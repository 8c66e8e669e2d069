//! The released types of keys, which do not know merchants.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{AccessInfo, AccessMode, AccessSecret, Credential, GivenKeyInfo, KeyInfo, KeyRole, NewKey, Time};

/// Answer to `GET /v1/access`, and to changes of it. Has no secrets. [`AccessInfo`] also tells merchants from operators.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Access {
    /// Whether callers need a key.
    pub mode: AccessMode,
    /// Counts the changes. 0: nothing was ever set.
    pub version: u64,
    /// The node that answers.
    pub node: u64,
    /// Whether that node has the access secret.
    pub secret: AccessSecret,
    /// The keys, oldest first, with those that ended lately.
    pub keys: Vec<AccessKey>,
    /// Buyers whose tokens are refused.
    pub refused_buyers: Vec<String>,
    /// Requests to this node since its start that mode `keys` would have refused. Counted in mode `observe`.
    #[serde(default)]
    pub would_refuse: u64,
    /// The newest of these requests, for people.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_refused: Option<String>,
}

/// A key without its secret. [`KeyInfo`] also tells a merchant from an operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AccessKey {
    /// Name of its holder.
    pub name: String,
    /// Tells apart the keys that the holder had. Never used again.
    pub number: u64,
    /// What it allows.
    pub role: KeyRole,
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

/// Body of `POST /v1/access/keys`. The same request gives the same key, as long as the key is valid. [`NewKey`] can also be a merchant's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CreateKey {
    /// Name of the key's holder.
    #[schema(pattern = "^[a-z0-9][a-z0-9_-]{0,31}$")]
    pub name: String,
    /// What the key allows.
    pub role: KeyRole,
}

/// A key with its secret: answer to `POST /v1/access/keys` and `POST /v1/access/keys/{name}/rotate`. See [`GivenKeyInfo`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GivenKey {
    /// The key, as `Authorization: Bearer …` carries it. No node stores it.
    #[schema(value_type = String)]
    pub key: Credential,
    /// Name of its holder.
    pub name: String,
    /// Its number.
    pub number: u64,
    /// What it allows.
    pub role: KeyRole,
    /// When the holder's earlier key ends, if it is still valid.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub earlier_ends_at: Option<Time>,
}

impl From<AccessInfo> for Access {
    fn from(access: AccessInfo) -> Self {
        let AccessInfo { mode, version, node, secret, keys, refused_buyers, would_refuse, last_refused } = access;
        Self { mode, version, node, secret, keys: keys.into_iter().map(Into::into).collect(), refused_buyers, would_refuse, last_refused }
    }
}

impl From<KeyInfo> for AccessKey {
    fn from(KeyInfo { name, number, role, exact_role: _, newer_role: _, created_at, given_at, ends_at, revoked }: KeyInfo) -> Self {
        Self { name, number, role, created_at, given_at, ends_at, revoked }
    }
}

impl From<CreateKey> for NewKey {
    fn from(key: CreateKey) -> Self {
        Self::new(key.name, key.role.into())
    }
}

impl From<GivenKeyInfo> for GivenKey {
    fn from(GivenKeyInfo { key, name, number, role, exact_role: _, newer_role: _, earlier_ends_at }: GivenKeyInfo) -> Self {
        Self { key, name, number, role, earlier_ends_at }
    }
}
