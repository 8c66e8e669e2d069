//! New orders as the node parses them: the contract's `NewOrder` and `NewKeyedOrder`, but with metadata as bounded text instead of a tree.
//!
//! The fuzz targets `order_body` and `order_batch` compare them with the contract's structs.

use std::borrow::Cow;

use holdfast_api::{NewLine, optional_whole};
use serde::{Deserialize, Deserializer};

use super::metadata::MetadataText;

/// The body of `POST /v1/orders`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ReceivedOrder<'a> {
    #[serde(borrow)]
    pub(super) buyer: Cow<'a, str>,
    #[serde(borrow)]
    pub(super) lines: Vec<NewLine<'a>>,
    #[serde(default)]
    pub(super) confirm: bool,
    #[serde(default, deserialize_with = "optional_whole")]
    pub(super) hold_ttl_ms: Option<u64>,
    pub(super) reference: Option<Cow<'a, str>>,
    pub(super) metadata: Option<MetadataText>,
    pub(super) presale: Option<String>,
    #[serde(default, deserialize_with = "not_null")]
    pub(super) replaces: Option<String>,
    #[serde(default, deserialize_with = "optional_whole")]
    pub(super) if_units: Option<u64>,
    #[serde(default)]
    pub(super) any_age: bool,
    pub(super) restock: Option<bool>,
    #[serde(default)]
    pub(super) house: bool,
}

/// One order of a batch. It repeats the fields, because serde builds a tree for a flattened struct.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct ReceivedKeyed<'a> {
    #[serde(borrow)]
    idempotency_key: Cow<'a, str>,
    #[serde(borrow)]
    buyer: Cow<'a, str>,
    #[serde(borrow)]
    lines: Vec<NewLine<'a>>,
    #[serde(default)]
    confirm: bool,
    #[serde(default, deserialize_with = "optional_whole")]
    hold_ttl_ms: Option<u64>,
    reference: Option<Cow<'a, str>>,
    metadata: Option<MetadataText>,
    presale: Option<String>,
    /// Read only to be refused with the reason, like the next four.
    #[serde(default, deserialize_with = "not_null")]
    replaces: Option<String>,
    #[serde(default, deserialize_with = "optional_whole")]
    if_units: Option<u64>,
    #[serde(default)]
    house: bool,
    #[serde(default)]
    any_age: bool,
    restock: Option<bool>,
}

impl<'a> ReceivedKeyed<'a> {
    /// The key, and the order without it.
    pub(super) fn split(self) -> (Cow<'a, str>, ReceivedOrder<'a>) {
        let Self {
            idempotency_key,
            buyer,
            lines,
            confirm,
            hold_ttl_ms,
            reference,
            metadata,
            presale,
            replaces,
            if_units,
            house,
            any_age,
            restock,
        } = self;
        (
            idempotency_key,
            ReceivedOrder { buyer, lines, confirm, hold_ttl_ms, reference, metadata, presale, replaces, if_units, any_age, restock, house },
        )
    }
}

/// An id that is `null` by mistake must not make a second order.
fn not_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    String::deserialize(deserializer).map(Some)
}
