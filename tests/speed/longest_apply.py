"""Runs an example of `inventory` several times, and judges its longest apply. The arguments are its command line."""

import re
import subprocess
import sys

from harness import Checks

MOST_MS = 20
ROUNDS = 6


def longest_ms() -> float:
    done = subprocess.run(sys.argv[1:], stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout, flush=True)
    ((number, unit),) = re.findall(r"longest apply ([\d.]+)(\w+)", done.stdout)
    longest = float(number) * {"µs": 0.001, "ms": 1, "s": 1000}[unit]
    # An example fails for one slow run too. Its other bounds have no noise, so any fast run shows them.
    if longest < MOST_MS:
        done.check_returncode()
    return longest


if __name__ == "__main__":
    checks = Checks()
    checks.median_at_most(MOST_MS, "milliseconds of the longest apply", lambda: [longest_ms() for _ in range(ROUNDS)])
    checks.end()
