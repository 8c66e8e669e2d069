//! All bounds, pauses and durations of a simulation.

use std::time::Duration;

/// The length of a step. In each step every host runs once, and the network delivers.
pub(crate) const TICK: Duration = Duration::from_millis(1);

/// Longest run. A correct one ends far earlier.
pub(crate) const LONGEST: Duration = Duration::from_mins(4);

/// The port for peers.
pub(crate) const PEER_PORT: u16 = 7_000;

/// The port for buyers and operators.
pub(crate) const API_PORT: u16 = 7_001;

/// Most connections that wait to be accepted.
pub(crate) const ACCEPTED_AHEAD: usize = 64;

/// Most segments in flight on a connection.
pub(crate) const TCP_SEGMENTS: usize = 65_536;

/// Longest attempt. Longer than a node takes to report an unknown outcome.
pub(crate) const ATTEMPT_WITHIN: Duration = Duration::from_secs(4);

/// Longest attempt at a node that may be a lost machine, where another node can answer as well.
pub(crate) const PROBE_WITHIN: Duration = Duration::from_millis(200);

/// Longest time from the healing until every node has acknowledged a new order: three election timeouts and a start.
pub(crate) const LIVE_AGAIN_WITHIN: Duration = Duration::from_secs(3);

/// Longest wait after the last call until holds have ended, sessions are reclaimed and all nodes have the same index.
pub(crate) const QUIET_WITHIN: Duration = Duration::from_secs(15);

/// Pause between two polls.
pub(crate) const LOOK_EVERY: Duration = Duration::from_millis(25);

/// Length of a brief hold.
pub(crate) const BRIEF_HOLD_MS: u64 = 1_500;

/// How long a ticket of the tour, or a seat, is held. So short that buyers pay late within a run.
pub(crate) const TICKET_HOLD_MS: u64 = 400;

/// Longest frame between buyers and nodes.
pub(crate) const MAX_FRAME_BYTES: usize = 64 << 20;

/// The wall clocks' time at the start of a simulation, since 1970.
pub(crate) const EPOCH: Duration = Duration::from_secs(1_790_000_000);

/// When the root key and all tokens end, since 1970: later than any wrong clock shows.
pub(crate) const KEYS_END: Duration = EPOCH.saturating_add(Duration::from_hours(20));

/// Buyers give up one in so many attempts early.
pub(crate) const HASTE: u32 = 12;

/// Longest clean shutdown, in which a node returns its slices.
pub(crate) const STOP_WITHIN: Duration = Duration::from_secs(1);

/// The slowest lasting round trip between two nodes.
pub(crate) const SLOWEST_ROUND_TRIP_MS: u64 = 150;

/// The slowest lasting sync.
pub(crate) const SLOWEST_SYNC_MS: u64 = 350;

/// How long a slow cluster must keep its leader and sessions, before a failover and after it.
pub(crate) const STEADY_FOR: Duration = Duration::from_secs(3);

/// Simulated time between the start of a long downtime and its end.
pub(crate) const RESTART_AFTER: Duration = Duration::from_millis(200);

/// How far cluster time may be from the time that a majority of the clocks shows.
pub(crate) const CLOCK_TOLERANCE: Duration = Duration::from_secs(2);

/// Time from the end of the load to the healing.
pub(crate) const HEAL_AFTER: Duration = Duration::from_millis(300);

/// How long an operator repeats a change without an answer. A node asks for a leader for nearly as long.
pub(crate) const CHANGE_ASKED_WITHIN: Duration = Duration::from_secs(16);

/// How long a hasty operator does, in milliseconds.
pub(crate) const HASTY_MS: std::ops::Range<u64> = 20..600;

/// How long an operator watches a change before the next one.
pub(crate) const WATCHED_FOR: Duration = Duration::from_secs(2);

/// Longest time until a node with a lost disk is replaced. Its silence may delay the return of its units by 10 seconds.
pub(crate) const RESTORED_WITHIN: Duration = Duration::from_secs(40);

/// Longest time from the healing until all changes of members are complete. A dead member may keep its units for 10 seconds, and each
/// change waits for the one before.
pub(crate) const CHANGED_WITHIN: Duration = Duration::from_secs(40);

/// Longest time for which a running member that shall not sell keeps its session. It returns its units at once, and the leader closes the
/// session 3 seconds later. A new leader counts anew.
pub(crate) const RETURNED_WITHIN: Duration = Duration::from_secs(8);

/// Most refusals in a row whose advice an operator follows. More go in circles.
pub(crate) const MOST_DETOURS: usize = 8;

/// How long a node is cut off when a key ends: until after the call has returned.
pub(crate) const CUT_OFF_AT_REVOKE: Duration = Duration::from_secs(3);

/// How long a run with a past season remembers keys and orders. Longer than any run, so the ordinary buyers do not notice.
pub(crate) const REMEMBERED_MS: u64 = 600_000;

/// How long all nodes are down after the past season. Shorter than the life of keys and tokens.
pub(crate) const DOWN_FOR_MINUTES: std::ops::Range<u64> = 15..600;

/// Pause before the nodes are asked again whether they are clean.
pub(crate) const CHECK_AGAIN_AFTER: Duration = Duration::from_millis(200);

/// Shortest time between two cleanings of a Raft log.
pub(crate) const CLEAN_EVERY_MS: u64 = 1_000;

/// Longest time until all nodes have cleaned their logs and are scrubbed.
pub(crate) const CLEAN_WITHIN: Duration = Duration::from_secs(40);

/// Shortest load during which the secret is rotated.
pub(crate) const ROTATION_LOAD: Duration = Duration::from_secs(4);

/// How long a node is down for a step of the rotation.
pub(crate) const ROTATION_AWAY: Duration = Duration::from_millis(30);

/// How long the node that held the upgrade is down for its restart, in milliseconds.
pub(crate) const HOLDER_AWAY_MS: std::ops::Range<u64> = 20..800;

/// The round trip to a standby.
pub(crate) const STANDBY_ROUND_TRIP: Duration = Duration::from_millis(80);

/// How long buyers come in a run with a scenario. The scenario may last longer, and sends orders of its own.
pub(crate) const SCENARIO_LOAD: Duration = Duration::from_secs(8);

/// When a scenario begins, in milliseconds since the opening or the join.
pub(crate) const SCENARIO_BEGINS_MS: std::ops::Range<u64> = 200..2_000;

/// Longest wait of a scenario for a start, a refusal, a leader or an order.
pub(crate) const SCENARIO_STEP_WITHIN: Duration = Duration::from_secs(10);

/// Longest scenario.
pub(crate) const SCENARIO_WITHIN: Duration = Duration::from_mins(1);

/// Time from the opening of the sale until a node joins a cluster whose disks are copied.
pub(crate) const JOIN_AFTER: Duration = Duration::from_millis(300);

/// How long a node is down in a scenario, in milliseconds. Too short for its peers to take a copy for a node that has moved.
pub(crate) const AWAY_MS: std::ops::Range<u64> = 20..800;

/// How long a test cluster runs by itself before one of its addresses leads to an original.
pub(crate) const TEST_CLUSTER_STRAYS_AFTER: Duration = Duration::from_secs(4);

/// Longest time until all members have learned something from the responses to pings: two rounds.
pub(crate) const PINGS_SPREAD_WITHIN: Duration = Duration::from_millis(2_500);

/// How long a starved process runs at a time, in milliseconds.
pub(crate) const RATION_MS: std::ops::Range<u64> = 5..30;

/// How often it runs, in milliseconds.
pub(crate) const RATION_PERIOD_MS: std::ops::Range<u64> = 150..500;

/// How long nodes are starved before their leader dies, or all nodes are starved or paused, in milliseconds.
pub(crate) const STARVED_FOR_MS: std::ops::Range<u64> = 1_000..6_000;

/// Longest time from the leader's death until a starved follower asks for votes.
pub(crate) const VOTES_ASKED_WITHIN: Duration = Duration::from_secs(5);

/// Longest time from two faults of five voters until a majority sells.
pub(crate) const MAJORITY_SELLS_WITHIN: Duration = Duration::from_secs(10);

/// What a kernel buffers for each direction of a connection.
pub(crate) const SOCKET_BUFFER_BYTES: usize = 256 << 10;

/// Most buyers who come at once in a burst. At least a quarter as many do.
pub(crate) const BURST_BUYERS: u32 = 300;

/// `orders.max_batch_requests` of a run with a burst. A node admits about two batches of new orders.
pub(crate) const BURST_BATCH_REQUESTS: u32 = 2;
