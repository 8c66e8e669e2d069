//! The latest session of each node. A closed session is kept, so that a repeated command gets the same outcome.
//!
//! A [`Session`] is written to snapshots as `SessionV1`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::codec::written_as;
use crate::state::hashing::{Keyed, StateHash};
use crate::{Attempt, BatchOutcomes, Incarnation, NodeId, Seq, SessionId, SkuId};

/// A node's right to propose batches of orders. Slices belong to a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Session {
    /// The session's id: the log index of the entry that opened it.
    pub id: SessionId,
    /// The node that owns the session.
    pub node: NodeId,
    /// The incarnation of the node's process that opened the session.
    pub incarnation: Incarnation,
    /// Distinguishes the sessions that one process opens. A later session has a higher number.
    pub attempt: Attempt,
    /// Whether `apply` still accepts the session's batches.
    pub open: bool,
    /// The sequence number of the session's last batch. Zero before the first.
    pub last_seq: Seq,
    /// The outcomes of the last batch, kept so that a repeated batch gets the same ones.
    pub last_batch: Option<Arc<BatchOutcomes>>,
    /// The SKUs of which the session has a slice. Derived from the SKUs.
    pub(in crate::state) skus: Arc<BTreeSet<SkuId>>,
}

impl Session {
    /// Whether the session has a slice of any SKU.
    pub fn has_units(&self) -> bool {
        !self.skus.is_empty()
    }
}

/// The serialized form of [`Session`] in snapshots.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Session")]
struct SessionV1 {
    id: SessionId,
    node: NodeId,
    incarnation: Incarnation,
    attempt: Attempt,
    open: bool,
    last_seq: Seq,
    last_batch: Option<Arc<BatchOutcomes>>,
    #[serde(skip)]
    skus: Arc<BTreeSet<SkuId>>,
}

written_as!(Session, SessionV1);

impl StateHash for Session {
    /// Leaves out the outcomes of the last batch, because they entered the digest when that batch was applied.
    fn hash_into(&self, hash: &mut Keyed) {
        let Self { id, node, incarnation, attempt, open, last_seq, last_batch: _, skus: _ } = self;
        hash.u64(id.0).u64(node.0).u64(incarnation.0).u64(attempt.0).u64(u64::from(*open)).u64(last_seq.0);
    }
}

/// The latest session of each node that ever had one.
#[derive(Clone, Default)]
pub(in crate::state) struct Sessions(BTreeMap<NodeId, Session>);

impl Sessions {
    pub(in crate::state) fn of(&self, node: NodeId) -> Option<&Session> {
        self.0.get(&node)
    }

    pub(in crate::state) fn get(&self, id: SessionId) -> Option<&Session> {
        self.0.values().find(|session| session.id == id)
    }

    pub(in crate::state) fn get_mut(&mut self, id: SessionId) -> Option<&mut Session> {
        self.0.values_mut().find(|session| session.id == id)
    }

    pub(in crate::state) fn is_open(&self, id: SessionId) -> bool {
        self.get(id).is_some_and(|session| session.open)
    }

    pub(in crate::state) fn iter(&self) -> impl Iterator<Item = &Session> {
        self.0.values()
    }

    pub(in crate::state) fn insert(&mut self, session: Session) {
        self.0.insert(session.node, session);
    }

    /// Forgets a node's session. The session must be closed, and the node must never open another one.
    pub(in crate::state) fn remove(&mut self, node: NodeId) {
        self.0.remove(&node);
    }

    /// Notes whether a session has a slice of a SKU.
    pub(in crate::state) fn note_slice(&mut self, id: SessionId, sku: SkuId, has: bool) {
        if let Some(session) = self.get_mut(id)
            && session.skus.contains(&sku) != has
        {
            let skus = Arc::make_mut(&mut session.skus);
            if has {
                skus.insert(sku)
            } else {
                skus.remove(&sku)
            };
        }
    }
}

impl StateHash for Sessions {
    fn hash_into(&self, hash: &mut Keyed) {
        hash.u64(self.0.len() as u64);
        for session in self.0.values() {
            session.hash_into(hash);
        }
    }
}
