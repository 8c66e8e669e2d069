//! The request for a new order, alone and in a batch. A new option goes into the list at the end of this file.
//!
//! A macro copies the options into both structs, because serde's `flatten` does not work with `deny_unknown_fields`.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Metadata, is_false, metadata, present};
use crate::{Entered, NewLine, Paid, PaidLine, whole};

/// Declares [`NewOrder`] and [`NewKeyedOrder`] with the options that both have.
macro_rules! order_requests {
    ($($(#[$($attribute:tt)*])* pub $option:ident: $type:ty,)*) => {
        /// Body of `POST /v1/orders`.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        #[schema(as = CreateOrder)]
        #[non_exhaustive]
        pub struct NewOrder<'a> {
            /// The shop's identifier of the buyer: 1–255 visible ASCII characters.
            #[serde(borrow)]
            #[schema(value_type = String, example = "buyer-17", pattern = "^[!-~]{1,255}$")]
            pub buyer: Cow<'a, str>,
            /// 1–16 lines. Either all of them are accepted or none. Lines with the same SKU are added up, to at most 1,000 units.
            #[serde(borrow)]
            #[schema(min_items = 1, max_items = 16)]
            pub lines: Vec<NewLine<'a>>,
            /// Confirm the order immediately instead of holding the units.
            #[serde(default, skip_serializing_if = "is_false")]
            pub confirm: bool,
            /// How long this order is held, in milliseconds; at most the `max_hold_ttl_ms` of each of its SKUs. With 0, it is confirmed immediately.
            /// In a replacement, that limit counts from the first order of the chain. Not together with `confirm`. Default: the settings of its SKUs.
            #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
            pub hold_ttl_ms: Option<u64>,
            $($(#[$($attribute)*])* pub $option: $type,)*
            /// The id of an order that ends in the same step. The buyer has that order or this one, never both and never neither. A held order
            /// needs a new hold. For a confirmed one, send `confirm`, or else the new order is a pending exchange: a hold that replaces it once
            /// its surcharge is confirmed. A buyer's token can replace only her offer from a queue.
            #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
            #[schema(value_type = Option<String>, nullable = false)]
            pub replaces: Option<Cow<'a, str>>,
            /// With `replaces`: the number of units that you saw in that order, over all its lines. If a part was returned since, the request is
            /// refused with `order-stale`. It is required if that order is paid and has returned units.
            #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
            pub if_units: Option<u64>,
            /// With `replaces`: refuse with `order-state` if that order is paid by now. Send it when you edit a cart.
            #[serde(default, skip_serializing_if = "is_false")]
            pub if_held: bool,
            /// With `replaces` for a paid order: what all lines of the new one cost. If that is less than before, a record refunds the
            /// difference. Default: the old order's SKUs keep their prices, and others make later records need a person.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(min_items = 1, max_items = 16)]
            pub value: Option<Vec<PaidLine>>,
            /// With `replaces`: also replace an order that was confirmed before the cluster's `cancel_window_ms`.
            #[serde(default, skip_serializing_if = "is_false")]
            pub any_age: bool,
            /// With `replaces` and `confirm`: `false` keeps off sale what the old order has and this one lacks. `true` puts it all on sale.
            /// By default it goes on sale, but house seats are blocked again.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            pub restock: Option<bool>,
            /// With `confirm`: sell blocked seats. Name every seat; each must be blocked, or in the replaced order. Not for a buyer's token.
            #[serde(default, skip_serializing_if = "is_false")]
            pub house: bool,
            /// With `confirm`: staff enter this order, and it may pass rules of the sale. With `house` it takes free and blocked seats
            /// alike. Only for merchants, door staff and operators.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            pub entered: Option<Entered>,
        }

        /// One order of a batch, with its own key.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        #[serde(deny_unknown_fields)]
        #[schema(as = KeyedOrder)]
        #[non_exhaustive]
        pub struct NewKeyedOrder<'a> {
            /// The order is created at most once per key: 1–255 visible ASCII characters.
            #[serde(borrow)]
            #[schema(value_type = String, pattern = "^[!-~]{1,255}$")]
            pub idempotency_key: Cow<'a, str>,
            /// The shop's identifier of the buyer: 1–255 visible ASCII characters.
            #[serde(borrow)]
            #[schema(value_type = String, pattern = "^[!-~]{1,255}$")]
            pub buyer: Cow<'a, str>,
            /// 1–16 lines. Either all of them are accepted or none. Lines with the same SKU are added up, to at most 1,000 units.
            #[serde(borrow)]
            #[schema(min_items = 1, max_items = 16)]
            pub lines: Vec<NewLine<'a>>,
            /// Confirm the order immediately instead of holding the units.
            #[serde(default, skip_serializing_if = "is_false")]
            pub confirm: bool,
            /// How long this order is held, in milliseconds; at most the `max_hold_ttl_ms` of each of its SKUs. With 0, it is confirmed immediately.
            /// Not together with `confirm`. Default: the settings of its SKUs.
            #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
            pub hold_ttl_ms: Option<u64>,
            $($(#[$($attribute)*])* pub $option: $type,)*
            /// A batch refuses this field and the next seven. Without them it would take such an order for a plain one.
            #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
            #[schema(ignore, value_type = Option<String>)]
            pub(crate) replaces: Option<Cow<'a, str>>,
            #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
            #[schema(ignore)]
            pub(crate) if_units: Option<u64>,
            #[serde(default, skip_serializing_if = "is_false")]
            #[schema(ignore)]
            pub(crate) if_held: bool,
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(ignore)]
            pub(crate) value: Option<Vec<PaidLine>>,
            #[serde(default, skip_serializing_if = "is_false")]
            #[schema(ignore)]
            pub(crate) house: bool,
            #[serde(default, skip_serializing_if = "is_false")]
            #[schema(ignore)]
            pub(crate) any_age: bool,
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(ignore)]
            pub(crate) restock: Option<bool>,
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[schema(ignore)]
            pub(crate) entered: Option<Entered>,
        }

        impl<'a> NewOrder<'a> {
            /// An order that holds these units.
            pub fn new(buyer: impl Into<Cow<'a, str>>, lines: Vec<NewLine<'a>>) -> Self {
                Self {
                    buyer: buyer.into(),
                    lines,
                    confirm: false,
                    hold_ttl_ms: None,
                    $($option: Default::default(),)*
                    replaces: None,
                    if_units: None,
                    if_held: false,
                    value: None,
                    any_age: false,
                    restock: None,
                    house: false,
                    entered: None,
                }
            }

            /// The same order for a batch. A batch refuses one with `replaces` or a field that belongs to it, `house` or `entered`.
            pub fn keyed(self, key: impl Into<Cow<'a, str>>) -> NewKeyedOrder<'a> {
                let Self { buyer, lines, confirm, hold_ttl_ms, $($option,)* replaces, if_units, if_held, value, any_age, restock, house, entered } = self;
                let idempotency_key = key.into();
                NewKeyedOrder {
                    idempotency_key, buyer, lines, confirm, hold_ttl_ms, $($option,)* replaces, if_units, if_held, value, house, any_age, restock, entered,
                }
            }
        }
    };
}

order_requests! {
    /// The shop's own number of the order, by which `GET /v1/orders` finds it: 1–200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, min_length = 1, max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub reference: Option<Cow<'a, str>>,
    /// Whatever the shop wants to find on the order again: a JSON object of at most 1 KiB without spaces, and at most 124 levels deep.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "metadata::optional")]
    #[schema(value_type = Option<Object>)]
    pub metadata: Option<Metadata>,
    /// The presale in which the buyer may order. It has no effect unless such a presale runs. Not for a buyer's token, which has the
    /// claim `presale` instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "fans", pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub presale: Option<Cow<'a, str>>,
    /// With `confirm`: what was paid, and for which lines. For an exchange, only the amount of its surcharge.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid: Option<Paid>,
}
