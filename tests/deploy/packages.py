#!/usr/bin/env python3
"""Makes the packages, installs them outside the checkout, and buys from their `holdfast dev`. Needs root, buildah, dpkg-dev and man."""

import os
import select
from contextlib import ExitStack, suppress
from pathlib import Path

from harness import TOP, Site, arguments, run, until


def descendants(pid: int) -> list[int]:
    children: list[int] = []
    for task in Path(f"/proc/{pid}/task").iterdir():
        # A thread may end meanwhile.
        with suppress(FileNotFoundError, ProcessLookupError):
            children += map(int, (task / "children").read_text().split())
    return children + [later for child in children for later in descendants(child)]


def wait_for_exit(pidfd: int) -> None:
    until("the end of the nodes", lambda: bool(select.select([pidfd], [], [], 0)[0]))
    os.close(pidfd)


def sells(site: Site, *program: object) -> None:
    # `buildah run` ends before the nodes in it do. Until they end, they hold their ports and write into the container.
    at_end = site.enter_context(ExitStack())
    for pid in descendants(site.dev(*program).pid):
        at_end.callback(wait_for_exit, os.pidfd_open(pid))
    assert site.ask("buy", "demo", "--buyer", "ann", "--confirm")["status"] == "confirmed"


def has_test_hooks(program: Path) -> bool:
    return b"a test crashes this node here" in program.read_bytes()


def tarball_works(site: Site, tarball: Path) -> None:
    run("tar", "-xzf", tarball, "-C", site.dir, "--strip-components=1")
    assert "spreadsheet" in run("man", "-M", site.dir / "share/man", "holdfast-sku-import")
    complete = 'source "$0"; COMP_WORDS=(holdfast sku im); COMP_CWORD=2; _holdfast holdfast im sku; echo "${COMPREPLY[@]}"'
    assert run("bash", "-c", complete, site.dir / "share/bash-completion/completions/holdfast") == "import"
    assert not has_test_hooks(site.dir / "bin/holdfast")
    sells(site, site.dir / "bin/holdfast")
    print(f"ok: {tarball.name} has man pages and completions, and sells")


def main() -> None:
    args = arguments(__doc__, with_image=True).parse_args()
    with Site(args.holdfast, args.base_port) as dist:
        tarball, package, _ = map(Path, run(TOP / "deploy/package/build.sh", "--binary", args.holdfast, "--out", dist.dir).splitlines())
        run("env", "-C", dist.dir, "sha256sum", "--check", "SHA256SUMS")
        run(TOP / "deploy/package/build.sh", "--binary", args.holdfast, "--out", dist.dir / "again")
        run("cmp", dist.dir / "SHA256SUMS", dist.dir / "again/SHA256SUMS")
        with Site(args.holdfast, args.base_port) as site:
            tarball_works(site, tarball)

        container = dist.container(args.image)
        inside = ["buildah", "run", "--isolation=chroot", container]
        run("buildah", "copy", container, package, "/holdfast.deb")
        run(*inside, "sh", "-c", "apt-get update && apt-get install --yes --no-install-recommends /holdfast.deb")
        run(*inside, "test", "-x", "/bin/kill")
        assert "one at a time" in run(*inside, "dpkg", "--install", "/holdfast.deb")
        run(*inside, "grep", "^ExecStart=/usr/bin/holdfast ", "/usr/lib/systemd/system/holdfast@.service")
        run(*inside, "install", "-d", "-o", "holdfast", "/var/lib/holdfast")
        with Site(args.holdfast, args.base_port) as site:
            sells(site, *inside[:-1], "--user=holdfast", "--workingdir=/var/lib/holdfast", container, "holdfast")
        run(*inside, "dpkg", "--purge", "holdfast")
        run(*inside, "sh", "-c", "test ! -e /usr/bin/holdfast && test -e /var/lib/holdfast/cluster/node-1/identity")
        print(f"ok: {package.name} installs, upgrades, sells as its own user, and keeps the data when it is purged")


if __name__ == "__main__":
    main()
