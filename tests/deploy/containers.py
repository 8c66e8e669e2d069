#!/usr/bin/env python3
"""Builds the image, trained and untrained, and runs in it the commands of the compose file, with their hosts moved to loopback.

It compiles nothing: the builder's tools only copy the given binary. Docker does not run. Checks the schema of the Kubernetes
manifest too. Needs root, buildah, and kubernetes-validate from PyPI.
"""

import os
import re
import subprocess
from typing import Any

import yaml
from harness import NODES, TOP, Site, arguments, call, http, run, until

MANIFEST = TOP / "deploy/kubernetes/holdfast.yaml"
OLDEST_KUBERNETES = "1.31"
# Each builder lacks the other's tools, so the wrong kind of build fails.
BUILDER_TOOLS = {
    "trained": {"rustup": "true", "bash": 'test -x "$1" && install -D /prebuilt target/trained/holdfast', "strip": 'cp "$4" "$3"'},
    "untrained": {"cargo": "install -D /prebuilt target/release/holdfast", "strip": 'cp "$4" "$3"'},
}


def build(site: Site, base: str, kind: str, args: dict[str, str]) -> str:
    builder = site.container(base)
    run("strip", "-o", site.dir / "prebuilt", site.program)
    run("buildah", "copy", builder, site.dir / "prebuilt", "/prebuilt")
    run("buildah", "copy", builder, "/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/certs/")
    for tool, line in BUILDER_TOOLS[kind].items():
        (site.dir / tool).write_text(f"#!/bin/sh\n{line}\n")
        run("buildah", "copy", "--chmod=755", builder, site.dir / tool, "/usr/local/bin/")
    image = f"localhost/holdfast-test-{os.getpid()}"
    run("buildah", "commit", builder, f"{image}-builder")
    site.callback(run, "buildah", "rmi", f"{image}-builder")
    stages = [f"--build-arg={name}={value}" for name, value in {"BUILDER": f"{image}-builder", "BASE": base, **args}.items()]
    run("buildah", "build", "--isolation=chroot", "--pull-never", *stages, "-f", TOP / "deploy/docker/Dockerfile", "-t", image, TOP)
    site.callback(run, "buildah", "rmi", image)
    return image


def configure(site: Site, files: dict[str, str], hosts: list[str]) -> None:
    """Writes /etc/holdfast. The members must be at `hosts`."""

    def moved(found: re.Match[str]) -> str:
        return f'{found[1]} = "{site.address(hosts.index(found[2]) + 1, found[1])}"'

    (site.dir / "config").mkdir(exist_ok=True)
    for name, text in files.items():
        (site.dir / "config" / name).write_text(re.sub(r'(api|admin|peer) = "(.*):\d+"', moved, text))


def start(site: Site, name: str, container: str, folder: str, command: list[str]) -> subprocess.Popen[bytes]:
    run("buildah", "copy", container, site.dir / "config", "/etc/holdfast")
    return site.start(name, "buildah", "run", "--isolation=chroot", f"--workingdir={folder}", container, *command)


def ready(site: Site) -> None:
    until("all nodes", lambda: all(call(f"http://{site.address(node, 'admin')}/readyz")["ready"] for node in NODES))


def sell(site: Site) -> Any:
    ready(site)
    site.ask("sku", "create", "tee", "--stock", 10)
    return site.ask("buy", "tee", "--buyer", "ann", "--confirm")


def compose_sells(site: Site, base: str) -> None:
    services = yaml.safe_load((TOP / "deploy/docker/compose.yaml").read_text())["services"]
    secret = services.pop("secret")
    image = build(site, base, "untrained", secret["build"]["args"])
    # buildah makes no volumes, so this folder is owned like one.
    run("install", "-d", "-o", 10001, site.dir / "secret")
    once = ["buildah", "run", "--isolation=chroot", f"--volume={site.dir}/secret:{secret['working_dir']}", f"--workingdir={secret['working_dir']}"]
    for _ in range(2):
        run(*once, site.container(image), *secret["entrypoint"])
    configure(site, {"cluster.toml": (TOP / "deploy/docker/cluster.toml").read_text()}, list(services))
    for name, service in services.items():
        container = site.container(image)
        run("buildah", "copy", "--chown=10001", container, site.dir / "secret", "/run/holdfast")
        start(site, name, container, service["working_dir"], ["holdfast", *service["command"].split()])
    site.operator_key = site.run("key", "root", "--secret-file", site.dir / "secret/access.secret")
    assert sell(site)["status"] == "confirmed"
    assert http("GET", f"{site.url(1, 'admin')}/v1/orders").status == 401
    assert site.run("key", "create", "shop", "--role", "shop").startswith("shop.1.")
    _, *probe = services["node-1"]["healthcheck"]["test"]
    for port, is_healthy in ((site.port(1, "admin"), True), (site.base_port, False)):
        moved = [word.replace("7111", str(port)) for word in probe]
        assert (subprocess.run(["buildah", "run", "--isolation=chroot", site.container(image), *moved], check=False).returncode == 0) == is_healthy
    print("ok: the services of the compose file sell only with a key, make keys, and pass their health check")


def main() -> None:
    args = arguments(__doc__, with_image=True).parse_args()
    print(run("kubernetes-validate", "--strict", "-k", OLDEST_KUBERNETES, MANIFEST))
    with Site(args.holdfast, args.base_port) as site:
        trained = site.container(build(site, args.image, "trained", {}))
        assert run("buildah", "run", "--isolation=chroot", trained, "sh", "-c", "sleep 0 && tar --version && holdfast --version")
        print("ok: the default image is the trained one, and has the tools that the manifest uses")
    with Site(args.holdfast, args.base_port) as site:
        compose_sells(site, args.image)


if __name__ == "__main__":
    main()
