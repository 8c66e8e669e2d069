//! How a new node gets its member record in a running cluster.
//!
//! The new node asks the members in its configuration, one after the other. Each passes the request on to the leader, and answers once the
//! member record is in the state. The answer has the members and the cluster's id, which a joining node gets in no other way. When both are
//! durable on its disk, the new node starts without a log, and waits for the leader to send it one. If it stops before that, it asks again
//! with the same disk and gets the same record.

use std::time::Duration;

use holdfast_inventory::NodeId;

use super::bootstrap;
use super::dial::Dialer;
use super::handshake::HandshakeError;
use super::hello::Purpose;
use crate::wire::{self, Admitted, JoinRequest, JoinResponse};
use crate::{Join, MemberError, PeerNode, RaftConfig, StartError, limits};

/// Refuses a configuration with which joining would be a mistake.
pub(crate) fn check(config: &RaftConfig) -> Result<(), StartError> {
    let refuse = |reason: &str| Err(StartError::Config(reason.into()));
    if config.join.is_none() {
        return Ok(());
    }
    if config.bootstrap {
        return refuse("a node either founds a cluster or joins one: leave out --bootstrap or --join");
    }
    if config.cluster_secret.is_empty() {
        return refuse("joining needs cluster.secret: without it any machine that reaches a peer port could join");
    }
    if config.members.len() < 2 {
        return refuse("joining needs a member of the cluster in the configuration, besides this node");
    }
    Ok(())
}

/// Asks the members until one admits this node, without a time limit. The caller must persist the result. Dropping the future leaves at
/// most a member record behind.
pub(crate) async fn join(config: &RaftConfig, join: Join, dialer: &Dialer) -> Result<Admitted, StartError> {
    let own = config.members.get(&config.node).cloned().unwrap_or_default();
    let request = request(&own, join);
    let mut said = None;
    loop {
        for by in config.members.keys().copied().filter(|id| *id != config.node) {
            match ask(by, &request, dialer).await {
                Ok(Ok(admitted)) => return checked(config, by, admitted),
                Ok(Err(error)) if !error.may_pass() => return Err(StartError::Refused { by, reason: error.to_string() }),
                Ok(Err(error)) => {
                    let reason = error.to_string();
                    if said.as_ref() != Some(&reason) {
                        tracing::info!(by = by.0, %reason, "waiting to be admitted to the cluster");
                        said = Some(reason);
                    }
                }
                // The dialer has already logged the error.
                Err(_) => {}
            }
        }
        tokio::time::sleep(Duration::from_millis(limits::BOOTSTRAP_RETRY_MS)).await;
    }
}

fn request(own: &PeerNode, join: Join) -> JoinRequest {
    JoinRequest::Join { addresses: own.addresses(), weight: own.weight, vote: join.vote, replaces: join.replaces }
}

/// Asks one member to pass the request to the leader.
pub(crate) async fn ask(by: NodeId, request: &JoinRequest, dialer: &Dialer) -> Result<Result<Admitted, MemberError>, HandshakeError> {
    let (mut connection, _) = dialer.dial(by.0, "", Purpose::Join).await?;
    let exchange = async {
        wire::send(&mut connection, request).await?;
        let JoinResponse(answer) = wire::receive(&mut connection).await?;
        Ok::<_, HandshakeError>(answer)
    };
    // The timeout includes the time for which the member waits for the leader.
    wire::within(Duration::from_millis(limits::MEMBER_CALL_MS + limits::CONNECT_MS), exchange).await
}

fn checked(config: &RaftConfig, by: NodeId, admitted: Admitted) -> Result<Admitted, StartError> {
    let (cluster, founders) = &admitted.roster;
    if bootstrap::roster_of(&config.cluster_name, founders).cluster.0 == *cluster {
        Ok(admitted)
    } else {
        Err(StartError::Config(format!("node {by} sent a cluster id that does not match its founders")))
    }
}
