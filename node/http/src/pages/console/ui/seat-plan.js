// The names and places of a plan's seats. The console and the shop page share all files `seat-*.js`: run `.ci/bundle` after a change.
//
// A seat is known by its number, as in a map. Lengths are in seats: neighbours are 1 apart.

/** @typedef {{ name: string, seats: string[], at?: number[][] }} PlanRow */
/** @typedef {{ kind: string, text?: string, at?: number[], row?: string }} PlanLabel */
/** @typedef {{ rows: PlanRow[], labels?: PlanLabel[] }} Plan */
/** @typedef {PlanRow & { first: number, zone: string, own: string }} LaidRow `first` numbers its first seat. `own` lacks the zone. */
/** @typedef {{ left: number, top: number, right: number, bottom: number }} Box */
/** @typedef {{ text: string, at: number[], zone?: Box }} Sign The name of a zone, or a free text. */

const ROW_DISTANCE = 1.2;
/** Rows that share a name stand in one line up to this length. */
const LONGEST_LINE = 130;
/** From the name of a zone to its first row. */
const SIGN_DISTANCE = 1.5;
const PITCH_SAMPLES = 31;
const WIDEST_LABEL = 4;
const LETTER_WIDTH = 0.3;

/** The bits of a map. @param {string} [base64] */
export const bitsOf = (base64 = "") => Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));

/** @param {Uint8Array} bits @param {number} seat */
export const hasSeat = (bits, seat) => ((bits[seat >> 3] >> (seat & 7)) & 1) === 1;

/** Such as 12, 12a, A, AA and W1. @param {string} part of a seat's name */
export const isNumbering = (part) => /^(\d{1,4}[A-Za-z]?|[A-Z]{1,3}\d{0,3})$/.test(part);

/** @template T, K @param {Iterable<T>} all @param {(one: T) => K} keyOf */
function groups(all, keyOf) {
  /** @type {Map<K, T[]>} */
  const found = new Map();
  for (const one of all) if (!found.get(keyOf(one))?.push(one)) found.set(keyOf(one), [one]);
  return found;
}

/** Zones and rows may contain hyphens, so a section of that name decides. @param {string} name @param {Set<unknown>} sections */
function zoneOf(name, sections) {
  const last = name.lastIndexOf("-");
  for (let cut = last; cut > 0; cut = name.lastIndexOf("-", cut - 1)) if (sections.has(name.slice(0, cut))) return name.slice(0, cut);
  return last < name.length - 1 ? name.slice(0, Math.max(last, 0)) : "";
}

/** Widens a box to a point and the room around it. @param {Box | undefined} box @param {number} x @param {number} y @returns {Box} */
const widened = (box, x, y, roomX = 0.5, roomY = 0.5) => ({
  left: Math.min(box?.left ?? Infinity, x - roomX),
  top: Math.min(box?.top ?? Infinity, y - roomY),
  right: Math.max(box?.right ?? -Infinity, x + roomX),
  bottom: Math.max(box?.bottom ?? -Infinity, y + roomY),
});

const cellOf = (/** @type {number} */ x, /** @type {number} */ y) => Math.floor(x) * 65537 + Math.floor(y);

export class Layout {
  /** @type {Map<number, number[]> | undefined} */
  #cells;
  #pitch = 1;

  /** @param {Plan} plan */
  constructor({ rows, labels = [] }) {
    const ofKind = (/** @type {string} */ wanted) => labels.filter(({ kind }) => kind === wanted);
    /** What buyers read for a row, and for its seats, by the row's name. */
    this.rowTexts = new Map(ofKind("row").map(({ row, text }) => [row, text]));
    this.seatTexts = new Map(ofKind("seats").map(({ row, text }) => [row, text]));
    this.sections = new Set(ofKind("section").map(({ text }) => text));
    this.count = 0;
    /** @type {LaidRow[]} */
    this.rows = rows.map((row) => {
      const [first, zone] = [this.count, zoneOf(row.name, this.sections)];
      this.count += row.seats.length;
      return { ...row, first, zone, own: row.name.slice(zone ? zone.length + 1 : 0) };
    });
    /** The parts of each row, which aisles separate. */
    this.named = groups(this.rows, ({ name }) => name);
    this.rowAt = new Uint32Array(this.count);
    for (const [at, { first, seats }] of this.rows.entries()) this.rowAt.fill(at, first, first + seats.length);
    this.x = new Float64Array(this.count);
    this.y = new Float64Array(this.count);
    this.#placeGiven();
    this.#placeInLines();
    this.signs = this.#signsOf(ofKind("section"));
    const [stage] = ofKind("stage");
    /** @type {{ text?: string, box: Box } | undefined} */
    this.stage = stage?.at && { text: stage.text, box: this.#stageAt(stage.at.map((length) => length / this.#pitch)) };
    this.box = this.#wholeBox();
  }

  /** @param {number} seat */
  rowOf(seat) {
    return this.rows[this.rowAt[seat]];
  }

  /** The name of a seat within its row. @param {number} seat */
  ownNameOf(seat) {
    const { seats, first } = this.rowOf(seat);
    return seats[seat - first];
  }

  /** The full name, by which orders know a seat. @param {number} seat */
  nameOf(seat) {
    return `${this.rowOf(seat).name}-${this.ownNameOf(seat)}`;
  }

  /** -1 if there is no such seat. Both parts of a name may contain hyphens. @param {string} name */
  numberOf(name) {
    for (let cut = name.indexOf("-"); cut >= 0; cut = name.indexOf("-", cut + 1)) {
      for (const { seats, first } of this.named.get(name.slice(0, cut)) ?? []) {
        const at = seats.indexOf(name.slice(cut + 1));
        if (at >= 0) return first + at;
      }
    }
    return -1;
  }

  /** What is written at the ends of a row. @param {LaidRow} row */
  labelOf({ name, own }) {
    const text = this.rowTexts.get(name) ?? own;
    // "Row 7" at each row would be noise.
    return text.endsWith(` ${own}`) ? own : text;
  }

  /** The angle of its row at a seat. @param {number} seat */
  slantAt(seat) {
    const [before, after] = [seat - 1, seat + 1].map((other) => (this.rowAt[other] === this.rowAt[seat] ? other : seat));
    return Math.atan((this.y[after] - this.y[before]) / (this.x[after] - this.x[before])) || 0;
  }

  /** The seat that covers a point, or -1. @param {number} x @param {number} y */
  seatAt(x, y, reach = 0.5) {
    this.#cells ??= groups(this.x.keys(), (seat) => cellOf(this.x[seat], this.y[seat]));
    let [found, least] = [-1, reach];
    for (let column = Math.floor(x - reach); column <= x + reach; column++) {
      for (let line = Math.floor(y - reach); line <= y + reach; line++) {
        for (const seat of this.#cells.get(cellOf(column, line)) ?? []) {
          const distance = Math.hypot(this.x[seat] - x, this.y[seat] - y);
          if (distance < least) [found, least] = [seat, distance];
        }
      }
    }
    return found;
  }

  /** Positions have any unit, so the usual distance to the nearest seat becomes 1. */
  #placeGiven() {
    const points = this.rows.flatMap((row) => row.at ?? []);
    if (!points.length) return;
    const nearest = (/** @type {number[]} */ from) =>
      points.reduce((least, to) => Math.min(least, (to[0] - from[0]) ** 2 + (to[1] - from[1]) ** 2 || Infinity), Infinity);
    const step = points.length / PITCH_SAMPLES;
    const samples = Float64Array.from({ length: PITCH_SAMPLES }, (_, at) => nearest(points[Math.floor(at * step)]));
    const usual = samples.sort()[PITCH_SAMPLES >> 1];
    if (usual < Infinity) this.#pitch = Math.sqrt(usual);
    for (const { at = [], first } of this.rows) {
      for (const [offset, [x, y]] of at.entries()) [this.x[first + offset], this.y[first + offset]] = [x / this.#pitch, y / this.#pitch];
    }
  }

  /** Rows without positions stand in lines below the others. Each zone is a block, or several if it has many lines. */
  #placeInLines() {
    const lines = [...this.named.values()].flatMap(linesOf);
    if (!lines.length) return;
    const margin = 2 * this.#gutter() + 1;
    const longest = (/** @type {typeof lines} */ some) => some.reduce((most, line) => Math.max(most, line.length), 0);
    const blocks = [...groups(lines, ({ parts }) => parts[0].zone).values()].flatMap((own) => {
      const columns = Math.max(Math.floor(Math.sqrt((1.5 * own.length * ROW_DISTANCE) / (longest(own) + margin))), 1);
      const size = own.length > 2 * longest(own) && own.length <= 30 ? own.length : Math.ceil(own.length / columns);
      return Array.from({ length: Math.ceil(own.length / size) }, (_, at) => own.slice(at * size, (at + 1) * size));
    });
    const sizes = blocks.map((block) => [longest(block) + margin, block.length * ROW_DISTANCE + 2 * SIGN_DISTANCE]);
    const widest = Math.sqrt(1.5 * sizes.reduce((area, [width, height]) => area + width * height, 0));
    const given = this.#boxOf(this.rows.filter(({ at }) => at?.length));
    const start = given?.left ?? 0;
    let [left, top] = [start, given ? given.bottom + 2 * SIGN_DISTANCE : 0];
    let bottom = top;
    for (const [at, block] of blocks.entries()) {
      const [width, height] = sizes[at];
      if (left > start && left - start + width / 2 > widest) [left, top] = [start, bottom];
      for (const [number, { parts, length }] of block.entries()) {
        let x = left + (width - length) / 2;
        for (const { first, seats } of parts) {
          for (const offset of seats.keys()) [this.x[first + offset], this.y[first + offset]] = [x + offset, top + number * ROW_DISTANCE];
          x += seats.length + 1;
        }
      }
      [left, bottom] = [left + width, Math.max(bottom, top + height)];
    }
  }

  /** Zones come first. One without a label gets its name above it. @param {PlanLabel[]} sections @returns {Sign[]} */
  #signsOf(sections) {
    const zones = groups(this.rows, ({ zone }) => zone);
    const texts = sections.flatMap(({ text, at }) => (text && at ? [{ text, at: at.map((length) => length / this.#pitch) }] : []));
    const written = new Map(texts.map(({ text, at }) => [text, at]));
    const named = [...zones].flatMap(([text, rows]) => {
      const zone = this.#boxOf(rows);
      if (!text || !zone) return [];
      const [x, y] = written.get(text) ?? [(zone.left + zone.right) / 2, zone.top - 1];
      // Above the ends of bent rows, a name would lie in the zone before.
      const below = rows.flatMap(({ first, seats }) => seats.map((_, at) => first + at)).filter((seat) => Math.abs(this.x[seat] - x) < 3);
      const front = below.reduce((least, seat) => Math.min(least, this.y[seat]), Infinity);
      return [{ text, zone, at: [x, y < zone.top && below.length ? front - SIGN_DISTANCE : y] }];
    });
    return [...named, ...texts.filter(({ text }) => !zones.has(text))];
  }

  /** A plan has only the middle of the stage. It lies across or upright, whichever leaves it more room. @param {number[]} middle */
  #stageAt([x, y]) {
    const { left = 0, top = 0, right = 0, bottom = 0 } = this.#boxOf(this.rows) ?? {};
    const size = Math.max(right - left, bottom - top);
    const depth = Math.max(size / 40, 0.8);
    const room = (/** @type {Float64Array} */ along, /** @type {Float64Array} */ across, /** @type {number[]} */ [a, b]) =>
      along.reduce((least, at, seat) => (Math.abs(across[seat] - b) < depth + 0.6 ? Math.min(least, Math.abs(at - a) - 1) : least), size);
    const [wide, tall] = [room(this.x, this.y, [x, y]), room(this.y, this.x, [y, x])];
    const length = Math.max(Math.min(Math.max(wide, tall), size / 4.5), 2);
    if (wide < length && tall > wide) return widened(undefined, x, y, depth, length);
    const isArena = wide < size && tall < size && y > top && y < bottom;
    return widened(undefined, x, y, length, isArena ? Math.max(Math.min(tall / 2, length * 0.6), depth) : depth);
  }

  #wholeBox() {
    const seats = this.#boxOf(this.rows) ?? widened(undefined, 0, 0);
    let box = { ...seats, left: seats.left - this.#gutter(), right: seats.right + this.#gutter() };
    for (const { text, at } of this.signs) box = widened(box, at[0], at[1], Math.min(text.length * LETTER_WIDTH, WIDEST_LABEL), 0.8);
    const { box: stage } = this.stage ?? {};
    return stage ? widened(widened(box, stage.left, stage.top, 0, 0), stage.right, stage.bottom, 0, 0) : box;
  }

  /** @param {LaidRow[]} rows */
  #boxOf(rows) {
    /** @type {Box | undefined} */
    let box;
    for (const { first, seats } of rows) for (const at of seats.keys()) box = widened(box, this.x[first + at], this.y[first + at]);
    return box;
  }

  /** Room for the name of a row. */
  #gutter() {
    return Math.min(this.rows.reduce((most, row) => Math.max(most, this.labelOf(row).length), 0) * LETTER_WIDTH, WIDEST_LABEL) + 0.5;
  }
}

/** The parts of a row that have no positions, with an aisle between them. @param {LaidRow[]} parts */
function linesOf(parts) {
  /** @type {{ parts: LaidRow[], length: number }[]} */
  const lines = [];
  for (const part of parts.filter(({ at }) => !at?.length)) {
    if (!lines.length || lines[lines.length - 1].length + part.seats.length > LONGEST_LINE) lines.push({ parts: [], length: -1 });
    lines[lines.length - 1].parts.push(part);
    lines[lines.length - 1].length += part.seats.length + 1;
  }
  return lines;
}
