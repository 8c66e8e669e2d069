//! SKUs: settings and stock numbers.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{Halt, MovedTime, Presale, PresaleInfo, Seating, SkuKind, Time, whole};

/// Body of `POST /v1/skus`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CreateSku)]
#[non_exhaustive]
pub struct NewSku {
    /// The SKU's name: visible text of 1–128 bytes, which may have spaces inside, but is not `.` or `..`. No other SKU may have it.
    #[schema(example = "tee-m", max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: String,
    /// Initial stock: 0–10^12 units. Not together with `plan`. Otherwise required, except for a sale, and for goods that share the
    /// seats or the capacity of a sale above them. For a sale or a SKU in one, 10^12 means no limit.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 0, maximum = 1_000_000_000_000_u64)]
    pub stock: Option<u64>,
    /// Maximum number of units per buyer, held and confirmed together. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 4_294_967_295_u64)]
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held, in milliseconds; at most the cluster's `orders.max_hold_ttl_ms`. With 0, orders are confirmed
    /// immediately. Default: the cluster's default.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    pub hold_ttl_ms: Option<u64>,
    /// The longest hold that an order may ask for with its own `hold_ttl_ms`, in milliseconds; at most the cluster's
    /// `orders.max_hold_ttl_ms`. Default: `hold_ttl_ms`, and at least an hour for an extension `until` a time.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    pub max_hold_ttl_ms: Option<u64>,
    /// The sale opens at this time. Earlier orders are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opens_at: Option<Time>,
    /// The sale closes at this time. Orders at that time or later are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closes_at: Option<Time>,
    /// What confirming an expired hold does. Default: `refuse`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub late_confirm: Option<LateConfirm>,
    /// Display name: at most 500 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 500, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub title: Option<String>,
    /// A `sale` has other SKUs under it, which share its stock, limit and hours. It has no hold times and no `late_confirm`. Default:
    /// `goods`.
    #[serde(default, skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale that it is in. A sale can be in a sale that is in no other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sale: Option<String>,
    /// Earlier openings for entitled buyers. They need `opens_at`, and the SKU must be in no sale.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(max_items = 8)]
    pub presales: Vec<Presale>,
    /// Allows a new presale outside mode `keys`, where anybody can order in it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub any_name: bool,
    /// The id of its seating plan, for good. Each unit is then a seat. The SKUs under a sale with a plan share its seats, and have no plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<String>,
    /// With `plan` and `sale`: its seats are not those of the same names elsewhere in the topmost sale, but of another date, hall or train.
    #[serde(default, skip_serializing_if = "is_false")]
    pub separate_seats: bool,
    /// Makes it a train with these 2–65 stops, for good. A seat is then sold leg by leg. Requires `plan`.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "stops")]
    #[schema(value_type = Option<Vec<String>>, min_items = 2, max_items = 65)]
    pub stops: Vec<String>,
    /// The id of a plan with all seats of the venue. Pages draw it, and find the seats of each category in it by their full names.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<String>,
}

/// Body of `PATCH /v1/skus/{sku}`. An absent field leaves the setting unchanged; `null` removes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PatchSku)]
#[non_exhaustive]
pub struct SkuPatch {
    /// Maximum number of units per buyer, held and confirmed together.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::present")]
    #[schema(value_type = Option<u32>, minimum = 1, maximum = 4_294_967_295_u64)]
    pub per_buyer_limit: Option<Option<u32>>,
    /// How long an order is held, in milliseconds. With 0, orders are confirmed immediately. Cannot be removed.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::value")]
    #[schema(value_type = u64)]
    pub hold_ttl_ms: Option<u64>,
    /// The longest hold that an order may ask for with its own `hold_ttl_ms`, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::present")]
    #[schema(value_type = Option<u64>)]
    pub max_hold_ttl_ms: Option<Option<u64>>,
    /// The sale opens at this time. Earlier orders are refused.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<Time>)]
    pub opens_at: Option<Option<Time>>,
    /// The sale closes at this time. Orders at that time or later are refused.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<Time>)]
    pub closes_at: Option<Option<Time>>,
    /// What confirming an expired hold does. Cannot be removed.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "value")]
    #[schema(value_type = LateConfirm)]
    pub late_confirm: Option<LateConfirm>,
    /// Display name: at most 500 characters.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<String>, max_length = 500, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub title: Option<Option<String>>,
    /// The sale that the goods are in. They can enter or leave one only while no order has units of them. Close them before they leave a
    /// sale that restricts them. A sale never moves.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<String>, max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sale: Option<Option<String>>,
    /// With `sale`: the seats of the goods are not those of the same names in that sale, but of another date, hall or train.
    #[serde(default, skip_serializing_if = "is_false")]
    pub separate_seats: bool,
    /// All presales: the list replaces the present one.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "list")]
    #[schema(max_items = 8)]
    pub presales: Option<Vec<Presale>>,
    /// Allows a new presale outside mode `keys`, where anybody can order in it.
    #[serde(default, skip_serializing_if = "is_false")]
    pub any_name: bool,
    /// The id of a plan with all seats of the venue, which pages draw.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<String>)]
    pub picture: Option<Option<String>>,
}

impl NewSku {
    /// Goods with this name. They need a `stock`, a `plan` or a `sale`.
    pub fn goods(name: impl Into<String>) -> Self {
        Self { sku: name.into(), ..Self::default() }
    }

    /// A sale with this name, without a limit on its units.
    pub fn sale(name: impl Into<String>) -> Self {
        Self { kind: SkuKind::Sale, ..Self::goods(name) }
    }
}

fn stops<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    crate::names::deserialize(deserializer, crate::limits::MAX_STOPS)
}

/// Reads a list of which `null` removes all entries.
fn list<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<T>>, D::Error> {
    Option::<Vec<T>>::deserialize(deserializer).map(|list| Some(list.unwrap_or_default()))
}

/// Reads a field that is present, even if it is `null`. By default serde reads `null` as absent.
#[expect(clippy::option_option, reason = "absent, null and a value are three things in a patch")]
pub(crate) fn present<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Option<T>>, D::Error> {
    Option::<T>::deserialize(deserializer).map(Some)
}

/// Reads a field that may be absent but not `null`, because the setting cannot be removed.
pub(crate) fn value<'de, T: Deserialize<'de>, D: Deserializer<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

/// A SKU, as it was at log index `index`. Numbers, limit and hours are its own, whatever a sale above it allows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = Sku)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct SkuInfo {
    /// The SKU's name.
    pub sku: String,
    /// Display name.
    #[serde(default)]
    pub title: Option<String>,
    /// All units ever added, minus those removed.
    pub stock: u64,
    /// Units that can be sold now, on all nodes together.
    pub available: u64,
    /// Units in held orders.
    pub held: u64,
    /// Units in confirmed orders.
    pub confirmed: u64,
    /// Where orders take their units from. The cluster switches it by itself.
    pub mode: Mode,
    /// Whether the SKU and every sale above it sell.
    pub state: SaleState,
    /// Maximum number of units per buyer, held and confirmed together.
    #[serde(default)]
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held, in milliseconds. With 0, orders are confirmed immediately.
    pub hold_ttl_ms: u64,
    /// The longest hold that an order may ask for, in milliseconds. Absent if it is `hold_ttl_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_hold_ttl_ms: Option<u64>,
    /// The sale opens at this time. Earlier orders are refused.
    #[serde(default)]
    pub opens_at: Option<Time>,
    /// The sale closes at this time. Orders at that time or later are refused.
    #[serde(default)]
    pub closes_at: Option<Time>,
    /// What confirming an expired hold does.
    pub late_confirm: LateConfirm,
    /// Version of the settings. The `ETag` begins with it.
    pub version: u64,
    /// Log index at which these numbers were read. In the answer to a replayed adjustment, the index of the adjustment.
    pub index: u64,
    /// Whether it is a sale. Absent for goods.
    #[serde(default, skip_serializing_if = "SkuKind::is_goods")]
    pub kind: SkuKind,
    /// The sale directly above it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale: Option<String>,
    /// Whether its stock is "no limit", which only a train, a sale and the SKUs in it can have. Then `stock` is the cluster's `stock.max_stock`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub unlimited: bool,
    /// Whether an operator has closed, paused or called off this SKU itself.
    #[serde(default, skip_serializing_if = "is_false")]
    pub stopped: bool,
    /// Set while it or a sale above it is paused or called off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halt: Option<Halt>,
    /// Only in the response to a postponement: every time that it moves.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moved: Vec<MovedTime>,
    /// Only in the response to a call-off: what happens to the orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_off: Option<crate::CallOffInfo>,
    /// While it is paused itself: the later hours to set before resuming, if a closing time or a presale's end has passed meanwhile.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overrun: Vec<MovedTime>,
    /// Whether it has been closed for so long that earlier orders no longer count towards a limit per buyer, its own or one under it.
    /// It then cannot open again with that limit.
    #[serde(default, skip_serializing_if = "is_false")]
    pub counts_forgotten: bool,
    /// Earlier openings for entitled buyers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub presales: Vec<PresaleInfo>,
    /// Its seats, if it has a plan itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seating: Option<Seating>,
    /// The id of its own picture: a plan with all seats of the venue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub picture: Option<String>,
}

/// A page of SKUs, in order of creation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = SkuList)]
#[non_exhaustive]
pub struct SkuPage {
    /// The SKUs of this page.
    pub skus: Vec<SkuInfo>,
    /// Cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// Query of `GET /v1/skus`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct SkuQuery {
    /// Start of the page: `next` of the previous page. Opaque.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[0-9]{1,9}$")]
    pub cursor: Option<String>,
    /// Maximum number of entries on the page: 1–1,000. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<u32>,
    /// Only the SKUs under this sale, at any depth.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sale: Option<String>,
    /// Only sales, or only goods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<SkuKind>,
}

/// What confirming an expired hold does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LateConfirm {
    /// The confirmation is refused.
    #[default]
    Refuse,
    /// The order takes its units again if enough are available.
    Reacquire,
}

/// Where orders of a SKU take their units from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Mode {
    /// Each node sells from units assigned to it.
    Sliced,
    /// All nodes sell from the shared pool, in log order.
    Pooled,
}

/// Whether a SKU is on sale.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SaleState {
    /// The SKU is on sale.
    Open,
    /// The sale has not started.
    NotOpen,
    /// The sale is over, or an operator stopped it.
    Closed,
}

impl fmt::Display for LateConfirm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Refuse => "refuse",
            Self::Reacquire => "reacquire",
        })
    }
}

impl fmt::Display for Mode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Sliced => "sliced",
            Self::Pooled => "pooled",
        })
    }
}

impl fmt::Display for SaleState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Open => "open",
            Self::NotOpen => "not_open",
            Self::Closed => "closed",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_patch_distinguishes_absent_from_null() {
        let patch: SkuPatch = serde_json::from_str(r#"{"opens_at":null,"title":"T"}"#).unwrap();
        assert_eq!(patch, SkuPatch { opens_at: Some(None), title: Some(Some("T".into())), ..SkuPatch::default() });
        assert_eq!(serde_json::to_string(&patch).unwrap(), r#"{"opens_at":null,"title":"T"}"#);
        assert!(serde_json::from_str::<SkuPatch>(r#"{"stock":1}"#).is_err());
        for not_removable in [r#"{"hold_ttl_ms":null}"#, r#"{"late_confirm":null}"#] {
            assert!(serde_json::from_str::<SkuPatch>(not_removable).is_err(), "{not_removable}");
        }
    }

    #[test]
    fn numbers_with_a_zero_fraction_are_whole() {
        let text = r#"{"sku":"a","stock":40.0,"per_buyer_limit":4e0,"hold_ttl_ms":60000.0}"#;
        let sku: NewSku = serde_json::from_str(text).unwrap();
        assert_eq!((sku.stock, sku.per_buyer_limit, sku.hold_ttl_ms), (Some(40), Some(4), Some(60_000)));
        let patch: SkuPatch = serde_json::from_str(r#"{"per_buyer_limit":2.0,"hold_ttl_ms":0.0}"#).unwrap();
        assert_eq!((patch.per_buyer_limit, patch.hold_ttl_ms), (Some(Some(2)), Some(0)));
        assert_eq!(serde_json::from_str::<SkuPatch>(r#"{"per_buyer_limit":null}"#).unwrap().per_buyer_limit, Some(None));
    }

    #[test]
    fn a_new_sku_needs_a_name_and_valid_values() {
        assert!(serde_json::from_str::<NewSku>(r#"{"sku":"a","stock":0}"#).is_ok());
        for bad in [r#"{"stock":1}"#, r#"{"sku":"a","stock":-1}"#, r#"{"sku":"a","stock":1,"late_confirm":"maybe"}"#] {
            assert!(serde_json::from_str::<NewSku>(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn null_takes_goods_out_and_removes_all_presales() {
        let patch: SkuPatch = serde_json::from_str(r#"{"sale":null,"presales":null}"#).unwrap();
        assert_eq!(patch, SkuPatch { sale: Some(None), presales: Some(Vec::new()), ..SkuPatch::default() });
        assert_eq!(serde_json::to_string(&patch).unwrap(), r#"{"sale":null,"presales":[]}"#);
    }

    #[test]
    fn words_are_the_json_words() {
        for late in [LateConfirm::Refuse, LateConfirm::Reacquire] {
            assert_eq!(serde_json::to_value(late).unwrap(), late.to_string());
        }
        for mode in [Mode::Sliced, Mode::Pooled] {
            assert_eq!(serde_json::to_value(mode).unwrap(), mode.to_string());
        }
        for state in [SaleState::Open, SaleState::NotOpen, SaleState::Closed] {
            assert_eq!(serde_json::to_value(state).unwrap(), state.to_string());
        }
    }
}
