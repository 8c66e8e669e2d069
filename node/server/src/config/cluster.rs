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
    /// File with a second secret that the node accepts from its peers, relative to the configuration file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_secret_file: Option<PathBuf>,
    /// The text of that file, once the configuration is loaded. It is no key.
    #[serde(skip)]
    pub other_secret: Option<ClusterSecret>,
    /// Listen on this address instead of the host in the member's addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bind_host: Option<IpAddr>,
    /// Id of a restored cluster that does not stop this one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ignore_successor: Option<String>,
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
        }
    }
}

/// One node of the cluster. Addresses are `host:port`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// 1 or more. An id belongs to one disk for ever.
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
