//! The alarms in what the members say about themselves. `holdfast status` and the console show them behind those of `alarms`.

use super::limits::ALARM_CERTIFICATE_LEFT;
use super::{Alarm, Cause};
use crate::{CapacityUse, ClusterHealth, ClusterStatus, HistoryGap, MemberHealth, Role, Standing, Time};

/// The sentences of [`of_health`].
pub fn health_alarms(cluster: &ClusterStatus, health: &ClusterHealth) -> Vec<String> {
    of_health(cluster, health).into_iter().map(|alarm| alarm.text).collect()
}

/// One alarm for each member but a standby that is not ready, whatever its reason is, for each gap in history that was not accepted, and those of the
/// sales.
pub fn of_health(cluster: &ClusterStatus, health: &ClusterHealth) -> Vec<Alarm> {
    let mut alarms: Vec<Alarm> = health.members.iter().flat_map(|member| member_alarms(cluster, health, member)).collect();
    if let Some(lost) = unaccepted(health.lost.iter()) {
        alarms.push(Cause::Other.alarm(format!(
            "no node has the history of orders of {lost}: lists, export and backup that need it fail. Run `holdfast history fill \
             BACKUP`. Only if no backup has it, give it up with `holdfast history accept`"
        )));
    }
    alarms.extend(health.alarms.iter().map(|text| Cause::Other.alarm(text)));
    alarms
}

/// The warnings of the cluster, with those of its capacities. Unlike alarms, they do not fail `holdfast status --check`.
pub fn warnings(health: &ClusterHealth) -> Vec<String> {
    let capacities = health.capacities.iter().filter(|capacity| !capacity.alarm).filter_map(CapacityUse::sentence);
    capacities.chain(health.warnings.iter().cloned()).collect()
}

/// One alarm for each member whose certificate, or an authority above it, has ended or ends soon after `now`.
pub fn of_certificates(health: &ClusterHealth, now: Time) -> Vec<Alarm> {
    let is_soon = |end: &Time| u128::from(end.0.saturating_sub(now.0)) < ALARM_CERTIFICATE_LEFT.as_millis();
    let alarm = |member: &MemberHealth| {
        let (node, facts) = (member.id, member.facts.as_ref()?);
        let end = facts.certificate_ends_at.filter(|end| is_soon(end) && facts.certificate_alarm_at <= Some(now))?;
        let (ends, then) = if end <= now { ("ended", "so callers") } else { ("ends", "and callers then") };
        Some(
            Cause::Other
                .alarm(format!("the certificate chain of node {node} {ends} at {end}, {then} refuse it: docs/operating/tls.md#renew-it")),
        )
    };
    health.members.iter().filter_map(alarm).collect()
}

fn member_alarms(cluster: &ClusterStatus, health: &ClusterHealth, member: &MemberHealth) -> Vec<Alarm> {
    let (id, seen) = (member.id, cluster.members.iter().find(|seen| seen.id == member.id));
    let mut alarms: Vec<Alarm> = member.alarms.iter().map(|alarm| Cause::Other.alarm(format!("node {id}: {alarm}"))).collect();
    // One that joins or leaves is not expected to sell, and shows as a change of members.
    if seen.is_some_and(|seen| seen.standing != Standing::Member) {
        return alarms;
    }
    // A standby, which is a drained learner, is never ready.
    let is_standby = seen.is_some_and(|seen| seen.drained && seen.role == Role::Learner);
    alarms.extend(
        member.reason.as_ref().filter(|_| !is_standby).map(|reason| Cause::Unready(id).alarm(format!("node {id} is not ready: {reason}"))),
    );
    // A member that the leader misses has its alarm already.
    if !member.answered && seen.is_none_or(|seen| seen.alive != Some(false)) {
        let text = format!("node {id} does not answer node {}: check that it is running and can be reached", health.node);
        alarms.push(Cause::Down(id).alarm(text));
    }
    let is_lost = |gap: &HistoryGap| health.lost.iter().any(|lost| lost.from <= gap.from && gap.through <= lost.through);
    if let Some(lacked) = unaccepted(member.gaps.iter().filter(|gap| !is_lost(gap))) {
        let text = format!("node {id} lacks the history of orders of {lacked}: it fetches that from a running node that has it");
        alarms.push(Cause::Other.alarm(text));
    }
    alarms
}

fn unaccepted<'a>(gaps: impl Iterator<Item = &'a HistoryGap>) -> Option<String> {
    let gaps: Vec<HistoryGap> = gaps.filter(|gap| gap.accepted_at.is_none()).copied().collect();
    (!gaps.is_empty()).then(|| in_words(&gaps))
}

/// Gaps in one line.
pub fn in_words(gaps: &[HistoryGap]) -> String {
    gaps.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
}
