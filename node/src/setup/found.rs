//! Founds a cluster, unless the folder has one.

use std::fs;
use std::time::SystemTime;

use holdfast_node_cli::failure::Failure;
use holdfast_node_server::config::Member;

use super::SetupArgs;
use super::machine::Machine;
use super::survey::Survey;
use crate::init::top::Top;
use crate::init::{self, founded, host, sync};

const FLAGS: &str = "--bootstrap";

/// Returns whether it has started the founders.
pub(super) async fn run(args: &SetupArgs) -> Result<bool, Failure> {
    let (founders, is_new) = (init::members(&args.hosts)?, args.dir.symlink_metadata().is_err());
    if is_new {
        init::write_for(&args.hosts, &args.dir, None, &args.naming, args.life)?;
    }
    let top = Top::read(&args.dir)?;
    if founders.is_empty() || !(is_new || may_found(args, &top, &founders).await?) {
        if args.new_cluster {
            let ways = "To keep it, leave --new-cluster out. To end it, run `systemctl disable --now holdfast@ID` on each machine, and \
                        move its data out of /var/lib/holdfast";
            return Err(Failure::Failed(format!("the folder's cluster still exists. {ways}")));
        }
        return Ok(false);
    }
    if let Err(failure) = founders.iter().try_for_each(|node| Machine::new(node, &args.user).check(&top, node.id, FLAGS)) {
        // No machine has its secrets, and the next attempt may name other hosts.
        if is_new {
            fs::remove_dir_all(&args.dir)?;
        }
        return Err(failure);
    }
    if args.new_cluster {
        founded::begin_anew(&args.dir)?;
    }
    founders.iter().try_for_each(|node| Machine::new(node, &args.user).install(&top, node.id, FLAGS))?;
    // Not earlier: no cluster exists before the last founder has started, and a failed run must be repeatable.
    founded::mark(&args.dir).map(|()| true)
}

/// False if there is a cluster to keep up. Fails if there was one, and no host has anything of it.
async fn may_found(args: &SetupArgs, top: &Top<'_>, founders: &[Member]) -> Result<bool, Failure> {
    let (dir, listed) = (args.dir.display(), &top.config.members);
    let is_same = |one: &Member, other: &Member| one.id == other.id && host::is_same(one, other);
    let are_listed = listed.len() == founders.len() && listed.iter().zip(founders).all(|(one, other)| is_same(one, other));
    let mut survey = Survey::search(args, top, &[]).await?;
    if let Some(contact) = survey.contact(top).await? {
        return sync::follow(top, contact.list, args.life).map(|_| false);
    }
    let sign = founded::sign(top, SystemTime::now())?.filter(|_| !args.new_cluster);
    let mut started = 0;
    for founder in founders {
        let Some(installed) = Machine::new(founder, &args.user).inspect()? else { continue };
        // An operator has stopped it for good, perhaps for a restore that this folder does not know.
        if installed.is_disabled && installed.cluster.is_some() {
            return Ok(false);
        }
        started += 1;
    }
    if survey.0.iter().any(|answer| answer.status.is_some() || !founders.iter().any(|founder| is_same(founder, &answer.at))) {
        return if started == 0 { Err(survey.refusal()) } else { Ok(false) };
    }
    if started > 0 {
        // Founders that all have their disks can only complete the founding that they have begun.
        return Ok(are_listed && (sign.is_none() || started == founders.len()) && founded::clusters(&args.dir)?.is_empty());
    }
    match sign {
        None if are_listed => Ok(true),
        None => Err(Failure::Failed(format!(
            "{dir} is the folder of a cluster on other hosts: add to it with --join, bring it back with --restore, or choose another --dir"
        ))),
        Some(sign) => Err(Failure::Failed(format!(
            "{dir} {sign}, and an empty one would sell the same units again, so nothing was changed. If a disk is only not mounted, mount \
             it. If the cluster is lost, add `--restore BACKUP`. If it runs on other machines, name one of them, and then use \
             `--join --replace ID`. To begin anew without its orders, {}",
            if are_listed { "add --new-cluster" } else { "choose another --dir" }
        ))),
    }
}
