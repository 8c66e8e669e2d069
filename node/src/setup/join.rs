//! Adds nodes to a running cluster.
//!
//! All join without a vote, and get it when all have the log. Two voters stop if either fails, so a cluster of one passes that state quickly.

use std::fs;

use holdfast_api::{MemberList, Standing};
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::member;
use holdfast_node_server::config::Member;

use super::machine::Machine;
use super::remove::Leaving;
use super::survey::Survey;
use super::{SetupArgs, client, until};
use crate::init::host::{self, Host};
use crate::init::sync;
use crate::init::top::{Top, current};

pub(super) async fn run(args: &SetupArgs) -> Result<(), Failure> {
    let top = Top::read(&args.dir)?;
    let Some(contact) = Survey::search(args, &top, &[]).await?.contact(&top).await? else {
        return Err(Failure::Failed(
            "no node that the folder knows answers with a leader. First run `holdfast setup HOST` with any machine that still runs: that \
             learns the members, and renews their certificates. If the cluster is lost, use `--restore BACKUP`"
                .into(),
        ));
    };
    let list = sync::follow(&top, contact.list.clone(), args.life)?.list;
    let before = Top::read(&args.dir)?;
    // A successor on the same machine keeps the addresses and the services.
    let old = args.replace.and_then(|old| before.folders.get(&NodeId(old)));
    let leaving = match old.filter(|old| args.hosts.iter().all(|new| new.name() != host::of_address(&old.peer))) {
        Some(old) => Leaving::find(args, &contact, old).await?,
        None => None,
    };
    let flags = args.replace.map_or_else(|| "--join".to_owned(), |old| format!("--join --replace {old}"));
    let nodes = enroll_all(args, &list, &flags).inspect_err(|_| undo_enrolls(&before))?;
    let top = Top::read(&args.dir)?;
    let client = client(&top, &current(contact.nodes.iter().chain(&nodes)).0)?;
    for node in &nodes {
        Machine::new(node, &args.user).install(&top, node.id, &flags)?;
        let id = node.id.0;
        let is_admitted = async || Ok(client.members().await?.members.iter().any(|seat| seat.id == id).then_some(()));
        until(is_admitted, &format!("node {id} has not joined: open the peer ports to it, or read `journalctl -u holdfast@{id}`")).await?;
        member::await_join(&client, id, args.replace).await?;
    }
    if let Some(leaving) = &leaving {
        Box::pin(leaving.hand_over(args)).await?;
        leaving.retire(args).await?;
    }
    for node in nodes.iter().filter(|_| args.vote) {
        member::promote(&client, node.id.0).await?;
    }
    Ok(())
}

/// The node of each host, which has a folder and which that machine can take.
fn enroll_all(args: &SetupArgs, list: &MemberList, flags: &str) -> Result<Vec<Member>, Failure> {
    if let Some(old) = args.replace.filter(|old| list.members.iter().all(|seat| seat.id != *old)) {
        return Err(Failure::Failed(format!("the cluster has no node {old}: `holdfast member list` shows its members")));
    }
    let enroll_one = |host| {
        let node = enroll(args, list, host)?;
        Machine::new(&node, &args.user).check(&Top::read(&args.dir)?, node.id, flags).map(|()| node)
    };
    args.hosts.iter().map(enroll_one).collect()
}

/// The node that an earlier run has enrolled for `host`, or else a new one.
fn enroll(args: &SetupArgs, list: &MemberList, host: &Host) -> Result<Member, Failure> {
    let (top, wanted, replaced) = (Top::read(&args.dir)?, host.member(NodeId(0)), args.replace.map(NodeId));
    let seat = |id: NodeId| list.members.iter().find(|seat| seat.id == id.0);
    let is_gone = |id: NodeId| seat(id).is_some_and(|seat| seat.standing == Standing::Gone);
    let there = current(top.nodes().values()).0.into_iter().find(|node| host::collide(node, &wanted));
    let is_of_earlier_run = |node: &&Member| {
        let is_successor = |old| seat(node.id).is_none_or(|seat| seat.replaces == args.replace) || (is_gone(old) && node.id > old);
        host::is_same(node, &wanted) && !is_gone(node.id) && replaced.is_none_or(is_successor)
    };
    if let Some(node) = there.as_ref().filter(is_of_earlier_run) {
        return Ok(node.clone());
    }
    // Above the ids that the cluster knows, also if the folder has missed one.
    let id = list.members.iter().map(|seat| seat.id.saturating_add(1)).fold(top.next_id().0, u64::max);
    let predecessor = there.and_then(|node| if is_gone(node.id) { Some(node.id) } else { replaced });
    top.add(host, Some(NodeId(id)), predecessor, args.life)?;
    Ok(host.member(NodeId(id)))
}

/// Deletes the folders that were added since `before`. No machine has their files.
fn undo_enrolls(before: &Top<'_>) {
    for id in Top::read(before.dir).iter().flat_map(|now| now.folders.keys()).filter(|id| !before.folders.contains_key(id)) {
        drop(fs::remove_dir_all(before.folder(*id)));
    }
}
