//! A true story passes, and each lie in it is found by its own check.

use serde_json::{Value, from_value, json};

use super::{Call, judge};

/// Ann's hold `a` of size 42 becomes `b` of size 43, which she pays. That becomes `c` with a house seat, and the pair is written off. `c` is
/// cancelled without restock. Then the stock of size 43 is set.
fn story() -> Value {
    let line = |sku: &str| {
        if sku == "hall" { json!([{ "sku": sku, "quantity": 1, "seats": ["A-1"] }]) } else { json!([{ "sku": sku, "quantity": 1 }]) }
    };
    let order = |id: &str, status: &str, index: u64| {
        let (sku, replaces, next) = match id {
            "a" => ("42", None, Some("b")),
            "b" => ("43", Some("a"), Some("c")),
            _ => ("hall", Some("b"), None),
        };
        json!({
            "id": id, "reference": format!("key-{id}"), "status": status, "buyer": "ann", "lines": line(sku), "node": 1, "index": index,
            "created_at": AT, "expires_at": (status == "held").then_some(AT), "payment": (id == "b" && status != "held").then_some("card"),
            "replaces": replaces, "replaced_by": next.filter(|_| matches!(status, "released" | "cancelled")),
        })
    };
    let step = |index, id, status| json!({ "index": index, "type": format!("order-{status}"), "order": order(id, status, index) });
    let adjusted = |index: u64, sku: &str, delta: i64, stock: u64, reference: Option<&str>, seats: &str| json!({ "index": index, "type": "stock-adjusted", "sku": sku, "delta": delta, "stock": stock, "reason": "", "reference": reference, seats: ["A-1"] });
    let ask = |key: &str, sku, replaces: Option<&str>, is_paid: bool| json!({ "reference": format!("key-{key}"), "buyer": "ann", "lines": line(sku), "replaces": replaces, "confirm": is_paid, "house": sku == "hall", "restock": sku != "hall" });
    let problem = |name: &str, index: u64| json!({ "type": format!("urn:holdfast:problem:{name}"), "index": index });
    let refund = |is_required: bool| json!({ "type": "urn:holdfast:problem:order-state", "refund_required": is_required });
    let set = |key: &str, stock: u64| json!({ "reference": key, "stock": stock, "if_stock": 4 });
    json!({
        "feed": [
            step(1, "a", "held"), step(2, "a", "released"), step(2, "b", "held"), step(3, "b", "confirmed"), step(4, "b", "cancelled"),
            adjusted(4, "hall", 1, 1, None, "unblocked"), step(4, "c", "confirmed"), adjusted(4, "43", -1, 4, Some("b"), "none"),
            step(5, "c", "cancelled"), adjusted(5, "hall", -1, 0, Some("c"), "blocked"), adjusted(6, "43", 5, 9, Some("count"), "none"),
        ],
        "calls": {
            "a": ["/v1/orders", ask("a", "42", None, false), order("a", "held", 1)],
            "b": ["/v1/orders", ask("b", "43", Some("a"), false), order("b", "held", 2)],
            "c": ["/v1/orders", ask("c", "hall", Some("b"), true), null],
            "loser": ["/v1/orders", ask("x", "42", Some("a"), false), problem("order-replaced", 2)],
            "late": ["/v1/orders/a/confirm", { "payment": "early" }, refund(true)],
            "paid": ["/v1/orders/b/confirm", { "payment": "card" }, order("b", "confirmed", 3)],
            "notice": ["/v1/orders/b/confirm", { "payment": "card" }, refund(false)],
            "second": ["/v1/orders/b/confirm", { "payment": "wallet" }, refund(true)],
            "read": ["/v1/orders/b", null, order("b", "cancelled", 4)],
            "release": ["/v1/orders/a/release", {}, order("a", "released", 4)],
            "too late": ["/v1/orders/b/cancel", {}, problem("order-replaced", 4)],
            "cancel": ["/v1/orders/c/cancel", { "restock": false }, order("c", "cancelled", 5)],
            "look": ["/v1/skus/43", null, { "stock": 5, "held": 0, "confirmed": 1, "index": 3 }],
            "set": ["/v1/skus/43/adjustments", set("count", 9), { "index": 6 }],
            "stale": ["/v1/skus/43/adjustments", set("other", 7), problem("stock-stale", 6)],
        },
    })
}

const AT: &str = "2026-01-01T00:00:00.000Z";

/// The violation, or nothing.
fn judged(story: &Value) -> String {
    let call = |call: &Value| Call {
        path: call[0].as_str().unwrap().into(),
        body: call[1].clone(),
        answer: call[2].clone(),
        is_first: call[3] != "again",
    };
    let event = |event: &Value| {
        let mut event = event.clone();
        (event["position"], event["at"]) = (0.into(), AT.into());
        from_value(event).unwrap()
    };
    let calls: Vec<Call> = story["calls"].as_object().unwrap().values().map(call).collect();
    let feed: Vec<_> = story["feed"].as_array().unwrap().iter().filter(|event| !event.is_null()).map(event).collect();
    let stocks = [("42", 5), ("43", 5), ("hall", 0)].into();
    judge(&calls, &feed, &stocks).err().map_or_default(|wrong| wrong.root_cause().to_string())
}

/// Each lie replaces the values at some pointers, and must be found with these words.
fn assert_found(lies: &[(&[(&str, Value)], &str)]) {
    for (changes, words) in lies {
        let mut story = story();
        for (pointer, value) in *changes {
            *story.pointer_mut(pointer).unwrap() = value.clone();
        }
        let told = judged(&story);
        assert!(told.contains(words), "{changes:?} must be found as `{words}`: {told}");
    }
}

fn part(pointer: &str) -> Value {
    story().pointer(pointer).unwrap().clone()
}

fn problem(name: &str) -> Value {
    json!({ "type": format!("urn:holdfast:problem:{name}"), "index": 5, "order_status": "released" })
}

#[test]
fn a_true_story_passes() {
    assert_eq!(judged(&story()), "");
}

#[test]
fn both_orders_or_neither_are_found() {
    let mut rival = part("/feed/2");
    (rival["order"]["id"], rival["order"]["reference"]) = ("a2".into(), "key-x".into());
    assert_found(&[
        (&[("/feed/1", Value::Null)], "not the one successor"),
        (&[("/feed/10", rival)], "not the one successor"),
        (&[("/feed/1/order/replaced_by", "nobody".into())], "a successor that does not replace it"),
        (&[("/feed/1/index", 1.into())], "does not begin with the end"),
        (&[("/feed/10", part("/feed/1"))], "goes on after its end"),
        (&[("/feed/3/order/replaces", Value::Null)], "differ in `replaces`"),
        (&[("/feed/2/order/expires_at", "2026-01-01T00:00:01.000Z".into())], "a hold outlasts"),
        (&[("/calls/read/2/replaced_by", Value::Null)], "another `replaced_by`"),
        (&[("/calls/release/2/replaced_by", Value::Null)], "another `replaced_by`"),
        (&[("/calls/read/2/replaces", Value::Null)], "another `replaces`"),
        (&[("/calls/read/2/status", "confirmed".into())], "an ended order is live"),
        (&[("/calls/read/2/status", "expired".into())], "never had this status"),
        (&[("/calls/loser/2", part("/calls/b/2"))], "the order of another"),
        (&[("/calls/read/2/id", "lost".into())], "the feed lacks the order"),
    ]);
}

#[test]
fn a_refusal_with_an_effect_or_without_a_reason_is_found() {
    let refused_again = json!(["/v1/orders", part("/calls/c/1"), problem("order-replaced"), "again"]);
    let mut part_of_b = part("/calls/paid");
    (part_of_b[0], part_of_b[1]) = ("/v1/orders/b/cancel".into(), json!({ "lines": [] }));
    assert_found(&[
        (&[("/calls/b/2", problem("sold-out"))], "was refused, or never asked for"),
        (&[("/calls/b/1/lines/0/quantity", 2.into())], "was refused, or never asked for"),
        (&[("/calls/b/2/id", "b2".into())], "has another one"),
        (&[("/calls/c", refused_again)], "the key of an order is refused"),
        (&[("/calls/cancel/2", problem("order-state"))], "loses units by a refusal"),
        (&[("/calls/too late", part_of_b)], "lacks a partial return"),
        (&[("/calls/too late/0", "/v1/orders/c/cancel".into())], "a refusal has no reason"),
        (&[("/calls/loser/1/replaces", Value::Null)], "a new order is refused"),
    ]);
    for name in ["sold-out", "hold-expired", "unknown-order", "more-than-left", "no-write-off", "order-state", "buyer-limit"] {
        assert_found(&[(&[("/calls/loser/2", problem(name))], "a refusal has no reason")]);
    }
}

#[test]
fn wrong_payments_and_refunds_are_found() {
    assert_found(&[
        (&[("/calls/notice/2/refund_required", true.into())], "must be false"),
        (&[("/calls/second/2/refund_required", false.into())], "must be true"),
        (&[("/calls/late/2/refund_required", false.into())], "must be true"),
        (&[("/calls/late/2", part("/calls/paid/2"))], "has bought nothing"),
        (&[("/feed/4/order/payment", "early".into())], "paid by no notice"),
        (&[("/feed/4/order/payment", Value::Null)], "paid by no notice"),
        (&[("/feed/2/order/status", "confirmed".into())], "only one of the two is paid"),
        (&[("/calls/too late/2", part("/calls/read/2"))], "the cancel of a replaced order succeeds"),
    ]);
}

#[test]
fn a_notice_that_has_neither_a_record_nor_a_refund_is_found() {
    let judged_with = |refused_at: u64| {
        let (mut story, mut amended) = (story(), part("/feed/4"));
        (amended["type"], amended["index"], amended["order"]["index"]) = ("order-amended".into(), 5.into(), 5.into());
        for paid in ["/feed/3/order/payment", "/feed/4/order/payment", "/calls/paid/2/payment", "/calls/read/2/payment"] {
            *story.pointer_mut(paid).unwrap() = Value::Null;
        }
        story["feed"].as_array_mut().unwrap().insert(8, amended);
        story["calls"]["second"][2] = json!({ "type": "urn:holdfast:problem:order-state", "refund_required": false, "index": refused_at });
        judged(&story)
    };
    assert!(judged_with(4).contains("must be true"));
    assert!(judged_with(5).contains("must be true"));
}

#[test]
fn a_payment_that_a_cancelled_order_notes_has_bought_nothing() {
    let judged_with = |is_refunded: bool| {
        let (mut story, mut amended) = (story(), part("/feed/8"));
        (amended["type"], amended["index"], amended["order"]["payment"]) = ("order-amended".into(), 7.into(), "late".into());
        story["feed"].as_array_mut().unwrap().push(amended);
        let refusal = json!({ "type": "urn:holdfast:problem:order-state", "refund_required": is_refunded, "index": 8 });
        story["calls"]["after the end"] = json!(["/v1/orders/c/confirm", { "payment": "late" }, refusal]);
        judged(&story)
    };
    assert_eq!(judged_with(true), "");
    assert!(judged_with(false).contains("must be true"));
}

/// Ann's paid order `old` has two pairs of size 43. At index 2 the exchange `new` for three begins to wait. Then come these events: each
/// with its index, its order, its type and the order's pairs. At index 2, a read shows `held` pairs as held.
fn judged_exchange(events: &[(u64, &str, &str, u32)], held: u64) -> String {
    let lines = |pairs: u32| json!([{ "sku": "43", "quantity": pairs }]);
    let is_exchanged = events.iter().any(|(_, id, kind, _)| (*id, *kind) == ("new", "confirmed"));
    let event = |&(index, id, kind, pairs): &(u64, &str, &str, u32)| {
        let (is_new, status) = (id == "new", if kind == "reduced" { "confirmed" } else { kind });
        let order = json!({
            "id": id, "reference": id, "status": status, "buyer": "ann", "lines": lines(pairs), "node": 1, "index": index, "created_at": AT,
            "replaces": is_new.then_some("old"), "replaced_by": (is_exchanged && kind == "cancelled").then_some("new"),
            "pending_exchange": is_new && kind != "confirmed", "payment": (is_new && kind == "confirmed").then_some("card"),
        });
        json!({ "index": index, "type": format!("order-{kind}"), "order": order, "returned": lines(1) })
    };
    let feed: Vec<Value> = [(1, "old", "confirmed", 2), (2, "new", "held", 3)].iter().chain(events).map(event).collect();
    judged(&json!({ "feed": feed, "calls": {
        "old": ["/v1/orders", { "reference": "old", "buyer": "ann", "lines": lines(2), "confirm": true }, null],
        "new": ["/v1/orders", { "reference": "new", "buyer": "ann", "lines": lines(3), "confirm": false, "replaces": "old" }, null],
        "surcharge": ["/v1/orders/new/confirm", { "payment": "card" }, null],
        "return": ["/v1/orders/old/cancel", { "lines": lines(1) }, null],
        "look": ["/v1/skus/43", null, { "stock": 5, "held": held, "confirmed": 2, "index": 2 }],
    } }))
}

#[test]
fn a_pending_exchange_holds_what_she_lacks_and_ends_only_an_unchanged_order() {
    let (returned, ended, sold) = ((3, "old", "reduced", 1), (4, "old", "cancelled", 2), (4, "new", "confirmed", 3));
    let (released, expired) = ((4, "new", "released", 3), (3, "new", "expired", 3));
    for events in [&[ended, sold][..], &[expired], &[returned, released]] {
        assert_eq!(judged_exchange(events, 1), "", "{events:?}");
    }
    assert!(judged_exchange(&[], 3).contains("not true of a stock"));
    assert!(judged_exchange(&[sold], 1).contains("not confirmed with the end"));
    assert!(judged_exchange(&[expired, ended, sold], 1).contains("not confirmed with the end"));
    assert!(judged_exchange(&[returned, ended, sold], 1).contains("undoes a return"));
    assert!(judged_exchange(&[released], 1).contains("without a call"));
}

#[test]
fn a_wrong_stock_is_found() {
    let mut undone = part("/feed/10");
    (undone["delta"], undone["stock"], undone["reference"]) = ((-5).into(), 4.into(), "b".into());
    let mut twice = story();
    twice["feed"].as_array_mut().unwrap().extend([undone, part("/feed/10")]);
    assert_found(&[
        (&[("/feed/10/stock", 8.into())], "do not add up"),
        (&[("/calls/set/1/if_stock", 5.into())], "no call asked for it"),
        (&[("/calls/set/2", problem("stock-stale"))], "no call asked for it"),
        (&[("/feed", twice["feed"].take())], "set twice"),
        (&[("/feed/10", Value::Null)], "not true of a stock"),
        (&[("/feed/9", Value::Null)], "lacks [(5"),
        (&[("/calls/cancel/1/restock", true.into())], "adds [(5"),
        (&[("/calls/c/1/restock", true.into())], "adds [(4"),
        (&[("/calls/c/1/house", false.into())], "adds [(4"),
        (&[("/feed/5", Value::Null)], "I2"),
        (&[("/feed/4/order/lines", part("/feed/6/order/lines"))], "gives nothing up"),
        (&[("/calls/look/2/confirmed", 0.into())], "not true of a stock"),
        (&[("/calls/stale/2/index", 5.into())], "not true of a stock"),
        (&[("/calls/stale/2", problem("adjustment-refused"))], "not true of a stock"),
    ]);
}
