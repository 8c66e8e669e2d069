//! `GET /v1/cluster/health`: what each member says about itself, which history is lost, which draws, pauses and call-offs are overdue,
//! and how full the cluster is.

use axum::response::Response;
use holdfast_api::alarms::limits::HEALTH_TIMEOUT;
use holdfast_api::{CapacityUse, ClusterHealth, LastErasure, MemberHealth, Time};
use holdfast_inventory::{AcceptedGaps, Level, NodeId};
use http::StatusCode;

use super::gaps::lost_by_all;
use crate::app::App;
use crate::app::gap_to_api;
use crate::capacities;
use crate::gate::Caller;
use crate::limits::MAX_CALL_OFFS_SHOWN;
use crate::port::{HealthReply, Port, Resource};
use crate::reply::json_answer;
use crate::skus::call_off::progress;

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
    add_call_offs(app, &mut health);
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
    let of_upgrade = level.map_or_default(|level| upgrade_warnings(&health, level));
    health.warnings.extend(of_upgrade);
    health
}

/// The data of an older release is raised without a silent member, so that one is no obstacle then.
fn upgrade_warnings(health: &ClusterHealth, level: Level) -> Vec<String> {
    let troubles = health.upgrade_troubles(level.0).into_iter().filter(|(member, ..)| member.facts.is_some() || level >= Level::PREVIOUS);
    troubles.map(|(_, problem, fix)| format!("{problem}: {fix}")).collect()
}

fn add_call_offs<P: Port>(app: &App<P>, health: &mut ClusterHealth) {
    health.call_offs = progress::unfinished(app);
    let mut alarms = health.call_offs.iter().filter(|call_off| call_off.state.is_alarm());
    health.alarms.extend(alarms.by_ref().take(MAX_CALL_OFFS_SHOWN).map(|call_off| call_off.detail.clone()));
    if let more @ 1.. = alarms.count() {
        health.alarms.push(format!("further call-offs that are undecided or stuck: {more}"));
    }
    health.call_offs.truncate(MAX_CALL_OFFS_SHOWN);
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

#[cfg(test)]
mod tests {
    use holdfast_api::NodeFacts;

    use super::*;

    #[test]
    fn a_silent_member_stops_only_an_upgrade_from_the_previous_release() {
        let (mut health, mut facts) = (ClusterHealth::default(), NodeFacts::default());
        facts.newest_level = Level::NEWEST.0;
        health.members = [1, 2].map(|id| member(NodeId(id), HealthReply::Missing, &AcceptedGaps::default())).into();
        health.members[0].facts = Some(facts);
        assert!(upgrade_warnings(&health, Level::PREVIOUS)[0].starts_with("node 2 does not answer, so the upgrade cannot finish"));
        assert_eq!(upgrade_warnings(&health, Level(Level::PREVIOUS.0 - 1)), [""; 0]);
    }
}
