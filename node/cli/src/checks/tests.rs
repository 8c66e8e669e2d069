//! Tests that each check finds its fault in the responses of an otherwise healthy cluster. `tests/faults/doctor.py` uses real nodes.

use holdfast_api::alarms::{of_certificates, of_cluster, of_health};
use holdfast_client::api::{AccessMode, ClusterHealth, NodeFacts, Role, RoundTrip, SaleState, SkuKind};
use holdfast_inventory::Level;
use serde_json::{from_value, json};

use super::*;

const DAY: u64 = 86_400_000;
const NOW: u64 = 20_000 * DAY;

fn sku(name: &str, available: u64, sale: Option<&str>) -> SkuInfo {
    let sku = json!({
        "sku": name, "stock": available, "available": available, "held": 0, "confirmed": 0, "mode": "pooled", "state": "not_open",
        "per_buyer_limit": 2, "hold_ttl_ms": 1000, "late_confirm": "refuse", "version": 1, "index": 1, "sale": sale,
    });
    from_value(sku).unwrap()
}

fn sound() -> Case {
    let member =
        |id| json!({ "id": id, "role": "voter", "api": "", "admin": "", "peer": "", "alive": true, "session": 1, "clock_offset_ms": 0 });
    let cluster = json!({
        "cluster_id": "", "node": 1, "leader": 1, "term": 1, "applied": 1, "committed": 1, "members": ([1, 2, 3].map(member)),
        "digest": { "index": 1, "value": "" }, "level": Level::NEWEST.0, "disk": { "used_bytes": 0, "free_bytes": 1 },
    });
    let mut facts = NodeFacts::default();
    (facts.access, facts.certificate_ends_at, facts.last_backup_at) =
        (AccessMode::Keys, Some(Time(NOW + 32 * DAY)), Some(Time(NOW - 300_000)));
    (facts.tls_only, facts.has_cluster_secret, facts.newest_level) = (true, true, Level::NEWEST.0);
    (facts.sync_us, facts.round_trips) = (Some(50_000), vec![RoundTrip::new(2, 50_000), RoundTrip::new(3, 300)]);
    (facts.memory_free_bytes, facts.disk_free_bytes, facts.disk_reserve_bytes) = (Some(470_000_000), 1_210_000_000, 100_000_000);
    (facts.remembered_orders, facts.max_orders, facts.is_journaled) = (5, 1_000_005, true);
    let members = [1, 2, 3].map(|id| json!({ "id": id, "answered": true, "ready": true, "facts": facts }));
    let health = json!({ "node": 1, "members": members, "lost": [], "last_erasure": { "index": 1, "at": Time(NOW) } });
    let (cluster, health) = (from_value(cluster).unwrap(), Some(from_value(health).unwrap()));
    let state = ClusterState { cluster, audits: Vec::new(), alarms: Vec::new(), changes: Vec::new(), access: None, health };
    Case { state, skus: Ok(vec![sku("tee", 1_000_000, None)]), orders: None, now: Time(NOW) }
}

fn health(case: &mut Case) -> &mut ClusterHealth {
    case.state.health.as_mut().unwrap()
}

/// The configuration and resources that node 2 reports.
fn facts(case: &mut Case) -> &mut NodeFacts {
    health(case).members[1].facts.as_mut().unwrap()
}

fn skus(case: &mut Case) -> &mut Vec<SkuInfo> {
    case.skus.as_mut().unwrap()
}

/// Lets `plant` modify a healthy cluster, runs all checks, and returns the findings with this verdict as `check: problem fix`.
fn found(verdict: Verdict, plant: impl Fn(&mut Case)) -> Vec<String> {
    let mut case = sound();
    plant(&mut case);
    case.state.alarms = of_cluster(&case.state.cluster);
    case.state.alarms.extend(case.state.health.iter().flat_map(|health| of_health(&case.state.cluster, health)));
    let of_check = |check: &Check| {
        let findings = check.run(&case).into_iter().filter(|finding| finding.verdict == verdict);
        findings.map(|finding| format!("{check}: {} {}", finding.problem, finding.fix)).collect::<Vec<_>>()
    };
    Check::value_variants().iter().flat_map(of_check).collect()
}

fn checks(findings: &[String]) -> String {
    findings.iter().map(|finding| finding.split(':').next().unwrap()).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_cluster_just_within_every_bound_has_no_finding() {
    assert_eq!([Verdict::Fault, Verdict::Unchecked].map(|verdict| found(verdict, |_| {})).concat(), Vec::<String>::new());
    assert_eq!(peer_traffic(&sound().state), PeerTraffic::Encrypted);
}

#[test]
fn one_machine_is_a_risk_but_a_growth_that_has_stopped_is_a_fault() {
    let alone = |case: &mut Case| {
        case.state.cluster.members.truncate(1);
        health(case).members.truncate(1);
    };
    assert_eq!([Verdict::Fault, Verdict::Unchecked].map(|verdict| found(verdict, alone)).concat(), Vec::<String>::new());
    assert_eq!(checks(&found(Verdict::Ok, alone)), "voters voters");
    let half_grown = |case: &mut Case| case.state.cluster.members[1..].iter_mut().for_each(|member| member.role = Role::Learner);
    assert!(found(Verdict::Fault, half_grown)[0].contains("`holdfast member promote 2`"));
}

#[test]
fn a_held_upgrade_is_a_risk_and_a_member_that_is_silent_meanwhile_is_named_once() {
    let held = |case: &mut Case| (case.state.cluster.level, facts(case).holds_upgrade) = (Level::PREVIOUS.0, true);
    assert_eq!(found(Verdict::Fault, held), [""; 0]);
    assert!(found(Verdict::Ok, held).iter().any(|risk| risk.starts_with("level: node 2 holds the upgrade back")));
    let mut case = sound();
    case.state.cluster.level = Level::PREVIOUS.0;
    health(&mut case).members[1].facts = None;
    assert_eq!(Check::Level.run(&case).iter().map(|finding| finding.verdict).collect::<Vec<_>>(), [Verdict::Unchecked]);
}

#[test]
fn each_fault_is_found_alone_and_names_a_command_or_a_setting() {
    type Plant = fn(&mut Case);
    let faults: [(&str, Plant); 22] = [
        ("voters: 2 of 2 voters up", |case| case.state.cluster.members[2].role = Role::Learner),
        ("access: node 2: no key", |case| facts(case).access = AccessMode::Observe),
        ("traffic: node 2: no TLS", |case| facts(case).certificate_ends_at = None),
        ("traffic: node 2: plain HTTP", |case| facts(case).tls_only = false),
        ("traffic: there is no cluster secret", |case| facts(case).has_cluster_secret = false),
        ("traffic: node 2: a second cluster secret", |case| facts(case).accepts_other_secret = true),
        ("certificates: node 2: its certificate ends", |case| facts(case).certificate_ends_at = Some(Time(NOW + 29 * DAY))),
        ("certificates: node 2: its certificate ended", |case| facts(case).certificate_ends_at = Some(Time(NOW - 1))),
        ("certificates: node 2: the certificate or key", |case| facts(case).tls_files_unusable = true),
        ("clocks: the clock of node 2", |case| case.state.cluster.members[1].clock_offset_ms = Some(501)),
        ("sync: node 2", |case| facts(case).sync_us = Some(50_001)),
        ("round-trips: node 2", |case| health(case).members[0].facts.as_mut().unwrap().round_trips[0].us += 1),
        ("cap: max_orders leaves room for 999999 of", |case| facts(case).remembered_orders += 1),
        ("memory: node 2", |case| facts(case).memory_free_bytes = Some(469_999_999)),
        ("memory: node 2", |case| facts(case).memory_room_orders = Some(999_999)),
        ("disk: node 2", |case| facts(case).disk_reserve_bytes += 1),
        ("disk: node 2", |case| facts(case).backup_growth_bytes = Some(0)),
        ("level: node 2: its history from before", |case| facts(case).is_journaled = false),
        ("settings: node 2", |case| facts(case).differing_settings = vec!["orders.max_orders".into()]),
        ("backup: the last backup", |case| case.now.0 += 1),
        ("scrub: node 2", |case| facts(case).orders_unscrubbed = true),
        ("tokens: tee: no hold time", |case| skus(case)[0].hold_ttl_ms = 0),
    ];
    for (wanted, plant) in faults {
        let faults = found(Verdict::Fault, plant);
        assert!(faults.len() == 1 && faults[0].starts_with(wanted) && faults[0].contains('`'), "wanted {wanted:?}, got {faults:?}");
    }
}

#[test]
fn each_overdue_monitor_fails_its_own_check_and_a_clock_that_is_behind_hides_no_old_backup() {
    use holdfast_client::api::Monitor;
    let kinds = [MonitorKind::BackupLog, MonitorKind::BackupBase, MonitorKind::BackupCheck, MonitorKind::Offsite, MonitorKind::Webhook];
    for (kind, wanted) in kinds.into_iter().zip(["backup", "bases", "backup-files", "offsite", "webhooks"]) {
        let monitor = |name: &str, due| Monitor::new(kind, name.into(), None, Time(due), Time(NOW));
        let findings = found(Verdict::Fault, |case| health(case).monitors = vec![monitor("sound", NOW), monitor("late", NOW - 1)]);
        assert!(checks(&findings) == wanted && findings[0].contains("`holdfast monitor remove late`"), "{findings:?}");
    }
    let first = Monitor::new(MonitorKind::Offsite, "new".into(), None, Time(NOW), Time(NOW));
    assert_eq!(checks(&found(Verdict::Unchecked, |case| health(case).monitors = vec![first.clone()])), "offsite");
    assert!(!Check::Offsite.is_set_up(&sound().state) && Check::Backup.is_set_up(&sound().state));
    assert_eq!(checks(&found(Verdict::Fault, |case| health(case).now = Some(Time(NOW + 1)))), "backup");
}

#[test]
fn the_scrub_after_a_drop_is_no_fault_while_it_is_on_schedule() {
    assert_eq!(found(Verdict::Fault, |case| (facts(case).log_unscrubbed, facts(case).is_scrubbing_drop) = (true, true)), [""; 0]);
}

#[test]
fn a_voter_that_is_stuck_is_no_spare() {
    let faults = found(Verdict::Fault, |case| health(case).members[1].reason = Some("it rains".into()));
    assert!(
        checks(&faults) == "nodes voters" && faults[0].starts_with("nodes: node 2 is not ready") && faults[0].contains('`'),
        "{faults:?}"
    );
    assert!(faults[1].contains("2 of 3 voters up") && faults[1].contains("repair node 2"), "{faults:?}");
    assert_eq!(checks(&found(Verdict::Fault, |case| case.state.cluster.members[1].lag = Some(20_000))), "nodes voters");
}

#[test]
fn a_certificate_is_an_alarm_from_two_weeks_before_its_end() {
    let (case, end) = (sound(), NOW + 32 * DAY);
    let alarms = |now| of_certificates(case.state.health.as_ref().unwrap(), Time(now));
    assert_eq!([end - 14 * DAY, end - 14 * DAY + 1, end + DAY].map(|now| alarms(now).len()), [0, 3, 3]);
    assert!(alarms(end - 1)[0].text.contains("node 1 ends at") && alarms(end)[0].text.contains("node 1 ended at"));
}

#[test]
fn a_capacity_that_fills_up_is_found_once() {
    let filling = |case: &mut Case| {
        let one =
            |name, warning| json!({ "name": name, "used": 8, "limit": 10, "warning": warning, "alarm": false, "way_out": "raise it" });
        health(case).capacities = from_value(json!([one("orders", Some("A")), one("skus", None), one("maps", Some("B"))])).unwrap();
    };
    assert_eq!(found(Verdict::Fault, filling), ["cap: A raise it", "cap: B raise it"]);
    let with_expected = found(Verdict::Fault, |case| {
        filling(case);
        facts(case).remembered_orders += 1;
    });
    assert!(matches!(&with_expected[..], [cap, maps] if cap.contains("leaves room") && maps == "cap: B raise it"), "{with_expected:?}");
}

#[test]
fn a_fix_assumes_neither_the_round_of_a_rotation_nor_the_place_of_a_directory() {
    let rotation = found(Verdict::Fault, |case| facts(case).accepts_other_secret = true).concat();
    assert!(rotation.contains("the new secret in `cluster.secret_file`, and only then remove"), "{rotation}");
    let scrub = found(Verdict::Fault, |case| facts(case).orders_unscrubbed = true);
    assert!(scrub.concat().contains("it cleans that within a day"), "{scrub:?}");
}

#[test]
fn what_a_silent_node_would_report_is_not_checked() {
    let silence = |case: &mut Case| {
        let member = &mut health(case).members[1];
        (member.answered, member.facts) = (false, None);
    };
    let faults = found(Verdict::Fault, silence);
    assert!(checks(&faults) == "nodes voters" && faults[0].contains("systemctl start holdfast@2"), "{faults:?}");
    assert!(["journalctl -u holdfast@2", "network", "secret"].iter().all(|cause| faults[0].contains(cause)), "it may run: {faults:?}");
    assert_eq!(checks(&found(Verdict::Unchecked, silence)), "access traffic certificates sync memory disk level settings scrub");
}

#[test]
fn a_slow_standby_far_away_is_no_fault() {
    let faults = found(Verdict::Fault, |case| {
        let (mut member, mut said) = (case.state.cluster.members[2].clone(), health(case).members[2].clone());
        (member.id, member.role, member.drained, member.session) = (4, Role::Learner, true, None);
        (said.id, said.reason) = (4, Some("an operator has drained this node".into()));
        said.facts.as_mut().unwrap().sync_us = Some(900_000);
        health(case).members[0].facts.as_mut().unwrap().round_trips.push(RoundTrip::new(4, 200_000));
        case.state.cluster.members.push(member);
        health(case).members.push(said);
    });
    assert_eq!(faults, Vec::<String>::new());
}

/// Sets up a sale of 100 units that contains a SKU of 30 units and an unlimited SKU, and a closed SKU outside the sale. None has a limit
/// per buyer.
fn with_sale(case: &mut Case) {
    let mut all = vec![sku("the gig", 100, None), sku("front", 30, Some("the gig")), sku("back", 9, Some("the gig")), sku("old", 7, None)];
    (all[0].kind, all[2].unlimited, all[3].state) = (SkuKind::Sale, true, SaleState::Closed);
    for sku in &mut all {
        sku.per_buyer_limit = None;
    }
    case.skus = Ok(all);
}

#[test]
fn the_expected_orders_are_the_units_that_buyers_can_get() {
    let mut case = sound();
    with_sale(&mut case);
    assert_eq!(case.expected_orders(), Some(100));
    skus(&mut case)[0].unlimited = true;
    assert_eq!((case.expected_orders(), Check::Cap.run(&case)[0].verdict), (None, Verdict::Unchecked));
    skus(&mut case)[2].unlimited = false;
    assert_eq!(case.expected_orders(), Some(39));
    case.orders = Some(u64::MAX);
    assert_eq!([Check::Cap, Check::Memory, Check::Disk].map(|check| check.run(&case).len()), [1, 3, 3]);
}

#[test]
fn one_limit_on_a_sale_protects_its_goods() {
    let faults = found(Verdict::Fault, with_sale);
    assert!(faults.len() == 1 && faults[0].starts_with("tokens: 'the gig': ") && faults[0].contains("sku set 'the gig' --"), "{faults:?}");
    let limited = found(Verdict::Fault, |case| {
        with_sale(case);
        skus(case)[0].per_buyer_limit = Some(4);
    });
    assert_eq!(limited, Vec::<String>::new());
}
