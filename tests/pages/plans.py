"""Seating plans for the pages, and what its canvas shows of them."""

import math
from typing import Any

from playwright.sync_api import Locator, Page, expect

# The middles of the seats of one colour in the canvas, row after row, as pixels of the window, with their widths.
SEATS_DRAWN = """(colour) => {
  const canvas = document.querySelector("canvas"), { width, height } = canvas, box = canvas.getBoundingClientRect();
  const pen = new OffscreenCanvas(1, 1).getContext("2d");
  pen.fillStyle = getComputedStyle(canvas).getPropertyValue(colour);
  pen.fillRect(0, 0, 1, 1);
  const [wanted] = new Uint32Array(pen.getImageData(0, 0, 1, 1).data.buffer);
  const pixels = new Uint32Array(canvas.getContext("2d").getImageData(0, 0, width, height).data.buffer), found = [];
  for (let start = 0; start < pixels.length; start++) {
    const xs = [], ys = [];
    for (const open = [start]; open.length; ) {
      const at = open.pop();
      if (pixels[at] !== wanted) continue;
      pixels[at] = 0;
      xs.push(at % width), ys.push(Math.floor(at / width)), open.push(at - 1, at + 1, at - width, at + width);
    }
    const middle = (all) => (all.reduce((a, b) => Math.min(a, b)) + all.reduce((a, b) => Math.max(a, b))) / 2;
    if (xs.length > 40) found.push({ x: box.x + middle(xs), y: box.y + middle(ys), width: new Set(xs).size });
  }
  return found.sort((a, b) => (Math.abs(a.y - b.y) > 3 ? a.y - b.y : a.x - b.x));
}"""
NOTE_WRITING = """() => {
  const pens = CanvasRenderingContext2D.prototype, { fillText } = pens;
  window.written = [];
  pens.fillText = function (...given) { written.push(given.slice(0, 2)); fillText.apply(this, given) };
}"""


def row(name: str, count: int, first: int = 1, at: list[list[int]] | None = None) -> dict[str, Any]:
    return {"name": name, "seats": [str(first + seat) for seat in range(count)], **({"at": at} if at else {})}


def hall() -> list[dict[str, Any]]:
    """Six rows of eight seats, with an aisle after the fifth."""
    parts = [(name, y, first, count) for y, name in enumerate("ABCDEF") for first, count in ((1, 5), (6, 3))]
    return [row(name, n, first, [[30 * (first + x) + 20 * (first > 1), 36 * y] for x in range(n)]) for name, y, first, n in parts]


def stadium() -> list[dict[str, Any]]:
    """60 rings of 25 blocks with 40 seats each."""

    def place(ring: int, block: int, seat: int) -> list[int]:
        angle, radius = 2 * math.pi * (block * 43 + seat) / (25 * 43), 5200 + 42 * ring
        return [round(1.25 * radius * math.cos(angle)), round(radius * math.sin(angle))]

    rings = [(ring, block) for ring in range(60) for block in range(25)]
    return [row(f"B{block + 1}-{ring + 1}", 40, at=[place(ring, block, seat) for seat in range(40)]) for ring, block in rings]


def opera() -> str:
    """A sheet with 1,000 seats in five categories. The first two share their rows."""
    lines = ["Stalls,A..H,11..30,Gold", "Stalls,A..H,1..10 | 31..40,Silver", "Stalls,J..P,1..10 | 11..30 | 31..40,Bronze"]
    return "\n".join(["zone,row,seats,category", *lines, "Circle,A..F,1..20 | 21..40,Circle", "Gallery,A..D,1..20 | 21..40,Gallery"])


def plan_with(page: Page, text: str) -> Locator:
    plan = page.get_by_role("img", name=text)
    expect(plan).to_be_visible()
    return plan


def drawn(page: Page, colour: str = "--seat-1") -> list[dict[str, float]]:
    """The free seats of the first category, or those of another colour."""
    page.locator("canvas").evaluate("canvas => canvas.scrollIntoView({ block: 'center' })")
    page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
    return list(page.evaluate(SEATS_DRAWN, colour))
