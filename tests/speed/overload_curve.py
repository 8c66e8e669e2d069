"""Draws the purchases of three nodes and of PostgreSQL under the same crowds, and finds a rate that the nodes sustain without a refusal.

Needs an optimized build, a quiet machine, PostgreSQL and a C compiler. Each run has new servers.
"""

import math
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from statistics import median

import postgresql_crowd
from harness import Checks, arguments
from overload_crowd import Bench, Result, Setup, Shop

PERCENTS = (50, 100, 200, 500)
SUSTAINED_PERCENTS = (80, 65, 50, 35, 20)
POOLS = (2, 4, 8, 16, 32)
COLOURS = ("#0b6bcb", "#b45309")
# The edges of the plot, in pixels.
LEFT, RIGHT, TOP, BOTTOM = 70, 690, 40, 290


def ticks(most: float) -> range:
    step = next(digit * 10**power for power in range(9) for digit in (1, 2, 5) if digit * 10**power * 7 >= most)
    return range(0, math.ceil(most) + step, step)


def picture(offered: Sequence[float], lines: dict[str, list[float]]) -> str:
    """All rates are percentages of the nodes' capacity."""
    xs, ys = ticks(max(offered)), ticks(1.1 * max(map(max, lines.values())))

    def x(rate: float) -> int:
        return round(LEFT + (RIGHT - LEFT) * rate / xs[-1])

    def y(rate: float) -> int:
        return round(BOTTOM - (BOTTOM - TOP) * rate / ys[-1])

    parts = [
        '<svg xmlns="http://www.w3.org/2000/svg" width="730" height="345" viewBox="0 0 730 345" font-family="sans-serif" font-size="13">',
        '<rect width="100%" height="100%" fill="white"/>',
        '<text x="14" y="22">purchases made</text>',
        f'<text x="{(LEFT + RIGHT) // 2}" y="{BOTTOM + 43}" text-anchor="middle">purchases offered, as a share of the three nodes&apos; capacity</text>',
        *(f'<text x="{x(tick)}" y="{BOTTOM + 20}" text-anchor="middle">{tick} %</text>' for tick in xs),
        *(f'<text x="{LEFT - 8}" y="{y(tick) + 4}" text-anchor="end">{tick} %</text>' for tick in ys),
        *(f'<path d="M{LEFT} {y(tick)}H{RIGHT}" stroke="#ddd"/>' for tick in ys),
    ]
    for (name, made), colour in zip(lines.items(), COLOURS, strict=True):
        points = list(zip(map(x, offered), map(y, made), strict=True))
        path = "".join(f"L{left} {top}" for left, top in points)
        parts.append(f'<path d="M{LEFT} {BOTTOM}{path}" fill="none" stroke="{colour}" stroke-width="2"/>')
        parts += (f'<circle cx="{left}" cy="{top}" r="4" fill="{colour}"/>' for left, top in points)
        parts.append(f'<text x="{x(offered[-1])}" y="{y(min(made[-2:])) + 20}" text-anchor="end" fill="{colour}">{name}</text>')
    return "\n".join([*parts, "</svg>\n"])


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--out", type=Path, required=True, help="the picture, as SVG")
    parser.add_argument("--seconds", type=int, default=15, help="of each point")
    parser.add_argument("--sustained-seconds", type=int, default=120)
    parser.add_argument("--rounds", type=int, default=3)
    args, checks = parser.parse_args(), Checks()

    def once(load: Callable[[Shop], Bench]) -> Result:
        with Shop(args.holdfast, args.base_port, args.holdfast, Setup()) as shop:
            shop.open()
            result = load(shop).result()
        checks.that(not result.failed_confirms, f"{result.failed_confirms} confirms failed")
        return result

    capacity = once(partial(Shop.closed_loop, seconds=args.seconds)).rate
    pool = max(POOLS, key=partial(postgresql_crowd.purchases, math.ceil(args.seconds / 3)))
    offered = [capacity * percent / 100 for percent in PERCENTS]
    ours: dict[float, list[float]] = {rate: [] for rate in offered}
    theirs: dict[float, list[float]] = {rate: [] for rate in offered}
    for rate in offered * args.rounds:
        ours[rate].append(once(partial(Shop.crowd, seconds=args.seconds, capacity=rate, percent=100)).rate)
        theirs[rate].append(postgresql_crowd.purchases(args.seconds, pool, rate))
    sides = {"Holdfast, three nodes": ours, f"PostgreSQL, three copies, pool of {pool}": theirs}
    lines = {name: [100 * median(side[rate]) / capacity for rate in offered] for name, side in sides.items()}
    args.out.write_text(picture(PERCENTS, lines))
    print(f"capacity: {capacity:.0f} purchases a second")
    for name, shares in {"offered": PERCENTS, **lines}.items():
        print(f"{name}:", *(f"{share:.0f} %" for share in shares))

    runs = (once(partial(Shop.crowd, seconds=args.sustained_seconds, capacity=capacity, percent=share)) for share in SUSTAINED_PERCENTS)
    sustained = next((run for run in runs if not run.lost_holds and not run.point["first_confirm_problems"]), None)
    checks.that(sustained is not None, f"sustained without a refusal: {sustained}")
    checks.end()


if __name__ == "__main__":
    main()
