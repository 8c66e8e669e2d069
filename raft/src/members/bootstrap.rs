//! Founds a cluster, but only if all configured members take part.
//!
//! Every member asks every other for the id of its disk, without Raft. A member writes the *roster* (the disk id of each founder) only when
//! **all** configured members have answered and none has a roster. The cluster's id is a hash of its name and the roster. So all members
//! write the same roster and id, and two halves cannot found two clusters. No node sends or answers a vote or an append before its own
//! roster is durable.
//!
//! A member that already has a roster sends it. There are two cases:
//!
//! * The roster names this node's disk. That member had this node's answer when it wrote the roster, and this node has never voted under
//!   another roster. So this node adopts it.
//! * The roster names another disk for this node. The disk was wiped and must not come back under this id.

use std::collections::BTreeMap;
use std::time::Duration;

use holdfast_inventory::{NodeId, codec};
use holdfast_storage::{ClusterId, DiskId, Roster};
use tokio::time::Instant;

use super::dial::Dialer;
use super::handshake::HandshakeError;
use super::hello::{Purpose, Refusal};
use super::proof::sha256_128;
use crate::wire::{self, BootstrapInfo};
use crate::{PeerNode, StartError, limits};

/// The members of a new cluster, as one of them sees them.
pub(crate) struct Founders<'a> {
    pub(crate) name: &'a str,
    pub(crate) own: u64,
    pub(crate) disk: u128,
    pub(crate) members: &'a BTreeMap<NodeId, PeerNode>,
}

/// Asks all founders for their disk ids, and waits for them without a time limit. Returns the roster (the cluster id and the disk of each
/// founder), which is not yet durable. Dropping the future leaves no trace.
pub(crate) async fn gather(founders: &Founders<'_>, dialer: &Dialer) -> Result<Roster, StartError> {
    let mut disks = BTreeMap::from([(founders.own, founders.disk)]);
    let own = BootstrapInfo { members: founders.members.keys().map(|id| id.0).collect(), roster: None };
    let mut logged: Option<(Vec<u64>, Instant)> = None;
    while disks.len() < founders.members.len() {
        for peer in founders.members.keys().map(|id| id.0) {
            if disks.contains_key(&peer) {
                continue;
            }
            if let Ok((theirs, disk)) = ask(peer, &own, dialer).await {
                if let Some(roster) = existing_roster(founders, peer, &own, &theirs)? {
                    return Ok(roster);
                }
                if theirs.members == own.members {
                    disks.insert(peer, disk);
                }
            }
        }
        if disks.len() < founders.members.len() {
            let missing: Vec<u64> = own.members.iter().copied().filter(|id| !disks.contains_key(id)).collect();
            let again = Duration::from_millis(limits::PEER_WARNING_EVERY_MS);
            if logged.as_ref().is_none_or(|(last, at)| *last != missing || at.elapsed() >= again) {
                tracing::info!(?missing, "waiting for all members of the new cluster");
                logged = Some((missing, Instant::now()));
            }
            tokio::time::sleep(Duration::from_millis(limits::BOOTSTRAP_RETRY_MS)).await;
        }
    }
    Ok(roster_of(founders.name, &disks))
}

/// Exchanges bootstrap information with `peer`. Returns the peer's response and its authenticated disk id.
async fn ask(peer: u64, own: &BootstrapInfo, dialer: &Dialer) -> Result<(BootstrapInfo, u128), HandshakeError> {
    let (mut connection, proved) = dialer.dial(peer, "", Purpose::Bootstrap).await?;
    let exchange = async {
        wire::send(&mut connection, own).await?;
        Ok((wire::receive(&mut connection).await?, proved.start.disk))
    };
    wire::within(Duration::from_millis(limits::CONNECT_MS), exchange).await
}

/// The roster (the disk of each founder) that `peer` has already written, for this node to adopt. `None` if the peer has none. Fails if the
/// peer's roster does not list this node's disk.
fn existing_roster(founders: &Founders<'_>, peer: u64, own: &BootstrapInfo, theirs: &BootstrapInfo) -> Result<Option<Roster>, StartError> {
    if theirs.members != own.members {
        tracing::warn!(
            peer, own = ?own.members, theirs = ?theirs.members,
            "the peer is configured with other members: give all nodes the same list"
        );
    }
    let Some((cluster, disks)) = &theirs.roster else { return Ok(None) };
    let refusal = match disks.get(&founders.own) {
        Some(disk) if *disk == founders.disk => {
            let roster = roster_of(founders.name, disks);
            if roster.cluster.0 != *cluster {
                return Err(StartError::Config(format!("node {peer} sent a cluster id that does not match its list of members")));
            }
            return Ok(Some(roster));
        }
        Some(_) => Refusal::UnknownDisk,
        None => Refusal::NotMember,
    };
    Err(StartError::Refused { by: NodeId(peer), reason: refusal.to_refused().into() })
}

/// Whether `roster` belongs to a cluster called `name`. Recomputes the cluster id, which is a hash of the name and the founders' disk ids.
pub(crate) fn is_named(roster: &Roster, name: &str) -> bool {
    roster_of(name, &to_wire(roster).1).cluster == roster.cluster
}

pub(crate) fn roster_of(name: &str, disks: &BTreeMap<u64, u128>) -> Roster {
    let cluster = ClusterId(sha256_128(&codec::encode(&(name, disks))));
    Roster { cluster, members: disks.iter().map(|(node, disk)| (NodeId(*node), DiskId(*disk))).collect() }
}

/// The roster as [`BootstrapInfo`] carries it: cluster id, disk of each member.
pub(crate) fn to_wire(roster: &Roster) -> (u128, BTreeMap<u64, u128>) {
    (roster.cluster.0, roster.members.iter().map(|(node, disk)| (node.0, disk.0)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBERS: [u64; 3] = [1, 2, 3];

    fn members() -> BTreeMap<NodeId, PeerNode> {
        MEMBERS.iter().map(|id| (NodeId(*id), PeerNode::default())).collect()
    }

    fn info(roster: Option<&Roster>) -> BootstrapInfo {
        BootstrapInfo { members: MEMBERS.into(), roster: roster.map(to_wire) }
    }

    #[test]
    fn the_cluster_id_depends_on_the_disks() {
        let one = roster_of("shop", &[(1, 10), (2, 20)].into());
        assert_eq!(one, roster_of("shop", &[(2, 20), (1, 10)].into()));
        assert_ne!(one.cluster, roster_of("shop", &[(1, 10), (2, 21)].into()).cluster);
    }

    #[test]
    fn the_cluster_id_depends_on_the_name() {
        let roster = roster_of("shop", &[(1, 10)].into());
        assert!(is_named(&roster, "shop") && !is_named(&roster, "other"));
    }

    #[test]
    fn a_node_takes_over_a_roster_with_its_disk_and_is_refused_by_one_with_another() {
        let members = members();
        let roster = roster_of("shop", &[(1, 10), (2, 20), (3, 30)].into());
        let founders = |disk| Founders { name: "shop", own: 2, disk, members: &members };
        let asked_with = |disk| existing_roster(&founders(disk), 1, &info(None), &info(Some(&roster)));
        assert_eq!(asked_with(20).unwrap(), Some(roster.clone()));
        let wiped = asked_with(99).unwrap_err();
        assert!(wiped.refused() && wiped.to_string().contains("wiped"), "{wiped}");
        assert!(existing_roster(&founders(20), 1, &info(None), &info(None)).unwrap().is_none());
    }
}
