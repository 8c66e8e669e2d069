//! Decides when a follower learns that entries are committed.
//!
//! Every append request carries the leader's commit index. If no entries follow a commit, openraft makes a *notice*: a request without
//! entries, which only announces the commit. For a single order, that doubles the messages. So a notice is held back for up to
//! [`limits::NOTICE_DELAY_MS`], and is dropped if another request follows in that time.
//!
//! A notice is sent at once in these cases:
//!
//! * The follower waits for the commit of its own batch of orders, or for a read index. A delay of 1.5 ms would cost it 60 % of its
//!   throughput.
//! * The commit of an entry other than a batch of orders is not announced yet. Every node should know of a new SKU, a grant or a member as
//!   soon as the caller that asked for it does.
//! * A batch has changed a place in a waiting line, or has changed an order by any step but a confirm. After a release, no node should go
//!   on saying "sold out".
//!
//! A late notice is as safe as a slow network. The cost falls on a follower that has sold nothing lately: its reads wait for the notice.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use holdfast_inventory::codec;
use openraft::EntryPayload;
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, Sleep, sleep};

use crate::adapter::types::{LogEntry, LogId, TypeConfig};
use crate::limits;

type Request = AppendEntriesRequest<TypeConfig>;

const DELAY: Duration = Duration::from_millis(limits::NOTICE_DELAY_MS);

/// Tracks which followers are waiting for a commit, and so must learn of commits without delay. Has an entry for each member to which this
/// process has sent entries as leader. Clones share the data.
#[derive(Clone, Debug, Default)]
pub(crate) struct Waiting(Arc<Mutex<BTreeMap<u64, Follower>>>);

#[derive(Debug, Default)]
struct Follower {
    waits_until: Option<Instant>,
    /// Wakes the append stream that is holding back a commit notice (a request without entries) for this follower.
    stream: Option<Waker>,
}

impl Follower {
    fn waits(&mut self, lasting: Duration) {
        self.waits_until = self.waits_until.max(Some(Instant::now() + lasting));
        if let Some(stream) = self.stream.take() {
            stream.wake();
        }
    }
}

impl Waiting {
    /// Records that follower `peer` waits for commits. For the time `lasting`, the leader announces each commit to it at once.
    pub(crate) fn waits(&self, peer: u64, lasting: Duration) {
        if let Some(follower) = self.lock().get_mut(&peer) {
            follower.waits(lasting);
        }
    }

    /// Makes the append streams of all followers send the commit notices that they are holding back.
    pub(crate) fn all_wait(&self) {
        self.lock().values_mut().for_each(|follower| follower.waits(DELAY));
    }

    /// Creates the state with which a new append stream to `peer` delays its commit notices.
    pub(super) fn notices(&self, peer: u64) -> Notices {
        self.lock().entry(peer).or_default();
        Notices { waiting: self.clone(), peer, urgent: None, announced: None, held: None, timer: Box::pin(sleep(DELAY)) }
    }

    fn poll_waits(&self, peer: u64, cx: &Context<'_>) -> Poll<()> {
        let mut followers = self.lock();
        let follower = followers.entry(peer).or_default();
        if follower.waits_until.is_some_and(|until| Instant::now() < until) {
            return Poll::Ready(());
        }
        follower.stream = Some(cx.waker().clone());
        Poll::Pending
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<u64, Follower>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Delays the commit notices of one append stream. A notice is a request without entries, which only announces the commit index.
pub(super) struct Notices {
    waiting: Waiting,
    peer: u64,
    /// The last entry that is not known to be a batch of orders. No commit notice is held back until the commit of this entry is announced.
    urgent: Option<LogId>,
    /// The commit index in the last request that was sent without being held back.
    announced: Option<LogId>,
    held: Option<Request>,
    /// Fires when `held` must be sent.
    timer: Pin<Box<Sleep>>,
}

impl Notices {
    /// Returns `request` if it must be sent now. Holds it back and returns `None` if it only announces a commit that can wait. Either way,
    /// a notice that was held back before is dropped.
    pub(super) fn offer(&mut self, request: Request) -> Option<Request> {
        let is_known = self.urgent.is_some() && self.announced >= self.urgent;
        if request.entries.is_empty() && is_known {
            if self.held.replace(request).is_none() {
                self.timer.as_mut().reset(Instant::now() + DELAY);
            }
            return None;
        }
        let other = request.entries.iter().rfind(|entry| !is_batch(entry)).map(|entry| entry.log_id);
        // The stream has not seen the entries before its first request. They may not be batches of orders, so their commit is announced at
        // once too.
        self.urgent = other.or(self.urgent).or(request.prev_log_id);
        self.announced = request.leader_commit;
        self.held = None;
        Some(request)
    }

    /// Yields the commit notice that is held back, once the follower waits for a commit or the delay is over.
    pub(super) fn poll_due(&mut self, cx: &mut Context<'_>) -> Poll<Request> {
        if self.held.is_some() && self.waiting.poll_waits(self.peer, cx).is_pending() {
            ready!(self.timer.as_mut().poll(cx));
        }
        self.take().map_or(Poll::Pending, Poll::Ready)
    }

    /// Takes the commit notice that is held back, even if its delay is not over.
    pub(super) fn take(&mut self) -> Option<Request> {
        self.held.take()
    }
}

fn is_batch(entry: &LogEntry) -> bool {
    matches!(&entry.payload, EntryPayload::Normal(payload) if codec::is_batch(&payload.0))
}

#[cfg(test)]
pub(super) mod tests {
    use std::future::poll_fn;

    use holdfast_inventory::{Batch, Command, Seq, SessionId, Stamp};
    use openraft::vote::RaftLeaderId;

    use super::*;
    use crate::adapter::types::{Payload, Vote};

    pub(in crate::network) fn id(index: u64) -> LogId {
        LogId::new(RaftLeaderId::new(1, 1), index)
    }

    /// A request without entries, which announces that all entries up to `index` are committed.
    pub(in crate::network) fn notice(index: u64) -> Request {
        Request { vote: Vote::new_committed(1, 1), prev_log_id: Some(id(index)), entries: Vec::new(), leader_commit: Some(id(index)) }
    }

    fn entry(index: u64, command: &Command<'_>) -> Request {
        let payload = EntryPayload::Normal(Payload(codec::stamp_entry(Stamp(1), &codec::encode(command))));
        Request { entries: vec![LogEntry { log_id: id(index), payload }], ..notice(index - 1) }
    }

    pub(in crate::network) fn batch(index: u64) -> Request {
        entry(index, &Command::Batch(Batch { session: SessionId(1), seq: Seq(index), requests: Vec::new() }))
    }

    /// Offers a batch at `index` and then the notice of its commit. Returns how long that notice is held back.
    async fn delay(notices: &mut Notices, index: u64) -> Duration {
        let began = Instant::now();
        assert!(notices.offer(batch(index)).is_some() && notices.offer(notice(index)).is_none());
        assert_eq!(poll_fn(|cx| notices.poll_due(cx)).await.leader_commit, Some(id(index)));
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn a_notice_is_late_unless_its_follower_waits() {
        let waiting = Waiting::default();
        let (mut second, mut third) = (waiting.notices(2), waiting.notices(3));
        waiting.waits(2, DELAY);
        assert_eq!(delay(&mut second, 5).await, Duration::ZERO);
        assert_eq!(delay(&mut third, 5).await, DELAY);
        assert_eq!(delay(&mut second, 6).await, DELAY, "it waits no longer");
        waiting.all_wait();
        assert_eq!(delay(&mut third, 6).await, Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn a_follower_that_begins_to_wait_gets_the_held_notice() {
        let waiting = Waiting::default();
        let mut notices = waiting.notices(2);
        let held = tokio::spawn(async move { delay(&mut notices, 5).await });
        tokio::task::yield_now().await;
        waiting.waits(2, DELAY);
        assert_eq!(held.await.unwrap(), Duration::ZERO);
    }

    #[tokio::test]
    async fn only_a_notice_of_nothing_but_batches_is_held() {
        let mut notices = Waiting::default().notices(2);
        assert!(notices.offer(notice(4)).is_some(), "earlier entries are unknown");
        notices.offer(entry(5, &Command::Tick));
        notices.offer(Request { leader_commit: Some(id(4)), ..batch(6) });
        assert!(notices.offer(notice(6)).is_some(), "entry 5 is no batch");
        notices.offer(batch(7));
        notices.offer(Request { leader_commit: Some(id(6)), ..batch(8) });
        assert!(notices.offer(Request { leader_commit: Some(id(7)), ..notice(8) }).is_none(), "entry 8 is in flight");
        assert!(notices.offer(notice(8)).is_none());
        assert!(notices.offer(batch(9)).is_some() && notices.take().is_none(), "entries replace the notice");
    }
}
