//! `holdfast status`: shows the state of the cluster.

use clap::Args;
use holdfast_api::alarms::{in_words, of_certificates, warnings};
use holdfast_client::Client;
use holdfast_client::api::{AccessInfo, AccessMode, AuditInfo, CallOffState, ClusterHealth, ClusterStatus, Member, MemberChange, Standing};
use holdfast_node_process::stop;
use serde::Serialize;

use crate::checks::{self, ClusterState, PeerTraffic, Unscrubbed};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::STATUS_WATCH_PAUSE;
use crate::output::{self, or_dash};
use crate::screen::Screen;
use crate::sku;

/// Show members, leader, stock, warnings and alarms.
#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    /// Show it again every second, until Ctrl-C. With --json, one line each time.
    #[arg(long)]
    watch: bool,
    /// Exit with code 1 if there is an alarm. Warnings do not count.
    #[arg(long, conflicts_with = "watch")]
    check: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl StatusArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints.json
    }
}

/// The output of `status --json`.
#[derive(Debug, Serialize)]
struct Status {
    cluster: ClusterStatus,
    /// The audit of each SKU. Empty if the stock cannot be read now; `alarms` then says why.
    audits: Vec<AuditInfo>,
    alarms: Vec<String>,
    /// What may lose orders or stop sales later, and lasting overload.
    warnings: Vec<String>,
    /// The membership changes that are still in progress.
    changes: Vec<MemberChange>,
    /// The access policy; absent if authentication is off.
    #[serde(skip_serializing_if = "Option::is_none")]
    access: Option<AccessInfo>,
    /// What the members say about themselves; absent if it could not be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    health: Option<ClusterHealth>,
    peer_traffic: PeerTraffic,
    /// The nodes whose files may still contain the texts of erased buyers.
    unscrubbed: Vec<Unscrubbed>,
}

/// Asks one node and prints its view of the cluster.
pub(crate) async fn run(args: StatusArgs) -> Result<(), Failure> {
    let clients = (args.endpoints.impatient_client()?, args.endpoints.health_client()?);
    if args.watch {
        let stop = stop::on_signal()?;
        return stop.run_until_cancelled(Box::pin(watch(&args.endpoints, &clients))).await.unwrap_or(Ok(()));
    }
    let status = read(&args.endpoints, &clients).await?;
    if args.json() { output::json(&status) } else { output::lines(&lines(&status)) }?;
    match status.alarms.len() {
        alarms @ 1.. if args.check => Err(Failure::Unsound(format!("the cluster has {}", output::counted(alarms as u64, "alarm")))),
        _ => Ok(()),
    }
}

/// Shows the status repeatedly. It continues while no node answers, because an operator may be waiting for one to come back.
async fn watch(endpoints: &Endpoints, clients: &(Client, Client)) -> Result<(), Failure> {
    let (json, mut screen) = (endpoints.json, Screen::new(endpoints.json));
    loop {
        let shown = match (read(endpoints, clients).await, json) {
            (Ok(status), true) => vec![serde_json::to_string(&status).map_err(std::io::Error::from)?],
            (Ok(status), false) => lines(&status),
            (Err(failure), _) => {
                let alarm = format!("the status could not be read: {}", failure.detail());
                vec![if json { serde_json::json!({ "alarms": [alarm] }).to_string() } else { format!("ALARM {alarm}") }]
            }
        };
        if !screen.show(&shown)? {
            return Ok(());
        }
        tokio::time::sleep(STATUS_WATCH_PAUSE).await;
    }
}

async fn read(endpoints: &Endpoints, (client, for_health): &(Client, Client)) -> Result<Status, Failure> {
    let mut state = ClusterState::read(endpoints, client, for_health).await?;
    state.alarms.extend(state.health.iter().flat_map(|health| of_certificates(health, checks::now())));
    let (peer_traffic, unscrubbed) = (checks::peer_traffic(&state), checks::unscrubbed(&state));
    let ClusterState { cluster, audits, alarms, changes, access, health, .. } = state;
    let alarms = alarms.into_iter().map(|alarm| alarm.text).collect();
    let access = access.filter(|access| access.mode != AccessMode::Open);
    let warnings = health.iter().flat_map(warnings).collect();
    Ok(Status { cluster, audits, alarms, warnings, changes, access, health, peer_traffic, unscrubbed })
}

fn access_line(access: &AccessInfo) -> String {
    match access.mode {
        AccessMode::Observe => format!("observe; `keys` would have refused {} requests to node {}", access.would_refuse, access.node),
        mode => mode.to_string(),
    }
}

fn lines(status: &Status) -> Vec<String> {
    let cluster = &status.cluster;
    let mut fields = Vec::from_iter(cluster.catch_up.as_ref().map(|it| ("CATCHING UP", format!("sells nothing. Next: {}", it.next))));
    fields.extend([
        ("cluster", cluster.cluster_id.clone()),
        ("answered by", format!("node {}", cluster.node)),
        ("leader", cluster.leader.map_or_else(|| "none".to_owned(), |leader| format!("node {leader}"))),
        ("term", cluster.term.to_string()),
        ("applied", cluster.applied.to_string()),
        ("committed", cluster.committed.to_string()),
        ("level", cluster.level.to_string()),
        ("digest", format!("{} at {}", cluster.digest.value, cluster.digest.index)),
    ]);
    fields.extend(status.access.as_ref().map(|access| ("access", access_line(access))));
    fields.push(("peers", status.peer_traffic.to_string()));
    let unscrubbed: Vec<String> = status.unscrubbed.iter().map(ToString::to_string).collect();
    fields.extend((!unscrubbed.is_empty()).then(|| ("unscrubbed", unscrubbed.join(", "))));
    let accepted: Vec<_> = status.health.iter().flat_map(|health| &health.lost).filter(|gap| gap.accepted_at.is_some()).copied().collect();
    fields.extend((!accepted.is_empty()).then(|| ("accepted gaps", in_words(&accepted))));
    fields.extend(status.health.iter().filter_map(|health| Some(("history begins", health.history_begin?.to_string()))));
    fields.extend(status.health.iter().filter_map(|health| Some(("last outage", health.last_outage.as_ref()?.sentence.clone()))));
    let rows: Vec<_> = cluster.members.iter().map(|member| member_row(member, cluster.leader)).collect();
    let members = output::table_lines(["NODE", "ROLE", "ALIVE", "LAG", "SESSION", "CLOCK", "API", "ADMIN"], &rows);
    let mut blocks = vec![output::field_lines(&fields), members];
    if !status.audits.is_empty() {
        let rows: Vec<_> = status.audits.iter().map(stock_row).collect();
        blocks.push(output::trimmed_table_lines(["SKU", "STOCK", "POOL", "SLICES", "HELD", "CONFIRMED", "CONSERVED", "SALE"], &rows));
    }
    let changes = status.changes.iter().filter(|change| !change.blocked).map(|change| change.detail.clone());
    let call_offs = status.health.iter().flat_map(|health| &health.call_offs).filter(|call_off| call_off.state == CallOffState::Running);
    let changes = changes.chain(call_offs.map(|call_off| call_off.detail.clone()));
    let warnings = status.warnings.iter().map(|warning| format!("WARNING {warning}"));
    let alarms = status.alarms.iter().map(|alarm| format!("ALARM {alarm}"));
    blocks.push(changes.chain(warnings).chain(alarms).chain(status.alarms.is_empty().then(|| "no alarms".to_owned())).collect());
    blocks.join(&String::new())
}

fn member_row(member: &Member, leader: Option<u64>) -> [String; 8] {
    let role = if leader == Some(member.id) { "leader".to_owned() } else { format!("{:?}", member.role).to_lowercase() };
    let role = match (member.standing, member.drained) {
        (Standing::Member, false) => role,
        (Standing::Member, true) => format!("{role}, drained"),
        (standing, _) => format!("{role}, {standing}"),
    };
    let alive = or_dash(member.alive.map(|alive| if alive { "yes" } else { "no" }));
    let clock = member.clock_offset_ms.map(|offset| format!("{offset:+} ms"));
    let (lag, session) = (or_dash(member.lag), or_dash(member.session));
    [member.id.to_string(), role, alive, lag, session, or_dash(clock), member.api.clone(), member.admin.clone()]
}

fn stock_row(audit: &AuditInfo) -> [String; 8] {
    let slices: Vec<_> = audit.slices.iter().map(|slice| format!("{}:{}", slice.node, slice.units)).collect();
    let slices = or_dash(Some(slices.join(" ")).filter(|text| !text.is_empty()));
    let conserved = if sku::conserved(audit) { "yes" } else { "NO" }.to_owned();
    let [stock, pool] = [audit.stock, audit.pool].map(|number| output::units(number, audit.unlimited));
    let [held, confirmed] = [audit.held, audit.confirmed].map(|units| units.to_string());
    [audit.sku.clone(), stock, pool, slices, held, confirmed, conserved, sku::part(audit.kind, audit.sale.as_deref())]
}
