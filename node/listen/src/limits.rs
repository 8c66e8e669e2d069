//! Limits of the listeners that are not configuration keys.

use std::time::Duration;

/// Bytes read from a connection at once, and the largest request of the fast path.
pub const FAST_PATH_BYTES: usize = 16 << 10;
/// Longest head that is parsed without hyper. Every listener accepts at least this much.
pub const MAX_PLAIN_HEAD_BYTES: usize = 8 << 10;
/// Longest body that is read without hyper. Every call but a large batch of orders fits.
pub const MAX_PLAIN_BODY_BYTES: usize = 64 << 10;
/// Most headers of a request that is parsed without hyper.
pub const MAX_PLAIN_HEADERS: usize = 64;
/// Longest `X-Request-Id` that a node adopts.
pub const MAX_REQUEST_ID_BYTES: usize = 128;
/// Time for a request to arrive completely. After it, hyper takes over the connection with its own timeouts, as soon as the head is whole.
pub const FAST_PATH_PATIENCE: Duration = Duration::from_secs(1);
/// Requests up to this size do not count towards `http.max_request_memory_bytes`. An order with a token and a browser's headers fits.
pub const SMALL_REQUEST_BYTES: usize = 4 << 10;
/// Interval at which a node reads its certificate and key again.
pub const CERTIFICATE_LOOK: Duration = Duration::from_secs(2);
/// Least notice of the end of a certificate that lives at least twice as long.
pub const CERTIFICATE_LEAST_NOTICE_MS: u64 = 86_400_000;
/// Interval at which a node repeats its warning of a certificate that ends.
pub const CERTIFICATE_WARNING_EVERY: Duration = Duration::from_hours(1);
/// TLS handshakes that a listener answers before other tasks get a turn.
pub const HANDSHAKES_AT_ONCE: usize = 4;
/// Interval of the timer that measures the runtime's lag while connections are active.
pub const LAG_WATCHED_EVERY: Duration = Duration::from_millis(10);
/// Connections start to queue when the runtime lags by this much. So a heartbeat waits only a small part of the leader's lease.
pub const MAX_LAG: Duration = Duration::from_millis(20);
/// Queued connections that are woken at a time, per worker. Tokio resumes a yielded task after 61 others, so a lower number leaves room for
/// other tasks.
pub const CALLED_A_WORKER: usize = 32;
/// One part in this many of them is left for connections that are not urgent.
pub const ORDINARY_CALLED_PART: usize = 4;
/// Connections that the kernel queues until the node accepts them.
pub const ACCEPT_BACKLOG: u32 = 4_096;
/// Most connections above the limit that get the answer `overloaded` at a time. Further ones are closed without an answer.
pub const MAX_REFUSALS_IN_FLIGHT: usize = 64;
/// A connection that has waited this long for its client is the first that a full listener closes.
pub const IDLE_AFTER: Duration = Duration::from_secs(1);
/// How many times per grace period a full listener may scan for connections to evict.
pub const LOOKS_PER_GRACE: u32 = 10;
/// A connection counts as in use for this many grace periods after a request. The shop page polls more often.
pub const GRACES_IN_USE: u32 = 10;
/// A program with less than one part in this many of a full listener's connections is not part of the crowd.
pub const RARE_SOFTWARE_PART: usize = 64;
/// Most shops and proxies that a listener remembers.
pub const MAX_KNOWN_CLIENTS: usize = 4_096;
/// A client counts as a proxy for this long after it has begun a connection with a forwarded request.
pub const PROXY_REMEMBERED: Duration = Duration::from_mins(10);
/// Connections that a listener accepts before other tasks get a turn.
pub const ACCEPTS_A_ROUND: usize = 32;
/// While connections wait, accepting and refusing others takes at most one part in this many of the node's processor time.
pub const ACCEPTING_PART: u32 = 4;
/// Beyond that it may take this much processor time at once, so that a short wave is accepted without delay.
pub const ACCEPTING_BURST: Duration = Duration::from_millis(50);
/// And it always gets one part in this many of the passing time, because a node that waits for its disk uses no processor.
pub const ACCEPTING_FLOOR_PART: u32 = 64;
/// Time charged for each plain connection that is refused to make room. A page's retry is two requests, which cost about this much.
pub const RETRY_COST: Duration = Duration::from_micros(250);
/// New connections that start before other tasks get a turn, per worker.
pub const NEWCOMERS_A_ROUND: usize = 4;
/// New connections wait while more requests, connections and handshakes than this wait for the node, per worker.
pub const MAX_BACKLOG: usize = 32;
/// Even then, one new connection starts at this interval.
pub const NEWCOMER_TRICKLE: Duration = Duration::from_millis(100);
/// It starts sooner if the node has used this much processor time. A buyer's whole visit takes a fifth of it.
pub const NEWCOMER_TRICKLE_WORK: Duration = Duration::from_millis(20);
/// One that is not in the longest queue also starts at this interval.
pub const PASSING_TRICKLE: Duration = Duration::from_millis(10);
/// And one starts for this many polls of connections that had to wait for the processor. A buyer's whole visit takes fewer.
pub const POLLS_A_NEWCOMER: usize = 128;
/// Interval at which a listener checks whether waiting connections can start.
pub const NEWCOMER_TICK: Duration = Duration::from_millis(1);
/// Waiting connections keep their order until one has waited this long.
pub const NEWCOMER_BURST: Duration = Duration::from_secs(1);
/// Longest wait of a new connection. The shop page gives a request as long, and an earlier refusal would only bring its retry sooner.
pub const NEWCOMER_WAIT: Duration = Duration::from_secs(10);
/// Programs that get a queue of their own. Further ones share one.
pub const MAX_NEWCOMER_QUEUES: usize = 64;
/// A full listener closes waiting connections for new ones only if their queue is this long.
pub const LONG_NEWCOMER_QUEUE: usize = 32;
/// Bytes of a new connection in which a listener looks for its program.
pub const FIRST_BYTES: usize = 4 << 10;
/// The ages of a waiting connection at which a listener looks for them.
pub const LOOKS_AT_NEWCOMER: [Duration; 5] =
    [Duration::ZERO, Duration::from_millis(4), Duration::from_millis(16), Duration::from_millis(64), Duration::from_millis(256)];
/// Least time between two warnings that a listener is full.
pub const FULL_WARNING_EVERY: Duration = Duration::from_secs(10);
/// Time for a client to read its last answer before the node closes the connection.
pub const CLOSE_LINGER: Duration = Duration::from_millis(250);
/// Pause before accepting again after an error such as too many open files.
pub const ACCEPT_PAUSE: Duration = Duration::from_millis(20);
/// Bytes read from a refused connection before it is closed. Closing with unread bytes would discard the answer.
pub const MAX_REFUSED_BYTES: usize = 64 << 10;
/// Bytes of pipelined requests that are read and discarded after a connection's last response.
pub const MAX_UNSERVED_BYTES: usize = 1 << 20;
/// Pause of a connection after its second refusal in a row by a rate limit or by shedding.
pub const FIRST_REFUSAL_PAUSE: Duration = Duration::from_millis(1);
/// Each further refusal doubles the pause, up to this.
pub const MAX_REFUSAL_PAUSE: Duration = Duration::from_millis(256);
