//! The JSON of a [`LinePlace`], whose order has seats although that of the released [`Place`] cannot.

use serde::{Deserialize, Serialize};

use crate::order::is_false;
use crate::{LinePlace, OrderInfo, Party, Place, TicketFate, Time};

/// The fields of a [`LinePlace`], and `order` in place of that of `place`.
#[derive(Serialize, Deserialize)]
pub(super) struct WrittenPlace {
    #[serde(flatten)]
    place: Place,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    order: Option<OrderInfo>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    fate: Option<TicketFate>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    by: Option<Party>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    order_id: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    choices: Vec<String>,
    #[serde(rename = "final", default, skip_serializing_if = "is_false")]
    is_final: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    goods: Option<String>,
    #[serde(default, skip_serializing_if = "is_false")]
    erased: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    tag: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    joined_at: Option<Time>,
}

impl From<LinePlace> for WrittenPlace {
    fn from(shown: LinePlace) -> Self {
        let order = shown.order();
        let LinePlace { mut place, fate, by, order_id, choices, is_final, goods, erased, tag, joined_at, seats: _, whole: _ } = shown;
        place.order = None;
        Self { place, order, fate, by, order_id, choices, is_final, goods, erased, tag, joined_at }
    }
}

impl From<WrittenPlace> for LinePlace {
    fn from(WrittenPlace { place, order, fate, by, order_id, choices, is_final, goods, erased, tag, joined_at }: WrittenPlace) -> Self {
        let mut read = Self { place, fate, by, order_id, choices, is_final, goods, erased, tag, joined_at, seats: Vec::new(), whole: None };
        if let Some(order) = order {
            read.set_order(order);
        }
        read
    }
}
