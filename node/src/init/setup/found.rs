//! Founds a cluster, and starts a continuous backup on its first machine.
//!
//! That backup asks only the node beside it, so its file stays right through every change of members.

use std::fs;
use std::path::Path;

use holdfast_api::{AccessRole, NewKey, paths};
use holdfast_client::Client;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output::{self, word};
use holdfast_node_server::config::Member;

use super::machine::Machine;
use super::{SetupArgs, client, until};
use crate::init::install::ETC;
use crate::init::top::Top;
use crate::init::{self, InitArgs, authority, host, shell};

const FLAGS: &str = "--bootstrap";

pub(super) async fn run(args: &SetupArgs) -> Result<(), Failure> {
    let (founders, is_new) = (init::members(&args.hosts)?, args.dir.symlink_metadata().is_err());
    if is_new {
        let (hosts, out, naming) = (args.hosts.clone(), args.dir.clone(), args.naming.clone());
        init::write(&InitArgs { hosts, out, from: None, naming, life: args.life }, &founders)?;
    }
    let top = Top::read(&args.dir)?;
    require_same(args, &top, &founders)?;
    let machines: Vec<Machine<'_>> = founders.iter().map(|founder| Machine::new(&top, founder, &args.user)).collect();
    if let Err(failure) = machines.iter().try_for_each(|machine| machine.check(FLAGS)) {
        // No machine has its secrets, and the next attempt may name other hosts.
        if is_new {
            fs::remove_dir_all(&args.dir)?;
        }
        return Err(failure);
    }
    machines.iter().try_for_each(|machine| machine.install(FLAGS))?;
    let client = client(&top)?;
    let sells = async || Ok(client.members().await?.members.iter().all(|seat| seat.sells || seat.drained));
    until(sells, "the cluster does not sell: open its ports between the machines, or read `journalctl -u 'holdfast@*'`").await?;
    back_up(&client, &machines[0], &founders[0]).await?;
    output::lines(&next_steps(&args.dir, &founders))
}

/// A folder that exists must be the one that this command would write.
fn require_same(args: &SetupArgs, top: &Top<'_>, founders: &[Member]) -> Result<(), Failure> {
    let (config, dir) = (&top.config, args.dir.display());
    let has_same_nodes = config.members.len() == founders.len()
        && config.members.iter().zip(founders).all(|(one, other)| one.id == other.id && host::is_same(one, other));
    if !has_same_nodes {
        return Err(Failure::Failed(format!(
            "{dir} is the folder of a cluster on other hosts: add to it with --join, or choose another --dir"
        )));
    }
    let has_same_name = args.naming.name.as_ref().is_none_or(|name| *name == config.cluster.name);
    if !has_same_name || !args.naming.also.iter().all(|name| config.http.admin_names.contains(name)) {
        return Err(Failure::Failed(format!("{dir} was written with another --name or --also: leave these out, or choose another --dir")));
    }
    Ok(())
}

async fn back_up(client: &Client, machine: &Machine<'_>, node: &Member) -> Result<(), Failure> {
    let key = client.create_key_info(&NewKey::new("backups".to_owned(), AccessRole::Backup)).await?.key;
    let (api, admin, ca) = (host::url(&node.api), host::url(&node.admin), authority::CERTIFICATE);
    let environment = format!("HOLDFAST_API={api}\nHOLDFAST_ADMIN={admin}\nHOLDFAST_CA={ETC}/{ca}\nHOLDFAST_KEY={}\n", key.reveal());
    machine.add_backup(FLAGS, environment)?;
    let has_backup = async || {
        let health = client.health().await?;
        Ok(health.members.iter().filter_map(|member| member.facts.as_ref()).any(|facts| facts.last_backup_at.is_some()))
    };
    until(has_backup, "the cluster sells, but has no backup: read `journalctl -u holdfast-backup`").await?;
    output::line(&format!("{}: holdfast-backup keeps a backup in /var/lib/holdfast-backups", host::of_address(&node.admin)))
}

fn next_steps(dir: &Path, founders: &[Member]) -> Vec<String> {
    let program = word(&dir.join(shell::PROGRAM).to_string_lossy()).into_owned();
    vec![
        String::new(),
        format!("The cluster sells at {}", host::urls(founders, |member| &member.api)),
        format!("Its console is at {}{}", host::url(&founders[0].admin), paths::CONSOLE),
        format!("The folder {} has its secrets. Keep a copy at another site.", dir.display()),
        String::new(),
        format!("Next: {program} sku create tee-m --stock 1000 --per-buyer-limit 4"),
    ]
}
