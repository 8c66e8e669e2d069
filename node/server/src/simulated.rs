//! A whole node for the simulation: the product's code without sockets, files, threads and clocks. No product build contains it.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::response::Response;
use holdfast_inventory::{Level, LogIndex, MemberRecords, NodeId, SessionId, Stamp};
use holdfast_node_http::Front;
use holdfast_raft::{Fatal, PeerListener, RaftNode, RaftStatus};
use holdfast_storage::{ClusterId, DataDir};
use http::Request;
use tokio::sync::watch;
use tower_service::Service;

use crate::error::ServeError;
use crate::options::ServeOptions;
use crate::runtime::Serving;
use crate::serve as server;

pub use crate::runtime::clock::simulated::set_wall_clock;

/// A running node. Dropping its Tokio runtime kills it, as a signal kills a process.
#[derive(Clone)]
pub struct SimulatedNode {
    runtime: Arc<crate::runtime::Runtime>,
    raft: RaftNode,
    api: Front<Serving>,
    admin: Front<Serving>,
}

/// The state of a node at one index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StateAt {
    /// Last applied log entry.
    pub index: LogIndex,
    /// Digest of the state.
    pub digest: u128,
    /// Cluster time at that entry.
    pub clock: Stamp,
    /// The level of the cluster at that entry.
    pub level: Level,
}

impl SimulatedNode {
    /// Starts a node with the data directory `data`. `peers` accepts its peer connections.
    pub async fn start(options: &ServeOptions, data: DataDir, peers: PeerListener) -> Result<Self, ServeError> {
        let node = server::start(options, data, peers).await?;
        let (api, admin) = (Front::api(&node.gate), Front::admin(&node.gate));
        Ok(Self { runtime: node.runtime, raft: node.raft, api, admin })
    }

    /// Answers a request to the api listener.
    pub async fn api(&self, request: Request<Body>) -> Response {
        let Ok(response) = self.api.clone().call(request).await;
        response
    }

    /// Answers a request to the admin listener.
    pub async fn admin(&self, request: Request<Body>) -> Response {
        let Ok(response) = self.admin.clone().call(request).await;
        response
    }

    /// Becomes `Some` when the node must stop because of a fault.
    pub fn fatal(&self) -> watch::Receiver<Option<Fatal>> {
        self.raft.fatal()
    }

    /// Status of consensus.
    pub fn status(&self) -> RaftStatus {
        self.raft.status()
    }

    /// The id of the node's cluster.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.raft.identity().cluster.as_ref().map(|roster| roster.cluster)
    }

    /// The id of another cluster with the same name and secret that the node has recently been in contact with.
    pub fn other_cluster(&self) -> Option<ClusterId> {
        self.raft.other_cluster()
    }

    /// The current state.
    pub fn state(&self) -> StateAt {
        let inventory = holdfast_node_process::locks::read(self.raft.inventory());
        StateAt { index: inventory.last_index(), digest: inventory.digest(), clock: inventory.clock(), level: inventory.level() }
    }

    /// The members with which this node has compared its digest, and whether it has found a difference.
    pub fn comparisons(&self) -> Vec<(NodeId, holdfast_raft::Comparison)> {
        crate::runtime::Runtime::comparisons(&self.raft)
    }

    /// The open session of a node, by this node's state.
    pub fn session(&self, node: NodeId) -> Option<SessionId> {
        holdfast_node_process::locks::read(self.raft.inventory()).session_of(node).filter(|session| session.open).map(|session| session.id)
    }

    /// The last applied index and the member records at that index.
    pub fn member_records(&self) -> (LogIndex, Arc<MemberRecords>) {
        let inventory = holdfast_node_process::locks::read(self.raft.inventory());
        (inventory.last_index(), Arc::clone(inventory.member_records()))
    }

    /// Whether the node is still fetching pages of the order log that it skipped with a snapshot.
    pub fn has_gap(&self) -> bool {
        !self.raft.orders().missing().is_empty()
    }

    /// Stops cleanly, in the same order as [`server::serve`].
    pub async fn stop(&self, limit: Duration) {
        self.runtime.leave(limit).await;
        self.runtime.stop().await;
    }
}
