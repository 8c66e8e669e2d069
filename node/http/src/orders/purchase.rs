//! One purchase is one purchase, however a retry writes it.
//!
//! The state knows a request by a fingerprint in which the lines have their order. A cart that lists them in another order at the second
//! attempt is answered "key reused", and so is one that spells out the SKU's hold time. So before a node passes that on, it compares the
//! request with the order that the key owns. The fingerprint itself cannot change: it is part of the replicated state.
//!
//! Seats are compared by the fingerprint alone. The order has the seats that it got, and a request that names them is another purchase than
//! one for the best available.

use holdfast_inventory::{KeyHash, Line, Wish};

use super::find::{Found, find_whole};
use super::terms::Terms;
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::seats::NamedSeats;

/// What a request asks for besides its buyer and lines.
pub(super) struct Purchase {
    pub(super) key: Option<KeyHash>,
    pub(super) terms: Terms,
    pub(super) named: NamedSeats,
}

impl Purchase {
    /// The order of a key that was refused as reused, if it is the purchase that the request asks for.
    pub(super) async fn find<P: Port>(&self, caller: &Caller<P>, buyer: &str, lines: &[Line]) -> Result<Option<Found>, Reply> {
        let Some(owned) = self.key.and_then(|key| caller.port.inventory().find_key(key)) else { return Ok(None) };
        let found = find_whole(caller, owned.order).await?;
        let accepted = found.accepted_lines();
        // Nothing keeps the terms of the first request. But with the lines in their first order, its fingerprint shows them.
        let hashes = &caller.seal()?.hashes;
        let is_first = |terms: &Terms| terms.fingerprint(hashes, buyer, accepted) == owned.fingerprint;
        let terms = self.terms.wishing(self.wishes_for(caller, accepted));
        let is_same = is_first(&terms) || spelled_otherwise(caller, &terms, &found).iter().any(is_first);
        Ok((is_same && by_name(caller, lines) == by_name(caller, accepted)).then_some(found))
    }

    /// The wishes of the request with the numbers that the SKUs of these lines have: see [`by_name`].
    fn wishes_for<P: Port>(&self, app: &App<P>, lines: &[Line]) -> Vec<Wish> {
        let name = |sku| app.names.of(sku, || app.port.inventory());
        let of_line = |line: &Line| {
            let wish = self.terms.options.wishes().iter().find(|wish| name(wish.sku) == name(line.sku))?;
            Some(Wish { sku: line.sku, ..wish.clone() })
        };
        lines.iter().filter_map(of_line).collect()
    }
}

/// The same terms with and without their hold time, if that is what the order got and what it would get without saying so.
fn spelled_otherwise<P: Port>(app: &App<P>, terms: &Terms, found: &Found) -> Vec<Terms> {
    let usual = app.port.inventory().usual_hold(found.accepted_lines());
    let is_usual = !terms.confirm && terms.hold_ttl().is_none_or(|asked| asked == usual) && found.accepted_hold() == Some(usual);
    if is_usual { [None, Some(usual)].map(|hold| terms.held_for(hold)).into() } else { Vec::new() }
}

/// Sorted, and by name: the order's SKU may be retired by now, and a new one have its name.
fn by_name<P: Port>(app: &App<P>, lines: &[Line]) -> Vec<(String, u32)> {
    let names = app.names.covering(lines, &[], || app.port.inventory());
    let mut lines: Vec<_> = lines.iter().map(|line| (names.name(line.sku).to_owned(), line.units)).collect();
    lines.sort_unstable();
    lines
}
