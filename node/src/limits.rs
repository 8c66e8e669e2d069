//! Limits of `init`, `setup`, `dev`, `backup`, `restore` and `verify --data`.

use std::ops::RangeInclusive;
use std::time::Duration;

/// Free space that `verify --data` needs beyond the size of the data, because opening a database writes to it.
pub(crate) const VERIFY_SPARE_BYTES: u64 = 32 << 20;

/// A restored data directory is expected to take this many times the size of the backup.
pub(crate) const RESTORE_ROOM_FACTOR: u64 = 2;

/// The same for log files, whose entries have neither ids nor keys of lists.
pub(crate) const RESTORE_LOG_ROOM_FACTOR: u64 = 6;

/// Room for the empty stores of a restored data directory.
pub(crate) const RESTORE_SPARE_BYTES: u64 = 8 << 20;

/// A backup that nodes break off is begun once for each address, and at least this often.
pub(crate) const BACKUP_ATTEMPTS: usize = 3;

/// A restore warns of a backup that is older.
pub(crate) const RESTORE_OLD: Duration = Duration::from_mins(5);

/// The times between two log files of a continuous backup that may be chosen. `doctor` and the alert allow five minutes.
pub(crate) const FOLLOW_EVERY: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_mins(2);
/// It asks the nodes to keep the entries that it lacks for so many of those times.
pub(crate) const FOLLOW_KEPT_ROUNDS: u32 = 20;
/// Its log files are overdue after so many of those times.
pub(crate) const FOLLOW_OVERDUE_ROUNDS: u32 = 10;
/// It reads each file back this often, to find damage that has changed neither its size nor its time.
pub(crate) const FOLLOW_READ_EVERY: Duration = Duration::from_hours(24);
/// A log that grows by more bytes a second, about a hundred orders, counts as a rush.
pub(crate) const FOLLOW_RUSH_BYTES: u64 = 10_000;
/// A base waits for the end of a rush for `--base-every` divided by this.
pub(crate) const FOLLOW_BASE_DELAY_PART: u32 = 7;
/// Longest time for the last log file after a signal.
pub(crate) const FOLLOW_LAST_FILE: Duration = Duration::from_secs(3);
/// Longest wait for a node's answer to begin.
pub(crate) const FOLLOW_ATTEMPT: Duration = Duration::from_secs(5);
/// Longest pause after a log file has failed.
pub(crate) const FOLLOW_RETRY: Duration = Duration::from_secs(5);
/// Longest pause after a base has failed.
pub(crate) const FOLLOW_BASE_BACKOFF: Duration = Duration::from_mins(15);

/// Default number of nodes of `holdfast dev`.
pub(crate) const DEV_NODES: u64 = 3;
/// Default base port of `holdfast dev`. The first node uses the ports from this plus 10.
pub(crate) const DEV_BASE_PORT: u16 = 7_100;
/// The ports that `dev --base-port 0` takes for one cluster.
pub(crate) const DEV_PORTS: u16 = 100;
/// Where it looks for them: below the ports of outgoing connections, and beside the round numbers that people choose.
pub(crate) const DEV_FREE_BASES: std::ops::Range<u16> = 10_005..32_600;
/// How far the test clock advances in all.
pub(crate) const DEV_MAX_ADVANCE_DAYS: u64 = 3_653;
/// Longest wait for the nodes to follow the test clock.
pub(crate) const DEV_ADVANCE_TIMEOUT: Duration = Duration::from_mins(1);
/// Life of the operator's key with which `dev` calls its nodes. They refuse one of more than a day.
pub(crate) const DEV_KEY_LIFE: Duration = Duration::from_hours(23);
/// Stock of the demo SKU.
pub(crate) const DEV_STOCK: u64 = 10_000;
/// Largest file of `dev --shop-settings`.
pub(crate) const DEV_MAX_SETTINGS_BYTES: usize = 16 << 20;
/// Time from the creation of a draw of `dev --demo` to the draw.
pub(crate) const DEMO_DRAW_AFTER: Duration = Duration::from_secs(45);
/// A later visitor of the demo gets a new draw.
pub(crate) const DEMO_DRAW_JOINED_WITHIN: Duration = Duration::from_secs(20);
/// Others who join each draw of the demo.
pub(crate) const DEMO_RIVALS: u32 = 12;
/// Others who wait in the queue of the demo's presale when a visitor comes. It serves one a second.
pub(crate) const DEMO_FANS: u32 = 25;
/// Time from the first start of the demo to the end of that presale. A kept directory may be started again much later.
pub(crate) const DEMO_PRESALE_LASTS: Duration = Duration::from_hours(10_000);
/// The buyers in the demo's rush. They want a tenth more seats than its hall has.
pub(crate) const DEMO_BUYERS: usize = 6_000;
/// So many of them arrive together.
pub(crate) const DEMO_WAVE: usize = 20;
/// Time between two such groups. The rate is low, because the first build is not optimized.
pub(crate) const DEMO_WAVE_EVERY: Duration = Duration::from_millis(100);
/// The rush makes new clients after so many buyers.
pub(crate) const DEMO_SHOP_BUYERS: usize = 300;
/// Time that one of its buyers takes to pay.
pub(crate) const DEMO_PAYMENT: Duration = Duration::from_millis(600);
/// How long a buyer keeps trying, and the check at each node.
pub(crate) const DEMO_PATIENCE: Duration = Duration::from_mins(1);
/// Pause after a call of theirs has failed.
pub(crate) const DEMO_RETRY_PAUSE: Duration = Duration::from_secs(1);
/// Pause between two checks of `dev` whether a node is ready.
pub(crate) const DEV_READY_PAUSE: Duration = Duration::from_millis(50);
/// Longest wait for the answer to such a check.
pub(crate) const DEV_READY_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval at which `dev` prints the nodes that are not ready. Also the longest time that a node may answer without a process id file.
pub(crate) const DEV_PATIENCE: Duration = Duration::from_secs(10);
/// Time for a node of `dev` to stop before it is killed.
pub(crate) const DEV_STOP_TIMEOUT: Duration = Duration::from_secs(20);
/// Pause before `dev --restart` restarts a node.
pub(crate) const DEV_RESTART_PAUSE: Duration = Duration::from_millis(500);
/// Bytes at the end of a node's log in which `dev` looks for the last line.
pub(crate) const MAX_SHOWN_LOG_BYTES: usize = 16 << 10;

/// The api port of a host that `init` gets without one. The admin and peer ports follow it.
pub(crate) const INIT_API_PORT: u16 = 7_110;
/// Default life of a node's certificate.
pub(crate) const CERTIFICATE_DAYS: u16 = 365;
/// Longest life of a node's certificate. Apple's systems refuse a longer one.
pub(crate) const MAX_CERTIFICATE_DAYS: i64 = 824;
/// Life of the authority that `init` makes.
pub(crate) const AUTHORITY_LIFE: Duration = Duration::from_hours(20 * 365 * 24);
/// A certificate is valid from this long before it was made, for callers whose clocks are behind.
pub(crate) const CERTIFICATE_BACKDATED: Duration = Duration::from_hours(24);
/// Most bytes of a host name (RFC 1035).
pub(crate) const MAX_HOST_BYTES: usize = 253;
/// Most bytes between two dots of a host name.
pub(crate) const MAX_LABEL_BYTES: usize = 63;

/// Most files in the folder of a node.
pub(crate) const MAX_NODE_FILES: usize = 32;
/// Most bytes of these files as JSON.
pub(crate) const MAX_NODE_FILES_JSON_BYTES: usize = 16 << 20;
/// Longest wait of `setup` for the cluster to sell, to have a backup, or to admit a node.
pub(crate) const SETUP_STEP_WITHIN: Duration = Duration::from_mins(2);
/// Pause between two of its questions.
pub(crate) const SETUP_PAUSE: Duration = Duration::from_millis(200);
/// Longest wait for a node to say that it runs.
pub(crate) const SETUP_PROBE: Duration = Duration::from_secs(5);
/// Longest wait for running nodes to elect a leader, before `setup` goes on without one.
pub(crate) const SETUP_ELECTION_WITHIN: Duration = Duration::from_secs(10);
/// How long a new machine listens for nodes that dial a lost one at its address.
pub(crate) const SETUP_LISTEN_FOR: Duration = Duration::from_secs(3);
/// Most addresses that it reports.
pub(crate) const SETUP_MAX_CALLERS: usize = 32;
/// A continuous backup that runs reports within this time, unless its `--every` is longer than by default.
pub(crate) const SETUP_BACKUP_REPORTS_WITHIN: Duration = Duration::from_secs(40);
/// The cluster refuses to leave fewer voters without `--no-spare`. `setup` checks that before it moves a service.
pub(crate) const SETUP_SPARE_VOTERS: usize = 3;
/// `setup` runs each webhook sender on so many machines.
pub(crate) const SETUP_SENDER_MACHINES: usize = 2;
/// A folder without a record counts as used from this age on.
pub(crate) const SETUP_UNUSED_FOR: Duration = Duration::from_hours(7 * 24);
/// A certificate that is this much younger than its authority is not of `init`.
pub(crate) const SETUP_INIT_TAKES: Duration = Duration::from_secs(1);
/// `setup` renews a certificate that has less than this part of `--days` left.
pub(crate) const SETUP_RENEW_BELOW: f64 = 0.9;
/// Pause between two looks of `holdfast-renew` at the certificate.
pub(crate) const RENEWAL_LOOK: Duration = Duration::from_secs(5);
/// Longest wait for a machine to answer `ssh`.
pub(crate) const SETUP_SSH_CONNECT_SECONDS: u32 = 20;

/// Steps in one part of a file `.later`. A part must stay below what the codec decodes.
pub(crate) const LATER_PART_STEPS: usize = 1_000;

/// Longest wait for one response of Kubernetes' API server.
pub(crate) const KUBERNETES_CALL: Duration = Duration::from_secs(30);
/// Largest response of that server.
pub(crate) const KUBERNETES_RESPONSE_BYTES: usize = 16 << 20;
/// Pause between two looks at something that the chart's Job waits for.
pub(crate) const KUBERNETES_POLL: Duration = Duration::from_secs(2);
/// The Job stops no pod while a member has been silent for this long.
pub(crate) const KUBERNETES_SILENCE_MS: u64 = 2_000;

/// The bases that the folder of a continuous backup has at most, with the default options: two, and a new one before the oldest expires.
pub(crate) const FOLLOW_USUAL_BASES: usize = 3;

/// A backup leaves this much free above the reserve of a node on its disk, so that it gives way before the node stops orders.
pub(crate) const BACKUP_MARGIN_BYTES: u64 = 24 << 20;
/// A base also leaves the reserve divided by this.
pub(crate) const BACKUP_BASE_MARGIN_PART: u64 = 4;

/// Interval at which a tool that loads the state compares the free memory with what the nodes beside it need.
pub(crate) const GUEST_LOOK: Duration = Duration::from_millis(25);
/// It stops when less than this is left above their reserves. It may take so much between two looks.
pub(crate) const GUEST_MARGIN_BYTES: u64 = 48 << 20;
/// It may always grow by this much: a node's reserve has room for a small command.
pub(crate) const GUEST_ALLOWED_BYTES: u64 = 24 << 20;
