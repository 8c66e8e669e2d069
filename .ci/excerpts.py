"""Fails if the manual's copy of a file of the example shops differs from that file. With --write, it makes the copies again.

A copy is the block of code after a line `<!-- not run: a copy of PATH -->`.
"""

import re
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[1]
COPY = re.compile(r"(<!-- not run: a copy of (\S+) -->\n```\w+\n).*?^```$", re.DOTALL | re.MULTILINE)
MONEY = ("examples/nextjs/lib/money.ts", "examples/fastapi/socks/money.py")
MOST_LINES_FOR_MONEY = 25


def current(page: str) -> str:
    return COPY.sub(lambda copy: f"{copy[1]}{(TOP / copy[2]).read_text()}```", page)


def main() -> None:
    pages = {path: path.read_text() for path in (TOP / "docs").rglob("*.md")}
    copied = {copy[2] for page in pages.values() for copy in COPY.finditer(page)}
    faults = [f"the manual has no copy of {name}" for name in MONEY if name not in copied]
    for name in MONEY:
        if sum(map(bool, (TOP / name).read_text().splitlines())) > MOST_LINES_FOR_MONEY:
            faults.append(f"{name} has more than {MOST_LINES_FOR_MONEY} lines that are not empty")
    for path in (path for path, page in pages.items() if page != current(page)):
        if "--write" in sys.argv:
            path.write_text(current(pages[path]))
        else:
            faults.append(f"{path.relative_to(TOP)} differs from the examples: run python3 .ci/excerpts.py --write")
    sys.exit("\n".join(faults) or 0)


if __name__ == "__main__":
    main()
