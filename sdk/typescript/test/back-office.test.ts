// What the calls of staff send, and where.

import assert from "node:assert/strict";
import type { ServerResponse } from "node:http";
import { it } from "node:test";
import { Holdfast, UsageError } from "../src/index.js";
import { act, down, FILE, node, ORDER, type Step } from "./script.js";

it("an entered order goes to an admin listener that is up, also under fake timers", async (test) => {
  const { orders } = new Holdfast({ admin: [(await down(test)).url, (await node(test, ["held"])).url], attemptTimeoutMs: 5000 });
  test.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  assert.equal((await orders.create({ ...ORDER, entered: {} })).buyer, "ann");
});

it("the export of a report outlasts a percentage that repeats", async (test) => {
  const pages = [...Array(2).fill({ csv: "", rows: 0, next: "7" }), { csv: "sold", rows: 1 }];
  const { url } = await node(test, pages.map((page): Step => (response) => response.end(JSON.stringify(page))));
  let csv = "";
  for await (const page of new Holdfast({ admin: url, attemptTimeoutMs: 5000 }).exports.report({ sku: "tee" })) csv += page.csv;
  assert.equal(csv, "sold");
});

for (const { name, line, present, sent } of FILE.beacons) {
  it(`a beacon: ${name}`, async (test) => {
    const board = (response: ServerResponse) => response.end(JSON.stringify({ ...Object(FILE.answers.board?.json), draw: { beacon: present } }));
    const answer: Step = (response) => (present || response.req.method === "PUT" ? board(response) : act("unknown sku", response));
    const { url, seen } = await node(test, [answer]);
    const set = new Holdfast({ admin: url, attemptTimeoutMs: 5000 }).lines.set("tee", line);
    await (sent ? set : assert.rejects(set, UsageError));
    assert.deepEqual(seen.at(-1)?.body, sent ? { ...line, ...sent } : undefined);
  });
}
