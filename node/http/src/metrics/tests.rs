//! Tests that the page `/metrics` matches the catalogue of metrics.

use std::collections::BTreeSet;
use std::time::Duration;

use holdfast_inventory::{Millis, NodeId};

use super::catalogue::{CATALOGUE, Kind};
use super::*;

fn shown() -> String {
    let metrics = Metrics::new();
    metrics.orders.add("accepted", 3);
    metrics.transitions.add("changed", 1);
    metrics.joins.add("joined", 1);
    metrics.problems.add("sold-out", 2);
    metrics.access_refusals.add("no-key", 4);
    metrics.limit_refusals.add("buyer", 5);
    metrics.batch_requests.record(17.0);
    metrics.group_batches.record(2.0);
    metrics.commit_seconds.record(0.003);
    for micros in [1_000, 1_001, 6_000_000] {
        metrics.request_seconds.record(Duration::from_micros(micros));
    }
    for counter in [&metrics.reproposals, &metrics.refills, &metrics.probes, &metrics.sessions] {
        counter.increment(1);
    }
    let sku = SkuNumbers {
        sku: "tee-m".into(),
        is_sale: false,
        is_closed: false,
        stock: Some(10),
        offered: Some(7),
        pool: 4,
        slices: 3,
        own_slice: 1,
        held: 2,
        confirmed: 1,
        waiting: Some(7),
        awaits_number: false,
        free_seats: Some(4),
        blocked_seats: 2,
    };
    let odd = SkuNumbers { sku: r#"5" \ größer"#.into(), ..sku.clone() };
    let members = vec![MemberVote { node: NodeId(3), state: "gone", votes: false }];
    let skus = vec![sku, odd];
    let scrape = Scrape { skus, members, lags: vec![(NodeId(2), 5)], expiry_lag: Millis(1_500), disk_free: 9, ..Scrape::default() };
    let scrape = Scrape { round_trips: vec![(NodeId(2), Duration::from_micros(250))], sync: Some(Duration::from_millis(4)), ..scrape };
    metrics.render(&Scrape { clock_offsets_ms: vec![(2, -1_500)], lag_times: vec![(NodeId(2), Millis(2_500))], ..scrape })
}

#[test]
fn a_node_shows_exactly_what_the_catalogue_lists() {
    let page = shown();
    let shown: BTreeSet<&str> = page.lines().filter_map(|l| l.strip_prefix("# TYPE ")).filter_map(|l| l.split(' ').next()).collect();
    let listed: BTreeSet<&str> = CATALOGUE.iter().map(|metric| metric.name).collect();
    assert_eq!(shown, listed);
}

#[test]
fn numbers_carry_their_labels_and_units() {
    let page = shown();
    for expected in [
        "holdfast_orders_total{outcome=\"accepted\"} 3",
        "holdfast_problems_total{type=\"sold-out\"} 2",
        "holdfast_pool_units{sku=\"tee-m\"} 4",
        r#"holdfast_pool_units{sku="5\" \\ größer"} 4"#,
        "holdfast_raft_member_lag_entries{node=\"2\"} 5",
        "holdfast_raft_member_lag_seconds{node=\"2\"} 2.5",
        "holdfast_member_votes{member=\"3\",state=\"gone\"} 0",
        "holdfast_expiry_lag_seconds 1.5",
        "holdfast_round_trip_seconds{member=\"2\"} 0.00025",
        "holdfast_log_sync_seconds 0.004",
        concat!("holdfast_build_info{version=\"", env!("CARGO_PKG_VERSION"), "\"} 1"),
        "holdfast_batch_requests_bucket{le=\"32\"} 1",
        "# TYPE holdfast_request_seconds histogram",
        "holdfast_request_seconds_bucket{le=\"0.0005\"} 0",
        "holdfast_request_seconds_bucket{le=\"0.001\"} 1",
        "holdfast_request_seconds_bucket{le=\"5\"} 2",
        "holdfast_request_seconds_bucket{le=\"+Inf\"} 3",
        "holdfast_request_seconds_sum 6.002001",
        "holdfast_request_seconds_count 3",
    ] {
        assert!(page.lines().any(|line| line == expected), "{expected} not in\n{page}");
    }
    assert!(!page.contains("\nholdfast_memory_free_bytes"), "an unknown number must not read as 0");
}

/// Counters must be exported as 0 at first, because Prometheus does not count the first sample of a series as an increase. In a flash sale,
/// a series that appeared only with its first count could lose most orders that way.
#[test]
fn every_counter_and_every_label_value_that_the_catalogue_names_exists_before_its_first_count() {
    let page = Metrics::new().render(&Scrape::default());
    let counted = [c::ORDERS, c::TRANSITIONS, c::JOINS, c::ACCESS_REFUSALS, c::LIMIT_REFUSALS];
    for (metric, value) in counted.iter().flat_map(|metric| metric.help.split('`').skip(1).step_by(2).map(move |value| (metric, value))) {
        let values = if value == c::PROBLEMS.name { vec!["sold-out", "order-dropped", "buyer-share"] } else { vec![value] };
        for value in values.into_iter().filter(|value| !["observe", "keys"].contains(value)) {
            assert!(page.contains(&format!("{}{{{}=\"{value}\"}} 0\n", metric.name, metric.labels)), "{} lacks {value}", metric.name);
        }
    }
    for metric in CATALOGUE.iter().filter(|metric| metric.kind != Kind::Gauge) {
        assert!(page.lines().any(|line| line.starts_with(metric.name)), "{} is missing", metric.name);
    }
}
