//! Limits, rates and durations of chaos.

use std::ops::{Range, RangeInclusive};
use std::time::Duration;

/// Length of a round. Bounds the memory: about 300 bytes a call, and three ledgers at the end.
pub const ROUND: Duration = Duration::from_mins(3);

/// Concurrent buyers.
pub const BUYERS: usize = 48;

/// Orders started per second by all buyers, outside bursts.
pub const ORDERS_PER_SECOND: u32 = 1_000;

/// Buyers per second in a burst: two to ten times what three nodes can answer on two cores that also run the buyers.
pub const BURST_PER_SECOND: RangeInclusive<u32> = 14_000..=70_000;

/// Most buyers of a burst that wait for an answer. Each has a connection to every node.
pub const BURST_BUYERS: u64 = 2_000;

/// Interval at which due buyers of a burst start.
pub const BURST_TICK: Duration = Duration::from_millis(1);

/// Timeout of an attempt by an impatient buyer, in milliseconds.
pub const IMPATIENT_MS: Range<u64> = 1..30;

/// Timeout of an order or step over all its attempts.
pub const ASKED_WITHIN: Duration = Duration::from_secs(20);

/// Half of the keys set `Apply-Before` this far ahead.
pub const APPLY_WITHIN_MS: u64 = 2_500;

/// Length of a short hold.
pub const BRIEF_HOLD_MS: u64 = 4_000;

/// Time between two stops of a sale, in milliseconds.
pub const BETWEEN_STOPS_MS: Range<u64> = 1_000..6_000;

/// Length of a stop, in milliseconds.
pub const STOPPED_FOR_MS: Range<u64> = 200..2_500;

/// After this an unanswered attempt to stop or resume a sale can no longer take effect.
pub const OPENED_FOR_GOOD: Duration = Duration::from_secs(10);

/// Most orders in a batch.
pub const BATCH_ORDERS: usize = 12;

/// Pause between two faults, in milliseconds.
pub const BETWEEN_FAULTS_MS: Range<u64> = 300..1_500;

/// Time until a killed node restarts, in milliseconds.
pub const AWAY_MS: Range<u64> = 0..10_000;

/// Hosts that cables join: the first nodes, and those that come. A network has no more addresses.
pub const HOSTS: u8 = 12;

/// From the start of a change until a node is killed, in milliseconds.
pub const STRUCK_AFTER_MS: Range<u64> = 0..2_500;

/// How long that node is away, in milliseconds.
pub const STRUCK_FOR_MS: Range<u64> = 0..2_000;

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

/// From the last call until all holds have expired and all sessions are reclaimed.
pub const QUIET_WITHIN: Duration = Duration::from_secs(30);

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

/// Most wrong answers to them that are reported.
pub const REVISIT_TOLD: usize = 10;

/// Timeout of `verify` on the directory of a stopped node.
pub const VERIFIED_WITHIN: Duration = Duration::from_mins(2);

/// Timeout for reading the whole change feed of a node.
pub const LEDGER_WITHIN: Duration = Duration::from_mins(2);

/// Until a node that was started with a fault has exited.
pub const LEFT_WITHIN: Duration = Duration::from_secs(40);

/// Until a call of a routine has a definite answer, or its effect shows. Longer than any fault.
pub const INSISTED_FOR: Duration = Duration::from_secs(90);

/// Pause before a key is created or revoked, in milliseconds.
pub const BETWEEN_KEYS_MS: Range<u64> = 500..4_000;

/// Pause between two renewals of the certificate, in milliseconds.
pub const BETWEEN_CERTIFICATES_MS: Range<u64> = 2_000..12_000;

/// Pause between two backups, in milliseconds.
pub const BETWEEN_BACKUPS_MS: Range<u64> = 5_000..25_000;

/// Backups of a round that are restored.
pub const RESTORED: usize = 2;

/// Pause between two orders that are paid twice, in milliseconds.
pub const BETWEEN_PAYMENTS_MS: Range<u64> = 0..400;

/// Pause between two sales by line, in milliseconds.
pub const BETWEEN_LINES_MS: Range<u64> = 0..3_000;

/// Buyers in a line.
pub const LINE_BUYERS: u32 = 40;

/// Its units.
pub const LINE_UNITS: u32 = 16;

/// Offers that are given back.
pub const LINE_RETURNS: usize = 4;

/// One in so many buyers leaves the line.
pub const LINE_LEAVES_EVERY: u32 = 5;

/// The pace of a line. So slow that faults come between its offers.
pub const OFFERS_PER_SECOND: u32 = 5;

/// From the start of a sale until a buyer joins, in milliseconds. Some come too late for the draw.
pub const JOINED_WITHIN_MS: Range<u64> = 0..5_000;

/// From the start of a sale until its list freezes.
pub const DRAWN_AFTER_MS: u64 = 4_500;

/// Returning buyers of the shop's sale.
pub const FANS: u32 = 40;

/// Buyers in a line over a sale.
pub const CHOOSERS: u32 = 24;

/// Pause between two reads of a place that waits.
pub const PLACE_READ_EVERY: Duration = Duration::from_millis(500);

/// Pause between two sales with a presale, in milliseconds.
pub const BETWEEN_PRESALES_MS: Range<u64> = 0..3_000;

/// Buyers in such a sale.
pub const PRESALE_BUYERS: u32 = 12;

/// Pause before each of their orders, in milliseconds.
pub const BETWEEN_FANS_ORDERS_MS: Range<u64> = 0..600;

/// Length of a presale.
pub const PRESALE_MS: u64 = 7_000;

/// How long its buyers go on after the opening.
pub const PRESALE_THEN_MS: u64 = 2_000;

/// Length of a hold in it.
pub const PRESALE_HOLD_MS: u64 = 700;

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

/// One in so many rounds has a slow cluster before it.
pub const SLOW_EVERY_ROUNDS: u64 = 8;

/// That cluster gets the time of a round divided by this.
pub const SLOW_SHARE: u32 = 2;

/// One in so many rounds has no cluster secret. Not a multiple of four, so that each kind of round has its turn.
pub const PLAIN_EVERY_ROUNDS: u64 = 5;

/// How long a cluster that forgets keeps keys and orders: the least that a node accepts for keys.
pub const REMEMBERED_MS: u64 = 60_000;

/// It rounds that time up to this period of cluster time, and sweeps when the next one ends.
pub const FORGETS_EVERY_MS: u64 = 60_000;

/// From then until it has swept them all.
pub const SWEPT_WITHIN_MS: u64 = 2_000;

/// How far the past of a round lies back.
pub const PAST: Duration = Duration::from_mins(10);

/// Buyers of old orders in that past.
pub const VETERANS: u64 = 16;

/// Orders of each.
pub const VETERANS_ORDERS: usize = 16;

/// Buyers of that past who are to be erased.
pub const PAST_GUESTS: usize = 32;

/// How long a key is repeated in a cluster that forgets. Cluster time may run fast.
pub const KEY_USED_FOR: Duration = Duration::from_secs(25);

/// Least time between two cleanings of a node's log there.
pub const CLEAN_EVERY_MS: u64 = 5_000;

/// From an erasure until a running node has cleaned its log and its snapshots.
pub const CLEANED_WITHIN: Duration = Duration::from_mins(1);

/// Pause between two cancels of forgotten orders, in milliseconds.
pub const BETWEEN_OLD_ORDERS_MS: Range<u64> = 0..400;

/// Pause between two changes of the settings, in milliseconds.
pub const BETWEEN_SETTINGS_MS: Range<u64> = 500..6_000;

/// Pause between two sales that are retired, in milliseconds.
pub const BETWEEN_SEASONS_MS: Range<u64> = 0..6_000;

/// Buyers in such a sale.
pub const SEASON_BUYERS: u32 = 4;

/// How long it is open.
pub const SEASON_MS: u64 = 2_000;

/// Pause between two buyers that are erased, in milliseconds. A node cleans its log only in a pause of three seconds.
pub const BETWEEN_GUESTS_MS: Range<u64> = 500..6_000;

/// From the start of a scrub's copy until it is killed, in milliseconds.
pub const SCRUB_STRUCK_AFTER_MS: Range<u64> = 0..150;

/// The delay of each direction between a standby and the other nodes.
pub const STANDBY_DELAY: Duration = Duration::from_millis(40);

/// How long it follows before it stops.
pub const STANDBY_FOLLOWS_FOR: Duration = Duration::from_secs(2);

/// The lag that the leader must report afterwards.
pub const STANDBY_LAGS_SECONDS: f64 = 1.0;

/// Buyers of seats.
pub const VISITORS: u32 = 8;

/// Pause between two orders of such a buyer, in milliseconds.
pub const BETWEEN_VISITS_MS: Range<u64> = 0..300;

/// Confirmed orders that such a buyer keeps, beside an old one.
pub const KEPT_BY_VISITOR: usize = 2;

/// Most seats of an order.
pub const LARGEST_PARTY: u32 = 4;

/// Length of a hold of seats.
pub const SEAT_HOLD_MS: u64 = 700;

/// Pause between two blocks of seats, in milliseconds.
pub const BETWEEN_BLOCKS_MS: Range<u64> = 0..1_000;

/// Most seats of a block.
pub const BLOCKED_AT_ONCE: usize = 2;

/// Places in a line for seats.
pub const PARTIES_IN_LINE: usize = 9;
