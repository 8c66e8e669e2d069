//! Which nodes a cluster has, and where they listen.

use std::net::SocketAddr;
use std::sync::Arc;

use super::{Cluster, index};
use crate::nodes::{Node, Nodes};

impl Cluster {
    /// Ids of all nodes.
    pub fn ids(&self) -> Vec<u64> {
        self.members.iter().map(|m| m.id).collect()
    }

    /// Ids of the nodes that run.
    pub fn up(&self) -> Vec<u64> {
        self.ids().into_iter().filter(|&id| self.running[index(id)].is_some()).collect()
    }

    /// API address of node `id`.
    pub fn api(&self, id: u64) -> SocketAddr {
        self.members[index(id)].api
    }

    /// Admin address of node `id`.
    pub fn admin(&self, id: u64) -> SocketAddr {
        self.members[index(id)].admin
    }

    /// Address of node `id` for the other nodes.
    pub fn peer(&self, id: u64) -> SocketAddr {
        self.members[index(id)].peer
    }

    /// API addresses of all nodes.
    pub fn apis(&self) -> Vec<SocketAddr> {
        self.members.iter().map(|m| m.api).collect()
    }

    /// API addresses of the nodes that run.
    pub fn apis_up(&self) -> Vec<SocketAddr> {
        self.up().into_iter().map(|id| self.api(id)).collect()
    }

    /// Node `id`, for those who send it calls.
    pub fn node(&self, id: u64) -> Node {
        Node { id, api: self.api(id), admin: self.admin(id) }
    }

    /// The nodes that run now.
    pub fn nodes(&self) -> Arc<Nodes> {
        Nodes::new(self.up().into_iter().map(|id| self.node(id)))
    }
}
