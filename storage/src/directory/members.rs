//! The members as this node last knew them, from [`Level::L2_MEMBERS`](holdfast_inventory::Level::L2_MEMBERS) on.
//!
//! The replicated state has the members too. But before a starting node has loaded that state, it needs the addresses of its peers and
//! must know which nodes to refuse. The file may be out of date, so a member that it does not name is accepted (see
//! [`Peers`](crate::Peers)).

use std::collections::BTreeMap;

use holdfast_inventory::{Addresses, LogIndex, MemberRecords, NodeId, codec};
use serde::{Deserialize, Serialize};

use super::data_dir::DataDir;
use crate::OpenError;
use crate::disk::durable_file::{DurableFile, VERSION_WITH_LEVEL};

const MEMBERS_KIND: u8 = 4;

/// The cluster's members as of one log entry. The serialized layout is frozen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownMembers {
    /// The last entry that changed the members, or a later one.
    pub at: LogIndex,
    /// The member records as of that entry.
    pub records: MemberRecords,
    /// The addresses at which nodes reach each other, as Raft's membership has them. Used for founders whose address has never changed.
    pub peers: BTreeMap<NodeId, String>,
    /// This node's addresses, as the other members know them.
    pub own: Addresses,
}

impl DataDir {
    /// The members as last recorded. None if they were never recorded, as in a cluster whose level has no member records.
    pub fn members(&self) -> Result<Option<KnownMembers>, OpenError> {
        let file = self.members_file();
        let Some((_, body)) = file.read_versioned()? else { return Ok(None) };
        let known = codec::decode(&body).map_err(|e| OpenError::Damaged { path: file.path().to_owned(), reason: e.to_string() })?;
        Ok(Some(known))
    }

    /// Records the members, synced before this returns.
    pub fn set_members(&self, known: &KnownMembers) -> Result<(), OpenError> {
        let file = self.members_file();
        file.write_versioned(VERSION_WITH_LEVEL, &codec::encode(known)).map_err(OpenError::io(file.path()))
    }

    fn members_file(&self) -> DurableFile {
        DurableFile::new(self.path().join("members"), MEMBERS_KIND)
    }
}
