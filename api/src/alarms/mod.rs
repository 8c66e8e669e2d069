//! What an operator should look at, as sentences. `holdfast status` and the console show the same ones.

mod health;
pub mod limits;
mod removal;
pub mod wall_clocks;

pub use health::{health_alarms, in_words, of_certificates, of_health, warnings};
pub use removal::of_removal;

use crate::{ClusterStatus, Member, Role, Standing};

use self::limits::{ALARM_FREE_SHARE, ALARM_LAG_ENTRIES};
use wall_clocks::{WallClock, WallClocks};

/// What an alarm is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// This member does not answer.
    Down(u64),
    /// This member answers, but cannot sell.
    Unready(u64),
    /// This member is far behind the leader.
    Behind(u64),
    /// No leader is known.
    NoLeader,
    /// Clocks differ.
    Clocks,
    /// A disk is short of room.
    Disk,
    /// The cluster was restored, and does not sell yet.
    CatchingUp,
    /// Anything else. The sentence says what to do.
    Other,
}

/// Something that an operator should look at.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Alarm {
    /// What it is about.
    pub cause: Cause,
    /// The sentence.
    pub text: String,
}

impl Cause {
    /// The alarm with this cause and this sentence.
    pub fn alarm(self, text: impl Into<String>) -> Alarm {
        Alarm { cause: self, text: text.into() }
    }
}

/// The sentences of [`of_cluster`].
pub fn cluster_alarms(cluster: &ClusterStatus) -> Vec<String> {
    of_cluster(cluster).into_iter().map(|alarm| alarm.text).collect()
}

/// The alarms in one node's view of the cluster.
pub fn of_cluster(cluster: &ClusterStatus) -> Vec<Alarm> {
    let catching_up =
        cluster.catch_up.iter().map(|it| format!("the cluster is catching up after a restore, and sells nothing: {}", it.next));
    let mut alarms: Vec<Alarm> = catching_up.map(|text| Cause::CatchingUp.alarm(text)).collect();
    alarms.extend(cluster.members.iter().flat_map(member_alarms));
    let clock = |member: &Member| WallClock { node: member.id, votes: member.role == Role::Voter, offset_ms: member.clock_offset_ms };
    alarms.extend(WallClocks::new(cluster.members.iter().map(clock)).findings().iter().map(|found| Cause::Clocks.alarm(found.to_string())));
    let is_alone = cluster.members.len() == 1;
    if cluster.leader.is_none() {
        let check = if is_alone { "check its disk, and read its log" } else { "check that a majority of the nodes is running" };
        let text = format!("node {} knows no leader and cannot sell: {check}", cluster.node);
        alarms.push(Cause::NoLeader.alarm(text));
    }
    if cluster.space.orders_stopped {
        let who = if is_alone { "the node" } else { "a majority of the voters is up and" };
        let text = format!("new orders are refused until {who} has disk space; holds can still be confirmed");
        alarms.push(Cause::Disk.alarm(text));
    }
    let short = |node| Cause::Disk.alarm(format!("the disk of node {node} is nearly full: make room or enlarge it"));
    alarms.extend(cluster.space.short.iter().map(short));
    let disk = &cluster.disk;
    if !cluster.space.short.contains(&cluster.node) && (disk.free_bytes as f64) < ALARM_FREE_SHARE * (disk.used_bytes as f64) {
        alarms.push(Cause::Disk.alarm(format!(
            "the disk of node {} is filling up: {} bytes are free, its data has {}",
            cluster.node, disk.free_bytes, disk.used_bytes
        )));
    }
    alarms
}

fn member_alarms(member: &Member) -> Vec<Alarm> {
    let (id, mut alarms) = (member.id, Vec::new());
    if member.standing == Standing::Leaving {
        // It stops as soon as it is removed.
        return alarms;
    }
    if member.alive == Some(false) {
        let text = format!("node {id} does not respond: check that it is running and that the other nodes can reach it");
        alarms.push(Cause::Down(id).alarm(text));
    } else if member.session.is_none() && !member.drained && member.standing == Standing::Member {
        alarms.push(Cause::Unready(id).alarm(format!("node {id} has no session and cannot sell yet")));
    }
    if let Some(lag) = member.lag.filter(|lag| *lag > ALARM_LAG_ENTRIES) {
        alarms.push(Cause::Behind(id).alarm(format!("node {id} is {lag} log entries behind the leader")));
    }
    alarms
}

#[cfg(test)]
mod tests {
    use crate::{Digest, Disk};

    use super::*;

    fn member(id: u64) -> Member {
        let address = String::new;
        Member {
            id,
            role: Role::Voter,
            api: address(),
            admin: address(),
            peer: address(),
            disk_id: None,
            alive: Some(true),
            lag: Some(0),
            session: Some(7),
            clock_offset_ms: Some(-3),
            version: None,
            standing: Standing::Member,
            drained: false,
        }
    }

    fn cluster(members: Vec<Member>) -> ClusterStatus {
        ClusterStatus {
            cluster_id: String::new(),
            node: 1,
            leader: Some(1),
            term: 2,
            applied: 9,
            committed: 9,
            members,
            digest: Digest { index: 9, value: String::new() },
            level: 0,
            disk: Disk { used_bytes: 100, free_bytes: 1_000 },
            space: crate::Space::default(),
            catch_up: None,
            restored_from: Vec::new(),
        }
    }

    #[test]
    fn a_sound_cluster_raises_no_alarm() {
        assert_eq!(cluster_alarms(&cluster(vec![member(1), member(2), member(3)])), Vec::<String>::new());
    }

    #[test]
    fn a_single_node_is_not_sent_to_its_peers() {
        let mut status = cluster(vec![member(1)]);
        (status.leader, status.space.orders_stopped) = (None, true);
        let alarms = cluster_alarms(&status);
        assert!(alarms.len() == 2 && !alarms.concat().contains("majority"), "{alarms:?}");
    }

    #[test]
    fn a_change_of_members_is_no_trouble() {
        let quiet = |member| assert_eq!(member_alarms(&member), []);
        quiet(Member { session: None, drained: true, ..member(2) });
        quiet(Member { session: None, alive: None, standing: Standing::Joining, ..member(2) });
        quiet(Member { session: None, alive: Some(false), standing: Standing::Leaving, ..member(2) });
        assert_eq!(member_alarms(&Member { alive: Some(false), drained: true, ..member(2) }).len(), 1, "its vote is missing");
    }

    #[test]
    fn a_standby_is_an_alarm_only_when_it_is_down_or_lags() {
        let causes = |member: Member| {
            let said = crate::MemberHealth { id: 4, answered: true, reason: Some("it is drained".into()), ..Default::default() };
            let (cluster, health) = (cluster(vec![member]), crate::ClusterHealth { members: vec![said], ..Default::default() });
            of_cluster(&cluster).into_iter().chain(of_health(&cluster, &health)).map(|alarm| alarm.cause).collect::<Vec<_>>()
        };
        let standby = || Member { role: Role::Learner, drained: true, session: None, ..member(4) };
        assert_eq!(causes(standby()), []);
        assert_eq!(causes(Member { alive: Some(false), ..standby() }), [Cause::Down(4)]);
        assert_eq!(causes(Member { lag: Some(100_000), ..standby() }), [Cause::Behind(4)]);
        assert_eq!(causes(Member { role: Role::Voter, ..standby() }), [Cause::Unready(4)]);
    }

    #[test]
    fn each_trouble_is_an_alarm_that_names_its_node() {
        type Cause = fn(&mut ClusterStatus);
        let troubles: [(&str, Cause); 8] = [
            ("node 2 does not respond", |cluster| cluster.members[0].alive = Some(false)),
            ("node 2 has no session", |cluster| cluster.members[0].session = None),
            ("node 2 is 100000 log entries behind", |cluster| cluster.members[0].lag = Some(100_000)),
            ("the clock of node 2 is -8997 ms off", |cluster| cluster.members[0].clock_offset_ms = Some(-9_000)),
            ("node 1 knows no leader", |cluster| cluster.leader = None),
            ("the disk of node 1 is filling up", |cluster| cluster.disk.free_bytes = 1),
            ("the disk of node 2 is nearly full", |cluster| cluster.space.short = vec![2]),
            ("new orders are refused", |cluster| cluster.space.orders_stopped = true),
        ];
        for (wanted, cause) in troubles {
            let mut status = cluster(vec![member(2), member(1), member(3)]);
            cause(&mut status);
            let alarms = cluster_alarms(&status);
            assert!(alarms.len() == 1 && alarms[0].starts_with(wanted), "wanted {wanted:?}, got {alarms:?}");
        }
    }
}
