//! Fuzz targets for the bodies of orders. They compare the node's parsers with the API's structs.
#![allow(clippy::missing_panics_doc, reason = "a target panics if its promise is broken")]

use holdfast_api::limits::{MAX_BATCH_ORDERS, MAX_METADATA_BYTES, MAX_METADATA_DEPTH};
use holdfast_api::{Metadata, NewKeyedOrder, NewOrder, NewOrders, ProblemType, parse_metadata};
use holdfast_inventory::SkuId;
use serde_json::Value;

use super::batch_pieces::{self, Piece};
use super::metadata::MetadataText;
use super::received::{ReceivedKeyed, ReceivedOrder};
use crate::request::json;
use crate::request::order_body::OrderBounds;

/// Checks that metadata is accepted if and only if it is within the limits, and that the node stores the text that `serde_json` writes.
pub fn metadata(bytes: &[u8]) {
    let Ok(text) = str::from_utf8(bytes) else { return };
    let read = serde_json::from_str::<MetadataText>(text);
    match parse_metadata(text) {
        Ok(tree) => assert_eq!(read.expect("an object").0.ok(), kept(&tree)),
        // The node may accept text that `parse_metadata` refuses, because it does not fully check a value that a duplicate key overwrites.
        // The text that the node stores must be valid even then.
        Err(_) => assert!(read.ok().and_then(|read| read.0.ok()).is_none_or(|text| parse_metadata(&text).is_ok())),
    }
}

/// Checks that the node parses an order to the same content as the API's type.
pub(crate) fn same_order(body: &[u8], contract: &NewOrder<'_>) {
    let order: ReceivedOrder<'_> = json::parse(body).expect("an order of the contract");
    assert_same(&order, contract);
    assert_eq!((order.replaces.as_deref(), order.house), (contract.replaces.as_deref(), contract.house));
    assert_eq!((order.if_units, order.any_age, order.restock), (contract.if_units, contract.any_age, contract.restock));
    assert_eq!(order.entered.as_deref(), contract.entered.as_ref());
    assert_eq!((order.paid.as_deref(), order.value.as_deref()), (contract.paid.as_ref(), contract.value.as_deref()));
    assert_eq!(order.if_held, contract.if_held);
}

/// Checks the parsers of batches. As a batch of confirms, `body` must give the same result with the fast parser and with serde. As a batch
/// of orders, it must give the same orders as the API's `NewOrders`. Validating an order twice must give the same result, and any problem
/// must be short.
pub fn order_batch(body: &[u8]) {
    super::confirms_body::assert_agrees(body);
    batch_pieces::assert_agrees(body);
    let contract = serde_json::from_slice::<NewOrders<'_>>(body).ok().map(|batch| batch.orders);
    let Ok((form, pieces)) = batch_pieces::cut(body) else {
        let is_list = body.trim_ascii_start().starts_with(b"[");
        return assert!(is_list || contract.is_none_or(|orders| !(1..=MAX_BATCH_ORDERS).contains(&orders.len())));
    };
    assert!(contract.is_none_or(|orders| orders.len() == pieces.len()));
    for (place, piece) in pieces.into_iter().enumerate() {
        super::plain_order::assert_agrees(piece);
        if let Ok(keyed) = json::parse::<NewKeyedOrder<'_>>(piece) {
            let (key, order) = json::parse::<ReceivedKeyed<'_>>(piece).expect("an order of the contract").split();
            let mut single = NewOrder::new(keyed.buyer, keyed.lines);
            (single.confirm, single.hold_ttl_ms, single.reference) = (keyed.confirm, keyed.hold_ttl_ms, keyed.reference);
            (single.metadata, single.presale) = (keyed.metadata, keyed.presale);
            assert_eq!(key, keyed.idempotency_key);
            assert_same(&order, &single);
        }
        let check = |find: &mut dyn FnMut(&str) -> Option<SkuId>| {
            batch_pieces::check(form, place, Piece::read(piece), OrderBounds::default(), find).err()
        };
        let mut skus = Vec::new();
        let Some(first) = check(&mut |name| name.starts_with('t').then_some(SkuId(0)).inspect(|sku| skus.push(*sku))) else { continue };
        assert!(
            matches!(first.kind.released(), Some(ProblemType::Malformed | ProblemType::UnknownSku)) && first.problem.detail.len() < 2 << 10
        );
        let mut skus = skus.into_iter();
        assert_eq!(check(&mut |_| skus.next()).map(|again| again.problem), Some(first.problem));
    }
}

fn assert_same(order: &ReceivedOrder<'_>, contract: &NewOrder<'_>) {
    let NewOrder { buyer, lines, confirm, hold_ttl_ms, reference, metadata, presale, .. } = contract;
    assert_eq!((&order.buyer, &order.lines, &order.confirm, &order.hold_ttl_ms), (buyer, lines, confirm, hold_ttl_ms));
    assert_eq!((order.reference.as_deref(), order.presale.as_deref()), (reference.as_deref(), presale.as_deref()));
    assert_eq!(order.metadata.as_ref().map(|text| text.0.clone().ok()), metadata.as_ref().map(kept));
}

fn kept(tree: &Metadata) -> Option<String> {
    let value = Value::Object(tree.clone());
    Some(value.to_string()).filter(|text| text.len() <= MAX_METADATA_BYTES && depth(&value) <= MAX_METADATA_DEPTH)
}

fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        Value::Object(fields) => 1 + fields.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}
