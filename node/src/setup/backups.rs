//! Makes sure that a continuous backup runs: beside a node, unless one runs elsewhere.

use std::time::Duration;

use holdfast_api::{AccessRole, ClusterHealth, Monitor, MonitorKind, NewKey, Standing, Time};
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output::{self, word};
use tokio::time::{Instant, sleep};

use super::access::{self, PREFIX, node_of};
use super::node::Node;
use super::survey::Contact;
use super::{SetupArgs, until};
use crate::init::authority;
use crate::init::install::backup::{FOLDER, Started};
use crate::init::install::step::Step;
use crate::limits::{SETUP_BACKUP_REPORTS_WITHIN, SETUP_PAUSE};

pub(super) async fn keep(args: &SetupArgs, contact: &Contact, nodes: &[Node<'_>]) -> Result<(), Failure> {
    let (client, before) = (&contact.client, contact.client.health().await?);
    let mut running = nodes.iter().filter(|node| answers(&before, node.member.id));
    let mut keepers: Vec<&Node<'_>> = running.clone().filter(|node| node.installed.keeps_backup).collect();
    if keepers.is_empty() {
        // A backup of the old cluster refuses a restored one.
        let other = if args.restore.is_some() { None } else { running_elsewhere(contact, &before).await? };
        match other {
            Some(name) => output::line(&format!("{name} keeps a backup"))?,
            None => keepers.push(running.next().ok_or_else(|| Failure::Failed("no backup runs: name a machine whose node runs".into()))?),
        }
    }
    let mut copies_offsite = false;
    for node in &keepers {
        let started = start(contact, node).await?;
        copies_offsite |= started.copies_offsite;
        for host in former_hosts(args, &before, &started.host_name) {
            client.remove_monitors(&format!("{host}:{FOLDER}")).await?;
            if started.copies_offsite {
                client.remove_monitors(host).await?;
            }
            node.machine.say(&format!("its monitors replace those of {host}"))?;
        }
    }
    let has_no_backup = |id: NodeId| {
        let is_member = contact.list.members.iter().any(|seat| seat.id == id.0 && seat.standing != Standing::Gone);
        let is_without = nodes.iter().any(|node| node.member.id == id && !node.installed.keeps_backup);
        (!is_member || is_without) && keepers.iter().all(|keeper| keeper.member.id != id)
    };
    for monitor in client.health().await?.monitors {
        let (name, node) = (&monitor.name, node_of(&monitor));
        let (is_left, is_here) = (node.is_some_and(has_no_backup), keepers.iter().any(|keeper| Some(keeper.member.id) == node));
        match monitor.kind {
            // Its monitor stays, so that `doctor` fails until there is a copy again.
            MonitorKind::Offsite if (is_left || is_here) && !copies_offsite => {
                output::warning(&format!("warning: {name} no longer copies the backup to another site: docs/operating/backup.md"));
            }
            MonitorKind::Offsite | MonitorKind::BackupLog if is_left => {
                client.remove_monitors(name).await?;
            }
            MonitorKind::BackupLog if monitor.overdue => {
                output::warning(&format!("warning: the backup {name} is behind. If it is gone: `holdfast monitor remove {}`", word(name)));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Starts the backup beside `node`, and waits until it has reported a folder that is up to date.
pub(super) async fn start(Contact { client, status, .. }: &Contact, node: &Node<'_>) -> Result<Started, Failure> {
    let key = client.create_key_info(&NewKey::new("backups".to_owned(), AccessRole::Backup)).await?.key;
    let (environment, name) = (access::environment(&node.member, authority::CERTIFICATE, &key), format!("{PREFIX}{}", node.member.id));
    let now = client.health().await?.now.unwrap_or_default();
    let started: Started = node.machine.ask(&Step::BackUp { cluster: status.cluster_id.clone(), environment })?;
    for place in &started.set_aside {
        let check = "It may have orders that this cluster lacks: `holdfast restore --check` shows how far it reaches";
        node.machine.say(&format!("the backup of the earlier cluster is in {}. {check}", place.display()))?;
    }
    let age = if started.was_running { SETUP_BACKUP_REPORTS_WITHIN } else { Duration::ZERO };
    let since = Some(Time(now.0.saturating_sub(age.as_secs() * 1_000)));
    let has_backup = async || {
        let health = client.health().await?;
        let is_recorded = health.members.iter().filter_map(|member| member.facts.as_ref()).any(|facts| facts.last_backup_at.is_some());
        let has_reported = logs(&health).any(|monitor| monitor.name == format!("{name}:{FOLDER}") && monitor.done_at >= since);
        Ok((is_recorded && has_reported).then_some(()))
    };
    until(has_backup, "the cluster sells, but has no backup yet: read `journalctl -u holdfast-backup`").await?;
    node.machine.say(&format!("holdfast-backup keeps a backup in {FOLDER}"))?;
    Ok(started)
}

/// The name of a backup that makes progress. The monitor of a lost one stays green for minutes.
async fn running_elsewhere(contact: &Contact, before: &ClusterHealth) -> Result<Option<String>, Failure> {
    let may_run = logs(before).any(|monitor| !monitor.overdue && node_of(monitor).is_none_or(|id| answers(before, id)));
    let end = Instant::now() + SETUP_BACKUP_REPORTS_WITHIN;
    while may_run && Instant::now() < end {
        let health = contact.client.health().await?;
        if let Some(monitor) = logs(&health).find(|monitor| monitor.done_at > before.now) {
            return Ok(Some(monitor.name.clone()));
        }
        sleep(SETUP_PAUSE).await;
    }
    Ok(None)
}

/// The host names under which the backup of `setup` has reported in release 0.6.0: the machine's own, or that of the cluster's only backup.
fn former_hosts<'a>(args: &SetupArgs, health: &'a ClusterHealth, own: &str) -> Vec<&'a str> {
    let is_only = logs(health).count() == 1 && !args.dir.join("deploy").exists();
    let hosts = logs(health)
        .filter(|monitor| node_of(monitor).is_none())
        .filter_map(|monitor| monitor.name.strip_suffix(FOLDER)?.strip_suffix(':'));
    hosts.filter(|host| is_only || *host == own).collect()
}

fn answers(health: &ClusterHealth, node: NodeId) -> bool {
    health.members.iter().any(|member| member.id == node.0 && member.answered)
}

fn logs(health: &ClusterHealth) -> impl Iterator<Item = &Monitor> {
    health.monitors.iter().filter(|monitor| monitor.kind == MonitorKind::BackupLog)
}
