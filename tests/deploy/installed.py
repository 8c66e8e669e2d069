#!/usr/bin/env python3
"""A program that was built or installed elsewhere starts a cluster outside the checkout, and sells. It has no test hook."""

from harness import Site, arguments
from packages import has_test_hooks, sells


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--hooks", action="store_true", help="it was built with the features of the tests")
    args = parser.parse_args()
    assert has_test_hooks(args.holdfast) == args.hooks
    with Site(args.holdfast, args.base_port) as site:
        sells(site)
        site.run("verify", "--from", site.urls("admin"))
        print(f"ok: {site.run('--version')} sells")


if __name__ == "__main__":
    main()
