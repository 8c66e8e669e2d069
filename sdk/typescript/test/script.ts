// Nodes that answer by a script and remember their requests.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { AdjustStock, CreateLine, CreateOrder, PlanRow } from "../src/index.js";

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
  with?: Partial<CreateOrder>;
  adjustment: AdjustStock;
  forget_names?: boolean;
  at_least_ms?: number;
  expect: unknown;
}

export interface Scenario {
  name: string;
  settings?: { key?: string; attempt_timeout_ms?: number; retry_burst?: number; max_puzzle_bits?: number };
  time?: string;
  nodes: ("down" | string[])[];
  calls: Call[];
  requests: unknown[];
}

export interface Seen {
  line: string;
  headers: Record<string, string | string[] | undefined>;
  body: unknown;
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
export const FILE: { answers: Record<string, Answer>; scenarios: Scenario[] } = JSON.parse(readFileSync("sdk/scenarios.json", "utf8"));

/** A node that follows `steps` and then repeats the last one. It stops with the test. */
export async function node(test: TestContext, steps: Step[], time = "time"): Promise<ScriptedNode> {
  const seen: Seen[] = [];
  const server = createServer(async (request, response) => {
    const body = await text(request).catch(() => "");
    if (request.url === "/v1/time") return act(time, response);
    seen.push({ line: `${request.method} ${request.url}`, headers: request.headers, body: body ? JSON.parse(body) : null });
    act(steps[seen.length - 1] ?? steps.at(-1) ?? "lose", response);
  });
  test.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, seen };
}

/** The port of a connection's own end: no other test can get it, and nothing listens there. */
export async function down(test: TestContext): Promise<ScriptedNode> {
  const socket = connect({ port: Number(new URL((await node(test, [])).url).port), host: "127.0.0.1", localAddress: "127.0.0.1" });
  test.after(() => socket.destroy());
  await once(socket, "connect");
  return { url: `http://127.0.0.1:${socket.on("error", () => {}).localPort}`, seen: [] };
}

export function act(step: Step, response: ServerResponse): void {
  if (typeof step === "function") step(response);
  else if (step === "lose") response.destroy();
  else if (step !== "hang") {
    const answer = FILE.answers[step] as Answer;
    response.writeHead(answer.status, answer.headers).end(answer.text ?? JSON.stringify(answer.json));
  }
}
