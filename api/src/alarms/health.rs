//! The alarms in what the members say about themselves. `holdfast status` and the console show them behind those of `alarms`.

use crate::{ClusterHealth, ClusterStatus, HistoryGap, MemberHealth, Standing};

/// One alarm for each member that is not ready, whatever its reason is, for each gap in history that was not accepted, and those of the
/// sales.
pub fn health_alarms(cluster: &ClusterStatus, health: &ClusterHealth) -> Vec<String> {
    let mut alarms: Vec<String> = health.members.iter().flat_map(|member| member_alarms(cluster, health, member)).collect();
    if let Some(lost) = unaccepted(health.lost.iter()) {
        alarms.push(format!(
            "no node has the history of orders of {lost}: lists, export and backup that need it fail until `holdfast history accept`"
        ));
    }
    alarms.extend(health.alarms.iter().cloned());
    alarms
}

fn member_alarms(cluster: &ClusterStatus, health: &ClusterHealth, member: &MemberHealth) -> Vec<String> {
    let (id, seen) = (member.id, cluster.members.iter().find(|seen| seen.id == member.id));
    let mut alarms: Vec<String> = member.alarms.iter().map(|alarm| format!("node {id}: {alarm}")).collect();
    // One that joins or leaves is not expected to sell, and shows as a change of members.
    if seen.is_some_and(|seen| seen.standing != Standing::Member) {
        return alarms;
    }
    alarms.extend(member.reason.as_ref().map(|reason| format!("node {id} is not ready: {reason}")));
    // A member that the leader misses has its alarm already.
    if !member.answered && seen.is_none_or(|seen| seen.alive != Some(false)) {
        alarms.push(format!("node {id} does not answer node {}: check that it is running and can be reached", health.node));
    }
    let is_lost = |gap: &HistoryGap| health.lost.iter().any(|lost| lost.from <= gap.from && gap.through <= lost.through);
    if let Some(lacked) = unaccepted(member.gaps.iter().filter(|gap| !is_lost(gap))) {
        alarms.push(format!("node {id} lacks the history of orders of {lacked}: it fetches that from a running node that has it"));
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
