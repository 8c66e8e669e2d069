//! Runs the test scenarios that the Rust client shares with the SDKs. `sdk/README.md` describes the file of scenarios.

use std::time::{Duration, Instant};

use holdfast_client::api::{
    ConfirmOrder, Consistency, Credential, EraseBuyer, EventQuery, JourneyQuery, MapQuery, NewAdjustment, NewLine, NewPlace, NewPlan,
    OrderQuery, RemovePlanQuery, RetireSku, ReturnLine, SeatBits,
};
use holdfast_client::{CancelOptions, ClientConfig, ClientError, FeedError, Holdfast, IdempotencyKey, OrderDraft, WaitOptions};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::net::TcpSocket;
use tokio::task::JoinSet;

use crate::joined::{singles, wrapped};
use crate::script::{NOW_MS, Node, Seen, Step, Steps};

#[tokio::test]
async fn the_scenarios_of_all_clients_hold() {
    run_all(false).await;
}

#[tokio::test]
async fn they_hold_when_each_call_is_joined() {
    assert!(run_all(true).await > 50);
}

pub(crate) fn file() -> Value {
    serde_json::from_str(include_str!("../../../sdk/scenarios.json")).unwrap()
}

/// Runs all scenarios, and returns how many joined requests the nodes received.
async fn run_all(is_joined: bool) -> usize {
    let (file, mut runs) = (file(), JoinSet::new());
    for mut scenario in list(&file["scenarios"]).iter().cloned() {
        let changes = scenario["joined"].as_object().filter(|_| is_joined).cloned();
        scenario.as_object_mut().unwrap().extend(changes.unwrap_or_default());
        runs.spawn(run(scenario, file["answers"].clone(), is_joined));
    }
    assert!(!runs.is_empty());
    runs.join_all().await.into_iter().sum()
}

async fn run(scenario: Value, answers: Value, is_joined: bool) -> usize {
    let (name, settings) = (&scenario["name"], &scenario["settings"]);
    let mut nodes = Vec::new();
    for script in list(&scenario["nodes"]) {
        let time = step(scenario["time"].as_str().unwrap_or("time"), &answers);
        let steps = script.as_array().map(|names| Steps::new(names.iter().map(|name| step(text(name), &answers))));
        nodes.push(match steps {
            Some(steps) => {
                Some(Node::answering(move |seen| if singles(seen).is_some() { wrapped(steps.next()) } else { steps.next() }, time).await)
            }
            None => None,
        });
    }
    // Stands for a node that is down. The port is bound so that no other test gets it, but nothing listens on it.
    let closed = TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let down = format!("http://{}", closed.local_addr().unwrap());
    let urls: Vec<_> = nodes.iter().map(|node| node.as_ref().map_or(&down, |node| &node.url)).collect();
    let client = client(&urls, settings);
    client.client().gather(is_joined.into());
    for call in list(&scenario["calls"]) {
        check(&client, name, call).await;
    }
    for (node, expected) in nodes.iter().zip(list(&scenario["requests"])) {
        let seen: Vec<_> = node.iter().flat_map(Node::seen).flat_map(|seen| singles(&seen).unwrap_or(vec![seen])).collect();
        let seen: Vec<_> = seen.iter().map(|each| request(each, &seen[0], attempt_ms(settings))).collect();
        let got = if expected.is_number() { json!(seen.len()) } else { json!(seen) };
        assert!(has(&got, expected), "{name}: a node got {got} instead of {expected}");
    }
    nodes.iter().flatten().flat_map(Node::seen).filter(|seen| singles(seen).is_some()).count()
}

fn attempt_ms(settings: &Value) -> u64 {
    settings["attempt_timeout_ms"].as_u64().unwrap_or(5_000)
}

pub(crate) fn client(urls: &[&String], settings: &Value) -> Holdfast {
    let nodes = ClientConfig::with_api(urls.iter().copied()).and_admin(urls.iter().copied());
    let config = ClientConfig {
        attempt_timeout: Duration::from_millis(attempt_ms(settings)),
        retry_for: Duration::from_secs(30),
        retry_burst: settings["retry_burst"].as_u64().unwrap_or(20).try_into().unwrap(),
        ..nodes.and_credential(settings["key"].as_str().map(Credential::new))
    };
    let bits = settings["max_puzzle_bits"].as_u64().unwrap_or(0).try_into().unwrap();
    Holdfast::new(config).unwrap().with_max_puzzle_bits(bits)
}

/// Makes one call of the scenario `name`, and asserts that it has the expected outcome.
pub(crate) async fn check(client: &Holdfast, name: &Value, call: &Value) {
    let began = Instant::now();
    let got = outcome(perform(client, call).await);
    assert!(has(&got, &call["expect"]), "{name}: {call} got {got}");
    assert!(began.elapsed() >= Duration::from_millis(call["at_least_ms"].as_u64().unwrap_or(0)), "{name}: {call} did not wait");
}

async fn perform(client: &Holdfast, call: &Value) -> Result<Value, ClientError> {
    let key = |key: &Value| IdempotencyKey::new(text(key)).unwrap();
    let draft = |name: &Value| new_draft(&call["with"]).under(key(name));
    let (id, sku) = (call["id"].as_str().unwrap_or_default(), call["sku"].as_str().unwrap_or_default());
    let (orders, skus, one) = (client.orders(), client.skus(), vec![ReturnLine::new("tee", 1)]);
    Ok(match text(&call["call"]) {
        "place" => {
            let placed = orders.create(&mut draft(&call["key"])).await?;
            json!({ "id": placed.order.id, "replayed": placed.replayed })
        }
        "place_many" => {
            let mut batch: Vec<_> = list(&call["keys"]).iter().map(draft).collect();
            orders.create_many(&mut batch).await?.into_iter().map(outcome).collect()
        }
        "confirm" => json!(orders.confirm(id, &ConfirmOrder::paid_by(text(&call["payment"]))).await?),
        "release" => json!(orders.release(id).await?),
        "cancel" => json!(orders.cancel(id, cancel(false, true)).await?),
        "extend" => json!(orders.extend(id).await?),
        "cancel_units" => json!(orders.cancel_units(id, &key(&call["key"]), one, cancel(false, true)).await?),
        "cancel_any_age" => json!(orders.cancel(id, cancel(true, true)).await?),
        "cancel_units_any_age" => json!(orders.cancel_units(id, &key(&call["key"]), one, cancel(true, true)).await?),
        "write_off" => json!(orders.cancel(id, cancel(false, false)).await?),
        "write_off_units" => json!(orders.cancel_units(id, &key(&call["key"]), one, cancel(true, false)).await?),
        "get" => json!(orders.get(id).await?),
        "adjust" => json!(skus.adjust(sku, &key(&call["key"]), &NewAdjustment::deserialize(&call["adjustment"]).unwrap()).await?),
        "remove_plan" => {
            let mut query = RemovePlanQuery::default();
            query.forget_names = call["forget_names"] == true;
            client.plans().remove(id, &query).await.map(|()| Value::Null)?
        }
        "retire" => json!(skus.retire(sku, &RetireSku::default()).await?),
        "erase" => json!(client.erase_buyer(&EraseBuyer::new(text(&call["buyer"]))).await?),
        "create_sku" => json!(skus.create(&serde_json::from_value(json!({ "sku": sku, "stock": 1 })).unwrap()).await?),
        "availability" => {
            let mut query = JourneyQuery::default();
            query.consistency = Consistency::Linearizable;
            json!(skus.availability(sku, &query).await?)
        }
        "place_line" => {
            let mut draft = OrderDraft::new("ann").with_line(new_line(&call["line"])).under(key(&call["key"]));
            json!(orders.create(&mut draft).await?.order)
        }
        "cancel_line" => {
            let line = ReturnLine::deserialize(&call["line"]).unwrap();
            json!(orders.cancel_units(id, &key(&call["key"]), vec![line], cancel(false, true)).await?)
        }
        "add_plan" => json!(client.plans().add(&NewPlan::new(Vec::deserialize(&call["rows"]).unwrap())).await?),
        "seats" => seat_names(client, sku, &call["journey"]).await?,
        "journey" => {
            let mut query = JourneyQuery::default();
            (query.from, query.to) = Deserialize::deserialize(&call["journey"]).unwrap();
            json!(skus.availability(sku, &query).await?)
        }
        "block" => {
            let block = NewAdjustment::block(Vec::deserialize(&call["seats"]).unwrap(), "press");
            json!(skus.adjust(sku, &key(&call["key"]), &block).await?)
        }
        "join" => json!(client.lines().join(sku, &NewPlace::new("ann")).await?),
        "wait" => json!(client.places().wait(id, WaitOptions::default()).await?),
        "list" => {
            let query = OrderQuery { buyer: Some(text(&call["buyer"]).to_owned()), ..OrderQuery::default() };
            orders.list(query).collect().await?.into_iter().map(|order| order.id).collect()
        }
        "events" => {
            let (mut feed, mut ids) = (client.events(&EventQuery { from: call["from"].as_u64(), buyer: None }), Vec::new());
            for _ in 0..call["count"].as_u64().unwrap() {
                match feed.next().await {
                    Ok(event) => ids.push(event.id().to_string()),
                    Err(FeedError::Call(error)) => return Err(error),
                    Err(other) => panic!("{other}"),
                }
            }
            json!(ids)
        }
        other => panic!("there is no call {other}"),
    })
}

/// Builds an order of one `tee` for ann, with the options in `fields`.
fn new_draft(fields: &Value) -> OrderDraft {
    let plain = OrderDraft::new("ann").line("tee", 1);
    fields.as_object().into_iter().flatten().fold(plain, |draft, (name, value)| match (name.as_str(), value.as_bool()) {
        ("replaces", _) => draft.replacing(text(value)),
        ("if_units", _) => draft.if_units(value.as_u64().unwrap()),
        ("confirm", Some(true)) => draft.confirmed(),
        ("any_age", Some(true)) => draft.any_age(),
        ("restock", Some(false)) => draft.without_restock(),
        ("house", Some(true)) => draft.house(),
        _ => panic!("there is no field {name} with {value}"),
    })
}

fn cancel(any_age: bool, restock: bool) -> CancelOptions {
    let mut options = CancelOptions::default();
    (options.any_age, options.restock) = (any_age, restock);
    options
}

/// Parses an order line and copies its strings, because an `OrderDraft` cannot borrow from `json`.
fn new_line(json: &Value) -> NewLine<'static> {
    let given = NewLine::deserialize(json).unwrap();
    let mut line = NewLine::new(given.sku.into_owned(), given.quantity);
    line.seats = given.seats.into_iter().map(|seat| seat.into_owned().into()).collect();
    line.apart = given.apart;
    (line.from, line.to) = (given.from.map(|stop| stop.into_owned().into()), given.to.map(|stop| stop.into_owned().into()));
    line
}

async fn seat_names(client: &Holdfast, sku: &str, journey: &Value) -> Result<Value, ClientError> {
    let mut query = MapQuery::default();
    (query.from, query.to) = Deserialize::deserialize(journey).unwrap();
    query.blocked = true;
    let map = client.skus().map(sku, &query).await?;
    let names: Vec<String> = client.plans().get(&map.plan).await?.seat_names().collect();
    let of = |bits: &SeatBits| bits.iter().map(|seat| names[seat].clone()).collect::<Vec<_>>();
    Ok(json!({ "free": of(&map.free), "blocked": map.blocked.as_ref().map(of) }))
}

fn outcome(result: Result<impl Serialize, ClientError>) -> Value {
    let error = match result {
        Ok(value) => return json!({ "ok": value }),
        Err(error) => error,
    };
    let code = error.code();
    match &error {
        ClientError::Refused(_) => json!({ "error": "refused", "code": code, "refund_required": error.refund_required() }),
        ClientError::Unavailable { .. } => json!({ "error": "unavailable", "code": code }),
        ClientError::Unknown { key, .. } => json!({ "error": "unknown", "key": key }),
        ClientError::Protocol { .. } => json!({ "error": "protocol" }),
        ClientError::Usage { detail } => panic!("{detail}"),
    }
}

fn request(seen: &Seen, first: &Seen, attempt_ms: u64) -> Value {
    let header = |name| Some(seen.header(name)).filter(|value| !value.is_empty());
    json!({
        "line": format!("{} {}", seen.method, seen.target),
        "key": header("idempotency-key"),
        "authorization": header("authorization"),
        "solution": header("holdfast-solution"),
        "last_event_id": header("last-event-id"),
        "first_deadline": seen.header("apply-before") == first.header("apply-before"),
        "bounded": seen.header("apply-before").parse().is_ok_and(|ms| (NOW_MS + attempt_ms..NOW_MS + 60_000).contains(&ms)),
        "body": serde_json::from_slice::<Value>(&seen.body).ok(),
    })
}

pub(crate) fn step(name: &str, answers: &Value) -> Step {
    match (name, &answers[name]) {
        ("lose", _) => Step::Lose,
        ("hang", _) => Step::Hang,
        (_, answer) => {
            let headers = answer["headers"].as_object().into_iter().flatten();
            Step::Answer {
                status: answer["status"].as_u64().unwrap().try_into().unwrap(),
                headers: headers.map(|(name, value)| (&*name.clone().leak(), text(value).to_owned())).collect(),
                body: answer["text"].as_str().map_or_else(|| answer["json"].to_string(), str::to_owned),
            }
        }
    }
}

/// Whether `got` equals `expected`, except that objects in `got` may have extra fields.
fn has(got: &Value, expected: &Value) -> bool {
    match (got, expected) {
        (Value::Object(_), Value::Object(fields)) => fields.iter().all(|(name, field)| has(&got[name], field)),
        (Value::Array(got), Value::Array(items)) => got.len() == items.len() && got.iter().zip(items).all(|(got, item)| has(got, item)),
        _ => got == expected,
    }
}

pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
