//! Every metric of a node: name, kind, labels and meaning. The metrics reference is generated from this table.
//!
//! Units are base units; counters end in `_total`. A test checks that a node exports exactly these metrics.

/// How a metric behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Only grows; starts at zero with the process.
    Counter,
    /// Goes up and down.
    Gauge,
    /// Counts observations in buckets.
    Histogram,
}

/// One metric.
#[derive(Clone, Copy, Debug)]
pub struct Metric {
    /// Prometheus name.
    pub name: &'static str,
    /// Whether the metric is a counter, a gauge or a histogram.
    pub kind: Kind,
    /// Labels, separated by commas; empty for none.
    pub labels: &'static str,
    /// What it measures.
    pub help: &'static str,
}

macro_rules! metrics {
    ($($constant:ident = $name:literal, $kind:ident, $labels:literal, $help:literal;)*) => {
        $(#[doc = $help] pub const $constant: Metric =
            Metric { name: $name, kind: Kind::$kind, labels: $labels, help: $help };)*

        /// All metrics, in the order in which `docs/reference/metrics.md` lists them.
        pub const CATALOGUE: &[Metric] = &[$($constant),*];
    };
}

metrics! {
    ORDERS = "holdfast_orders_total", Counter, "outcome",
        "Answered order requests, single or in a batch, by outcome: `accepted`, `replayed` (same key again), or as in `holdfast_problems_total`.";
    TRANSITIONS = "holdfast_transitions_total", Counter, "outcome",
        "Answered confirm, release, cancel and extend requests, by outcome: `changed`, `unchanged`, or as in `holdfast_problems_total`.";
    JOINS = "holdfast_joins_total", Counter, "outcome",
        "Answered requests to join a queue, by outcome: `joined`, `repeated` (the buyer had that place), or as in `holdfast_problems_total`.";
    PLACE_POLLS = "holdfast_place_polls", Gauge, "",
        "Requests that wait for the turn of a place.";
    PROBLEMS = "holdfast_problems_total", Counter, "type",
        "Error answers to any call, by problem type. `apply-before-passed` counts requests whose `Apply-Before` had passed when they arrived: they are answered `overloaded`, but the caller's clock is the cause. So are those of `buyer-share`, whose buyer has too many at once.";
    ACCESS_REFUSALS = "holdfast_access_refusals_total", Counter, "reason",
        "Requests that were refused for their key or token. In mode `observe`, those that mode `keys` would have refused. By reason: `no-key`, `invalid-key`, `signature`, `role`, `other-buyer`, `standing`, or `stale` if the node could not prove that its access policy is current.";
    REPLACED_KEYS = "holdfast_replaced_key_in_use", Gauge, "key, state",
        "1 for each key that a rotation has replaced, and that callers have used at this node in the last five minutes. `state` is `ending` in the second half of its grace, and `ended` after it.";
    LIMIT_REFUSALS = "holdfast_limit_refusals_total", Counter, "rule",
        "Orders that a limit refused, by rule: `buyer`, `address`, `key`, `one-at-a-time` or `standing`. `delay` counts orders and reads that were shed, `buyer-share` requests beyond a buyer's share of the node.";
    UNREADABLE_FORWARDED = "holdfast_unreadable_forwarded_total", Counter, "",
        "Requests that the limit on addresses counted as those of a trusted proxy, because its entry in `X-Forwarded-For` is no address.";
    DELAY_SECONDS = "holdfast_delay_seconds", Gauge, "",
        "Time that a new order waits for a processor and for admission, in the longest queue.";
    ADMISSION_IN_PROGRESS = "holdfast_admission_in_progress", Gauge, "",
        "New orders and joins of a queue that are admitted and have no answer yet.";
    ADMISSION_LIMIT = "holdfast_admission_limit", Gauge, "",
        "The number of those from which further ones wait. The node adapts it.";
    ADMISSION_WAITING = "holdfast_admission_waiting", Gauge, "",
        "New orders and joins of a queue that wait for admission.";
    ADMISSION_WAITING_BYTES = "holdfast_admission_waiting_bytes", Gauge, "",
        "Bytes that are counted for their requests. One API key gets half of `http.max_request_memory_bytes` at most.";
    ADMISSION_BOTTLENECK = "holdfast_admission_bottleneck", Gauge, "cause",
        "While orders wait for admission, 1 for what limits it: `processor`, `batches` (each commit carries a full one), `commits` (they are very slow) or `history` (its writer is behind).";
    ORDER_LOG_BACKLOG = "holdfast_order_log_backlog_bytes", Gauge, "",
        "History that waits in memory for its writer. Above 12 MiB the node admits fewer orders, and at 32 MiB it applies nothing.";
    EVENT_STREAMS = "holdfast_event_streams", Gauge, "",
        "Open event streams.";
    REQUEST_MEMORY = "holdfast_request_memory_bytes", Gauge, "",
        "Bytes of unanswered requests that count towards `http.max_request_memory_bytes`.";
    REQUEST_MEMORY_REFUSALS = "holdfast_request_memory_refusals_total", Counter, "",
        "Requests that found no room within `http.max_request_memory_bytes`.";
    CONNECTIONS_WAITING = "holdfast_connections_waiting", Gauge, "",
        "New connections to the api listener that wait until the node has caught up with its work.";
    CONNECTIONS_SHED = "holdfast_connections_shed_total", Counter, "",
        "Waiting connections that the node closed without serving them.";
    TLS_EXPIRY = "holdfast_tls_expiry_timestamp_seconds", Gauge, "",
        "When the certificate in use or an authority above it expires, in seconds since 1970. 0 without TLS.";
    TLS_UNUSABLE = "holdfast_tls_files_unusable", Gauge, "",
        "1 if the certificate or key on disk cannot be used, so that the node keeps the earlier pair, else 0.";
    TLS_PLAIN = "holdfast_tls_plain_connections_total", Counter, "",
        "Connections without TLS to a node that has a certificate. `tls.only` refuses them.";
    TLS_FULL = "holdfast_tls_full_handshakes_total", Counter, "",
        "TLS handshakes that began a new session.";
    TLS_RESUMED = "holdfast_tls_resumed_handshakes_total", Counter, "",
        "TLS handshakes that resumed a session, and so needed no certificate and no signature.";
    TLS_FAILED = "holdfast_tls_failed_handshakes_total", Counter, "",
        "TLS handshakes that ended with an error, for example because the client does not trust the certificate.";
    BATCH_REQUESTS = "holdfast_batch_requests", Histogram, "",
        "Requests per batch that this node proposed.";
    REQUEST_SECONDS = "holdfast_request_seconds", Histogram, "",
        "Time that this node took to answer a write under `/v1/orders`. A batch counts once.";
    COMMIT_SECONDS = "holdfast_commit_seconds", Histogram, "",
        "Time from the first proposal of a batch until this node has applied it.";
    GROUP_BATCHES = "holdfast_group_batches", Histogram, "",
        "Batches, from all nodes, that the leader appended to the log together.";
    WAITING_REQUESTS = "holdfast_waiting_requests", Gauge, "",
        "Order requests on this node that have no answer yet.";
    BAD_LINKS = "holdfast_bad_links", Gauge, "",
        "This node's links to running members that have been too slow, lossy or one-way for five seconds.";
    OTHER_CLUSTER = "holdfast_other_cluster_met", Gauge, "",
        "1 if this node has met another cluster with the same name and secret in the last 30 seconds, else 0.";
    REPROPOSALS = "holdfast_reproposals_total", Counter, "",
        "Batches proposed again: this node's own unanswered ones and, on the leader, those that Raft dropped.";
    REFILLS = "holdfast_refills_total", Counter, "",
        "Refills that this node requested.";
    PROBES = "holdfast_freshness_probes_total", Counter, "",
        "Read indexes that this node requested.";
    SESSIONS = "holdfast_sessions_opened_total", Counter, "",
        "Sessions that this node opened since it started. Each one after the first follows a reclaim.";
    NODE_ID = "holdfast_node_id", Gauge, "",
        "This node's member id. It changes when a new disk takes over the node's address.";
    BUILD = "holdfast_build_info", Gauge, "version",
        "Always 1. The label has the version of the program.";
    READY = "holdfast_ready", Gauge, "",
        "1 if this node can take orders, else 0.";
    STOCK = "holdfast_stock_units", Gauge, "sku",
        "Total stock of goods: units added less units removed. Absent if they have no limit.";
    POOL = "holdfast_pool_units", Gauge, "sku",
        "Units in the pool, in no node's slice. Absent for goods without a limit.";
    SLICES = "holdfast_slice_units", Gauge, "sku",
        "Units in the slices of all nodes.";
    OWN_SLICE = "holdfast_own_slice_units", Gauge, "sku",
        "Units in this node's slice.";
    HELD = "holdfast_held_units", Gauge, "sku",
        "Units in held orders.";
    CONFIRMED = "holdfast_confirmed_units", Gauge, "sku",
        "Units in confirmed orders.";
    SALE_STOCK = "holdfast_sale_stock_units", Gauge, "sale",
        "The capacity of a sale. Absent if it has no limit. Sales have series of their own, so that a sum over `sku` counts each unit once.";
    SALE_AVAILABLE = "holdfast_sale_available_units", Gauge, "sale",
        "Units that buyers can get in a sale: the lesser of its own and those under it. Absent if neither has a limit.";
    SALE_HELD = "holdfast_sale_held_units", Gauge, "sale",
        "Units in held orders of the goods under a sale.";
    SALE_CONFIRMED = "holdfast_sale_confirmed_units", Gauge, "sale",
        "Units in confirmed orders of the goods under a sale.";
    LINE_WAITING = "holdfast_line_waiting_places", Gauge, "sku",
        "Places that wait in the queue of a SKU.";
    CLOSED = "holdfast_sku_closed", Gauge, "sku",
        "1 if goods or a sale are closed, paused or past their closing time, also by a sale above them, else 0.";
    LINE_AWAITS_NUMBER = "holdfast_line_awaits_number", Gauge, "sku",
        "1 from a queue's `draw_at` until an operator enters its number, else 0. Nobody is served meanwhile.";
    PLACES = "holdfast_places", Gauge, "",
        "Places of all queues in memory, waiting or not. Ending a queue frees them.";
    FREE_SEATS = "holdfast_free_seats", Gauge, "sku",
        "Seats of a SKU with a plan that can be sold for its whole route.";
    BLOCKED_SEATS = "holdfast_blocked_seats", Gauge, "sku",
        "Blocked seats of a SKU with a plan.";
    PLANS = "holdfast_plans", Gauge, "",
        "Seating plans in memory.";
    SEAT_MAPS = "holdfast_seat_maps", Gauge, "",
        "Maps of seats in memory. Retiring a SKU frees its map.";
    STRANDED = "holdfast_stranded_units", Gauge, "",
        "Units in slices of unreachable nodes. Nobody can sell them until the leader reclaims them. Measured on the leader; 0 elsewhere.";
    LONGEST_PAUSE = "holdfast_longest_pause_seconds", Gauge, "",
        "How long the SKU that was paused first has been paused. 0 if none is paused.";
    CALL_OFFS = "holdfast_call_offs", Gauge, "state",
        "Call-offs that are not done: `undecided` (nobody has said what happens to the paid orders), `running`, or `stuck`.";
    EXPIRY_LAG = "holdfast_expiry_lag_seconds", Gauge, "",
        "How late the units of expired holds return to sale, for the oldest such hold.";
    REMEMBERED = "holdfast_remembered_keys", Gauge, "",
        "Idempotency keys that the cluster remembers.";
    REMEMBERED_ORDERS = "holdfast_remembered_orders", Gauge, "",
        "Orders that count towards `orders.max_orders`: each counts while its key is remembered or its cancel window lasts.";
    CAPACITY_USED = "holdfast_capacity_used", Gauge, "capacity",
        "What counts towards a capacity, in its own unit.";
    CAPACITY_LIMIT = "holdfast_capacity_limit", Gauge, "capacity",
        "The limit of a capacity.";
    CAPACITY_ALARM = "holdfast_capacity_alarm", Gauge, "capacity",
        "1 if a capacity is full and buyers are refused for that, else 0.";
    MAX_ORDERS = "holdfast_max_orders", Gauge, "",
        "The cluster's setting `max_orders`.";
    MAX_ORDERS_PER_BUYER = "holdfast_max_orders_per_buyer", Gauge, "",
        "The cluster's setting `max_orders_per_buyer`.";
    SKUS = "holdfast_skus", Gauge, "",
        "SKUs that count towards `max_skus`: all that were ever created, also removed and retired ones.";
    MAX_SKUS = "holdfast_max_skus", Gauge, "",
        "The cluster's setting `max_skus`.";
    CANCEL_WINDOW = "holdfast_cancel_window_seconds", Gauge, "",
        "The cluster's setting `cancel_window_ms`.";
    ERASED_ORDERS = "holdfast_erased_orders", Gauge, "",
        "Orders whose buyer was erased.";
    UNSCRUBBED = "holdfast_unscrubbed_seconds", Gauge, "part",
        "Age of the oldest erasure whose texts may still be in this node's files, else 0. The running node cleans the parts `log` and `orders`.";
    LAST_BACKUP = "holdfast_last_backup_timestamp_seconds", Gauge, "",
        "When the cluster last recorded a backup or a log file of one, in seconds since 1970. 0 if none is recorded.";
    MONITOR_DONE = "holdfast_monitor_done_timestamp_seconds", Gauge, "kind, name",
        "Up to when a backup or a webhook sender has done its work, in seconds since 1970. Absent until its first success.";
    MONITOR_DUE = "holdfast_monitor_due_timestamp_seconds", Gauge, "kind, name",
        "After when that work is overdue. 0 if it has failed. The kinds are `backup-log`, `backup-base`, `backup-check`, `offsite` and `webhook`.";
    LEVEL = "holdfast_level", Gauge, "",
        "The level of the cluster, as this node has applied it.";
    CATCHING_UP = "holdfast_catching_up", Gauge, "",
        "1 while a restored cluster sells nothing, until `holdfast catch-up end`.";
    TIME_ERROR = "holdfast_time_error_seconds", Gauge, "",
        "Largest possible error of this node's estimate of cluster time.";
    CLOCK_OFFSET = "holdfast_clock_offset_seconds", Gauge, "member",
        "A member's wall clock minus the time on which a majority of the voters agrees. Absent without such a majority.";
    TIME_OFFSET = "holdfast_cluster_time_offset_seconds", Gauge, "",
        "Cluster time minus the time on which a majority of the voters agrees. 0 without such a majority.";
    CLOCKS_DISAGREE = "holdfast_clocks_disagree", Gauge, "",
        "1 if the wall clocks of a majority of the voters are measured and no majority agrees, else 0.";
    IS_LEADER = "holdfast_raft_is_leader", Gauge, "",
        "1 if this node believes that it is the leader, else 0.";
    HAS_LEADER = "holdfast_raft_has_leader", Gauge, "",
        "1 if this node knows a leader, else 0.";
    TERM = "holdfast_raft_term", Gauge, "",
        "Current Raft term. It grows with each election.";
    COMMITTED = "holdfast_raft_committed_index", Gauge, "",
        "Highest log index that this node knows to be committed.";
    APPLIED = "holdfast_raft_applied_index", Gauge, "",
        "Highest log index that this node has applied.";
    DIGEST_AGREED = "holdfast_digest_agreed_index", Gauge, "member",
        "The highest log index at which this node and a member were seen to have the same state. Absent while they differ.";
    DIGEST_DIFFERS = "holdfast_digest_differs_index", Gauge, "member",
        "The first log index at which this node and a member were seen to have different states. Absent while they agree.";
    MEMBER_LAG = "holdfast_raft_member_lag_entries", Gauge, "node",
        "Log entries that a member is behind. Exported by the leader only.";
    MEMBER_LAG_TIME = "holdfast_raft_member_lag_seconds", Gauge, "node",
        "Age of the oldest log entry that a member lacks, else 0. Exported by the leader only.";
    ROUND_TRIP = "holdfast_round_trip_seconds", Gauge, "member",
        "The shortest of the latest round trips to a member that answers. Exported by the leader only.";
    SYNC = "holdfast_log_sync_seconds", Gauge, "",
        "The median time of the latest syncs of the Raft log. Absent before the first.";
    MEMBER_VOTES = "holdfast_member_votes", Gauge, "member, state",
        "1 if a member votes, else 0. `state` is `joining`, `member`, `drained`, `leaving` or `gone`. Every node exports all members.";
    HISTORY_MISSING = "holdfast_history_missing_entries", Gauge, "",
        "Log entries whose history this node lacks and tries to fetch from the others.";
    HISTORY_LOST = "holdfast_history_lost_entries", Gauge, "",
        "Log entries whose history this node lacks, and whose loss an operator has accepted.";
    SET_ASIDE = "holdfast_damaged_files", Gauge, "",
        "Damaged order logs and snapshots that starts have set aside in the data directory, until an operator removes them.";
    MISSING_FILES = "holdfast_missing_files", Gauge, "",
        "Files that were deleted from the data directory, and that the node has not written again yet. Without them it may not start.";
    ALARMS = "holdfast_other_alarms", Gauge, "",
        "This node's alarms in `holdfast status` that have no metric of their own, such as history that cannot be sealed.";
    DISK_USED = "holdfast_disk_used_bytes", Gauge, "",
        "Size of the data directory.";
    DISK_FREE = "holdfast_disk_free_bytes", Gauge, "",
        "Free space on the file system of the data directory.";
    DISK_RESERVE = "holdfast_disk_reserve_bytes", Gauge, "",
        "Free space that the node needs for its next snapshot and its logs. With less, its disk counts as nearly full.";
    DISK_ORDERS_STOPPED = "holdfast_disk_orders_stopped", Gauge, "",
        "1 while new orders are refused because too many disks are nearly full, else 0.";
    MEMORY_FREE = "holdfast_memory_free_bytes", Gauge, "",
        "Memory that the node may still take: the least of what the machine and its control groups have left. Only on Linux.";
    MEMORY_FILL = "holdfast_memory_fill_ratio", Gauge, "",
        "Memory that the node takes and reserves, divided by what it can have. At 1 it has no room for new orders. Only on Linux.";
    MEMORY_ORDERS_STOPPED = "holdfast_memory_orders_stopped", Gauge, "",
        "1 while new orders are refused because too many nodes are short of memory, else 0.";
    RESIDENT = "process_resident_memory_bytes", Gauge, "",
        "Memory of the process that is in RAM. Only on Linux.";
    OPEN_FDS = "process_open_fds", Gauge, "",
        "Open file descriptors: one for each connection and file. Only on Linux.";
    MAX_FDS = "process_max_fds", Gauge, "",
        "The limit on open file descriptors. Absent without one.";
    CPU = "process_cpu_seconds_total", Counter, "",
        "Processor time of all threads.";
    SERIAL = "holdfast_serial_seconds_total", Counter, "part",
        "Processor time of the parts that one thread at a time runs, estimated from samples: `desk`, `consensus`, `log`, `apply`, `order_log`. If one of them grows by nearly a second a second, more cores do not help. `hash` is always 0: `apply` includes it.";
}

/// The metrics reference, in Markdown.
pub fn reference() -> String {
    let mut page = String::from(
        "# Metrics\n\nEvery node exports these at `/metrics` on its admin listener, in Prometheus text format. Counters start at zero when the process\nstarts, for every value of their label. The [alerts](../operating/alerts.md) are built on them.\nGauges with the label `sku` or `sale` cover the newest 200 SKUs, and the sales above them.\n\n| name | kind | labels | meaning |\n|---|---|---|---|\n",
    );
    for metric in CATALOGUE {
        let kind = format!("{:?}", metric.kind).to_lowercase();
        let labels = if metric.labels.is_empty() { "–".to_owned() } else { format!("`{}`", metric.labels) };
        page.extend(["| `", metric.name, "` | ", &kind, " | ", &labels, " | ", metric.help, " |\n"]);
    }
    page
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_unique_and_follow_the_rules() {
        let mut seen = BTreeSet::new();
        for metric in CATALOGUE {
            assert!(seen.insert(metric.name), "{} twice", metric.name);
            // Metrics about the process keep their standard Prometheus names, without our prefix.
            let is_standard = [CPU, RESIDENT, OPEN_FDS, MAX_FDS].iter().any(|standard| standard.name == metric.name);
            assert!(metric.name.starts_with("holdfast_") || is_standard, "{}", metric.name);
            assert_eq!(metric.kind == Kind::Counter, metric.name.ends_with("_total"), "{}", metric.name);
            assert!(!metric.name.ends_with("_ms"), "{}: base units", metric.name);
        }
    }

    #[test]
    fn the_reference_names_each_metric() {
        let page = reference();
        assert!(CATALOGUE.iter().all(|metric| page.contains(metric.name)));
    }
}
