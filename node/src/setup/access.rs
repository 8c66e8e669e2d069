//! How a backup or a webhook sender beside a node reaches the cluster, and what its monitors are called.
//!
//! It is given only its own node, and learns the others. So its file stays right through every change of members. Its monitors are named
//! after that node. So they outlast a new host name, and any copy of the folder can tell when their machine has left.

use holdfast_api::{Credential, Monitor};
use holdfast_inventory::NodeId;
use holdfast_node_cli::monitor::HOST_VARIABLE;
use holdfast_node_server::config::Member;

use crate::init::host;
use crate::init::install::ETC;

/// With the node's id, this takes the place of the host name. No host is called so.
pub(super) const PREFIX: &str = "holdfast@";

/// The variables of a service beside `node`. `authorities` is a file in [`ETC`].
pub(super) fn environment(node: &Member, authorities: &str, key: &Credential) -> String {
    let (api, admin, key, id) = (host::url(&node.api), host::url(&node.admin), key.reveal(), node.id);
    format!(
        "HOLDFAST_API={api}\nHOLDFAST_ADMIN={admin}\nHOLDFAST_CA={ETC}/{authorities}\nHOLDFAST_KEY={key}\n{HOST_VARIABLE}={PREFIX}{id}\n"
    )
}

/// The node beside which the program of this monitor runs, if `setup` has started it.
pub(super) fn node_of(monitor: &Monitor) -> Option<NodeId> {
    monitor.name.split(':').next()?.strip_prefix(PREFIX)?.parse().ok().map(NodeId)
}
