// Nodes that answer by a script and remember their requests.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { AdjustStock, CreateLine, CreateOrder, PlanRow, Problem, SetLine } from "../src/index.js";

export interface Answer {
  status: number;
  headers?: Record<string, string>;
  json?: unknown;
  text?: string;
}

export interface Call {
  call: string;
  key: string;
  keys: string[];
  id: string;
  sku: string;
  buyer: string;
  payment: string;
  from?: number;
  count: number;
  line: CreateLine;
  rows: PlanRow[];
  seats: string[];
  journey: [from: string, to: string];
  with?: Partial<CreateOrder> & { reseat?: boolean };
  until: string;
  since: string;
  position: string | null;
  fails?: string;
  functions?: ("part" | "record")[];
  adjustment: AdjustStock;
  forget_names?: boolean;
  at_least_ms?: number;
  cancel?: boolean;
  expect: unknown;
}

export interface Scenario {
  name: string;
  settings?: { key?: string; attempt_timeout_ms?: number; retry_burst?: number; max_puzzle_bits?: number };
  time?: string;
  nodes: ("down" | string[])[];
  calls: Call[];
  requests: unknown[];
  joined?: Partial<Scenario>;
}

export interface JoinedScenario extends Pick<Scenario, "name" | "settings" | "time"> {
  together: Call[];
  calls?: Call[];
  steps: Record<string, string[]>;
  whole?: string;
  headers?: Record<string, string>;
  seen: Record<string, string[]>;
}

export interface Seen {
  line: string;
  headers: Record<string, string | string[] | undefined>;
  body: unknown;
  /** It came as an item of a joined request. */
  isJoined?: boolean;
}

export interface ScriptedNode {
  url: string;
  /** All requests except those for the time. */
  seen: Seen[];
}

/** The name of an answer, `lose`, `hang`, or anything else that a node may do. */
export type Step = string | ((response: ServerResponse) => void);

export const NOW_MS = 1_000_000;
export const ORDER = { buyer: "ann", lines: [{ sku: "tee", quantity: 1 }] };
/** The tests run at the top of the repository. */
export const FILE: {
  answers: Record<string, Answer>;
  scenarios: Scenario[];
  sdk_scenarios: Scenario[];
  joined_scenarios: JoinedScenario[];
  beacons: { name: string; line: SetLine; present?: string; sent?: Partial<SetLine> }[];
} = JSON.parse(readFileSync("sdk/scenarios.json", "utf8"));

/** A node that follows `steps` and then repeats the last one. All items of a joined request get the same step. */
export async function node(test: TestContext, steps: Step[], time = "time"): Promise<ScriptedNode> {
  const seen: Seen[] = [];
  const follow = (calls: Seen[], response: ServerResponse) => {
    const step = steps[seen.length] ?? steps.at(-1) ?? "lose";
    seen.push(...calls);
    const answer = typeof step === "string" ? FILE.answers[step] : undefined;
    const result = calls[0]?.isJoined && answer && resultOf(answer);
    if (!result) return act(step, response);
    const { "retry-after": _, "idempotency-replayed": __, ...headers } = answer.headers ?? {};
    response.writeHead(200, headers).end(JSON.stringify({ results: calls.map(() => result) }));
  };
  return { url: await serve(test, follow, time), seen };
}

/** The URL of a node that tells the time, and leaves the calls of each other request to `handle`. It stops with the test. */
export async function serve(test: TestContext, handle: (calls: Seen[], response: ServerResponse) => void, time = "time"): Promise<string> {
  const server = createServer(async (request, response) => {
    const body = await text(request).catch(() => "");
    if (request.url === "/v1/time") return act(time, response);
    handle(callsOf({ line: `${request.method} ${request.url}`, headers: request.headers, body: body ? JSON.parse(body) : null }), response);
  });
  test.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The single requests that a request stands for. */
function callsOf(request: Seen): Seen[] {
  const { joined, orders = [], confirms } = (request.body ?? {}) as { joined?: true } & Record<string, Record<string, string>[]>;
  if (request.line === "POST /v1/orders/confirms" && confirms) {
    return confirms.map(({ id, ...body }) => ({ line: `POST /v1/orders/${id}/confirm`, headers: request.headers, body, isJoined: true }));
  }
  if (request.line !== "POST /v1/orders/batch" || !joined) return [request];
  return orders.map(({ idempotency_key: key = "", ...body }) => {
    const headers = { ...request.headers, "idempotency-key": key.startsWith('"') ? JSON.stringify(key) : key };
    return { line: "POST /v1/orders", headers, body, isJoined: true };
  });
}

/** The answer as one result of a joined request. Undefined if it is not that of a node. */
export function resultOf({ status, headers = {}, json }: Answer): object | undefined {
  if (json === undefined) return undefined;
  if (status < 300) return { order: json, ...(headers["idempotency-replayed"] && { replayed: true }) };
  if (!(json as Problem).type?.startsWith("urn:")) return undefined;
  const [stamp, wait] = [headers["holdfast-stamp"], headers["retry-after"]];
  return { problem: { ...(wait && { retry_after_ms: 1000 * Number(wait) }), ...json, ...(stamp && { stamp_ms: Number(stamp) }) } };
}

/** The port of a connection's own end: no other test can get it, and nothing listens there. */
export async function down(test: TestContext): Promise<ScriptedNode> {
  const socket = connect({ port: Number(new URL((await node(test, [])).url).port), host: "127.0.0.1", localAddress: "127.0.0.1" });
  test.after(() => socket.destroy());
  await once(socket, "connect");
  return { url: `http://127.0.0.1:${socket.on("error", () => {}).localPort}`, seen: [] };
}

export function act(step: Step | Answer, response: ServerResponse): void {
  if (typeof step === "function") step(response);
  else if (step === "lose") response.destroy();
  else if (step !== "hang") {
    const answer = typeof step === "string" ? (FILE.answers[step] as Answer) : step;
    response.writeHead(answer.status, answer.headers).end(answer.text ?? JSON.stringify(answer.json));
  }
}
