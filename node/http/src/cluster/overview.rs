//! `GET /v1/overview`: everything that the console shows.
//!
//! The console polls instead of streaming, because a few tabs with streams would use up a browser's six connections to a host. The call
//! writes nothing to the log and needs no leader, because operators need it most when the cluster is busy or broken.

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::alarms::{cluster_alarms, health_alarms, of_certificates};
use holdfast_api::{MemberChange, Overview, OverviewQuery, OverviewWithHealth};
use holdfast_node_access::Role;
use http::StatusCode;
use tokio::time::timeout;

use super::survey::{Survey, searched, survey};
use super::{health as cluster_health, members, status as cluster};
use crate::app::App;
use crate::feed;
use crate::gate::Caller;
use crate::limits::OVERVIEW_CHANGES_WITHIN;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::paging::page_limit;
use crate::request::params::QueryOf;

/// Returns the overview. Needs no leader.
pub(crate) async fn overview<P: Port>(caller: Caller<P>, query: QueryOf<OverviewQuery>) -> Response {
    let outcome = async { read(&caller, query.get()?).await }.await;
    caller.respond(outcome.map(|overview| json_answer(StatusCode::OK, &overview)))
}

async fn read<P: Port>(caller: &Caller<P>, query: OverviewQuery) -> Result<OverviewWithHealth, Reply> {
    let (limit, text) = (page_limit(query.limit)?, searched(query.q.as_deref())?);
    // Events reveal buyers and orders, so omit them without a recent read index: the node may have missed a revocation of the caller's key.
    let shows_events = caller.port.has_recent_read_index() && !caller.is_limited_to(Role::Door);
    let (cluster, health, nodes, changes) =
        tokio::join!(cluster::read(caller), cluster_health::read(caller), caller.port.counters(), changes(caller));
    let app: Arc<App<P>> = Arc::clone(caller);
    let look = move || (survey(&app, &text, limit), if shows_events { feed::latest(&app) } else { Ok(Vec::new()) });
    let (sales, events) = holdfast_raft::blocking_for_request(look).await.map_err(|_| Reply::internal())?;
    let mut alarms = cluster_alarms(&cluster);
    alarms.extend(health_alarms(&cluster, &health));
    alarms.extend(of_certificates(&health, health.now.unwrap_or_default()).into_iter().map(|alarm| alarm.text));
    alarms.extend(changes.iter().filter(|change| change.blocked).map(|change| change.detail.clone()));
    let events = events.unwrap_or_else(|error| {
        alarms.push(format!("node {} cannot read its order log: {error}", cluster.node));
        Vec::new()
    });
    let now_ms = caller.port.time().now.0;
    let Survey { skus, matching, held } = sales;
    let overview = Overview { now_ms, cluster, alarms, changes, nodes, skus, matching, held, events };
    Ok(OverviewWithHealth::new(overview, health))
}

async fn changes<P: Port>(app: &App<P>) -> Vec<MemberChange> {
    let records = timeout(OVERVIEW_CHANGES_WITHIN, app.port.member_records()).await;
    records.map_or_default(|records| records.pending.iter().map(members::change).collect())
}
