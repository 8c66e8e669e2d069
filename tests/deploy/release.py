#!/usr/bin/env python3
"""Makes all files of a release from a program that was built by old-glibc.sh, and uses them. `packages.py` installs the Debian package.

Needs what release.sh needs, lintian, podman with runc and the CNI plugins, and what `going_live.py` needs for its machines.
"""

import json
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

from harness import TOP, Site, arguments, blocks, isolate, run, until
from machines import Machine, Network
from packages import sells

RELEASE = TOP / "deploy/package/release.sh"
# A machine has no journal, no controllers in its cgroup, and no right to raise limits. Its network's settings are its own.
PODMAN = """mount --bind /proc/sys/net /proc/sys/net && mount -o remount,bind,rw /proc/sys/net
mkdir /srv/images && mount -t tmpfs none /srv/images
printf '[storage]\\ndriver="overlay"\\ngraphroot="/srv/images"\\nrunroot="/run/images"\\n' >/etc/containers/storage.conf
printf '[containers]\\ndefault_ulimits=[]\\npids_limit=0\\nlog_driver="k8s-file"\\n' >/etc/containers/containers.conf
printf '[engine]\\ncgroup_manager="cgroupfs"\\nevents_logger="file"\\nruntime="runc"\\n' >>/etc/containers/containers.conf"""


def one(files: Path, pattern: str) -> Path:
    (found,) = files.glob(pattern)
    return found


def make(site: Site, base: str, files: Path) -> None:
    for wrong, why in ((["--tag", "v0.0.1"], "has version"), (["--binary", "/bin/bash"], "needs glibc")):
        done = subprocess.run([RELEASE, *wrong, "--out", files], capture_output=True, text=True, check=False)
        assert done.returncode == 1 and why in done.stderr and not list(files.glob("*")), done
    tag = "v" + site.run("--version").split()[1]
    made = run(RELEASE, "--binary", site.program, "--base", base, "--tag", tag, "--out", files).splitlines()
    summed = run("sha256sum", "--check", "SHA256SUMS", cwd=files).splitlines()
    assert sorted(made) == sorted(map(str, files.iterdir())) and len(summed) == len(made) - 1 == 7, made
    assert "libc6 (>= 2.28)," in run("dpkg-deb", "--field", one(files, "*.deb"), "Depends")
    run("lintian", "--allow-root", "--fail-on=error", one(files, "*.deb"))
    print("ok: made with checksums, and lintian finds no error:", *(Path(file).name for file in made))


def sells_with_the_old_glibc(site: Site, files: Path) -> None:
    sysroot, libgcc = run(TOP / "deploy/package/old-glibc.sh", "sh", "-c", 'echo "$OLD_SYSROOT" && echo "$OLD_LIBGCC"').splitlines()
    assert Path(sysroot, "lib64/libc.so.6").resolve().name == "libc-2.28.so"
    run("tar", "-xzf", one(files, "*-linux.tar.gz"), "-C", site.dir, "--strip-components=1")
    container = site.container("scratch")
    for source, place in ((f"{sysroot}/lib64", "/lib64"), (f"{libgcc}/libgcc_s.so.1", "/lib64/"), (site.dir / "bin/holdfast", "/")):
        run("buildah", "copy", container, source, place)
    sells(site, "buildah", "run", "--isolation=chroot", container, "/holdfast")
    print("ok: the tarball's program sells in a root that has only glibc 2.28")


def the_libraries_install(site: Site, files: Path) -> None:
    site.dev()
    api, admin = site.url(1), site.url(1, "admin")
    run(sys.executable, "-m", "pip", "install", "--no-deps", "--target", site.dir / "python", one(files, "*.whl"))
    python = f"import holdfast; print(holdfast.__file__, holdfast.Holdfast('{api}', admin='{admin}').skus.get('demo').stock)"
    assert run(sys.executable, "-c", python, cwd=site.dir / "python").endswith(f"{site.dir}/python/holdfast/__init__.py 10000")
    packages = [one(files, "holdfast-sdk-*.tgz"), one(files, "holdfast-vendure-*.tgz")]
    run("npm", "install", "--prefix", site.dir, "--no-audit", "--legacy-peer-deps", *packages)
    script = f"new (require('holdfast-sdk').Holdfast)({{api: '{api}', admin: '{admin}'}}).skus.get('demo').then((sku) => console.log(sku.stock))"
    assert run("node", "-e", f"require.resolve('holdfast-vendure'); {script}", cwd=site.dir) == "10000"
    chart = one(files, "holdfast-[0-9]*.tgz")
    with tarfile.open(chart) as archive:
        assert "holdfast/values.yaml" in archive.getnames()
    assert "kind: StatefulSet" in run("helm", "template", "holdfast", chart)
    print("ok: the packages of both SDKs and the plugin install, the SDKs call a cluster, and the chart renders")


def the_demo_sells(site: Site, image: Path) -> None:
    machine = Machine(Network(site), 1)
    shutil.copy(image, machine.home / "image")
    name = machine.types(f"{PODMAN}\npodman load --quiet --input image").split()[-1]
    command = blocks("docs/operating/installing.md", "Docker")[0].splitlines()[1].replace("docker", "podman")
    machine.types(f"podman tag {name} holdfast && setsid -f {command} </dev/null >>/var/log/holdfast.log 2>&1")
    until("the demo", lambda: "Open the demo at http://127.0.0.1:7100" in (machine.root / "var/log/holdfast.log").read_text())
    curl = "curl --fail --silent --show-error --location"
    assert all("<html" in machine.types(f"{curl} http://127.0.0.1:7100/{page}") for page in ("", "shop/demo", "demo/console"))
    for port in (7100, 7130):
        order = machine.types(f"holdfast buy demo --buyer ann --confirm --json --api http://127.0.0.1:{port}")
        assert json.loads(order)["status"] == "confirmed"
    print(f"ok: `{command}` serves the pages and sells, from outside its container")
    machine.types("podman stop --all")
    start, export = blocks("docs/operating/installing.md", "Docker")[1].replace("docker", "podman").splitlines()
    machine.types(start)
    until("the cluster", lambda: "\nready" in machine.types("podman logs holdfast"))
    assert machine.types("curl --silent --output /dev/null --write-out '%{http_code}' http://127.0.0.1:7111/v1/orders") == "401"
    assert json.loads(machine.types(f"{export}\nholdfast buy demo --buyer ann --confirm --json"))["status"] == "confirmed"
    print(f"ok: `{start}` sells only with a key")


def main() -> None:
    parser = arguments(__doc__, with_image=True)
    parser.add_argument("--demo", type=Path, help="only run the demo of this image, in a network of its own")
    args = parser.parse_args()
    if args.demo:
        isolate()
        with Site(args.holdfast, args.base_port) as site:
            return the_demo_sells(site, args.demo)
    with Site(args.holdfast, args.base_port) as dist:
        files = dist.dir / "files"
        make(dist, args.image, files)
        for check in (sells_with_the_old_glibc, the_libraries_install):
            with Site(args.holdfast, args.base_port) as site:
                check(site, files)
        print(run(sys.executable, __file__, args.holdfast, "--demo", one(files, "*-image-*")))


if __name__ == "__main__":
    main()
