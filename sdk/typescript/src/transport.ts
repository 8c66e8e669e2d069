// One attempt: what comes of it, and how `fetch` sends it to one node and reads the answer.

import { MAX_ANSWER_BYTES } from "./limits.js";
import type { Request } from "./request.js";
import { frameworkSignal } from "./signals.js";
import { timers } from "./timers.js";
import type { Trust } from "./trust.js";
import type { Problem } from "./types.js";

export type Fetcher = (url: string, init: RequestInit) => Promise<Response>;

/** A response without its body. */
export interface Head extends Pick<Response, "ok" | "status"> {
  headers: Pick<Headers, "get" | "has">;
}

/** A node's answer. */
export class Reply {
  /** @param body Undefined unless it is JSON. */
  constructor(
    readonly node: string,
    readonly response: Head,
    readonly body: unknown,
  ) {}

  get isReplay(): boolean {
    return this.response.headers.get("idempotency-replayed") === "true";
  }

  /** Cluster time of a definite answer. */
  get stampMs(): number | undefined {
    return digits(this.response.headers.get("holdfast-stamp"));
  }

  /** A date is ignored, because it would need the wall clock. */
  get retryAfterMs(): number | undefined {
    const seconds = digits(this.response.headers.get("retry-after"));
    return seconds === undefined ? undefined : seconds * 1000;
  }

  /** The problem of an answer other than 2xx. Its type is `about:blank` if a proxy answered. */
  get problem(): Problem {
    const { status } = this.response;
    return isProblem(this.body) ? { ...this.body, status } : { type: "about:blank", title: `HTTP status ${status}`, status };
  }
}

/** The beginning of a feed. Its reader closes the connection. */
export class Stream extends Reply {
  constructor(
    node: string,
    override readonly response: Response,
    readonly connection: Connection,
  ) {
    super(node, response, undefined);
  }
}

/** Why there is no answer. */
export class Fault {
  constructor(
    readonly detail: string,
    readonly maybeSent: boolean,
    readonly cause: unknown,
  ) {}
}

/** One request in progress. It ends with the caller's signal, after a time limit, or when it is closed. */
export class Connection {
  readonly #controller = new AbortController();
  #reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
  readonly close = (): void => {
    this.release();
    this.#controller.abort();
  };

  constructor(private readonly callers: AbortSignal | undefined) {
    callers?.throwIfAborted();
    callers?.addEventListener("abort", this.close);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  release(): void {
    this.callers?.removeEventListener("abort", this.close);
  }

  async within<T>(ms: number, work: () => Promise<T>): Promise<T> {
    const timer = timers.setTimeout(this.close, ms);
    try {
      return await work();
    } finally {
      timers.clearTimeout(timer);
    }
  }

  /** The next piece of the body. Undefined at its end. */
  async read(response: Response): Promise<Uint8Array | undefined> {
    this.#reader ??= response.body?.getReader();
    return (await this.#reader?.read())?.value;
  }
}

export function isFeed({ headers }: Request): boolean {
  return headers.accept === "text/event-stream";
}

/** Reads the whole answer, except that of a feed, which is a `Stream`. */
export async function send(fetcher: Fetcher, node: string, request: Request, timeoutMs: number, trust?: Trust): Promise<Reply | Fault> {
  const { operation, headers, body } = request;
  const connection = new Connection(request.signal);
  try {
    return await connection.within(timeoutMs, async () => {
      // Some frameworks keep the answers of reads, which would freeze cluster time. With "no-store" Chromium would repeat each preflight.
      // workerd refuses the value "default".
      const cache = operation.method === "GET" && ({ cache: "no-store" } as const);
      const init = { method: operation.method, headers, body, redirect: "manual", signal: connection.signal, ...cache, ...trust } as const;
      const response = await fetcher(node + request.target, init);
      if (response.ok && isFeed(request)) return new Stream(node, response, connection);
      const reply = new Reply(node, response, parse(await gather(response, connection)));
      connection.release();
      return reply;
    });
  } catch (error) {
    const isLate = connection.signal.aborted;
    connection.close();
    request.signal?.throwIfAborted();
    const signal = frameworkSignal(error);
    if (signal) throw signal;
    return isLate ? lateness(node) : faultOf(node, error);
  }
}

export function lateness(node: string): Fault {
  return new Fault(`${node} did not answer in time`, true, undefined);
}

/** Without `instanceof`: under Jest, Node's errors belong to another realm. */
export function faultOf(node: string, error: unknown): Fault {
  const cause = isObject(error) && isObject(error.cause) ? error.cause : error;
  const why = String((isObject(cause) && cause.message) || cause);
  if (failedToConnect(cause)) return new Fault(`${node} cannot be reached: ${why}`, false, error);
  return new Fault(`the connection to ${node} failed: ${why}`, true, error);
}

async function gather(response: Response, connection: Connection): Promise<string> {
  const decoder = new TextDecoder();
  let [text, bytes] = ["", 0];
  for (let piece = await connection.read(response); piece; piece = await connection.read(response)) {
    bytes += piece.length;
    if (bytes > MAX_ANSWER_BYTES) throw new RangeError("the answer is too long");
    text += decoder.decode(piece, { stream: true });
  }
  return text;
}

/** Only Node says so. In a browser every failed request may have been sent. */
function failedToConnect(error: unknown): boolean {
  if (!isObject(error)) return false;
  if (Array.isArray(error.errors)) return error.errors.length > 0 && error.errors.every(failedToConnect);
  const handshake = /^UND_ERR_CONNECT_TIMEOUT$|^ERR_TLS_CERT_|^CERT_|_CERT(_IN_CHAIN|_LOCALLY)?$|^UNABLE_TO_VERIFY_LEAF_SIGNATURE$/;
  return error.syscall === "connect" || error.syscall === "getaddrinfo" || handshake.test(String(error.code));
}

export function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function hasFields(value: unknown, fields: readonly string[]): boolean {
  return isObject(value) && fields.every((field) => field in value);
}

export function isProblem(value: unknown): value is Problem {
  if (!isObject(value) || typeof value.type !== "string") return false;
  return [value.retry_after_ms, value.stamp_ms].every((ms) => typeof (ms ?? 0) === "number");
}

function digits(text: string | null): number | undefined {
  return text !== null && /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}
