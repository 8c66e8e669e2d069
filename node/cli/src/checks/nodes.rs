//! Checks that the nodes are up, that the cluster survives the loss of one, and that disks and network are fast enough.

use std::time::Duration;

use holdfast_api::alarms::{Alarm, Cause};
use holdfast_client::api::{Member, MonitorKind, Role};

use super::{Check, ClusterState, Finding, REPEAT_WITH_LEADER, monitors, named};
use crate::limits::{DOCTOR_ROUND_TRIP, DOCTOR_SYNC};
use crate::output::counted;

/// The alarms of `status` that belong to `check`, each with its fix.
pub(super) fn alarms(state: &ClusterState, check: Check) -> Vec<Finding> {
    let finding =
        |alarm: &Alarm| Some(treatment(state, alarm.cause)).filter(|(of, _)| *of == check).map(|(_, fix)| Finding::fault(&alarm.text, fix));
    state.alarms.iter().filter_map(finding).collect()
}

fn treatment(state: &ClusterState, cause: Cause) -> (Check, String) {
    let member = |node| state.members().find(move |member| member.id == node);
    match cause {
        Cause::Down(node) => (
            Check::Nodes,
            format!(
                "`systemctl start holdfast@{node}` on its machine. If it runs, read `journalctl -u holdfast@{node}`, and check the network \
                 to its peer port and its cluster secret: docs/operating/failures.md"
            ),
        ),
        Cause::Unready(node) if member(node).is_some_and(|member| member.drained) => {
            (Check::Nodes, format!("`holdfast member resume {node}`"))
        }
        Cause::Unready(node) | Cause::Behind(node) => (Check::Nodes, format!("if it lasts, `journalctl -u holdfast@{node}` says why")),
        Cause::NoLeader if state.members().count() == 1 => {
            (Check::Nodes, format!("`journalctl -u holdfast@{}` says why", state.cluster.node))
        }
        Cause::NoLeader => (Check::Nodes, "`systemctl start holdfast@ID` for each voter that is down".into()),
        Cause::Clocks => (Check::Clocks, "`timedatectl set-ntp true` there, or a sale may open and holds may end at a wrong time".into()),
        Cause::Disk => (Check::Disk, "enlarge the disk, or remove other files: `df -h DIR` shows the room for a data directory".into()),
        Cause::CatchingUp => (Check::Nodes, "`holdfast catch-up end` lets it sell again: docs/operating/restore.md".into()),
        _ => (Check::Nodes, "see docs/operating/failures.md, until `holdfast status --check` passes".into()),
    }
}

fn is_standby(member: &Member) -> bool {
    member.drained && member.role == Role::Learner
}

pub(super) fn voters(state: &ClusterState) -> Vec<Finding> {
    let (voters, learners): (Vec<&Member>, Vec<&Member>) = state.members().partition(|member| member.role == Role::Voter);
    let down: Vec<u64> = voters.iter().map(|voter| voter.id).filter(|node| state.is_down(*node)).collect();
    let stuck: Vec<u64> = voters.iter().filter(|voter| !down.contains(&voter.id) && is_stuck(state, voter)).map(|voter| voter.id).collect();
    let (running, majority) = (voters.len() - down.len() - stuck.len(), voters.len() / 2 + 1);
    if running == 1 && voters.len() == 1 && learners.iter().all(|learner| is_standby(learner)) {
        return one_machine(state);
    }
    if running > majority {
        // Enough voters seem to be up. But without a leader and the health of the members, a node cannot tell which are down.
        let is_known = state.health.is_some() || voters.iter().all(|voter| voter.alive.is_some());
        return (!is_known).then(|| Finding::unchecked("it is not known which voters run", REPEAT_WITH_LEADER)).into_iter().collect();
    }
    let fix = match learners.iter().find(|learner| !is_standby(learner) && !state.is_down(learner.id)) {
        // No node can join without a running voter.
        _ if voters.len() == 1 && running == 0 => "repair the only voter, or restore a backup: docs/operating/failures.md".into(),
        _ if !down.is_empty() => format!("start {}, or replace a lost node: `holdfast serve --join --replace ID`", named(&down)),
        _ if !stuck.is_empty() => {
            format!("repair {}, or replace a node that stays stuck: `holdfast serve --join --replace ID`", named(&stuck))
        }
        Some(learner) => format!("`holdfast member promote {}`, until there are three voters", learner.id),
        None => "`holdfast setup --join --vote HOST`, until there are three voters".into(),
    };
    let outcome = if running < majority { "nothing sells" } else { "the sale stops if one more fails" };
    vec![Finding::fault(format!("{running} of {} up, and {majority} needed: {outcome}", counted(voters.len() as u64, "voter")), fix)]
}

/// Lists the risks of a cluster of one machine. They do not fail the check, because the operator has chosen to run only one.
fn one_machine(state: &ClusterState) -> Vec<Finding> {
    let stop = Finding::risk(
        "one machine: nothing sells while it is down or restarts",
        "grow to three while it sells: `holdfast setup --join --vote HOST HOST`",
    );
    let is_copied = monitors::of_kind(state, MonitorKind::Offsite).any(|monitor| monitor.done_at.is_some() && !monitor.overdue);
    let loss = if is_copied {
        Finding::risk("one machine: losing it loses the orders since the last copy at another site", "grow to three")
    } else {
        Finding::risk(
            "one machine: losing it loses every order, unless a backup is on another machine",
            "copy the backup to another site: docs/operating/backup.md",
        )
    };
    vec![stop, loss]
}

/// Whether a running voter is lagging or not ready. Readiness is ignored without a leader, because no node is ready then.
fn is_stuck(state: &ClusterState, voter: &Member) -> bool {
    let has = |cause| state.alarms.iter().any(|alarm| alarm.cause == cause);
    has(Cause::Behind(voter.id)) || (has(Cause::Unready(voter.id)) && !voter.drained && state.cluster.leader.is_some())
}

/// Reports the members whose clock offset is unknown. Wrong clocks are already reported as alarms.
pub(super) fn clocks(state: &ClusterState) -> Vec<Finding> {
    let unmeasured: Vec<u64> = state.members().filter(|member| member.clock_offset_ms.is_none()).map(|member| member.id).collect();
    not_measured(&unmeasured).into_iter().collect()
}

/// Checks the disk sync time of each voter. Learners are skipped, because no order waits for their disks.
pub(super) fn sync(state: &ClusterState) -> Vec<Finding> {
    let (mut findings, mut unmeasured) = (Finding::unknown(state), Vec::new());
    for (node, facts) in state.facts().filter(|(node, _)| state.votes(*node)) {
        match facts.sync_us.map(Duration::from_micros) {
            Some(sync) if sync > DOCTOR_SYNC => findings.push(Finding::fault(
                format!("node {node}: a sync of its log takes {} ms, and every order that needs its vote waits as long", sync.as_millis()),
                format!("move its data to a local SSD, or replace it: `holdfast serve --join --replace {node}`"),
            )),
            Some(_) => {}
            None => unmeasured.push(node),
        }
    }
    findings.extend(not_measured(&unmeasured));
    findings
}

/// Checks the round-trip times from the leader to the voters. Learners are skipped, because a standby is meant to be far away.
pub(super) fn round_trips(state: &ClusterState) -> Vec<Finding> {
    let Some(leader) = state.cluster.leader else { return vec![Finding::unchecked("only a leader measures them", REPEAT_WITH_LEADER)] };
    let Some(facts) = state.facts_of(leader) else { return Finding::unknown(state) };
    let (mut findings, mut unmeasured) = (Vec::new(), Vec::new());
    for node in state.members().map(|member| member.id).filter(|node| *node != leader && state.votes(*node)) {
        match facts.round_trips.iter().find(|trip| trip.node == node).map(|trip| Duration::from_micros(trip.us)) {
            Some(trip) if trip > DOCTOR_ROUND_TRIP => findings.push(Finding::fault(
                format!(
                    "node {node}: a round trip from the leader, node {leader}, takes {} ms, and every order that needs its vote waits as long",
                    trip.as_millis()
                ),
                format!("keep the voters in one region: add one there, then `holdfast member demote {node}`"),
            )),
            Some(_) => {}
            None => unmeasured.push(node),
        }
    }
    findings.extend(not_measured(&unmeasured));
    findings
}

fn not_measured(nodes: &[u64]) -> Option<Finding> {
    (!nodes.is_empty())
        .then(|| Finding::unchecked(format!("{}: not measured", named(nodes)), "repeat when all nodes have run for a minute"))
}
