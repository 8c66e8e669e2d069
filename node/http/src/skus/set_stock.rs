//! An adjustment with `stock`: sets the stock to a number.

use holdfast_api::NewAdjustment;
use holdfast_inventory::{Command, MapRefusal, OperatorCommand, SetStock, SkuDone, SkuId, SkuRefusal};

use super::command;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;

/// Sets the stock of the SKU called `name`, once per idempotency key.
pub(super) async fn run<P: Port>(
    caller: &Caller<P>,
    (name, sku): (&str, SkuId),
    stock: u64,
    body: NewAdjustment,
    key: &str,
) -> Result<SkuDone, Reply> {
    let NewAdjustment { if_stock, close_if_short, reason, reference, .. } = body;
    let set =
        SetStock { sku, stock, if_stock, close_if_short, reason: reason.into(), reference: reference.map(Into::into), key: key.into() };
    let (index, stamp, done) = command::send(caller, Command::Operate(Box::new(OperatorCommand::SetStock(set)))).await?;
    done.map_err(|refusal| {
        command::refused(caller, name, refusal, index, stamp).with(|problem| match refusal {
            SkuRefusal::Map(MapRefusal::StockWithPlan) | SkuRefusal::OutOfBounds => problem.pointer = Some("/stock".into()),
            SkuRefusal::AdjustmentRefused { .. } => {
                problem.detail = format!(
                    "Orders have more than {stock} units of {name}. Release or cancel some, or send \"close_if_short\":true to stop selling it."
                )
                .into();
            }
            _ => {}
        })
    })
}
