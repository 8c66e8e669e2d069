// The errors. The class says whether the request had an effect.

import type { PROBLEMS } from "./contract.js";
import type { Order, Problem, RefundRecord } from "./types.js";

const URN = "urn:holdfast:problem:";

/** The short name of a problem's type, such as `sold-out`. Later releases add more. */
export type ProblemType = keyof typeof PROBLEMS | (string & {});

/** The base of all errors of this package. */
export class HoldfastError extends Error {
  override name = "HoldfastError";
  /** The `X-Request-Id` of the call's last response, if it got one. A node logs it with its errors. */
  declare requestId?: string;
}

/** A definite refusal: no attempt of this request had an effect, and none will. */
export class RefusedError extends HoldfastError {
  override name = "RefusedError";
  /** Such as `sold-out`. Undefined if a proxy answered. */
  readonly code: ProblemType | undefined;
  /** Whether the payment of this confirm must go back to the buyer. Only for a shop that follows no records of refunds. */
  readonly refundRequired: boolean;
  /** The record of the refund that this confirm has made due. The feed has it too, unless it is `only_here`. */
  declare readonly refund?: RefundRecord;

  /** @param problem What the node answered, with the fields of its type. */
  constructor(readonly problem: Problem) {
    super(describe(problem));
    this.code = codeOf(problem);
    this.refundRequired = problem.refund_required === true;
    if (problem.refund) this.refund = problem.refund;
  }
}

/** No node could serve the request. No attempt had an effect, and none will. A later call may succeed. */
export class UnavailableError extends HoldfastError {
  override name = "UnavailableError";
  /** The problem that the last attempt got, if any. */
  readonly problem: Problem | undefined;
  /** Its type, such as `rate-limited`. */
  readonly code: ProblemType | undefined;
  /** How long it asked to wait. */
  readonly retryAfterMs: number | undefined;

  constructor(detail: string, options: ErrorOptions & { problem?: Problem; retryAfterMs?: number } = {}) {
    super(`Nothing was done: ${detail}`, options);
    this.problem = options.problem;
    this.code = options.problem && codeOf(options.problem);
    this.retryAfterMs = options.retryAfterMs;
  }
}

/** The request may or may not have taken effect. Make the same call again, with the same idempotency key, to find out. */
export class OutcomeUnknownError extends HoldfastError {
  override name = "OutcomeUnknownError";
  /** The key of the request, if it has one. */
  readonly idempotencyKey: string | undefined;
  /** Cluster time from which no attempt can take effect any more, if there is such a time. */
  readonly untilMs: number | undefined;

  constructor(detail: string, options: ErrorOptions & { idempotencyKey?: string; untilMs?: number } = {}) {
    super(`The outcome is unknown: ${detail}`, options);
    this.idempotencyKey = options.idempotencyKey;
    this.untilMs = options.untilMs;
  }
}

/** The answer is not one of Holdfast. A request that changes something may have taken effect. */
export class ProtocolError extends HoldfastError {
  override name = "ProtocolError";

  /** @param idempotencyKey The key of the request, if it has one. */
  constructor(
    detail: string,
    readonly idempotencyKey?: string,
  ) {
    super(`The answer breaks the contract: ${detail}`);
  }
}

/** @deprecated No call throws it. A hold that cannot last until a time is refused. */
export class ShortHoldError extends HoldfastError {
  override name = "ShortHoldError";

  /** @param order The order as it is now. */
  constructor(readonly order: Order) {
    super(`The hold lasts only until ${order.expires_at}.`);
  }
}

/** The call itself is wrong. Nothing was sent. */
export class UsageError extends HoldfastError {
  override name = "UsageError";
}

/** Another cluster serves the feed, as after a restore. Events that you have processed may be undone. */
export class ClusterChangedError extends HoldfastError {
  override name = "ClusterChangedError";

  /** @param clusterId The cluster that answers now. */
  constructor(readonly clusterId: string) {
    super(`The feed is now that of the cluster ${clusterId}. Compare your orders with it, then follow it anew.`);
  }
}

/** The webhook is forged, changed or too old. */
export class WebhookError extends HoldfastError {
  override name = "WebhookError";
}

const CLASSES = {
  HoldfastError,
  RefusedError,
  UnavailableError,
  OutcomeUnknownError,
  ProtocolError,
  ShortHoldError,
  UsageError,
  ClusterChangedError,
  WebhookError,
};
for (const [name, kind] of Object.entries(CLASSES)) share(kind, name);

/**
 * Makes `instanceof` recognize this class's errors from every copy of the package. Bundlers and hot reloading make copies, while a client
 * on `globalThis` keeps throwing those of the first.
 */
function share(kind: { prototype: Error }, name: string): void {
  const mark = Symbol.for(`holdfast-sdk.${name}`);
  Object.defineProperty(kind.prototype, mark, { value: true });
  Object.defineProperty(kind, Symbol.hasInstance, {
    // A program's own subclass inherits this function, and must not match the errors of its parent.
    value(this: { prototype: Error }, value: unknown): boolean {
      return this === kind ? mark in Object(value) : Function.prototype[Symbol.hasInstance].call(this, value);
    },
  });
}

export function codeOf(problem: Problem): ProblemType | undefined {
  return problem.type?.startsWith(URN) ? problem.type.slice(URN.length) : undefined;
}

export function describe(problem: Problem): string {
  return [problem.title || problem.type, problem.detail].filter(Boolean).join(": ");
}
