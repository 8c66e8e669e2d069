//! Runs the test scenarios for calls that the client joins into one request. `sdk/README.md` describes the file of scenarios.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use holdfast_client::api::headers;
use serde_json::{Value, json};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use crate::joined::{name, result, results, singles};
use crate::scenarios::{check, client, file, list, step, text};
use crate::script::{Node, Seen, Step, Steps, time};

#[tokio::test]
async fn the_joined_scenarios_of_all_clients_hold() {
    let file = file();
    let runs: JoinSet<_> = list(&file["joined_scenarios"]).iter().map(|scenario| run(scenario.clone(), file["answers"].clone())).collect();
    assert!(!runs.join_all().await.is_empty());
}

async fn run(scenario: Value, answers: Value) {
    let (title, together, gate) = (&scenario["name"], list(&scenario["together"]), Arc::new(Semaphore::new(0)));
    let node = Node::answering(script(&scenario, &answers, Arc::clone(&gate)), time()).await;
    let client = client(&[&node.url], &scenario["settings"]);
    client.client().gather(together.len());
    let (mut kept, mut cancelled) = (JoinSet::new(), JoinSet::new());
    for call in together {
        let (client, title, own) = (client.clone(), title.clone(), call.clone());
        if call["cancel"] == true { &mut cancelled } else { &mut kept }.spawn(async move { check(&client, &title, &own).await });
    }
    node.sees(1).await;
    cancelled.shutdown().await;
    gate.close();
    kept.join_all().await;
    for call in scenario["calls"].as_array().into_iter().flatten() {
        check(&client, title, call).await;
    }
    let mut ways = BTreeMap::<String, Vec<&str>>::new();
    for seen in node.seen() {
        let (calls, way) = singles(&seen).map_or((vec![seen], "alone"), |calls| (calls, "joined"));
        for call in calls {
            ways.entry(name(&call).to_owned()).or_default().push(way);
        }
    }
    assert_eq!(json!(ways), scenario["seen"], "{title}");
}

/// Builds the function that answers the scenario's requests. It delays the first joined response until the semaphore `gate` is closed.
fn script(scenario: &Value, answers: &Value, gate: Arc<Semaphore>) -> impl Fn(&Seen) -> Step + use<> {
    let steps_of = |(name, steps): (&String, &Value)| {
        (name.clone(), Steps::new(list(steps).iter().map(|each| named(step(text(each), answers), name))))
    };
    let steps: BTreeMap<_, _> = scenario["steps"].as_object().unwrap().iter().map(steps_of).collect();
    let is_short = scenario["whole"] == "short";
    let whole = scenario["whole"].as_str().filter(|_| !is_short).map(|whole| step(whole, answers));
    let more = scenario["headers"].as_object().into_iter().flatten();
    let more: Vec<_> = more.map(|(name, value)| (&*name.clone().leak(), text(value).to_owned())).collect();
    let is_first = AtomicBool::new(true);
    move |seen| {
        let Some(calls) = singles(seen) else { return steps[name(seen)].next() };
        let all = || calls.iter().map(|call| result(&steps[name(call)].next()).unwrap()).collect::<Vec<_>>();
        let stamp = vec![(headers::HOLDFAST_STAMP, "1600000".to_owned())];
        if !is_first.swap(false, Ordering::Relaxed) {
            return results(&all(), stamp);
        }
        let own = || results(&all()[..calls.len() - usize::from(is_short)], [stamp, more.clone()].concat());
        Step::Held(Arc::clone(&gate), Box::new(whole.clone().unwrap_or_else(own)))
    }
}

/// Sets the order's id in a scripted response, if that response is a success.
fn named(mut step: Step, id: &str) -> Step {
    if let Step::Answer { status: ..300, body, .. } = &mut step {
        let mut order: Value = serde_json::from_str(body).unwrap();
        order["id"] = id.into();
        *body = order.to_string();
    }
    step
}
