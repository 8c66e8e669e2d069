// Fixed bounds.

/** Longest wait for Holdfast in one step of a request, which keeps a transaction open. A failover is shorter. */
export const REQUEST_TIMEOUT_MS = 3000;
/** Longest wait for the current end of a hold. Storefronts ask for it with each read of an order. */
export const EXPIRY_TIMEOUT_MS = 250;
/** How long a SKU's availability is reused. */
export const AVAILABILITY_KEPT_MS = 1000;
/** For this long after a failed read, requests for the SKU fail at once. See also `Gate`. Longer than the two above together. */
export const FAIL_FAST_MS = 5000;
/** A hold with less time left is extended before the charge. */
export const EXTEND_WITHIN_MS = 60_000;
/** Before a charge, an offer gains this much beyond its end at the checkout, even if its winner has used her own extension. */
export const OFFER_GRACE_MS = 300_000;
/** A long checkout asks this much for an offer. Holdfast's refusal names what it allows. */
export const LONGEST_OFFER_MS = 366 * 86_400_000;
/** Longest wait for either. The checkout goes on without the longer time. */
export const PROLONG_TIMEOUT_MS = 1000;
/** Most ended holds that one checkout passes over. Only a transaction that was rolled back leaves more than one. */
export const MAX_ENDED_HOLDS = 20;
/** How often the outbox is read. */
export const POLL_MS = 500;
/** In a rush each query waits for a connection. Rows that were sent one by one would fall behind, and their holds would expire. */
export const MAX_SENT_AT_ONCE = 32;
/** The backoff of a row grows by this with each try. */
export const BACKOFF_STEP_MS = 5000;
export const MAX_BACKOFF_MS = 30_000;
/** Staff are alerted when a row has failed this often, which takes at least 75 s. */
export const ALERT_AFTER_TRIES = 6;
/** Most SKUs of one order, as in Holdfast. */
export const MAX_SKUS = 16;
/** Most holds of the buyer's other carts that one checkout tries to take over. */
export const MAX_OTHER_HOLDS = 3;
/** A replacement asks for this much less than the time that its chain had left, because that time shrinks until the request arrives. */
export const HOLD_MARGIN_MS = 1000;
/** Mollie's plugin needs two database connections for a webhook. Ten at once would wait for each other in the default pool, for good. */
export const MAX_MOLLIE_WEBHOOKS = 4;
/** Most variants of one place in a line, as in Holdfast. */
export const MAX_CHOICES = 4;
/** How often each process asks whether the SKUs of the variants are called off. */
export const CALL_OFF_POLL_MS = 30_000;
