//! Asks each address by itself whether a node of the folder runs there. A node proves that with its certificate, before it gets a key.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use holdfast_api::{ClusterStatus, MemberList};
use holdfast_client::{Client, ClientConfig};
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::Member;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::machine::Machine;
use super::{SetupArgs, client};
use crate::init::install::step::Step;
use crate::init::top::{Top, current};
use crate::init::{founded, host};
use crate::limits::{SETUP_ELECTION_WITHIN, SETUP_PAUSE, SETUP_PROBE};

/// No node has this id.
pub(super) const UNKNOWN: NodeId = NodeId(0);

/// The nodes that run.
pub(super) struct Survey(pub(super) Vec<Answer>);

pub(super) struct Answer {
    pub(super) at: Member,
    /// `None` if it refuses the call, as without a majority, or if its certificate is not accepted.
    pub(super) status: Option<ClusterStatus>,
}

/// A cluster that has a leader.
pub(super) struct Contact {
    pub(super) status: ClusterStatus,
    pub(super) list: MemberList,
    /// The nodes that know the leader.
    pub(super) nodes: Vec<Member>,
    pub(super) client: Client,
}

impl Contact {
    pub(super) fn runs(&self, node: NodeId) -> bool {
        self.nodes.iter().any(|running| running.id == node)
    }
}

impl Survey {
    /// Asks the nodes that the folder knows, and the `further` ones.
    pub(super) async fn take(top: &Top<'_>, further: &[Member]) -> Result<Self, Failure> {
        Self::ask(top, current(further.iter().chain(top.nodes().values())).0).await
    }

    async fn ask(top: &Top<'_>, nodes: Vec<Member>) -> Result<Self, Failure> {
        let config = ClientConfig { attempt_timeout: SETUP_PROBE, retry_for: Duration::ZERO, ..top.client_config()? };
        let mut calls = JoinSet::new();
        for at in nodes {
            let client = Client::new(ClientConfig { admin: vec![host::url(&at.admin)], ..config.clone() })?;
            calls.spawn(async move {
                match client.cluster().await {
                    Ok(status) => Some(Answer { at: Member { id: NodeId(status.node), ..at }, status: Some(status) }),
                    // The client has the cause of a failed handshake only as text.
                    Err(error) => {
                        (error.problem().is_some() || error.to_string().contains("certificate")).then_some(Answer { at, status: None })
                    }
                }
            });
        }
        let mut answers: Vec<Answer> = calls.join_all().await.into_iter().flatten().collect();
        answers.sort_by_key(|answer| answer.at.id);
        Ok(Self(answers))
    }

    /// Also asks the hosts. If nobody answers, it asks those who dial them: a cluster keeps dialling a lost member, so it can be found with a
    /// copy of the folder that knows no other.
    pub(super) async fn search(args: &SetupArgs, top: &Top<'_>, further: &[Member]) -> Result<Self, Failure> {
        let survey = Self::take(top, &[&args.named()[..], further].concat()).await?.without(&args.ignore);
        let mut callers = Vec::new();
        for node in args.named().iter().filter(|_| survey.0.is_empty()) {
            let found: Vec<IpAddr> = Machine::new(node, &args.user).ask(&Step::Listen { address: node.peer.clone() })?;
            callers.extend(found.into_iter().filter_map(|caller| with_ports_of(node, caller)));
        }
        if callers.is_empty() {
            return Ok(survey);
        }
        let mut survey = Self::take(top, &callers).await?;
        if survey.0.is_empty() {
            // They may be out of this machine's reach, and still sell.
            survey.0.extend(current(callers.iter()).0.into_iter().map(|at| Answer { at, status: None }));
        }
        Ok(survey.without(&args.ignore))
    }

    /// Leaves these hosts out, unless they have proved to be nodes.
    pub(super) fn without(mut self, hosts: &[String]) -> Self {
        self.0.retain(|answer| answer.status.is_some() || !hosts.iter().any(|host| host == host::of_address(&answer.at.admin)));
        self
    }

    /// Why no other cluster may be made.
    pub(super) fn refusal(&self) -> Failure {
        let hosts: Vec<&str> = self.0.iter().map(|answer| host::of_address(&answer.at.admin)).collect();
        let doubt =
            if self.0.iter().any(|answer| answer.status.is_some()) { "" } else { ". If that is no node of it, add `--ignore HOST`" };
        Failure::Failed(format!(
            "the cluster still runs on {}, and a second one would sell the same units, so nothing was changed. While it has a majority, \
             replace a lost machine with `--join --replace ID`. Otherwise stop each node for good: `systemctl disable --now holdfast@ID`{doubt}",
            hosts.join(", ")
        ))
    }

    /// Like [`Self::contact_now`], but waits for an election: the machine that was just lost may have had the leader.
    pub(super) async fn contact(&mut self, top: &Top<'_>) -> Result<Option<Contact>, Failure> {
        let mut contact = self.contact_now(top).await?;
        if contact.is_some() || self.0.is_empty() {
            return Ok(contact);
        }
        output::warning(&format!("Waiting up to {} s for a leader.", SETUP_ELECTION_WITHIN.as_secs()));
        let began = Instant::now();
        while contact.is_none() && began.elapsed() < SETUP_ELECTION_WITHIN {
            sleep(SETUP_PAUSE).await;
            let newer = Self::ask(top, self.0.iter().map(|answer| answer.at.clone()).collect()).await?;
            contact = newer.contact_now(top).await?;
            // A node that has fallen silent still counts as running.
            for answer in newer.0.into_iter().filter(|answer| answer.status.is_some()) {
                if let Some(known) = self.0.iter_mut().find(|known| known.at.admin == answer.at.admin) {
                    *known = answer;
                }
            }
        }
        Ok(contact)
    }

    /// The cluster, if it has a leader. Records it in the folder. Fails if two clusters answer, or one that a restore has replaced.
    pub(super) async fn contact_now(&self, top: &Top<'_>) -> Result<Option<Contact>, Failure> {
        let known = || self.0.iter().filter_map(|answer| Some((&answer.at, answer.status.as_ref()?)));
        let Some((_, status)) = known().next() else { return Ok(None) };
        if founded::is_replaced(top.dir, &status.cluster_id)? || known().any(|(_, other)| other.cluster_id != status.cluster_id) {
            let places: Vec<String> = known().map(|(at, status)| format!("{} is of cluster {}", at.admin, status.cluster_id)).collect();
            return Err(Failure::Failed(format!(
                "a cluster that was replaced still runs ({}): stop its nodes for good. See docs/operating/failures.md#two-clusters-have-met",
                places.join(", ")
            )));
        }
        founded::note(top.dir, &status.cluster_id)?;
        let nodes: Vec<Member> = known().filter(|(_, status)| status.leader.is_some()).map(|(at, _)| at.clone()).collect();
        if nodes.is_empty() {
            return Ok(None);
        }
        let client = client(top, &nodes)?;
        let list = client.members().await?;
        Ok(list.leader.is_some().then(|| Contact { status: status.clone(), list, nodes, client }))
    }
}

fn with_ports_of(node: &Member, host: IpAddr) -> Option<Member> {
    let at = |address: &str| Some(SocketAddr::new(host, address.rsplit_once(':')?.1.parse().ok()?).to_string());
    Some(Member { id: UNKNOWN, api: at(&node.api)?, admin: at(&node.admin)?, peer: at(&node.peer)?, weight: 1 })
}
