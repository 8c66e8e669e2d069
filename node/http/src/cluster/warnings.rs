//! What may lose orders or stop sales, although the cluster sells now. These are no alarms, so they block no upgrade and fail no check.

use holdfast_api::{ClusterHealth, Monitor, MonitorKind};

/// The warnings that follow from the rest of `health`.
pub(super) fn of(health: &ClusterHealth) -> Vec<String> {
    let mut warnings = Vec::new();
    for (node, facts) in health.members.iter().filter_map(|member| Some((member.id, member.facts.as_ref()?))) {
        let mut own = [&facts.lasting_refusals[..], &facts.warnings].concat();
        if !facts.is_journaled {
            own.push("its history from before level 13 is not sealed yet, so a power cut in a rush can destroy the history of acknowledged orders".to_owned());
        }
        if facts.tls_files_unusable {
            own.push("its certificate or key file cannot be used, so it would not start again: its log says why".to_owned());
        }
        let is_followed = health.monitors.iter().any(|monitor| monitor.kind == MonitorKind::BackupLog);
        if health.members.len() == 1 && facts.remembered_orders > 0 && !is_followed {
            own.push("its disk has the only copy of the newest orders: keep `holdfast backup --follow DIR` running".to_owned());
        }
        warnings.extend(own.iter().map(|text| format!("node {node}: {text}")));
    }
    warnings.extend(health.monitors.iter().filter_map(Monitor::trouble).map(|(problem, fix)| format!("{problem}: {fix}")));
    warnings
}

#[cfg(test)]
mod tests {
    use holdfast_api::{MemberHealth, NodeFacts, Time};

    use super::*;

    #[test]
    fn a_single_node_is_warned_of_a_missing_or_dead_backup() {
        let (mut health, mut member, mut facts) = (ClusterHealth::default(), MemberHealth::default(), NodeFacts::default());
        (facts.is_journaled, facts.remembered_orders) = (true, 1);
        member.facts = Some(facts);
        health.members = vec![member];
        assert!(of(&health).concat().contains("the only copy"));
        let mut at = |now| {
            health.monitors = vec![Monitor::new(MonitorKind::BackupLog, "b".to_owned(), Some(Time(1)), Time(5), Time(now))];
            of(&health).concat()
        };
        assert_eq!(at(4), "");
        assert!(at(6).starts_with("the backup b may lack the orders since"));
    }
}
