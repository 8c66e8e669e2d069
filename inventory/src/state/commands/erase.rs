//! `Erase`: orders and places lose their buyer; all or none. Units stay sold, and so do the counts under the hash of the buyer's name.
//!
//! The state forgets the orders and keeps their ids, by which readers of history [`mask`](crate::mask) them. It refuses an order that still
//! has its key. That rules out holds, retries and late confirms, which all need the name.

use std::collections::BTreeSet;

use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::{ErasedOrders, Inventory};
use crate::{EntryAt, Erasure, MAX_ERASED_AT_ONCE, MAX_ERASED_ORDERS, OrderRef, PlaceRef, UpkeepDone, UpkeepRefusal};

/// What is not erased yet.
struct Plan {
    orders: BTreeSet<Packed>,
    places: Vec<PlaceRef>,
}

impl Plan {
    fn done(&self) -> UpkeepDone {
        let [orders, places] = [self.orders.len(), self.places.len()].map(|count| u32::try_from(count).unwrap_or(u32::MAX));
        UpkeepDone { changed: true, orders, places }
    }
}

impl Inventory {
    /// The erased orders.
    pub fn erased(&self) -> &ErasedOrders {
        &self.erased
    }

    /// The last erasure. One that found nothing counts too: the Raft log and older snapshots may have the name from a line that is gone.
    pub fn last_erasure(&self) -> Option<EntryAt> {
        self.latest.erasure
    }

    /// What an erasure of any size would do now. Judge the whole before its first [piece](Erasure::pieces) is proposed: the newest order
    /// decides whether the buyer is active, and it comes last.
    pub fn judge_erasure(&self, erasure: &Erasure) -> Result<UpkeepDone, UpkeepRefusal> {
        self.plan_erasure(erasure).map(|plan| plan.done())
    }

    pub(in crate::state) fn erase(&mut self, cx: &mut EntryContext, erasure: &Erasure) -> Result<UpkeepDone, UpkeepRefusal> {
        if erasure.size() > MAX_ERASED_AT_ONCE {
            return Err(UpkeepRefusal::OutOfBounds);
        }
        let plan = self.plan_erasure(erasure)?;
        let done = plan.done();
        // Carry out.
        for at in plan.orders {
            self.forget_keyless(at);
            self.erased.pages_mut().insert(at, ());
        }
        for place in plan.places {
            self.erase_place(cx, place);
        }
        self.latest.erasure = Some(EntryAt { index: cx.index, stamp: cx.clock });
        Ok(done)
    }

    fn plan_erasure(&self, erasure: &Erasure) -> Result<Plan, UpkeepRefusal> {
        // An order that is still to come would be born erased.
        let packed = |order: &OrderRef| Packed::try_new(*order).filter(|_| order.index <= self.last_index);
        let new = erasure.orders.iter().filter(|order| !self.erased.contains(**order));
        let orders: BTreeSet<Packed> = new.map(packed).collect::<Option<_>>().ok_or(UpkeepRefusal::OutOfBounds)?;
        let places = self.places_to_erase(&erasure.places);
        let keyed = orders.iter().find(|at| self.orders.get(**at).is_some_and(|record| record.keyed)).map(|at| at.order());
        // A place may have got its order after the node listed the buyer's.
        if let Some(order) = keyed.or_else(|| places.iter().find_map(|place| self.order_of_place(*place))) {
            return Err(UpkeepRefusal::BuyerActive { order });
        }
        if self.erased.len() + orders.len() > MAX_ERASED_ORDERS {
            return Err(UpkeepRefusal::TooManyErased);
        }
        Ok(Plan { orders, places })
    }
}
