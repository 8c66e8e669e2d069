// What the scenarios do not say about seats.

import assert from "node:assert/strict";
import { it } from "node:test";
import { blockedSeats, freeSeats, ProtocolError, UsageError } from "../src/index.js";

const PLAN = { id: "ab12", rows: [{ name: "A", seats: ["1", "2"] }] };
const MAP = { sku: "gala", plan: "ab12", seats: 2, available: 1, index: 7, as_of_ms: 1, free: "Ag==" };

it("a map that does not fit the plan names no seats", () => {
  assert.deepEqual(freeSeats(PLAN, MAP), ["A-2"]);
  assert.throws(() => freeSeats({ ...PLAN, id: "cd34" }, MAP), UsageError);
  assert.throws(() => blockedSeats(PLAN, MAP), UsageError);
  for (const free of ["", "AgA=", "A!=="]) assert.throws(() => freeSeats(PLAN, { ...MAP, free }), ProtocolError);
});
