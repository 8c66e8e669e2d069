"""The largest uploads and crafted ones, sent to the leader during a sale: no election, no failed order, at most 256 MB more memory.

The memory is that of the node and its child together, sampled every few milliseconds.
"""

import base64
import io
import json
import time
import zipfile
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import suppress
from multiprocessing import get_context
from pathlib import Path
from threading import Event

from harness import NODES, SKU, Checks, Site, arguments, call, http, order_of

MOST_FILE_BYTES = 4 << 20
MOST_MORE_MB = 256


def workbook(texts: bytes, times: int) -> bytes:
    """One that keeps the bounds of the reader, with this in its table of texts."""
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
        main = '<Relationship Type="/relationships/officeDocument" Target="xl/workbook.xml"/>'
        archive.writestr("_rels/.rels", f"<Relationships>{main}</Relationships>")
        archive.writestr("xl/workbook.xml", "<workbook/>")
        archive.writestr("xl/sharedStrings.xml", b"<sst>" + texts * times)
    return file.getvalue()


def pretix(rows: int) -> bytes:
    def row(y: int) -> dict[str, object]:
        return {"row_number": y, "seats": [{"seat_number": x, "position": {"x": 30 * x, "y": 36 * y}, "category": "a"} for x in range(60)]}

    plan = {"categories": [{"name": "a"}], "zones": [{"rows": [row(y) for y in range(rows)]}]}
    return json.dumps(plan, separators=(",", ":")).encode()


def files() -> list[tuple[str, str, bytes, int]]:
    """A name, the kind of preview, the file, and the status that is due."""
    note = "x" * 400
    items = "SKU,Stock,Note\n" + "".join(f"item-{number},5,{note}\n" for number in range(10_000))
    seats = "Section,Row,Seat,Price Level\n" + "".join(f"{n // 600},{n // 30 % 20},{n % 30},P{n % 5}\n" for n in range(60_000))
    return [
        ("10,000 items", "items", items.encode().ljust(MOST_FILE_BYTES, b"\n"), 200),
        ("60,000 seats in a sheet", "plan", seats.encode().ljust(MOST_FILE_BYTES, b"\n"), 200),
        ("60,000 seats of pretix", "plan", pretix(1_000).ljust(MOST_FILE_BYTES), 200),
        ("a million short rows", "items", b"SKU,Stock\n".ljust(MOST_FILE_BYTES, b"\n").replace(b"\n\n\n\n", b"a,1\n"), 413),
        ("a workbook of 15 million texts", "items", workbook(b"<si><t>a</t></si>", 15_000_000), 413),
        ("the same as a plan", "plan", workbook(b"<si><t>a</t></si>", 15_000_000), 413),
    ]


def resident_mb(process: int) -> float:
    """With its children, and without the pages of the program's file, which they share."""
    total = 0.0
    with suppress(OSError):
        status = dict(line.split(":", 1) for line in Path(f"/proc/{process}/status").read_text().splitlines())
        total += int(status.get("RssAnon", "0").split()[0]) * 1024 / 1e6
        for thread in Path(f"/proc/{process}/task").iterdir():
            total += sum(resident_mb(int(child)) for child in (thread / "children").read_text().split())
    return total


def upload(url: str, key: str, body: object) -> tuple[int, object, str]:
    """The status, the fault found in the file, and the detail of a refusal. It repeats the call while the node reads another file."""
    while (answer := http("POST", url, body, key)).status == 503:
        pass
    return answer.status, answer.body.get("problem"), answer.body.get("detail", "")


def main() -> None:
    options, checks, ended = arguments(__doc__).parse_args(), Checks(), Event()
    uploads = [(name, kind, {"file": base64.b64encode(file).decode()}, due) for name, kind, file, due in files()]
    with Site(options.holdfast, options.base_port) as site, ThreadPoolExecutor(16) as threads:
        site.callback(ended.set)
        site.dev()
        site.become_operator()
        site.run("access", "keys")
        site.run("sku", "create", SKU, "--stock", 10_000_000)

        def cluster() -> tuple[int, int]:
            status = call(f"{site.url(1, 'admin')}/v1/cluster", credential=site.operator_key)
            return status["leader"], status["term"]

        def buy(node: int) -> list[tuple[int, float]]:
            answers: list[tuple[int, float]] = []
            while not ended.wait(0.005):
                began = time.monotonic()
                answer = http("POST", f"{site.url(node)}/v1/orders", order_of(f"{node}-{len(answers)}"), site.operator_key)
                answers.append((answer.status, time.monotonic() - began))
            return answers

        def most_memory() -> float:
            most = 0.0
            while not ended.wait(0.003):
                most = max(most, resident_mb(process))
            return most

        leader, term = cluster()
        process = int((site.data / f"node-{leader}.pid").read_text())
        buyers, before, memory = [threads.submit(buy, node) for node in NODES], resident_mb(process), threads.submit(most_memory)
        try:
            # In this process, megabytes of JSON would stop the buyers' threads, and count as the time of their orders.
            with ProcessPoolExecutor(len(uploads), get_context("spawn")) as others:
                url = f"{site.url(leader, 'admin')}/v1/previews"
                sent = [(name, due, others.submit(upload, f"{url}/{kind}", site.operator_key, body)) for name, kind, body, due in uploads]
                for name, due, outcome in sent:
                    status, fault, detail = outcome.result()
                    checks.that(status == due and not fault, f"{name}: {status} {detail}")
        finally:
            ended.set()
        answers = [answer for buyer in buyers for answer in buyer.result()]
        longest = max(seconds for _, seconds in answers)
        checks.that(all(status == 201 for status, _ in answers), f"{len(answers)} orders are accepted, the slowest in {longest:.3f} s")
        checks.that(cluster() == (leader, term), "there was no election")
        more = memory.result() - before
        checks.that(100 < more <= MOST_MORE_MB, f"the leader and its child took {more:.0f} MB more")
    checks.end()


if __name__ == "__main__":
    main()
