//! Counts the heap allocations of a purchase from its committed entry to the order log. Every node runs this code for every purchase.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod common;

use common::purchases::Purchases;
use holdfast_inventory::{Entry, Level, LogIndex, codec};

#[test]
fn a_purchase_takes_at_most_five_allocations() {
    const COUNT: usize = 4_096;
    let (room, Purchases { mut state, entries }) = (tempfile::tempdir().unwrap(), Purchases::new(COUNT, 2_000));
    let dir = common::started(room.path());
    dir.raise_level(Level::NEWEST).unwrap();
    let log = dir.orders().unwrap();
    log.jump_to(state.last_index()).unwrap();
    let counted = allocation_counter::measure(|| {
        for entry in &entries {
            let (stamp, command) = codec::read_entry(entry).unwrap();
            let applied = state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(stamp, command));
            log.append(applied.index, applied.stamp, &applied.events).unwrap();
        }
    });
    let each = counted.count_total as f64 / COUNT as f64;
    println!("{each:.2} allocations for a purchase");
    assert!(each <= 5.0, "{each:.2} allocations for a purchase");
}
