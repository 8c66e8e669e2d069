//! New orders as the node parses them: the API's `NewOrder` and `NewKeyedOrder`, but with metadata as bounded text instead of a tree.
//!
//! The fuzz targets `order_body` and `order_batch` compare them with the API's structs.

use std::borrow::Cow;

use holdfast_api::{Entered, NewLine, Paid, PaidLine, optional_whole};
use serde::{Deserialize, Deserializer};

use super::metadata::MetadataText;

/// Declares the structs of a single and a batched order with their common fields. Serde's `flatten` would do too, but it buffers the whole
/// value.
macro_rules! received_orders {
    ($($(#[$($attribute:tt)*])* $field:ident: $type:ty,)*) => {
        /// The body of `POST /v1/orders`.
        #[derive(Debug, Default, Deserialize)]
        #[serde(deny_unknown_fields)]
        pub(super) struct ReceivedOrder<'a> {
            $($(#[$($attribute)*])* pub(super) $field: $type,)*
            #[serde(default)]
            pub(super) any_age: bool,
            pub(super) restock: Option<bool>,
            #[serde(default)]
            pub(super) house: bool,
        }

        /// One order of a batch. It also has the fields that only single orders may use, such as `replaces`, so that they get a helpful
        /// problem instead of "unknown field".
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        pub(super) struct ReceivedKeyed<'a> {
            #[serde(borrow)]
            idempotency_key: Cow<'a, str>,
            $($(#[$($attribute)*])* $field: $type,)*
            // The next three fields are not among the macro's common fields, because `ReceivedOrder` declares them in another sequence.
            // Callers see that sequence in serde's "unknown field" error.
            #[serde(default)]
            house: bool,
            #[serde(default)]
            any_age: bool,
            restock: Option<bool>,
        }

        impl<'a> ReceivedKeyed<'a> {
            /// Separates the idempotency key from the order's other fields.
            pub(super) fn split(self) -> (Cow<'a, str>, ReceivedOrder<'a>) {
                let Self { idempotency_key, $($field,)* house, any_age, restock } = self;
                (idempotency_key, ReceivedOrder { $($field,)* any_age, restock, house })
            }
        }
    };
}

received_orders! {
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
    #[serde(default, deserialize_with = "not_null")]
    replaces: Option<String>,
    #[serde(default, deserialize_with = "optional_whole")]
    if_units: Option<u64>,
    #[serde(default)]
    if_held: bool,
    /// Boxed like the next two, because few orders have it.
    paid: Option<Box<Paid>>,
    value: Option<Box<[PaidLine]>>,
    entered: Option<Box<Entered>>,
}

/// Refuses `"replaces":null`. Treating an accidental `null` as absent would create an additional order.
fn not_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    String::deserialize(deserializer).map(Some)
}
