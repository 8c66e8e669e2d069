//! The option of an order that staff enter: at the box office, or by an import.

use std::fmt;
use std::ops::BitOr;

use serde::{Deserialize, Serialize};

use super::{OrderOption, OrderOptions};
use crate::{KeyHash, Stamp};

/// How staff enter a confirmed order. History keeps it. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entered {
    /// The rules that the order may pass.
    pub passes: Passes,
    /// When the order was first placed. It decides nothing.
    pub placed_at: Option<Stamp>,
    /// For an imported order, the [hash](crate::Hashes::import) of its source and its id there. No second order gets the same one.
    pub import: Option<KeyHash>,
    /// Whether an imported order adds its units to the stock before it takes them.
    pub adds_units: bool,
}

/// A set of rules of a sale. The serialized layout is frozen: a new rule gets a new bit and a new level.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passes(u8);

impl Passes {
    /// The opening hours and a stop, but no pause, call-off or shortfall of stock.
    pub const HOURS: Self = Self(1);
    /// The limits on a buyer's units and orders.
    pub const LIMIT: Self = Self(2);
    /// The entitlement to a running presale, and its limits.
    pub const PRESALE: Self = Self(4);
    /// The buyers who wait in a line, and its pending draw.
    pub const LINE: Self = Self(8);
    /// All rules.
    pub const ALL: Self = Self(15);

    /// Whether the set has any of these rules.
    pub fn has(self, rules: Self) -> bool {
        self.0 & rules.0 != 0
    }
}

impl BitOr for Passes {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

/// Formats the rules for the audit log, such as `hours line`. Changing a word requires a new level.
impl fmt::Display for Passes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let named = [(Self::HOURS, "hours"), (Self::LIMIT, "limit"), (Self::PRESALE, "presale"), (Self::LINE, "line")];
        f.write_str(&named.into_iter().filter(|(rule, _)| self.has(*rule)).map(|(_, name)| name).collect::<Vec<_>>().join(" "))
    }
}

impl Entered {
    pub(super) fn is_in_bounds(&self) -> bool {
        self.passes | Passes::ALL == Passes::ALL && (self.import.is_some() || !self.adds_units)
    }
}

impl From<Entered> for OrderOption {
    fn from(entered: Entered) -> Self {
        Self::Entered(entered.into())
    }
}

impl OrderOptions {
    /// See [`OrderOption::Entered`].
    pub fn entered(&self) -> Option<&Entered> {
        self.iter().find_map(|option| if let OrderOption::Entered(entered) = option { Some(&**entered) } else { None })
    }

    /// Whether these are the options of an imported order.
    pub fn is_import(&self) -> bool {
        self.entered().is_some_and(|entered| entered.import.is_some())
    }

    /// The rules that the order may pass. None unless staff enter it, or a catch-up brings it back.
    pub fn passes(&self) -> Passes {
        if self.is_brought_back() { Passes::ALL } else { self.entered().map_or_default(|entered| entered.passes) }
    }
}
