//! `GET /v1/overview`: everything that the console shows.
//!
//! It is one short request, not a stream: a browser has six connections to a host, and a few tabs with streams would use them up. It
//! writes nothing to the log and needs no leader, because operators look when the cluster is busiest or broken.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::limits::MAX_TEXT_CHARS;
use holdfast_api::{MemberChange, Overview, OverviewQuery, OverviewWithHealth, ProblemType, paths};
use http::StatusCode;
use tokio::time::timeout;

use super::calls::{Call, Listener, call};
use super::limits::OVERVIEW_CHANGES_WITHIN;
use super::paging::page_limit;
use super::params::QueryOf;
use super::port::Port;
use super::problem::Reply;
use super::skus::survey::survey;
use super::{App, cluster, cluster_health, feed, json, members};
use crate::alarms::cluster_alarms;
use crate::door::{Caller, Permission};
use crate::health_alarms::health_alarms;

pub(super) const READ_OVERVIEW: Call = Call {
    answer: "OverviewWithHealth",
    may: Permission::Read,
    problems: &[ProblemType::ForeignOrigin],
    ..call("readOverview", "GET", paths::OVERVIEW, Listener::Admin, "Shows members, counters, sales and alarms as this node sees them.")
};

/// Answers also without a leader.
pub(crate) async fn overview<P: Port>(caller: Caller<P>, query: QueryOf<OverviewQuery>) -> Response {
    let outcome = async { read(&caller, query.get()?).await }.await;
    caller.respond(outcome.map(|overview| json::answer(StatusCode::OK, &overview)))
}

async fn read<P: Port>(caller: &Caller<P>, query: OverviewQuery) -> Result<OverviewWithHealth, Reply> {
    let (limit, text) = (page_limit(query.limit)?, query.q.unwrap_or_default());
    if text.chars().count() > MAX_TEXT_CHARS {
        return Err(Reply::malformed_at("query/q", format!("The text to find may have at most {MAX_TEXT_CHARS} characters.")));
    }
    // Events name buyers and orders. A node that is cut off does not know whether the caller's key was revoked.
    let shows_events = caller.port.is_proven();
    let (cluster, health, nodes, changes) =
        tokio::join!(cluster::read(caller), cluster_health::read(caller), caller.port.counters(), changes(caller));
    let app: Arc<App<P>> = Arc::clone(caller);
    let look = move || (survey(&app, &text, limit), if shows_events { feed::latest(&app) } else { Ok(Vec::new()) });
    let (sales, events) = holdfast_raft::blocking(look).await.map_err(|_| Reply::internal())?;
    let mut alarms = cluster_alarms(&cluster);
    alarms.extend(health_alarms(&cluster, &health));
    alarms.extend(changes.iter().filter(|change| change.blocked).map(|change| change.detail.clone()));
    let events = events.unwrap_or_else(|error| {
        alarms.push(format!("node {} cannot read its order log: {error}", cluster.node));
        Vec::new()
    });
    let now_ms = caller.port.time().now.0;
    let overview =
        Overview { now_ms, cluster, alarms, changes, nodes, skus: sales.skus, matching: sales.matching, held: sales.held, events };
    Ok(OverviewWithHealth::new(overview, health))
}

async fn changes<P: Port>(app: &App<P>) -> Vec<MemberChange> {
    let records = timeout(OVERVIEW_CHANGES_WITHIN, app.port.member_records()).await;
    records.map(|records| records.pending.iter().map(members::change).collect()).unwrap_or_default()
}
