// Draws one frame of a plan: stage, coaches, seats, and the names of rows and sections.

/** @import { Box, LaidRow, Layout } from "./seat-plan.js" */
/** @import { Tone } from "./seat-tones.js" */
/** @typedef {{ scale: number, x: number, y: number }} Camera Pixels from seat to seat, and the point in the middle. */
/** @typedef {{ stage: string, zone: (name: string) => string, hasCoaches: boolean }} Wording */

/** Pixels from seat to seat, from which seats have their shapes, marks and names, and rows have names. */
const SCALES = { shaped: 5, marked: 11, rows: 12, named: 20 };
/** Close up, the names of rows and section stand in strips at the left and the top, and the plan scrolls between them. */
export const STRIP_PX = 26;
const LEAST_MARKED_PX = 9;
/** With more seats in view, shapes would slow a drag down. */
const MOST_SHAPED = 5000;
/** The name of a row looks this far for a seat that it would cover. */
const LABEL_REACH = 6;

export class Drawing {
  /** @param {CanvasRenderingContext2D} pen @param {Layout} layout @param {Camera} camera @param {Wording} wording */
  constructor(pen, layout, camera, wording) {
    this.pen = pen;
    this.layout = layout;
    this.camera = camera;
    this.wording = wording;
    this.style = getComputedStyle(pen.canvas);
    this.width = pen.canvas.clientWidth;
    this.height = pen.canvas.clientHeight;
  }

  /** @param {Tone[]} toneAt @param {boolean} isZoomed */
  draw(toneAt, isZoomed) {
    const { pen, layout } = this;
    const { scale, x, y } = this.camera;
    Object.assign(pen, { textAlign: "center", textBaseline: "middle", lineJoin: "round" });
    /** @type {Map<Tone, number[]>} */
    const visible = new Map();
    const [reachX, reachY] = [this.width / 2 / scale + LABEL_REACH, this.height / 2 / scale + 1];
    for (let seat = 0; seat < toneAt.length; seat++) {
      const isNear = Math.abs(layout.x[seat] - x) < reachX && Math.abs(layout.y[seat] - y) < reachY;
      if (isNear && !visible.get(toneAt[seat])?.push(seat)) visible.set(toneAt[seat], [seat]);
    }
    if (this.wording.hasCoaches) this.#coaches();
    this.#stage();
    const isShaped = scale >= SCALES.shaped && [...visible.values()].reduce((sum, seats) => sum + seats.length, 0) <= MOST_SHAPED;
    for (const [tone, seats] of visible) if (!tone.standsOut) this.#seats(tone, seats, isShaped);
    const rows = new Set(scale < SCALES.rows ? [] : [...visible.values()].flat().map((seat) => layout.rowOf(seat)));
    for (const row of rows) this.#rowEnds(row);
    this.#signs();
    for (const [tone, seats] of visible) if (tone.standsOut) this.#seats(tone, seats, true);
    if (isZoomed && scale >= SCALES.named) this.#strips(rows);
  }

  /** @param {number} x @param {number} y */
  #pixel(x, y) {
    const { camera } = this;
    return [(x - camera.x) * camera.scale + this.width / 2, (y - camera.y) * camera.scale + this.height / 2];
  }

  /** @param {number} seat */
  #place(seat) {
    return this.#pixel(this.layout.x[seat], this.layout.y[seat]);
  }

  /** @param {string} fill @param {number} [fontPx] */
  #use(fill, fontPx, stroke = fill) {
    this.pen.fillStyle = this.style.getPropertyValue(fill);
    this.pen.strokeStyle = this.style.getPropertyValue(stroke);
    if (fontPx) this.pen.font = `600 ${fontPx}px ${this.style.fontFamily}`;
  }

  /** @param {Box} box @param {number} radius in seats */
  #panel({ left, top, right, bottom }, radius) {
    const { pen, camera } = this;
    const [x, y] = this.#pixel(left, top);
    pen.lineWidth = 1;
    pen.beginPath();
    pen.roundRect(x, y, (right - left) * camera.scale, (bottom - top) * camera.scale, radius * camera.scale);
    pen.fill();
    pen.stroke();
  }

  #coaches() {
    this.#use("--card", 0, "--seat-taken");
    for (const { zone } of this.layout.signs) {
      if (zone) this.#panel({ left: zone.left - 0.25, top: zone.top - 0.3, right: zone.right + 0.25, bottom: zone.bottom + 0.3 }, 0.6);
    }
  }

  #stage() {
    const { layout, camera } = this;
    if (!layout.stage) return;
    const { text = this.wording.stage, box } = layout.stage;
    const [width, height] = [(box.right - box.left) * camera.scale, (box.bottom - box.top) * camera.scale];
    this.#use("--line");
    this.#panel(box, Math.min(width, height) / 4 / camera.scale);
    this.#use("--ink", Math.max(Math.min(width / 2.3, height / 2.3, 22), 11));
    const middle = this.#pixel((box.left + box.right) / 2, (box.top + box.bottom) / 2);
    this.#write(text, middle, height > width ? -Math.PI / 2 : 0, Math.max(width, height) * 0.9);
  }

  /** @param {string} text @param {number[]} middle @param {number} angle @param {number} widest */
  #write(text, [x, y], angle, widest) {
    const { pen } = this;
    pen.save();
    pen.translate(x, y);
    pen.rotate(angle);
    pen.fillText(text, 0, 0, widest);
    pen.restore();
  }

  /** @param {Tone} tone @param {number[]} seats @param {boolean} isShaped */
  #seats({ fill, ink, mark, size = 0.86, corners = [0.5], isHollow, isFaint, standsOut }, seats, isShaped) {
    const { pen, layout } = this;
    const { scale } = this.camera;
    // Gaps of less than a pixel would only shimmer.
    const side = Math.max(scale < 3 ? scale * size * 1.4 : scale * size, standsOut ? LEAST_MARKED_PX : 0);
    const radii = corners.map((share) => share * side);
    this.#use(fill);
    Object.assign(pen, { globalAlpha: isFaint ? 0.22 : 1, lineWidth: side / 5 });
    for (const seat of seats) {
      const [x, y] = this.#place(seat);
      if (!isShaped) {
        pen.fillRect(x - side / 2, y - side / 2, side, side);
        continue;
      }
      pen.save();
      pen.translate(x, y);
      // Upright squares would overlap in a slanted row.
      if (corners[0] < 0.5) pen.rotate(layout.slantAt(seat));
      pen.beginPath();
      pen.roundRect(-side / 2, -side / 2, side, side, radii);
      if (isHollow) pen.stroke();
      else pen.fill();
      pen.restore();
    }
    pen.globalAlpha = 1;
    if (!ink || scale < (mark ? SCALES.marked : SCALES.named)) return;
    this.#use(isFaint ? "--soft" : ink, mark ? side * 0.62 : Math.max(scale * 0.36, 9));
    for (const seat of seats) {
      const [x, y] = this.#place(seat);
      pen.fillText(mark ?? layout.ownNameOf(seat), x, y + scale * 0.02, side * 0.86);
    }
  }

  /** Writes the name of a row beyond each of its ends where it covers no seat. @param {LaidRow} row */
  #rowEnds(row) {
    const { pen, layout, wording } = this;
    const { scale } = this.camera;
    const { x, y } = layout;
    const label = layout.labelOf(row);
    this.#use("--soft", Math.max(Math.min(scale * 0.4, 13), 10));
    const width = Math.min(pen.measureText(label).width / scale, LABEL_REACH - 2);
    const last = row.first + row.seats.length - 1;
    for (const [end, inner] of last === row.first ? [[last, last]] : [[row.first, row.first + 1], [last, last - 1]]) {
      const angle = end === inner ? Math.PI : Math.atan2(y[end] - y[inner], x[end] - x[inner]);
      const ahead = (/** @type {number} */ by) => [x[end] + by * Math.cos(angle), y[end] + by * Math.sin(angle)];
      const isRight = Math.cos(angle) > 0;
      let [room, other] = [0.5, -1];
      while (other < 0 && room < LABEL_REACH) {
        room += 0.25;
        const [pointX, pointY] = ahead(room);
        other = layout.seatAt(pointX, pointY, 0.7);
      }
      // Across a gap, the left end of the next row comes first.
      const isCrowded = other >= 0 && (layout.rowOf(other).name === row.name || room < (isRight ? 2 * width + 1.5 : width + 0.5));
      if (isCrowded || (isRight && wording.hasCoaches)) continue;
      const [middleX, middleY] = ahead((wording.hasCoaches ? 1.05 : 0.7) + width / 2);
      this.#write(label, this.#pixel(middleX, middleY), label.length > 3 ? Math.atan(Math.tan(angle)) : 0, width * scale);
    }
  }

  /** A name that would cover seats is left out. While seats are too small to hit, that of a section lies on its middle instead. */
  #signs() {
    const { pen, layout } = this;
    const { scale } = this.camera;
    const fontPx = Math.max(Math.min(scale * 0.8, 15), 11);
    this.#use("--ink", fontPx, "--bg");
    pen.lineWidth = 4;
    /** @type {number[][]} */
    const written = [];
    for (const { text, at, zone } of layout.signs) {
      // "Section" would be the larger part of each name in a stadium.
      const name = zone && (scale >= SCALES.shaped || this.wording.hasCoaches) ? this.wording.zone(text) : text;
      const width = Math.min(pen.measureText(name).width, this.width / 2);
      const isClear = scale >= SCALES.shaped && this.#isClear(at, width / scale, fontPx / scale);
      const point = isClear || (!zone && scale < SCALES.shaped) ? at : zone && scale < SCALES.rows && middleOf(zone);
      if (!point) continue;
      const [x, y] = this.#pixel(point[0], point[1]);
      const isOutside = x < -width || x > this.width + width || y < -fontPx || y > this.height + fontPx;
      const touches = (/** @type {number[]} */ other) => Math.abs(other[0] - x) < other[2] + width / 2 && Math.abs(other[1] - y) < fontPx;
      if (isOutside || written.some(touches)) continue;
      written.push([x, y, width / 2 + 4]);
      if (!isClear) pen.strokeText(name, x, y, width);
      pen.fillText(name, x, y, width);
    }
  }

  /** @param {number[]} middle @param {number} width @param {number} height */
  #isClear([x, y], width, height) {
    const reach = 0.3 + height / 2.5;
    for (let along = -width / 2; along <= width / 2; along += 0.5) if (this.layout.seatAt(x + along, y, reach) >= 0) return false;
    return true;
  }

  /** Names the section in the middle, and each row that leaves the canvas at the left. @param {Set<LaidRow>} rows */
  #strips(rows) {
    const { pen, layout, camera } = this;
    const zone = layout.rowOf(layout.seatAt(camera.x, camera.y, LABEL_REACH))?.zone;
    const entries = [...rows].flatMap((row) => {
      const places = row.seats.map((_, at) => this.#place(row.first + at));
      const [edge] = places.filter(([x]) => Math.abs(x - STRIP_PX / 2) < camera.scale).sort((a, b) => b[0] - a[0]);
      const [first, last] = [places[0], places[places.length - 1]];
      return edge && Math.abs(first[0] - last[0]) >= Math.abs(first[1] - last[1]) ? [{ own: row.own, y: edge[1] }] : [];
    });
    this.#use("--card");
    if (entries.length) pen.fillRect(0, 0, STRIP_PX, this.height);
    this.#use("--soft", 12);
    for (const [at, { own, y }] of entries.entries()) {
      const isFirst = entries.findIndex((other) => Math.abs(other.y - y) < 12) === at;
      if (isFirst && own.length <= 4) pen.fillText(own, STRIP_PX / 2, y, STRIP_PX - 4);
    }
    if (!zone) return;
    this.#use("--card");
    pen.fillRect(0, 0, this.width, STRIP_PX);
    this.#use("--ink", 13);
    pen.fillText(this.wording.zone(zone), this.width / 2, STRIP_PX / 2, this.width - 2 * STRIP_PX);
  }
}

const middleOf = (/** @type {Box} */ { left, top, right, bottom }) => [(left + right) / 2, (top + bottom) / 2];
