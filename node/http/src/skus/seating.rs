//! Validates a SKU's seating plan, stops and venue picture, and converts its seating for responses.

use std::sync::Arc;

use holdfast_api::NewSku;
use holdfast_inventory::{Inventory, MapRefusal, Plan, PlanId, Seating, Sku, SkuOption, Stops, check_seat_name};

use super::name_of;
use crate::app::App;
use crate::port::Port;
use crate::reply::{Reply, seat_problems};
use crate::request::text::normalized;

/// Validates the seating plan and stops of a new SKU, and returns them as options.
pub(super) async fn of_new<P: Port>(app: &App<P>, body: &NewSku) -> Result<Vec<SkuOption>, Reply> {
    let stops = stops(&body.stops)?.map(SkuOption::Stops);
    match &body.plan {
        Some(id) => Ok([SkuOption::Plan(known_plan(app, id, "/plan").await?.id())].into_iter().chain(stops).collect()),
        None if stops.is_some() => Err(seat_problems::of_command(MapRefusal::StopsWithoutPlan, &body.sku, |_| String::new())),
        None => Ok(Vec::new()),
    }
}

/// Builds the option that sets the venue's picture to the plan `id`, or removes the picture if `id` is `None`.
pub(super) async fn of_picture<P: Port>(app: &App<P>, id: Option<&str>) -> Result<SkuOption, Reply> {
    match id {
        Some(id) => Ok(SkuOption::Picture(Some(known_plan(app, id, "/picture").await?.id()))),
        None => Ok(SkuOption::Picture(None)),
    }
}

fn stops(names: &[String]) -> Result<Option<Stops>, Reply> {
    if names.len() == 1 {
        return Err(Reply::malformed_at("/stops", "A route needs at least two stops. For a hall, leave them out."));
    }
    let mut stops: Vec<Box<str>> = Vec::new();
    for (place, name) in names.iter().enumerate() {
        let wrong = |detail: String| Reply::malformed_at(format!("/stops/{place}"), detail);
        let name: Box<str> = normalized(name).into();
        check_seat_name(&name).map_err(|error| wrong(format!("The name of a stop {error}.")))?;
        if stops.contains(&name) {
            return Err(wrong(format!("The route has the stop {name} twice. Give each visit a name of its own.")));
        }
        stops.push(name);
    }
    Ok((!stops.is_empty()).then(|| stops.into()))
}

/// Looks up the seating plan `id`. Waits for a read index before it answers `unknown-plan`. `pointer` locates the id in the request.
pub(crate) async fn known_plan<P: Port>(app: &App<P>, id: &str, pointer: &str) -> Result<Arc<Plan>, Reply> {
    let id: PlanId =
        id.parse().map_err(|_| Reply::malformed_at(pointer, "This is not the id of a plan. Copy its 32 hexadecimal digits."))?;
    let find = || app.port.inventory().plan(id).cloned();
    if let Some(plan) = find() {
        return Ok(plan);
    }
    app.wait_for_read_index().await?;
    find().ok_or_else(seat_problems::unknown_plan)
}

/// The SKU's seating as its API type; `None` if it has no plan of its own.
pub(crate) fn own(sku: &Sku, inventory: &Inventory) -> Option<holdfast_api::Seating> {
    inventory.seating(sku.id).filter(|_| sku.has_plan()).map(|seating| to_api(&seating, inventory))
}

/// Converts a SKU's seating to its API type.
pub(crate) fn to_api(seating: &Seating, inventory: &Inventory) -> holdfast_api::Seating {
    let mut shown = holdfast_api::Seating::default();
    (shown.sku, shown.plan) = (name_of(inventory, seating.map), seating.plan.id().to_string());
    (shown.seats, shown.blocked) = (seating.plan.seat_count(), inventory.blocked_seats(seating.map));
    shown.stops = seating.stops.iter().map(ToString::to_string).collect();
    shown
}
