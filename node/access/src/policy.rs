//! The policy as the cluster keeps it: one JSON document without secrets.
//!
//! A later build may add fields, modes and roles. This one keeps what it does not know when it writes the document again. It takes an unknown
//! mode for the strictest, and a key with an unknown role for no key.

use std::collections::BTreeSet;

use holdfast_api::{AccessInfo, KeyInfo, Time};
use holdfast_inventory::MAX_POLICY_BYTES;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use thiserror::Error;

use crate::key_name::{BadName, KeyName};
use crate::order_limits::LimitsEntry;
use crate::{Mode, Role, Root};

/// Who may ask. [`Default`] is the policy of a cluster that never had one: everybody.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PolicyDoc {
    /// Whether callers need keys.
    #[serde(default)]
    pub mode: Written<Mode>,
    /// The check value of the access secret from which the keys are made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_check: Option<String>,
    /// The check values of the secrets before it, oldest first. They tell a node whose secret was replaced from one that has the next.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaced_checks: Vec<String>,
    /// The highest number that a key has had.
    #[serde(default)]
    pub last_number: u64,
    /// Ordered by number.
    #[serde(default)]
    pub keys: Vec<KeyEntry>,
    /// Buyers whose tokens are refused.
    #[serde(default)]
    pub refused_buyers: BTreeSet<String>,
    /// The limits on new orders.
    #[serde(default, skip_serializing_if = "LimitsEntry::is_off")]
    pub order_limits: LimitsEntry,
    #[serde(flatten)]
    later: Map<String, Value>,
}

/// A key without its secret.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyEntry {
    pub name: String,
    pub number: u64,
    pub role: Written<Role>,
    pub created_ms: u64,
    /// When its secret was last given out.
    pub given_ms: u64,
    /// When it ends because it was replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends_ms: Option<u64>,
    /// Says more than an end in the past: a clock that is slow cannot revive the key.
    #[serde(default)]
    pub revoked: bool,
    #[serde(flatten)]
    later: Map<String, Value>,
}

/// A word of this build or of a later one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Written<T> {
    Known(T),
    Later(Value),
}

/// The policy cannot be read or written.
#[derive(Debug, Error)]
#[allow(missing_docs, reason = "the message of each variant explains it")]
pub enum PolicyError {
    #[error("the access policy is not one that this build can read: {0}")]
    Unreadable(serde_json::Error),
    #[error("the access policy would have {bytes} bytes, and may have {MAX_POLICY_BYTES}")]
    TooLarge { bytes: usize },
}

impl PolicyDoc {
    /// Reads the replicated policy. Empty bytes are that of a cluster that never had one.
    pub fn read(bytes: &[u8]) -> Result<Self, PolicyError> {
        if bytes.is_empty() { Ok(Self::default()) } else { serde_json::from_slice(bytes).map_err(PolicyError::Unreadable) }
    }

    /// The bytes for the replicated policy.
    pub fn write(&self) -> Result<Vec<u8>, PolicyError> {
        let bytes = serde_json::to_vec(self).map_err(PolicyError::Unreadable)?;
        if bytes.len() > MAX_POLICY_BYTES { Err(PolicyError::TooLarge { bytes: bytes.len() }) } else { Ok(bytes) }
    }

    /// Whether callers need a key.
    pub fn mode(&self) -> Mode {
        self.mode.known().unwrap_or(Mode::Keys)
    }

    /// The keys that count towards their limit. An ended one gives way to a new one.
    pub fn valid_keys(&self, now_ms: u64) -> usize {
        self.keys.iter().filter(|key| key.is_valid_at(now_ms)).count()
    }

    /// The bytes of the ids of the refused buyers.
    pub fn refused_bytes(&self) -> usize {
        self.refused_buyers.iter().map(String::len).sum()
    }

    /// Whether `root` was the cluster's secret, and was replaced.
    pub fn has_replaced(&self, root: &Root) -> bool {
        self.replaced_checks.contains(&root.check_value())
    }

    /// The policy for operators. What only the answering node knows stays at its default.
    pub fn describe(&self, version: u64) -> AccessInfo {
        let mut access = AccessInfo::default();
        (access.mode, access.version) = (self.mode(), version);
        access.keys = self.keys.iter().filter_map(KeyEntry::describe).collect();
        access.refused_buyers = self.refused_buyers.iter().cloned().collect();
        access
    }
}

impl KeyEntry {
    pub fn new(name: &str, number: u64, role: Role, now_ms: u64) -> Self {
        let (role, later) = (Written::Known(role), Map::new());
        Self { name: name.to_owned(), number, role, created_ms: now_ms, given_ms: 0, ends_ms: None, revoked: false, later }
    }

    pub fn key_name(&self) -> Result<KeyName, BadName> {
        KeyName::new(&self.name, self.number)
    }

    /// Whether it is the newest of its holder: neither revoked nor replaced.
    pub fn is_newest(&self) -> bool {
        !self.revoked && self.ends_ms.is_none()
    }

    pub fn is_valid_at(&self, now_ms: u64) -> bool {
        !self.revoked && self.ends_ms.is_none_or(|ends| now_ms < ends)
    }

    fn describe(&self) -> Option<KeyInfo> {
        let mut key = KeyInfo::new(self.name.clone(), self.number, self.role.known()?, Time(self.created_ms));
        (key.given_at, key.ends_at, key.revoked) = (Time(self.given_ms), self.ends_ms.map(Time), self.revoked);
        Some(key)
    }
}

impl<T: Copy> Written<T> {
    pub fn known(&self) -> Option<T> {
        match self {
            Self::Known(word) => Some(*word),
            Self::Later(_) => None,
        }
    }
}

impl<T: Default> Default for Written<T> {
    fn default() -> Self {
        Self::Known(T::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As build 0.2.0 writes it. A change of this text is a change of the format.
    const WRITTEN: &str = concat!(
        r#"{"mode":"keys","secret_check":"fKE792OTb4ayU73Z","last_number":3,"keys":["#,
        r#"{"name":"shop-web","number":1,"role":"shop","created_ms":10,"given_ms":10,"ends_ms":90,"revoked":false},"#,
        r#"{"name":"shop-web","number":3,"role":"shop","created_ms":20,"given_ms":30,"revoked":false}"#,
        r#"],"refused_buyers":["ann"]}"#
    );

    #[test]
    fn the_document_is_written_as_it_was_read() {
        let policy = PolicyDoc::read(WRITTEN.as_bytes()).unwrap();
        assert_eq!(String::from_utf8(policy.write().unwrap()).unwrap(), WRITTEN);
        let shown = policy.describe(7);
        assert_eq!((shown.mode, shown.version, shown.keys.len()), (Mode::Keys, 7, 2));
        assert_eq!((shown.keys[0].ends_at, shown.keys[1].given_at), (Some(Time(90)), Time(30)));
        assert_eq!(PolicyDoc::read(b"").unwrap(), PolicyDoc::default());
        assert!(PolicyDoc::read(b"{").is_err());
    }

    #[test]
    fn a_merchant_is_written_as_a_word() {
        let written = WRITTEN.replace(r#""role":"shop""#, r#""role":"merchant""#);
        let policy = PolicyDoc::read(written.as_bytes()).unwrap();
        assert_eq!((policy.keys[0].role.known(), policy.write().unwrap()), (Some(Role::Merchant), written.into_bytes()));
    }

    #[test]
    fn what_a_later_build_wrote_survives() {
        let later = concat!(
            r#"{"mode":"signed","last_number":1,"keys":[{"name":"a","number":1,"role":{"only":["tee-m"]},"created_ms":1,"given_ms":1,"#,
            r#""revoked":false,"owner":"ann"}],"refused_buyers":[],"limits":{"buyer":"10/60s"}}"#
        );
        let policy = PolicyDoc::read(later.as_bytes()).unwrap();
        assert_eq!(policy.mode(), Mode::Keys, "the strictest that this build knows");
        assert!(policy.describe(1).keys.is_empty());
        let written: Value = serde_json::from_slice(&policy.write().unwrap()).unwrap();
        assert_eq!(written, serde_json::from_str::<Value>(later).unwrap());
    }
}
