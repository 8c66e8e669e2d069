// A plan on a canvas, with zoom and pan. The canvas is only a picture, so each user of this module offers a way for the keyboard too.

import { Drawing, STRIP_PX } from "./seat-drawing.js";
import { darkScheme } from "./seat-tones.js";

/** @import { Camera, Wording } from "./seat-drawing.js" */
/** @import { Layout } from "./seat-plan.js" */
/** @import { Tone } from "./seat-tones.js" */

/** Pixels from seat to seat: from which a seat can be hit, to which a tap zooms, and the most. */
const SCALES = { mouse: 12, finger: 32, near: 44, most: 72 };
const TAP_SLACK_PX = 8;
const MARGIN_PX = 12;

/** A layout on a canvas, whose size comes from CSS. */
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
   * @param {HTMLCanvasElement} canvas @param {Layout} layout @param {Wording} wording
   * @param {(seat: number) => string} describe The text for a seat under the mouse.
   * @param {(seat: number) => void} [tapped] A tap on seats that are too small to hit zooms in instead.
   */
  constructor(canvas, layout, wording, describe, tapped) {
    this.canvas = canvas;
    this.layout = layout;
    this.wording = wording;
    /** @type {Tone[]} */
    this.toneAt = [];
    const { signal } = this.#ended;
    canvas.addEventListener("pointerdown", (event) => this.#press(event), { signal });
    canvas.addEventListener("pointermove", (event) => this.#move(event), { signal });
    canvas.addEventListener("mousemove", (event) => this.#hover(event, describe), { signal });
    canvas.addEventListener("pointerup", (event) => this.#lift(event, tapped), { signal });
    canvas.addEventListener("pointercancel", (event) => this.#pointers.delete(event.pointerId), { signal });
    canvas.addEventListener("wheel", (event) => this.#roll(event), { signal, passive: false });
  }

  /** Seats that look alike must get the same object. @param {(seat: number) => Tone} toneOf */
  paint(toneOf) {
    // Only now: a page that fails before it has something to show never ends its view.
    if (!this.toneAt.length) {
      darkScheme.addEventListener("change", () => this.#redraw(), { signal: this.#ended.signal });
      this.#resizes.observe(this.canvas);
    }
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
    const { left, top, right, bottom } = this.layout.box;
    return Math.min(fitting(this.canvas.clientWidth, right - left), fitting(this.canvas.clientHeight, bottom - top), SCALES.near);
  }

  /** The plan cannot leave the canvas. @returns {Camera} */
  #camera() {
    const scale = Math.max(this.#scale, this.#wholeScale());
    const within = (/** @type {number} */ wanted, /** @type {number} */ pixels, /** @type {number[]} */ [least, most]) => {
      const half = Math.min((pixels / 2 - MARGIN_PX - (this.#scale && STRIP_PX)) / scale, (most - least) / 2);
      return Math.max(least + half, Math.min(wanted, most - half));
    };
    const { left, top, right, bottom } = this.layout.box;
    const { x, y } = this.#centre;
    return { scale, x: within(x, this.canvas.clientWidth, [left, right]), y: within(y, this.canvas.clientHeight, [top, bottom]) };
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

  /** @param {PointerEvent} event @param {(seat: number) => void} [tapped] */
  #lift(event, tapped) {
    if (!this.#pointers.delete(event.pointerId) || this.#travel > TAP_SLACK_PX) return;
    const [x, y] = this.#spotOf(event);
    const seat = this.layout.seatAt(x, y, 0.75);
    if (this.#camera().scale < (event.pointerType === "mouse" ? SCALES.mouse : SCALES.finger)) this.showSeat(this.#nearest(x, y));
    else if (seat >= 0) tapped?.(seat);
  }

  /** @param {MouseEvent} event @param {(seat: number) => string} describe */
  #hover(event, describe) {
    const [x, y] = this.#spotOf(event);
    const seat = this.layout.seatAt(x, y, 0.75);
    this.canvas.title = seat < 0 ? "" : describe(seat);
  }

  /** The point of the plan under a pointer. @param {MouseEvent} event */
  #spotOf(event) {
    const [point, { scale, x, y }] = [this.#pointOf(event), this.#camera()];
    return [x + point.x / scale, y + point.y / scale];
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
    return seat;
  }

  #redraw() {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
    });
  }

  #draw() {
    const { canvas } = this;
    const { clientWidth: width, clientHeight: height } = canvas;
    const pen = canvas.getContext("2d");
    if (!pen || !width || !height) return;
    // A finger on the whole plan scrolls the page.
    canvas.style.touchAction = this.#scale ? "none" : "pan-y";
    canvas.width = Math.round(width * devicePixelRatio);
    canvas.height = Math.round(height * devicePixelRatio);
    pen.scale(devicePixelRatio, devicePixelRatio);
    new Drawing(pen, this.layout, this.#camera(), this.wording).draw(this.toneAt, this.#scale > 0);
  }
}
