//! Keeps each webhook sender of `setup` running on two machines, so that the shop ships and refunds while one is down.
//!
//! A further sender begins at the cursor of one that runs. The receiver has accepted every event before any cursor, so none is lost.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use holdfast_api::{AccessRole, Monitor, MonitorKind, NewKey, Standing};
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_cli::webhook::{self, SavedCursor};

use super::access::{self, PREFIX, node_of};
use super::node::Node;
use super::survey::Contact;
use super::{SetupArgs, until};
use crate::init::folder::{SECRET, read, replace};
use crate::init::install::environment;
use crate::init::install::senders::{AUTHORITIES, Sender};
use crate::init::install::step::Step;
use crate::init::top::Top;
use crate::limits::SETUP_SENDER_MACHINES;

/// The instance that `--webhook` starts.
const SHOP: &str = "shop";
/// In the operator's folder, so that the secret outlasts all machines.
const SECRET_FILE: &str = "webhook.secret";

/// `leaving` are the senders of a machine that leaves. They move even if they were started by hand.
pub(super) async fn keep(args: &SetupArgs, contact: &Contact, nodes: &[Node<'_>], leaving: &[Sender]) -> Result<(), Failure> {
    let mut monitors = contact.client.health().await?.monitors;
    monitors.retain(|monitor| monitor.kind == MonitorKind::Webhook && node_of(monitor).is_some());
    let is_current = |sender: &&Sender| sender.cursor.as_ref().is_some_and(|cursor| cursor.fits(&contact.status));
    let staying = || nodes.iter().flat_map(Node::senders);
    let kept = leaving.iter().chain(staying().filter(|sender| sender.environment.contains(PREFIX))).filter(is_current);
    let mut wanted: BTreeMap<String, Sender> = kept.map(|sender| (sender.name.clone(), sender.clone())).collect();
    if let Some(url) = &args.webhook {
        let shops = || staying().filter(|sender| sender.name == SHOP);
        let mut sender = shops().find(is_current).or(shops().next()).cloned().map_or_else(|| first(args), Ok)?;
        if !is_current(&&sender) {
            sender.cursor = Some(new_cursor(args, contact, sender.cursor.as_ref(), !monitors.is_empty()).await?);
        }
        sender.environment = environment::merge(&url_line(url), &sender.environment);
        replace(&args.dir.join(SECRET_FILE), &sender.secret, SECRET)?;
        wanted.insert(SHOP.into(), sender);
    }
    for sender in wanted.values() {
        spread(args, contact, nodes, sender).await?;
    }
    let has_left = |monitor: &&Monitor| {
        contact.list.members.iter().all(|seat| node_of(monitor).is_none_or(|id| seat.id != id.0) || seat.standing == Standing::Gone)
    };
    for monitor in monitors.iter().filter(has_left) {
        if wanted.is_empty() {
            // Its monitor stays, so that `doctor` fails until there is a sender again.
            output::warning(&format!("warning: the webhook sender {} is gone: run `holdfast setup --webhook URL`", monitor.name));
        } else {
            contact.client.remove_monitors(&monitor.name).await?;
        }
    }
    if args.webhook.is_some() {
        output::line(&format!("Give your shop the secret in {}.", args.dir.join(SECRET_FILE).display()))?;
    }
    Ok(())
}

/// Where the shop's sender begins in a cluster for which it has no cursor.
async fn new_cursor(
    args: &SetupArgs,
    contact: &Contact,
    before_restore: Option<&SavedCursor>,
    had_senders: bool,
) -> Result<SavedCursor, Failure> {
    let next = contact.status.applied + 1;
    let index = match (args.webhook_from, before_restore) {
        (Some(index), _) => index,
        (None, Some(old)) => old.index.min(next),
        // They were lost with their cursors. Their receiver has to take repeated events anyway.
        (None, None) if had_senders => 0,
        (None, None) => webhook::first_index(&contact.client, "--webhook-from").await?,
    };
    let mut cursor = SavedCursor::new(&contact.status.cluster_id, index);
    cursor.refunds = before_restore.is_none_or(|old| old.refunds);
    Ok(cursor)
}

/// The shop's sender, if no machine has one.
fn first(args: &SetupArgs) -> Result<Sender, Failure> {
    let file = args.dir.join(SECRET_FILE);
    let secret = if file.exists() { read(&file)? } else { format!("whsec_{}\n", STANDARD.encode(rand::random::<[u8; 32]>())).into() };
    // Spelled out, because the program of the previous release may be put back, which sends no refunds without it.
    Ok(Sender { name: SHOP.into(), environment: "OPTIONS=--refunds\n".into(), secret, cursor: None })
}

fn url_line(url: &str) -> String {
    // systemd reads a backslash as an escape.
    format!("HOLDFAST_WEBHOOK_URL={}\n", url.replace('\\', r"\\"))
}

/// Keeps `sender` on the machines that have it, and starts it on further ones. Waits until each has reported.
async fn spread(args: &SetupArgs, contact: &Contact, nodes: &[Node<'_>], sender: &Sender) -> Result<(), Failure> {
    let (client, name, authorities) = (&contact.client, &sender.name, Top::read(&args.dir)?.authorities()?);
    let key = client.create_key_info(&NewKey::new("webhooks".to_owned(), AccessRole::Viewer)).await?.key;
    let own = |node: &Node<'_>| node.senders().iter().find(|own| own.name == *name).cloned();
    let (having, mut others): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| own(node).is_some());
    others.retain(|node| contact.runs(node.member.id));
    // A node without a vote may be a standby at another site.
    others.sort_by_key(|node| !contact.list.members.iter().any(|seat| seat.id == node.member.id.0 && seat.votes));
    others.truncate(SETUP_SENDER_MACHINES.saturating_sub(having.len()));
    for node in having.into_iter().chain(others) {
        // What the operator has changed on one machine stays.
        let mut own = Sender { cursor: sender.cursor.clone(), ..own(node).unwrap_or_else(|| sender.clone()) };
        let url = args.webhook.as_deref().filter(|_| name == SHOP).map_or_default(url_line);
        own.environment = environment::merge(&(access::environment(&node.member, AUTHORITIES, &key) + &url), &own.environment);
        let (is_renamed, monitor) =
            (own.environment.contains("--name"), format!("{PREFIX}{}:/var/lib/holdfast-webhook-{name}/cursor", node.member.id));
        node.machine.take(&Step::Send { sender: own, authorities: authorities.clone() })?;
        if contact.runs(node.member.id) && !is_renamed {
            let has_reported = async || Ok(client.health().await?.monitors.iter().any(|one| one.name == monitor).then_some(()));
            let journal = format!("read `journalctl -u holdfast-webhook@{name}` on {}", node.machine.host);
            until(has_reported, &format!("the webhook sender has not reported: {journal}")).await?;
        }
        if let Some(services) = &node.installed.services {
            client.remove_monitors(&format!("{}:/var/lib/holdfast-webhook-{name}/cursor", services.host_name)).await?;
        }
        node.machine.say(&format!("holdfast-webhook@{name} sends webhooks"))?;
    }
    Ok(())
}
