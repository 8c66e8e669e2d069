//! A soak test of the order log's use of disk and memory. Each *round* writes many orders that are accepted, end, and are forgotten by the
//! state. History stays, so disk use grows, but it must grow no faster in late rounds than in early ones. Once the caches are full, memory
//! may grow only by sled's table of pages, which is a small fraction of the growth on disk.
#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, clippy::cast_possible_truncation, reason = "a test may panic, and its numbers are small")]

mod common;

use std::path::Path;
use std::time::{Duration, Instant};

use common::history::{accepted, at, changed, forgotten, order, stamp};
use holdfast_inventory::{Event, Level, LogIndex, NodeId, Status};
use holdfast_storage::limits::PACKING;
use holdfast_storage::{DataDir, OpenMode, OrderLog, Query};

/// The environment variable that makes the test run for at least that many minutes.
const MINUTES: &str = "HOLDFAST_SOAK_MINUTES";

/// The test writes and measures at least this many rounds, each of `ENTRIES` log entries.
const ROUNDS: u64 = 24;

/// The number of rounds until sled's caches are full. The database is then about three times as large as the caches.
const PLATEAU: u64 = 12;

const ENTRIES: u64 = 250;
const PER_ENTRY: u16 = 200;

/// How much memory may still grow once the caches are full, to allow for freed memory that the allocator does not give back.
const MEMORY_ROOM_BYTES: u64 = 32 << 20;

/// Beyond `MEMORY_ROOM_BYTES`, memory may grow by the database's growth on disk divided by this number.
const MEMORY_GROWTH: u64 = 8;

/// Late rounds may take at most this many times as much disk space, on average, as the first `PLATEAU` rounds.
const DISK_GROWTH: f64 = 1.3;

/// Most disk space for one order, including the event that ends it and its entries in the index by SKU.
const DISK_BYTES_PER_ORDER: u64 = 400;

/// The sealer has a low priority, so a busy machine delays it much.
const SEALED_WITHIN: Duration = Duration::from_mins(2);

/// Disk and memory after a round.
#[derive(Clone, Copy, Debug)]
struct Size {
    disk: u64,
    memory: u64,
}

#[test]
fn disk_grows_by_the_history_alone_and_memory_by_a_small_part_of_it() {
    let minutes: u64 = std::env::var(MINUTES).map_or(0, |minutes| minutes.parse().unwrap());
    let until = Instant::now() + Duration::from_secs(60 * minutes);
    let root = tempfile::tempdir().unwrap();
    let dir = DataDir::open(root.path(), OpenMode::Create).unwrap();
    dir.start(NodeId(1)).unwrap();
    dir.raise_level(Level::NEWEST).unwrap();
    let log = dir.orders().unwrap();
    let mut sizes = Vec::new();
    for round in 0.. {
        if round >= ROUNDS && Instant::now() >= until {
            break;
        }
        write(&log, round);
        wait_for_the_sealer(root.path());
        read(&log, round);
        let size = Size { disk: disk_of(root.path()), memory: memory() };
        println!("round {round}: {size:?}");
        sizes.push(size);
        judge(&sizes).unwrap();
    }
}

/// Writes the log entries of one round. The orders of each entry end in the next entry, in all possible ways, and the state then forgets
/// one of their buyers.
fn write(log: &OrderLog, round: u64) {
    let first = round * ENTRIES + 1;
    for index in first..first + ENTRIES {
        log.append(LogIndex(index), stamp(index), &entry(index)).unwrap();
    }
    log.sync_through(LogIndex(first + ENTRIES - 1)).unwrap();
}

/// Waits until all that is due is sealed. Sizes are comparable between rounds only then: a database takes more disk than its volume, and
/// each has a cache of its own.
fn wait_for_the_sealer(dir: &Path) {
    let (orders, deadline) = (dir.join("orders"), Instant::now() + SEALED_WITHIN);
    loop {
        let folders = std::fs::read_dir(&orders).unwrap().flatten().map(|entry| entry.path()).chain([orders.clone()]);
        let databases: Vec<_> = folders.filter_map(|folder| folder.join("db").metadata().ok()).map(|file| file.len()).collect();
        if matches!(databases[..], [open] if open < PACKING.volume_bytes) {
            return;
        }
        assert!(Instant::now() < deadline, "databases of these sizes were not sealed: {databases:?}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

fn entry(index: u64) -> Vec<Event> {
    let buyer = |position| format!("buyer-{index}-{position}");
    let mut events: Vec<_> =
        (0..PER_ENTRY).map(|position| accepted(order(at(index, position), &buyer(position), &[(index % 3) as u32], None))).collect();
    if index > 1 {
        let ends = [Status::Confirmed, Status::Released, Status::Expired, Status::Cancelled];
        let ended = |position: u16| changed(PER_ENTRY + position, at(index - 1, position), ends[usize::from(position) % ends.len()]);
        events.extend((0..PER_ENTRY).map(ended));
        events.push(forgotten(2 * PER_ENTRY, index.into(), at(index - 1, 0)));
    }
    events
}

/// Reads from every round so far, as support staff would.
fn read(log: &OrderLog, round: u64) {
    for before in 0..=round {
        let old = at(before * ENTRIES + 7, 3);
        assert_eq!(log.order(old).unwrap().unwrap().status.status, Status::Cancelled);
        let page = log.list(&Query { before: Some(old), limit: 100, ..Query::default() }).unwrap().unwrap();
        assert_eq!(page.orders.len(), 100);
    }
}

fn judge(sizes: &[Size]) -> Result<(), String> {
    let now = sizes[sizes.len() - 1];
    let per_order = now.disk / (sizes.len() as u64 * ENTRIES * u64::from(PER_ENTRY));
    // Check the bytes per order only after `PLATEAU` rounds. Earlier, the database's files are larger than their content.
    if sizes.len() as u64 >= PLATEAU && per_order > DISK_BYTES_PER_ORDER {
        return Err(format!("{per_order} bytes of disk per order: {sizes:?}"));
    }
    let Some(plateau) = sizes.get(PLATEAU as usize - 1).filter(|_| sizes.len() as u64 > PLATEAU) else { return Ok(()) };
    let room = MEMORY_ROOM_BYTES + now.disk.saturating_sub(plateau.disk) / MEMORY_GROWTH;
    if now.memory > plateau.memory + room {
        return Err(format!("memory grows with the database: {sizes:?}"));
    }
    // The database's file grows in jumps, and may not grow at all in one round. So compare averages only once there are as many late rounds
    // as early ones.
    if (sizes.len() as u64) < 2 * PLATEAU {
        return Ok(());
    }
    let early = plateau.disk as f64 / PLATEAU as f64;
    let late = now.disk.saturating_sub(plateau.disk) as f64 / (sizes.len() as u64 - PLATEAU) as f64;
    if late > early * DISK_GROWTH { Err(format!("a round takes {late:.0} bytes of disk instead of {early:.0}: {sizes:?}")) } else { Ok(()) }
}

#[test]
fn disk_or_memory_that_runs_away_is_found() {
    let rounds = |disk: fn(u64) -> u64, memory: fn(u64) -> u64| -> Vec<_> {
        (1..=ROUNDS).map(|round| Size { disk: disk(round) << 20, memory: memory(round) << 20 }).collect()
    };
    let judged = |sizes: Vec<_>| judge(&sizes).map_err(|reason| reason.split(':').next().unwrap_or_default().to_owned());
    assert_eq!(judged(rounds(|round| 10 * round, |_| 150)), Ok(()));
    assert!(judged(rounds(|round| 30 * round, |_| 150)).unwrap_err().ends_with("bytes of disk per order"));
    assert!(judged(rounds(|round| 8 * round + round * round / 4, |_| 150)).unwrap_err().starts_with("a round takes"));
    assert_eq!(judged(rounds(|round| 10 * round, |round| 150 + 5 * round)), Err("memory grows with the database".into()));
}

/// Memory of this process.
fn memory() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
    line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() << 10
}

fn disk_of(path: &Path) -> u64 {
    // The sealer may have removed it since it was listed.
    let Ok(about) = std::fs::metadata(path) else { return 0 };
    if !about.is_dir() {
        return about.len();
    }
    std::fs::read_dir(path).into_iter().flatten().flatten().map(|entry| disk_of(&entry.path())).sum()
}
