// Client of Holdfast for Node, Bun, Deno, workerd and browsers.
//
// It promises: a key makes at most one order; a refusal is reported only when no earlier attempt can still succeed; an unknown outcome is
// an error of its own; `Retry-After` is obeyed; a node that hangs is avoided. No call reads the wall clock.
//
// client, orders, lines, skus, plans, feed  the calls
// refunds, payments                         the records of refunds, and the rule by which a shop pays them
// request, caller, batch, fate, pace        one call over many attempts
// joiner, joined                            the attempts of concurrent calls in one request
// transport, dispatch, trust                one attempt: through `fetch`, or more cheaply in Node
// nodes, clock, key                         its node, its deadline and its credential
// flow, turns, subject                      when it may start, and whether its answer is its own
// runtime, signals, trace                   what differs between runtimes; what frameworks throw; spans and request ids
// tokens, webhooks, puzzle, drand, crypto   what needs no node
// timers, testing                           real time under fake timers; a cluster for a shop's tests
// types, contract, plain                    generated

export { Holdfast } from "./client.js";
export {
  ClusterChangedError,
  HoldfastError,
  OutcomeUnknownError,
  type ProblemType,
  ProtocolError,
  RefusedError,
  ShortHoldError,
  UnavailableError,
  UsageError,
  WebhookError,
} from "./errors.js";
export { asSaleEvent, type Feed, type FeedOptions, refundOf } from "./feed.js";
export type { LeaveOptions, LineOptions, Lines, Places, WaitOptions } from "./lines.js";
export type { CallOptions, HoldfastOptions, KeyedOptions, WithKey } from "./options.js";
export type { BatchOrder, CancelOptions, ExtendOptions, Orders, PlacedOrder } from "./orders.js";
export type { FollowOptions, Notice, Part, PartsOptions, Payments, PaymentsOptions, Review } from "./payments.js";
export type { Cluster, Exports } from "./plain.js";
export { blockedSeats, freeSeats, type Plans } from "./plans.js";
export { solvePuzzle } from "./puzzle.js";
export type { Refunds } from "./refunds.js";
export type { OpenOptions, Skus } from "./skus.js";
export { type BuyerClaims, signBuyerToken } from "./tokens.js";
export type * from "./types.js";
export { verifyWebhook, type Webhook, type WebhookHeaders } from "./webhooks.js";
