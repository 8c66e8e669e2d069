// One call: asks one node after another until an answer is final or time runs out.

import { ClusterClock } from "./clock.js";
import type { Shapes } from "./contract.js";
import { wasDeliveredOnce } from "./copies.js";
import { dispatch, nodesDispatcher } from "./dispatch.js";
import { codeOf, HoldfastError, ProtocolError, UsageError } from "./errors.js";
import { type Fate, Fates, repeatedDeadline, type Setback, setbackOf } from "./fate.js";
import { Flow, type Traffic, trafficOf } from "./flow.js";
import type { Joiner } from "./joiner.js";
import { Key } from "./key.js";
import { MAX_PUZZLE_BITS } from "./limits.js";
import { Nodes } from "./nodes.js";
import { type CallOptions, type HoldfastOptions, only, whole } from "./options.js";
import { abortable, Pace, type SharedRetries } from "./pace.js";
import { search } from "./puzzle.js";
import { type Parts, prepare, type Request, waitMsOf } from "./request.js";
import { CALLS_CAN_VANISH, canShareFetch } from "./runtime.js";
import { frameworkSignal } from "./signals.js";
import { foreignField } from "./subject.js";
import { timers } from "./timers.js";
import { type Trace, traced } from "./trace.js";
import { Fault, type Fetcher, hasFields, isFeed, isObject, Reply, send } from "./transport.js";
import { type Trust, trust } from "./trust.js";

/** An attempt that got an answer, with the deadline under which the fates have it. */
export interface Answered {
  reply: Reply;
  untilMs: number;
}

export type Attempt = (Answered | Setback) & { retries?: SharedRetries };

/** The calls of a joined request. Each function may call the request off. */
interface Group {
  /** Ends those whose turn has come too late. `queuedAt` is set if the request has waited for it. */
  sift(queuedAt: number | undefined): Setback | undefined;
  /** Gives the request its body and its fates at the last moment. */
  fill(): Setback | undefined;
}

const NO_TURN: Setback = { detail: "too many requests of this client are in flight", waitMs: Infinity };

export class Caller {
  readonly fates = new Fates();
  readonly #clock = new ClusterClock();
  readonly #api: Nodes;
  readonly #admin: Nodes;
  readonly #key: Key;
  readonly #flows: Record<Traffic, Flow>;
  readonly #attemptTimeoutMs: number;
  readonly #retryForMs: number;
  readonly #maxPuzzleBits: number;
  readonly #fetch: Fetcher | undefined;
  readonly #trust: Trust | undefined;
  readonly #joinCalls: boolean;

  constructor(options: HoldfastOptions) {
    only(options, "api", "admin", "key", "attemptTimeoutMs", "retryForMs", "retryBurst", "maxPuzzleBits", "joinCalls", "fetch");
    this.#api = new Nodes("api", options.api);
    this.#admin = new Nodes("admin", options.admin);
    if (this.#api.isEmpty && this.#admin.isEmpty) throw new UsageError('Name at least one node, like { api: "http://127.0.0.1:7110" }.');
    const retryBurst = whole("retryBurst", options.retryBurst ?? 500, 0);
    this.#flows = { newOrders: new Flow(retryBurst), steps: new Flow(retryBurst), other: new Flow(retryBurst) };
    this.#attemptTimeoutMs = whole("attemptTimeoutMs", options.attemptTimeoutMs ?? 2000, 1);
    this.#retryForMs = whole("retryForMs", options.retryForMs ?? 10_000, 0);
    this.#key = new Key(options.key, Math.max(this.#attemptTimeoutMs, this.#retryForMs));
    this.#maxPuzzleBits = whole("maxPuzzleBits", options.maxPuzzleBits ?? 0, 0, MAX_PUZZLE_BITS);
    this.#joinCalls = options.joinCalls ?? true;
    if (typeof this.#joinCalls !== "boolean") throw new UsageError("joinCalls must be true or false.");
    this.#fetch = options.fetch;
    this.#trust = !options.fetch && (this.#api.hasTls || this.#admin.hasTls) ? trust() : undefined;
  }

  get hasApi(): boolean {
    return !this.#api.isEmpty;
  }

  get hasAdmin(): boolean {
    return !this.#admin.isEmpty;
  }

  /** With HOLDFAST_CA, Node's requests go through `node:https`. */
  get avoidsUndici(): boolean {
    return !!this.#trust?.dispatcher;
  }

  /** A shop's own `fetch` may route, sign or count each call, and so may a replacement of the global one. */
  get mayJoin(): boolean {
    return this.#joinCalls && !CALLS_CAN_VANISH && !this.#fetch && canShareFetch() && !this.#key.mayBeToken;
  }

  async call<Name extends keyof Shapes>(name: Name, parts: Parts<Name>, options?: CallOptions): Promise<Shapes[Name]["answer"]> {
    return (await this.reply(prepare(name, parts, options))).body as Shapes[Name]["answer"];
  }

  /** Repeats the request until it succeeds. */
  reply(request: Request, joiner?: Joiner): Promise<Reply> {
    return traced(request.name, (trace) => this.#repeat(request, joiner, trace));
  }

  async #repeat(request: Request, joiner: Joiner | undefined, trace: Trace): Promise<Reply> {
    const pace = this.pace(request);
    const fate = this.fates.enter(request.operation.bounded ? request.identity : undefined, request.idempotencyKey, request.body);
    try {
      trace.address(request, this.avoidsUndici);
      for (;;) {
        // A recheck repeats its own deadline, and a solution is a header.
        const joins = joiner && !fate.rechecked && !request.headers["holdfast-solution"];
        const next = await (joins ? joiner.attempt(request, fate, pace) : this.inTurn(request, [fate], pace));
        const attempt = typeof next === "function" ? await next() : next;
        if ("reply" in attempt) trace.note(attempt.reply);
        if ("reply" in attempt && attempt.reply.response.ok) return accept(attempt.reply, request, fate, trace);
        const setback = "reply" in attempt ? fate.judge(attempt.reply.problem, attempt.reply, attempt.untilMs) : attempt;
        if (setback instanceof HoldfastError) throw trace.explained(setback);
        const solution = await this.#solve(setback, pace, request.signal);
        if (solution !== undefined) {
          request.headers["holdfast-solution"] = solution;
          fate.rechecked = undefined;
        }
        pace.regroup(attempt.retries, isServed(attempt));
        const waitMs = solution === undefined ? setback.waitMs : 0;
        if (!(await pace.pause(waitMs, !!fate.rechecked))) throw trace.explained(fate.giveUp(setback));
      }
    } finally {
      this.fates.leave(fate);
    }
  }

  pace(request: Pick<Request, "name" | "waitUntil" | "signal">): Pace {
    return new Pace(this.#retryForMs + waitMsOf(request), this.#flows[trafficOf(request.name)], request.signal);
  }

  nodes(request: Request): Nodes {
    return request.admin ? this.#admin : this.#api;
  }

  /** The attempt gets its node, its deadline and its time-out only after the wait. */
  async inTurn(request: Request, fates: Fate[], pace: Pace, group?: Group): Promise<Attempt> {
    // Reads that a node delays must not hold orders up.
    if (waitMsOf(request) > 0) return this.#attempt(request, fates);
    request.signal?.throwIfAborted();
    const { flow } = pace;
    const queuedAt = flow.turns.tryTake() ? undefined : timers.now();
    if (queuedAt !== undefined && !(await flow.turns.take(Math.max(pace.leftMs, this.#attemptTimeoutMs) + pace.creditMs, request.signal))) {
      request.signal?.throwIfAborted();
      return NO_TURN;
    }
    try {
      // A batch of `createMany` is never displaced.
      const end = group ? group.sift(queuedAt) : this.overdue(pace, request.name === "createOrders" ? undefined : fates[0], queuedAt);
      const attempt = end ?? (await this.#attempt(request, fates, !group, group));
      // The joiner looks at the results of its request.
      if (!group && isServed(attempt)) flow.servedAt = timers.now();
      return attempt;
    } finally {
      flow.turns.release();
    }
  }

  /** The end of a call whose turn has come too late. */
  overdue(pace: Pace, fate: Fate | undefined, queuedAt: number | undefined): Setback | undefined {
    const displaced = fate && pace.displaced(fate);
    if (displaced || queuedAt === undefined) return displaced;
    const waitedMs = timers.now() - queuedAt;
    // Also a call without time for retries may wait.
    const patienceMs = Math.max(pace.leftMs + waitedMs, this.#attemptTimeoutMs);
    // Only the wait since a node last served counts: a burst goes on, and an outage ends all calls in time.
    return waitedMs > patienceMs + pace.extend(pace.flow.servedAt - queuedAt) ? NO_TURN : undefined;
  }

  /** Leaves a node that could not serve, notes shedding, and doubts the clock if the node may have taken the request for too old. */
  heed(request: Request, replies: Reply[]): void {
    const failed = replies.filter(({ response }) => response.status >= 500);
    // Otherwise the client would stay at a drained node once the others have been slow, and spend all its retries there.
    const isDrained = failed.some(({ problem }) => codeOf(problem) === "draining");
    if (failed[0]) this.nodes(request).leave(failed[0].node, isDrained);
    const overloaded = failed.filter(({ response, problem }) => response.status === 503 && codeOf(problem) === "overloaded");
    const shed = overloaded.find(({ problem }) => problem.rule === "delay");
    if (shed && trafficOf(request.name) === "newOrders") this.#flows.newOrders.noteShed(setbackOf(shed.problem, shed));
    if (overloaded.some(({ problem }) => problem.rule !== "delay")) this.#clock.doubt();
  }

  /** Sends the request to the current node, and once more if that refuses a token that can be renewed. */
  async #attempt(request: Request, fates: Fate[], mayRenew = true, group?: Group): Promise<Attempt> {
    const node = this.nodes(request).current();
    const isShared = this.#key.isAsked;
    // A call with a token of its own leaves the client's key alone.
    const key = request.headers.authorization ? undefined : this.#key.header();
    const headers = { ...request.headers };
    try {
      if (key) headers.authorization = await (request.signal ? abortable(key, request.signal) : key);
    } catch (cause) {
      request.signal?.throwIfAborted();
      const signal = !group && frameworkSignal(cause);
      // It belongs to the incoming request in which the function ran. Any other call runs the function itself.
      if (signal && isShared) return this.#attempt(request, fates, mayRenew);
      if (signal) throw signal;
      return { detail: "the function for the key failed", waitMs: Infinity, cause };
    }
    let untilMs = request.operation.method === "GET" ? 0 : Infinity;
    if (request.operation.bounded) {
      // Without the time nothing is sent: nobody would know how long it may take effect.
      const setback = (this.#clock.isStale && (await this.#learnTime(node, request))) || group?.fill();
      if (setback) return setback;
      untilMs = repeatedDeadline(fates) || this.#clock.nowMs() + this.#attemptTimeoutMs;
      headers["apply-before"] = String(untilMs);
    }
    request.signal?.throwIfAborted();
    for (const fate of fates) fate.note(untilMs);
    const reply = await this.#send(node, { ...request, headers });
    const renews = reply instanceof Reply && reply.response.status === 401 && key && this.#key.forget(key) && mayRenew;
    if (reply instanceof Fault ? !reply.maybeSent : renews && wasDeliveredOnce(reply)) for (const fate of fates) fate.withdraw(untilMs);
    if (renews) return this.#attempt(request, fates, false);
    return reply instanceof Fault ? { ...reply, waitMs: 0 } : { reply, untilMs };
  }

  async #send(node: string, request: Request): Promise<Reply | Fault> {
    const waitMs = waitMsOf(request);
    const timed = waitMs > 0 ? { ...request, target: `${request.target}?wait_ms=${waitMs}` } : request;
    const reply = await this.#transmit(node, timed, this.#attemptTimeoutMs + waitMs);
    if (reply instanceof Fault) {
      this.nodes(request).leave(node, true);
      return reply;
    }
    const { stampMs } = reply;
    if (stampMs !== undefined) this.#clock.learnStamp(stampMs);
    this.heed(request, [reply]);
    return reply;
  }

  #transmit(node: string, request: Request, timeoutMs: number): Promise<Reply | Fault> {
    const trusted = node.startsWith("https:") ? this.#trust : undefined;
    const dispatcher = this.#fetch || isFeed(request) ? undefined : nodesDispatcher(trusted?.dispatcher);
    if (dispatcher) return dispatch(dispatcher, node, request, timeoutMs);
    return send(this.#fetch ?? fetch, node, request, timeoutMs, trusted);
  }

  async #learnTime(node: string, { admin, signal }: Request): Promise<Setback | undefined> {
    const request = { ...prepare("readTime", {}, { signal }), admin };
    const reply = await this.#send(node, request);
    if (reply instanceof Fault) return { ...reply, waitMs: 0 };
    if (reply.response.ok && isObject(reply.body) && typeof reply.body.now_ms === "number") {
      this.#clock.learnTime(reply.body.now_ms);
      return undefined;
    }
    this.nodes(request).leave(node, false);
    const setback = setbackOf(reply.problem, reply);
    return { ...setback, detail: `${node} did not tell the time: ${setback.detail}` };
  }

  async #solve({ problem }: Setback, pace: Pace, signal: AbortSignal | undefined): Promise<string | undefined> {
    const puzzle = problem?.puzzle;
    if (!puzzle || !(puzzle.bits >= 1 && puzzle.bits <= this.#maxPuzzleBits)) return undefined;
    return search(puzzle, () => pace.leftMs > 0, signal);
  }
}

function isServed(attempt: Attempt): boolean {
  return "reply" in attempt && attempt.reply.response.status < 500;
}

function accept(reply: Reply, { operation: { fields }, idempotencyKey, subject }: Request, fate: Fate, trace: Trace): Reply {
  if (fields?.length && !hasFields(reply.body, fields)) {
    throw trace.explained(new ProtocolError(`status ${reply.response.status} without the fields ${fields.join(", ")}`, idempotencyKey));
  }
  const foreign = foreignField(subject, reply.body);
  if (foreign) throw trace.explained(new ProtocolError(`it has another ${foreign} than the request`, idempotencyKey));
  fate.succeed(isObject(reply.body) && reply.body.index);
  return reply;
}
