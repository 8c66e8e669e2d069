#!/usr/bin/env python3
"""Sends requests that schemathesis generates from /openapi.json, valid and invalid, singly and in sequences, with an operator's key.

Fails if a response is not one that the description promises. Needs schemathesis from PyPI. Unknown options go to `schemathesis run`.
"""

import os
import subprocess
from contextlib import suppress
from pathlib import Path

from harness import NODES, Checks, Site, arguments, call

HERE = Path(__file__).resolve().parent
# These calls would keep all others from succeeding, so each group has a cluster of its own.
DESTRUCTIVE = {
    "access": "^(PATCH|POST|DELETE) /v1/access",
    "limits": "^PATCH /v1/limits",
    "members": "^(PATCH|POST|DELETE) /v1/cluster/",
}
GROUPS = {"sales": f"--exclude-name-regex={'|'.join(DESTRUCTIVE.values())}"}
GROUPS |= {group: f"--include-name-regex={names}" for group, names in DESTRUCTIVE.items()}


def conforms(site: Site, options: list[str]) -> bool:
    # The admin listener serves every call.
    url = site.url(1, "admin")
    command = ["schemathesis", f"--config-file={HERE}/schemathesis.toml", "run", f"{url}/openapi.json", f"--url={url}"]
    command += [f"--header=Authorization: Bearer {site.operator_key}", *options]
    env = os.environ | {"SCHEMATHESIS_HOOKS": str(HERE / "hooks.py")}
    return subprocess.run(command, cwd=site.dir, env=env, check=False).returncode == 0


def members(site: Site) -> list[str]:
    """The admin URLs of the nodes that stay. A leaving one may end at any moment."""
    for node in NODES:
        with suppress(OSError):
            listed = call(f"{site.url(node, 'admin')}/v1/cluster/members", credential=site.operator_key)["members"]
            return [site.url(member["id"], "admin") for member in listed if member["standing"] not in ("leaving", "gone")]
    raise RuntimeError("no node lists the members")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--only", nargs="+", choices=GROUPS, default=GROUPS)
    args, options = parser.parse_known_args()
    for group in args.only:
        with Site(args.holdfast, args.base_port) as site:
            site.dev()
            site.become_operator()
            checks.that(conforms(site, [GROUPS[group], *options]), f"{group}: every response is as described")
            # Whatever was sent, the nodes agree, and every unit is accounted for.
            print(site.run("verify", "--from", *members(site)).splitlines()[-1])
    checks.end()


if __name__ == "__main__":
    main()
