//! What calls do while the cluster sheds new orders.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use holdfast_client::api::{ProblemType, paths};
use holdfast_client::{Client, ClientConfig, ClientError, IdempotencyKey};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::draft;
use crate::joined::{result, results, singles};
use crate::script::{Node, Seen, Step, accepted, answer, problem, time};

fn shed() -> Step {
    answer(503, r#"{"type":"urn:holdfast:problem:overloaded","status":503,"rule":"delay","retry_after_ms":100}"#)
}

/// Starts a node that answers each order by its idempotency key.
async fn node(step: impl Fn(&str) -> Step + Send + Sync + 'static) -> Node {
    let script = move |seen: &Seen| match singles(seen) {
        Some(calls) => results(&calls.iter().map(|call| result(&step(call.key())).unwrap()).collect::<Vec<_>>(), Vec::new()),
        None => step(seen.key()),
    };
    Node::answering(script, time()).await
}

fn patient(node: &Node) -> ClientConfig {
    ClientConfig { attempt_timeout: Duration::from_mins(1), ..ClientConfig::with_api([&node.url]) }
}

fn place(client: &Client, key: &str) -> impl Future<Output = Result<(), ClientError>> + use<> {
    let (client, mut draft) = (client.clone(), draft().under(IdempotencyKey::new(key).unwrap()));
    async move { client.place_info(&mut draft).await.map(drop) }
}

#[tokio::test]
async fn a_rush_displaces_an_old_order_unless_it_has_an_open_attempt() {
    let rush = async |joins| {
        let (until, is_first) = (Instant::now() + Duration::from_secs(4), AtomicBool::new(true));
        let node = node(move |key| match key {
            "open" if is_first.swap(false, Ordering::Relaxed) => problem(ProblemType::OutcomeUnknown),
            "open" | "old" if Instant::now() < until => shed(),
            _ => accepted(),
        })
        .await;
        let client = Client::new(patient(&node)).unwrap().with_join_calls(joins);
        client.gather(1);
        let [open, old] = ["open", "old"].map(|key| tokio::spawn(place(&client, key)));
        while Instant::now() < until {
            place(&client, "new").await.unwrap();
            sleep(Duration::from_millis(50)).await;
        }
        let error = old.await.unwrap().unwrap_err();
        assert!(matches!(error, ClientError::Unavailable { .. }) && error.code() == Some("overloaded"), "{error}");
        open.await.unwrap().unwrap();
    };
    tokio::join!(rush(true), rush(false));
}

#[tokio::test]
async fn a_burst_is_worked_off_beyond_its_time_and_its_budget() {
    let next_at = Mutex::new(Instant::now());
    let node = node(move |_| {
        let mut next_at = next_at.lock().unwrap();
        if Instant::now() < *next_at {
            return shed();
        }
        *next_at = Instant::now() + Duration::from_millis(150);
        accepted()
    })
    .await;
    let client = Client::new(ClientConfig { retry_for: Duration::from_secs(2), retry_burst: 20, ..patient(&node) }).unwrap();
    let ends = (0..16).map(|number| place(&client, &format!("k{number}"))).collect::<JoinSet<_>>().join_all().await;
    assert!(ends.iter().all(Result::is_ok), "{ends:?}");
}

#[tokio::test]
async fn a_confirm_does_not_wait_for_the_turns_of_new_orders() {
    let node = Node::answering(|seen| if seen.target == paths::ORDERS { Step::Hang } else { accepted() }, time()).await;
    let client = Client::new(ClientConfig { max_in_flight: 4, ..patient(&node) }).unwrap().with_join_calls(false);
    let _hung: JoinSet<_> = (0..8).map(|number| place(&client, &format!("k{number}"))).collect();
    node.sees(3).await;
    timeout(Duration::from_secs(10), client.confirm_info("o-1")).await.unwrap().unwrap();
}
