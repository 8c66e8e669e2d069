//! The pages of `docs/reference` are generated from the code, and these tests compare them: a page that is out of date fails.
//!
//! Run the tests with `HOLDFAST_BLESS=1` to write the pages.

mod bounds;

use std::path::Path;

const PROBLEMS_HEAD: &str = "# Problem types

Every error answer of the HTTP interface is `application/problem+json`. Its `type` is `urn:holdfast:problem:<type>`, with a type from this
table. Each body has `type`, `title`, `status`, `detail` and `request_id`, and the extensions in the table.

* **Certainly no effect**: *yes* means that the request changed nothing and never will. Otherwise repeat it with the same Idempotency-Key
  to learn its outcome; [what an answer means](../guarantees.md#what-an-answer-means) has the details.
* **Retry may help**: the same request may succeed later. Wait for the time in `Retry-After` if the answer has one.
* **`pointer`** shows which part of the request is wrong: a JSON pointer into the body (empty for the whole body), `header/<name>`, `path`,
  `query` or `query/<name>`.

Requests that are not valid HTTP/1 get an answer without a body, and the connection closes: 400 for a bad request line or header, 414 for a
path that is too long, 431 for more than 100 headers or more than `http.max_head_bytes` of them.

";

#[test]
fn the_page_of_problems_is_the_generated_one() {
    compare("problems.md", &format!("{PROBLEMS_HEAD}{}", holdfast_api::reference_table()));
}

#[test]
fn the_descriptions_of_the_endpoints_are_the_generated_ones() {
    compare("openapi.json", &holdfast_node_http::openapi_document());
    compare("endpoints.md", &holdfast_node_http::endpoint_table());
}

#[test]
fn the_page_of_configuration_keys_is_the_generated_one() {
    compare("config.md", &holdfast_node::config::reference());
}

#[test]
fn the_page_of_metrics_is_the_generated_one() {
    compare("metrics.md", &holdfast_node::metrics::catalogue::reference());
}

#[test]
fn the_page_of_the_command_line_is_the_generated_one() {
    compare("cli.md", &holdfast_node::cli::reference());
}

#[test]
fn the_page_of_capacities_is_the_generated_one() {
    compare("capacities.md", &holdfast_node_http::capacity_reference());
}

#[test]
fn the_page_of_what_stops_a_sale_is_the_generated_one() {
    compare("selling.md", &holdfast_inventory::selling_reference());
}

#[test]
fn the_page_of_limits_is_the_generated_one() {
    compare("limits.md", &bounds::page(&top()));
}

/// Alerts may only use metrics that a node exports, and each needs a section in the manual.
#[test]
fn every_alert_names_metrics_of_the_catalogue_and_a_section_of_the_manual() {
    let alerts = std::fs::read_to_string(top().join("deploy/prometheus/alerts.yml")).unwrap();
    let manual = std::fs::read_to_string(top().join("docs/operating/alerts.md")).unwrap();
    let known: Vec<&str> = holdfast_node::metrics::catalogue::CATALOGUE.iter().map(|metric| metric.name).collect();
    let unknown: Vec<&str> = metrics_in(&alerts).filter(|name| !is_exported(name, &known)).collect();
    assert!(unknown.is_empty(), "alerts.yml uses {unknown:?}, which no node exports");
    let alerts: Vec<&str> = alerts.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    assert!(!alerts.is_empty());
    for alert in alerts {
        assert!(manual.contains(&format!("## {alert}\n")), "alerts.md has no section {alert}");
    }
}

#[test]
fn at_most_a_dozen_alerts_page() {
    let alerts = std::fs::read_to_string(top().join("deploy/prometheus/alerts.yml")).unwrap();
    assert!((1..=12).contains(&alerts.matches("labels: { severity: page }").count()));
}

/// `increase` and `rate` need two samples, so they miss the event that creates a series.
#[test]
fn every_series_whose_growth_alerts_exists_from_the_start() {
    let alerts = std::fs::read_to_string(top().join("deploy/prometheus/alerts.yml")).unwrap();
    let page = holdfast_node::metrics::Metrics::new().render(&holdfast_node::metrics::Scrape::default());
    let calls = ["increase(", "rate("].into_iter().flat_map(|function| alerts.split(function).skip(1));
    let selectors: Vec<&str> = calls.filter_map(|call| call.split('[').next()).collect();
    assert!(selectors.contains(&r#"holdfast_problems_total{type="internal"}"#), "{selectors:?}");
    for selector in selectors {
        assert!(page.lines().any(|line| line.starts_with(selector) && line.ends_with(" 0")), "a new node does not export {selector}");
    }
}

#[test]
fn the_dashboard_names_metrics_of_the_catalogue() {
    let dashboard = std::fs::read_to_string(top().join("deploy/grafana/holdfast.json")).unwrap();
    let known: Vec<&str> = holdfast_node::metrics::catalogue::CATALOGUE.iter().map(|metric| metric.name).collect();
    let (exported, unknown): (Vec<&str>, Vec<&str>) = metrics_in(&dashboard).partition(|name| is_exported(name, &known));
    assert!(!exported.is_empty() && unknown.is_empty(), "the dashboard uses {unknown:?}, which no node exports");
}

#[test]
fn an_unknown_metric_is_found() {
    let known = ["holdfast_ready", "holdfast_commit_seconds"];
    let named: Vec<&str> = metrics_in("expr: holdfast_ready == 0 or holdfast_redy{a=\"b\"}").collect();
    assert_eq!(named, ["holdfast_ready", "holdfast_redy"]);
    assert!(is_exported("holdfast_commit_seconds_bucket", &known) && !is_exported("holdfast_redy", &known));
}

/// All words that look like a metric's name.
fn metrics_in(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_')
        .filter(|word| word.starts_with("holdfast_") || word.starts_with("process_"))
}

/// Whether a node exports this series. A histogram exports three, with the suffixes below.
fn is_exported(name: &str, known: &[&str]) -> bool {
    let parts = ["_bucket", "_sum", "_count"];
    known.contains(&name) || parts.iter().filter_map(|part| name.strip_suffix(part)).any(|name| known.contains(&name))
}

fn compare(name: &str, generated: &str) {
    let file = top().join("docs/reference").join(name);
    if std::env::var_os("HOLDFAST_BLESS").is_some() {
        std::fs::write(&file, generated).expect("the page can be written");
    }
    let committed = std::fs::read_to_string(&file).unwrap_or_default();
    assert!(committed == generated, "docs/reference/{name} is out of date: run this test with HOLDFAST_BLESS=1");
}

fn top() -> std::path::PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}
