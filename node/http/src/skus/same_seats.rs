//! Refuses a second SKU over the same seats of one sale.
//!
//! Each SKU with a plan has its own seat map, so two of them would each sell a seat of the same name. Only the caller knows whether that is
//! one chair, or the same hall on two dates. Two top sales are never compared: each date usually has its own.
//!
//! `apply` does not repeat the comparison, which can take too long for it. So two requests that are in flight together can both pass.

use std::sync::Arc;

use holdfast_inventory::{Inventory, Plan, PlanId, Seat, Sku, SkuId};

use super::upwards;
use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, sale_problems};

/// A SKU that sells or has sold the seats of a plan.
struct Seller {
    name: String,
    plan: Arc<Plan>,
    /// A retired SKU has no map, so any seat of its plan may be sold. That plan may even have been removed.
    is_retired: bool,
}

/// Checks that no SKU under the top sale of `sale` has a seat of `plan`, which the SKU called `name` would bring into `sale`.
pub(super) async fn check<P: Port>(app: &App<P>, name: &str, plan: Option<PlanId>, sale: SkuId) -> Result<(), Reply> {
    let (plan, sellers, index, clock) = {
        let inventory = app.port.inventory();
        let Some(plan) = plan.and_then(|id| inventory.plan(id)).cloned() else { return Ok(()) };
        // The state refuses a plan under another, and knows why.
        if upwards(&inventory, sale).any(Sku::has_plan) {
            return Ok(());
        }
        (plan, sellers(&inventory, sale), inventory.last_index(), inventory.clock())
    };
    let name = name.to_owned();
    // Two stadiums take milliseconds to compare, which would delay other requests.
    let compare = move || sellers.iter().find_map(|seller| seller.refusal(&name, &plan));
    let refusal = holdfast_raft::blocking_for_request(compare).await.map_err(|_| Reply::internal())?;
    refusal.map_or(Ok(()), |refusal| Err(refusal.at(index, clock)))
}

fn sellers(inventory: &Inventory, sale: SkuId) -> Vec<Seller> {
    let top = inventory.path(sale).last().copied().unwrap_or(sale);
    let all = inventory.skus_under(top).into_iter().chain(inventory.retired_under(top)).filter_map(|sku| inventory.sku_or_removed(sku));
    let seller =
        |sku: &Sku| Some(Seller { name: sku.name.as_str().to_owned(), plan: inventory.seating(sku.id)?.plan, is_retired: sku.retired });
    all.filter(|sku| sku.has_plan() && (!sku.retired || sku.confirmed > 0)).filter_map(seller).collect()
}

impl Seller {
    /// A blocked seat counts too, because it can be unblocked or sold as a house seat.
    fn refusal(&self, name: &str, plan: &Plan) -> Option<Reply> {
        let mut seats = (0..self.plan.seat_count()).filter_map(|seat| self.plan.name(Seat(seat)));
        match seats.find(|seat| plan.find(seat).is_some()) {
            Some(seat) if !self.is_retired => Some(sale_problems::same_seats(name, &self.name, &seat)),
            None if !self.plan.is_removed() => None,
            _ => Some(sale_problems::seats_of_retired(name, &self.name)),
        }
    }
}
