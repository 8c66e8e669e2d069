//! Limits, rates and durations of chaos.

use std::ops::{Range, RangeInclusive};
use std::time::Duration;

/// Length of a round. Bounds the memory: about 300 bytes a call, and three ledgers at the end.
pub const ROUND: Duration = Duration::from_mins(3);

/// Most rounds after the time of a run, for kinds that have touched nothing so far.
pub const SPARE_ROUNDS: u32 = 3;

/// Concurrent buyers.
pub const BUYERS: usize = 48;

/// Orders started per second by all buyers, outside bursts.
pub const ORDERS_PER_SECOND: u32 = 1_000;

/// Buyers per second in a burst: two to ten times what three nodes can answer on two cores that also run the buyers.
pub const BURST_PER_SECOND: RangeInclusive<u32> = 14_000..=70_000;

/// Most buyers of a burst that wait for an answer. Each has a connection to every node.
pub const BURST_BUYERS: u64 = 2_000;

/// One in so many rounds has small batches, if it has bursts.
pub const SMALL_BATCHES_EVERY_ROUNDS: u64 = 3;

/// Their `orders.max_batch_requests`. A node admits about two batches of new orders, and a burst has too few buyers to fill default ones.
pub const SMALL_BATCH_REQUESTS: i64 = 64;

/// The length of the rush before a power cut.
pub const RUSH_MS: RangeInclusive<u64> = 1_000..=2_000;

/// No further rush begins when those of a round have sent this many orders. More would fill the small disks.
pub const RUSH_ORDERS_A_ROUND: usize = 30_000;

/// Interval at which due buyers of a burst start.
pub const BURST_TICK: Duration = Duration::from_millis(1);

/// Timeout of an attempt by an impatient buyer, in milliseconds.
pub const IMPATIENT_MS: Range<u64> = 1..30;

/// Length of a short hold.
pub const BRIEF_HOLD_MS: u64 = 4_000;

/// Time between two stops of a sale, in milliseconds.
pub const BETWEEN_STOPS_MS: Range<u64> = 1_000..6_000;

/// Length of a stop, in milliseconds.
pub const STOPPED_FOR_MS: Range<u64> = 200..2_500;

/// After this an unanswered attempt to stop or resume a sale can no longer take effect.
pub const OPENED_FOR_GOOD: Duration = Duration::from_secs(10);

/// Pause between two faults, in milliseconds.
pub const BETWEEN_FAULTS_MS: Range<u64> = 300..1_500;

/// Time until a killed node restarts, in milliseconds.
pub const AWAY_MS: Range<u64> = 0..10_000;

/// The same if the cluster shall count it as an outage.
pub const OUTAGE_MS: Range<u64> = 12_000..14_000;

/// Hosts that cables join: the first nodes, and those that come. A network has no more addresses.
pub const HOSTS: u8 = 12;

/// From the start of a change until a node is killed, in milliseconds.
pub const KILLED_IN_CHANGE_AFTER_MS: Range<u64> = 0..2_500;

/// How long that node is away, in milliseconds.
pub const KILLED_IN_CHANGE_FOR_MS: Range<u64> = 0..2_000;

/// After this the leader gives a newcomer that died no vote any more.
pub const LOST_IS_NOTICED: Duration = Duration::from_secs(3);

/// Transfers of the leadership in a storm.
pub const TRANSFERS: RangeInclusive<u32> = 8..=16;

/// Changes of the leader that make a storm.
pub const LEADERS_CHANGED: usize = 4;

/// Pause between two transfers, in milliseconds.
pub const BETWEEN_TRANSFERS_MS: Range<u64> = 0..300;

/// Faults between two of one kind that comes often.
pub const OFTEN_EVERY: usize = 6;

/// Length of a network fault, in milliseconds.
pub const NETWORK_FAULT_MS: Range<u64> = 1_500..6_000;

/// From the end of a fault, when all processes run, until a new order is acknowledged: three election timeouts (0.9 s), plus the start of a
/// node on a busy machine.
pub const LIVE_AGAIN_WITHIN: Duration = Duration::from_secs(3);

/// From the return of a node's cable until it is ready: as long as for the next order, and the same again for the load of all buyers who come
/// back.
pub const PLUGGED_READY_WITHIN: Duration = Duration::from_secs(6);

/// After that, until each ready node has acknowledged a new order.
pub const SERVES_WITHIN: Duration = Duration::from_secs(3);

/// Timeout of one attempt of the probe.
pub const PROBE_WITHIN: Duration = Duration::from_millis(500);

/// Pause between two attempts of the probe.
pub const PROBE_PAUSE: Duration = Duration::from_millis(20);

/// At the end of a round, until the next unit of a small SKU is sold or every node reports it as sold out.
pub const BOUGHT_OUT_WITHIN: Duration = Duration::from_secs(20);

/// Buyers that repeat unanswered requests at the end of a round.
pub const PERSISTENT: usize = 32;

/// Most acknowledged orders whose requests are repeated at the end of a round.
pub const SENT_AGAIN: usize = 2_000;

/// Most acknowledged orders that are read at every node at the end of a round.
pub const READ_AGAIN: usize = 300;

/// Connections to each node for these calls.
pub const REVISITORS: usize = 8;

/// Timeout of `verify` on the directory of a stopped node.
pub const VERIFIED_WITHIN: Duration = Duration::from_mins(2);

/// Timeout for reading the whole change feed of a node.
pub const LEDGER_WITHIN: Duration = Duration::from_mins(2);

/// Until a node that was started with a fault has exited.
pub const LEFT_WITHIN: Duration = Duration::from_secs(40);

/// Until a call of a routine has a definite answer, or its effect shows. Longer than any fault.
pub const INSISTED_FOR: Duration = Duration::from_secs(90);

/// Length of one sale of a routine.
pub const SALE: Duration = Duration::from_secs(7);

/// Length of a hold in it.
pub const TICKET_HOLD_MS: u64 = 700;

/// Pause between two such sales, in hundredths of one.
pub const BETWEEN_SALES: Range<u64> = 0..50;

/// Pause between two renewals of the certificate, likewise.
pub const BETWEEN_CERTIFICATES: Range<u64> = 30..170;

/// Pause between two backups, likewise.
pub const BETWEEN_BACKUPS: Range<u64> = 70..350;

/// Time between two bases of the continuous backup.
pub const FOLLOWED_BASE_EVERY: &str = "20s";

/// Backups of a round that are restored.
pub const RESTORED: usize = 2;

/// The most log entries that a catch-up repeats.
pub const CAUGHT_UP_ENTRIES: u64 = 3_000;

/// How often a catch-up is killed.
pub const CATCH_UP_KILLS: usize = 2;

/// How long it runs before a kill.
pub const CATCH_UP_RUNS_MS: Range<u64> = 0..3_000;

/// The longest round trip between nodes that the default settings must bear.
pub const SLOWEST_ROUND_TRIP_MS: u64 = 150;

/// The longest sync that they must bear.
pub const SLOWEST_SYNC_MS: u64 = 350;

/// From the death of the leader until a slow cluster works again, plus [`SLOW_FAILOVER_FACTOR`] round trips and as many syncs.
pub const SLOW_FAILOVER: Duration = Duration::from_secs(1);

/// See [`SLOW_FAILOVER`].
pub const SLOW_FAILOVER_FACTOR: u32 = 10;

/// Interval of the calls that measure this time.
pub const SLOW_PROBE_EVERY: Duration = Duration::from_millis(50);

/// They go on for so long after the bound, to tell a late cluster from a stuck one.
pub const SLOW_PROBED_BEYOND: Duration = Duration::from_secs(10);

/// How long a slow cluster sells before each kill.
pub const SLOW_STEADY: Duration = Duration::from_secs(12);

/// One in so many rounds has a slow cluster and one of five voters before it.
pub const APART_EVERY_ROUNDS: u64 = 8;

/// Each of those gets the time of a round divided by this.
pub const APART_SHARE: u32 = 2;

/// One in so many rounds has no cluster secret, unless it is on cables. Not a multiple of four, so that each kind of round has its turn.
pub const PLAIN_EVERY_ROUNDS: u64 = 5;

/// How long a cluster that forgets keeps keys and orders: the least that a node accepts for keys.
pub const REMEMBERED_MS: u64 = 60_000;

/// How far the past of a round lies back.
pub const PAST: Duration = Duration::from_mins(10);

/// Least time between two cleanings of a node's log there.
pub const CLEAN_EVERY_MS: u64 = 5_000;

/// From an erasure until a running node has cleaned its log and its snapshots.
pub const CLEANED_WITHIN: Duration = Duration::from_mins(1);

/// The delay of each direction between a standby and the other nodes.
pub const STANDBY_DELAY: Duration = Duration::from_millis(40);

/// How long it follows before it stops.
pub const STANDBY_FOLLOWS_FOR: Duration = Duration::from_secs(2);

/// The lag that the leader must report afterwards.
pub const STANDBY_LAGS_SECONDS: f64 = 1.0;

/// How long a test cluster of copies runs, and how long a node goes on after its image was made.
pub const COPIES_RUN_FOR: Duration = Duration::from_secs(4);

/// A starved node runs once in this time.
pub const STARVED_CYCLE: Duration = Duration::from_millis(400);

/// How long it runs then.
pub const STARVED_RUNS_FOR: Duration = Duration::from_millis(20);

/// How long the followers are starved before their leader dies. Their pings show slow links by then.
pub const STARVED_BEFORE_KILL: Duration = Duration::from_secs(5);

/// Longest time from the leader's death until a starved node asks for votes.
pub const VOTES_ASKED_WITHIN: Duration = Duration::from_secs(5);
