//! Shared by the tests of this crate.
#![allow(dead_code, unreachable_pub, clippy::cast_possible_truncation, reason = "each test binary uses its part; numbers are small")]

pub mod history;
pub mod purchases;
pub mod synced_disk;

use std::io;
use std::path::Path;
use std::sync::mpsc::channel;

use bytes::Bytes;
use holdfast_inventory::NodeId;
use holdfast_storage::{Completion, DataDir, LogRecord, LogStore, OpenMode};

/// The data directory at `root`, after a start of node 1.
pub fn started(root: &Path) -> DataDir {
    let dir = DataDir::open(root, OpenMode::Create).unwrap();
    dir.start(NodeId(1)).unwrap();
    dir
}

/// A Raft log record whose payload is computed from its index, so that a test can rebuild it for a comparison.
pub fn record(index: u64, bytes: usize) -> LogRecord {
    let payload = (0..bytes).map(|n| (index as usize * 31 + n * 7) as u8).collect::<Vec<_>>();
    LogRecord { index, head: Bytes::from(index.to_le_bytes().to_vec()), payload: payload.into() }
}

/// Calls `write` with a completion callback, and blocks until that callback gets the result.
pub fn wait(write: impl FnOnce(Completion)) -> io::Result<()> {
    let (sender, done) = channel();
    write(Box::new(move |result| sender.send(result).expect("someone waits")));
    done.recv().expect("every completion is called")
}

/// Appends, and waits until it is durable.
pub fn append_and_wait(log: &LogStore, records: Vec<LogRecord>) {
    wait(|done| log.append(records, done)).expect("a healthy log");
}
