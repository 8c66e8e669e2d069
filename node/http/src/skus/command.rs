//! Runs commands on SKUs, and finds SKUs by name.

use holdfast_api::ProblemType;
use holdfast_api::limits::MAX_SALE_SKUS;
use holdfast_inventory::{Command, CommandOutcome, Inventory, LogIndex, SkuDone, SkuId, SkuRefusal, Stamp};

use crate::app::App;
use crate::capacities::Capacity;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, capacity_problems, problem};
use crate::request::text::normal;

/// Runs a command on the SKU called `name`. Sends the command to the leader, and waits until this node has applied it.
pub(crate) async fn run<P: Port>(caller: &Caller<P>, name: &str, command: Command<'static>) -> Result<SkuDone, Reply> {
    let (index, stamp, done) = send(caller, command).await?;
    done.map_err(|refusal| refused(caller, name, refusal, index, stamp))
}

/// Like [`run`], for a command that adds something that counts against `capacity`. If that capacity is full, the state refuses only with
/// the general `OutOfBounds`, so this function names the capacity in the problem.
pub(crate) async fn run_adding<P: Port>(
    caller: &Caller<P>,
    name: &str,
    command: Command<'static>,
    capacity: &Capacity,
) -> Result<SkuDone, Reply> {
    let (index, stamp, done) = send(caller, command).await?;
    done.map_err(|refusal| {
        let reply = refused(caller, name, refusal, index, stamp);
        let is_full = refusal == SkuRefusal::OutOfBounds && capacity.is_full(&caller.port);
        if is_full { reply.because(capacity_problems::full(ProblemType::Malformed, capacity)) } else { reply }
    })
}

/// The problem for a command on the SKU called `name` that was refused at `index`.
pub(super) fn refused<P: Port>(app: &App<P>, name: &str, refusal: SkuRefusal, index: LogIndex, stamp: Stamp) -> Reply {
    problem::of_sku_refusal(refusal, name, |sku| app.names.of(sku, || app.port.inventory()), index, stamp)
}

/// Like [`run`], but returns the raw refusal instead of a problem.
pub(super) async fn send<P: Port>(
    caller: &Caller<P>,
    command: Command<'static>,
) -> Result<(LogIndex, Stamp, Result<SkuDone, SkuRefusal>), Reply> {
    let (index, stamp, outcome) = caller.port.operate(command.by(caller.author())).await.map_err(problem::of_unavailable)?;
    let CommandOutcome::Sku(done) = outcome else {
        tracing::error!(?outcome, "the outcome does not fit a SKU command");
        return Err(Reply::internal());
    };
    Ok((index, stamp, done))
}

/// Looks up the id of the SKU whose `name` came from the URL path.
pub(crate) async fn named<P: Port>(app: &App<P>, name: &str) -> Result<SkuId, Reply> {
    known(app, name, "path").await
}

/// The id of the SKU called `name`. `pointer` locates the name in the request. Waits for a read index before it answers `unknown-sku`.
pub(crate) async fn known<P: Port>(app: &App<P>, name: &str, pointer: &str) -> Result<SkuId, Reply> {
    let name = normal(name).map_err(|error| Reply::malformed_at(pointer, format!("The SKU's name {error}.")))?;
    // Bypass the cache of names, which may still have a removed SKU.
    let find = || app.port.inventory().sku_id(&name);
    if let Some(id) = find() {
        return Ok(id);
    }
    let read_index = app.wait_for_read_index().await?;
    find().ok_or_else(|| read_index.confirm(Reply::unknown_sku(&name)))
}

/// The ids of the SKUs in the list at `pointer`, which may name each once, and no more than a sale can have.
pub(crate) async fn all_known<P: Port>(app: &App<P>, names: &[String], pointer: &str) -> Result<Vec<SkuId>, Reply> {
    if names.len() > MAX_SALE_SKUS {
        let detail = format!("The list may have {MAX_SALE_SKUS} SKUs, and this one has {}.", names.len());
        return Err(Reply::malformed_at(pointer, detail).with(|problem| problem.limit = Some(MAX_SALE_SKUS as u64)));
    }
    let mut all = Vec::with_capacity(names.len());
    for (at, name) in names.iter().enumerate() {
        let pointer = format!("{pointer}/{at}");
        let sku = known(app, name, &pointer).await?;
        if all.contains(&sku) {
            return Err(Reply::malformed_at(pointer, format!("{name} is in the list twice. Name it once.")));
        }
        all.push(sku);
    }
    Ok(all)
}

/// The problem for a SKU that was removed after its id was looked up.
pub(crate) fn removed(inventory: &Inventory, sku: SkuId) -> Reply {
    let name = inventory.sku_or_removed(sku).map_or("?", |sku| sku.name.as_str());
    Reply::unknown_sku(name).at(inventory.last_index(), inventory.clock())
}
