//! A node that does not sell asks nginx to send a write to another node, but only if the write has had no effect.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_inventory::Answer;
use holdfast_node_access::Root;
use holdfast_node_listen::{Dismissal, in_memory as connect};
use tokio::time::sleep;

use super::fake::Fake;
use super::fast::post;
use super::one;
use super::wire::{Reply, ask};
use crate::app::HttpLimits;
use crate::gate::Gate;
use crate::limits::{DISMISS_UNREADY_AFTER, READINESS_CHECK_EVERY};
use crate::metrics::Metrics;
use crate::port::Unavailable;
use crate::{Entrance, FastOrders, Front};

const REROUTE: &str = "Holdfast-Reroute: yes\r\n";

/// Whether `reply` asks nginx to reroute. Asserts that the empty 403 and `X-Accel-Redirect` only come together, because nginx would pass a
/// 403 without that header on to the buyer.
fn is_rerouted(reply: &Reply) -> bool {
    let is_rerouted = reply.header("x-accel-redirect") == Some("@reroute");
    assert_eq!(is_rerouted, reply.status == "HTTP/1.1 403 Forbidden" && reply.body == "", "{reply:?}");
    is_rerouted
}

#[tokio::test]
async fn of_all_answers_of_the_desk_only_draining_is_rerouted_and_only_on_request() {
    let node = Arc::new(Fake::selling(5));
    let gate = Gate::new(Arc::clone(&node), Metrics::new(), HttpLimits::default(), None);
    let client = || connect(Front::api(&gate), FastOrders::new(&gate));
    let id = ask(&mut client(), &post("held", REROUTE, &one("ann"))).await.body["id"].as_str().unwrap().to_owned();
    let batch = format!(r#"{{"orders":[{}]}}"#, one("bob").replacen('{', r#"{"idempotency_key":"b","#, 1));
    for answer in [Answer::Draining, Answer::OutcomeUnknown, Answer::NoLeader, Answer::Stale, Answer::Overloaded] {
        // The header `TE` makes a request bypass the fast path, and all later ones on its connection too. So each request connects anew.
        for fields in ["", REROUTE, &format!("{REROUTE}TE: trailers\r\n")] {
            let order = post("k", fields, &one("bob"));
            let confirm = format!("POST /v1/orders/{id}/confirm HTTP/1.1\r\nHost: localhost\r\n{fields}\r\n");
            let many = post("k", fields, &batch).replace("/v1/orders", "/v1/orders/batch").replace("Idempotency-Key: k\r\n", "");
            let confirms = post("k", fields, &format!(r#"{{"confirms":[{{"id":"{id}"}}]}}"#));
            let confirms = confirms.replace("/v1/orders", "/v1/orders/confirms").replace("Idempotency-Key: k\r\n", "");
            for request in [order, confirm, many, confirms] {
                node.script.lock().unwrap().push_back(answer);
                let expected = matches!(answer, Answer::Draining) && !fields.is_empty();
                assert_eq!(is_rerouted(&ask(&mut client(), &request).await), expected, "{answer:?} to {request}");
                assert!(node.script.lock().unwrap().is_empty(), "the Desk was not asked: {request}");
            }
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_that_has_been_unready_for_a_while_hands_writes_back_untried_until_it_is_ready() {
    let node = Arc::new(Fake::selling(5));
    let gate = Gate::new(Arc::clone(&node), Metrics::new(), HttpLimits::default(), None);
    tokio::spawn(Arc::clone(&gate).run_dismissal(Dismissal::default(), node.stopping.clone()));
    let are_rerouted = async |fields: &str| {
        let (reached, mut found) = (node.reached.load(Ordering::Relaxed), Vec::new());
        for way in ["", "TE: trailers\r\n"] {
            let mut client = connect(Front::api(&gate), FastOrders::new(&gate));
            found.push(is_rerouted(&ask(&mut client, &post("k", &format!("{fields}{way}"), &one("ann"))).await));
        }
        assert!(found[0] == found[1] && (!found[0] || node.reached.load(Ordering::Relaxed) == reached));
        found[0]
    };
    *node.unavailable.lock().unwrap() = Some(Unavailable::NoLeader);
    sleep(DISMISS_UNREADY_AFTER / 2).await;
    assert!(!are_rerouted(REROUTE).await);
    sleep(DISMISS_UNREADY_AFTER / 2 + 2 * READINESS_CHECK_EVERY).await;
    assert!(are_rerouted(REROUTE).await && !are_rerouted("").await);
    *node.unavailable.lock().unwrap() = None;
    assert!(!are_rerouted(REROUTE).await);
}

#[tokio::test]
async fn writes_are_rerouted_until_a_starting_node_has_its_first_read_index() {
    let (front, fast) = (Entrance::default(), Entrance::default());
    let mut client = connect(front.clone(), fast.clone());
    let (order, read) = (post("k", REROUTE, &one("ann")), format!("GET /v1/time HTTP/1.1\r\nHost: localhost\r\n{REROUTE}\r\n"));
    assert!(is_rerouted(&ask(&mut client, &order).await));
    assert_eq!(ask(&mut client, &read).await.status, "HTTP/1.1 503 Service Unavailable");

    let node = Arc::new(Fake::selling(5));
    node.is_fresh.store(false, Ordering::Relaxed);
    let gate = Gate::requiring_keys(Arc::clone(&node), Metrics::new(), HttpLimits::default(), Root::of(&[7; 32]));
    front.open(Front::api(&gate));
    fast.open(FastOrders::new(&gate));
    assert!(is_rerouted(&ask(&mut client, &order).await));
    node.is_fresh.store(true, Ordering::Relaxed);
    assert_eq!(ask(&mut client, &order).await.status, "HTTP/1.1 401 Unauthorized");
}
