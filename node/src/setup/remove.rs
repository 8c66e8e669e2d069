//! Takes a machine out of a running cluster.
//!
//! Order: check that the node may go; start its backup and its senders on other machines; remove the member; stop all on its machine. So
//! something sends and backs up at every moment, and a repetition finds on the machine what is left to move.

use std::collections::BTreeMap;

use holdfast_api::Standing;
use holdfast_api::alarms::of_removal;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::{member, output};
use holdfast_node_server::config::Member;

use super::machine::Machine;
use super::node::Node;
use super::survey::{Contact, Survey, UNKNOWN};
use super::{SetupArgs, backups, senders};
use crate::init::host::{self, Host};
use crate::init::install::backup::FOLDER;
use crate::init::install::services::Services;
use crate::init::install::step::Step;
use crate::init::sync;
use crate::init::top::Top;
use crate::limits::SETUP_SPARE_VOTERS;

/// The machine of a node that leaves, and what runs on it.
pub(super) struct Leaving<'a> {
    member: Member,
    machine: Machine<'a>,
    keeps_backup: bool,
    services: Services,
}

pub(super) async fn run(args: &SetupArgs, host: &Host) -> Result<(), Failure> {
    let (contact, at) = (contact(args).await?, host.member(UNKNOWN));
    let top = Top::read(&args.dir)?;
    // The folder also has the nodes that have left, so a run that was broken off can be completed.
    let Some(member) = top.folders.values().rfind(|member| host::collide(member, &at)) else {
        return Err(Failure::Failed(format!("the cluster has no node at {}: `holdfast member list` shows its members", host.name())));
    };
    let staying = contact.list.members.iter().filter(|seat| seat.id != member.id.0 && seat.standing == Standing::Member);
    let voters = staying.filter(|seat| seat.shall_vote).count();
    let seat = contact.list.members.iter().find(|seat| seat.id == member.id.0 && seat.standing != Standing::Gone);
    if seat.is_some_and(|seat| seat.standing == Standing::Member && seat.shall_vote)
        && voters < if args.no_spare { 1 } else { SETUP_SPARE_VOTERS }
    {
        let or = if voters > 0 { ". Or add --no-spare: the cluster then stops when one of them is down" } else { "" };
        return Err(Failure::Failed(format!(
            "{} would be left, so nothing was changed. First add a machine with `--join --vote HOST`{or}",
            output::counted(voters as u64, "voter")
        )));
    }
    let leaving = Leaving::find(args, &contact, member).await?;
    if let Some(leaving) = &leaving {
        Box::pin(leaving.hand_over(args)).await?;
    }
    if seat.is_some() {
        member::remove(&contact.client, member.id.0, args.no_spare).await?;
    }
    match &leaving {
        Some(leaving) => leaving.retire(args).await,
        None => Ok(()),
    }
}

/// The cluster as it is now. The folder then has its members.
async fn contact(args: &SetupArgs) -> Result<Contact, Failure> {
    let top = Top::read(&args.dir)?;
    let contact = Survey::take(&top, &[]).await?.contact(&top).await?.ok_or_else(|| {
        Failure::Failed("no node that the folder knows answers with a leader: `holdfast member list` says why, and what to do".into())
    })?;
    sync::follow(&top, contact.list.clone(), args.life).map(|_| contact)
}

impl<'a> Leaving<'a> {
    /// Fails if a shop depends on the node. `None` if its machine is lost. Changes nothing.
    pub(super) async fn find(args: &'a SetupArgs, contact: &Contact, member: &Member) -> Result<Option<Self>, Failure> {
        let (id, health) = (member.id, contact.client.health().await?);
        let facts: BTreeMap<_, _> = health.members.iter().filter_map(|member| Some((member.id, member.facts.as_ref()?))).collect();
        let seat = contact.list.members.iter().find(|seat| seat.id == id.0 && seat.standing == Standing::Member);
        if let Some(why) = seat.and_then(|seat| of_removal(id.0, seat.drained, &facts)) {
            let grow = if health.members.len() == 1 { " It is the only node, so first add another with `--join --vote HOST`." } else { "" };
            return Err(Failure::Failed(format!("nothing was changed. {why}{grow}")));
        }
        let machine = Machine::new(member, &args.user);
        let installed = match machine.inspect() {
            // The machine is not lost, so its backup and its senders would stay behind.
            Err(failure) if contact.runs(id) => {
                return Err(Failure::Failed(format!("node {id} runs, so nothing was changed. {}", failure.detail())));
            }
            inspected => inspected.ok().flatten(),
        };
        let Some(installed) = installed.filter(|own| own.member.id == id && own.cluster.as_ref() == Some(&contact.status.cluster_id))
        else {
            output::warning(&format!(
                "warning: {} is out of reach, or no longer has node {id}. If a backup or a webhook sender still runs there, stop it",
                machine.host
            ));
            return Ok(None);
        };
        let old = || Failure::Failed(format!("{}: it needs the package of this release, so nothing was changed", machine.host));
        let services = installed.services.ok_or_else(old)?;
        Ok(Some(Self { member: member.clone(), machine, keeps_backup: installed.keeps_backup, services }))
    }

    /// Starts its backup and its senders on the machines that stay.
    pub(super) async fn hand_over(&self, args: &SetupArgs) -> Result<(), Failure> {
        if !self.keeps_backup && self.services.senders.is_empty() {
            return Ok(());
        }
        let (contact, top) = (contact(args).await?, Top::read(&args.dir)?);
        let seat = |node: &Member| contact.list.members.iter().find(|seat| seat.id == node.id.0 && seat.standing == Standing::Member);
        let others = contact.nodes.iter().filter(|node| node.id != self.member.id && seat(node).is_some());
        let mut nodes: Vec<Node<'_>> = others.filter_map(|node| Node::find(&top, node, &args.user).ok()?).collect();
        // The newest voter is the last to leave if all machines are being replaced.
        nodes.sort_by_key(|node| (node.installed.keeps_backup, seat(&node.member).is_some_and(|seat| seat.votes), node.member.id));
        nodes.reverse();
        let failed =
            |why: &str| Failure::Failed(format!("{}: its services cannot move: {why}, then repeat this command", self.machine.host));
        let first = nodes.first().ok_or_else(|| failed("start the node of another machine that `ssh` reaches"))?;
        if self.keeps_backup {
            let can_copy = |node: &&Node<'_>| node.installed.services.as_ref().is_some_and(|services| services.has_restic);
            let heir = if self.services.offsite.is_some() { nodes.iter().find(can_copy) } else { Some(first) };
            let heir = heir.ok_or_else(|| failed(&format!("install restic on {}", first.machine.host)))?;
            let started = backups::start(&contact, heir).await?;
            if let Some(offsite) = self.services.offsite.clone().filter(|_| !started.copies_offsite) {
                heir.machine.take(&Step::CopyOffsite(offsite))?;
                heir.machine.say("holdfast-restic copies it to another site")?;
            }
        }
        senders::keep(args, &contact, &nodes, &self.services.senders).await
    }

    /// Stops everything on the machine, once the member is removed.
    pub(super) async fn retire(&self, args: &SetupArgs) -> Result<(), Failure> {
        self.machine.take(&Step::Retire { node: self.member.id })?;
        let client = contact(args).await?.client;
        for monitor in client.health().await?.monitors {
            if monitor.name.split(':').next() == Some(self.services.host_name.as_str()) {
                client.remove_monitors(&monitor.name).await?;
            }
        }
        let backups =
            if self.keeps_backup { format!(" Keep {FOLDER} while you may want to restore an earlier time.") } else { String::new() };
        self.machine.say(&format!("nothing of Holdfast runs here now.{backups} Its disk still has the orders and the cluster's secrets"))
    }
}
