// Rounds of drand's network quicknet as the beacon of a draw. A node checks the number of a round, but takes the word `drand` as free text.

import { UsageError } from "./errors.js";
import type { SetLine } from "./types.js";

const SHORTHAND = "drand";
const ROUND = /^drand:quicknet:\d+$/;
const [FIRST_ROUND_MS, PERIOD_MS] = [1_692_803_367_000, 3_000];
/** The time to publish the frozen board. */
const MARGIN_MS = 600_000;

/** Whether the settings name drand, and lack the format that makes a node check its number. */
export function needsRound({ beacon, beacon_format, draw_at }: SetLine): boolean {
  return !!draw_at && !beacon_format && (beacon === SHORTHAND || ROUND.test(beacon ?? ""));
}

/** With that format. The word becomes the first round that is at least ten minutes after the draw. */
export function withRound(line: SetLine): SetLine {
  const drawMs = new Date(line.draw_at ?? Number.NaN).getTime();
  if (Number.isNaN(drawMs)) throw new UsageError("draw_at must be a time such as 2040-11-20T11:30:00Z.");
  const round = 1 + Math.max(0, Math.ceil((drawMs + MARGIN_MS - FIRST_ROUND_MS) / PERIOD_MS));
  return { ...line, beacon: line.beacon === SHORTHAND ? `drand:quicknet:${round}` : line.beacon, beacon_format: "hex:96" };
}
