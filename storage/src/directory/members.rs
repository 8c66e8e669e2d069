//! The members as this node last knew them, from [`Level::MEMBERS`](holdfast_inventory::Level::MEMBERS) on.
//!
//! The state has them too, but a starting node needs addresses, and must know whom to refuse, before it has a state. The file may be behind:
//! a member that it does not name is believed (see [`Peers`](crate::Peers)).

use std::collections::BTreeMap;

use holdfast_inventory::{Addresses, LogIndex, MemberRecords, NodeId, codec};
use serde::{Deserialize, Serialize};

use super::data_dir::DataDir;
use crate::OpenError;
use crate::disk::durable_file::{DurableFile, VERSION_WITH_LEVEL};

const MEMBERS_KIND: u8 = 4;

/// The members after some entry. Its layout is a disk format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownMembers {
    /// The last entry that changed them, or a later one.
    pub at: LogIndex,
    /// Their records.
    pub records: MemberRecords,
    /// Peer addresses in the membership of Raft, for founders that never moved.
    pub peers: BTreeMap<NodeId, String>,
    /// The addresses of this node that the others know.
    pub own: Addresses,
}

impl DataDir {
    /// The members as last recorded; none below the level.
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
