//! Lets a scripted node serve joined requests: splits them into single requests, and combines the scripted responses.

use holdfast_client::api::{headers, key_header, paths};
use serde_json::{Value, json};

use crate::script::{Seen, Step};

/// Splits a joined request into the equivalent single requests. `None` if `seen` is not a joined request.
pub(crate) fn singles(seen: &Seen) -> Option<Vec<Seen>> {
    let body: Value = serde_json::from_slice(&seen.body).ok()?;
    let list = if seen.target == paths::ORDERS_CONFIRMS { &body["confirms"] } else { body.get("joined").map(|_| &body["orders"])? };
    let single = |item: &Value| {
        let (mut single, mut fields) = (seen.clone(), item.as_object().unwrap().clone());
        if let Some(key) = fields.remove("idempotency_key") {
            single.target = paths::ORDERS.into();
            single.headers.insert(headers::IDEMPOTENCY_KEY, key_header(key.as_str().unwrap()).parse().unwrap());
        } else {
            single.target = paths::fill(paths::CONFIRM, fields.remove("id").unwrap().as_str().unwrap());
        }
        Seen { body: json!(fields).to_string().into(), ..single }
    };
    Some(list.as_array().unwrap().iter().map(single).collect())
}

/// Identifies a single request: by its idempotency key if it places an order, and by the order's id if it is a confirm.
pub(crate) fn name(single: &Seen) -> &str {
    single.target.split('/').nth(3).unwrap_or(single.key())
}

/// Converts a scripted response to one item of a batch's results. `None` if it is neither an order nor a problem of the API.
pub(crate) fn result(step: &Step) -> Option<Value> {
    let Step::Answer { status, headers, body } = step else { return None };
    let header = |name| headers.iter().find(|(known, _)| *known == name).map(|(_, value)| value);
    let mut json: Value = serde_json::from_str(body).ok()?;
    if *status < 300 {
        return Some(
            header(headers::IDEMPOTENCY_REPLAYED).map_or(json!({ "order": json }), |_| json!({ "order": json, "replayed": true })),
        );
    }
    json["type"].as_str().filter(|urn| urn.starts_with("urn:"))?;
    if let Some(stamp) = header(headers::HOLDFAST_STAMP) {
        json["stamp_ms"] = stamp.parse::<u64>().unwrap().into();
    }
    if let Some(seconds) = header("retry-after").filter(|_| json["retry_after_ms"].is_null()) {
        json["retry_after_ms"] = (seconds.parse::<u64>().unwrap() * 1_000).into();
    }
    Some(json!({ "problem": json }))
}

/// The answer to a batch.
pub(crate) fn results(results: &[Value], headers: Vec<(&'static str, String)>) -> Step {
    Step::Answer { status: 200, headers, body: json!({ "results": results }).to_string() }
}

/// Wraps a scripted response as a batch with one result. Anything but an order or a problem stays as it is.
pub(crate) fn wrapped(step: Step) -> Step {
    match (result(&step), step) {
        (Some(result), Step::Answer { mut headers, .. }) => {
            headers.retain(|(name, _)| !["retry-after", headers::IDEMPOTENCY_REPLAYED].contains(name));
            results(&[result], headers)
        }
        (_, whole) => whole,
    }
}
