#!/usr/bin/env python3
"""A program that was built or installed elsewhere starts a cluster outside the checkout, and sells."""

from harness import Site, arguments
from packages import sells


def main() -> None:
    args = arguments(__doc__).parse_args()
    with Site(args.holdfast, args.base_port) as site:
        sells(site)
        site.run("verify", "--from", site.urls("admin"))
        print(f"ok: {site.run('--version')} sells")


if __name__ == "__main__":
    main()
