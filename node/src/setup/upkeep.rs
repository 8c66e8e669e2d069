//! How every run ends: the folder knows the members, each has its addresses, names and a certificate that lasts, and the services run.
//!
//! The machines come before the cluster, which does not answer once an address has changed or the certificates have ended. A member that was
//! not named may be out of reach: the others are kept up without it.

use std::collections::BTreeMap;
use std::net::IpAddr;

use holdfast_api::alarms::of_certificates;
use holdfast_api::{MemberList, Standing};
use holdfast_client::Client;
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_server::config::{Config, Member};

use super::node::Node;
use super::survey::Survey;
use super::{SetupArgs, backups, schedule, senders, until};
use crate::failure::of_node;
use crate::init::folder::{CONFIG, read, rewrite};
use crate::init::install::step::Step;
use crate::init::top::{Top, current};
use crate::init::{authority, edit, host, sync};

struct Upkeep<'a> {
    args: &'a SetupArgs,
    /// The named ones first.
    nodes: Vec<Node<'a>>,
    /// The members that cannot be kept up, each with the reason.
    missed: BTreeMap<NodeId, String>,
}

/// Returns the members that callers should ask: at least one.
pub(super) async fn run(args: &SetupArgs) -> Result<Vec<Member>, Failure> {
    let mut upkeep = Upkeep { args, nodes: Vec::new(), missed: BTreeMap::new() };
    upkeep.mend_machines().await?;
    let top = Top::read(&args.dir)?;
    let sells = async || {
        let contact = Survey::take(&top, &[]).await?.contact_now(&top).await?;
        Ok(contact.filter(|contact| upkeep.nodes.iter().take(args.hosts.len()).all(|node| is_serving(&contact.list, &node.member))))
    };
    let contact =
        until(sells, "the cluster does not sell: open its ports between the machines, or read `journalctl -u 'holdfast@*'`").await?;
    let synced = sync::follow(&top, contact.list.clone(), args.life)?;
    let is_member = |id: NodeId| synced.members.iter().any(|member| member.id == id);
    upkeep.nodes.retain(|node| is_member(node.member.id));
    upkeep.missed.retain(|id, _| is_member(*id));
    let (top, known) = (Top::read(&args.dir)?, upkeep.nodes.len());
    upkeep.find_others(&top, &synced.members);
    upkeep.nodes[known..].iter_mut().try_for_each(|node| node.update(&top, &synced.members, false, args.life))?;
    upkeep.keep_certificates(&contact.client, synced.members.len() == 1).await?;
    if synced.members.len() > 1 {
        schedule::keep(args, &upkeep.nodes)?;
    }
    backups::keep(args, &contact, &upkeep.nodes).await?;
    senders::keep(args, &contact, &upkeep.nodes, &[]).await?;
    upkeep.add_names(&top, &contact.client).await?;
    for (id, why) in &upkeep.missed {
        let advice =
            if contact.runs(*id) { String::new() } else { format!(". If it is lost: `holdfast setup --join --replace {id} HOST`") };
        output::warning(&format!("warning: node {id} was left out: {why}{advice}"));
    }
    let health = contact.client.health().await?;
    let is_down = |node: &&Node<'_>| !health.members.iter().any(|member| member.id == node.member.id.0 && member.answered);
    for Member { id, peer, .. } in upkeep.nodes.iter().filter(is_down).map(|node| &node.member) {
        output::warning(&format!("warning: node {id} does not answer. To start it: `holdfast setup {}`", host::of_address(peer)));
    }
    if args.hosts.is_empty() && !upkeep.missed.is_empty() {
        return Err(Failure::Failed("the cluster sells, but not all of its machines were kept up".into()));
    }
    Ok(synced.called)
}

fn is_serving(list: &MemberList, node: &Member) -> bool {
    list.members.iter().any(|seat| seat.id == node.id.0 && seat.admin == node.admin && (seat.sells || seat.drained))
}

impl<'a> Upkeep<'a> {
    async fn mend_machines(&mut self) -> Result<(), Failure> {
        let (args, file) = (self.args, self.args.dir.join(CONFIG));
        let top = Top::read(&args.dir)?;
        let mut survey = Survey::take(&top, &args.named()).await?.without(&args.ignore);
        let synced = survey.contact(&top).await?.map(|contact| sync::follow(&top, contact.list, args.life)).transpose()?;
        let (top, has_leader) = (Top::read(&args.dir)?, synced.is_some());
        let members = synced.map_or_else(|| current(top.nodes().values()).0, |synced| synced.members);
        for at in args.named() {
            let node = self.find_named(&top, &at, &survey)?;
            self.nodes.push(node);
        }
        self.find_others(&top, &members);
        if self.nodes.is_empty() {
            let reasons: Vec<&str> = self.missed.values().map(String::as_str).collect();
            return Err(Failure::Failed(format!("{}. Or name a machine that has a node, or use `--restore BACKUP`", reasons.join(". "))));
        }
        if let Some(text) = edit::with_names(&Config::read_text(&file).map_err(of_node)?, &args.naming.also)? {
            rewrite(&file, &text)?;
        }
        let others = members.iter().filter(|member| self.nodes.iter().all(|node| node.member.id != member.id));
        let (mut members, _) = current(others.chain(self.nodes.iter().map(|node| &node.member)));
        members.sort_unstable_by_key(|member| member.id);
        // Without a leader nobody records a new address, so all must find it in their files.
        let (top, all_restart) = (Top::read(&args.dir)?, !has_leader && self.nodes.iter().any(Node::moves));
        for (place, node) in self.nodes.iter_mut().enumerate() {
            // A run that was broken off may have left it listening at its old address.
            let is_stuck =
                place < args.hosts.len() && node.installed.awaits_restart && survey.0.iter().all(|one| one.at.id != node.member.id);
            let (id, restarts) = (node.member.id, node.moves() || is_stuck || (all_restart && !node.installed.is_disabled));
            node.update(&top, &members, restarts, args.life)?;
            if restarts || place < args.hosts.len() {
                node.machine.take(&Step::Start { node: id, restarts })?;
                node.machine.say(&format!("node {id} runs as holdfast@{id}"))?;
            }
            if node.moves() {
                node.machine
                    .say(&format!("it has moved from {}: tell your shop, or run `holdfast deploy all`", node.installed.member.api))?;
            }
        }
        Ok(())
    }

    fn find_named(&self, top: &Top<'_>, at: &Member, survey: &Survey) -> Result<Node<'a>, Failure> {
        let refusal = |why: String| Failure::Failed(format!("{}: {why}. No machine was changed", host::of_address(&at.admin)));
        let Some(node) = Node::find(top, at, &self.args.user)? else {
            return Err(refusal(match top.nodes().values().rfind(|known| host::collide(known, at)) {
                Some(Member { id, .. }) => format!(
                    "node {id} belongs here, and its data is missing: mount its disk, or name only this host with `--join --replace {id}`. \
                     If a majority is lost, use `--restore BACKUP`"
                ),
                None => "it has no node of the folder's cluster: add it with --join, or choose another --dir".into(),
            }));
        };
        let id = node.member.id;
        // Another name of the machine, or a copy of it, must not take the address that callers use.
        let mut known = survey.0.iter().map(|answer| &answer.at).chain(self.nodes.iter().map(|named| &named.member));
        if let Some(other) = known.find(|other| other.id == id && other.peer != node.member.peer) {
            return Err(refusal(format!(
                "its node {id} also answers at {}. To add a name, use --also. To move the node, first run `systemctl stop holdfast@{id}` there",
                other.api
            )));
        }
        if node.installed.is_disabled {
            return Err(refusal(format!(
                "node {id} is disabled. Unless a restore has replaced it, run `systemctl enable holdfast@{id}` there"
            )));
        }
        Ok(node)
    }

    fn find_others(&mut self, top: &Top<'_>, members: &[Member]) {
        for member in members {
            if self.missed.contains_key(&member.id) || self.nodes.iter().any(|node| node.member.id == member.id) {
                continue;
            }
            let why = match Node::find(top, member, &self.args.user) {
                Ok(Some(node)) if node.member.id == member.id && !node.moves() => {
                    self.nodes.push(node);
                    continue;
                }
                Ok(_) => format!("{} does not have its files and data", host::of_address(&member.peer)),
                Err(failure) => failure.detail(),
            };
            self.missed.insert(member.id, why);
        }
    }

    /// Waits until the running nodes present their new certificates, and says who renews them.
    async fn keep_certificates(&self, client: &Client, is_alone: bool) -> Result<(), Failure> {
        let are_in_use = async || {
            let health = client.health().await?;
            let end_of = |id: NodeId| health.members.iter().find(|member| member.id == id.0)?.facts.as_ref()?.certificate_ends_at;
            let is_late = |node: &Node<'_>| node.renewed.zip(end_of(node.member.id)).is_some_and(|(new, used)| used < new);
            let is_done = !self.nodes.iter().any(is_late);
            Ok(is_done.then_some(health))
        };
        let health = until(are_in_use, "a node does not use its new certificate: read `journalctl -u 'holdfast@*'`").await?;
        let renews = is_alone && self.nodes.iter().any(|node| node.is_renewable);
        // A single machine may still renew with the key of a lost folder.
        for node in self.nodes.iter().filter(|_| renews || !is_alone) {
            node.machine.take(&Step::Renew { key: renews.then(|| read(&self.args.dir.join(authority::KEY))).transpose()? })?;
            if renews {
                node.machine.say("holdfast-renew renews its certificate, with a copy of the authority's key")?;
            }
        }
        for alarm in of_certificates(&health, health.now.unwrap_or_default()) {
            output::warning(&format!("warning: {}", alarm.text));
        }
        let kept = health.members.iter().filter_map(|member| member.facts.as_ref());
        if let Some(orders) = kept.filter_map(|facts| Some(facts.remembered_orders + facts.memory_room_orders?)).min() {
            output::line(&format!("The memory can keep about {:.1} million orders at a time.", orders as f64 / 1e6))?;
        }
        let first = health.members.iter().filter_map(|member| member.facts.as_ref()?.certificate_ends_at).min().filter(|_| !renews);
        first.map_or(Ok(()), |end| output::line(&format!("The first certificate ends at {end}: run `holdfast setup` again before that.")))
    }

    /// An admin listener learns its names at a start. Only `--also` restarts nodes for that, one at a time, and only while all run.
    async fn add_names(&self, top: &Top<'_>, client: &Client) -> Result<(), Failure> {
        let all_run = async || {
            let (list, health) = (client.members().await?, client.health().await?);
            let runs =
                |id, drained: bool| health.members.iter().any(|one| one.id == id && one.answered && (drained || one.ready == Some(true)));
            Ok(list.members.iter().all(|seat| seat.standing == Standing::Gone || runs(seat.id, seat.drained)).then_some(()))
        };
        let otherwise = "the new name needs a restart of each node, but one is down: see `holdfast status`";
        let restarts = self.args.naming.also.iter().any(|name| name.parse::<IpAddr>().is_err());
        for Node { machine, installed, member, .. } in &self.nodes {
            let config = edit::with_names(&installed.config, &top.config.http.admin_names)?;
            if config.is_none() && !(restarts && installed.awaits_restart) {
                continue;
            }
            if restarts {
                machine.say("the new name needs a restart, which waits until all nodes run")?;
                until(&all_run, otherwise).await?;
            }
            machine.take(&Step::Update { node: member.id, config, key: None, certificate: None, authorities: None })?;
            if restarts {
                machine.take(&Step::Start { node: member.id, restarts })?;
                until(&all_run, otherwise).await?;
                machine.say(&format!("node {} has restarted with its new name", member.id))?;
            }
        }
        Ok(())
    }
}
