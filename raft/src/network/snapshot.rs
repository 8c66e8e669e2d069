//! Sends a snapshot file in parts, with a checksum over the whole file. Only a few parts are in memory at a time.

use std::io::{self, Read};
use std::time::Duration;

use bytes::Bytes;
use holdfast_storage::{SnapshotInfo, Snapshots};
use openraft::raft::SnapshotResponse;
use thiserror::Error;
use tokio::sync::mpsc;

use super::transfers::Transfers;
use crate::adapter::mirror::{SnapshotMetaV1, VoteV1};
use crate::adapter::types::{TypeConfig, Vote};
use crate::limits;
use crate::members::{Dialer, HandshakeError, Purpose};
use crate::system::blocking::blocking;
use crate::wire::{self, Connection, SnapshotDone, SnapshotPart, WireError};

/// Why a snapshot did not arrive.
#[derive(Debug, Error)]
pub(crate) enum SendError {
    /// There is no connection, which the dialer logs. openraft tries again.
    #[error(transparent)]
    Unreachable(HandshakeError),
    /// The connection broke. openraft tries again.
    #[error(transparent)]
    Network(#[from] WireError),
    /// The receiver did not install the snapshot, for this reason.
    #[error("the receiver did not install the snapshot: {0}")]
    Refused(String),
    /// The snapshot's file was deleted, because newer snapshots exist. The next attempt sends one of those.
    #[error("a newer snapshot has replaced this one")]
    Replaced,
    /// The snapshot's file is corrupted, so this node must stop.
    #[error("cannot read the snapshot: {0}")]
    Damaged(io::Error),
}

/// Where a snapshot goes.
pub(crate) struct Target<'a> {
    pub(crate) dialer: &'a Dialer,
    pub(crate) transfers: &'a Transfers,
    pub(crate) to: u64,
    pub(crate) address: &'a str,
}

/// Checks the file of `info`, sends it, and waits until the receiver has installed it. Dropping the future cancels the transfer.
pub(crate) async fn send(
    target: Target<'_>,
    vote: &Vote,
    meta: SnapshotMetaV1,
    info: SnapshotInfo,
    snapshots: Snapshots,
) -> Result<SnapshotResponse<TypeConfig>, SendError> {
    let (mut connection, _) = target.dialer.dial(target.to, target.address, Purpose::Snapshot).await.map_err(SendError::Unreachable)?;
    // Registering the transfer keeps the Raft log from being purged. Do that only after connecting, so that no log is kept for a node that
    // is down.
    let _transfer = target.transfers.begin(target.to, info.index);
    feed(&mut connection, &SnapshotPart::Begin { vote: VoteV1::from(vote), meta }).await?;
    let (parts, ready) = mpsc::channel(limits::SNAPSHOT_PARTS_AHEAD);
    let reading = read_parts(snapshots.clone(), info.clone(), parts);
    let (read, sent) = tokio::join!(reading, send_parts(&mut connection, ready));
    read.map_err(|error| if snapshots.keeps(&info) { SendError::Damaged(error) } else { SendError::Replaced })?;
    let (chunks, sum) = sent?;
    feed(&mut connection, &SnapshotPart::End { chunks, sum }).await?;
    let done: SnapshotDone = wire::within(Duration::from_millis(limits::SNAPSHOT_INSTALL_MS), wire::receive(&mut connection)).await?;
    match (done.refused, done.vote) {
        (None, Some(vote)) => Ok(SnapshotResponse::new(vote.into())),
        (reason, _) => Err(SendError::Refused(reason.unwrap_or_else(|| "it gave no reason".into()))),
    }
}

/// Reads the file twice: first to check it, so that damage never reaches another node, then to send it.
async fn read_parts(snapshots: Snapshots, info: SnapshotInfo, parts: mpsc::Sender<Bytes>) -> io::Result<()> {
    let opening = move || {
        let file = info.open_raw()?;
        for chunk in snapshots.reader(&info)? {
            chunk?;
        }
        Ok::<_, io::Error>(file)
    };
    let mut file = blocking(opening).await??;
    loop {
        let reading = move || {
            let mut part = Vec::with_capacity(limits::SNAPSHOT_PART_BYTES);
            (&mut file).take(limits::SNAPSHOT_PART_BYTES as u64).read_to_end(&mut part)?;
            Ok::<_, io::Error>((file, part))
        };
        let part;
        (file, part) = blocking(reading).await??;
        // The channel is closed if the transfer was cancelled.
        if part.is_empty() || parts.send(Bytes::from(part)).await.is_err() {
            return Ok(());
        }
    }
}

/// Sends the parts as they come, and returns their number and checksum.
async fn send_parts(connection: &mut Connection, mut ready: mpsc::Receiver<Bytes>) -> Result<(u64, u32), WireError> {
    let (mut chunks, mut sum) = (0, crc32fast::Hasher::new());
    while let Some(part) = ready.recv().await {
        sum.update(&part);
        chunks += 1;
        feed(connection, &SnapshotPart::Chunks(vec![part])).await?;
    }
    Ok((chunks, sum.finalize()))
}

async fn feed(connection: &mut Connection, part: &SnapshotPart) -> Result<(), WireError> {
    wire::within(Duration::from_millis(limits::SNAPSHOT_STALL_MS), wire::send(connection, part)).await
}
