//! The scenarios that the clients of all languages pass. `sdk/README.md` describes their file.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use holdfast_client::api::{
    CancelOrder, Consistency, Credential, EraseBuyer, EventQuery, JoinLine, JourneyQuery, MapQuery, NewAdjustment, NewLine, NewPlan,
    OrderQuery, PlaceStatus, RemovePlanQuery, RetireSku, ReturnLine, SeatBits,
};
use holdfast_client::{Client, ClientConfig, ClientError, IdempotencyKey, OrderDraft};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::net::TcpSocket;
use tokio::task::JoinSet;

use crate::script::{NOW_MS, Node, Seen, Step};

#[tokio::test]
async fn the_scenarios_of_all_clients_hold() {
    let file: Value = serde_json::from_str(include_str!("../../../sdk/scenarios.json")).unwrap();
    let mut runs = JoinSet::new();
    for scenario in list(&file["scenarios"]).iter().filter(|scenario| scenario["not_rust"].is_null()) {
        runs.spawn(run(scenario.clone(), file["answers"].clone()));
    }
    assert!(!runs.join_all().await.is_empty());
}

async fn run(scenario: Value, answers: Value) {
    let (name, settings) = (&scenario["name"], &scenario["settings"]);
    let mut nodes = Vec::new();
    for script in list(&scenario["nodes"]) {
        let time = step(scenario["time"].as_str().unwrap_or("time"), &answers);
        let steps = script.as_array().map(|names| names.iter().map(|name| step(text(name), &answers)).collect::<Vec<_>>());
        nodes.push(match steps {
            Some(steps) => Some(Node::start_with_time(steps, time).await),
            None => None,
        });
    }
    // Bound, so that no other test gets the port, and not listening.
    let closed = TcpSocket::new_v4().unwrap();
    closed.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let down = format!("http://{}", closed.local_addr().unwrap());
    let urls: Vec<_> = nodes.iter().map(|node| node.as_ref().map_or(&down, |node| &node.url)).collect();
    let attempt_ms = settings["attempt_timeout_ms"].as_u64().unwrap_or(5_000);
    let config = ClientConfig {
        attempt_timeout: Duration::from_millis(attempt_ms),
        retry_for: Duration::from_secs(30),
        retry_burst: settings["retry_burst"].as_u64().unwrap_or(20).try_into().unwrap(),
        ..ClientConfig::with_api(urls.clone()).and_admin(urls).and_credential(settings["key"].as_str().map(Credential::new))
    };
    let (client, mut drafts) = (Client::new(config).unwrap(), HashMap::new());
    for call in list(&scenario["calls"]) {
        let began = Instant::now();
        let got = outcome(perform(&client, call, &mut drafts).await);
        assert!(has(&got, &call["expect"]), "{name}: {call} got {got}");
        assert!(began.elapsed() >= Duration::from_millis(call["at_least_ms"].as_u64().unwrap_or(0)), "{name}: {call} did not wait");
    }
    for (node, expected) in nodes.iter().zip(list(&scenario["requests"])) {
        let seen: Vec<_> = node.iter().flat_map(Node::seen).collect();
        let seen: Vec<_> = seen.iter().map(|each| request(each, &seen[0], attempt_ms)).collect();
        let got = if expected.is_number() { json!(seen.len()) } else { json!(seen) };
        assert!(has(&got, expected), "{name}: a node got {got} instead of {expected}");
    }
}

/// `drafts` keeps the draft of each key from call to call.
async fn perform(client: &Client, call: &Value, drafts: &mut HashMap<String, OrderDraft>) -> Result<Value, ClientError> {
    let key = |key: &Value| IdempotencyKey::new(text(key)).unwrap();
    let mut take = |name: &Value| drafts.remove(text(name)).unwrap_or_else(|| new_draft(&call["with"]).under(key(name)));
    let (id, sku) = (call["id"].as_str().unwrap_or_default(), call["sku"].as_str().unwrap_or_default());
    Ok(match text(&call["call"]) {
        "place" => {
            let mut draft = take(&call["key"]);
            let placed = client.place(&mut draft).await;
            drafts.insert(draft.key().to_string(), draft);
            placed.map(|placed| json!({ "id": placed.order.id, "replayed": placed.replayed }))?
        }
        "place_many" => {
            let mut batch: Vec<_> = list(&call["keys"]).iter().map(take).collect();
            let results = client.place_many(&mut batch).await?;
            drafts.extend(batch.into_iter().map(|draft| (draft.key().to_string(), draft)));
            results.into_iter().map(outcome).collect()
        }
        "confirm" => json!(client.confirm_payment(id, text(&call["payment"])).await?),
        "release" => json!(client.release(id).await?),
        "cancel" => json!(client.cancel(id).await?),
        "extend" => json!(client.extend(id).await?),
        "cancel_units" => json!(client.cancel_units(id, &key(&call["key"]), &[("tee", 1)]).await?),
        "cancel_any_age" => json!(client.cancel_any_age(id).await?),
        "cancel_units_any_age" => json!(client.cancel_units_any_age(id, &key(&call["key"]), &[("tee", 1)]).await?),
        "write_off" => json!(client.cancel_order(id, None, &write_off(None, false)).await?),
        "write_off_units" => {
            let body = write_off(Some(vec![ReturnLine::new("tee", 1)]), true);
            json!(client.cancel_order(id, Some(&key(&call["key"])), &body).await?)
        }
        "get" => json!(client.order_info(id).await?),
        "adjust" => json!(client.adjust(sku, &key(&call["key"]), &NewAdjustment::deserialize(&call["adjustment"]).unwrap()).await?),
        "remove_plan" => {
            let mut query = RemovePlanQuery::default();
            query.forget_names = call["forget_names"] == true;
            client.remove_plan(id, &query).await.map(|()| Value::Null)?
        }
        "retire" => json!(client.retire_sku(sku, &RetireSku::default()).await?),
        "erase" => json!(client.erase_buyer(&EraseBuyer::new(text(&call["buyer"]))).await?),
        "create_sku" => json!(client.create_sku(&serde_json::from_value(json!({ "sku": sku, "stock": 1 })).unwrap()).await?),
        "availability" => json!(client.availability(sku, Consistency::Linearizable).await?),
        "place_line" => {
            let mut draft = OrderDraft::new("ann").with_line(new_line(&call["line"])).under(key(&call["key"]));
            json!(client.place_info(&mut draft).await?.order)
        }
        "cancel_line" => {
            let line = ReturnLine::deserialize(&call["line"]).unwrap();
            json!(client.cancel_lines(id, &key(&call["key"]), vec![line], false).await?)
        }
        "add_plan" => json!(client.add_plan(&NewPlan::new(Vec::deserialize(&call["rows"]).unwrap())).await?),
        "seats" => seat_names(client, sku, &call["journey"]).await?,
        "journey" => {
            let mut query = JourneyQuery::default();
            (query.from, query.to) = Deserialize::deserialize(&call["journey"]).unwrap();
            json!(client.journey_availability(sku, &query).await?)
        }
        "block" => {
            let block = NewAdjustment::block(Vec::deserialize(&call["seats"]).unwrap(), "press");
            json!(client.adjust(sku, &key(&call["key"]), &block).await?)
        }
        "join" => json!(client.join_line(sku, &JoinLine::new("ann")).await?),
        "wait" => loop {
            let place = client.line_place(id, Duration::MAX).await?;
            if place.status != PlaceStatus::Waiting {
                break json!(place);
            }
        },
        "list" => json!(order_ids(client, text(&call["buyer"])).await?),
        "events" => {
            let (mut feed, mut ids) = (client.events(&EventQuery { from: call["from"].as_u64(), buyer: None }), Vec::new());
            for _ in 0..call["count"].as_u64().unwrap() {
                ids.push(feed.next_or_gap().await?.id().to_string());
            }
            json!(ids)
        }
        other => panic!("there is no call {other}"),
    })
}

/// The usual order, with these further fields.
fn new_draft(fields: &Value) -> OrderDraft {
    let plain = OrderDraft::new("ann").line("tee", 1);
    fields.as_object().into_iter().flatten().fold(plain, |draft, (name, value)| match (name.as_str(), value.as_bool()) {
        ("replaces", _) => draft.replacing(text(value)),
        ("confirm", Some(true)) => draft.confirmed(),
        ("any_age", Some(true)) => draft.any_age(),
        ("restock", Some(false)) => draft.without_restock(),
        ("house", Some(true)) => draft.house(),
        _ => panic!("there is no field {name} with {value}"),
    })
}

fn write_off(lines: Option<Vec<ReturnLine<'_>>>, any_age: bool) -> CancelOrder<'_> {
    let mut body = CancelOrder::any_age(lines);
    (body.any_age, body.restock) = (any_age, Some(false));
    body
}

/// A draft owns its lines.
fn new_line(json: &Value) -> NewLine<'static> {
    let given = NewLine::deserialize(json).unwrap();
    let mut line = NewLine::new(given.sku.into_owned(), given.quantity);
    line.seats = given.seats.into_iter().map(|seat| seat.into_owned().into()).collect();
    line.apart = given.apart;
    (line.from, line.to) = (given.from.map(|stop| stop.into_owned().into()), given.to.map(|stop| stop.into_owned().into()));
    line
}

async fn seat_names(client: &Client, sku: &str, journey: &Value) -> Result<Value, ClientError> {
    let mut query = MapQuery::default();
    (query.from, query.to) = Deserialize::deserialize(journey).unwrap();
    query.blocked = true;
    let map = client.seat_map(sku, &query).await?;
    let names: Vec<String> = client.plan(&map.plan).await?.seat_names().collect();
    let of = |bits: &SeatBits| bits.iter().map(|seat| names[seat].clone()).collect::<Vec<_>>();
    Ok(json!({ "free": of(&map.free), "blocked": map.blocked.as_ref().map(of) }))
}

async fn order_ids(client: &Client, buyer: &str) -> Result<Vec<String>, ClientError> {
    let (mut query, mut ids) = (OrderQuery { buyer: Some(buyer.to_owned()), ..OrderQuery::default() }, Vec::new());
    loop {
        let page = client.orders(&query).await?;
        ids.extend(page.orders.into_iter().map(|order| order.id));
        query.cursor = page.next;
        if query.cursor.is_none() {
            return Ok(ids);
        }
    }
}

fn outcome(result: Result<impl Serialize, ClientError>) -> Value {
    let error = match result {
        Ok(value) => return json!({ "ok": value }),
        Err(error) => error,
    };
    let code = error.problem().and_then(|problem| problem.urn.rsplit(':').next());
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
        "last_event_id": header("last-event-id"),
        "first_deadline": seen.header("apply-before") == first.header("apply-before"),
        "bounded": seen.header("apply-before").parse().is_ok_and(|ms| (NOW_MS + attempt_ms..NOW_MS + 60_000).contains(&ms)),
        "body": serde_json::from_slice::<Value>(&seen.body).ok(),
    })
}

fn step(name: &str, answers: &Value) -> Step {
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

/// Whether `got` is `expected`, but for further fields of objects.
fn has(got: &Value, expected: &Value) -> bool {
    match (got, expected) {
        (Value::Object(_), Value::Object(fields)) => fields.iter().all(|(name, field)| has(&got[name], field)),
        (Value::Array(got), Value::Array(items)) => got.len() == items.len() && got.iter().zip(items).all(|(got, item)| has(got, item)),
        _ => got == expected,
    }
}

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
