//! Tests the client's requests about seats, and how it reads their responses and refusals.

use holdfast_client::api::{JourneyQuery, MapQuery, NewAdjustment, NewLine, Problem, ProblemKind, ReturnLine};
use holdfast_client::{ClientError, IdempotencyKey, OrderDraft};
use serde_json::{Value, json};

use crate::client;
use crate::script::{Node, Step, answer, with_headers};

const ORDER: &str = r#"{"id":"o-1","status":"held","buyer":"b","created_at":"1970-01-01T00:00:00.000Z","node":1,"index":2,
                        "lines":[{"sku":"g1","quantity":1,"seats":["1-A"],"from":"Jinan","to":"Nanjing"}]}"#;

fn bodies(node: &Node) -> Vec<Value> {
    node.seen().iter().map(|seen| serde_json::from_slice(&seen.body).unwrap()).collect()
}

fn draft() -> OrderDraft {
    let mut line = NewLine::new("g1", 1);
    (line.seats, line.from) = (vec!["1-A".into()], Some("Jinan".into()));
    OrderDraft::new("b").with_line(line).line("tea", 2)
}

#[tokio::test]
async fn every_attempt_has_the_wish_and_the_answer_has_the_seats_also_in_a_batch() {
    let lines = json!([{ "sku": "g1", "quantity": 1, "seats": ["1-A"], "from": "Jinan" }, { "sku": "tea", "quantity": 2 }]);
    let node = Node::start([Step::Lose, answer(201, ORDER)]).await;
    let line = client(&[&node]).place_info(&mut draft()).await.unwrap().order.lines.remove(0);
    assert_eq!((line.seats, line.to.as_deref()), (vec!["1-A".to_owned()], Some("Nanjing")));
    assert_eq!(bodies(&node).iter().map(|body| &body["lines"]).collect::<Vec<_>>(), [&lines; 2]);

    let node = Node::start([answer(200, &format!(r#"{{"results":[{{"order":{ORDER}}}]}}"#))]).await;
    assert_eq!(client(&[&node]).place_many_info(&mut [draft()]).await.unwrap().remove(0).unwrap().lines[0].seats, ["1-A"]);
    assert_eq!(bodies(&node)[0]["orders"][0]["lines"], lines);
}

#[tokio::test]
async fn a_return_names_its_seats_and_any_age_only_if_asked() {
    let node = Node::start([answer(200, ORDER)]).await;
    let (client, key, mut line) = (client(&[&node]), IdempotencyKey::new("back").unwrap(), ReturnLine::new("g1", 1));
    line.seats = vec!["1-B".into()];
    client.release_lines("o-1", &key, vec![line.clone()]).await.unwrap();
    for any_age in [false, true] {
        client.cancel_lines("o-1", &key, vec![line.clone()], any_age).await.unwrap();
    }
    let lines = json!([{ "sku": "g1", "quantity": 1, "seats": ["1-B"] }]);
    assert_eq!(bodies(&node), [json!({ "lines": lines }), json!({ "lines": lines }), json!({ "lines": lines, "any_age": true })]);
    assert!(node.seen().iter().all(|seen| seen.key().contains("back")));
}

#[tokio::test]
async fn stops_are_encoded_and_a_block_has_its_key() {
    let node = Node::start([with_headers(&Problem::of_kind(ProblemKind::NoPlan, "by the script"), Vec::new())]).await;
    let (client, mut map, mut journey) = (client(&[&node]), MapQuery::default(), JourneyQuery::default());
    (map.from, map.blocked, journey.to) = (Some("A & B".into()), true, Some("Köln".into()));
    client.seat_map("g/1", &map).await.unwrap_err();
    client.journey_availability("g1", &journey).await.unwrap_err();
    client.adjust("g1", &IdempotencyKey::new("press").unwrap(), &NewAdjustment::block(vec!["1-A".to_owned()], "press")).await.unwrap_err();
    let seen = node.seen();
    assert_eq!(seen[0].target, "/v1/skus/g%2F1/map?from=A%20%26%20B&blocked=true&consistency=local");
    assert_eq!(seen[1].target, "/v1/skus/g1/availability?to=K%C3%B6ln&consistency=local");
    assert_eq!(serde_json::from_slice::<Value>(&seen[2].body).unwrap(), json!({ "block": ["1-A"], "reason": "press" }));
    assert!(seen[2].key().contains("press"));
}

#[tokio::test]
async fn the_refusals_of_seats_are_final_at_once() {
    for kind in [ProblemKind::SeatTaken, ProblemKind::NotTogether, ProblemKind::UnknownSeat, ProblemKind::UnknownStop, ProblemKind::NoPlan]
    {
        let node = Node::start([with_headers(&Problem::of_kind(kind, "by the script"), Vec::new())]).await;
        let error = client(&[&node]).place_info(&mut draft()).await.unwrap_err();
        assert!(matches!(&error, ClientError::Refused(problem) if problem.any_kind() == Some(kind)), "{error}");
        assert_eq!(node.seen().len(), 1);
    }
}
