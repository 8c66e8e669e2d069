// The arithmetic of a draw, as docs/reference/draw-proof.md gives it. Browsers have SHA-256 only with https.

const SHUFFLE_ROUNDS = 90;
export const ROLL_PAGE = 1000;

export const canHash = () => Boolean(crypto.subtle);

/** @param {string} hex */
export const bytesOf = (hex) => hex.match(/../g)?.map((pair) => Number.parseInt(pair, 16)) ?? [];

/** @param {number[]} bytes */
export const sha256 = async (bytes) => new Uint8Array(await crypto.subtle.digest("SHA-256", Uint8Array.from(bytes)));

/** The shuffle, backwards. @param {number} ticket @param {number} drawn @param {string} seed */
export async function rankOf(ticket, drawn, seed) {
  let at = ticket;
  for (let round = SHUFFLE_ROUNDS - 1; round >= 0 && ticket < drawn; round--) {
    const start = [...bytesOf(seed), round];
    const pivot = Number(new DataView((await sha256(start)).buffer).getBigUint64(0, true) % BigInt(drawn));
    const other = (pivot + drawn - at) % drawn;
    const higher = Math.max(at, other);
    const coins = await sha256([...start, (higher >>> 8) & 255, (higher >>> 16) & 255, higher >>> 24, 0]);
    if ((coins[(higher & 255) >> 3] >> (higher & 7)) & 1) at = other;
  }
  return at;
}
