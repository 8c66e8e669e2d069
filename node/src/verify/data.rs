//! Checks the data directory of a stopped node.

use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::path::Path;
use std::sync::{Arc, OnceLock};

use holdfast_api::SkuKind;
use holdfast_inventory::NodeId;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output::counted;
use holdfast_node_cli::progress::Progress;
use holdfast_node_cli::verify::report::{Adjusted, Report, SkuReport, by_status};
use holdfast_node_server::ServeError;
use holdfast_raft::{History, Replay, ReplayError, SkuLedger, replay};
use holdfast_storage::DataDir;

use super::room::Room;
use crate::failure::{of_node, of_replay};

/// Replays a copy of the directory, so that the directory itself is only read. Every log entry passes the assertions of the state machine
/// and is added to the digest.
pub(super) fn verify(data: &Path) -> Result<Report, Failure> {
    let copying = Progress::of_time("copying the data directory");
    on_copy(data, |place| {
        let copy = &DataDir::copy(data, place)?;
        drop(copying);
        let _progress = Progress::of_time("replaying the log and checking the orders");
        let (node, replay) = (copy.peek()?.map(|identity| identity.node), replay(copy)?);
        refuse_lasting_gap(node, &replay)?;
        Ok(replay.inventory.snapshot().checked().try_for_each(|chunk| chunk.map(drop)).map(|()| report(node, &replay)))
    })?
    .map_err(|error| Failure::Unsound(format!("the node could not load its next snapshot, because {error}")))
}

/// A gap in history is no fault while a peer can fill it, or once an operator has accepted it.
fn refuse_lasting_gap(node: Option<NodeId>, replay: &Replay) -> Result<(), ReplayError> {
    match (node, &replay.history) {
        (Some(node), History::Missing { from, through, is_accepted: false }) if replay.inventory.members() == [node] => {
            Err(ReplayError::OrderLog(format!(
                "it lacks history between index {from} and {through}, and the cluster has no other node. Put missing files back, and start \
                 the node. If the gap stays, run `holdfast history fill BACKUP`, or else `holdfast history accept`"
            )))
        }
        _ => Ok(()),
    }
}

/// Gives `work` the path for a temporary copy of the directory. Errors name the original.
pub(crate) fn on_copy<T>(data: &Path, work: impl FnOnce(&Path) -> Result<T, ReplayError>) -> Result<T, Failure> {
    let panicked = keep_first_panic(|| true);
    let room = Room::for_copy_of(data)?;
    let copy = room.copy();
    let of_the_original = |error: ServeError| {
        let names = |text: String| {
            let text = text.replace(&copy.display().to_string(), &data.display().to_string());
            panicked.get().map_or_else(|| text.clone(), |panic| format!("{text} ({panic})"))
        };
        of_node(match error {
            ServeError::Disk(text) => ServeError::Disk(names(text)),
            ServeError::DataDirectory(text) => ServeError::DataDirectory(names(text)),
            ServeError::Failed(text) => ServeError::Failed(names(text)),
        })
    };
    let checked = catch_unwind(AssertUnwindSafe(|| work(&copy).map_err(of_replay)));
    let damaged = |_| Err(ServeError::Disk(format!("{} is damaged: its database cannot be read", data.display())));
    checked.unwrap_or_else(damaged).map_err(|error| {
        let failure = of_the_original(error);
        room.explains(&failure).unwrap_or(failure)
    })
}

/// Keeps text and location of the first panic that `is_of_interest`, and prints none. A damaged database can make its engine panic, also on
/// the engine's own threads; `verify` reports that as damage, in one sentence.
fn keep_first_panic(is_of_interest: impl Fn() -> bool + Send + Sync + 'static) -> Arc<OnceLock<String>> {
    let first = Arc::new(OnceLock::new());
    let kept = Arc::clone(&first);
    std::panic::set_hook(Box::new(move |panic| {
        if is_of_interest() {
            kept.get_or_init(|| one_line(panic));
        }
    }));
    first
}

/// Formats a panic as one line.
fn one_line(panic: &PanicHookInfo<'_>) -> String {
    let text = panic.payload_as_str().unwrap_or("no text").split_whitespace().collect::<Vec<_>>().join(" ");
    panic.location().map_or_else(|| format!("panic: {text}"), |place| format!("panic at {place}: {text}"))
}

fn report(node: Option<NodeId>, replay: &Replay) -> Report {
    let inventory = &replay.inventory;
    let index = inventory.last_index().0;
    let ledger = replay.history.ledger();
    let nothing = SkuLedger::default();
    let skus = inventory.skus().map(|sku| {
        let history = ledger.map(|ledger| ledger.skus.get(&sku.id).unwrap_or(&nothing));
        SkuReport {
            sku: sku.name.as_str().to_owned(),
            kind: if sku.is_sale() { SkuKind::Sale } else { SkuKind::Goods },
            sale: sku.sale().and_then(|sale| inventory.sku(sale)).map(|sale| sale.name.as_str().to_owned()),
            is_unlimited: (sku.is_sale() || sku.sale().is_some() || inventory.seating(sku.id).is_some())
                && sku.stock == inventory.params().max_stock,
            index,
            stock: sku.stock,
            confirmed: sku.confirmed,
            held: sku.held,
            available: sku.available(),
            pool: sku.pool,
            sliced: sku.sliced(),
            adjusted: history.map(|history| Adjusted { times: history.adjustments, units: history.adjusted }),
            orders: history.map(|history| by_status(&history.orders)),
        }
    });
    Report {
        nodes: node.map(|node| node.0).into_iter().collect(),
        checked: checked(replay),
        first: Some(replay.first.0),
        index,
        entries: Some(replay.entries),
        snapshot: replay.snapshot.map(|snapshot| snapshot.0),
        digest: format!("{:032x}", inventory.digest()),
        orders: ledger.map(|ledger| by_status(&ledger.orders)),
        skus: skus.collect(),
        result: result(replay),
    }
}

fn checked(replay: &Replay) -> String {
    let (entries, first, last) = (replay.entries, replay.first, replay.inventory.last_index());
    let replayed = match entries {
        0 => "no log entry after the snapshot".to_owned(),
        _ => format!("log entries {first} to {last}, replayed"),
    };
    match replay.snapshot {
        Some(snapshot) if replay.passed_snapshot => format!("{replayed} from the first; the snapshot of index {snapshot} agrees"),
        Some(snapshot) => format!("{replayed} on the snapshot of index {snapshot}"),
        None => format!("{replayed} from the first"),
    }
}

fn result(replay: &Replay) -> String {
    let (skus, last) = (replay.inventory.skus().count(), replay.inventory.last_index());
    let units = format!("every unit of {skus} SKUs is accounted for at index {last}");
    let without_orders = |why: String| format!("sound as far as it goes: {units}; the orders were not checked, because {why}");
    match &replay.history {
        History::Whole(ledger) => {
            let seats = (ledger.tickets > 0).then(|| format!("; they have {}, and none twice", counted(ledger.tickets, "seat")));
            let orders = counted(ledger.orders.values().sum(), "order");
            let replaced =
                (ledger.replaced > 0).then(|| format!("; {} of them were replaced, and each names its successor", ledger.replaced));
            format!(
                "sound: {units}, by the state and by {orders} in the order log{}{}",
                seats.unwrap_or_default(),
                replaced.unwrap_or_default()
            )
        }
        History::Missing { from, through, is_accepted: true } => {
            without_orders(format!("the order log has gaps between index {from} and {through}, whose loss an operator has accepted"))
        }
        History::Missing { from, through, is_accepted: false } => without_orders(format!(
            "the order log has gaps between index {from} and {through}; the node fetches the missing part from a peer while it runs"
        )),
        History::Behind { reached, snapshot } => {
            let ends = reached.map_or_else(|| "is empty".to_owned(), |reached| format!("ends at index {reached}"));
            let why = "the snapshot came from a peer, or the order log lost its end";
            let next = "the node fetches the missing part from a peer when it starts";
            without_orders(format!("the order log {ends} but the snapshot is of index {snapshot} ({why}); {next}"))
        }
        History::Dropped(index) => {
            let time = replay
                .inventory
                .history_begin()
                .filter(|begin| begin.index == *index)
                .map(|begin| format!(" ({})", holdfast_api::Time(begin.at.0)));
            format!(
                "sound as far as it goes: {units}; history begins at index {index}{}, so its orders are readable but cannot add up to the stock",
                time.unwrap_or_default()
            )
        }
        History::Ahead(index) => without_orders(format!("the order log reaches index {index}, beyond the end of the Raft log")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_panic_is_kept_with_its_place() {
        let before = std::panic::take_hook();
        let here = std::thread::current().id();
        let first = keep_first_panic(move || std::thread::current().id() == here);
        for text in ["the page\nis torn", "another"] {
            assert!(catch_unwind(|| panic!("{text}")).is_err());
        }
        std::panic::set_hook(before);
        let kept = first.get().unwrap();
        assert!(kept.starts_with("panic at ") && kept.contains("data.rs:") && kept.ends_with(": the page is torn"), "{kept}");
    }
}
