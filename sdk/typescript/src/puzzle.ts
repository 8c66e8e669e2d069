// Solves the puzzle that takes one order past a rate limit.

import { subtle, utf8 } from "./crypto.js";
import { MAX_PUZZLE_BITS } from "./limits.js";
import { type CallOptions, only, whole } from "./options.js";
import type { Puzzle } from "./types.js";

/** Hashes that are asked for together. One at a time would mostly wait. */
const ROUND = 128;

/** The value for the header `Holdfast-Solution`. Each bit doubles the work. A client with `maxPuzzleBits` does this by itself. */
export async function solvePuzzle(puzzle: Puzzle, options: CallOptions = {}): Promise<string> {
  return String(await search(puzzle, () => true, only(options, "signal").signal));
}

export async function search(puzzle: Puzzle, hasTime: () => boolean, signal: AbortSignal | undefined): Promise<string | undefined> {
  const bits = whole("bits", puzzle.bits, 0, MAX_PUZZLE_BITS);
  for (let first = 0; hasTime(); first += ROUND) {
    signal?.throwIfAborted();
    const round = Array.from({ length: ROUND }, (_, step) => subtle().digest("SHA-256", utf8(`${puzzle.challenge}${first + step}`)));
    const found = (await Promise.all(round)).findIndex((hash) => Math.clz32(new DataView(hash).getUint32(0)) >= bits);
    if (found >= 0) return String(first + found);
  }
  return undefined;
}
