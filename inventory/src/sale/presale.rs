//! A presale: an earlier opening of a SKU for orders that name the presale.
//!
//! A presale's limits apply to the SKU's ordinary counts. So a presale needs no counters and no special rule for returns, and `up_to`
//! includes what earlier presales sold.

use serde::{Deserialize, Serialize};

use super::{MAX_PRESALE_NAME_BYTES, MAX_PRESALES, MAX_SALE_SKUS};
use crate::{SkuId, Stamp};

/// A presale. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Presale {
    /// The name that an order must give to use the presale; see [`is_presale_name`].
    pub name: Box<str>,
    /// First stamp at which the presale sells.
    pub opens_at: Stamp,
    /// First stamp at which the presale no longer sells. It ends at the SKU's opening at the latest.
    pub closes_at: Option<Stamp>,
    /// A presale order is refused if the SKU's held and confirmed units would exceed this number.
    pub up_to: Option<u64>,
    /// A presale order is refused if the buyer's units of the SKU would exceed this number.
    pub per_buyer_limit: Option<u32>,
}

/// All that one presale sells. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresaleGoods {
    /// The presale's name.
    pub presale: Box<str>,
    /// Goods, and sales that stand for their goods: ascending, and not empty.
    pub skus: Vec<SkuId>,
}

impl Presale {
    /// First stamp at which the presale no longer sells, for a SKU that opens at `opening`.
    pub fn ends_at(&self, opening: Option<Stamp>) -> Stamp {
        let opening = opening.unwrap_or_default();
        self.closes_at.map_or(opening, |closes_at| closes_at.min(opening))
    }

    fn is_in_bounds(&self) -> bool {
        let has_hours = self.closes_at.is_none_or(|closes_at| self.opens_at < closes_at);
        is_presale_name(&self.name) && has_hours && self.up_to != Some(0) && self.per_buyer_limit != Some(0)
    }
}

/// Whether a text has 1 to [`MAX_PRESALE_NAME_BYTES`] of `a-z A-Z 0-9 . _ -`.
pub fn is_presale_name(text: &str) -> bool {
    (1..=MAX_PRESALE_NAME_BYTES).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

pub(crate) fn are_presale_goods_in_bounds(all: &[PresaleGoods]) -> bool {
    let is_valid = |PresaleGoods { presale, skus }: &PresaleGoods| {
        is_presale_name(presale) && (1..=usize::from(MAX_SALE_SKUS)).contains(&skus.len()) && skus.is_sorted_by(|one, next| one < next)
    };
    all.len() <= MAX_PRESALES && all.iter().all(is_valid)
}

pub(crate) fn are_presales_in_bounds(presales: &[Presale]) -> bool {
    let is_valid =
        |(at, presale): (usize, &Presale)| presale.is_in_bounds() && presales[..at].iter().all(|other| other.name != presale.name);
    presales.len() <= MAX_PRESALES && presales.iter().enumerate().all(is_valid)
}
