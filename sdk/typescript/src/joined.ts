// The wire form of joined calls: which calls have one, their common request, and each call's part of its response.

import { MAX_JOINED_ID_LENGTH } from "./limits.js";
import { prepare, type Request } from "./request.js";
import { isObject, isProblem, Reply } from "./transport.js";

/** Calls of one kind can share a request. */
export interface Kind {
  /** The call as an item of that request. Undefined if it must go alone. */
  item(request: Request): string | undefined;
  operation: "createOrders" | "confirmOrders";
  /** The body up to its first item. */
  opening: string;
}

/** An order with any other field goes alone, also with a wrong one, for which a node would refuse the whole request. */
const JOINED_FIELDS = new Set(["buyer", "lines", "confirm", "hold_ttl_ms", "reference", "metadata", "presale", "paid"]);
const TEXT = String.raw`"(?:[^"\\]|\\.)*"`;
/** JSON has each field once, so three fields are all of a line. Sixteen such amounts stay below the largest sum. */
const PAID_LINE = String.raw`\{(?:(?:"sku":${TEXT}|"quantity":[1-9]\d{0,2}|"amount":\d{1,11}),?){3}\}`;
const PAID = String.raw`\{(?:(?:"amount":\d{1,13}|"lines":\[(?:${PAID_LINE},?){0,16}\]),?){1,2}\}`;
/** The same for a confirm: its fields with values of the right types. */
const PLAIN_CONFIRM = new RegExp(String.raw`^\{(?:(?:"payment":${TEXT}|"paid":${PAID}|"if_units":\d{1,9}|"reseat":(?:true|false))[,}])+$`);

export const CREATES: Kind = {
  item({ body = "", subject, idempotencyKey }) {
    const isPlain = "buyer" in subject && Object.keys(subject).every((field) => JOINED_FIELDS.has(field));
    return isPlain ? `{"idempotency_key":${JSON.stringify(idempotencyKey)},${body.slice(1)}` : undefined;
  },
  operation: "createOrders",
  opening: '{"joined":true,"orders":[',
};

export const CONFIRMS: Kind = {
  item({ body = "{}", subject }) {
    if (String(subject.id).length > MAX_JOINED_ID_LENGTH) return undefined;
    const id = `{"id":${JSON.stringify(subject.id)}`;
    if (body === "{}") return `${id}}`;
    return PLAIN_CONFIRM.test(body) ? `${id},${body.slice(1)}` : undefined;
  },
  operation: "confirmOrders",
  opening: '{"confirms":[',
};

/** It has no body yet. */
export function joinedRequest(kind: Kind, signal: AbortSignal | undefined): Request {
  return prepare(kind.operation, { headers: { "content-type": "application/json" } }, { signal });
}

export function joinedBody(kind: Kind, items: string[]): string {
  return `${kind.opening}${items.join(",")}]}`;
}

/** What each call would have got alone. Undefined unless the response has a result for each. */
export function split(whole: Reply, count: number): Reply[] | undefined {
  const results = whole.response.status === 200 && isObject(whole.body) && whole.body.results;
  if (!Array.isArray(results) || results.length !== count) return undefined;
  return results.map((result: unknown) => {
    const { order, problem, replayed } = isObject(result) ? result : ({} as Record<string, unknown>);
    if (!isProblem(problem) || !((problem.status ?? 0) >= 400)) return new Part(whole, 200, order, replayed === true, undefined);
    const { stamp_ms: stampMs, ...single } = problem;
    return new Part(whole, Number(problem.status), single, false, stampMs ?? undefined);
  });
}

/** The response's headers say how it was delivered. Its stamp is not that of each result. */
class Part extends Reply {
  constructor(
    whole: Reply,
    status: number,
    body: unknown,
    private readonly replayed: boolean,
    private readonly stamp: number | undefined,
  ) {
    super(whole.node, status === 200 ? whole.response : { ok: false, status, headers: whole.response.headers }, body);
  }

  override get isReplay(): boolean {
    return this.replayed;
  }

  override get stampMs(): number | undefined {
    return this.stamp;
  }

  override get retryAfterMs(): undefined {
    return undefined;
  }
}
