//! Every bound of this crate.

mod snapshots;

pub use snapshots::*;

/// Most threads that read the disk or the state for requests at a time. Further requests wait for them.
pub const REQUEST_THREADS: usize = 32;

/// Most threads that parse or verify large request bodies at a time.
pub const BODY_THREADS: usize = 16;

/// The size of the runtime's pool of blocking threads: those for requests, and as many again for consensus. Tokio starts a thread whenever
/// none is idle yet, so the two bounds above do not limit the pool.
pub const BLOCKING_THREADS: usize = 2 * (REQUEST_THREADS + BODY_THREADS);

/// Most bytes of log that are kept once a snapshot holds the older entries.
pub const LOG_KEEP_BYTES: u64 = 4 << 30;

/// Most bytes of log that are kept if the newest snapshot is small. With a large snapshot, the limit is half the snapshot's size. While a
/// member catches up from a snapshot, the limit is `LOG_KEEP_BYTES`, which is the upper bound in all cases.
pub const LOG_KEEP_SMALL_BYTES: u64 = 512 << 20;

/// Interval between two checks of the log's size.
pub const TRIM_EVERY_MS: u64 = 1_000;

/// Default of the shortest time between two cleanings, which remove erased texts from the log and the snapshots: a day.
pub const CLEAN_EVERY_MS: u64 = 86_400_000;

/// The removal of erased texts begins once nothing was erased for this long, because erasing one buyer may take several entries.
pub const CLEAN_QUIET_MS: u64 = 3_000;

/// Longest time that the removal of erased texts from the log waits for a series of erasures to pause.
pub const CLEAN_QUIET_MOST_MS: u64 = 600_000;

/// Entries that stay in the log although a snapshot covers them, so that a slightly lagging member needs no snapshot.
pub const LOG_KEEP_ENTRIES: u64 = 10_000;

/// Longest entry that can be proposed, with its stamp. Frames and the codec allow more.
pub const MAX_ENTRY_BYTES: usize = 4 << 20;

/// Most bytes of entries that the leader sends a member in one append message. A longer entry is sent alone.
pub const APPEND_BYTES: usize = 2 << 20;

/// Most entries that the leader sends a member in one append message.
pub const APPEND_ENTRIES: u64 = 1_024;

/// Rate at which a new member gets the log: some 50,000 orders a second.
pub const CATCH_UP_BYTES_PER_SECOND: u64 = 2 << 20;

/// A new member receives the log in pieces of this size, rounded up to a whole entry.
pub const CATCH_UP_PIECE_BYTES: usize = 32 << 10;

/// Longest pause between two pieces of log for a new member. A member that becomes a voter during a pause waits no longer than this.
pub const CATCH_UP_PAUSE_MS: u64 = 50;

/// A new member receives the log faster than [`CATCH_UP_BYTES_PER_SECOND`] if it would otherwise not catch up within this time.
pub const CATCH_UP_MS: u64 = 15_000;

/// Most entries that are applied before their proposers and the observer are notified.
pub const APPLY_CHUNK: usize = 64;

/// Bytes of entries, with `APPLY_EVENT_BYTES` for each event, that are applied before the thread yields to other work. The entry that
/// reaches this size is applied whole. An entry of 2,048 orders is larger.
pub const APPLY_BYTES: usize = 128 << 10;

/// Bytes that each event counts for in `APPLY_BYTES`: a tick of a few bytes may end 2,048 holds.
pub const APPLY_EVENT_BYTES: usize = 64;

/// Longest frame during the handshake.
pub const MAX_HELLO_BYTES: usize = 1_024;

/// Longest frame after the handshake. It holds an append of `APPEND_BYTES`, or of one entry of the maximum size, with room to spare.
pub const MAX_FRAME_BYTES: usize = 12 << 20;

/// Longest body of a call to another node.
pub const MAX_CALL_BYTES: usize = 8 << 20;

/// Bytes that a connection buffers before it writes them.
pub const WRITE_BUFFER_BYTES: usize = 256 << 10;

/// Bytes that a connection with TLS reads at once.
pub const READ_BUFFER_BYTES: usize = 64 << 10;

/// A connection ends if a TLS record has begun, and neither its end nor [`RECORD_PROGRESS_BYTES`] arrive within this time. The time is long
/// enough for TCP to retransmit a lost packet twice.
pub const RECORD_STALL_MS: u64 = 1_000;

/// Bytes that count as progress of an incomplete TLS record. This is more than a peer's retries add up to in [`RECORD_STALL_MS`], and less
/// than any usable link carries in that time.
pub const RECORD_PROGRESS_BYTES: usize = 4 << 10;

/// Entries that are appended within this time of each other count as equally old when the leader reports a member's lag.
pub const AGE_GRAIN_MS: u64 = 100;

/// The reported age of an old entry is too low by at most the age divided by this number.
pub const AGE_ERROR_PART: u32 = 16;

/// `entry_ages` merges its old records of append times when it has this many. Even after ten years, a merge leaves some 700 at most.
pub const AGE_SPANS: usize = 1_024;

/// The typical duration of a disk sync is the median of this many samples.
pub const SYNC_SAMPLES: usize = 15;

/// Frames that a connection buffers before it writes them.
pub const COALESCED_FRAMES: usize = 64;

/// The log is kept for the receiver of a snapshot until it has made no progress for this long.
pub const RECEIVER_STALL_MS: u64 = 10_000;

/// Time limit for TCP connect, TLS and the handshake together. The first handshake after a start syncs a file on both nodes.
pub const CONNECT_MS: u64 = 5_000;

/// If a connection attempt takes longer than this, a second attempt starts in parallel.
pub const SECOND_DIAL_MS: u64 = 1_000;

/// Time limit for the TCP connect alone. Linux retries only after 1 s and 3 s, so a fresh attempt finds a healed link sooner.
pub const TCP_CONNECT_MS: u64 = 2_000;

/// Longest wait for the addresses of a host name that has never been resolved.
pub const LOOKUP_MS: u64 = 1_500;

/// Replaces [`LOOKUP_MS`] if the peer has connected to this node, because this node can then try that connection's source address.
pub const LOOKUP_BEFORE_SOURCE_MS: u64 = 100;

/// Head start of a peer's host name over the different address from which that peer has connected.
pub const NAME_BEFORE_SOURCE_MS: u64 = 100;

/// Shortest interval between two lookups of one host name.
pub const LOOKUP_EVERY_MS: u64 = 250;

/// Longest wait for the response to a heartbeat, a request for a vote, or a request to take over the leadership.
pub const CONTROL_RESPONSE_MS: u64 = 3_000;

/// Pause between two pings to one member.
pub const PING_EVERY_MS: u64 = 1_000;

/// Pause between two pings while the member is unreachable, or its link has just become worse.
pub const PING_AGAIN_MS: u64 = 250;

/// Padding of a large ping and of its response: more than a jumbo frame, and less than TCP sends before it waits for an acknowledgement.
pub const PING_BYTES: usize = 9_000;

/// A link to another member raises an alarm once it has been bad (unreachable, lossy or too slow) for this long.
pub const LINK_ALARM_MS: u64 = 5_000;

/// How long the alarm lasts after a handshake with a node of another cluster. Running nodes dial each other far more often.
pub const MEETING_ALARM_MS: u64 = 30_000;

/// Most idle connections to one peer for each `Purpose` (entries, heartbeats, calls and so on).
pub const SPARE_CONNECTIONS: usize = 2;

/// Interval at which a voter opens new idle connections to its peers, in place of those that were used or closed.
pub const SPARES_EVERY_MS: u64 = 250;

/// A refused pre-vote is repeated after a random pause between this time and twice as much.
pub const PRE_VOTE_PAUSE_MS: u64 = 50;

/// Longest time that a node gives an election before it starts the next one.
pub const ELECTION_WAIT_MS: u64 = 4_000;

/// For this long after a leader has missed heartbeats and come back, its followers wait twice as long for it.
pub const FALTER_MEMORY_MS: u64 = 30_000;

/// After a leader has led for this long, earlier failed elections no longer lengthen the next one.
pub const STEADY_MS: u64 = 1_000;

/// Time that a new leader has for its first commit. Only after that can a lack of progress make it hand the leadership over.
pub const FIRST_ANSWERS_MS: u64 = 3_000;

/// Longest time that a leader without progress stays in office because a voter is catching up, perhaps from a snapshot.
pub const CATCH_UP_EXCUSES_MS: u64 = SNAPSHOT_INSTALL_MS;

/// Longest time that the leader waits for a quorum to confirm its leadership for a read index.
pub const READ_INDEX_MS: u64 = 1_000;

/// Pause before the leader retries a proposal that openraft refused because the lease lapsed between two heartbeat responses.
pub const LEASE_RETRY_MS: u64 = 10;

/// A disk that completes no write to the log for this long is stalled, not slow.
pub const DISK_STALL_MS: u64 = 1_000;

/// How long a starting node waits for each member when it asks whether its own disk is an outdated copy.
pub const INQUIRY_MS: u64 = 1_000;

/// Time limit for calling a connecting peer back at its known address, to verify that it is not a copy. The peer's handshake waits for this
/// check, and must still end within [`CONNECT_MS`].
pub const CALL_BACK_MS: u64 = 3_000;

/// Shortest interval between two checks of a caller's claim that this node must stop.
pub const CLAIM_CHECK_EVERY_MS: u64 = 250;

/// How long the alarm lasts after a peer's claim that this node must stop could not be verified. The peer repeats it far more often.
pub const CLAIM_ALARM_MS: u64 = 30_000;

/// A readmission raises the term of a directory by this much. No copy has had so many elections.
pub const READMISSION_TERMS: u64 = 1_000_000;

/// A wake-up of the election timer counts as late if it is delayed by this much.
pub const LATE_TIMER_MS: u64 = 25;

/// A node is short of processor time if this many of its election timer's latest 64 wake-ups were late.
pub const LATE_LOOKS: u32 = 48;

/// Pause between two attempts to send entries to an unreachable peer. Without it, a node would dial thousands of times a second.
pub const REDIAL_MS: u64 = 50;

/// Shortest interval between two warnings about one unreachable peer.
pub const PEER_WARNING_EVERY_MS: u64 = 5_000;

/// Longest time that a commit notification is held back to travel with the next entries, if the follower is not waiting for it. Timers add
/// up to a millisecond.
pub const NOTICE_DELAY_MS: u64 = 2;

/// A follower counts as waiting for a commit for this long after it has sent a batch. If the commit takes longer, the extra
/// [`NOTICE_DELAY_MS`] does not matter.
pub const BATCH_AWAITED_MS: u64 = 100;

/// The leader's stream of entries to a member ends if a response takes longer than this. Even a slow disk syncs in less time.
pub const APPEND_RESPONSE_MS: u64 = 10_000;

/// TCP keepalive probes a connection after this long without data.
pub const TCP_IDLE_MS: u64 = 10_000;

/// A connection ends when bytes that it sent are unacknowledged for this long, so that a node is reached again soon after a network cut.
/// This also hits a peer that accepts no more bytes because it is paused or waits for its disk: the node reconnects, and sends some
/// mebibytes twice. Snapshot transfers get more time, because the receiver may wait longer for its disk and would have to begin again: see
/// [`SNAPSHOT_STALL_MS`].
pub const UNACKNOWLEDGED_MS: u64 = 3_000;

/// The connection for calls ends when responses are due and none has come for this long. The operating system doesn't notice if something
/// in between, such as a proxy, acknowledges the bytes of a peer that is gone.
pub const CALL_SILENCE_MS: u64 = 3_000;

/// Most peer connections that a node serves at once.
pub const MAX_CONNECTIONS: usize = 256;

/// Most calls to one node that wait for a response.
pub const CALLS_IN_FLIGHT: usize = 1_024;

/// Most calls from one node that are handled at once.
pub const CALLS_HANDLED: usize = 256;

/// Pause between two attempts to reach the other members of a new cluster.
pub const BOOTSTRAP_RETRY_MS: u64 = 200;

/// Bytes of order-log pages that are fetched in one call.
pub const BACKFILL_BYTES: u32 = 1 << 20;

/// Time limit for fetching missing pages in one call.
pub const BACKFILL_CALL_MS: u64 = 5_000;

/// Interval between two checks for missing pages, and pause after no peer had them.
pub const BACKFILL_PAUSE_MS: u64 = 500;

/// Pause between two attempts of a new leader to propose the first command of a cluster.
pub const FIRST_COMMAND_RETRY_MS: u64 = 100;

/// Interval at which the leader checks whether the membership follows the member records. A changed record wakes it at once.
pub const RECONCILE_MEMBERSHIP_EVERY_MS: u64 = 200;

/// A member that lags by more entries than this is not made a voter. It also does not count towards the majorities that a change of the
/// voters needs.
pub const NEAR_ENTRIES: u64 = 1_000;

/// A voter that lags by more entries than this cannot take over the leadership, because no orders are taken until it has caught up.
pub const LEVEL_ENTRIES: u64 = 100;

/// How long a drained or leaving member may finish its orders before the leader closes its session.
pub const DRAIN_MS: u64 = 10_000;

/// Replaces [`DRAIN_MS`] for a member that has already returned its units. By default, a request times out sooner.
pub const REST_MS: u64 = 3_000;

/// A membership change or a handover is refused because of a silent member only after this long: a busy machine may answer late.
pub const SILENCE_MS: u64 = 1_000;

/// Longest wait for one step of a membership change. After a timeout, the reconciler's next round finds out whether it took effect.
pub const STEP_MS: u64 = 10_000;

/// Longest wait for the next leader after the leadership was handed over.
pub const HAND_OVER_MS: u64 = 5_000;

/// Interval at which a stopping node checks whether the other voters have stopped too.
pub const ENDED_LOOK_MS: u64 = 100;

/// Longest wait for the leader's answer to an operator, elections included.
pub const MEMBER_CALL_MS: u64 = 15_000;

/// Longest wait for the leader's list of members.
pub const RECORDS_CALL_MS: u64 = 2_000;

/// Pause between two attempts to find the leader.
pub const MEMBER_RETRY_MS: u64 = 50;

/// Longest wait for a member to say how much history it has.
pub const HISTORY_MS: u64 = 1_000;

/// How often the leader of a cluster at the previous release's level asks the members whether the level may rise.
pub const OFFERS_EVERY_MS: u64 = 500;

/// How long the leader of a cluster that cannot serve yet waits for a silent member, before it raises the level without that member.
pub const PASSED_OVER_MS: u64 = APPEND_RESPONSE_MS + CONNECT_MS;

/// A member that is being removed or replaced, and has not answered for this long, is assumed to have lost its disk. A change of the voters
/// then no longer waits for a range of the order log that no other member has.
pub const LOST_MS: u64 = 60_000;

/// Interval at which a member without a vote or a leader asks whether it was removed.
pub const LOOKOUT_MS: u64 = 5_000;

/// Pause after a peer connection could not be accepted.
pub const ACCEPT_PAUSE_MS: u64 = 100;

/// Time that a stopping node has to finish responses to its peers.
pub const STOP_RESPONSES_MS: u64 = 1_000;

/// Bytes of log that a replay of a stopped node's directory reads at a time.
pub const REPLAY_BYTES: usize = 4 << 20;

// Whatever may be proposed or called fits into a frame, and whatever fits into a frame can be decoded.
const _: () = assert!(MAX_ENTRY_BYTES + APPEND_BYTES < MAX_FRAME_BYTES && MAX_CALL_BYTES < MAX_FRAME_BYTES);
const _: () = assert!(holdfast_inventory::MAX_PLAN_BYTES < APPEND_BYTES && APPEND_BYTES < MAX_ENTRY_BYTES);
const _: () = assert!(MAX_FRAME_BYTES < holdfast_inventory::codec::MAX_DECODED_BYTES);

/// Bytes of order-log pages in one part of a backup file, and of entries in one part of a continuous backup's log file.
pub const BACKUP_PAGES_BYTES: usize = 256 << 10;

/// Longest part of a backup file. The longest page of the order log fits into one part.
pub const BACKUP_PART_BYTES: u32 = 4 << 20;

/// Longest part of a continuous backup's log file. The longest Raft entry fits into one part.
pub const BACKUP_LOG_PART_BYTES: u32 = 12 << 20;

/// Longest time that the log keeps an applied entry for a continuous backup. The removal of erased texts may be delayed by as much.
pub const BACKUP_HOLD_MS: u64 = 600_000;

/// Entries whose digests a node keeps, at 16 bytes each. They cover the longest time between two log files of a backup at full rate.
pub const TRAIL_ENTRIES: usize = 1 << 19;

/// Most continuous backups that a node keeps entries for.
pub const BACKUP_READERS: usize = 16;

/// The log index of a restored cluster is above this, and that of any other cluster below. A restore that sets cluster time back raises
/// the index by at least as much.
pub const RESTORE_LEAP_ENTRIES: u64 = 1_000_000_000;

/// The first index of a restored cluster grows by this much with each millisecond of the wall clock. No cluster logs 100,000 entries a
/// second, because each node has one batch in flight.
pub const RESTORE_LEAP_ENTRIES_PER_MS: u64 = 100;

/// The distance between two tiers of restored indexes. The clock takes four months to cover it. Never change it.
pub const RESTORE_TIER_ENTRIES: u64 = 1 << 40;

/// The start of 2026 in Unix milliseconds. A restored cluster's first index is at least [`RESTORE_LEAP_ENTRIES_PER_MS`] times the
/// milliseconds since then. Never move this date later or lower that rate.
pub const RESTORE_ORIGIN_MS: u64 = 1_767_225_600_000;

/// A backup's cluster time counts as wrong if it is further ahead than this of the restoring machine's clock.
pub const RESTORE_AHEAD_MS: u64 = 60_000;

/// Highest index at which a restored cluster begins: half of what an order id can hold. [`RESTORE_LEAP_ENTRIES_PER_MS`] reaches it after 44
/// years.
pub const RESTORE_MAX_INDEX: u64 = 1 << 47;

/// Interval at which a node checks that its files are still there.
pub const FILES_LOOK_MS: u64 = 1_000;

/// A missing file is written again after this pause, in which a recursive deletion can end.
pub const FILES_SETTLE_MS: u64 = 200;

/// Pause after missing files could not be written. An attempt on a full disk delays appends.
pub const FILES_RETRY_MS: u64 = 10_000;

/// A node that stops waits at most this long until its missing files are written.
pub const FILES_STOP_MS: u64 = 4_000;

/// The alarm about deleted files lasts this long after they were written again.
pub const FILES_ALARM_MS: u64 = 15 * 60_000;

/// Most deleted files that an alarm names.
pub const FILES_NAMED: usize = 3;
