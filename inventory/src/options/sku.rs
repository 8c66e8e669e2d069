//! The settings of a SKU that have no field of their own.

use serde::{Deserialize, Serialize};

use super::{Optional, Options};
use crate::{Level, Millis};

/// A setting, or in a command its change: `None` removes it. Written as it is: append variants, never fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SkuOption {
    /// The longest hold that an order may ask for. Default: [`Settings::hold_ttl`](crate::Settings::hold_ttl).
    MaxHoldTtl(Option<Millis>),
}

/// The options of a SKU, or changes of them.
pub type SkuOptions = Options<SkuOption>;

/// The written form of [`SkuOptions`] in the commands of [`Level::SHOPS`]. `None` keeps a setting, `Some(None)` removes it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoreSettings {
    /// See [`SkuOption::MaxHoldTtl`].
    pub max_hold_ttl: Option<Option<Millis>>,
}

impl Optional for SkuOption {
    fn rank(&self) -> u8 {
        match self {
            Self::MaxHoldTtl(_) => 0,
        }
    }

    fn level(&self) -> Level {
        match self {
            Self::MaxHoldTtl(_) => Level::SHOPS,
        }
    }

    fn is_in_bounds(&self) -> bool {
        match self {
            // Its bound is a parameter of the cluster.
            Self::MaxHoldTtl(_) => true,
        }
    }
}

impl SkuOption {
    /// Its name in the API, and its value; none if it removes the setting. History has these words: changing one needs a new level.
    pub(crate) fn words(&self) -> (&'static str, Option<String>) {
        match self {
            Self::MaxHoldTtl(ttl) => ("max_hold_ttl_ms", ttl.map(|ttl| ttl.0.to_string())),
        }
    }
}

impl SkuOptions {
    /// See [`SkuOption::MaxHoldTtl`].
    pub fn max_hold_ttl(&self) -> Option<Millis> {
        self.older_form().max_hold_ttl.flatten()
    }

    /// These settings after `changes`.
    #[must_use]
    pub fn changed(&self, changes: &Self) -> Self {
        self.iter().chain(changes.iter()).cloned().collect::<Self>().only(|option| option.words().1.is_some())
    }

    /// The options of [`Level::SHOPS`] among them.
    pub(crate) fn older_form(&self) -> MoreSettings {
        let mut more = MoreSettings::default();
        for option in self.iter() {
            match option {
                SkuOption::MaxHoldTtl(ttl) => more.max_hold_ttl = Some(*ttl),
            }
        }
        more
    }
}

impl From<MoreSettings> for SkuOptions {
    fn from(more: MoreSettings) -> Self {
        more.max_hold_ttl.map(SkuOption::MaxHoldTtl).into_iter().collect()
    }
}
