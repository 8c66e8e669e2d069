//! The nodes as the page shows them, and its two ways to act on them.

use std::path::PathBuf;
use std::time::Duration;

use holdfast_client::{ClientConfig, ClientError, Holdfast};
use holdfast_node_server::config::Member;
use holdfast_node_server::pid_file::PidFile;
use rustix::process::{Pid, Signal, kill_process};
use serde::Serialize;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::dev::child::Revivals;
use crate::dev::layout::Layout;
use crate::limits::DEV_READY_TIMEOUT;

#[derive(Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Role {
    Leader,
    Follower,
    /// It runs, but starts or knows no leader.
    Waiting,
    Dead,
}

pub(super) struct Nodes {
    pub(super) all: Vec<Node>,
    /// Has the addresses of all nodes.
    pub(super) config: ClientConfig,
}

#[derive(Clone)]
pub(super) struct Node {
    pub(super) member: Member,
    /// Calls only this node, and does not retry.
    pub(super) holdfast: Holdfast,
    data: PathBuf,
    revivals: Revivals,
}

impl Nodes {
    pub(super) fn new(layout: &Layout, revivals: &Revivals) -> Result<Self, ClientError> {
        let (api, admin) = (layout.urls(|member| &member.api), layout.urls(|member| &member.admin));
        let config = ClientConfig::with_api(api).and_admin(admin).and_credential(layout.operator_key());
        let node = |member: &Member| {
            let (api, admin) = (vec![member.api.clone()], vec![member.admin.clone()]);
            let holdfast = Holdfast::new(ClientConfig { api, admin, retry_for: Duration::ZERO, ..config.clone() })?;
            Ok(Node { member: member.clone(), holdfast, data: layout.data(member.id), revivals: revivals.clone() })
        };
        let all = layout.members().iter().map(node).collect::<Result<_, ClientError>>()?;
        Ok(Self { all, config })
    }

    /// One new client for each node. It begins at that node, and fails over to the others.
    pub(super) fn shops(&self) -> Result<Vec<Holdfast>, ClientError> {
        let shop = |first| {
            let mut config = self.config.clone();
            config.api.rotate_left(first);
            Holdfast::new(config)
        };
        (0..self.all.len()).map(shop).collect()
    }

    /// Asks all nodes at once. The result is ordered by id.
    pub(super) async fn roles(&self) -> Vec<(u64, Role)> {
        let mut asked = JoinSet::new();
        for node in self.all.clone() {
            asked.spawn(async move { (node.member.id.0, node.role().await) });
        }
        let mut roles = asked.join_all().await;
        roles.sort_by_key(|(id, _)| *id);
        roles
    }

    /// Sends SIGKILL. The leader has just responded, so its process id file is current, even if somebody started it by hand.
    pub(super) async fn kill_leader(&self) -> Result<(), &'static str> {
        let leader = spare_leader(&self.roles().await)?;
        let pid = self.all.iter().find(|node| node.member.id.0 == leader).and_then(|node| PidFile::read(&node.data));
        let pid = pid.and_then(|pid| Pid::from_raw(pid.try_into().ok()?));
        pid.and_then(|pid| kill_process(pid, Signal::KILL).ok()).ok_or("The leader’s process was not found.")
    }
}

/// The leader, if the others have a majority without it.
pub(super) fn spare_leader(roles: &[(u64, Role)]) -> Result<u64, &'static str> {
    let (leader, _) = roles.iter().find(|(_, role)| *role == Role::Leader).ok_or("There is no leader at the moment.")?;
    let followers = roles.iter().filter(|(_, role)| *role == Role::Follower).count();
    if 2 * followers > roles.len() { Ok(*leader) } else { Err("Without the leader, too few nodes would be left for a majority.") }
}

impl Node {
    /// Starts the node again if it is dead.
    pub(super) async fn revive(&self) {
        if self.is_dead().await {
            // This fails only while `dev` stops.
            self.revivals.send(self.member.id).await.ok();
        }
    }

    async fn role(&self) -> Role {
        match self.holdfast.client().cluster().await.map(|status| status.leader) {
            Ok(Some(leader)) if leader == self.member.id.0 => Role::Leader,
            Ok(Some(_)) => Role::Follower,
            Err(_) if self.is_dead().await => Role::Dead,
            _ => Role::Waiting,
        }
    }

    async fn is_dead(&self) -> bool {
        matches!(timeout(DEV_READY_TIMEOUT, TcpStream::connect(&self.member.admin)).await, Ok(Err(_)))
    }
}
