//! Reads the cluster as one node sees it, with the alarms: what is wrong now.

use futures_util::future::join_all;
use holdfast_api::alarms::{Alarm, Cause, of_cluster, of_health};
use holdfast_client::Client;
use holdfast_client::api::{AccessInfo, AuditInfo, ClusterHealth, ClusterStatus, Member, MemberChange, NodeFacts, Role, Standing};
use tokio::time::timeout;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::STATUS_ATTEMPT;
use crate::sku;

/// The state of the cluster that `status` and `doctor` check.
#[derive(Debug)]
pub(crate) struct ClusterState {
    pub(crate) cluster: ClusterStatus,
    /// The audit of each SKU. Empty if the audits cannot be read now, and `alarms` then says why.
    pub(crate) audits: Vec<AuditInfo>,
    pub(crate) alarms: Vec<Alarm>,
    /// The changes of members that are not complete.
    pub(crate) changes: Vec<MemberChange>,
    /// The access policy. `None` without a leader.
    pub(crate) access: Option<AccessInfo>,
    /// The health report of all members. `None` if it could not be read.
    pub(crate) health: Option<ClusterHealth>,
}

impl ClusterState {
    /// Reads the cluster's state. Fails only if no node returns its status.
    pub(crate) async fn read(endpoints: &Endpoints, client: &Client, for_health: &Client) -> Result<Self, Failure> {
        let cluster = client.cluster().await?;
        Ok(match with_leader(endpoints, &cluster).await {
            Some((cluster, client)) => Self::around(cluster, &client, &client).await,
            None => Self::around(cluster, client, for_health).await,
        })
    }

    async fn around(cluster: ClusterStatus, client: &Client, for_health: &Client) -> Self {
        let mut alarms = of_cluster(&cluster);
        let has_leader = cluster.leader.is_some();
        // Send the requests concurrently, because each is slow while there is no quorum.
        let (health, audits, changes, access) = tokio::join!(
            for_health.health(),
            sku::audits(client),
            async { if has_leader { client.members().await.map(|list| list.changes) } else { Ok(Vec::new()) } },
            async { if has_leader { client.access_info().await.ok() } else { None } },
        );
        let mut others = Vec::new();
        let health = match health {
            Ok(health) => Some(health),
            Err(error) => {
                others.push(format!("the health of the members could not be read: {}", Failure::from(error).detail()));
                None
            }
        };
        alarms.extend(health.iter().flat_map(|health| of_health(&cluster, health)));
        // Reading the audits fails without a quorum. Report that as an alarm and go on, because the operator then needs the status most.
        let audits = match audits {
            Ok(audits) => match other_cluster(client, &cluster).await {
                Some(alarm) => {
                    others.push(alarm);
                    Vec::new()
                }
                None => audits,
            },
            Err(failure) => {
                others.push(format!("the stock could not be read: {}", failure.detail()));
                Vec::new()
            }
        };
        others
            .extend(audits.iter().filter(|audit| !sku::conserved(audit)).map(|audit| format!("the units of {} do not add up", audit.sku)));
        let changes = changes.unwrap_or_else(|error| {
            others.push(format!("the changes of members could not be read: {}", Failure::from(error).detail()));
            Vec::new()
        });
        others.extend(changes.iter().filter(|change| change.blocked).map(|change| change.detail.clone()));
        alarms.extend(others.into_iter().map(|text| Cause::Other.alarm(text)));
        Self { cluster, audits, alarms, changes, access, health }
    }

    /// The members that are not being removed.
    pub(super) fn members(&self) -> impl Iterator<Item = &Member> {
        self.cluster.members.iter().filter(|member| member.standing != Standing::Leaving)
    }

    pub(super) fn votes(&self, node: u64) -> bool {
        self.members().any(|member| member.id == node && member.role == Role::Voter)
    }

    pub(super) fn is_down(&self, node: u64) -> bool {
        self.alarms.iter().any(|alarm| alarm.cause == Cause::Down(node))
    }

    pub(super) fn facts_of(&self, node: u64) -> Option<&NodeFacts> {
        self.health.as_ref()?.member(node)?.facts.as_ref()
    }

    /// Each member that has reported its configuration and resources (its facts).
    pub(super) fn facts(&self) -> impl Iterator<Item = (u64, &NodeFacts)> {
        self.members().filter_map(|member| Some((member.id, self.facts_of(member.id)?)))
    }

    /// The ids of the members whose reported configuration and resources satisfy `is_true`.
    pub(super) fn with(&self, is_true: impl Fn(&NodeFacts) -> bool) -> Vec<u64> {
        self.facts().filter(|(_, facts)| is_true(facts)).map(|(node, _)| node).collect()
    }

    /// The ids of the members that have not reported their configuration and resources.
    pub(super) fn unknown(&self) -> Vec<u64> {
        self.members().map(|member| member.id).filter(|node| self.facts_of(*node).is_none()).collect()
    }
}

/// Looks for a node of the same cluster that knows a leader, in case the node that reported `first` is cut off. Returns its status and a
/// client for it. `None` if `first` already names a leader, or if no node knows one.
async fn with_leader(endpoints: &Endpoints, first: &ClusterStatus) -> Option<(ClusterStatus, Client)> {
    if first.leader.is_some() {
        return None;
    }
    let ask = |client: Client| async move { Some((timeout(STATUS_ATTEMPT, client.cluster()).await.ok()?.ok()?, client)) };
    let clients = endpoints.health_client_of_each().ok().filter(|clients| clients.len() > 1)?;
    let views = join_all(clients.into_iter().map(ask)).await;
    views.into_iter().flatten().find(|(view, _)| view.leader.is_some() && view.cluster_id == first.cluster_id)
}

/// Returns an alarm if `client` now talks to a different cluster than the one that reported `first`. That can happen after a restore: the
/// client moves on from a node without a leader, and the next address may belong to a different cluster.
async fn other_cluster(client: &Client, first: &ClusterStatus) -> Option<String> {
    if first.leader.is_some() || first.applied == 0 {
        return None;
    }
    let ClusterStatus { node, cluster_id, .. } = client.cluster().await.ok().filter(|other| other.cluster_id != first.cluster_id)?;
    Some(format!("node {node} belongs to another cluster, {cluster_id}: after a restore, start every node on its new data directory"))
}
