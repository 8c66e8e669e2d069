//! Bounds of `holdfast webhook`.

use std::ops::RangeInclusive;
use std::time::Duration;

/// Most events that the sender has read but the receiver has not accepted yet. At this limit the sender stops reading the feed.
pub(super) const MAX_WAITING_EVENTS: usize = 10_000;
/// Most requests at a time by default.
pub(super) const USUAL_PARALLEL: u16 = 16;
/// The backoff of the sender in `holdfast dev`. It does not grow, because a developer's receiver often fails.
pub(super) const FORWARDER_PAUSE: Duration = Duration::from_secs(1);
/// Most requests at a time that `--parallel` may ask for.
pub(super) const MAX_PARALLEL: i64 = 512;
/// Longest time for one attempt, from connecting to the end of the answer.
pub(super) const ANSWER_WITHIN: Duration = Duration::from_secs(15);
/// Most bytes of a response body that the sender reads. It reads the body only so that the connection can be reused.
pub(super) const MAX_ANSWER_BYTES: usize = 64 << 10;
/// Shortest pause before an event is sent again.
pub(super) const MIN_PAUSE: Duration = Duration::from_millis(50);
/// Longest pause that a receiver can ask for with `Retry-After`.
pub(super) const MAX_ASKED_PAUSE: Duration = Duration::from_hours(1);
/// Each backoff is lengthened by a random fraction up to this, so that events that failed together are not retried together.
pub(super) const JITTER: f64 = 0.1;
/// How often the cursor is written if it has moved.
pub(super) const SAVE_EVERY: Duration = Duration::from_secs(1);
/// Pause before the nodes are asked again after none of them served the feed.
pub(super) const FEED_PAUSE: Duration = Duration::from_secs(1);
/// How often the sender checks that the nodes at its addresses still belong to the cluster that its cursor was saved for.
pub(super) const CLUSTER_LOOK: Duration = Duration::from_secs(5);
/// Allowed length of a signing secret in bytes, by the Standard Webhooks specification.
pub(super) const SECRET_BYTES: RangeInclusive<usize> = 24..=64;
/// First pause of the whole sender when the receiver is down or overloaded, unless it asks for a longer one.
pub(super) const FIRST_BRAKE: Duration = Duration::from_secs(1);
/// Longest time between two probes of a receiver that fails.
pub(super) const PROBE_EVERY: Duration = Duration::from_secs(4);
/// The whole sender pauses when this many attempts in a row find the receiver down. One lost connection must not stop all events.
pub(super) const DOWN_IN_A_ROW: u32 = 5;
/// The receiver is probed when this many different events have failed since it last accepted one.
pub(super) const FAILED_EVENTS: usize = 3;
/// An outage shortens no backoff to less than this.
pub(super) const EARLIEST_RETRY: Duration = Duration::from_secs(5);
/// Most headers of `--header-file`.
pub(super) const MAX_HEADERS: usize = 64;
/// Longest time between two reports of the sender's progress to the cluster.
pub(super) const REPORT_EVERY: Duration = Duration::from_secs(30);
/// The sender reports its progress at least this many times during `--within`, the time after which it counts as overdue.
pub(super) const REPORTS_WITHIN: u32 = 4;
