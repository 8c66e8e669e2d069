//! What an order call requests: buyer and lines.

use super::names::Name;

/// A line of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Line {
    /// The SKU.
    pub sku: Name,
    /// Units.
    pub units: u32,
}

/// What an order call requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Body {
    /// The buyer.
    pub buyer: Name,
    /// One line for each SKU, in the order of the request.
    pub lines: Box<[Line]>,
    /// Sells the order at once instead of holding it.
    pub confirm: bool,
}

/// The position of a `Body` in its `History`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BodyId(pub(super) u32);
