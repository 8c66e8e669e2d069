//! Tests how the client follows the change feed when it has to reconnect.

use holdfast_client::api::{EventId, EventQuery, FeedChange, FeedEvent, ProblemType, headers};
use holdfast_client::{ClientError, FeedError, Holdfast};

use crate::client;
use crate::script::{Node, Step, answer, problem};

fn event(index: u64, position: u16) -> String {
    format!(
        "id: {index}-{position}\nevent: sold-out\ndata: {{\"index\":{index},\"position\":{position},\"at\":\"2026-11-20T12:00:00.000Z\",\"type\":\"sold-out\",\"sku\":\"s\"}}\n\n"
    )
}

#[tokio::test]
async fn a_feed_goes_on_at_the_next_node_after_the_last_event() {
    let first = Node::start([answer(200, &format!(": hello\n\n{}{}id: 9-0\ndata: {{\"unfin", event(7, 0), event(7, 1)))]).await;
    let second = Node::start([problem(ProblemType::Stale), answer(200, &format!("{}{}", event(7, 1), event(8, 0)))]).await;
    let mut feed = client(&[&first, &second]).events(&EventQuery { from: Some(5), buyer: None });
    let mut ids = Vec::new();
    for _ in 0..3 {
        let FeedEvent::Change(event) = feed.next_or_gap().await.unwrap() else { panic!("a gap") };
        assert_eq!(event.change, FeedChange::sold_out("s".into()));
        ids.push((event.index, event.position));
    }
    assert_eq!(ids, [(7, 0), (7, 1), (8, 0)], "each once");
    assert_eq!(feed.last_id(), Some(EventId { index: 8, position: 0 }));
    assert_eq!((first.seen()[0].target.as_str(), first.seen()[0].header(headers::LAST_EVENT_ID)), ("/v1/events?from=5", ""));
    assert!(second.seen().iter().all(|seen| seen.header(headers::LAST_EVENT_ID) == "7-1"));
}

#[tokio::test]
async fn a_feed_that_breaks_before_its_first_event_goes_on_where_it_began() {
    let first = Node::start([answer(200, "retry: 1000\nid: 6-65535\n\nid: 7-0\ndata: {\"unfin")]).await;
    let second = Node::start([answer(200, &event(7, 0))]).await;
    let mut feed = client(&[&first, &second]).events(&EventQuery::default());
    assert_eq!(feed.next_or_gap().await.unwrap().id().index, 7);
    assert_eq!(second.seen()[0].header(headers::LAST_EVENT_ID), "6-65535");
}

#[tokio::test]
async fn a_feed_that_gets_other_addresses_leaves_only_a_node_that_is_not_sound() {
    for (sound, next, continued_after) in [(2, 8, "8-0"), (1, 9, "7-0")] {
        let used = Node::start([answer(200, &format!("{}{}", event(7, 0), event(8, 0)))]).await;
        let returned = Node::start([answer(200, &format!("{}{}", event(9, 0), event(10, 0)))]).await;
        let mut feed = client(&[&used, &returned]).events(&EventQuery::default());
        assert_eq!(feed.next_or_gap().await.unwrap().id().index, 7);
        feed.move_to(&client(&[&returned, &used]), sound);
        assert_eq!(feed.next_or_gap().await.unwrap().id().index, next);
        assert_eq!(feed.next_or_gap().await.unwrap().id().index, next + 1);
        assert_eq!((used.seen().len(), returned.seen()[0].header(headers::LAST_EVENT_ID)), (1, continued_after));
    }
}

#[tokio::test]
async fn each_event_has_the_cluster_of_its_connection() {
    let named = |cluster: &str, index| Step::Answer {
        status: 200,
        headers: vec![(headers::HOLDFAST_CLUSTER, cluster.into())],
        body: event(index, 0),
    };
    let (first, second) = (Node::start([named("a", 7)]).await, Node::start([named("b", 8)]).await);
    let mut feed = client(&[&first, &second]).events(&EventQuery::default());
    for (index, cluster) in [(7, "a"), (8, "b")] {
        assert_eq!((feed.next_or_gap().await.unwrap().id().index, feed.cluster_id()), (index, Some(cluster)));
    }
}

#[tokio::test]
async fn a_feed_ends_at_another_cluster_before_that_has_an_event() {
    let of = |cluster: &str, body| Step::Answer { status: 200, headers: vec![(headers::HOLDFAST_CLUSTER, cluster.into())], body };
    let node = Node::start([of("a", event(7, 0)), of("b", String::new()), of("b", event(90, 0)), of("b", event(90, 0))]).await;
    let holdfast = Holdfast::from(client(&[&node]));
    let is_changed = |error| matches!(error, FeedError::ClusterChanged { cluster_id, .. } if cluster_id == "b");
    let mut feed = holdfast.events(&EventQuery::default());
    let last = feed.next().await.unwrap().id();
    assert!(is_changed(feed.next().await.unwrap_err()));
    assert_eq!((feed.last_id(), feed.cluster_id()), (Some(last), Some("a")));

    let resumed = |cluster: &str| holdfast.events(&EventQuery::default()).after(Some(last)).of_cluster(Some(cluster.into()));
    assert!(is_changed(resumed("a").next().await.unwrap_err()));
    assert_eq!(resumed("b").next().await.unwrap().id().index, 90);
}

#[tokio::test]
async fn a_refused_feed_says_why() {
    let node = Node::start([problem(ProblemType::Malformed)]).await;
    let error = client(&[&node]).events(&EventQuery::default()).next_or_gap().await.unwrap_err();
    assert!(matches!(error, ClientError::Refused(_)), "{error}");
}

#[tokio::test]
async fn a_feed_that_nobody_gives_is_unavailable() {
    let node = Node::start([problem(ProblemType::NoLeader)]).await;
    let error = client(&[&node]).events(&EventQuery::default()).next_or_gap().await.unwrap_err();
    assert!(matches!(error, ClientError::Unavailable { .. }), "{error}");
}

#[tokio::test]
async fn data_that_is_no_event_breaks_the_contract() {
    let node = Node::start([answer(200, "data: nonsense\n\n")]).await;
    let error = client(&[&node]).events(&EventQuery::default()).next_or_gap().await.unwrap_err();
    assert!(matches!(error, ClientError::Protocol { .. }), "{error}");
}

#[tokio::test]
async fn a_feed_after_the_last_handled_event_repeats_the_one_whose_handler_failed() {
    let node = Node::start([answer(200, &format!("{}{}", event(7, 0), event(7, 1)))]).await;
    let follow = |handled| client(&[&node]).events(&EventQuery { from: Some(0), buyer: None }).after(handled);
    let mut feed = follow(None);
    let (handled, failed) = (feed.next_or_gap().await.unwrap().id(), feed.next_or_gap().await.unwrap().id());
    assert_eq!(follow(Some(handled)).next_or_gap().await.unwrap().id(), failed);
    assert_eq!(node.seen()[1].header(headers::LAST_EVENT_ID), "7-0");
}

#[tokio::test]
async fn the_empty_feeds_of_a_proxy_without_nodes_end_as_unavailable() {
    let proxy = Node::start([answer(200, "retry: 5000\n\n")]).await;
    let error = client(&[&proxy]).events(&EventQuery::default()).next_or_gap().await.unwrap_err();
    assert!(matches!(error, ClientError::Unavailable { .. }), "{error}");
}
