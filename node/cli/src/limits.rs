//! Limits of the commands that call a cluster.

use std::time::Duration;

/// Longest wait of `status` for one answer. A node takes less than this to ask its leader.
pub const STATUS_ATTEMPT: Duration = Duration::from_millis(700);
/// After this time `status` asks no further node. It is long enough to reach the third node if two hang.
pub const STATUS_RETRY_FOR: Duration = Duration::from_millis(1_500);
/// Longest wait for the answer to a change of members. A node waits up to 15 s for its leader.
pub const MEMBER_ATTEMPT: Duration = Duration::from_secs(20);
/// After this time a change of members is sent to no further node.
pub const MEMBER_RETRY_FOR: Duration = Duration::from_secs(30);
/// Pause between two looks at how far a change of members is.
pub const MEMBER_PAUSE: Duration = Duration::from_millis(250);
/// `holdfast member list` shows how long a member has been silent from this time on.
pub const SHOWN_SILENCE_MS: u64 = 2_000;
/// Most orders that `holdfast order list` prints and `holdfast verify --from` compares.
pub const MAX_LISTED_ORDERS: u32 = 100_000;
/// Winning tickets that `line verify` prints without `--json`.
pub const WINNERS_SHOWN: usize = 10;
/// Pause between two reports of `holdfast status --watch`.
pub const STATUS_WATCH_PAUSE: Duration = Duration::from_secs(1);
/// Longest search of `verify` for a log index at which all nodes have reported digest and units.
pub const VERIFY_WITHIN: Duration = Duration::from_secs(15);
/// Longest attempt of `verify` to list the orders of all nodes at the same log index.
pub const VERIFY_ORDERS_WITHIN: Duration = Duration::from_secs(5);
/// Pause between two questions of `verify` to the nodes.
pub const VERIFY_PAUSE: Duration = Duration::from_millis(20);
/// Log indices for which `verify` keeps the reports of the nodes.
pub const MAX_DIGESTS_COMPARED: usize = 4_096;
