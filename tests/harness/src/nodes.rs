//! The nodes that buyers and operators know at the moment. Members come and go, so everybody asks here before each call.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::http::Connection;
use crate::limits::{AVOID_DEAD_NODE, RETRY_PAUSE_MS};

/// A node that takes calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Node {
    /// Its id.
    pub id: u64,
    /// Address of its API.
    pub api: SocketAddr,
    /// Address of its admin API.
    pub admin: SocketAddr,
}

/// The nodes as a load balancer uses them: one that did not answer gets no calls for a moment.
#[derive(Debug, Default)]
pub struct Nodes(RwLock<BTreeMap<u64, (Node, Option<Instant>)>>);

impl Nodes {
    /// Begins with these nodes.
    pub fn new(nodes: impl IntoIterator<Item = Node>) -> Arc<Nodes> {
        Arc::new(Nodes(RwLock::new(nodes.into_iter().map(|node| (node.id, (node, None))).collect())))
    }

    /// For buyers who only know these API addresses.
    pub fn at(apis: Vec<SocketAddr>) -> Arc<Nodes> {
        Nodes::new((1..).zip(apis).map(|(id, api)| Node { id, api, admin: api }))
    }

    /// Sends calls to this node from now on.
    pub fn add(&self, node: Node) {
        self.write().insert(node.id, (node, None));
    }

    /// Sends no more calls to this node.
    pub fn remove(&self, id: u64) {
        self.write().remove(&id);
    }

    /// All nodes, by id.
    pub fn all(&self) -> Vec<Node> {
        self.read().values().map(|(node, _)| *node).collect()
    }

    /// Their ids.
    pub fn ids(&self) -> Vec<u64> {
        self.read().keys().copied().collect()
    }

    /// Their admin addresses.
    pub fn admins(&self) -> Vec<SocketAddr> {
        self.read().values().map(|(node, _)| node.admin).collect()
    }

    /// A random node that answers, or any node if none does.
    pub fn pick(&self) -> Node {
        self.pick_other(None)
    }

    /// The attempts of one request, for at most this long.
    pub fn attempts(self: &Arc<Nodes>, within: Duration) -> Attempts {
        Attempts { nodes: Arc::clone(self), deadline: Instant::now() + within, at_once: 1, is_hasty: false, last: None }
    }

    fn pick_other(&self, than: Option<u64>) -> Node {
        let rank = |(node, until): &&(Node, Option<Instant>)| (is_avoided(*until), Some(node.id) == than, rand::random::<u32>());
        self.read().values().min_by_key(rank).expect("a cluster has a node").0
    }

    /// Sends no calls to this node for a moment.
    pub fn avoid(&self, id: u64) {
        if let Some((_, until)) = self.write().get_mut(&id) {
            *until = Some(Instant::now() + AVOID_DEAD_NODE);
        }
    }

    fn read(&self) -> RwLockReadGuard<'_, BTreeMap<u64, (Node, Option<Instant>)>> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, BTreeMap<u64, (Node, Option<Instant>)>> {
        self.0.write().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_avoided(until: Option<Instant>) -> bool {
    until.is_some_and(|until| until > Instant::now())
}

/// The retry loop of all buyers and operators: gives the node for each attempt of a request, with a short pause before a retry.
#[derive(Debug)]
pub struct Attempts {
    nodes: Arc<Nodes>,
    deadline: Instant,
    /// Attempts left that need no pause.
    at_once: u32,
    is_hasty: bool,
    last: Option<u64>,
}

impl Attempts {
    /// Sends each retry to another node if one answers, and the first retry without a pause.
    #[must_use]
    pub fn hasty(self) -> Attempts {
        Attempts { at_once: 2, is_hasty: true, ..self }
    }

    /// The node for the next attempt; `None` when the time is over.
    pub async fn next(&mut self) -> Option<Node> {
        match self.at_once.checked_sub(1) {
            Some(left) => self.at_once = left,
            None => sleep(Duration::from_millis(rand::random_range(RETRY_PAUSE_MS))).await,
        }
        let node = self.nodes.pick_other(self.last.filter(|_| self.is_hasty));
        self.last = Some(node.id);
        (Instant::now() < self.deadline).then_some(node)
    }

    /// Does not count the last attempt, which sent nothing: the next one needs no pause if another node answers.
    pub fn take_back(&mut self) {
        self.at_once += u32::from(self.nodes.read().values().any(|(_, until)| !is_avoided(*until)));
    }
}

/// One connection to each address, made with the first call.
#[derive(Debug, Default)]
pub struct Lines(BTreeMap<SocketAddr, Connection>);

impl Lines {
    /// The connection to `address`.
    pub fn at(&mut self, address: SocketAddr) -> &mut Connection {
        self.0.entry(address).or_insert_with(|| Connection::to(address))
    }

    /// Takes the connection to `address` out, to use it beside others.
    pub fn take(&mut self, address: SocketAddr) -> Connection {
        self.0.remove(&address).unwrap_or_else(|| Connection::to(address))
    }

    /// Puts a connection back.
    pub fn put(&mut self, address: SocketAddr, connection: Connection) {
        self.0.insert(address, connection);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(id: u64) -> Node {
        let at = |port| SocketAddr::from(([127, 0, 0, 1], port));
        Node { id, api: at(1), admin: at(2) }
    }

    #[test]
    fn calls_go_to_nodes_that_are_there_and_answered_last_time() {
        let known = Nodes::new([node(1), node(2)]);
        known.avoid(1);
        assert!((0..50).all(|_| known.pick().id == 2));
        known.avoid(2);
        let picked: Vec<u64> = (0..200).map(|_| known.pick().id).collect();
        assert!(picked.contains(&1) && picked.contains(&2));
        known.add(node(7));
        known.remove(2);
        assert_eq!(known.ids(), [1, 7]);
        assert!((0..50).all(|_| known.pick().id == 7));
    }

    #[tokio::test]
    async fn a_hasty_retry_goes_to_another_node_unless_only_one_answers_and_attempts_end() {
        let known = Nodes::new([node(1), node(2)]);
        let mut attempts = known.attempts(Duration::from_mins(1)).hasty();
        for _ in 0..5 {
            assert_ne!(attempts.next().await, attempts.next().await);
        }
        known.avoid(1);
        assert_eq!([attempts.next().await, attempts.next().await], [Some(node(2)); 2]);
        assert_eq!(known.attempts(Duration::ZERO).next().await, None);
    }
}
