//! Gauges that mirror the state, and processor times, rendered at each scrape.
//!
//! They bypass the recorder, which would keep the series of a removed SKU or member for ever.

use std::borrow::Cow;
use std::fmt::Display;
use std::time::Duration;

use holdfast_api::{CallOffState, CapacityUse, Monitor};
use holdfast_inventory::{LogIndex, Millis, NodeId, Params};
use holdfast_node_access::ReplacedKey;
use holdfast_raft::Comparison;

use super::catalogue::{Kind, Metric};
use super::{ProcessUse, catalogue as c, processor};

/// A scrape covers only this many of the newest SKUs, plus the sales above them, because a cluster may have a million SKUs.
pub const MAX_SKU_SERIES: usize = 200;

/// A node's state at one scrape.
#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "each is a metric of its own")]
pub struct Scrape {
    /// This node's member id. See [`c::NODE_ID`].
    pub node: u64,
    /// Whether this node can take orders. See [`c::READY`].
    pub ready: bool,
    /// The numbers of the newest [`MAX_SKU_SERIES`] SKUs, and of the sales above them.
    pub skus: Vec<SkuNumbers>,
    /// Units in the slices of unreachable nodes. See [`c::STRANDED`].
    pub stranded: u64,
    /// How long the oldest expired hold has waited for its units to go back on sale. See [`c::EXPIRY_LAG`].
    pub expiry_lag: Millis,
    /// The backlog of the order log's writer.
    pub unwritten_bytes: u64,
    /// The longest time for which a SKU is now paused. See [`c::LONGEST_PAUSE`].
    pub longest_pause: Millis,
    /// The state of each call-off that is not done. See [`c::CALL_OFFS`].
    pub call_offs: Vec<CallOffState>,
    /// The number of idempotency keys that the cluster remembers. See [`c::REMEMBERED`].
    pub remembered: u64,
    /// The number of orders that count towards `max_orders`. See [`c::REMEMBERED_ORDERS`].
    pub remembered_orders: u64,
    /// The cluster's settings.
    pub params: Params,
    /// How full each of the cluster's capacities is. See [`c::CAPACITY_USED`].
    pub capacities: Vec<CapacityUse>,
    /// The number of SKUs ever created. See [`c::SKUS`].
    pub sku_count: u32,
    /// The number of orders whose buyer was erased. See [`c::ERASED_ORDERS`].
    pub erased_orders: usize,
    /// For each kind of file, the age of the oldest erasure whose texts may still be on disk. See [`c::UNSCRUBBED`].
    pub unscrubbed: Vec<(&'static str, Millis)>,
    /// The Unix time of the last recorded backup, or 0. See [`c::LAST_BACKUP`].
    pub last_backup_ms: u64,
    /// The cluster's level. See [`c::LEVEL`].
    pub level: u16,
    /// See [`c::CATCHING_UP`].
    pub is_catching_up: bool,
    /// The number of places in all waiting lines. See [`c::PLACES`].
    pub places: u64,
    /// The number of seating plans in memory. See [`c::PLANS`].
    pub plans: u64,
    /// The number of seat maps in memory. See [`c::SEAT_MAPS`].
    pub maps: u64,
    /// The largest possible error of this node's estimate of cluster time. See [`c::TIME_ERROR`].
    pub time_error: Millis,
    /// Each member's id, and its wall clock minus the time on which most voters agree. See [`c::CLOCK_OFFSET`].
    pub clock_offsets_ms: Vec<(u64, i64)>,
    /// Cluster time minus the time on which most voters agree. See [`c::TIME_OFFSET`].
    pub time_offset_ms: i64,
    /// Whether the voters' clocks differ so much that no majority agrees. See [`c::CLOCKS_DISAGREE`].
    pub clocks_disagree: bool,
    /// Whether this node believes that it is the leader. See [`c::IS_LEADER`].
    pub is_leader: bool,
    /// Whether this node knows a leader. See [`c::HAS_LEADER`].
    pub has_leader: bool,
    /// The current Raft term. See [`c::TERM`].
    pub term: u64,
    /// The highest log index known to be committed. See [`c::COMMITTED`].
    pub committed: LogIndex,
    /// The highest log index that this node has applied. See [`c::APPLIED`].
    pub applied: LogIndex,
    /// How many log entries each member is behind. See [`c::MEMBER_LAG`].
    pub lags: Vec<(NodeId, u64)>,
    /// The age of the oldest log entry that each member lacks. See [`c::MEMBER_LAG_TIME`].
    pub lag_times: Vec<(NodeId, Millis)>,
    /// The round-trip time from the leader to each member. See [`c::ROUND_TRIP`].
    pub round_trips: Vec<(NodeId, Duration)>,
    /// The median duration of recent disk syncs of the Raft log, if any. See [`c::SYNC`].
    pub sync: Option<Duration>,
    /// Each member's state, and whether it votes. See [`c::MEMBER_VOTES`].
    pub members: Vec<MemberVote>,
    /// The number of log entries whose history this node still has to fetch. See [`c::HISTORY_MISSING`].
    pub history_missing: u64,
    /// The number of log entries whose history an operator has accepted as lost. See [`c::HISTORY_LOST`].
    pub history_lost: u64,
    /// The number of damaged order logs and snapshots kept in the data directory. See [`c::SET_ASIDE`].
    pub set_aside: usize,
    /// The replaced keys that callers still use. See [`c::REPLACED_KEYS`].
    pub replaced_keys: Vec<ReplacedKey>,
    /// The number of deleted files that are not written again yet. See [`c::MISSING_FILES`].
    pub missing_files: usize,
    /// The number of alarms that have no metric of their own. See [`c::ALARMS`].
    pub alarms: usize,
    /// How this node's digest compares with each member's digest. See [`c::DIGEST_AGREED`].
    pub comparisons: Vec<(NodeId, Comparison)>,
    /// By when each backup and webhook sender must report. See [`c::MONITOR_DUE`].
    pub monitors: Vec<Monitor>,
    /// The size of the data directory in bytes. See [`c::DISK_USED`].
    pub disk_used: u64,
    /// Free bytes on the file system of the data directory. See [`c::DISK_FREE`].
    pub disk_free: u64,
    /// Whether the members have enough disk space for more orders.
    pub space: holdfast_api::Space,
    /// Bytes of memory that the node may still take, if known. See [`c::MEMORY_FREE`].
    pub memory_free: Option<u64>,
    /// How full the node's memory is, with its reserve. See [`c::MEMORY_FILL`].
    pub memory_percent: Option<u64>,
    /// Whether new orders are refused for lack of memory.
    pub lacks_memory: bool,
    /// The memory and file descriptors in use.
    pub process: ProcessUse,
}

/// Whether a member votes.
#[derive(Clone, Copy, Debug)]
pub struct MemberVote {
    /// The member.
    pub node: NodeId,
    /// The member's state, such as `joining` or `drained`.
    pub state: &'static str,
    /// Whether it votes.
    pub votes: bool,
}

/// The units of one SKU.
#[derive(Clone, Debug)]
pub struct SkuNumbers {
    /// SKU name.
    pub sku: Box<str>,
    /// Whether it is a sale.
    pub is_sale: bool,
    /// Whether it takes no orders any more. See [`c::CLOSED`].
    pub is_closed: bool,
    /// The total stock, or `None` if it is unlimited. See [`c::STOCK`].
    pub stock: Option<u64>,
    /// Units that buyers can still get in a sale, or `None` if they are unlimited. See [`c::SALE_AVAILABLE`].
    pub offered: Option<u64>,
    /// Units in no node's slice. See [`c::POOL`].
    pub pool: u64,
    /// Units in the slices of all nodes. See [`c::SLICES`].
    pub slices: u64,
    /// Units in this node's slice. See [`c::OWN_SLICE`].
    pub own_slice: u64,
    /// Units in held orders. See [`c::HELD`].
    pub held: u64,
    /// Units in confirmed orders. See [`c::CONFIRMED`].
    pub confirmed: u64,
    /// How many buyers wait in the SKU's line, or `None` if it has no waiting line. See [`c::LINE_WAITING`].
    pub waiting: Option<u32>,
    /// Whether the SKU's draw is due, and waits for an operator to enter the deciding number. See [`c::LINE_AWAITS_NUMBER`].
    pub awaits_number: bool,
    /// The number of free seats, or `None` if the SKU has no seating plan. See [`c::FREE_SEATS`].
    pub free_seats: Option<u64>,
    /// The number of blocked seats. See [`c::BLOCKED_SEATS`].
    pub blocked_seats: u32,
}

impl Scrape {
    /// Appends Prometheus text to `page`.
    pub fn render_into(&self, page: &mut String) {
        let flag = u64::from;
        single(page, &c::NODE_ID, self.node);
        single(page, &c::READY, flag(self.ready));
        self.render_skus(page);
        single(page, &c::PLACES, self.places);
        single(page, &c::PLANS, self.plans);
        single(page, &c::SEAT_MAPS, self.maps);
        single(page, &c::STRANDED, self.stranded);
        single(page, &c::ORDER_LOG_BACKLOG, self.unwritten_bytes);
        single(page, &c::EXPIRY_LAG, seconds(self.expiry_lag));
        single(page, &c::LONGEST_PAUSE, seconds(self.longest_pause));
        single(page, &c::REMEMBERED, self.remembered);
        single(page, &c::REMEMBERED_ORDERS, self.remembered_orders);
        self.render_upkeep(page);
        single(page, &c::TIME_ERROR, seconds(self.time_error));
        head(page, &c::CLOCK_OFFSET);
        for (member, offset_ms) in &self.clock_offsets_ms {
            line(page, format_args!("{}{{member=\"{member}\"}} {}", c::CLOCK_OFFSET.name, *offset_ms as f64 / 1000.0));
        }
        single(page, &c::TIME_OFFSET, self.time_offset_ms as f64 / 1000.0);
        single(page, &c::CLOCKS_DISAGREE, flag(self.clocks_disagree));
        single(page, &c::IS_LEADER, flag(self.is_leader));
        single(page, &c::HAS_LEADER, flag(self.has_leader));
        single(page, &c::TERM, self.term);
        single(page, &c::COMMITTED, self.committed);
        single(page, &c::APPLIED, self.applied);
        head(page, &c::MEMBER_LAG);
        for (node, lag) in &self.lags {
            line(page, format_args!("{}{{node=\"{node}\"}} {lag}", c::MEMBER_LAG.name));
        }
        head(page, &c::MEMBER_LAG_TIME);
        for (node, lag) in &self.lag_times {
            line(page, format_args!("{}{{node=\"{node}\"}} {}", c::MEMBER_LAG_TIME.name, seconds(*lag)));
        }
        head(page, &c::MEMBER_VOTES);
        for MemberVote { node, state, votes } in &self.members {
            line(page, format_args!("{}{{member=\"{node}\",state=\"{state}\"}} {}", c::MEMBER_VOTES.name, flag(*votes)));
        }
        single(page, &c::HISTORY_MISSING, self.history_missing);
        single(page, &c::HISTORY_LOST, self.history_lost);
        single(page, &c::SET_ASIDE, self.set_aside);
        single(page, &c::DISK_USED, self.disk_used);
        single(page, &c::DISK_FREE, self.disk_free);
        single(page, &c::DISK_RESERVE, self.space.reserve_bytes);
        single(page, &c::DISK_ORDERS_STOPPED, u64::from(self.space.orders_stopped));
        self.render_checks(page);
        self.render_machine(page);
    }

    fn render_checks(&self, page: &mut String) {
        head(page, &c::CALL_OFFS);
        for (word, state) in [("undecided", CallOffState::Undecided), ("running", CallOffState::Running), ("stuck", CallOffState::Stuck)] {
            let count = self.call_offs.iter().filter(|other| **other == state).count();
            line(page, format_args!("{}{{state=\"{word}\"}} {count}", c::CALL_OFFS.name));
        }
        head(page, &c::REPLACED_KEYS);
        for ReplacedKey { name, has_ended, .. } in &self.replaced_keys {
            let state = if *has_ended { "ended" } else { "ending" };
            line(page, format_args!("{}{{key=\"{}\",state=\"{state}\"}} 1", c::REPLACED_KEYS.name, escaped(name)));
        }
        single(page, &c::MISSING_FILES, self.missing_files);
        single(page, &c::ALARMS, self.alarms);
        for (metric, differs) in [(&c::DIGEST_AGREED, false), (&c::DIGEST_DIFFERS, true)] {
            head(page, metric);
            for (member, result) in self.comparisons.iter().filter(|(_, result)| matches!(result, Comparison::Differs(_)) == differs) {
                let (Comparison::Agrees(index) | Comparison::Differs(index)) = result;
                line(page, format_args!("{}{{member=\"{member}\"}} {index}", metric.name));
            }
        }
        per_monitor(page, &c::MONITOR_DONE, &self.monitors, |monitor| monitor.done_at.map(|at| at.0));
        per_monitor(page, &c::MONITOR_DUE, &self.monitors, |monitor| Some(monitor.due_at.0));
    }

    fn render_machine(&self, page: &mut String) {
        head(page, &c::BUILD);
        line(page, format_args!("{}{{version=\"{}\"}} 1", c::BUILD.name, env!("CARGO_PKG_VERSION")));
        head(page, &c::ROUND_TRIP);
        for (member, time) in &self.round_trips {
            line(page, format_args!("{}{{member=\"{member}\"}} {}", c::ROUND_TRIP.name, time.as_secs_f64()));
        }
        if_known(page, &c::SYNC, self.sync.map(|time| time.as_secs_f64()));
        if_known(page, &c::MEMORY_FREE, self.memory_free);
        if_known(page, &c::MEMORY_FILL, self.memory_percent.map(|percent| percent as f64 / 100.0));
        single(page, &c::MEMORY_ORDERS_STOPPED, u64::from(self.lacks_memory));
        if_known(page, &c::RESIDENT, self.process.resident_bytes);
        if_known(page, &c::OPEN_FDS, self.process.open_fds);
        if_known(page, &c::MAX_FDS, self.process.max_fds);
        single(page, &c::CPU, processor::total().as_secs_f64());
        head(page, &c::SERIAL);
        for (part, time) in processor::serial() {
            line(page, format_args!("{}{{part=\"{part}\"}} {}", c::SERIAL.name, time.as_secs_f64()));
        }
    }

    fn render_upkeep(&self, page: &mut String) {
        per_capacity(page, &c::CAPACITY_USED, &self.capacities, |capacity| capacity.used);
        per_capacity(page, &c::CAPACITY_LIMIT, &self.capacities, |capacity| capacity.limit);
        per_capacity(page, &c::CAPACITY_ALARM, &self.capacities, |capacity| capacity.alarm.into());
        single(page, &c::MAX_ORDERS, self.params.max_orders);
        single(page, &c::MAX_ORDERS_PER_BUYER, self.params.max_orders_per_buyer);
        single(page, &c::SKUS, self.sku_count);
        single(page, &c::MAX_SKUS, self.params.max_skus);
        single(page, &c::CANCEL_WINDOW, seconds(self.params.cancel_window));
        single(page, &c::ERASED_ORDERS, self.erased_orders);
        head(page, &c::UNSCRUBBED);
        for (part, age) in &self.unscrubbed {
            line(page, format_args!("{}{{part=\"{part}\"}} {}", c::UNSCRUBBED.name, seconds(*age)));
        }
        single(page, &c::LAST_BACKUP, self.last_backup_ms / 1_000);
        single(page, &c::LEVEL, self.level);
        single(page, &c::CATCHING_UP, u8::from(self.is_catching_up));
    }

    fn render_skus(&self, page: &mut String) {
        let (sales, goods): (Vec<_>, Vec<_>) = self.skus.iter().cloned().partition(|sku| sku.is_sale);
        per_sku(page, &c::STOCK, &goods, |sku| sku.stock);
        per_sku(page, &c::POOL, &goods, |sku| sku.stock.map(|_| sku.pool));
        per_sku(page, &c::SLICES, &goods, |sku| Some(sku.slices));
        per_sku(page, &c::OWN_SLICE, &goods, |sku| Some(sku.own_slice));
        per_sku(page, &c::HELD, &goods, |sku| Some(sku.held));
        per_sku(page, &c::CONFIRMED, &goods, |sku| Some(sku.confirmed));
        per_sku(page, &c::SALE_STOCK, &sales, |sale| sale.stock);
        per_sku(page, &c::SALE_AVAILABLE, &sales, |sale| sale.offered);
        per_sku(page, &c::SALE_HELD, &sales, |sale| Some(sale.held));
        per_sku(page, &c::SALE_CONFIRMED, &sales, |sale| Some(sale.confirmed));
        per_sku(page, &c::CLOSED, &self.skus, |sku| Some(sku.is_closed.into()));
        per_sku(page, &c::LINE_WAITING, &self.skus, |sku| sku.waiting.map(u64::from));
        per_sku(page, &c::LINE_AWAITS_NUMBER, &self.skus, |sku| sku.waiting.map(|_| sku.awaits_number.into()));
        per_sku(page, &c::FREE_SEATS, &self.skus, |sku| sku.free_seats);
        per_sku(page, &c::BLOCKED_SEATS, &self.skus, |sku| sku.free_seats.map(|_| sku.blocked_seats.into()));
    }
}

fn seconds(millis: Millis) -> f64 {
    millis.0 as f64 / 1000.0
}

pub(super) fn head(page: &mut String, metric: &Metric) {
    line(page, format_args!("# HELP {} {}", metric.name, metric.help));
    let kind = match metric.kind {
        Kind::Counter => "counter",
        Kind::Gauge => "gauge",
        Kind::Histogram => "histogram",
    };
    line(page, format_args!("# TYPE {} {kind}", metric.name));
}

fn single(page: &mut String, metric: &Metric, value: impl Display) {
    if_known(page, metric, Some(value));
}

fn if_known(page: &mut String, metric: &Metric, value: Option<impl Display>) {
    head(page, metric);
    if let Some(value) = value {
        line(page, format_args!("{} {value}", metric.name));
    }
}

fn per_sku(page: &mut String, metric: &Metric, skus: &[SkuNumbers], value: impl Fn(&SkuNumbers) -> Option<u64>) {
    head(page, metric);
    for (sku, value) in skus.iter().filter_map(|sku| Some((&sku.sku, value(sku)?))) {
        line(page, format_args!("{}{{{}=\"{}\"}} {value}", metric.name, metric.labels, escaped(sku)));
    }
}

fn per_capacity(page: &mut String, metric: &Metric, capacities: &[CapacityUse], value: impl Fn(&CapacityUse) -> u64) {
    head(page, metric);
    for capacity in capacities {
        line(page, format_args!("{}{{capacity=\"{}\"}} {}", metric.name, capacity.name, value(capacity)));
    }
}

fn per_monitor(page: &mut String, metric: &Metric, monitors: &[Monitor], ms: impl Fn(&Monitor) -> Option<u64>) {
    head(page, metric);
    for (Monitor { kind, name, .. }, ms) in monitors.iter().filter_map(|monitor| Some((monitor, ms(monitor)?))) {
        line(page, format_args!("{}{{kind=\"{kind}\",name=\"{}\"}} {}", metric.name, escaped(name), ms / 1_000));
    }
}

/// Escapes a label value for Prometheus' text format. Line breaks need no escape, because SKU names cannot contain them.
fn escaped(label: &str) -> Cow<'_, str> {
    if label.contains(['\\', '"']) { label.replace('\\', "\\\\").replace('"', "\\\"").into() } else { label.into() }
}

pub(super) fn line(page: &mut String, text: std::fmt::Arguments<'_>) {
    page.push_str(&text.to_string());
    page.push('\n');
}
