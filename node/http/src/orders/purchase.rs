//! One purchase is one purchase, however a retry writes it.
//!
//! The state knows a request by a fingerprint in which the lines have their order. A cart that lists them in another order at the second
//! attempt is answered "key reused", and so is one that spells out the SKU's hold time. So before a node passes that on, it compares the
//! request with the order that the key owns. The fingerprint itself cannot change: it is part of the replicated state.

use holdfast_inventory::{KeyHash, Line};

use super::find::{Found, find_whole};
use super::terms::Terms;
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;

/// What a request asks for besides its buyer and lines.
pub(super) struct Purchase {
    pub(super) key: Option<KeyHash>,
    pub(super) terms: Terms,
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
        let is_same = is_first(&self.terms) || self.spelled_otherwise(caller, &found).iter().any(is_first);
        Ok((is_same && by_name(caller, lines) == by_name(caller, accepted)).then_some(found))
    }

    /// The same terms with and without their hold time, if that is what the order got and what it would get without saying so.
    fn spelled_otherwise<P: Port>(&self, app: &App<P>, found: &Found) -> Vec<Terms> {
        let usual = app.port.inventory().usual_hold(found.accepted_lines());
        let is_usual =
            !self.terms.confirm && self.terms.hold_ttl().is_none_or(|asked| asked == usual) && found.accepted_hold() == Some(usual);
        if is_usual { [None, Some(usual)].map(|hold| self.terms.held_for(hold)).into() } else { Vec::new() }
    }
}

/// Sorted, and by name: the order's SKU may be retired by now, and a new one have its name.
fn by_name<P: Port>(app: &App<P>, lines: &[Line]) -> Vec<(String, u32)> {
    let names = app.names.covering(lines, || app.port.inventory());
    let mut lines: Vec<_> = lines.iter().map(|line| (names.name(line.sku).to_owned(), line.units)).collect();
    lines.sort_unstable();
    lines
}
