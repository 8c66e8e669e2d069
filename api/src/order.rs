//! Orders: the request and the answer.

pub(crate) mod metadata;
mod request;

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::ToSchema;

pub use self::metadata::parse_metadata;
pub use self::request::{NewKeyedOrder, NewOrder};
pub use crate::whole::optional_whole;
use crate::{AmountPaid, Channel, LineAmount, LineInfo, Paid, PaymentMethod, RefundRecord, ReturnLine, Rule, Time};

/// What a shop notes on an order: the fields of a JSON object.
pub type Metadata = serde_json::Map<String, serde_json::Value>;

/// Body of `POST /v1/orders/{id}/confirm`, which may also have none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ConfirmOrder {
    /// The id of the payment: 1–255 visible ASCII characters. The order keeps the first one, and refuses any other with `refund_required`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "pay-7731", pattern = "^[!-~]{1,255}$")]
    pub payment: Option<String>,
    /// The number of units that were paid for. If a held or expired order has another number, the confirm asks for a refund, and the
    /// order stays as it is. If the hold was reduced, a confirm with `payment` needs this field or `paid`.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::whole::optional")]
    pub if_units: Option<u32>,
    /// What was paid, and for which lines. An order keeps the first amounts that it gets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid: Option<Paid>,
    /// If the hold has expired and its seats are taken, accept the best other seats side by side. Not for a buyer who named her seats.
    #[serde(default, skip_serializing_if = "is_false")]
    pub reseat: bool,
}

/// Body of `POST /v1/orders/{id}/extend`, which may also have none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ExtendOrder {
    /// For shops: the hold lasts at least until this time. That must be within the longest hold, counted from the first order of its
    /// chain, plus one extension. A SKU without `max_hold_ttl_ms` allows at least an hour. Default: one extension, once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Time>,
}

/// Body of `POST /v1/orders/{id}/honour`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct HonourOrder {
    /// The id of the payment, exactly as the shop would send it: 1–255 visible ASCII characters.
    #[schema(example = "pay-7731", pattern = "^[!-~]{1,255}$")]
    pub payment: String,
    /// What was paid, and for which lines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid: Option<Paid>,
    /// The rules of the sale that it may override. A closed sale needs none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 4)]
    pub pass: Vec<Rule>,
    /// If the order's seats are taken, give it the best other seats side by side.
    #[serde(default, skip_serializing_if = "is_false")]
    pub reseat: bool,
    /// You have checked at the provider that this payment was not refunded. Needed if the order has any refund, which the refusal
    /// shows, if it has expired before level 15, or if a part of its history is lost.
    #[serde(default, skip_serializing_if = "is_false")]
    pub not_refunded: bool,
}

impl ExtendOrder {
    /// An extension until this time.
    pub fn until(until: Time) -> Self {
        Self { until: Some(until) }
    }
}

impl HonourOrder {
    /// Honours an order for this payment.
    pub fn paid_by(payment: &str) -> Self {
        Self { payment: payment.to_owned(), paid: None, pass: Vec::new(), reseat: false, not_refunded: false }
    }
}

impl ConfirmOrder {
    /// A confirm by this payment.
    pub fn paid_by(payment: &str) -> Self {
        Self { payment: Some(payment.to_owned()), ..Self::default() }
    }
}

/// Body of `POST /v1/orders/{id}/release`, which may also have none. With lines it requires an `Idempotency-Key`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ReturnUnits)]
#[non_exhaustive]
pub struct ReleaseOrder<'a> {
    /// The units to return; the order goes on with the rest. Default: all of them.
    #[serde(borrow, default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Vec<ReturnLine<'a>>, min_items = 1, max_items = 16)]
    pub lines: Option<Vec<ReturnLine<'a>>>,
}

/// Body of `POST /v1/orders/{id}/cancel`, which may also have none. With lines it requires an `Idempotency-Key`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct CancelOrder<'a> {
    /// The units to return; the order goes on with the rest. Default: all of them.
    #[serde(borrow, default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Vec<ReturnLine<'a>>, min_items = 1, max_items = 16)]
    pub lines: Option<Vec<ReturnLine<'a>>>,
    /// Also cancel an order that was confirmed before the cluster's `cancel_window_ms`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub any_age: bool,
    /// `false` keeps the units off sale: it takes them out of the stock, or blocks their seats. `true` puts them all on sale.
    /// By default they go on sale, but house seats are blocked again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restock: Option<bool>,
    /// The money has left already, by a chargeback or a refund at the provider. The record then has nothing to pay.
    #[serde(default, skip_serializing_if = "is_false")]
    pub settled: bool,
    /// With `settled`: the payment whose money has left. What other payments of the chain have is still due. If the order is unpaid, its
    /// hold ends, and the notice of this payment buys nothing and is not refunded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "pay-7731", pattern = "^[!-~]{1,255}$")]
    pub payment: Option<String>,
}

impl<'a> ReleaseOrder<'a> {
    /// A release of these units, or of all.
    pub fn new(lines: Option<Vec<ReturnLine<'a>>>) -> Self {
        Self { lines }
    }
}

impl<'a> CancelOrder<'a> {
    /// A cancel of these units, or of all, however old the order is.
    pub fn any_age(lines: Option<Vec<ReturnLine<'a>>>) -> Self {
        Self { lines, any_age: true, ..Self::default() }
    }
}

impl<'a> From<ReleaseOrder<'a>> for CancelOrder<'a> {
    fn from(units: ReleaseOrder<'a>) -> Self {
        Self { lines: units.lines, ..Self::default() }
    }
}

/// Reads a field that may be absent but not `null`: that would return the whole order, or make a second one.
pub(crate) fn present<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// An order, as it was at log index `index`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Order)]
#[non_exhaustive]
pub struct OrderInfo {
    /// The order's id: an opaque token.
    pub id: String,
    /// The order's status.
    pub status: OrderStatus,
    /// The shop's identifier of the buyer. Empty if the buyer was erased.
    pub buyer: String,
    /// The lines in the order of the request, with every SKU once, and without units that were returned since.
    pub lines: Vec<LineInfo>,
    /// Cluster time at which the order was accepted.
    pub created_at: Time,
    /// Cluster time at which the hold expires. Present only while the order is held. During a pause it is now plus the time left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Time>,
    /// Id of the node that accepted the order; 0 if a queue served it, or if it replaces an offer.
    pub node: u64,
    /// Log index at which the answer was true. In the answer to `POST /v1/orders`, also a replayed one, the index at which the order was
    /// accepted.
    pub index: u64,
    /// The shop's own number of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// What the shop noted on the order. Answers to steps and events do not repeat it.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "metadata::optional")]
    #[schema(value_type = Option<Object>)]
    pub metadata: Option<Metadata>,
    /// The id of the payment that confirmed the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// The id of the order that this one has replaced. The payment stays with that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The id of the order that has replaced this one, which is released or cancelled since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<String>,
    /// What was paid for this order, if the shop has said so. For an exchange it is the surcharge.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid: Option<Box<AmountPaid>>,
    /// What the lines of an exchange cost, if it has said so.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub value: Vec<LineAmount>,
    /// How staff were paid for the order, or for the first one of its chain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid_with: Option<PaymentMethod>,
    /// Whether it is an exchange that was not confirmed. It has not replaced the order in `replaces`, and costs only a surcharge.
    #[serde(default, skip_serializing_if = "is_false")]
    pub pending_exchange: bool,
    /// Whether the buyer was erased. The order then has no reference, metadata or payment.
    #[serde(default, skip_serializing_if = "is_false")]
    pub erased: bool,
    /// The SKUs of its lines that were retired or removed, so that their names may belong to other SKUs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub retired: Vec<String>,
    /// How staff have entered the order. An exchange keeps `box_office`. Absent for an order of a shop or a buyer, and in answers to steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<Channel>,
    /// When an entered order was first placed, if staff have said so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placed_at: Option<Time>,
    /// Whether its import was taken back. It is then cancelled and shows no payment. That is no reason for a refund.
    #[serde(default, skip_serializing_if = "is_false")]
    pub taken_back: bool,
    /// In the answer to a cancel, a confirm or an exchange: the refund that it has made due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refund: Option<Box<RefundRecord>>,
}

impl OrderInfo {
    /// An order without its optional fields.
    pub fn new(id: String, status: OrderStatus, buyer: String, lines: Vec<LineInfo>, created_at: Time, node: u64, index: u64) -> Self {
        let (expires_at, reference, metadata, payment) = (None, None, None, None);
        Self {
            id,
            status,
            buyer,
            lines,
            created_at,
            expires_at,
            node,
            index,
            reference,
            metadata,
            payment,
            replaces: None,
            replaced_by: None,
            paid: None,
            value: Vec::new(),
            paid_with: None,
            pending_exchange: false,
            erased: false,
            retired: Vec::new(),
            channel: None,
            placed_at: None,
            taken_back: false,
            refund: None,
        }
    }
}

/// Status of an order: `held → confirmed | released | expired`, `confirmed → cancelled`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OrderStatus {
    /// The units are reserved for the buyer until the hold expires.
    Held,
    /// The units are sold.
    Confirmed,
    /// The shop returned the units before the sale was final.
    Released,
    /// The hold expired and the units went back to stock.
    Expired,
    /// The shop returned the units after the sale was final.
    Cancelled,
}

impl OrderStatus {
    /// The status as the JSON writes it.
    pub fn word(self) -> &'static str {
        match self {
            Self::Held => "held",
            Self::Confirmed => "confirmed",
            Self::Released => "released",
            Self::Expired => "expired",
            Self::Cancelled => "cancelled",
        }
    }
}

impl fmt::Display for OrderStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
pub(crate) fn is_false(value: &bool) -> bool {
    !value
}

#[cfg(test)]
mod tests {
    use std::borrow::Cow;

    use super::*;

    #[test]
    fn an_order_request_borrows_and_refuses_unknown_fields() {
        let body = r#"{"buyer":"b","lines":[{"sku":"tee-m","quantity":2}]}"#;
        let order: NewOrder<'_> = serde_json::from_str(body).unwrap();
        assert!(matches!(order.buyer, Cow::Borrowed("b")));
        assert!(matches!(order.lines[0].sku, Cow::Borrowed("tee-m")));
        assert!(!order.confirm);
        assert_eq!(serde_json::to_string(&order).unwrap(), body);
        for bad in [
            r#"{"buyer":"b","lines":[],"x":1}"#,
            r#"{"buyer":"b","lines":[{"sku":"s","quantity":1,"x":1}]}"#,
            r#"{"buyer":"b","lines":[{"sku":"s","quantity":1.5}]}"#,
            r#"{"buyer":"b","lines":[{"sku":"s","quantity":-1}]}"#,
            r#"{"buyer":"b","lines":[{"sku":"s","quantity":99999999999}]}"#,
            r#"{"buyer":"b"}"#,
        ] {
            assert!(serde_json::from_str::<NewOrder<'_>>(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn an_order_reads_as_the_contract_says_and_tolerates_more() {
        let order = OrderInfo {
            id: "ord1".into(),
            channel: None,
            placed_at: None,
            taken_back: false,
            refund: None,
            status: OrderStatus::Held,
            buyer: "b".into(),
            lines: vec![LineInfo::new("tee-m", 2)],
            created_at: Time(0),
            expires_at: Some(Time(600_000)),
            node: 1,
            index: 42,
            reference: None,
            metadata: None,
            payment: None,
            replaces: None,
            replaced_by: None,
            paid: None,
            value: Vec::new(),
            paid_with: None,
            pending_exchange: false,
            erased: false,
            retired: Vec::new(),
        };
        let text = concat!(
            r#"{"id":"ord1","status":"held","buyer":"b","lines":[{"sku":"tee-m","quantity":2}],"#,
            r#""created_at":"1970-01-01T00:00:00.000Z","expires_at":"1970-01-01T00:10:00.000Z","node":1,"index":42}"#
        );
        assert_eq!(serde_json::to_string(&order).unwrap(), text);
        let newer = text.replace(r#""node":1"#, r#""node":1,"colour":"red""#);
        assert_eq!(serde_json::from_str::<OrderInfo>(&newer).unwrap(), order);
    }

    #[test]
    fn only_an_absent_list_returns_the_whole_order() {
        assert_eq!(serde_json::from_str::<ReleaseOrder<'_>>("{}").unwrap().lines, None);
        let one: ReleaseOrder<'_> = serde_json::from_str(r#"{"lines":[{"sku":"s","quantity":1.0}]}"#).unwrap();
        assert_eq!(one.lines.unwrap()[0].quantity, 1);
        for bad in [r#"{"lines":null}"#, r#"{"line":[]}"#, r#"{"lines":{}}"#] {
            assert!(serde_json::from_str::<ReleaseOrder<'_>>(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn status_words_are_the_json_words() {
        use OrderStatus::{Cancelled, Confirmed, Expired, Held, Released};
        for status in [Held, Confirmed, Released, Expired, Cancelled] {
            assert_eq!(serde_json::to_value(status).unwrap(), status.word());
        }
    }
}
