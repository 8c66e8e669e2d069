//! `/v1/monitors`: backups and webhook senders report their progress, and operators remove obsolete monitors.
//!
//! Reports contain ages instead of timestamps, so the reporting machine's clock does not matter.

use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{self as api, BackupReport, EventId, MonitorQuery, MonitorsChanged, ProblemType, Time, WebhookReport, WorkReport};
use holdfast_inventory::{
    Command, CommandOutcome, LogIndex, MAX_MONITORS_OF_KIND, Millis, Monitor, MonitorKind, OperatorCommand, Stamp, check_visible,
};
use holdfast_storage::ClusterId;
use http::StatusCode;

use crate::app::App;
use crate::feed;
use crate::gate::Caller;
use crate::limits::MAX_MONITOR_WITHIN_MS;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::params::QueryOf;
use crate::request::{body, json};

const KINDS: [(MonitorKind, api::MonitorKind); 5] = [
    (MonitorKind::BackupLog, api::MonitorKind::BackupLog),
    (MonitorKind::BackupBase, api::MonitorKind::BackupBase),
    (MonitorKind::BackupCheck, api::MonitorKind::BackupCheck),
    (MonitorKind::Offsite, api::MonitorKind::Offsite),
    (MonitorKind::Webhook, api::MonitorKind::Webhook),
];

/// All monitors, as this node has applied them.
pub(super) fn read<P: Port>(app: &App<P>) -> Vec<api::Monitor> {
    let now = Time(app.port.time().now.0);
    let shown = |monitor: &Monitor| {
        let kind = KINDS.iter().find(|(kind, _)| *kind == monitor.kind).map_or(api::MonitorKind::Unknown, |(_, kind)| *kind);
        api::Monitor::new(kind, monitor.name.to_string(), monitor.done.map(|done| Time(done.0)), Time(monitor.due.0), now)
    };
    app.port.inventory().monitors().iter().map(shown).collect()
}

/// Records the report of a backup.
pub(crate) async fn backup<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = take_backup(&caller, request).await;
    answer(&caller, outcome)
}

/// Records the report of a webhook sender.
pub(crate) async fn webhook<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = take_webhook(&caller, request).await;
    answer(&caller, outcome)
}

/// Removes the monitors of one name.
pub(crate) async fn remove<P: Port>(caller: Caller<P>, query: QueryOf<MonitorQuery>) -> Response {
    let outcome = async {
        let name = query.get()?.name;
        check_name("query/name", &name)?;
        caller.port.linearize().await.map_err(of_unavailable)?;
        Ok(caller.upkeep(OperatorCommand::RemoveMonitors(name.into())).await?.changed)
    };
    answer(&caller, outcome.await)
}

fn answer<P: Port>(caller: &Caller<P>, outcome: Result<bool, Reply>) -> Response {
    caller.respond(outcome.map(|changed| json_answer(StatusCode::OK, &MonitorsChanged::new(changed))))
}

async fn take_backup<P: Port>(caller: &Caller<P>, request: Request) -> Result<bool, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let BackupReport { name, monitors, .. } = json::parse(&bytes)?;
    check_name("/name", &name)?;
    let mut reported: Vec<(MonitorKind, WorkReport)> = Vec::new();
    for (place, work) in monitors.into_iter().enumerate() {
        let is_new = |kind: &MonitorKind| *kind != MonitorKind::Webhook && reported.iter().all(|(known, _)| known != kind);
        let kind = KINDS.iter().find(|(_, kind)| *kind == work.kind).map(|(kind, _)| *kind).filter(is_new);
        let kind =
            kind.ok_or_else(|| Reply::malformed_at(format!("/monitors/{place}/kind"), "Name each kind of a backup's work once at most."))?;
        check_within(&format!("/monitors/{place}/within_ms"), work.within_ms)?;
        reported.push((kind, work));
    }
    caller.port.linearize().await.map_err(of_unavailable)?;
    let now = caller.port.time().now;
    let monitor = |(kind, work): (MonitorKind, WorkReport)| {
        let known = caller.port.inventory().monitors().iter().find(|known| known.key() == (kind, name.as_str())).cloned();
        let done = work.age_ms.map(|age| Stamp(now.0.saturating_sub(age)));
        let due = match (done, &known) {
            _ if work.failed => Stamp(0),
            (None, Some(known)) => known.due,
            _ => done.unwrap_or(now) + Millis(work.within_ms),
        };
        let monitor = Monitor { kind, name: name.as_str().into(), done: done.or_else(|| known.as_ref()?.done), due };
        (known.as_ref() != Some(&monitor)).then_some(monitor)
    };
    set(caller, reported.into_iter().filter_map(monitor).collect()).await
}

async fn take_webhook<P: Port>(caller: &Caller<P>, request: Request) -> Result<bool, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let report: WebhookReport = json::parse(&bytes)?;
    check_name("/name", &report.name)?;
    check_within("/within_ms", report.within_ms)?;
    let next: EventId = report.next.parse().map_err(|error| Reply::malformed_at("/next", format!("The position {error}.")))?;
    if report.cluster_id.parse::<ClusterId>() != Ok(ClusterId(caller.port.cluster_id())) {
        return Err(Reply::malformed_at("/cluster_id", "The sender follows another cluster."));
    }
    let (now, next) = (caller.port.time().now, (LogIndex(next.index), next.position));
    caller.port.linearize().await.map_err(of_unavailable)?;
    feed::refuse_future(caller, next, "/next")?;
    let done = feed::first_stamp(Arc::clone(caller), next, &report).await?.map_or(now, |waiting| waiting.min(now));
    set(
        caller,
        vec![Monitor { kind: MonitorKind::Webhook, name: report.name.into(), done: Some(done), due: done + Millis(report.within_ms) }],
    )
    .await
}

/// Stores the monitors in the replicated state. The command has no author, so that the frequent reports do not flood the audit log.
async fn set<P: Port>(caller: &Caller<P>, monitors: Vec<Monitor>) -> Result<bool, Reply> {
    if monitors.is_empty() {
        return Ok(false);
    }
    match caller.port.operate(Command::Operate(Box::new(OperatorCommand::SetMonitors(monitors)))).await.map_err(of_unavailable)? {
        (.., CommandOutcome::Upkeep(Ok(done))) => Ok(done.changed),
        _ => Err(Reply::new(
            ProblemType::Capacity,
            format!("The cluster has {MAX_MONITORS_OF_KIND} monitors of this kind. Remove those of programs that are gone."),
        )),
    }
}

fn check_name(pointer: &str, name: &str) -> Result<(), Reply> {
    check_visible(name).map_err(|error| Reply::malformed_at(pointer, format!("The name {error}.")))
}

fn check_within(pointer: &str, within_ms: u64) -> Result<(), Reply> {
    if (1..=MAX_MONITOR_WITHIN_MS).contains(&within_ms) {
        return Ok(());
    }
    Err(Reply::malformed_at(pointer, format!("within_ms must be from 1 to {MAX_MONITOR_WITHIN_MS}.")))
}
