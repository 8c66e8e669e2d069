//! Detects a response that belongs to another request, as a broken proxy or cache may deliver.

use holdfast_api::paths;
use serde::Deserialize;
use unicode_normalization::UnicodeNormalization as _;

use crate::transport::NodeRequest;

/// The fields that identify what a request or a response is about. Empty fields are not compared: an erased buyer's name is empty.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Subject {
    id: String,
    buyer: String,
    sku: String,
    reference: Option<String>,
    payment: Option<String>,
    /// A cancel whose money has left may name any payment of the order's chain, or one that bought nothing.
    settled: Option<bool>,
    lines: Vec<Line>,
    /// The orders or places in the response to a list request, or the orders in a batch request.
    #[serde(alias = "places")]
    orders: Vec<Subject>,
    results: Vec<BatchResult>,
}

#[derive(Debug, Deserialize)]
struct Line {
    sku: String,
}

#[derive(Debug, Deserialize)]
struct BatchResult {
    #[serde(default)]
    order: Subject,
}

/// Names a field in which the successful response `body` contradicts `request`. `None` if no contradiction is found.
pub(crate) fn foreign_field(request: &NodeRequest, body: &[u8]) -> Option<&'static str> {
    let mut asked: Subject = request.body.as_ref().and_then(|body| serde_json::from_slice(body).ok()).unwrap_or_default();
    let (path, query) = request.target.split_once('?').unwrap_or((&request.target, ""));
    if let Some(rest) = path.strip_prefix("/v1/orders/").or(path.strip_prefix("/v1/places/")) {
        asked.id = paths::decode(rest.split('/').next()?)?.to_ascii_lowercase();
    }
    // Do not compare the SKU of a seat map: the response may name a sale above the requested SKU.
    if let Some(rest) = path.strip_prefix("/v1/skus/").filter(|rest| !rest.ends_with("/map")) {
        asked.sku = paths::decode(rest.split('/').next()?)?.into();
    }
    if let Some(buyer) = query.split('&').find_map(|pair| pair.strip_prefix("buyer=")) {
        asked.buyer = paths::decode(buyer)?.into();
    }
    asked.contradiction(&serde_json::from_slice(body).ok()?)
}

/// Compares two texts in Unicode NFC, because a node normalizes the texts of a request to that form.
fn is_same(ours: &str, theirs: &str) -> bool {
    ours == theirs || ours.nfc().eq(theirs.nfc())
}

impl Subject {
    fn texts(&self) -> [(&'static str, &str); 5] {
        let [reference, payment] = [&self.reference, &self.payment].map(|text| text.as_deref().unwrap_or_default());
        let payment = if self.settled == Some(true) { "" } else { payment };
        [("id", &self.id), ("buyer", &self.buyer), ("sku", &self.sku), ("reference", reference), ("payment", payment)]
    }

    fn contradiction(&self, answer: &Self) -> Option<&'static str> {
        for ((name, ours), (_, theirs)) in self.texts().into_iter().zip(answer.texts()) {
            if !ours.is_empty() && !theirs.is_empty() && !is_same(ours, theirs) {
                return Some(name);
            }
        }
        // Every SKU in the response must have been requested. A requested SKU may be missing, though: a repeated request gets the order as
        // it is now, and the buyer may have returned that SKU in the meantime.
        let is_asked = |line: &Line| self.lines.iter().any(|asked| is_same(&asked.sku, &line.sku));
        if self.id.is_empty() && !self.lines.is_empty() && !answer.lines.iter().all(is_asked) {
            return Some("sku");
        }
        let mut batch = self.orders.iter().zip(&answer.results);
        batch
            .find_map(|(asked, result)| asked.contradiction(&result.order))
            .or_else(|| answer.orders.iter().find_map(|listed| self.contradiction(listed)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_text_that_both_sides_have_must_be_the_same() {
        for field in ["id", "buyer", "sku", "reference", "payment"] {
            let [ours, other] = ["a", "b"].map(|text| serde_json::from_value::<Subject>(json!({ field: text })).unwrap());
            assert_eq!([&ours, &Subject::default(), &other].map(|answer| ours.contradiction(answer)), [None, None, Some(field)]);
        }
    }

    #[test]
    fn a_chargeback_may_name_another_payment_than_the_order_has() {
        let read = |value| serde_json::from_value::<Subject>(value).unwrap();
        let asked = read(json!({ "id": "a", "settled": true, "payment": "first" }));
        assert_eq!(["a", "b"].map(|id| asked.contradiction(&read(json!({ "id": id, "payment": "surcharge" })))), [None, Some("id")]);
    }

    #[test]
    fn texts_are_compared_as_a_node_normalizes_them() {
        let about = |text: &str| {
            let fields = [("sku", json!(text)), ("reference", json!(text)), ("payment", json!(text)), ("lines", json!([{ "sku": text }]))];
            fields.map(|(field, value)| serde_json::from_value::<Subject>(json!({ field: value })).unwrap())
        };
        for ((ours, normal), other) in about("Ko\u{308}ln").iter().zip(about("K\u{f6}ln")).zip(about("K\u{fc}ln")) {
            assert!(ours.contradiction(&normal).is_none() && ours.contradiction(&other).is_some(), "{ours:?}");
        }
    }
}
