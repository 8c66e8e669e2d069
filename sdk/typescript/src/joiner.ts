// Sends the attempts of concurrent calls of one kind in one request. sdk/README.md has the rules.
//
// It hands each call what a request of its own would have got. The call judges that, and comes back for a retry.
//
// A slot is freed in the async context of some other buyer's call, so nothing is sent from there. A call that goes alone sends its request
// itself. A joined request is sent by its oldest call, which first leaves its context as far as the runtime allows.

import type { Attempt, Caller } from "./caller.js";
import { wasDeliveredOnce } from "./copies.js";
import { utf8 } from "./crypto.js";
import type { Fate, Setback } from "./fate.js";
import type { Flow } from "./flow.js";
import { joinedBody, joinedRequest, type Kind, split } from "./joined.js";
import { JOIN_PAUSE_MS, JOIN_SLOT_MS, JOIN_SLOTS, MAX_JOINED_BYTES, MAX_JOINED_CALLS } from "./limits.js";
import { abortable, type Pace, SharedRetries } from "./pace.js";
import type { Request } from "./request.js";
import { withoutStores } from "./runtime.js";
import { timers } from "./timers.js";
import { outsideTraces } from "./trace.js";

/** A function is work that the call must start itself. What follows an `await` runs in the async context of the call that awaits. */
type Next = Attempt | (() => Promise<Attempt>);

interface Call {
  request: Request;
  fate: Fate;
  pace: Pace;
  item: string;
  resolve(next: Next): void;
  reject(error: unknown): void;
  onCancel: (() => void) | undefined;
}

const NOT_SENT: Setback = { detail: "it was not sent", waitMs: 0 };

export class Joiner {
  readonly #caller: Caller;
  readonly #kind: Kind;
  #waiting: Call[] = [];
  #bytes = 0;
  #freeSlots = JOIN_SLOTS;
  #pausedUntil = 0;
  #gathered = 0;

  constructor(caller: Caller, kind: Kind) {
    this.#caller = caller;
    this.#kind = kind;
  }

  /** For tests: the next request waits for so many calls, and from now on even one call goes as a joined request. */
  gather(calls: number): void {
    this.#gathered = calls;
  }

  get #isOn(): boolean {
    return this.#caller.mayJoin && timers.now() >= this.#pausedUntil;
  }

  attempt(request: Request, fate: Fate, pace: Pace): Promise<Next> {
    const { signal } = request;
    const item = this.#isOn && !signal?.aborted ? this.#kind.item(request) : undefined;
    const bytes = item === undefined ? Infinity : byteLength(item) + ",".length;
    if (item === undefined || bytes > MAX_JOINED_BYTES) return this.#caller.inTurn(request, [fate], pace);
    if (this.#bytes + bytes > MAX_JOINED_BYTES) this.#send();
    const call: Call = { request, fate, pace, item, resolve: ignore, reject: ignore, onCancel: undefined };
    const next = nextOf(call);
    this.#waiting.push(call);
    this.#bytes += bytes;
    if (this.#waiting.length >= (this.#gathered || MAX_JOINED_CALLS)) this.#send();
    else this.#useSlot();
    if (!signal) return next;
    // Other calls may depend on its work, so it starts that even if it is cancelled.
    const attempt = next.then(follow);
    // The call may be cancelled already, by the function for the key.
    attempt.catch(ignore);
    return abortable(attempt, signal).catch((error) => {
      call.onCancel?.();
      throw error;
    });
  }

  #useSlot(): void {
    if (this.#freeSlots === 0 || this.#waiting.length === 0 || this.#gathered) return;
    this.#freeSlots -= 1;
    let isHeld = true;
    const free = () => {
      if (!isHeld) return;
      isHeld = false;
      timers.clearTimeout(timer);
      this.#freeSlots += 1;
      this.#useSlot();
    };
    const timer = timers.setTimeout(free, JOIN_SLOT_MS);
    this.#send().then(free);
  }

  /** Sends all waiting calls. Never fails: the calls get its errors. */
  async #send(): Promise<void> {
    const calls = this.#waiting.filter(isWanted);
    this.#waiting = [];
    this.#bytes = 0;
    this.#gathered &&= 1;
    const [oldest] = calls;
    if (!oldest) return;
    const isAlone = calls.length === 1 && !this.#gathered;
    try {
      if (isAlone) await inContextOf(oldest, async () => oldest.resolve(await this.#alone(oldest)));
      else await inContextOf(oldest, () => withoutStores(() => outsideTraces(() => this.#together(calls))));
    } catch (error) {
      for (const call of calls) call.reject(error);
    }
  }

  #alone({ request, fate, pace }: Call): Promise<Attempt> {
    return this.#caller.inTurn(request, [fate], pace);
  }

  async #together(calls: Call[]): Promise<void> {
    const request = joinedRequest(this.#kind, whenAllAreCancelled(calls));
    const fates: Fate[] = [];
    // A retry that is almost out of time must not end the wait of the others.
    const { pace } = calls.reduce((most, call) => (call.pace.latestStart > most.pace.latestStart ? call : most));
    const sift = (queuedAt: number | undefined) => {
      calls = calls.filter((call) => {
        const end = this.#caller.overdue(call.pace, call.fate, queuedAt);
        if (end) call.resolve(end);
        return !end;
      });
      return calls.length === 0 ? NOT_SENT : undefined;
    };
    let isCalledOff = !this.#isOn;
    // The request may wait for a turn, the key and the time. A call that is cancelled until then is not in it.
    const fill = () => {
      calls = calls.filter(isWanted);
      isCalledOff = !this.#isOn;
      if (isCalledOff || calls.length === 0) return NOT_SENT;
      const items = calls.map(({ item }) => item);
      request.body = joinedBody(this.#kind, items);
      for (const { fate } of calls) fates.push(fate);
      return undefined;
    };
    const attempt = isCalledOff ? NOT_SENT : await this.#caller.inTurn(request, fates, pace, { sift, fill });
    if (!isCalledOff && this.#share(attempt, calls, request, pace.flow)) return;
    for (const call of calls.filter(isWanted)) call.resolve(() => this.#alone(call));
  }

  /** Hands the outcome to the calls. False if they must go alone: a proxy does not take joined requests. */
  #share(attempt: Attempt, calls: Call[], request: Request, flow: Flow): boolean {
    const retries = new SharedRetries();
    if (!("reply" in attempt) || attempt.reply.response.status >= 500) {
      const shared = { ...attempt, retries };
      for (const call of calls) call.resolve(shared);
      return true;
    }
    const { reply, untilMs } = attempt;
    const { status } = reply.response;
    const parts = status === 429 ? calls.map(() => reply) : split(reply, calls.length);
    if (parts) {
      for (const [position, part] of parts.entries()) calls[position]?.resolve({ reply: part, untilMs, retries });
      if (parts.some(({ response }) => response.status < 500)) flow.servedAt = timers.now();
      this.#caller.heed(request, parts);
      return true;
    }
    this.#pausedUntil = timers.now() + JOIN_PAUSE_MS;
    // Otherwise a proxy may have given a copy to a newer node.
    if (status >= 400 && wasDeliveredOnce(reply)) for (const { fate } of calls) fate.withdraw(untilMs);
    this.#send();
    return false;
  }
}

function ignore(): void {}

function nextOf(call: Call): Promise<Next> {
  return new Promise((resolve, reject) => {
    call.resolve = resolve;
    call.reject = reject;
  });
}

function follow(next: Next): Attempt | Promise<Attempt> {
  return typeof next === "function" ? next() : next;
}

/** The call starts `work`, and goes on waiting for its outcome. */
function inContextOf(call: Call, work: () => Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => {
    call.resolve(() => {
      const outcome = nextOf(call).then(follow);
      new Promise<void>((done) => done(work())).then(resolve, reject);
      return outcome;
    });
  });
}

function isWanted({ request }: Call): boolean {
  return !request.signal?.aborted;
}

/** A request that nobody awaits must not keep the process alive. */
function whenAllAreCancelled(calls: Call[]): AbortSignal | undefined {
  if (!calls.every(({ request }) => request.signal)) return undefined;
  const controller = new AbortController();
  const onCancel = () => calls.some(isWanted) || controller.abort();
  for (const call of calls) call.onCancel = onCancel;
  return controller.signal;
}

function byteLength(text: string): number {
  return /[^ -~]/.test(text) ? utf8(text).length : text.length;
}
