//! `[cluster]` and `[[members]]`.

use std::net::IpAddr;
use std::path::PathBuf;

use holdfast_inventory::NodeId;
use serde::{Deserialize, Serialize};

use super::ClusterSecret;

/// Identity of the cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClusterSection {
    /// Name of the cluster. Nodes refuse peers with another name.
    pub name: String,
    /// Shared secret by which nodes authenticate each other.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<ClusterSecret>,
    /// File that contains the secret, relative to the configuration file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret_file: Option<PathBuf>,
    /// File with a second secret, which the node accepts from its peers but never uses itself. Set it only while you rotate the secret. The
    /// path is relative to the configuration file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_secret_file: Option<PathBuf>,
    /// The secret that was read from `other_secret_file`. It cannot be set in the configuration file.
    #[serde(skip)]
    pub other_secret: Option<ClusterSecret>,
    /// IP address to listen on instead of the host in the member's addresses, for example `0.0.0.0` in a container.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bind_host: Option<IpAddr>,
    /// Id of a cluster that `restore --supersede` made from this one by mistake. This cluster normally stops selling when it is superseded.
    /// With this key set on all nodes, it sells again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ignore_successor: Option<String>,
    /// Keeps the cluster at the level of the previous release, so that its program can be put back. One node with this key is enough.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub hold_upgrade: bool,
}

impl Default for ClusterSection {
    fn default() -> Self {
        Self {
            name: "holdfast".into(),
            secret: None,
            secret_file: None,
            other_secret_file: None,
            other_secret: None,
            bind_host: None,
            ignore_successor: None,
            hold_upgrade: false,
        }
    }
}

/// One node of the cluster. Addresses are `host:port`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// The node's unique number, 1 or more. An id belongs to one disk for ever: a node that lost its disk must rejoin under a new id.
    pub id: NodeId,
    /// Address for buyers and shops.
    pub api: String,
    /// Address for operators.
    pub admin: String,
    /// Address for the other nodes.
    pub peer: String,
    /// Share of the stock that the node receives, relative to the other members.
    #[serde(default = "one")]
    pub weight: u32,
}

fn one() -> u32 {
    1
}
