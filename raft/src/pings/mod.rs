//! Measures the links between members, and acts on the results.
//!
//! Each voter sends every other voter a small and a large ping once a second. A member without a vote pings only the leader. A ping has a
//! connection of its own, and its response waits for neither consensus nor the disk. So its round trip measures only the link and the wait
//! for a processor. The pings cost 36 kB a second between two voters.
//!
//! | file | holds |
//! |---|---|
//! | `depose` | replacing a leader whose links are bad |
//! | `rollback` | stopping a node whose disk has lost votes or entries that it had acknowledged |

mod depose;
mod rollback;

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{Instant, sleep, timeout};

use crate::adapter::mirror::VoteV1;
use crate::adapter::types::StoredMembership;
use crate::health::links::{Grade, LinkFault, Links};
use crate::health::sync_times::SyncTimes;
use crate::members::Purpose;
use crate::network::{Spares, control};
use crate::store::machine::Consensus;
use crate::wire::{Confirmed, Connection, ControlRequest, ControlResponse, Pong, ping};
use crate::{Timing, limits};

/// Sends and answers the pings of one node.
pub(crate) struct Pings {
    pub(crate) links: Links,
    consensus: Consensus,
    spares: Spares,
    syncs: SyncTimes,
    timing: Timing,
    /// The highest term and committed index that each member is known to have had on its disk.
    confirmed: Mutex<BTreeMap<u64, Confirmed>>,
    /// The leader that this node wants replaced.
    objection: Mutex<Option<VoteV1>>,
}

impl Pings {
    pub(crate) fn new(consensus: Consensus, spares: Spares, syncs: SyncTimes, timing: Timing) -> Arc<Self> {
        let links = Links::new(spares.dialer.gate.node(), timing);
        Arc::new(Self { links, consensus, spares, syncs, timing, confirmed: Mutex::default(), objection: Mutex::default() })
    }

    /// Pings the other members and replaces bad leaders, until the node stops. Stops the node if its disk turns out to be an older image.
    pub(crate) async fn run(self: Arc<Self>) {
        let (mut following, mut followed) = (FuturesUnordered::new(), Vec::new());
        let mut deposing = pin!(self.depose_bad_leaders());
        loop {
            for peer in self.targets() {
                if !followed.contains(&peer) {
                    followed.push(peer);
                    following.push(self.follow(peer));
                }
            }
            tokio::select! {
                biased;
                Some(done) = following.next() => followed.retain(|peer| *peer != done),
                () = &mut deposing => return,
                () = sleep(Duration::from_millis(limits::PING_EVERY_MS)) => {}
            }
        }
    }

    /// Records that `peer` has pinged this node, and builds the response, which echoes the ping's `padding`.
    pub(crate) fn answer(&self, peer: u64, padding: bytes::Bytes) -> Pong {
        self.links.pinged(peer, Instant::now());
        self.pong(peer, padding)
    }

    /// Builds the status that this node reports to `peer` in response to a ping.
    pub(crate) fn pong(&self, peer: u64, padding: bytes::Bytes) -> Pong {
        Pong {
            padding,
            own: self.own_disk(),
            yours: self.disk_of(peer),
            fault: self.links.fault(peer, Instant::now()),
            objection: self.objection(),
            reaches_majority: self.reaches_majority(),
            sync_ms: u64::try_from(self.syncs.typical().max(self.syncs.stall()).unwrap_or_default().as_millis()).unwrap_or(u64::MAX),
            succession: self.spares.dialer.gate.strangers.succession(),
        }
    }

    /// Sends one small ping now. Returns `None` if the peer does not answer `within` that time.
    pub(crate) async fn ask(&self, peer: u64, within: Duration) -> Option<Pong> {
        let (request, address) = (ControlRequest::Ping(bytes::Bytes::new()), self.address(peer));
        match timeout(within, control::request(&self.spares, peer, &address, &request)).await {
            Ok(Ok(ControlResponse::Pong(pong))) => Some(pong),
            _ => None,
        }
    }

    /// Whether this node has working links to a majority.
    pub(crate) fn reaches_majority(&self) -> bool {
        self.links.reach_a_majority(self.members().membership(), Instant::now())
    }

    fn own(&self) -> u64 {
        self.spares.dialer.gate.node()
    }

    fn members(&self) -> Arc<StoredMembership> {
        Arc::clone(&self.consensus.metrics().borrow_watched().membership_config)
    }

    fn address(&self, peer: u64) -> String {
        self.members().get_node(&peer).map_or_default(|node| node.peer.clone())
    }

    fn targets(&self) -> Vec<u64> {
        let (own, voters): (Vec<u64>, Vec<u64>) = self.members().voter_ids().partition(|voter| *voter == self.own());
        let leader = self.consensus.metrics().borrow_watched().current_leader;
        let is_target = |voter: &u64| !own.is_empty() || Some(*voter) == leader;
        voters.into_iter().filter(is_target).collect()
    }

    /// Pings `peer` for as long as it is among the targets. Returns `peer`, so that the caller knows which loop ended.
    async fn follow(&self, peer: u64) -> u64 {
        let mut connection = None;
        while self.targets().contains(&peer) {
            let began = Instant::now();
            let (grade, pong) = match self.measure(peer, &mut connection).await {
                Ok((grade, pong)) => (grade, Some(pong)),
                Err(fault) => (Grade::Bad(fault), None),
            };
            let since = self.links.record(peer, grade, began, Instant::now());
            let inbound = pong.as_ref().and_then(|pong| pong.fault);
            self.links.told(peer, inbound, Instant::now());
            self.links.told_reach(peer, pong.as_ref().is_none_or(|pong| pong.reaches_majority));
            if let Some(pong) = pong {
                self.spares.dialer.gate.strangers.learn(pong.succession);
                self.check_disks(peer, &pong).await;
            }
            // Ping again soon to confirm or refute a new problem. A link that stays slow gets no more traffic than a good one.
            let is_news = (grade != Grade::Good || inbound.is_some()) && since.elapsed() < self.timing.lasting();
            let is_urgent = is_news || grade == Grade::Bad(LinkFault::Unreachable);
            sleep(Duration::from_millis(if is_urgent { limits::PING_AGAIN_MS } else { limits::PING_EVERY_MS })).await;
        }
        self.links.forget(peer);
        peer
    }

    /// Sends a small and a large ping, and grades the link. Stores the connection in `kept` only if no response is outstanding on it.
    async fn measure(&self, peer: u64, kept: &mut Option<Connection>) -> Result<(Grade, Pong), LinkFault> {
        // After a failed dial to this peer, ping over a new connection. A firewall that blocks new connections usually lets established
        // ones through, so the kept connection would hide the fault.
        let must_dial = self.spares.take_failure(peer);
        let mut connection = if let Some(connection) = kept.take().filter(|_| !must_dial) {
            connection
        } else {
            let (address, dialer) = (self.address(peer), self.spares.dialer.for_probes());
            let dialled = self.timed(peer, LinkFault::Unreachable, Box::pin(dialer.dial(peer, &address, Purpose::Control)));
            dialled.await?.0.0
        };
        let (pong, small) = self.timed(peer, LinkFault::Unreachable, ping(&mut connection, 0)).await?;
        let large = if small < self.timing.too_slow() {
            self.timed(peer, LinkFault::LosesLarge, ping(&mut connection, limits::PING_BYTES)).await?.1
        } else {
            small
        };
        *kept = Some(connection);
        Ok((Grade::of(small, large, self.timing), pong))
    }

    /// Runs `step` (a dial or a ping), and returns its result and its duration. While the step is overdue, the link to `peer` is recorded
    /// as having `fault`. If the step fails, `fault` is the error.
    async fn timed<T, E>(&self, peer: u64, fault: LinkFault, step: impl Future<Output = Result<T, E>>) -> Result<(T, Duration), LinkFault> {
        let (began, mut step) = (Instant::now(), pin!(step));
        let result = if let Ok(result) = timeout(self.timing.too_slow(), &mut step).await {
            result
        } else {
            self.links.overdue(peer, fault, began);
            step.await
        };
        result.map(|value| (value, began.elapsed())).map_err(|_| fault)
    }
}
