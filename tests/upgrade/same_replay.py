"""The previous release writes one log with the features of its level. Both programs replay it, and must produce the same bytes.

`backup --data` replays a stopped node's log, and writes the digest, the snapshot and the pages of history into one file. In a copy of the
directory without snapshots and order log, it must compute all three from the first entry on.
"""

import shutil
import struct
from pathlib import Path
from tempfile import TemporaryDirectory

from harness import SKU, Checks, arguments, run
from release_log import PAYMENT, Log, writing

# Each entry hashes the whole state, and the program may be unoptimized.
REPLAY_SECONDS = 600
# By their kinds in a backup file. The manifest has index, level and digest.
PARTS = {1: "manifest", 2: "snapshot", 3: "pages"}
PART_HEAD, FILE_HEAD_BYTES, CHECKSUM_BYTES = struct.Struct("<BI"), 9, 4
# It differs from `PAYMENT` by a multiple of the polynomial of CRC-32, so it can replace that in a log.
ALTERED = "".join("pP"[0x1DB710641 >> bit & 1] for bit in range(len(PAYMENT)))

Parts = dict[str, bytes]


def replay(program: Path, data: Path, is_log_alone: bool) -> Parts:
    with TemporaryDirectory(dir=data.parent) as folder:
        emptied = ("orders", "snapshots") if is_log_alone else ()
        copy = shutil.copytree(data, f"{folder}/data", ignore=lambda parent, names: names if Path(parent).name in emptied else [])
        run(program, "backup", "--data", copy, "--may-lack-orders", "--out", f"{folder}/file", env={}, seconds=REPLAY_SECONDS)
        content = Path(folder, "file").read_bytes()
    parts, at = dict.fromkeys(PARTS.values(), b""), FILE_HEAD_BYTES
    while at < len(content):
        kind, length = PART_HEAD.unpack_from(content, at)
        end = at + PART_HEAD.size + length
        if kind in PARTS:
            parts[PARTS[kind]] += content[at:end]
        at = end + CHECKSUM_BYTES
    return parts


def differences(one: Parts, other: Parts) -> list[str]:
    return [name for name in one if one[name] != other[name]]


def compare(log: Log, newer: Path, what: str) -> Parts:
    """Stops the cluster. The standard is what the release makes of its whole directory. Returns the standard for the log alone."""
    index = log.ask(f"skus/{SKU}/audit", "GET")["index"]
    log.cluster.kill_all()
    assert any(log.data.glob("snapshots/*.snap"))
    whole = replay(log.cluster.program, log.data, is_log_alone=False)
    print(f"{what}: {index} entries up to level {log.level}; bytes:", {name: len(part) for name, part in whole.items()})
    # The release itself may make other pages from the log alone than it has in its order log, so each input has its own standard.
    alone = whole | {"pages": replay(log.cluster.program, log.data, is_log_alone=True)["pages"]}
    print(f"from the log alone, the release differs from its own directory in {differences(whole, alone) or 'nothing'}")
    for start, is_log_alone, due in (("the log alone", True, alone), ("the release's snapshot", False, whole)):
        wrong = differences(due, replay(newer, log.data, is_log_alone))
        log.checks.that(not wrong, f"from {start}, the new program differs in {wrong or 'nothing'}")
    return alone


def notices_another_payment(log: Log, newer: Path, due: Parts) -> None:
    for segment in log.data.glob("log/*.segment"):
        segment.write_bytes(segment.read_bytes().replace(PAYMENT.encode(), ALTERED.encode()))
    wrong = differences(due, replay(newer, log.data, is_log_alone=True))
    log.checks.that(wrong == list(due), f"the comparison can fail: with one payment id altered in the log, it differs in {wrong}")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("released", type=Path, help="path of the program of the previous release")
    args, checks = parser.parse_args(), Checks()
    with writing(args.released, args.base_port, checks) as log:
        for stage in log.stages():
            stage()
            parts = compare(log, args.holdfast, stage.__name__)
        notices_another_payment(log, args.holdfast, parts)
    checks.end()


if __name__ == "__main__":
    main()
