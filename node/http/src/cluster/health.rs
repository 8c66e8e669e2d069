//! `GET /v1/cluster/health`: what each member says about itself, which history is lost, which draws and pauses are overdue, and how full
//! the cluster is.

use axum::response::Response;
use holdfast_api::alarms::limits::HEALTH_TIMEOUT;
use holdfast_api::{CapacityUse, ClusterHealth, LastErasure, MemberHealth, Time};
use holdfast_inventory::{AcceptedGaps, NodeId};
use http::StatusCode;

use super::gaps::lost_by_all;
use crate::app::App;
use crate::app::gap_to_api;
use crate::capacities;
use crate::gate::Caller;
use crate::port::{HealthReply, Port, Resource};
use crate::reply::json_answer;

/// Reports the cluster's health. Needs no leader.
pub(crate) async fn health<P: Port>(caller: Caller<P>) -> Response {
    json_answer(StatusCode::OK, &read(&caller).await)
}

pub(crate) async fn read<P: Port>(app: &App<P>) -> ClusterHealth {
    let (replies, facts) = tokio::join!(app.port.health(HEALTH_TIMEOUT), app.port.facts(HEALTH_TIMEOUT));
    let accepted = app.port.inventory().accepted_gaps().clone();
    let lost = lost_by_all(&replies).unwrap_or_default().into_iter().filter(|gap| accepted.since(*gap).is_none());
    let mut health = ClusterHealth::default();
    health.node = app.port.node().0;
    health.lost = accepted.iter().map(|(gap, _)| gap).chain(lost).map(|gap| gap_to_api(gap, &accepted)).collect();
    health.lost.sort_unstable_by_key(|gap| (gap.from, gap.through));
    health.history_begin = app.history_begin();
    health.last_outage = super::outage::read(app);
    health.alarms = crate::line::alarms::of_draws(app);
    health.alarms.extend(crate::skus::halt::alarms(app));
    health.capacities = capacities::read(&app.port);
    health.alarms.extend(health.capacities.iter().filter(|capacity| capacity.alarm).filter_map(CapacityUse::sentence));
    if app.port.shortage() == Some(Resource::Memory) {
        health.alarms.push("new orders are refused for lack of memory; holds can still be confirmed".to_owned());
    }
    health.members = replies.into_iter().map(|(node, reply)| member(node, reply, &accepted)).collect();
    for member in &mut health.members {
        member.facts = facts.iter().find(|(node, _)| node.0 == member.id).map(|(_, facts)| facts.clone());
    }
    (health.monitors, health.now) = (super::monitors::read(app), Some(Time(app.port.time().now.0)));
    health.last_erasure = app.port.inventory().last_erasure().map(|last| LastErasure::new(last.index.0, Time(last.stamp.0)));
    health.warnings = super::warnings::of(&health);
    // A node that has applied nothing does not know the level.
    let level = Some(app.port.inventory()).filter(|state| state.is_bootstrapped()).map(|state| state.level());
    let troubles = level.map_or_default(|level| health.upgrade_troubles(level.0));
    health.warnings.extend(troubles.into_iter().map(|(problem, fix)| format!("{problem}: {fix}")));
    health
}

fn member(node: NodeId, reply: HealthReply, accepted: &AcceptedGaps) -> MemberHealth {
    let mut member = MemberHealth::default();
    (member.id, member.answered) = (node.0, reply != HealthReply::Missing);
    if let HealthReply::Received(condition) = reply {
        member.ready = Some(condition.unready.is_none());
        member.gaps = condition.missing.iter().map(|range| gap_to_api(range.entries(), accepted)).collect();
        (member.reason, member.alarms) = (condition.unready, condition.alarms);
    }
    member
}
