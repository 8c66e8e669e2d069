//! Limits of the commands that call a cluster.

use std::time::Duration;

/// Timeout of each request of `holdfast status`. It leaves the contacted node enough time to ask its leader.
pub const STATUS_ATTEMPT: Duration = Duration::from_millis(700);
/// After this time `status` asks no further node. It is long enough to reach the third node if two hang.
pub const STATUS_RETRY_FOR: Duration = Duration::from_millis(1_500);
/// Longest wait for the answer to a change of members. A node waits up to 15 s for its leader.
pub const MEMBER_ATTEMPT: Duration = Duration::from_secs(20);
/// After this time a change of members is sent to no further node.
pub const MEMBER_RETRY_FOR: Duration = Duration::from_secs(30);
/// Longest wait for a page of an export. A busy node reads it slowly, and each repeat would add to its work. The client still asks a
/// second node after this time.
pub const PAGE_ATTEMPT: Duration = Duration::from_secs(8);
/// Polling interval while a command waits for a membership change.
pub const MEMBER_PAUSE: Duration = Duration::from_millis(250);
/// While a change of members gets no response, the command checks this often whether a majority is up.
pub const MAJORITY_ASKED_EVERY: Duration = Duration::from_secs(3);
/// The webhook sender and the continuous backup ask each node for the members this often. A small node is replaced within seconds.
pub const ADDRESS_ASKED_EVERY: Duration = Duration::from_secs(1);
/// An address that has failed so many times in a row is asked less often.
pub const ADDRESS_MISSES: u32 = 10;
/// It is then asked this often.
pub const FAILING_ADDRESS_ASKED_EVERY: Duration = Duration::from_secs(30);
/// `holdfast member list` marks a member as silent after this many milliseconds.
pub const SHOWN_SILENCE_MS: u64 = 2_000;
/// Most orders that `holdfast order list` prints and `holdfast verify --from` compares.
pub const MAX_LISTED_ORDERS: u32 = 100_000;
/// Winning tickets that `line verify` prints without `--json`.
pub const WINNERS_SHOWN: usize = 10;
/// Pause between two reports of `holdfast status --watch`.
pub const STATUS_WATCH_PAUSE: Duration = Duration::from_secs(1);
/// How long `verify` searches for a log index at which all nodes have reported their digest and stock counts.
pub const VERIFY_WITHIN: Duration = Duration::from_secs(15);
/// How long `verify` tries to list the orders of all nodes at the same log index.
pub const VERIFY_ORDERS_WITHIN: Duration = Duration::from_secs(5);
/// Interval at which `verify` polls the nodes.
pub const VERIFY_PAUSE: Duration = Duration::from_millis(20);
/// Most log indexes for which `verify` keeps the reports of the nodes.
pub const MAX_DIGESTS_COMPARED: usize = 4_096;
/// Up to this many SKUs are audited with concurrent requests, one for each. If a cluster has more, their audits are read in pages.
pub const AUDITS_AT_ONCE: u32 = 16;
/// Reads of availability that `sale list` and `presale list` have in flight.
pub const READS_AT_ONCE: usize = 16;
/// Requests that `sku open` and `sku close` have in flight. Sending many at once is faster, because the cluster commits them together.
pub const SWITCHES_AT_ONCE: usize = 32;
/// Pause between two redraws of a progress line.
pub const PROGRESS_PAUSE: Duration = Duration::from_millis(200);
/// An export flushes its buffer at this size.
pub const EXPORT_BUFFER_BYTES: usize = 64 << 10;
/// An export may overwrite only an earlier export. It reads this many bytes of an existing file to recognize one.
pub const EXPORT_START_BYTES: u64 = 4 << 10;
/// Most rows that a worksheet can have, including its header. A longer export continues on a new worksheet.
pub const MAX_WORKSHEET_ROWS: u32 = 1_048_576;
/// Most attempts of `sku set`, which retries if somebody else changes the SKU's settings at the same moment.
pub const PATCH_ATTEMPTS: u32 = 5;
/// Pause between two reads of a call-off's progress.
pub const CALL_OFF_PAUSE: Duration = Duration::from_millis(100);
/// How long a command that follows a call-off waits for a cluster that does not answer.
pub const CALL_OFF_PATIENCE: Duration = Duration::from_secs(300);
/// Most orders of one run of `order cancel --sku`, which keeps them in memory.
pub const MAX_CANCELLED_ORDERS: usize = 1_000_000;
/// Requests that `order cancel --sku` has in flight.
pub const CANCELS_AT_ONCE: usize = 32;
/// Most attempts of `order cancel --sku` to cancel one order. It retries if the order has changed since it was read.
pub const CANCEL_ATTEMPTS: u32 = 3;
/// Most buyers in the file of `holdfast line remove`.
pub(crate) const MAX_FILE_BUYERS: usize = 10_000_000;
/// Most orders that `order cancel --sku` follows in one chain of replacements.
pub const MAX_FOLLOWED_ORDERS: usize = 1_000;
/// Most times that `order cancel --sku` rereads an order while it waits for a lagging node to apply a cancel.
pub const LAGGING_READS: u32 = 20;
/// The pause between two of the [`LAGGING_READS`].
pub const LAG_PAUSE: Duration = Duration::from_millis(100);
/// `line verify` warns if offers have expired and the shortest offer gave its buyer less than this many milliseconds to pay.
pub const HASTY_OFFER_MS: u64 = 10_000;
/// Most places that `line list` prints. `line export` has no limit.
pub const MAX_LISTED_PLACES: u32 = 100_000;
/// `doctor` warns of a certificate that expires within this time. The monitoring alert has a shorter threshold, so a certificate that
/// passes `doctor` before a sale raises no alert during it.
pub const DOCTOR_CERTIFICATE_LEFT: Duration = Duration::from_hours(30 * 24);
/// `doctor` warns if the last backup is older than this. A continuous backup writes ten log files in that time.
pub const DOCTOR_BACKUP_AGE: Duration = Duration::from_mins(5);
/// `doctor` warns if a voter takes longer than this to sync its log. A local SSD takes a few milliseconds.
pub const DOCTOR_SYNC: Duration = Duration::from_millis(50);
/// `doctor` warns if a round trip from the leader to a voter takes longer than this.
pub const DOCTOR_ROUND_TRIP: Duration = Duration::from_millis(50);
/// Memory that `doctor` plans for each order, as `docs/operating/sizing.md` does.
pub const DOCTOR_ORDER_MEMORY_BYTES: u64 = 170;
/// Memory that `doctor` plans for the buffers of a node under load.
pub const DOCTOR_BUFFER_BYTES: u64 = 300_000_000;
/// Disk space that `doctor` plans for each order: 550 bytes in history, 120 in the Raft log, 120 in each of two snapshots, and 200 in the
/// space that a node keeps free.
pub const DOCTOR_ORDER_DISK_BYTES: u64 = 1_110;

/// What it adds if a continuous backup shares the disk: 430 bytes in each of three bases, and 250 in log files.
pub const DOCTOR_ORDER_BACKUP_BYTES: u64 = 1_540;
/// Most SKUs that one finding of `doctor` names.
pub const DOCTOR_NAMED_SKUS: usize = 5;
/// Most SKUs that one warning or error names.
pub const WARNED_SKUS: usize = 5;
/// How long an idle connection is kept. Common servers close theirs after 2 to 5 s, and a request that races with the close fails.
pub(crate) const IDLE_KEPT: Duration = Duration::from_secs(1);
/// How long `line draw` waits for a relay of drand.
pub(crate) const RELAY_WITHIN: Duration = Duration::from_secs(15);
/// Most rows in which a report shows the units sold over time.
pub(crate) const REPORT_TIMELINE_ROWS: usize = 12;
/// Width of the longest bar in a report's chart of units sold.
pub(crate) const REPORT_BAR_COLUMNS: u64 = 40;
/// Allowed values of `--within`: the time after which a monitor is overdue.
pub const MONITOR_WITHIN: std::ops::RangeInclusive<Duration> = Duration::from_secs(4)..=Duration::from_hours(366 * 24);
/// Refunds in the table of `order refunds`. An export has all.
pub(crate) const SHOWN_REFUNDS: usize = 1_000;

/// Bytes of the payments or steps in one request of a catch-up, unless one alone has more.
pub(crate) const CATCH_UP_REQUEST_BYTES: usize = 128 << 10;
