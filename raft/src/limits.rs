//! Every bound of this crate.

/// A snapshot is made after this many log entries.
pub const SNAPSHOT_EVERY_ENTRIES: u64 = 100_000;

/// A snapshot is made after this many bytes of log, however few entries they are. They hold some two million orders from large batches,
/// which a start applies in four seconds.
pub const SNAPSHOT_TAIL_BYTES: u64 = 128 << 20;

/// After a large snapshot the next one waits for one part in this many of its size, because each is written whole.
pub const SNAPSHOT_TAIL_PART: u64 = 8;

/// A snapshot below this size is cheap: the next one is made after `SNAPSHOT_EVERY_ENTRIES`, however few bytes they are.
pub const SNAPSHOT_SMALL_BYTES: u64 = 64 << 20;

/// Most bytes of log that are kept once a snapshot holds the older entries.
pub const LOG_KEEP_BYTES: u64 = 4 << 30;

/// Most bytes of log that are kept if the newest snapshot is small; if it is large, half its size. While a member catches up by a snapshot,
/// `LOG_KEEP_BYTES` are kept, which is the upper bound in all cases.
pub const LOG_KEEP_SMALL_BYTES: u64 = 512 << 20;

/// Interval between two checks of the log's size.
pub const TRIM_EVERY_MS: u64 = 1_000;

/// Default of the shortest time between two cleanings of log and snapshots after erasures: a day.
pub const CLEAN_EVERY_MS: u64 = 86_400_000;

/// A cleaning begins when nothing was erased for this long. A buyer with many orders takes several entries.
pub const CLEAN_QUIET_MS: u64 = 3_000;

/// Longest wait for such a pause.
pub const CLEAN_QUIET_MOST_MS: u64 = 600_000;

/// Entries that are kept in the log behind a snapshot.
pub const LOG_KEEP_ENTRIES: u64 = 10_000;

/// Longest entry that can be proposed, with its stamp. Frames and the codec allow more.
pub const MAX_ENTRY_BYTES: usize = 4 << 20;

/// Bytes of entries in one append. A longer entry is sent alone.
pub const APPEND_BYTES: usize = 2 << 20;

/// Entries in one append.
pub const APPEND_ENTRIES: u64 = 1_024;

/// Rate at which a new member gets the log: some 50,000 orders a second.
pub const CATCH_UP_BYTES_PER_SECOND: u64 = 2 << 20;

/// It gets the log in pieces of this size, plus the rest of the last entry.
pub const CATCH_UP_PIECE_BYTES: usize = 32 << 10;

/// Longest pause after a piece. A member that gets its vote during a pause waits no longer than this.
pub const CATCH_UP_PAUSE_MS: u64 = 50;

/// A new member gets the log faster if that rate would not bring it level within this time.
pub const CATCH_UP_MS: u64 = 15_000;

/// Most entries that are applied before their proposers and the observer are notified.
pub const APPLY_CHUNK: usize = 64;

/// Bytes of entries, with `APPLY_EVENT_BYTES` for each event, that are applied before the thread yields to other work. The entry that
/// reaches this size is applied whole. An entry of 2,048 orders is larger.
pub const APPLY_BYTES: usize = 128 << 10;

/// Shortest entry whose orders another thread hashes before it is applied: some 300 orders. For fewer, waking the thread costs much of
/// what it saves. A simulation's batches are small.
pub const AHEAD_BYTES: usize = if cfg!(feature = "simulation") { 128 } else { 16 << 10 };

/// Most entries that are hashed ahead and not yet applied. The hashes of an order take 48 bytes.
pub const AHEAD_ENTRIES: usize = 16;

/// Committed entries behind the current one that are hashed ahead, in a replay or a backlog.
pub const AHEAD_COMMITTED: usize = 3;

/// Bytes that each event counts for in `APPLY_BYTES`: a tick of a few bytes may end 2,048 holds.
pub const APPLY_EVENT_BYTES: usize = 64;

/// Longest frame during the hello.
pub const MAX_HELLO_BYTES: usize = 1_024;

/// Longest frame after the hello: an append of one longest entry or of `APPEND_BYTES`, with room to spare.
pub const MAX_FRAME_BYTES: usize = 12 << 20;

/// Longest body of a call to another node.
pub const MAX_CALL_BYTES: usize = 8 << 20;

/// Bytes that a connection buffers before it writes them.
pub const WRITE_BUFFER_BYTES: usize = 256 << 10;

/// Bytes that a connection with TLS reads at once.
pub const READ_BUFFER_BYTES: usize = 64 << 10;

/// A connection ends if a TLS record has begun, and neither its end nor [`RECORD_PROGRESS_BYTES`] arrive within this time. TCP repeats a lost
/// packet twice in less.
pub const RECORD_STALL_MS: u64 = 1_000;

/// More than the requests that a peer repeats in [`RECORD_STALL_MS`], and less than any usable link carries.
pub const RECORD_PROGRESS_BYTES: usize = 4 << 10;

/// Entries that are appended within this time have the same age.
pub const AGE_GRAIN_MS: u64 = 100;

/// The age of an old entry is too low by one part in this many at most.
pub const AGE_ERROR_PART: u32 = 16;

/// Spans of entries whose age is kept before old ones are merged. After ten years, merging leaves some 700 at most.
pub const AGE_SPANS: usize = 1_024;

/// The typical time of a sync is the median of this many.
pub const SYNC_SAMPLES: usize = 15;

/// Frames that a connection buffers before it writes them.
pub const COALESCED_FRAMES: usize = 64;

/// Bytes of a snapshot in one frame.
pub const SNAPSHOT_PART_BYTES: usize = 512 << 10;

/// Parts of a snapshot that wait between disk and network.
pub const SNAPSHOT_PARTS_AHEAD: usize = 4;

/// Chunks of a snapshot file that are read and checked while earlier ones are decoded.
pub const SNAPSHOT_CHUNKS_AHEAD: usize = 32;

/// A snapshot transfer is cancelled after this long without progress.
pub const SNAPSHOT_STALL_MS: u64 = 10_000;

/// Pause before a snapshot is sent again to a node that refused it, probably because its disk is full.
pub const SNAPSHOT_REFUSED_PAUSE_MS: u64 = 5_000;

/// The pause is shorter after a cheap attempt: so many times as long as that took. One failed write then costs a small node little time.
pub const SNAPSHOT_REFUSED_PAUSE_FACTOR: u32 = 4;

/// Shortest such pause.
pub const SNAPSHOT_REFUSED_PAUSE_LEAST_MS: u64 = 1_000;

/// The log is kept for the receiver of a snapshot until it has made no progress for this long.
pub const RECEIVER_STALL_MS: u64 = 10_000;

/// Longest wait for a receiver to install a snapshot.
pub const SNAPSHOT_INSTALL_MS: u64 = 120_000;

/// Time limit for connecting, TLS and the hello together. The first hello after a start syncs a file on both nodes.
pub const CONNECT_MS: u64 = 5_000;

/// An attempt to connect that takes longer gets a second one beside it.
pub const SECOND_DIAL_MS: u64 = 1_000;

/// Time limit for connecting alone. Linux repeats its attempt after 1 s and 3 s, so a new attempt finds a healed link sooner.
pub const TCP_CONNECT_MS: u64 = 2_000;

/// Longest wait for the addresses of a host name that has never been resolved.
pub const LOOKUP_MS: u64 = 1_500;

/// The same if the peer has connected to this node, which can try that address instead.
pub const LOOKUP_BEFORE_SOURCE_MS: u64 = 100;

/// Shortest interval between two lookups of one host name.
pub const LOOKUP_EVERY_MS: u64 = 250;

/// Longest wait for the response to a heartbeat, a request for a vote or a transfer.
pub const CONTROL_RESPONSE_MS: u64 = 3_000;

/// Pause between two pings to one member.
pub const PING_EVERY_MS: u64 = 1_000;

/// The same while the member cannot be reached, or its link has just become worse.
pub const PING_AGAIN_MS: u64 = 250;

/// Padding of a large ping and of its response: more than a jumbo frame, and less than TCP sends before it waits for an acknowledgement.
pub const PING_BYTES: usize = 9_000;

/// A link that has been bad for this long is an alarm.
pub const LINK_ALARM_MS: u64 = 5_000;

/// A meeting with another cluster is an alarm for this long. Nodes that run dial each other far more often.
pub const MEETING_ALARM_MS: u64 = 30_000;

/// Most idle connections of one purpose to one peer.
pub const SPARE_CONNECTIONS: usize = 2;

/// Interval at which a voter replaces the spare connections that were used or closed.
pub const SPARES_EVERY_MS: u64 = 250;

/// A refused pre-vote is repeated after a random pause between this time and twice as much.
pub const PRE_VOTE_PAUSE_MS: u64 = 50;

/// Longest time that a node gives an election before it starts the next one.
pub const ELECTION_WAIT_MS: u64 = 4_000;

/// For this long after a leader has missed heartbeats and come back, its followers wait twice as long for it.
pub const FALTER_MEMORY_MS: u64 = 30_000;

/// After a leader has led for this long, earlier failed elections no longer lengthen the next one.
pub const STEADY_MS: u64 = 1_000;

/// Time that a new leader has for its first commit, before a lack of progress counts against it.
pub const FIRST_ANSWERS_MS: u64 = 3_000;

/// Longest time without progress for which a leader is excused because a voter catches up, perhaps by a snapshot.
pub const CATCH_UP_EXCUSES_MS: u64 = SNAPSHOT_INSTALL_MS;

/// Longest wait of the leader until a majority has confirmed it for a read.
pub const READ_INDEX_MS: u64 = 1_000;

/// Pause before the leader proposes a command again that was refused between two answers of the majority.
pub const LEASE_RETRY_MS: u64 = 10;

/// A disk that completes no write to the log for this long is stalled, not slow.
pub const DISK_STALL_MS: u64 = 1_000;

/// Longest wait of a starting node for each member that may know a later start of its disk.
pub const INQUIRY_MS: u64 = 1_000;

/// Longest inquiry at a caller's address. The caller's hello waits for it, and must still end within [`CONNECT_MS`].
pub const CALL_BACK_MS: u64 = 3_000;

/// Shortest interval between two checks of a caller's claim that this node must stop.
pub const CLAIM_CHECK_EVERY_MS: u64 = 250;

/// A claim that could not be checked is an alarm for this long. Its caller repeats it far more often.
pub const CLAIM_ALARM_MS: u64 = 30_000;

/// A readmission raises the term of a directory by this much. No copy has had so many elections.
pub const READMISSION_TERMS: u64 = 1_000_000;

/// A look of the election timer that is delayed by this much is late.
pub const LATE_TIMER_MS: u64 = 25;

/// A node is short of processor time if so many of its latest 64 looks were late.
pub const LATE_LOOKS: u32 = 48;

/// Pause between two attempts to send entries to an unreachable peer. Without it, a node would dial a dead peer thousands of times a
/// second.
pub const REDIAL_MS: u64 = 50;

/// Shortest interval between two warnings about one unreachable peer.
pub const PEER_WARNING_EVERY_MS: u64 = 5_000;

/// Longest time that the notice of a commit waits for the next entries, if its node does not wait for it. Timers add up to a millisecond.
pub const NOTICE_DELAY_MS: u64 = 2;

/// A node counts as waiting for this long after it has sent a batch. Beside a slower commit, [`NOTICE_DELAY_MS`] does not matter.
pub const BATCH_AWAITED_MS: u64 = 100;

/// A stream of entries ends if a response takes longer than this. A sync of a slow disk takes less.
pub const APPEND_RESPONSE_MS: u64 = 10_000;

/// TCP keepalive probes a connection after this long without data.
pub const TCP_IDLE_MS: u64 = 10_000;

/// A connection ends when bytes that it sent are unacknowledged for this long, so that a node that was cut off is reached again soon after the
/// cut. A peer that accepts no more bytes counts too: one that is paused, or whose log waits for its disk. Its connection is made again, and
/// some mebibytes are sent twice. A receiver of a snapshot may wait for its disk for longer, and would have to begin again: see
/// [`SNAPSHOT_STALL_MS`].
pub const UNACKNOWLEDGED_MS: u64 = 3_000;

/// The connection for calls ends when responses are due and none has come for this long. The operating system doesn't notice if something in
/// between, such as a proxy, acknowledges the bytes of a peer that is gone.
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

/// The part of the largest log that may follow the newest snapshot: one in this many. The log goes back to the snapshot before it, so it holds
/// two such parts, and what is appended while a snapshot is written.
pub const SNAPSHOTS_IN_LOG: u64 = 3;

/// Interval at which the leader checks whether the membership follows the member records. A changed record wakes it at once.
pub const STEWARD_EVERY_MS: u64 = 200;

/// A member that is behind by more entries gets no vote, and does not count towards the majorities that a change of votes needs.
pub const NEAR_ENTRIES: u64 = 1_000;

/// A voter that is behind by more entries cannot take the leadership over: the old leader takes no orders until it has them.
pub const LEVEL_ENTRIES: u64 = 100;

/// How long a drained or leaving member may finish its orders before the leader closes its session.
pub const DRAIN_MS: u64 = 10_000;

/// The same for a member that has returned its units. A request lives shorter by default.
pub const REST_MS: u64 = 3_000;

/// A change or a transfer is refused for a silent member only if it stays silent for this long: on a busy machine an answer may be late.
pub const SILENCE_MS: u64 = 1_000;

/// Longest wait for one step of a change of members. The next look finds out what became of it.
pub const STEP_MS: u64 = 10_000;

/// Longest wait for the next leader after the leadership was handed over.
pub const HAND_OVER_MS: u64 = 5_000;

/// How often a stopping node looks whether the other voters have ended.
pub const ENDED_LOOK_MS: u64 = 100;

/// Longest wait for the leader's answer to an operator, elections included.
pub const MEMBER_CALL_MS: u64 = 15_000;

/// Longest wait for the leader's list of members.
pub const RECORDS_CALL_MS: u64 = 2_000;

/// Pause between two attempts to find the leader.
pub const MEMBER_RETRY_MS: u64 = 50;

/// Longest wait for a member to say how much history it has.
pub const HISTORY_MS: u64 = 1_000;

/// A member that has not answered the leader for this long does not keep the level from rising for a change of members: it sells nothing, and
/// no connection is left on which it would get an entry that an older build cannot read.
pub const PASSED_OVER_MS: u64 = APPEND_RESPONSE_MS + CONNECT_MS;

/// A member that is removed or replaced, and has not answered for this long, has lost its disk. If no other member has some range of history
/// either, no change of votes waits for that range.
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

/// Bytes of order pages in one part of a backup, and of entries in one part of a log file.
pub const BACKUP_PAGES_BYTES: usize = 256 << 10;

/// Longest part of a backup. The longest order page fits.
pub const BACKUP_PART_BYTES: u32 = 4 << 20;

/// Longest part of a log file. The longest entry fits.
pub const BACKUP_LOG_PART_BYTES: u32 = 12 << 20;

/// Longest time for which an applied entry is kept for a continuous backup. That delays a cleaning after an erasure by as much.
pub const BACKUP_HOLD_MS: u64 = 600_000;

/// Most continuous backups that a node keeps entries for.
pub const BACKUP_READERS: usize = 16;

/// A restore raises the log index by at least this much, whatever the clock says.
pub const RESTORE_LEAP_ENTRIES: u64 = 1_000_000_000;

/// It adds this much for each millisecond since the backup. No cluster logs 100,000 entries a second: each node has one batch in flight.
pub const RESTORE_LEAP_ENTRIES_PER_MS: u64 = 100;

/// No restored cluster begins below the index that this rate gives since the start of 2026. Never make this later, or the rate lower.
pub const RESTORE_ORIGIN_MS: u64 = 1_767_225_600_000;

/// A backup whose cluster time is further ahead of the clock that restores it has a wrong time.
pub const RESTORE_AHEAD_MS: u64 = 60_000;

/// Highest index at which a restored cluster begins: half of what an order id can hold. The rate reaches it after 44 years.
pub const RESTORE_MAX_INDEX: u64 = 1 << 47;
