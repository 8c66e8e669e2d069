// A span of OpenTelemetry for each call, if the program has set that library up.
//
// This package does not depend on it. All copies of its API share their providers under a versioned symbol.

import { HoldfastError, RefusedError } from "./errors.js";
import type { Request } from "./request.js";
import { builtIn } from "./runtime.js";
import { frameworkSignal } from "./signals.js";
import type { Reply } from "./transport.js";

interface Span {
  spanContext(): { traceId: string; spanId: string; traceFlags: number; traceState?: { serialize(): string } };
  setAttribute(name: string, value: string): void;
  setStatus(status: { code: number }): void;
  end(): void;
}

interface Api {
  trace?: { getTracer(name: string): { startActiveSpan<T>(name: string, options: { kind: number }, work: (span: Span) => T): T } };
  context?: { with<T>(context: Context, work: () => T): T };
}

interface Channels {
  hasSubscribers(name: string): boolean;
  subscribe(name: string, listener: typeof dropDuplicates): void;
  unsubscribe(name: string, listener: typeof dropDuplicates): void;
}

const NEW_REQUEST = "undici:request:create";
/** The `traceparent` of each call in progress. */
const ownParents = new Set<unknown>();
const API = Symbol.for("opentelemetry.js.api.1");
const [KIND_CLIENT, STATUS_ERROR] = [2, 2];

/** What leads from one call to the nodes' logs. */
export class Trace {
  #last: Reply | undefined;
  #parent: string | undefined;

  constructor(private readonly span?: Span) {}

  get #requestId(): string | undefined {
    return this.#last?.response.headers.get("x-request-id") ?? undefined;
  }

  /** For the call's own requests. A joined request belongs to no call. */
  address({ headers }: Request, avoidsUndici: boolean): void {
    const channels = this.span && builtIn<Channels>("diagnostics_channel");
    // Deno adds the headers itself. In a browser they would need the node's consent.
    if (!this.span || !channels || ("Deno" in globalThis && !avoidsUndici)) return;
    const { traceId, spanId, traceFlags, traceState } = this.span.spanContext();
    if (!/[^0]/.test(traceId)) return;
    this.#parent = `00-${traceId}-${spanId}-0${traceFlags & 1}`;
    headers.traceparent = this.#parent;
    const state = traceState?.serialize();
    if (state) headers.tracestate = state;
    // Subscribes anew, to run after all other subscribers.
    channels.unsubscribe(NEW_REQUEST, dropDuplicates);
    if (!channels.hasSubscribers(NEW_REQUEST)) return;
    channels.subscribe(NEW_REQUEST, dropDuplicates);
    ownParents.add(this.#parent);
  }

  note(reply: Reply): void {
    this.#last = reply;
  }

  /** Gives an error the id of the last response. */
  explained<Failure extends HoldfastError>(error: Failure): Failure {
    const id = this.#requestId;
    if (id) error.requestId = id;
    return error;
  }

  fail(error: unknown): void {
    if (error instanceof HoldfastError && "code" in error && error.code) this.span?.setAttribute("holdfast.problem", String(error.code));
    // A refusal is an answer. The message stays out, because it may quote a buyer's text.
    if (error instanceof RefusedError || frameworkSignal(error)) return;
    this.span?.setAttribute("error.type", error instanceof Error ? error.name : "_OTHER");
    this.span?.setStatus({ code: STATUS_ERROR });
  }

  end(): void {
    // Otherwise each copy that hot reloading makes of this module would stay subscribed.
    if (ownParents.delete(this.#parent) && ownParents.size === 0) {
      builtIn<Channels>("diagnostics_channel")?.unsubscribe(NEW_REQUEST, dropDuplicates);
    }
    const id = this.#requestId;
    if (id) this.span?.setAttribute("holdfast.request_id", id);
    this.span?.end();
  }
}

/** The span is the active one during the call. */
export function traced<T>(operation: string, call: (trace: Trace) => Promise<T>): Promise<T> {
  const tracer = api()?.trace?.getTracer("holdfast-sdk");
  if (!tracer) return call(new Trace());
  return tracer.startActiveSpan(`holdfast ${operation}`, { kind: KIND_CLIENT }, async (span) => {
    const trace = new Trace(span);
    try {
      return await call(trace);
    } catch (error) {
      trace.fail(error);
      throw error;
    } finally {
      trace.end();
    }
  });
}

/** Runs `work` without the span and the baggage of any caller. */
export function outsideTraces<T>(work: () => T): T {
  const manager = api()?.context;
  return manager ? manager.with(new Context(), work) : work();
}

function api(): Api | undefined {
  return (globalThis as { [API]?: Api })[API];
}

/** Instrumentation of undici appends its own headers, and two of them are invalid. Then those of this package give way. */
function dropDuplicates({ request }: { request: { headers: unknown[] | string } }): void {
  // Names and values in turn. Before version 6, undici has them as one text.
  const { headers } = request;
  const fields: unknown[] = typeof headers === "string" ? headers.split(/: (.*)\r\n/) : headers;
  if (!ownParents.has(fields[fields.indexOf("traceparent") + 1])) return;
  for (const name of ["traceparent", "tracestate"]) {
    const [own, other] = fields.flatMap((field, at) => (at % 2 === 0 && field === name ? at : []));
    if (own === undefined || other === undefined) continue;
    const [, value] = fields.splice(own, 2);
    if (typeof request.headers === "string") request.headers = request.headers.replace(`${name}: ${value}\r\n`, "");
  }
}

/** OpenTelemetry's immutable map. Its own empty one is not among the shared objects. */
class Context {
  constructor(private readonly values = new Map<symbol, unknown>()) {}

  getValue(name: symbol): unknown {
    return this.values.get(name);
  }

  setValue(name: symbol, value: unknown): Context {
    return new Context(new Map(this.values).set(name, value));
  }

  deleteValue(name: symbol): Context {
    return this.setValue(name, undefined);
  }
}
