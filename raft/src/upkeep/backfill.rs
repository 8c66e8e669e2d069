//! Fetches missing pages of the order log from any peer that has them. Pages are missing when this node has installed a snapshot instead of
//! applying the entries that produce them.
//!
//! Pages are fetched in blocks. The order log stores its progress with them, so that a restart continues about where fetching stopped.
//! Sales do not wait for the peer. But applying entries may wait for one read of the order log, because the log's unwritten items are
//! locked while a fetched page is merged with newer order statuses.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use holdfast_inventory::{LogIndex, codec};
use holdfast_storage::{Missing, OrderLog, PageBlock};
use tokio::sync::watch;

use crate::health::alarm::Alarm;
use crate::members::Dialer;
use crate::network::Calls;
use crate::system::blocking::blocking;
use crate::wire::{CallBody, MemberAnswer, MemberReply, MemberRequest};
use crate::{LeaderView, limits};

/// Fetches missing pages until the node stops. Asks the leader last, because the leader's responses would share a connection with the
/// batches of orders that this node forwards.
pub(crate) async fn run(orders: OrderLog, calls: Arc<Calls>, dialer: Dialer, leader: watch::Receiver<LeaderView>, alarm: Alarm) {
    let pause = Duration::from_millis(limits::BACKFILL_PAUSE_MS);
    loop {
        for range in orders.missing() {
            let mut peers = dialer.others();
            let leads = leader.borrow().leader.map(|leader| leader.0);
            peers.sort_by_key(|peer| Some(*peer) == leads);
            if let Err(error) = fill_range(&orders, &calls, &peers, range.through).await {
                return alarm.fault(format!("cannot write the order log: {error}"));
            }
        }
        tokio::time::sleep(pause).await;
    }
}

/// Fetches what peers have of the missing range that ends with entry `through`. If no peer has the start of the range, splits the range:
/// the start may be lost for good, but the rest can still be fetched.
async fn fill_range(orders: &OrderLog, calls: &Calls, peers: &[u64], through: LogIndex) -> io::Result<()> {
    while let Some(missing) = orders.missing().into_iter().find(|range| range.through == through) {
        if fill(orders, calls, peers, missing).await? {
            continue;
        }
        match held_again(calls, peers, missing).await {
            Some(at) if orders.divide(missing, at) => {}
            _ => break,
        }
    }
    Ok(())
}

/// Among the peers that also lack the start of `missing`, finds the lowest index within `missing` at which a peer's history resumes.
async fn held_again(calls: &Calls, peers: &[u64], missing: Missing) -> Option<LogIndex> {
    let limit = Duration::from_millis(limits::HISTORY_MS);
    let mut first: Option<LogIndex> = None;
    for peer in peers {
        let Ok(Some(answer)) = calls.call(*peer, CallBody::Members(MemberRequest::History), limit).await else { continue };
        let Ok(Ok(MemberReply::History(held))) = codec::decode::<MemberAnswer>(&answer) else { continue };
        let gap = held.missing.iter().find(|gap| gap.from <= missing.from && missing.from.0 <= gap.through);
        let after = gap.map(|gap| LogIndex(gap.through.0.saturating_add(1))).filter(|after| *after <= missing.through.min(held.last));
        first = [first, after].into_iter().flatten().min();
    }
    first
}

/// Fetches and stores the next block of the `missing` pages, from the first peer that has it. Returns false if no peer has it.
async fn fill(orders: &OrderLog, calls: &Calls, peers: &[u64], missing: Missing) -> io::Result<bool> {
    let limit = Duration::from_millis(limits::BACKFILL_CALL_MS);
    for peer in peers {
        let from = (missing.from.0.0, missing.from.1);
        let request = CallBody::Pages { from, through: missing.through.0, max_bytes: limits::BACKFILL_BYTES };
        let Ok(Some(bytes)) = calls.call(*peer, request, limit).await else { continue };
        let Ok(block) = codec::decode::<PageBlock>(&bytes) else { continue };
        let store = orders.clone();
        match blocking(move || store.install(&block)).await? {
            Ok(()) => return Ok(true),
            Err(error) if matches!(error.kind(), io::ErrorKind::InvalidData | io::ErrorKind::InvalidInput) => {
                tracing::warn!(peer, %error, "a peer sent invalid pages of the order log: trying the next peer");
            }
            Err(error) => return Err(error),
        }
    }
    Ok(false)
}
