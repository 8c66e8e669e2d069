//! The bounds of the runtime.

use std::time::Duration;

use holdfast_inventory::Millis;

/// Maximum number of batches that wait for the proposer, and of dropped batches that wait to be proposed again.
pub const PROPOSALS_QUEUED: usize = 64;
/// Group commit: longest time that the leader holds a batch while the previous group of batches is in flight. When that group is
/// committed, the leader waits up to this time again, so that the nodes which sent its batches can send their next ones.
pub const GROUP_WAIT: Millis = Millis(4);
/// Group commit: a node counts as busy if its last batch had at least this many requests. Its next batch then comes soon.
pub const GROUP_BUSY_REQUESTS: usize = 4;
/// Group commit: while batches of busy nodes are in flight, the leader may hold new batches longer, by the time of this many disk syncs.
pub const GROUP_WAIT_SYNCS: u32 = 2;
/// Group commit: most time that a slow disk adds to each of the leader's two waits for batches. Both waits together stay well below
/// [`PROPOSE_TIMEOUT`].
pub const GROUP_DISK_WAIT_AT_MOST: Millis = Millis(100);
/// A batch of this many bytes or more is logged at once. Waiting to log it with others would save little compared with its own cost.
pub const GROUP_BYTES: usize = 8 << 10;
/// Maximum number of batches that the leader holds back in order to log them together.
pub const GROUP_BATCHES: usize = 16;
/// Group commit: maximum number of batches that are logged without waiting after waits have timed out. The first timeout lets 1 batch pass,
/// and each further timeout doubles the number.
pub const GROUP_PASSES: usize = 64;
/// Pause before the leader proposes a batch again that consensus dropped for lack of a majority.
pub const DROPPED_PAUSE: Duration = Duration::from_millis(20);
/// A forwarded proposal without an answer within this time counts as lost.
pub const PROPOSE_TIMEOUT: Duration = Duration::from_millis(500);
/// The outcome of an operator's command is unknown if no answer comes within this time.
pub const COMMAND_TIMEOUT: Duration = Duration::from_secs(5);
/// A read is refused if the node gets no read index within this time, elections included.
pub const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// Timeout of one request for a read index, which takes up to three round trips at a follower.
pub const READ_TRY_TIMEOUT: Duration = Duration::from_secs(1);
/// The cluster's status omits what only the leader knows if the leader does not respond within this time. `holdfast status` waits only a
/// little longer.
pub const STATUS_TIMEOUT: Duration = Duration::from_millis(500);
/// An overview leaves out the counters of a member that does not answer within this time.
pub const COUNTERS_TIMEOUT: Duration = Duration::from_millis(500);
/// Pause before the next request to the leader while there is none.
pub const LEADER_PAUSE: Duration = Duration::from_millis(20);

/// How often a node asks the leader for the lowest level at which it serves, while the cluster is below that.
pub const LEVEL_ASKED_EVERY: Duration = Duration::from_millis(200);
/// Shortest time between two reports of a node to the leader.
pub const REPORT_AT_LEAST: Duration = Duration::from_millis(2);
/// Time that a node waits for the leader's answer to a report.
pub const REPORT_TIMEOUT: Duration = Duration::from_millis(500);
/// Longest time that the leader's stock policy waits until the commands that it has proposed are applied.
pub const POLICY_TIMEOUT: Duration = Duration::from_secs(1);
/// Interval at which the leader steers the cluster clock.
pub const STEER_EVERY: Duration = Duration::from_millis(500);
/// A member without a report for this long counts as not alive, and its clock as not measured.
pub const ALIVE_FOR: Duration = Duration::from_secs(1);
/// Longest time that a read waits until the node has applied an entry.
pub const AWAIT_APPLIED: Duration = Duration::from_secs(1);
/// Longest time that a read without a read index waits until its node has applied the entries that it has already received.
pub const AWAIT_NOTICE: Duration = Duration::from_millis(20);
/// Longest time that an adjustment which removes stock waits for returned units.
pub const ADJUSTMENT_WAIT: Duration = Duration::from_secs(1);
/// Interval at which a waiting adjustment checks the pool.
pub const ADJUSTMENT_LOOK: Duration = Duration::from_millis(10);
/// A node fetches a new read index when its last one is this old, even without client requests.
pub const READ_INDEX_RENEWAL_AGE: Millis = Millis(800);

/// A node whose orders have waited this long for a commit is not ready.
pub const UNCOMMITTED_READY_FOR: Millis = Millis(5_000);

/// Interval at which a node without a majority checks for a new cause to log.
pub const NO_MAJORITY_WARNING_EVERY: Duration = Duration::from_secs(5);
/// While buyers send requests, the leader logs a tick if the last stamp in the log is this old.
pub const STAMP_AGE: Millis = Millis(1_000);
/// Longest time that a node spends on handing the leadership over. If it gives up, the others elect a leader once it is silent.
pub const HAND_OVER_WITHIN: Duration = Duration::from_secs(5);
/// Interval at which a leader checks whether it is drained and should hand over.
pub const HAND_OVER_LOOK: Duration = Duration::from_millis(250);
/// Pause after a drained leader has handed over, or has tried to.
pub const HAND_OVER_PAUSE: Duration = Duration::from_secs(5);
/// Interval at which a busy node samples how long a new request would wait, to decide what it sheds.
pub const DELAY_LOOK: Millis = Millis(25);
/// The wait for a processor is estimated as the minimum of this many samples of timer lateness.
pub const DELAY_SAMPLES: usize = 5;
/// The commit time that scales the Desk's timeouts is rounded up to a multiple of this. Up to this value, the default timeouts apply.
pub const PACE_GRAIN: Millis = Millis(100);
/// Upper bound of the commit time that scales the Desk's timeouts.
pub const SLOWEST_PACE: Millis = Millis(1_000);
/// Costly reads of callers without a key are shed above a delay of `orders.request_ttl_ms` divided by this.
pub const SHED_READS_AT_PART: u64 = 8;
/// Lists of orders are shed above a wait for a processor of `orders.request_ttl_ms` divided by this.
pub const SHED_LISTS_AT_PART: u64 = 2;
/// Interval at which a node measures its free disk space and memory, and tells the leader whether it is short of them.
pub const SPACE_LOOK: Duration = Duration::from_millis(250);
/// A member that is silent for this many [`SPACE_LOOK`] intervals no longer counts as having disk space. A restart or an election takes
/// less.
pub const SPACE_SILENT_LOOKS: u32 = 40;
/// Interval at which a node compares the settings of the cluster with its configuration file.
pub const SETTINGS_LOOK: Duration = Duration::from_secs(1);
/// Pause between two attempts to open a session.
pub const SESSION_PAUSE: Duration = Duration::from_millis(50);
/// Interval at which a drained or leaving node checks whether its session still has units that would otherwise not be returned.
pub const RETIREMENT_LOOK: Duration = Duration::from_millis(250);

/// A node begins to scrub a drop of history within a day. After this time, `doctor` calls it overdue.
pub const DROP_SCRUBBED_WITHIN: Millis = Millis(2 * 86_400_000);
/// Pause between two comparisons of this node's digest with those of the other members.
pub const COMPARE_EVERY: Duration = Duration::from_secs(1);
/// Longest wait for a member's digest. For half of this time the member waits until it has applied the entry.
pub const COMPARE_TIMEOUT: Duration = Duration::from_secs(4);

/// A backup counts as sharing the node's disk for this long after it has said so. Its rounds are at most two minutes apart.
pub const SHARED_DISK_KNOWN: Duration = Duration::from_mins(5);

/// After a start, a wall clock that is this far ahead of cluster time counts only if no time service calls it unsynchronized.
pub const LARGE_JUMP: Millis = Millis(5 * 60_000);
/// A node waits at most this long for its time service.
pub const TIME_SERVICE_WAIT: Duration = Duration::from_mins(2);
/// Interval at which a waiting node asks its time service.
pub const TIME_SERVICE_LOOK: Duration = Duration::from_secs(1);
/// Interval at which a node that has stopped waiting asks, to end its alarm.
pub const TIME_SERVICE_LATER_LOOK: Duration = Duration::from_secs(15);
/// Longest wait for the answer of `timedatectl` or `systemctl`.
pub const TIME_SERVICE_TIMEOUT: Duration = Duration::from_secs(5);
/// Credentials also follow the voters' wall clocks if cluster time is further from them than this.
pub const CREDENTIAL_SKEW: Millis = Millis(5_000);
/// Interval at which a node compares the two.
pub const CREDENTIAL_LOOK: Duration = Duration::from_secs(2);
