"""Debian machines made of namespaces, each with its own files, address and systemd. Call `isolate` first.

A machine sees this system's files through an overlay in memory, and the kernel's settings read-only, so it changes nothing here. Its systemd knows
the package's units, those of the load balancer and the monitoring, those that a script installs, and empty targets. Root logs in to each with the network's
own SSH key.
"""

import os
import select
import shutil
import subprocess
from contextlib import ExitStack, suppress
from pathlib import Path

from harness import PATIENCE_SECONDS, TOP, Site, run, until

BRIDGE = "drill"
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
TARGETS = ("multi-user", "basic", "sysinit", "shutdown", "network-online", "timers")
OWN_UNITS = ("holdfast@", "holdfast-webhook@", "holdfast-backup", "holdfast-restic", "holdfast-renew")
UNITS = (*OWN_UNITS, "haproxy", "keepalived", "prometheus", "prometheus-alertmanager")
LOG = "var/log/holdfast.log"
SSHD = """[Service]
Type=notify
RuntimeDirectory=sshd
ExecStart=/usr/sbin/sshd -D -e -f /dev/null -h /etc/ssh/drill -o AuthorizedKeysFile=/etc/ssh/drill.pub -o LogLevel=ERROR
"""
# Runs in new namespaces: makes $1 the root, and runs the other arguments there.
ENTER = """
cd "$1" && shift
mount -t proc proc proc && mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys && mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 none run && mount -t tmpfs none tmp && mount -t tmpfs -o mode=755 none dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev && mkdir dev/shm dev/pts && ln -s /console.log dev/console
mount -t devpts -o newinstance devpts dev/pts && ln -s pts/ptmx dev/ptmx
pivot_root . mnt && umount --lazy /mnt
# Only among the machine's own services. systemd passes credentials that way.
mount --make-rshared /
exec setpriv --bounding-set -sys_boot,-sys_module,-sys_rawio,-sys_time "$@"
"""
UNSHARE = ["unshare", "--pid", "--kill-child", "--mount", "--uts", "--ipc", "--cgroup", "sh", "-ec", ENTER, "-"]


def address(number: int) -> str:
    return f"10.0.0.{number}"


class Network:
    """A bridge, and the files of a system on which the Debian package of the site's program is installed."""

    def __init__(self, site: Site) -> None:
        self.package = package = run(TOP / "deploy/package/build.sh", "--binary", site.program, "--out", site.dir).splitlines()[1]
        self.site, self.memory = site, site.dir / "machines"
        self.memory.mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=4g", "none", self.memory)
        site.callback(run, "umount", "--lazy", self.memory)
        run("ip", "link", "add", BRIDGE, "up", "type", "bridge")
        run("ip", "address", "add", f"{address(100)}/24", "dev", BRIDGE)
        root = self.overlay("installed", "/")
        shutil.copy(package, root / "holdfast.deb")
        # Or each run of dpkg would index all man pages.
        (root / "var/lib/man-db/auto-update").unlink(missing_ok=True)
        run(*UNSHARE, root, "dpkg", "--install", "/holdfast.deb", env={"PATH": PATH})
        (root / "holdfast.deb").unlink()
        (root / "units/service.d").mkdir(parents=True)
        (root / "units/service.d/log.conf").write_text(f"[Service]\nStandardOutput=append:/{LOG}\n")
        for unit in UNITS:
            with suppress(FileNotFoundError):
                shutil.copy(root / f"usr/lib/systemd/system/{unit}.service", root / "units")
        # These machines have no journal, whose socket the unit of HAProxy mounts.
        (root / "units/haproxy.service.d").mkdir()
        (root / "units/haproxy.service.d/log.conf").write_text("[Service]\nBindReadOnlyPaths=\n")
        # What this system has enabled must not start.
        shutil.rmtree(root / "etc/systemd/system")
        (root / "etc/systemd/system").mkdir()
        for target in TARGETS:
            (root / f"units/{target}.target").write_text("[Unit]\nDefaultDependencies=no\n")
        self.allow_ssh(root)
        run("umount", root)
        self.installed = self.memory / "installed/changes"

    def allow_ssh(self, root: Path) -> None:
        """One key is that of all hosts and of their operator. The `ssh` in the site's `bin` uses it, and nothing of this system's user."""
        key = root / "etc/ssh/drill"
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
        (root / "etc/ssh/drill.hosts").write_text(f"* {key.with_suffix('.pub').read_text()}")
        (root / "units/sshd.service").write_text(SSHD)
        with (root / "units/multi-user.target").open("a") as target:
            target.write("Wants=sshd.service\nAfter=sshd.service\n")
        (self.site.dir / "bin").mkdir()
        for script, top in ((root / "usr/sbin/ssh", ""), (self.site.dir / "bin/ssh", self.memory / "installed/changes")):
            options = f"-F /dev/null -i {top}/etc/ssh/drill -o IdentitiesOnly=yes -o BatchMode=yes -o UserKnownHostsFile={top}/etc/ssh/drill.hosts"
            script.write_text(f'#!/bin/sh\nexec /usr/bin/ssh {options} "$@"\n')
            script.chmod(0o755)

    def overlay(self, name: str, below: str) -> Path:
        changes, work, root = (self.memory / name / part for part in ("changes", "work", "root"))
        for folder in (changes, work, root):
            folder.mkdir(parents=True)
        run("mount", "-t", "overlay", "-o", f"lowerdir={below},upperdir={changes},workdir={work}", "overlay", root)
        return root


def own_cgroup() -> Path:
    mounted = run("findmnt", "--noheadings", "--first-only", "--types=cgroup2", "--output=TARGET")
    (own,) = (line.removeprefix("0::") for line in Path("/proc/self/cgroup").read_text().splitlines() if line.startswith("0::"))
    return Path(mounted + own)


def remove_cgroup(group: Path) -> None:
    def is_gone() -> bool:
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
        return True

    until(f"the end of {group}", is_gone)


class Machine:
    """Runs until its site ends, or until it is lost."""

    def __init__(self, network: Network, number: int) -> None:
        site, name = network.site, f"machine-{number}"
        self.root = network.overlay(name, f"{network.installed}:/")
        self.home = self.root / "srv/operator"
        self.home.mkdir(parents=True)
        (self.root / "etc/hostname").write_text(name)
        for log, shown in ((LOG, name), ("console.log", f"{name}-systemd")):
            (self.root / log).touch()
            site.callback(shutil.copy, self.root / log, site.dir / f"{shown}.log")
        run("ip", "netns", "add", name)
        run("ip", "link", "add", name, "up", "master", BRIDGE, "type", "veth", "peer", "name", "eth0", "netns", name)
        for command in ("link set lo up", "link set eth0 up", f"address add {address(number)}/24 dev eth0"):
            run("ip", "-n", name, *command.split())
        group = own_cgroup() / f"{site.dir.name}-{name}"
        group.mkdir()
        site.callback(remove_cgroup, group)
        # It ends with this script, also if that is killed.
        placed = ["setpriv", "--pdeathsig=KILL", "sh", "-ec", 'echo $$ >"$0" && exec "$@"', f"{group}/cgroup.procs"]
        boot = [*placed, "nsenter", f"--net=/run/netns/{name}", *UNSHARE, str(self.root), "/lib/systemd/systemd", "--unit=multi-user.target"]
        env = {"PATH": PATH, "container": "other", "SYSTEMD_UNIT_PATH": "/units:/etc/systemd/system", "SYSTEMD_GENERATOR_PATH": "/none"}
        self.process = subprocess.Popen([*boot, "--log-target=console"], env=env, stdin=subprocess.DEVNULL)
        site.callback(self.process.wait, PATIENCE_SECONDS)
        site.callback(self.process.kill)
        until(f"systemd on {name}", self.has_booted)

    def lose(self) -> None:
        """Returns when no process of the machine runs. They outlive `self.process` for a moment, and the first one ends last."""
        with ExitStack() as stack:
            firsts = []
            with suppress(FileNotFoundError, ProcessLookupError):
                for first in self.children():
                    firsts.append(os.pidfd_open(int(first)))
                    stack.callback(os.close, firsts[-1])
            self.process.kill()
            self.process.wait(PATIENCE_SECONDS)
            assert not firsts or select.select(firsts, [], [], PATIENCE_SECONDS)[0], "the machine still runs"

    def children(self) -> list[str]:
        return Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()

    def has_booted(self) -> bool:
        assert self.process.poll() is None, "the machine has ended"
        with suppress(RuntimeError, ValueError):
            return self.types("systemctl is-active multi-user.target") == "active"
        return False

    def types(self, commands: str) -> str:
        """The output of commands of root, which must succeed."""
        (first,) = self.children()
        shell = ["sh", "-ec", f"cd /{self.home.relative_to(self.root)}\n{commands}"]
        return run("nsenter", "--all", f"--target={first}", *shell, seconds=2 * PATIENCE_SECONDS, env={"PATH": PATH})
