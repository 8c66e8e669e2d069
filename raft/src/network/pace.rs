//! Limits the rate at which the leader sends the Raft log to a new member.
//!
//! A new member applies the whole log. At full speed that takes one of its cores, and its disk, until it is done. Buyers notice that
//! wherever it shares a machine, a disk or a link with other nodes. No commit waits for a member that neither votes nor sells, so each
//! append request to it is split into small *pieces*, which are sent at [`limits::CATCH_UP_BYTES_PER_SECOND`].
//!
//! openraft takes the response to a piece as a partial success of its request. openraft begins with *probes*: requests that search for the
//! end of the member's log. It ends its first probe at the response to the first piece, so the rest of that probe is sent twice.
//!
//! **The rate limit never keeps a member behind.** The member's lag must shrink evenly to zero within [`limits::CATCH_UP_MS`]. While the
//! member is behind that schedule, because the log is long or grows fast, the pieces are sent without pauses. The time counts from a
//! leader's first piece and continues over all its streams to the member. On a slow network, the probes take seconds of that time.
//!
//! **A voter is never paced**, and neither is a member that has had a session. A member that becomes one of these gets the rest at once.

use std::fmt;
use std::ops::Range;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use futures_util::{Stream, StreamExt, stream};
use holdfast_inventory::{Inventory, NodeId};
use openraft::EntryPayload;
use openraft::alias::WatchReceiverOf;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftMetrics;
use openraft::raft::AppendEntriesRequest;
use tokio::time::{Instant, sleep_until};

use crate::adapter::types::{LogEntry, LogId, TypeConfig, log_index};
use crate::limits;

type Request = AppendEntriesRequest<TypeConfig>;
type Metrics = WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>;

/// Tells which members are new: they do not vote and have never had a session. The leader sends the log to them at a limited rate. No
/// member counts as new until [`follow`](Self::follow) has supplied openraft's metrics and the state. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Newcomers(Arc<OnceLock<(Metrics, Arc<RwLock<Inventory>>)>>);

impl Newcomers {
    pub(crate) fn follow(&self, metrics: Metrics, inventory: Arc<RwLock<Inventory>>) {
        self.0.get_or_init(|| (metrics, inventory));
    }

    pub(super) fn has(&self, node: u64) -> bool {
        let Some((metrics, inventory)) = self.0.get() else { return false };
        // Use openraft's voters, not the applied ones: the entry that makes a member a voter may need that member's vote to commit.
        let votes = metrics.borrow_watched().membership_config.membership().voter_ids().any(|voter| voter == node);
        !votes && inventory.read().unwrap_or_else(PoisonError::into_inner).session_of(NodeId(node)).is_none()
    }
}

impl fmt::Debug for Newcomers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Newcomers")
    }
}

/// The time by which a new member should have caught up. Shared by all streams from one leader to that member.
#[derive(Clone, Default)]
pub(super) struct Deadline(Arc<Mutex<Option<Instant>>>);

impl Deadline {
    /// The deadline of a stream that begins now. A member that comes back after its deadline gets a new one.
    fn join(&self, now: Instant) -> Instant {
        let mut end = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        end.take_if(|end| *end <= now);
        *end.get_or_insert(now + Duration::from_millis(limits::CATCH_UP_MS))
    }
}

/// Splits the append requests of `input` into small pieces and pauses between them, for as long as `is_new` says that the receiver is a new
/// member.
pub(super) fn paced<S>(
    input: S,
    deadline: Deadline,
    is_new: impl Fn() -> bool + Send + 'static,
) -> impl Stream<Item = Request> + Send + Unpin + 'static
where
    S: Stream<Item = Request> + Send + Unpin + 'static,
{
    if !is_new() {
        return input.left_stream();
    }
    let pace = Pace { input, is_new, deadline, rest: None, schedule: None, due: Instant::now() };
    stream::unfold(pace, |mut pace| async move { pace.next().await.map(|piece| (piece, pace)) }).boxed().right_stream()
}

struct Pace<S, F> {
    input: S,
    is_new: F,
    deadline: Deadline,
    /// The part of the current request that is not sent yet.
    rest: Option<Request>,
    /// The catch-up schedule: the time from this stream's first piece to the deadline, and the member's lag at its start.
    schedule: Option<(Range<Instant>, u64)>,
    /// When the pause after the last piece ends.
    due: Instant,
}

impl<S: Stream<Item = Request> + Unpin, F: Fn() -> bool> Pace<S, F> {
    async fn next(&mut self) -> Option<Request> {
        let mut request = match self.rest.take() {
            Some(rest) => rest,
            None => self.input.next().await?,
        };
        if request.entries.is_empty() || !(self.is_new)() {
            return Some(request);
        }
        if self.is_ahead(lag(&request)) {
            sleep_until(self.due).await;
        }
        self.rest = split_off(&mut request);
        self.due = Instant::now() + pause_after(&request);
        Some(request)
    }

    /// Whether a member that lacks `lag` committed entries is catching up faster than it must to meet its deadline. Only then does the
    /// leader pause between pieces.
    fn is_ahead(&mut self, lag: u64) -> bool {
        let now = Instant::now();
        let (span, first_lag) = self.schedule.get_or_insert_with(|| (now..self.deadline.join(now), lag));
        let [whole, left] = [span.start, now].map(|from| span.end.saturating_duration_since(from).as_millis());
        lag > 0 && u128::from(lag) * whole < u128::from(*first_lag) * left
    }
}

/// The committed entries that the member lacks before it gets `request`.
fn lag(request: &Request) -> u64 {
    let entries = |last: Option<&LogId>| last.map_or(0, |last| log_index(last).0);
    entries(request.leader_commit.as_ref()).saturating_sub(entries(request.prev_log_id.as_ref()))
}

/// Shortens `request` to its first piece, and returns the request for the other entries.
fn split_off(request: &mut Request) -> Option<Request> {
    let mut bytes = 0;
    let last = request.entries.iter().position(|entry| {
        bytes += payload_bytes(entry);
        bytes >= limits::CATCH_UP_PIECE_BYTES
    })?;
    let (prev_log_id, entries) = (Some(request.entries[last].log_id), request.entries.split_off(last + 1));
    (!entries.is_empty()).then_some(Request { vote: request.vote, prev_log_id, entries, leader_commit: request.leader_commit })
}

fn pause_after(piece: &Request) -> Duration {
    let bytes: usize = piece.entries.iter().map(payload_bytes).sum();
    Duration::from_micros(bytes as u64 * 1_000_000 / limits::CATCH_UP_BYTES_PER_SECOND)
        .min(Duration::from_millis(limits::CATCH_UP_PAUSE_MS))
}

fn payload_bytes(entry: &LogEntry) -> usize {
    if let EntryPayload::Normal(payload) = &entry.payload { payload.0.len() } else { 0 }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use bytes::Bytes;

    use super::*;
    use crate::adapter::types::Payload;
    use crate::network::notices::tests::{id, notice};

    const ENTRY_BYTES: usize = limits::CATCH_UP_PIECE_BYTES / 4;
    const ENTRIES_PER_SECOND: u64 = limits::CATCH_UP_BYTES_PER_SECOND / ENTRY_BYTES as u64;

    /// Sends a log of `length` entries that grows by `growth` entries a second, until the member has all of it. Returns the number of
    /// entries in each request, and the elapsed time on tokio's paused clock.
    async fn catch_up(length: u64, growth: u64, is_new: impl Fn() -> bool + Send + 'static) -> (Vec<usize>, Duration) {
        catch_up_by(Deadline::default(), length, growth, is_new).await
    }

    async fn catch_up_by(
        deadline: Deadline,
        length: u64,
        growth: u64,
        is_new: impl Fn() -> bool + Send + 'static,
    ) -> (Vec<usize>, Duration) {
        let (began, payload, mut sent) = (Instant::now(), Payload(Bytes::from(vec![0; ENTRY_BYTES])), 0);
        let requests = std::iter::from_fn(move || {
            let committed = length + growth * u64::try_from(began.elapsed().as_millis()).unwrap() / 1_000;
            let last = committed.min(sent + 100);
            let prev = std::mem::replace(&mut sent, last);
            let entries = (prev + 1..=last).map(|index| LogEntry { log_id: id(index), payload: EntryPayload::Normal(payload.clone()) });
            (prev < last).then(|| Request { entries: entries.collect(), leader_commit: Some(id(committed)), ..notice(prev) })
        });
        let (mut pieces, mut sizes, mut has) = (paced(stream::iter(requests), deadline, is_new), Vec::new(), 0);
        while let Some(piece) = pieces.next().await {
            assert_eq!(piece.prev_log_id, Some(id(has)));
            for entry in &piece.entries {
                has += 1;
                assert_eq!(entry.log_id, id(has));
            }
            sizes.push(piece.entries.len());
        }
        assert!(has >= length);
        (sizes, began.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_member_gets_every_entry_once_in_small_pieces_at_the_rate() {
        let (sizes, took) = catch_up(2 * ENTRIES_PER_SECOND, 0, || true).await;
        assert_eq!(sizes.iter().max(), Some(&4));
        assert!((1_900..2_400).contains(&took.as_millis()), "{took:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn the_catch_up_ends_in_time_however_long_the_log_is_and_however_fast_it_grows() {
        for (length, growth) in [(100, 0), (1, 1), (1, 10), (30, 3)] {
            let (_, took) = catch_up(length * ENTRIES_PER_SECOND, growth * ENTRIES_PER_SECOND, || true).await;
            let most = Duration::from_millis(limits::CATCH_UP_MS + limits::CATCH_UP_PAUSE_MS);
            assert!((most / 2..=most).contains(&took), "{length} s of log, growing {growth} times as fast as the pace: {took:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_probes_count_towards_the_time_and_a_member_that_comes_back_later_gets_it_anew() {
        let (deadline, whole) = (Deadline::default(), Duration::from_millis(limits::CATCH_UP_MS));
        let pause = Duration::from_millis(limits::CATCH_UP_PAUSE_MS);
        catch_up_by(deadline.clone(), 1, 0, || true).await;
        tokio::time::sleep(whole * 2 / 3).await;
        let (_, took) = catch_up_by(deadline.clone(), 100 * ENTRIES_PER_SECOND, 0, || true).await;
        assert!((whole / 4..=whole / 3 + pause).contains(&took), "{took:?}");
        tokio::time::sleep(whole).await;
        let (_, took) = catch_up_by(deadline, 100 * ENTRIES_PER_SECOND, 0, || true).await;
        assert!((whole / 2..=whole + pause).contains(&took), "{took:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_voter_gets_whole_requests_at_once_from_the_moment_that_it_votes() {
        assert_eq!(catch_up(200, 0, || false).await, (vec![100, 100], Duration::ZERO));
        let asked = AtomicU32::new(0);
        assert_eq!(catch_up(200, 0, move || asked.fetch_add(1, Ordering::Relaxed) < 3).await.0, [4, 4, 92, 100]);
    }
}
