//! Receives a snapshot into a file, which stays hidden until consensus agrees to install it.

use std::io;
use std::time::Duration;

use bytes::Bytes;
use holdfast_storage::{SnapshotReceiver, Snapshots};
use openraft::alias::SnapshotOf;
use tokio::sync::mpsc;

use crate::adapter::mirror::{SnapshotMetaV1, VoteV1};
use crate::adapter::types::TypeConfig;
use crate::limits;
use crate::store::machine::Consensus;
use crate::store::snapshot::SnapshotFile;
use crate::system::blocking::blocking;
use crate::wire::{self, Connection, SnapshotDone, SnapshotPart, WireError};

/// Receives and installs one snapshot, then sends the result.
pub(crate) async fn serve(mut connection: Connection, consensus: &Consensus, snapshots: &Snapshots) -> Result<(), WireError> {
    let SnapshotPart::Begin { vote, meta } = next(&mut connection).await? else {
        return Err(WireError::Malformed("a snapshot transfer must start with `Begin`".into()));
    };
    let done = match receive(&mut connection, snapshots).await {
        Ok(receiver) => install(consensus, vote, meta, receiver).await,
        Err(ReceiveError::Wire(error)) => return Err(error),
        Err(ReceiveError::Disk(error)) => {
            tracing::warn!(%error, "cannot write the received snapshot: this node goes on without it");
            SnapshotDone { refused: Some(error.to_string()), vote: None }
        }
    };
    wire::send(&mut connection, &done).await
}

enum ReceiveError {
    Wire(WireError),
    /// Probably a full disk. The node goes on without the snapshot.
    Disk(io::Error),
}

impl From<WireError> for ReceiveError {
    fn from(error: WireError) -> Self {
        ReceiveError::Wire(error)
    }
}

async fn receive(connection: &mut Connection, snapshots: &Snapshots) -> Result<SnapshotReceiver, ReceiveError> {
    let snapshots = snapshots.clone();
    let receiver = blocking(move || snapshots.receiver()).await.and_then(|begun| begun).map_err(ReceiveError::Disk)?;
    let (parts, ready) = mpsc::channel(limits::SNAPSHOT_PARTS_AHEAD);
    let (complete, written) = tokio::join!(receive_parts(connection, parts), write_parts(receiver, ready));
    complete?;
    let mut receiver = written.map_err(ReceiveError::Disk)?;
    // Make the file durable before openraft gets it. A failure here only loses the snapshot, but a failure during openraft's installation
    // would stop the node.
    blocking(move || receiver.complete().map(|()| receiver)).await.and_then(|complete| complete).map_err(ReceiveError::Disk)
}

async fn write_parts(mut receiver: SnapshotReceiver, mut ready: mpsc::Receiver<Bytes>) -> io::Result<SnapshotReceiver> {
    while let Some(part) = ready.recv().await {
        receiver = blocking(move || receiver.write(&part).map(|()| receiver)).await??;
    }
    Ok(receiver)
}

/// Passes every received part of the snapshot to the writer. At the end, compares the number of chunks and their checksum with those that
/// the sender reports.
async fn receive_parts(connection: &mut Connection, parts: mpsc::Sender<Bytes>) -> Result<(), WireError> {
    let (mut count, mut hasher) = (0, crc32fast::Hasher::new());
    loop {
        match next(connection).await? {
            SnapshotPart::Chunks(chunks) => {
                for chunk in chunks {
                    hasher.update(&chunk);
                    count += 1;
                    // The writer stops early only on an error, which the caller gets from it.
                    if parts.send(chunk).await.is_err() {
                        return Ok(());
                    }
                }
            }
            SnapshotPart::End { chunks, sum } if chunks == count && sum == hasher.finalize() => return Ok(()),
            _ => return Err(WireError::Malformed("parts of the snapshot are missing or damaged".into())),
        }
    }
}

async fn install(consensus: &Consensus, vote: VoteV1, meta: SnapshotMetaV1, receiver: SnapshotReceiver) -> SnapshotDone {
    let snapshot = SnapshotOf::<TypeConfig, SnapshotFile> { meta: meta.into(), snapshot: SnapshotFile::Received(Box::new(receiver)) };
    match consensus.install_full_snapshot(vote.into(), snapshot).await {
        Ok(response) => SnapshotDone { refused: None, vote: Some((&response.vote).into()) },
        Err(fatal) => SnapshotDone { refused: Some(fatal.to_string()), vote: None },
    }
}

async fn next(connection: &mut Connection) -> Result<SnapshotPart, WireError> {
    wire::within(Duration::from_millis(limits::SNAPSHOT_STALL_MS), wire::receive(connection)).await
}
