//! What a door key may not do within its calls. A replacement would cancel a paid order, an import could add stock, and a list of orders
//! would be an export.

use holdfast_api::OrderSearch;
use holdfast_api::limits::DEFAULT_PAGE;
use holdfast_inventory::{OrderLine, OrderOptions, Passes};
use holdfast_node_access::Role;

use super::Caller;
use super::refusal::Refusal;
use crate::limits::MAX_FOUND_AT_DOOR;
use crate::port::Port;
use crate::reply::Reply;

const _: () = assert!(MAX_FOUND_AT_DOOR < DEFAULT_PAGE as usize, "a full page must be too many");

impl<P: Port> Caller<P> {
    /// Checks that a door key only sells a new order, of units that the public could have bought. It may pass a closing and the limit.
    pub(crate) fn may_sell(&self, options: &OrderOptions, lines: &[OrderLine]) -> Result<(), Reply> {
        let is_old = || options.entered().is_some_and(|entered| entered.import.is_some() || entered.placed_at.is_some());
        self.not_at_door(
            || options.replaces().is_some() || is_old(),
            "A door key cannot change, import or backdate an order. Ask a merchant.",
        )?;
        let passes = |rules: Passes| options.entered().is_some_and(|entered| entered.passes.has(rules));
        let is_early = || {
            let (now, inventory) = (self.port.time().now, self.port.inventory());
            lines.iter().any(|line| inventory.terms(line.sku).is_some_and(|terms| terms.opens_at > Some(now)))
        };
        self.not_at_door(
            || options.is_house() || passes(Passes::LINE | Passes::PRESALE) || (passes(Passes::HOURS) && is_early()),
            "A door key cannot sell house seats, past a queue, or before the opening. Ask a merchant.",
        )
    }

    /// Checks that a door key looks for something. It may not choose the size of the page, because small pages would pass
    /// [`may_find`](Self::may_find).
    pub(crate) fn may_search(&self, asked: &OrderSearch) -> Result<(), Reply> {
        let is_list = || (asked.q.is_none() && asked.buyer.is_none() && asked.reference.is_none()) || asked.limit.is_some();
        self.not_at_door(is_list, "A door key cannot list orders. Search with q, buyer or reference, and without limit.")
    }

    /// Checks that the search of a door key has found few orders.
    pub(crate) fn may_find(&self, orders: usize) -> Result<(), Reply> {
        self.not_at_door(|| orders > MAX_FOUND_AT_DOOR, "Too many orders match. Search for a longer text, or name the sale.")
    }

    fn not_at_door(&self, is_beyond: impl FnOnce() -> bool, detail: &'static str) -> Result<(), Reply> {
        if self.has_role(Role::Door) && is_beyond() { self.breach(Refusal::NotAtDoor(detail)) } else { Ok(()) }
    }
}
