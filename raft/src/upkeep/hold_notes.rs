//! Reads the notes of holds back from the order log, after the state was loaded from a snapshot, which does not have them.
//!
//! Without its notes, each confirm of a hold would read history by itself, at ten times the cost. A held order cannot be erased, so no
//! erased text comes back this way.

use std::io;
use std::sync::PoisonError;
use std::time::Duration;

use holdfast_inventory::MissingNotes;
use holdfast_storage::{OrderLog, is_damage};
use tokio::time::timeout;

use crate::limits;
use crate::store::replica::Replica;
use crate::system::blocking::blocking;

/// Gives these holds their notes, except those whose page is missing or damaged. Reads each page once. Blocks.
pub fn read_hold_notes(orders: &OrderLog, mut holds: Vec<MissingNotes>) -> io::Result<()> {
    holds.sort_unstable_by_key(MissingNotes::order);
    let mut annotations = orders.annotations();
    for hold in holds {
        match annotations.behind((hold.order().index, hold.order().position)) {
            Ok(Some(options)) => hold.fill(&options),
            Err(error) if !is_damage(&error) => return Err(error),
            _ => {}
        }
    }
    Ok(())
}

/// Goes through all holds after each loaded snapshot, and again whenever missing history has arrived.
pub(crate) async fn refill(replica: Replica) {
    loop {
        let missing = replica.orders.missing();
        refill_all(&replica).await;
        let pause = Duration::from_millis(limits::NOTES_RETRY_MS);
        while timeout(pause, replica.snapshot_loaded.notified()).await.is_err() && replica.orders.missing() == missing {}
    }
}

async fn refill_all(replica: &Replica) {
    let mut after = None;
    loop {
        let (mut holds, before) = (Vec::new(), after);
        for (order, missing) in
            replica.inventory.read().unwrap_or_else(PoisonError::into_inner).holds_after(after).take(limits::NOTES_AT_ONCE)
        {
            after = Some(order);
            holds.extend(missing);
        }
        if after == before {
            return;
        }
        let orders = replica.orders.clone();
        // The order log raises its own alarm for a read that fails.
        drop(blocking(move || read_hold_notes(&orders, holds)).await);
    }
}
