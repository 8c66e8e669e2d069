//! Which calls are joined, and when they go out.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use holdfast_client::api::{Credential, Problem, ProblemType, paths};
use holdfast_client::{Client, ClientConfig, ClientError, IdempotencyKey, OrderDraft};
use tokio::task::JoinSet;

use crate::draft;
use crate::joined::{name, result, results, singles, wrapped};
use crate::script::{Node, Seen, Step, answer, order, time};

/// Starts a node that accepts every call, and uses an order's idempotency key as its id. It never answers the idempotency key `hung`.
async fn node() -> Node {
    let own = |single: &Seen| if name(single) == "hung" { Step::Hang } else { answer(200, &order(name(single))) };
    let all = move |calls: Vec<Seen>| results(&calls.iter().map(|call| result(&own(call)).unwrap()).collect::<Vec<_>>(), Vec::new());
    Node::answering(move |seen| singles(seen).map_or_else(|| own(seen), all), time()).await
}

/// A client whose timeout is so long that no attempt times out during a test.
fn patient(node: &Node) -> Client {
    Client::new(ClientConfig { attempt_timeout: Duration::from_mins(5), ..ClientConfig::with_api([&node.url]) }).unwrap()
}

fn place(client: &Client, key: &str, draft: OrderDraft) -> impl Future<Output = ()> + use<> {
    let (client, mut draft) = (client.clone(), draft.under(IdempotencyKey::new(key).unwrap()));
    async move { assert_eq!(client.place_info(&mut draft).await.unwrap().order.id, draft.key().as_str()) }
}

async fn place_all(client: &Client, count: usize, draft: impl Fn() -> OrderDraft) {
    (0..count).map(|number| place(client, &format!("k{number}"), draft())).collect::<JoinSet<_>>().join_all().await;
}

/// The number of joined calls in each request that `node` received, sorted. A request that is not joined counts as 0.
fn sizes(node: &Node) -> Vec<usize> {
    let mut sizes: Vec<_> = node.seen().iter().map(|seen| singles(seen).map_or(0, |calls| calls.len())).collect();
    sizes.sort_unstable();
    sizes
}

#[tokio::test]
async fn calls_one_after_the_other_go_alone() {
    let node = node().await;
    let client = patient(&node);
    for _ in 0..5 {
        place_all(&client, 1, draft).await;
    }
    assert_eq!(sizes(&node), [0; 5]);
}

#[tokio::test]
async fn a_crowd_fills_requests_up_to_their_bounds_and_each_call_gets_its_own_order() {
    let (small, large) = (node().await, node().await);
    place_all(&patient(&small), 600, draft).await;
    assert_eq!(sizes(&small).iter().map(|size| size.max(&1)).sum::<usize>(), 600);
    assert!(sizes(&small).last() == Some(&256) && sizes(&small).len() < 20, "{:?}", sizes(&small));
    place_all(&patient(&large), 200, || draft().presale("x".repeat(1_000))).await;
    assert!(large.seen().iter().all(|seen| seen.body.len() < 64 << 10) && sizes(&large).len() < 20, "{:?}", sizes(&large));
}

#[tokio::test]
async fn requests_that_hang_hold_up_no_call_for_long() {
    let node = node().await;
    let client = patient(&node);
    let _hung: JoinSet<_> = (0..2).map(|_| place(&client, "hung", draft())).collect();
    node.sees(2).await;
    let calls = async { tokio::join!(place_all(&client, 1, draft), async { client.confirm_payment("o", "p").await.unwrap() }) };
    tokio::time::timeout(Duration::from_secs(20), calls).await.unwrap();
    assert_eq!(sizes(&node), [0; 4]);
}

#[tokio::test]
async fn a_call_that_is_dropped_while_it_waits_is_never_sent() {
    let node = node().await;
    let client = patient(&node);
    client.gather(2);
    assert!(tokio::time::timeout(Duration::from_millis(1), place(&client, "dropped", draft())).await.is_err());
    place(&client, "kept", draft()).await;
    assert_eq!(singles(&node.seen()[0]).unwrap().iter().map(name).collect::<Vec<_>>(), ["kept"]);
}

#[tokio::test]
async fn the_option_tokens_and_changes_keep_calls_alone() {
    let node = node().await;
    let client = patient(&node);
    place_all(&client.clone().with_join_calls(false), 8, draft).await;
    place_all(&client.with_credential(&Credential::new("eyJh.eyJz.c2ln")).unwrap(), 8, draft).await;
    for change in [
        |draft: OrderDraft| draft.replacing("o"),
        |draft: OrderDraft| draft.if_units(1),
        OrderDraft::any_age,
        OrderDraft::without_restock,
        OrderDraft::house,
    ] {
        place_all(&client, 8, || change(draft())).await;
    }
    assert_eq!(sizes(&node), [0; 56]);
}

#[tokio::test]
async fn only_calls_with_the_same_key_share_a_request() {
    let node = node().await;
    let (client, mut calls) = (patient(&node), JoinSet::new());
    let shops = ["a", "b"].map(|shop| (shop, client.with_credential(&Credential::new(&format!("{shop}.1.s"))).unwrap()));
    for (number, (shop, client)) in shops.iter().cycle().take(20).enumerate() {
        calls.spawn(place(client, &format!("{shop}{number}"), draft()));
    }
    calls.join_all().await;
    let joined: Vec<_> = node.seen().iter().filter_map(singles).flatten().collect();
    assert!(!joined.is_empty() && joined.iter().all(|call| call.header("authorization") == format!("Bearer {}.1.s", &name(call)[..1])));
}

#[tokio::test]
async fn an_upgraded_node_gets_joined_calls_again() {
    let node =
        Node::answering(|seen| if seen.target == paths::ORDERS { answer(201, &order(seen.key())) } else { answer(400, "") }, time()).await;
    let client = patient(&node);
    client.gather(1);
    place_all(&client, 1, draft).await;
    place_all(&client, 1, draft).await;
    assert_eq!(sizes(&node), [0, 0, 1]);
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(10)).await;
    tokio::time::resume();
    place_all(&client, 1, draft).await;
    assert_eq!(sizes(&node), [0, 0, 0, 1, 1]);
}

#[tokio::test]
async fn the_calls_of_a_lost_request_pay_for_one_retry_together() {
    let node = losing_five(|call| answer(201, &order(call.key()))).await;
    let client = Client::new(ClientConfig { retry_burst: 1, retries_per_hundred_calls: 0, ..ClientConfig::with_api([&node.url]) }).unwrap();
    client.gather(5);
    place_all(&client, 5, draft).await;
    assert_eq!(sizes(&node), [1, 1, 1, 1, 1, 5]);
}

/// Starts a node that loses the request of five calls, and answers the joined retry of each with `step`.
async fn losing_five(step: fn(&Seen) -> Step) -> Node {
    Node::answering(move |seen| if let [call] = &singles(seen).unwrap()[..] { wrapped(step(call)) } else { Step::Lose }, time()).await
}

fn problem(kind: ProblemType) -> Step {
    let problem = Problem::new(kind, "");
    Step::Answer { status: problem.status, headers: Vec::new(), body: serde_json::to_string(&problem).unwrap() }
}

/// A client that joins five calls into one request, and has a budget of only `retry_burst` retries.
fn frugal(node: &Node, retry_burst: u32) -> Client {
    let client = Client::new(ClientConfig { retry_burst, retries_per_hundred_calls: 0, ..ClientConfig::with_api([&node.url]) }).unwrap();
    client.gather(5);
    client
}

#[tokio::test]
async fn the_calls_of_a_request_pay_together_for_each_round_of_retries() {
    // The retries go in five requests. Each of those pays for itself if it finds the node in trouble.
    for (kind, refusals, retries) in [(ProblemType::Draining, 1, 1), (ProblemType::RateLimited, 2, 2), (ProblemType::Draining, 2, 6)] {
        let counts: [AtomicUsize; 5] = Default::default();
        let own = move |call: &Seen| {
            let is_refused = counts[call.key()[1..].parse::<usize>().unwrap()].fetch_add(1, Ordering::Relaxed) < refusals;
            result(&if is_refused { problem(kind) } else { answer(201, &order(call.key())) }).unwrap()
        };
        let script = move |seen: &Seen| results(&singles(seen).unwrap().iter().map(&own).collect::<Vec<_>>(), Vec::new());
        let node = Node::answering(script, time()).await;
        place_all(&frugal(&node, retries), 5, draft).await;
        assert_eq!(node.seen().len(), 1 + 5 * refusals);
    }
}

#[tokio::test]
async fn a_malformed_call_is_refused_at_once_after_its_request_was_lost() {
    let node = losing_five(|_| problem(ProblemType::Malformed)).await;
    let client = frugal(&node, 1);
    let confirm = |number: usize| {
        let client = client.clone();
        async move { client.confirm_payment(&format!("o{number}"), "a b").await }
    };
    let ends = (0..5).map(confirm).collect::<JoinSet<_>>().join_all().await;
    assert!(ends.iter().all(|end| matches!(end, Err(ClientError::Refused(_)))), "{ends:?}");
}

#[tokio::test]
async fn a_confirm_that_would_fail_its_whole_request_goes_alone() {
    let node = Node::answering(|_| problem(ProblemType::Malformed), time()).await;
    let (client, long) = (patient(&node), "x".repeat(9_000));
    client.gather(1);
    for (id, payment) in [(&*long, "p"), ("o", &*long), ("", "p")] {
        client.confirm_payment(id, payment).await.unwrap_err();
    }
    assert_eq!(sizes(&node), [0; 3]);
}
