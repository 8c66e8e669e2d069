"""Fixed bounds."""

# Longest answer that is read. A full batch of orders is shorter.
MAX_ANSWER_BYTES = 16 << 20
MAX_EVENT_BYTES = 1 << 20
MAX_HEADER_BYTES = 64 << 10
# Most bytes that are read or written at once.
MAX_PIECE_BYTES = 64 << 10
MAX_BATCH_ORDERS = 8192
MAX_SKU_BYTES = 128
MAX_AMOUNT = 9_999_999_999_999
MAX_LINES = 16
MAX_QUANTITY = 1000
# Most requests with an unknown outcome that a client remembers. Beyond that it forgets the oldest.
MAX_REMEMBERED = 100_000
# Least time for which a client remembers a success. A node lags by at most a second, or answers `stale`.
SUCCESS_KEPT_SECONDS = 5.0
# Most attempts in flight for each class of calls, in a process or an event loop. With more, a busy process lets them time out.
MAX_ATTEMPTS = 32
# Enough for the attempts of all three classes.
MAX_IDLE_CONNECTIONS = 3 * MAX_ATTEMPTS
# Calls wait and join while so many requests of their kind are in flight.
JOIN_SLOTS = 2
# A request that is unanswered for this time frees its slot, so that a hung node does not hold up all calls.
JOIN_SLOT_SECONDS = 0.1
MAX_JOINED_CALLS = 256
# Of the items of a joined request. Nodes and proxies take bodies of 64 KiB.
MAX_JOINED_BYTES = 60 << 10
# A confirm with a longer id goes alone. No order has one, and a node may refuse the whole request for it.
MAX_JOINED_ID_LENGTH = 255
# Calls go alone for this time after a node or a proxy has refused a joined request.
JOIN_PAUSE_SECONDS = 10.0
# A connection that was idle for longer is not used again: the other side may be about to close it.
IDLE_SECONDS = 5.0
# Most time that a call gains by waiting behind calls that nodes serve.
MAX_QUEUED_SECONDS = 60.0
# A refusal for overload counts as shedding if the cluster has served a new order within this time.
SERVING_SECONDS = 1.0
# The cluster counts as shedding for this time after such a refusal.
SHEDDING_SECONDS = 2.0
# In a rush a new order gets this part of its time for retries, but at least SHEDDING_SECONDS.
RUSH_PART = 5
# Most reads in flight that wait for a place to be served.
MAX_POLLS = 1024
# Longest time that one read waits for a place to be served. Proxies often give up after 30 s.
LONGEST_POLL_SECONDS = 25.0
# Between two such reads, in case a node answers at once.
POLL_PAUSE_SECONDS = 0.1
# Longest silence of the change feed before another node is asked. A node sends a comment every 15 s.
FEED_SILENCE_SECONDS = 35.0
# Cluster time is asked for again after this time.
TIME_KEPT_SECONDS = 30.0
# The same after an answer showed that the estimate may be behind.
TIME_DOUBTED_SECONDS = 1.0
# Longest time that a node lets an order wait. Bounds a request that another process sent with the same key.
FOREIGN_REQUEST_MS = 2000
# Longest wait after `rate-limited` while an earlier attempt of the order is open.
OPEN_ATTEMPT_WAIT_SECONDS = 0.2
# Pause between two rechecks of a refusal. Stamps advance once a second while nothing sells.
RECHECK_PAUSE_SECONDS = 0.5
# A node that did not answer, or is drained, is passed over for this time, unless all are.
AVOIDED_SECONDS = 10.0
# Longest pause before the first retry. It doubles for each further one.
FIRST_PAUSE_SECONDS = 0.025
# Longest pause before any retry, unless the node asks for a longer one.
LONGEST_PAUSE_SECONDS = 1.0
# So many calls earn one retry.
CALLS_PER_RETRY = 5
# The largest setting. Sockets refuse endless timeouts.
MAX_SETTING = 1_000_000
MAX_PUZZLE_BITS = 32
# Nodes refuse a token that ends later.
MAX_TOKEN_SECONDS = 30 * 86_400
# How far the time of a webhook may be from this machine's, by default.
WEBHOOK_TOLERANCE_SECONDS = 300.0
# Webhooks that a test's cluster keeps until the test takes them.
MAX_KEPT_WEBHOOKS = 10_000
# Longest wait of a test for one.
WEBHOOK_WAIT_SECONDS = 10.0
