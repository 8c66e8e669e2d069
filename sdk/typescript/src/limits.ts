// Fixed bounds.

/** Longest answer that is read. A full batch of orders is shorter. */
export const MAX_ANSWER_BYTES = 16 << 20;
/** Longest event of the change feed, in characters. */
export const MAX_EVENT_LENGTH = 1 << 20;
export const MAX_BATCH_ORDERS = 8192;
export const MAX_AMOUNT = 9_999_999_999_999;
export const MAX_SKU_BYTES = 128;
/** Most attempts in flight for each class of calls. Further ones wait. With more, the TLS handshakes of a busy process time out. */
export const MAX_ATTEMPTS = 32;
/** Requests of creates in flight, and as many of confirms, from which further calls wait and join. */
export const JOIN_SLOTS = 2;
/** A request that is unanswered for this time frees its slot, so that a hung node does not hold up all calls. */
export const JOIN_SLOT_MS = 100;
export const MAX_JOINED_CALLS = 256;
/** Of the items of a joined request. Nodes take 64 KiB of confirms. */
export const MAX_JOINED_BYTES = 60 << 10;
/** A confirm with a longer id goes alone. No order has one, and a node may refuse the whole request for it. */
export const MAX_JOINED_ID_LENGTH = 255;
/** Calls go alone for this time after a proxy did not take a joined request. */
export const JOIN_PAUSE_MS = 10_000;
/** Most time that a call gains by waiting behind calls that nodes serve. */
export const MAX_QUEUED_MS = 60_000;
/** A refusal for overload counts as shedding if the cluster has served a new order within this time. */
export const SERVING_MS = 1000;
/** The cluster counts as shedding for this time after such a refusal. */
export const SHEDDING_MS = 2000;
/** In a rush a new order gets this part of its time for retries, but at least SHEDDING_MS. */
export const RUSH_PART = 5;
/** With HOLDFAST_CA an unused connection is closed after this time, as by Node's `fetch`. */
export const IDLE_CONNECTION_MS = 4000;
/** Most requests with an unknown outcome that a client remembers. Beyond that it forgets the oldest. */
export const MAX_REMEMBERED = 100_000;
/** Least time for which a client remembers a success. A node lags by at most a second, or answers `stale`. */
export const SUCCESS_KEPT_MS = 5000;
/** Longest time that one read waits for a place to be served. Proxies often give up after 30 s. */
export const LONGEST_POLL_MS = 25_000;
/** Between two such reads, in case a node answers at once. */
export const POLL_PAUSE_MS = 100;
/** Longest silence of the change feed before another node is asked. A node sends a comment every 15 s. */
export const FEED_SILENCE_MS = 35_000;
/** Cluster time is asked for again after this time. */
export const TIME_KEPT_MS = 30_000;
/** The same after an answer showed that the estimate may be behind. */
export const TIME_DOUBTED_MS = 1000;
/** Longest time that a node lets an order wait. Bounds a request that another process sent with the same key. */
export const FOREIGN_REQUEST_MS = 2000;
/** Longest wait after `rate-limited` while an earlier attempt of the order is open. */
export const OPEN_ATTEMPT_WAIT_MS = 200;
/** Pause between two rechecks of a refusal. Stamps advance once a second while nothing sells. */
export const RECHECK_PAUSE_MS = 500;
/** A node that did not answer, or is drained, is passed over for this time, unless all are. */
export const AVOIDED_MS = 10_000;
/** Longest pause before the first retry. It doubles for each further one. */
export const FIRST_PAUSE_MS = 25;
/** Longest pause before any retry, unless the node asks for a longer one. */
export const LONGEST_PAUSE_MS = 1000;
/** So many calls earn one retry. */
export const CALLS_PER_RETRY = 5;
/** The largest setting. Timers fire at once beyond twice this time. */
export const MAX_SETTING = 2 ** 30;
export const MAX_PUZZLE_BITS = 32;
/** Nodes refuse a token that ends later. */
export const MAX_TOKEN_SECONDS = 30 * 86_400;
/** How far the time of a webhook may be from this machine's, by default. */
export const WEBHOOK_TOLERANCE_SECONDS = 300;
/** Webhooks that a test's cluster keeps until the test takes them. */
export const MAX_KEPT_WEBHOOKS = 10_000;
/** Longest wait of a test for one. */
export const WEBHOOK_WAIT_MS = 10_000;
