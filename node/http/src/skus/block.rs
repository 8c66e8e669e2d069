//! An adjustment with `block` or `unblock`: takes seats off sale, or puts them on sale again.

use holdfast_api::NewAdjustment;
use holdfast_inventory::{Block, Command, MapRefusal, OperatorCommand, Seating, SkuDone, SkuId, SkuRefusal};

use super::{command, name_of};
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, seat_problems};
use crate::request::seats::NamedSeats;

/// Blocks or unblocks seats of the SKU called `name`, once per idempotency key.
pub(super) async fn run<P: Port>(caller: &Caller<P>, name: &str, sku: SkuId, body: NewAdjustment, key: &str) -> Result<SkuDone, Reply> {
    let blocked = !body.block.is_empty();
    let (at, wanted) = if blocked { ("/block", &body.block) } else { ("/unblock", &body.unblock) };
    let (seating, mut named) = (own_seating(caller, name, sku, at)?, NamedSeats::default());
    let mut seats = named.add(at, wanted, name, &seating)?;
    // Sort the seats, so that a retry matches even if it lists them in another order.
    seats.sort_unstable();
    let block = Block { sku, seats, blocked, reason: body.reason.into(), reference: body.reference.map(Into::into), key: key.into() };
    let (index, stamp, done) = command::send(caller, Command::Operate(Box::new(OperatorCommand::Block(block)))).await?;
    done.map_err(|refusal| match refusal {
        SkuRefusal::Map(why @ (MapRefusal::NotFree(seat) | MapRefusal::NotBlocked(seat))) => {
            let reply = seat_problems::of_command(why, name, |seat| seating.plan.name(seat).unwrap_or_default());
            reply.with(|problem| problem.pointer = named.pointer(sku, seat).map(str::to_owned)).at(index, stamp)
        }
        _ => command::refused(caller, name, refusal, index, stamp),
    })
}

fn own_seating<P: Port>(app: &App<P>, name: &str, sku: SkuId, pointer: &str) -> Result<Seating, Reply> {
    let inventory = app.port.inventory();
    match inventory.seating(sku) {
        Some(seating) if seating.map == sku => Ok(seating),
        Some(seating) => Err(seat_problems::plan_of_sale(name, &name_of(&inventory, seating.map), pointer)),
        None => Err(seat_problems::no_plan(name, pointer)),
    }
}
