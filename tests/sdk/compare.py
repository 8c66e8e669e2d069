#!/usr/bin/env python3
"""Installs the SDKs of the last commit, and lets `compare` measure one shop process with each. Arguments: `compare` and its options."""

import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from install import Installed
from speed import BOUNDS, shop_command


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    with TemporaryDirectory(prefix="holdfast-") as folder:
        installed = Installed(Path(folder), programs=("speed.ts", "speed_shop.py"))
        shops = [f"--shop={' '.join(map(str, shop_command(installed, client)))}" for client in BOUNDS]
        sys.exit(subprocess.run([*sys.argv[1:], "--only", "sdks", *shops], check=False).returncode)


if __name__ == "__main__":
    main()
