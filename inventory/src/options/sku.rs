//! The settings of a SKU that have no field of their own.

use serde::{Deserialize, Serialize};

use super::{Optional, Options};
use crate::sale::{are_presale_goods_in_bounds, are_presales_in_bounds};
use crate::seat::are_stops_in_bounds;
use crate::{Level, Millis, PlanId, Presale, PresaleGoods, SkuId, Stops};

/// An optional setting of a SKU. In a command it is a change of that setting, and `None` removes the setting. The serialized layout is
/// frozen: append variants, but never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SkuOption {
    /// The longest hold that an order may ask for. Default: [`Settings::hold_ttl`](crate::Settings::hold_ttl).
    MaxHoldTtl(Option<Millis>),
    /// The SKU is a sale. This can be set only at creation.
    IsSale,
    /// The sale that the SKU belongs to.
    InSale(Option<SkuId>),
    /// All presales of the SKU. An empty list removes them.
    Presales(Vec<Presale>),
    /// The SKU's seat plan. It can be set only at creation, with a stock of zero, because the plan determines the stock.
    Plan(PlanId),
    /// The stops of a train: 2 or more. They can be set only at creation, and only with a seat plan.
    Stops(Stops),
    /// A seat plan that pages draw as an overview of the whole venue. It is only displayed: no seats are tracked for it.
    Picture(Option<PlanId>),
    /// The presales that sell only some goods. An empty list lets all sell everything.
    PresaleGoods(Vec<PresaleGoods>),
}

/// The options of a SKU, or changes of them.
pub type SkuOptions = Options<SkuOption>;

/// The serialized form of [`SkuOptions`] in the commands of [`Level::L1_SHOPS`]. `None` keeps a setting, `Some(None)` removes it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoreSettings {
    /// See [`SkuOption::MaxHoldTtl`].
    pub max_hold_ttl: Option<Option<Millis>>,
}

impl Optional for SkuOption {
    fn rank(&self) -> u8 {
        match self {
            Self::MaxHoldTtl(_) => 0,
            Self::IsSale => 1,
            Self::InSale(_) => 2,
            Self::Presales(_) => 3,
            Self::Plan(_) => 4,
            Self::Stops(_) => 5,
            Self::Picture(_) => 6,
            Self::PresaleGoods(_) => 7,
        }
    }

    fn level(&self) -> Level {
        match self {
            Self::MaxHoldTtl(_) => Level::LONGEST_HOLD,
            Self::IsSale | Self::InSale(_) => Level::SALES,
            Self::Presales(_) => Level::PRESALES,
            Self::Plan(_) | Self::Stops(_) => Level::SEATS,
            Self::Picture(_) => Level::PLAN_UPKEEP,
            Self::PresaleGoods(_) => Level::PRESALES_OF_SOME_GOODS,
        }
    }

    fn is_in_bounds(&self) -> bool {
        match self {
            // Validating these options requires the state.
            Self::MaxHoldTtl(_) | Self::IsSale | Self::InSale(_) | Self::Plan(_) | Self::Picture(_) => true,
            Self::Stops(stops) => are_stops_in_bounds(stops),
            Self::Presales(presales) => are_presales_in_bounds(presales),
            Self::PresaleGoods(all) => are_presale_goods_in_bounds(all),
        }
    }
}

impl SkuOption {
    fn is_removal(&self) -> bool {
        match self {
            Self::MaxHoldTtl(ttl) => ttl.is_none(),
            Self::IsSale | Self::Plan(_) | Self::Stops(_) => false,
            Self::InSale(sale) => sale.is_none(),
            Self::Picture(plan) => plan.is_none(),
            Self::Presales(presales) => presales.is_empty(),
            Self::PresaleGoods(all) => all.is_empty(),
        }
    }
}

impl SkuOptions {
    /// See [`SkuOption::MaxHoldTtl`].
    pub fn max_hold_ttl(&self) -> Option<Millis> {
        self.older_form().max_hold_ttl.flatten()
    }

    /// See [`SkuOption::IsSale`].
    #[inline]
    pub fn is_sale(&self) -> bool {
        self.iter().any(|option| matches!(option, SkuOption::IsSale))
    }

    /// See [`SkuOption::InSale`].
    #[inline]
    pub fn sale(&self) -> Option<SkuId> {
        self.iter().find_map(|option| if let SkuOption::InSale(sale) = option { *sale } else { None })
    }

    /// See [`SkuOption::Presales`].
    #[inline]
    pub fn presales(&self) -> &[Presale] {
        self.iter().find_map(|option| if let SkuOption::Presales(all) = option { Some(&**all) } else { None }).unwrap_or_default()
    }

    /// See [`SkuOption::PresaleGoods`].
    #[inline]
    pub fn limited_presales(&self) -> &[PresaleGoods] {
        self.iter().find_map(|option| if let SkuOption::PresaleGoods(all) = option { Some(&**all) } else { None }).unwrap_or_default()
    }

    /// The goods and sales that the presale of this name is limited to, ascending. Empty if it sells all.
    #[inline]
    pub fn presale_goods(&self, name: &str) -> &[SkuId] {
        self.limited_presales().iter().find(|goods| *goods.presale == *name).map_or_default(|goods| &*goods.skus)
    }

    /// See [`SkuOption::Plan`].
    #[inline]
    pub fn plan(&self) -> Option<PlanId> {
        self.iter().find_map(|option| if let SkuOption::Plan(id) = option { Some(*id) } else { None })
    }

    /// See [`SkuOption::Stops`]. Empty without that option.
    pub fn stops(&self) -> &[Box<str>] {
        self.iter().find_map(|option| if let SkuOption::Stops(stops) = option { Some(&**stops) } else { None }).unwrap_or_default()
    }

    /// See [`SkuOption::Picture`].
    pub fn picture(&self) -> Option<PlanId> {
        self.iter().find_map(|option| if let SkuOption::Picture(id) = option { *id } else { None })
    }

    /// Returns these settings with `changes` applied.
    #[must_use]
    pub fn changed(&self, changes: &Self) -> Self {
        self.iter().chain(changes.iter()).cloned().collect::<Self>().only(|option| !option.is_removal())
    }

    /// Extracts the options that existed at [`Level::L1_SHOPS`], in the form that the SKU commands of that level use.
    pub(crate) fn older_form(&self) -> MoreSettings {
        MoreSettings {
            max_hold_ttl: self.iter().find_map(|option| if let SkuOption::MaxHoldTtl(ttl) = option { Some(*ttl) } else { None }),
        }
    }
}

impl From<MoreSettings> for SkuOptions {
    fn from(more: MoreSettings) -> Self {
        more.max_hold_ttl.map(SkuOption::MaxHoldTtl).into_iter().collect()
    }
}
