//! Orders that a rate limit refuses.

use std::time::{Duration, Instant};

use holdfast_client::ClientError;
use holdfast_client::api::{Problem, ProblemType};
use serde_json::json;

use crate::script::{Node, Step, accepted, answer, order, with_headers};
use crate::{client, draft};

fn wait(ms: u64) -> Problem {
    let mut problem = Problem::new(ProblemType::RateLimited, "by the script");
    problem.retry_after_ms = Some(ms);
    problem
}

fn limited(ms: u64) -> Step {
    with_headers(&wait(ms), Vec::new())
}

#[tokio::test]
async fn a_short_wait_is_kept_and_no_other_node_is_tried() {
    let (node, other) = (Node::start([limited(300), accepted()]).await, Node::start([accepted()]).await);
    let began = Instant::now();
    client(&[&node, &other]).place_info(&mut draft()).await.unwrap();
    assert!(began.elapsed() >= Duration::from_millis(300));
    assert_eq!((node.seen().len(), other.seen().len()), (2, 0));
}

#[tokio::test]
async fn a_long_wait_is_left_to_the_caller() {
    let node = Node::start([limited(60_000), accepted()]).await;
    let error = client(&[&node]).place_info(&mut draft()).await.unwrap_err();
    assert!(matches!(error, ClientError::Unavailable { .. }), "{error}");
    assert_eq!((error.problem(), node.seen().len()), (Some(&wait(60_000)), 1));
}

#[tokio::test]
async fn an_order_whose_lost_attempt_emptied_the_bucket_is_found() {
    let node = Node::start([Step::Lose, limited(60_000), accepted()]).await;
    assert_eq!(client(&[&node]).place_info(&mut draft()).await.unwrap().order.id, "o-1");
}

#[tokio::test]
async fn one_limited_buyer_does_not_end_the_retries_of_a_batch() {
    let first = json!({ "results": [{ "problem": wait(60_000) }, { "problem": Problem::new(ProblemType::Refilling, "") }] });
    let second = format!(r#"{{"results":[{{"order":{}}}]}}"#, order("o-2"));
    let node = Node::start([answer(200, &first.to_string()), answer(200, &second)]).await;
    let placed = client(&[&node]).place_many_info(&mut [draft(), draft()]).await.unwrap();
    assert!(matches!(&placed[0], Err(ClientError::Unavailable { problem: Some(problem), .. }) if **problem == wait(60_000)));
    assert_eq!(placed[1].as_ref().unwrap().id, "o-2");
}
