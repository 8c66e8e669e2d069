//! Sales: one capacity, buyer limit, opening time and waiting line shared by many SKUs.
//!
//! A *sale* is a SKU with other SKUs under it. All other SKUs are *goods*. The *path* of a SKU is the SKU itself and the sales above
//! it. An order names only goods, but also takes its units from each sale on their paths. These *implied lines* are computed and never
//! stored. The order's own and implied lines are accepted or refused together.
//!
//! Goods enter or leave a sale only while no order has units of them, so units always return along the path that they came from. A sale
//! and everything under it stay pooled: with slices, one order could wait for three refills in a row.
//!
//! All of this exists from [`Level::L7_SALES`](crate::Level::L7_SALES) on. The rules are in `state/sales`.
//!
//! | file | holds |
//! |---|---|
//! | `presale` | an earlier opening for entitled buyers |
//! | `refusal` | why a change of a sale is refused |
//! | `limits` | the bounds |

mod limits;
mod presale;
mod refusal;

use std::borrow::Cow;

use smallvec::SmallVec;

pub use limits::*;
pub use presale::*;
pub use refusal::*;

use crate::{OrderLine, SkuId};

/// A SKU, followed by the sales above it.
pub type Path = SmallVec<SkuId, MAX_PATH>;

/// The goods that a place in a sale's waiting line asks for, most preferred first.
pub type Choices = SmallVec<SkuId, MAX_CHOICES>;

/// Returns the order lines in `written`, followed by one implied line for each sale above them. `sale_of` gives the sale that a SKU
/// belongs to.
///
/// If no SKU belongs to a sale, the lines are borrowed, not copied.
#[inline]
pub(crate) fn with_implied(written: &[OrderLine], mut sale_of: impl FnMut(SkuId) -> Option<SkuId>) -> Cow<'_, [OrderLine]> {
    let mut all = Cow::Borrowed(written);
    for &OrderLine { mut sku, units } in written {
        while let Some(sale) = sale_of(sku) {
            if matches!(all, Cow::Borrowed(_)) {
                all = Cow::Owned(Vec::with_capacity(written.len() + MAX_PATH));
                all.to_mut().extend(written);
            }
            let all = all.to_mut();
            match all[written.len()..].iter_mut().find(|implied| implied.sku == sale) {
                Some(implied) => implied.units = implied.units.saturating_add(units),
                None => all.push(OrderLine { sku: sale, units }),
            }
            sku = sale;
        }
    }
    all
}
