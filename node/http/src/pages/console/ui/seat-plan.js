// Draws a seating plan on a canvas, with zoom and pan. The console and the shop page share it: run `.ci/bundle` after a change.
//
// A seat is known by its number, as in a map. Lengths are in seats: neighbours are 1 apart. The canvas is only a picture, so each user of
// this module offers a way for the keyboard too.

/** @typedef {{ name: string, seats: string[], at?: number[][] }} PlanRow */
/** @typedef {PlanRow & { first: number, label: string }} LaidRow `first` is the number of its first seat. */
/** @typedef {{ fill: string, ink?: string, size?: number, mark?: string }} Tone `fill` and `ink` name CSS variables. */

const ROW_DISTANCE = 1.2;
/** Rows that share a name stand in one line up to this length. */
const LONGEST_LINE = 130;
const WIDEST_LABEL = 4;
const LETTER_WIDTH = 0.24;
const PITCH_SAMPLES = 31;
/** Pixels from seat to seat: from which seats are round, have names, or can be hit; to which a tap zooms; and the most. */
const SCALES = { round: 9, named: 20, mouse: 14, finger: 32, near: 44, most: 72 };
const TAP_SLACK_PX = 8;
const MARGIN_PX = 14;
const LABEL_PX = 13;

/** The bits of a map. @param {string} [base64] */
export const bitsOf = (base64 = "") => Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));

/** @param {Uint8Array} bits @param {number} seat */
export const hasSeat = (bits, seat) => ((bits[seat >> 3] >> (seat & 7)) & 1) === 1;

/** The names and places of a plan's seats. */
export class Layout {
  /** @param {{ rows: PlanRow[] }} plan */
  constructor(plan) {
    this.count = 0;
    /** @type {LaidRow[]} */
    this.rows = [];
    /** The parts of each row, which aisles separate. @type {Map<string, LaidRow[]>} */
    this.named = new Map();
    // A zone that all rows share would only take the room of seats.
    const zones = new Set(plan.rows.map(({ name }) => name.slice(0, name.lastIndexOf("-") + 1)));
    const [shared = ""] = zones.size === 1 ? zones : [];
    for (const row of plan.rows) {
      const laid = { ...row, first: this.count, label: row.name.slice(shared.length) || row.name };
      this.rows.push(laid);
      if (!this.named.get(row.name)?.push(laid)) this.named.set(row.name, [laid]);
      this.count += row.seats.length;
    }
    this.rowAt = new Uint32Array(this.count);
    for (const [at, { first, seats }] of this.rows.entries()) this.rowAt.fill(at, first, first + seats.length);
    this.x = new Float64Array(this.count);
    this.y = new Float64Array(this.count);
    this.width = 0;
    this.height = 0;
    this.#placeGiven();
    this.#placeInLines();
  }

  /** @param {number} seat */
  rowOf(seat) {
    return this.rows[this.rowAt[seat]];
  }

  /** The full name, by which orders know a seat. @param {number} seat */
  nameOf(seat) {
    const { name, seats, first } = this.rowOf(seat);
    return `${name}-${seats[seat - first]}`;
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

  /** Positions have any unit, so the usual distance to the nearest seat becomes 1. */
  #placeGiven() {
    const points = this.rows.flatMap((row) => row.at ?? []);
    if (!points.length) return;
    const nearest = (/** @type {number[]} */ from) =>
      points.reduce((least, to) => Math.min(least, (to[0] - from[0]) ** 2 + (to[1] - from[1]) ** 2 || Infinity), Infinity);
    const step = points.length / PITCH_SAMPLES;
    const samples = Float64Array.from({ length: PITCH_SAMPLES }, (_, at) => nearest(points[Math.floor(at * step)]));
    const usual = samples.sort()[PITCH_SAMPLES >> 1];
    const pitch = usual < Infinity ? Math.sqrt(usual) : 1;
    const [left, top] = [0, 1].map((axis) => points.reduce((least, point) => Math.min(least, point[axis]), Infinity));
    const gutter = this.#gutter();
    for (const { at = [], first } of this.rows) {
      for (const [offset, [x, y]] of at.entries()) this.#put(first + offset, (x - left) / pitch + gutter, (y - top) / pitch);
    }
    this.width += gutter;
  }

  /** Rows without positions stand in lines below the others, and in several columns if they are many. */
  #placeInLines() {
    /** @type {{ parts: LaidRow[], length: number }[]} */
    const lines = [];
    for (const parts of this.named.values()) {
      for (const [at, part] of parts.filter((row) => !row.at?.length).entries()) {
        if (at === 0 || lines[lines.length - 1].length + part.seats.length > LONGEST_LINE) lines.push({ parts: [], length: -1 });
        lines[lines.length - 1].parts.push(part);
        lines[lines.length - 1].length += part.seats.length + 1;
      }
    }
    const longest = lines.reduce((most, line) => Math.max(most, line.length), 0);
    const gutter = this.#gutter();
    const columnWidth = gutter + longest + 1;
    const columns = Math.max(Math.floor(Math.sqrt((1.5 * lines.length * ROW_DISTANCE) / columnWidth)), 1);
    const perColumn = Math.ceil(lines.length / columns);
    const top = this.height && this.height + 1;
    for (const [at, { parts, length }] of lines.entries()) {
      let x = Math.floor(at / perColumn) * columnWidth + gutter + (longest - length) / 2;
      for (const { first, seats } of parts) {
        for (const offset of seats.keys()) this.#put(first + offset, x + offset, top + (at % perColumn) * ROW_DISTANCE);
        x += seats.length + 1;
      }
    }
  }

  /** Room for the name of a row. */
  #gutter() {
    return this.rows.reduce((most, row) => Math.max(most, labelWidth(row)), 0) + 0.2;
  }

  /** @param {number} seat @param {number} x @param {number} y */
  #put(seat, x, y) {
    this.x[seat] = x + 0.5;
    this.y[seat] = y + 0.5;
    this.width = Math.max(this.width, x + 1);
    this.height = Math.max(this.height, y + 1);
  }
}

const labelWidth = (/** @type {LaidRow} */ row) => Math.min((row.label.length + 1) * LETTER_WIDTH, WIDEST_LABEL);

/** A layout on a canvas, whose size comes from CSS. Names of rows have the canvas's `color`. */
export class PlanView {
  /** Pixels from seat to seat; 0 shows the whole plan. */
  #scale = 0;
  #centre = { x: 0, y: 0 };
  /** @type {Map<number, { x: number, y: number }>} */
  #pointers = new Map();
  /** How far the pointers have moved since the first went down. */
  #travel = 0;
  #frame = 0;
  #ended = new AbortController();
  #resizes = new ResizeObserver(() => this.#redraw());

  /**
   * @param {HTMLCanvasElement} canvas @param {Layout} layout
   * @param {Tone[]} tones Later ones lie on top. With `ink` a seat shows its name or `mark`.
   * @param {(seat: number, event: PointerEvent) => void} tapped A tap on seats that are too small to hit zooms in instead.
   */
  constructor(canvas, layout, tones, tapped) {
    this.canvas = canvas;
    this.layout = layout;
    this.tones = tones;
    this.toneAt = new Uint8Array(layout.count);
    const { signal } = this.#ended;
    canvas.addEventListener("pointerdown", (event) => this.#press(event), { signal });
    canvas.addEventListener("pointermove", (event) => this.#move(event), { signal });
    canvas.addEventListener("pointerup", (event) => this.#lift(event, tapped), { signal });
    canvas.addEventListener("pointercancel", (event) => this.#pointers.delete(event.pointerId), { signal });
    canvas.addEventListener("wheel", (event) => this.#roll(event), { signal, passive: false });
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.#redraw(), { signal });
    this.#resizes.observe(canvas);
  }

  /** Gives each seat one of the tones, by its index. @param {(seat: number) => number} toneOf */
  paint(toneOf) {
    for (let seat = 0; seat < this.layout.count; seat++) this.toneAt[seat] = toneOf(seat);
    this.#redraw();
  }

  /** @param {number} factor @param {{ x: number, y: number }} [around] The pixel that stays in its place, counted from the middle. */
  zoom(factor, around = { x: 0, y: 0 }) {
    const { scale, x, y } = this.#camera();
    const next = Math.max(Math.min(scale * factor, SCALES.most), this.#wholeScale());
    this.#look(next, x + around.x / scale - around.x / next, y + around.y / scale - around.y / next);
  }

  showAll() {
    this.#look(0, 0, 0);
  }

  /** Brings a seat to the middle, large enough to tap. @param {number} seat */
  showSeat(seat) {
    const { scale } = this.#camera();
    this.#look(scale < SCALES.finger ? SCALES.near : scale, this.layout.x[seat], this.layout.y[seat]);
  }

  /** Frees the canvas for another view. */
  end() {
    this.#ended.abort();
    this.#resizes.disconnect();
    cancelAnimationFrame(this.#frame);
  }

  #wholeScale() {
    const fitting = (/** @type {number} */ pixels, /** @type {number} */ seats) => Math.max(pixels - 2 * MARGIN_PX, 1) / seats;
    const { canvas, layout } = this;
    return Math.min(fitting(canvas.clientWidth, layout.width), fitting(canvas.clientHeight, layout.height), SCALES.near);
  }

  /** The scale, and the point in the middle. The plan cannot leave the canvas. */
  #camera() {
    const scale = Math.max(this.#scale, this.#wholeScale());
    const within = (/** @type {number} */ wanted, /** @type {number} */ pixels, /** @type {number} */ seats) => {
      const half = Math.min((pixels / 2 - MARGIN_PX) / scale, seats / 2);
      return Math.max(half, Math.min(wanted, seats - half));
    };
    const { canvas, layout } = this;
    const { x, y } = this.#centre;
    return { scale, x: within(x, canvas.clientWidth, layout.width), y: within(y, canvas.clientHeight, layout.height) };
  }

  /** @param {number} scale @param {number} x @param {number} y */
  #look(scale, x, y) {
    this.#scale = scale > this.#wholeScale() ? scale : 0;
    this.#centre = { x, y };
    this.#redraw();
  }

  /** Pixels from the middle of the canvas. @param {MouseEvent} event */
  #pointOf({ clientX, clientY }) {
    const { left, top, width, height } = this.canvas.getBoundingClientRect();
    return { x: clientX - left - width / 2, y: clientY - top - height / 2 };
  }

  /** @param {PointerEvent} event */
  #press(event) {
    if (event.button) return;
    this.#travel = this.#pointers.size ? Infinity : 0;
    this.#pointers.set(event.pointerId, this.#pointOf(event));
    this.canvas.setPointerCapture(event.pointerId);
  }

  /** One pointer drags. With two, the other is the fixed point of a zoom. @param {PointerEvent} event */
  #move(event) {
    const [from, to] = [this.#pointers.get(event.pointerId), this.#pointOf(event)];
    if (!from) return;
    this.#pointers.set(event.pointerId, to);
    this.#travel += Math.hypot(to.x - from.x, to.y - from.y);
    const other = Array.from(this.#pointers.values()).find((point) => point !== to);
    const { scale, x, y } = this.#camera();
    if (!other) return this.#look(scale, x - (to.x - from.x) / scale, y - (to.y - from.y) / scale);
    const [before, after] = [from, to].map((point) => Math.max(Math.hypot(point.x - other.x, point.y - other.y), 1));
    this.zoom(after / before, other);
  }

  /** @param {PointerEvent} event @param {(seat: number, event: PointerEvent) => void} tapped */
  #lift(event, tapped) {
    if (!this.#pointers.delete(event.pointerId) || this.#travel > TAP_SLACK_PX) return;
    const point = this.#pointOf(event);
    const { scale, x, y } = this.#camera();
    const { seat, distance } = this.#nearest(x + point.x / scale, y + point.y / scale);
    if (scale < (event.pointerType === "mouse" ? SCALES.mouse : SCALES.finger)) this.showSeat(seat);
    else if (distance < 0.75) tapped(seat, event);
  }

  /** Over the whole plan the wheel scrolls the page, unless it is a pinch. @param {WheelEvent} event */
  #roll(event) {
    if (!this.#scale && !event.ctrlKey) return;
    event.preventDefault();
    this.zoom(2 ** Math.max(-0.5, Math.min(-event.deltaY / (event.deltaMode ? 6 : 100), 0.5)), this.#pointOf(event));
  }

  /** @param {number} x @param {number} y */
  #nearest(x, y) {
    let [seat, least] = [0, Infinity];
    for (let other = 0; other < this.layout.count; other++) {
      const square = (this.layout.x[other] - x) ** 2 + (this.layout.y[other] - y) ** 2;
      if (square < least) [seat, least] = [other, square];
    }
    return { seat, distance: Math.sqrt(least) };
  }

  #redraw() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
    });
  }

  #draw() {
    const { canvas, layout } = this;
    const { clientWidth: width, clientHeight: height } = canvas;
    const pen = canvas.getContext("2d");
    if (!pen || !width || !height) return;
    // A finger on the whole plan scrolls the page.
    canvas.style.touchAction = this.#scale ? "none" : "pan-y";
    canvas.width = Math.round(width * devicePixelRatio);
    canvas.height = Math.round(height * devicePixelRatio);
    const { scale, x, y } = this.#camera();
    pen.scale(devicePixelRatio, devicePixelRatio);
    const place = (/** @type {number} */ seat) => [(layout.x[seat] - x) * scale + width / 2, (layout.y[seat] - y) * scale + height / 2];
    /** @type {number[][]} */
    const visible = this.tones.map(() => []);
    const [reachX, reachY] = [width / 2 / scale + WIDEST_LABEL + 1, height / 2 / scale + 1];
    for (let seat = 0; seat < layout.count; seat++) {
      if (Math.abs(layout.x[seat] - x) < reachX && Math.abs(layout.y[seat] - y) < reachY) visible[this.toneAt[seat]].push(seat);
    }
    const style = getComputedStyle(canvas);
    Object.assign(pen, { font: `600 ${scale * 0.36}px ${style.fontFamily}`, textAlign: "center", textBaseline: "middle" });
    for (const [at, { fill, ink, size = 0.86, mark }] of this.tones.entries()) {
      pen.fillStyle = style.getPropertyValue(fill);
      // Marked seats stay visible in a stadium. Gaps of less than a pixel would only shimmer.
      const side = Math.max(scale < 3 ? scale * 1.2 : scale * size, mark ? 7 : 0);
      for (const seat of visible[at]) drawSeat(pen, place(seat), side, scale >= SCALES.round);
      if (!ink || scale < SCALES.named) continue;
      pen.fillStyle = style.getPropertyValue(ink);
      for (const seat of visible[at]) {
        const [{ seats, first }, [left, top]] = [layout.rowOf(seat), place(seat)];
        pen.fillText(mark ?? seats[seat - first], left, top + scale * 0.02, side * 0.9);
      }
    }
    if (scale >= SCALES.named) this.#drawLabels(pen, visible.flat(), place, scale);
  }

  /**
   * Writes the name of a row along it: before its left end unless seats are there, or on a tag where the row enters the canvas.
   * @param {CanvasRenderingContext2D} pen @param {number[]} visible @param {(seat: number) => number[]} place @param {number} scale
   */
  #drawLabels(pen, visible, place, scale) {
    const { x, y } = this.layout;
    const style = getComputedStyle(this.canvas);
    const sides = [this.canvas.clientWidth, this.canvas.clientHeight];
    const isInside = (/** @type {number} */ seat) => place(seat).every((pixel, axis) => pixel >= 0 && pixel <= sides[axis]);
    Object.assign(pen, { font: `600 ${Math.min(scale * 0.36, LABEL_PX)}px ${style.fontFamily}`, fillStyle: style.color });
    for (const row of new Set(visible.map((seat) => this.layout.rowOf(seat)))) {
      const seats = row.seats.map((_, at) => row.first + at);
      if (x[row.first + seats.length - 1] < x[row.first]) seats.reverse();
      const at = seats.findIndex(isInside);
      if (at < 0) continue;
      const [seat, from, to] = [seats[at], seats[Math.max(at - 1, 0)], seats[Math.max(at, 1)] ?? row.first];
      const angle = Math.atan2(y[to] - y[from], x[to] - x[from]);
      const way = [Math.cos(angle), Math.sin(angle)];
      const isInTheWay = (/** @type {number} */ other) => {
        const [dx, dy] = [x[other] - x[seat], y[other] - y[seat]];
        const before = -dx * way[0] - dy * way[1];
        return Math.abs(dy * way[0] - dx * way[1]) < 0.6 && before > 0 && before < labelWidth(row) + 1.6;
      };
      const [left, top] = place(seat);
      pen.save();
      pen.translate(left, top);
      pen.rotate(angle);
      if (at > 0) {
        const toEdges = [left, top].map((pixel, axis) => (way[axis] < 0 ? sides[axis] - pixel : pixel) / Math.abs(way[axis]) || 0);
        drawTag(pen, row.label, -Math.min(...toEdges), labelWidth(row) * scale, style.getPropertyValue("--card"));
      } else if (!visible.some(isInTheWay)) {
        pen.textAlign = "right";
        pen.fillText(row.label, -scale * 0.65, 0, labelWidth(row) * scale);
      }
      pen.restore();
    }
  }
}

/** @param {CanvasRenderingContext2D} pen @param {string} text @param {number} left @param {number} widest @param {string} paper */
function drawTag(pen, text, left, widest, paper) {
  const [width, ink] = [Math.min(pen.measureText(text).width, widest) + 10, pen.fillStyle];
  pen.fillStyle = paper;
  pen.fillRect(left, -0.7 * LABEL_PX, width, 1.4 * LABEL_PX);
  pen.fillStyle = ink;
  pen.fillText(text, left + width / 2, 0, widest);
}

/** @param {CanvasRenderingContext2D} pen @param {number[]} middle @param {number} side @param {boolean} isRound */
function drawSeat(pen, [x, y], side, isRound) {
  if (!isRound) return pen.fillRect(x - side / 2, y - side / 2, side, side);
  pen.beginPath();
  pen.arc(x, y, side / 2, 0, 2 * Math.PI);
  pen.fill();
}
