//! What a node is started with.

use std::path::PathBuf;

use holdfast_inventory::NodeId;
use holdfast_raft::Join;
use holdfast_storage::Disk;
use tokio_util::sync::CancellationToken;

use crate::config::Config;

/// Options of one node.
#[derive(Clone, Debug)]
pub struct ServeOptions {
    /// The validated configuration, which has passed [`Config::require_protection`]; `node` is one of its members.
    pub config: Config,
    /// Member id of this node.
    pub node: NodeId,
    /// Data directory.
    pub data: PathBuf,
    /// Disk of the data directory. Tests pass one that fails or hangs.
    pub disk: Disk,
    /// Whether to create a new cluster if the directory is empty.
    pub bootstrap: bool,
    /// Whether and how to join a running cluster if the directory is empty.
    pub join: Option<Join>,
    /// Milliseconds added to this node's wall clock, to test clock faults.
    pub clock_offset_ms: i64,
    /// Whether the parent process may advance the clock, through the socket that is standard output.
    pub test_clock: bool,
    /// Makes the program's allocator return its unused memory to the system.
    pub release_memory: fn(),
    /// Stops the node cleanly when cancelled.
    pub stop: CancellationToken,
}
