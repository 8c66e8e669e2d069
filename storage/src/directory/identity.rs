//! The identity of a disk: its random id, its node, the number of its starts, and its cluster.

use std::collections::BTreeMap;
use std::fmt;

use holdfast_inventory::{DiskId, Incarnation, Level, NodeId};
use serde::{Deserialize, Serialize};

use crate::OwnStarts;

/// Id of a cluster: the hash of its first roster, which is the list of its founders and their disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClusterId(pub u128);

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl std::str::FromStr for ClusterId {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let id = u128::from_str_radix(text, 16).ok().map(Self).filter(|id| id.to_string().eq_ignore_ascii_case(text));
        id.ok_or("must be the id of a cluster: 32 hexadecimal digits")
    }
}

/// The founders of a cluster, each with its disk. Later members are in its member records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// The id of the cluster.
    pub cluster: ClusterId,
    /// The disk of each founder, by node id.
    pub members: BTreeMap<NodeId, DiskId>,
}

/// The identity of a data directory during one run of the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The random id that the directory got at its first start.
    pub disk: DiskId,
    /// The node that the directory belongs to.
    pub node: NodeId,
    /// The number of this start, counted from 1. It is durable before any peer learns of it.
    pub incarnation: Incarnation,
    /// A random number for each start. It distinguishes two copies of one directory.
    pub start_nonce: u64,
    /// The record of this start and of the disk's earlier starts.
    pub starts: OwnStarts,
    /// The cluster; none until the directory was bootstrapped or joined.
    pub cluster: Option<Roster>,
    /// The level that the cluster had when the directory last recorded it. Builds that do not know that level refuse the directory.
    pub level: Level,
}

/// Content of the file `identity` while the cluster has never raised its level. The serialized layout is frozen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdentityV1 {
    pub(crate) disk: DiskId,
    pub(crate) node: NodeId,
    pub(crate) incarnation: Incarnation,
    pub(crate) cluster: Option<Roster>,
}

/// Content of the file `identity` once a level was raised.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdentityV2 {
    pub(crate) identity: IdentityV1,
    pub(crate) level: Level,
}
