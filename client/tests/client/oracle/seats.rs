//! The oracle's checks of seats: a correct run passes, and each error planted in it is found.

use holdfast_client::api::{ChangeEvent, NewLine, PlanRow, ProblemKind, ReturnLine};
use holdfast_client::oracle::{Answer, Asked, Call, Heard, History, Invariant, Ledger, Line, Sales, SeatBook, Terms, judge_with_sales};
use serde_json::{Value, json};

const AT: &str = "2026-01-01T00:00:00.000Z";

/// A recorded test run on a train with the stops X, Y and Z, and the seats and B-1.
struct Story {
    /// The requested order line for each idempotency key. The key is also used as the buyer's name.
    wishes: Value,
    returned: Vec<&'static str>,
    feed: Vec<Value>,
    answers: Vec<(&'static str, Value)>,
    map: Value,
    count: Value,
}

fn line(seats: &[&str], from: &str, to: &str) -> Value {
    json!({ "sku": "train", "quantity": seats.len(), "seats": seats, "from": from, "to": to })
}

fn order(buyer: &str, status: &str, line: &Value, index: u64) -> Value {
    json!({ "id": buyer, "status": status, "buyer": buyer, "lines": [line], "created_at": AT, "node": 1, "index": index })
}

fn event(index: u64, kind: &str, mut fields: Value) -> Value {
    (fields["index"], fields["position"], fields["at"], fields["type"]) = (index.into(), 0.into(), AT.into(), kind.into());
    fields
}

fn step(index: u64, buyer: &str, status: &str, line: &Value) -> Value {
    event(index, &format!("order-{status}"), json!({ "order": order(buyer, status, line, index) }))
}

fn problem(name: &str, index: u64, mut fields: Value) -> Value {
    let urn = format!("urn:holdfast:problem:{name}");
    (fields["type"], fields["status"], fields["sku"], fields["index"]) = (urn.into(), 409.into(), "train".into(), index.into());
    fields
}

fn story() -> Story {
    let (ann, left, bob) = (line(&["A-1", "A-2"], "X", "Y"), line(&["A-2"], "X", "Y"), line(&["A-2"], "Y", "Z"));
    let (cy, back) = (line(&["A-3"], "X", "Z"), line(&["A-1"], "X", "Y"));
    let party = |quantity: u32| json!({ "sku": "train", "quantity": quantity, "to": "Y" });
    Story {
        wishes: json!({ "ann": party(2), "bob": bob, "cy": { "sku": "train", "quantity": 1 }, "two": party(2), "three": party(3), "dan": left }),
        returned: vec!["A-1"],
        feed: vec![
            step(1, "ann", "held", &ann),
            step(2, "bob", "confirmed", &bob),
            event(3, "stock-adjusted", json!({ "sku": "train", "delta": 0, "stock": 9, "reason": "wet", "blocked": ["B-1"] })),
            step(4, "cy", "held", &cy),
            event(5, "order-reduced", json!({ "order": order("ann", "held", &left, 5), "returned": [back] })),
            step(6, "ann", "expired", &left),
            step(8, "ann", "confirmed", &left),
        ],
        answers: vec![
            ("ann", order("ann", "held", &ann, 1)),
            ("ann", order("ann", "confirmed", &left, 1)),
            ("two", problem("not-together", 2, json!({ "available": 1 }))),
            ("three", problem("insufficient-stock", 2, json!({ "available": 2 }))),
            ("dan", problem("seat-taken", 6, json!({ "pointer": "/lines/0/seats/0" }))),
            ("two", problem("sold-out", 4, json!({ "final": false }))),
        ],
        // `free` and `blocked` are bitmaps in Base64: seats are free, and B-1 is blocked.
        map: json!({
            "sku": "train", "plan": "p", "seats": 4, "available": 2, "from": "X", "to": "Y", "index": 7, "as_of_ms": 0,
            "free": "Aw==", "blocked": "CA==",
        }),
        count: json!({
            "sku": "train", "available": 1, "held": 1, "sold_out": false, "final": false, "state": "open", "from": "Y", "to": "Z",
            "index": 4, "as_of_ms": 0,
        }),
    }
}

/// Runs the oracle on `story`, and returns the first violation, if there is one.
fn judged(story: &Story) -> Option<(Invariant, String)> {
    let (mut book, row) = (SeatBook::default(), |name, seats: u32| PlanRow::new(name, (1..=seats).map(|seat| seat.to_string()).collect()));
    book.map("train", &[row("A", 3), row("B", 1)], &["X", "Y", "Z"]);
    for (key, line) in story.wishes.as_object().unwrap() {
        book.ask(key, key, &[serde_json::from_str::<NewLine<'_>>(&line.to_string()).unwrap()]);
    }
    let mut returned = ReturnLine::new("train", 1);
    returned.seats = story.returned.iter().map(|seat| (*seat).into()).collect();
    book.ask_return("ann", &[returned]);
    for (key, body) in &story.answers {
        let status = if body["id"].is_null() { 409 } else { 201 };
        book.answered(key, Answer { status, replayed: false, body: body.to_string().as_bytes() });
    }
    book.looked(serde_json::from_value(story.map.clone()).unwrap());
    book.counted(serde_json::from_value(story.count.clone()).unwrap());
    let feed: Vec<ChangeEvent> = story.feed.iter().map(|event| serde_json::from_str(&event.to_string()).unwrap()).collect();
    let judgement = book.judge(&feed);
    assert_eq!(judgement.counts.calls, story.answers.len() + 2, "an answer was not understood");
    judgement.violations.into_iter().next().map(|violation| (violation.invariant, violation.told))
}

type Lie = fn(&mut Story);

fn assert_found(lies: &[(Invariant, &str, Lie)]) {
    for (number, (invariant, words, lie)) in lies.iter().enumerate() {
        let mut story = story();
        lie(&mut story);
        let found = judged(&story);
        assert!(found.as_ref().is_some_and(|(found, told)| found == invariant && told.contains(words)), "lie {number}: {found:?}");
    }
}

fn first_line(story: &mut Story, event: usize) -> &mut Value {
    &mut story.feed[event]["order"]["lines"][0]
}

#[test]
fn a_true_story_has_no_violation() {
    assert_eq!(judged(&story()), None);
}

#[test]
fn a_seat_has_one_owner_on_each_leg_and_an_order_keeps_its_own() {
    use Invariant::{I2, I12};
    assert_found(&[
        (I2, "of cy were not all free", |story| first_line(story, 3)["seats"] = json!(["A-1"])),
        (I2, "of cy were not all free", |story| first_line(story, 3)["seats"] = json!(["B-1"])),
        (I2, "were not all Free", |story| story.feed[2]["blocked"] = json!(["A-1"])),
        (I2, "were not all Blocked", |story| story.feed[2]["unblocked"] = json!(["A-3"])),
        (I2, "of ann were not all free", |story| story.feed.insert(6, step(8, "dan", "held", &line(&["A-2"], "X", "Y")))),
        (I12, "one seat and journey for each unit", |story| first_line(story, 0)["seats"] = json!(["A-1"])),
        (I12, "one seat and journey for each unit", |story| first_line(story, 0)["seats"] = json!(["A-1", "A-1"])),
        (I12, "one seat and journey for each unit", |story| first_line(story, 0)["from"] = Value::Null),
        (I12, "do not add up", |story| story.feed[4]["returned"][0]["seats"] = json!(["A-3"])),
        (I12, "do not add up", |story| first_line(story, 4)["seats"] = json!(["A-1", "A-2"])),
        (I12, "has other seats", |story| first_line(story, 6)["seats"] = json!(["A-1"])),
    ]);
}

#[test]
fn a_pending_exchange_shares_the_seats_of_its_paid_order() {
    let (had, wanted) = (line(&["A-1", "A-2"], "X", "Y"), line(&["A-2", "A-3"], "X", "Y"));
    let told = |later: &[(&str, &str)]| {
        let mut book = SeatBook::default();
        book.map("train", &[PlanRow::new("A", (1..=3).map(|seat: u32| seat.to_string()).collect())], &["X", "Y"]);
        let mut feed: Vec<ChangeEvent> = Vec::new();
        for (index, &(id, status)) in (1..).zip([("old", "confirmed"), ("new", "held")].iter().chain(later)) {
            let mut event = step(index, id, status, if id == "old" { &had } else { &wanted });
            if id == "new" {
                (event["order"]["replaces"], event["order"]["pending_exchange"]) = ("old".into(), (status != "confirmed").into());
            }
            feed.push(serde_json::from_str(&event.to_string()).unwrap());
        }
        book.judge(&feed).violations.into_iter().next().map_or_default(|violation| violation.told)
    };
    assert_eq!(told(&[("old", "cancelled"), ("new", "confirmed"), ("new", "cancelled")]), "");
    assert_eq!(told(&[("new", "expired"), ("old", "cancelled"), ("bob", "held")]), "");
    assert!(told(&[("new", "confirmed")]).contains("of new were not all free"));
    assert!(told(&[("old", "cancelled"), ("bob", "held")]).contains("of bob were not all free"));
}

#[test]
fn an_order_gets_what_was_asked_for_and_a_party_sits_together() {
    use Invariant::I7;
    assert_found(&[
        (I7, "not together", |story| first_line(story, 0)["seats"] = json!(["A-1", "A-3"])),
        (I7, "not together", |story| first_line(story, 0)["seats"] = json!(["A-3", "B-1"])),
        (I7, "than were asked for", |story| first_line(story, 0)["to"] = "Z".into()),
        (I7, "than were asked for", |story| first_line(story, 1)["seats"] = json!(["A-1"])),
        (I7, "than were asked for", |story| story.feed[0]["order"]["node"] = 0.into()),
        (I7, "nobody asked", |story| story.returned = vec!["A-2"]),
        (I7, "nobody asked", |story| story.returned.clear()),
    ]);
    let mut story = story();
    (story.wishes["ann"]["apart"], story.map["index"], story.count["index"]) = (true.into(), 1.into(), 1.into());
    story.feed.truncate(1);
    story.answers.clear();
    first_line(&mut story, 0)["seats"] = json!(["A-3", "B-1"]);
    (story.map["blocked"], story.count["available"]) = (Value::Null, 4.into());
    assert_eq!(judged(&story), None, "apart");
}

#[test]
fn answers_show_their_orders_seats_and_maps_and_refusals_are_true() {
    use Invariant::{I5, I8, I16, I17};
    assert_found(&[
        (I5, "other seats", |story| story.answers[0].1["lines"][0]["seats"] = json!([])),
        (I5, "other seats", |story| story.answers[0].1["index"] = 6.into()),
        (I5, "not in the feed", |story| story.answers[0].1["id"] = "eve".into()),
        (I8, "another order", |story| story.answers[0].0 = "bob"),
        (I16, "Map", |story| story.map["free"] = "BQ==".into()),
        (I16, "Map", |story| story.map["blocked"] = "AA==".into()),
        (I16, "Map", |story| story.map["index"] = 5.into()),
        (I16, "Count", |story| story.count["from"] = "X".into()),
        (I17, "not-together", |story| story.answers[2].1["available"] = 0.into()),
        (I17, "not-together", |story| story.wishes["two"]["apart"] = true.into()),
        (I17, "not-together", |story| story.answers[2].1["index"] = 7.into()),
        (I17, "insufficient-stock", |story| story.answers[3].1["available"] = 1.into()),
        (I17, "insufficient-stock", |story| story.answers[3].0 = "two"),
        (I17, "seat-taken", |story| story.answers[4].1["index"] = 7.into()),
        (I17, "seat-taken", |story| story.answers[4].1["pointer"] = "/lines/0/seats/1".into()),
        (I17, "sold-out", |story| story.answers[5].1["final"] = true.into()),
        (I17, "sold-out", |story| story.answers[5].1["index"] = 3.into()),
    ]);
}

#[test]
fn the_judge_of_units_takes_refusals_for_seats_only_from_skus_with_a_plan() {
    let sold_out = ProblemKind::Released(holdfast_client::api::ProblemType::SoldOut);
    for (kind, due) in
        [(ProblemKind::SeatTaken, [false, true, true]), (ProblemKind::NotTogether, [false, true, true]), (sold_out, [false, false, true])]
    {
        let mut history = History::default();
        let [sku, key] = ["gala", "ann"].map(|name| history.names.number(name));
        let asked = Asked::Order { key, body: history.body(key, &[Line { sku, units: 2 }], false), apply_before: None };
        let heard = Heard::refusal(kind, Some(sku), Some(7), None, false).unwrap();
        assert!(heard.is_final_no() && heard.problem() == Some(kind));
        history.record(Call { began_us: 0, ended_us: 1, node: 1, asked, heard });
        let terms = [Terms { sku, stock: 9, per_buyer_limit: None, hold_ttl_ms: 0, is_always_open: true }];
        let mut sales: [Sales; 3] = Default::default();
        sales[1].put_hall(sku);
        sales[2].put_train(sku);
        assert_eq!(sales.map(|sales| judge_with_sales(&history, &Ledger::default(), &terms, &sales, None).holds()), due, "{kind:?}");
    }
}
