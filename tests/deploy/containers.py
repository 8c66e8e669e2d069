#!/usr/bin/env python3
"""Builds the image, and runs in it the commands of the compose file and of the Kubernetes manifest, with their hosts moved to loopback.

It compiles nothing: the builder's tools only copy the given binary. Neither Docker nor Kubernetes runs. Needs root,
buildah, and kubernetes-validate from PyPI.
"""

import os
import re
import subprocess
from typing import Any

import yaml
from harness import NODES, PATIENCE_SECONDS, TOP, Site, arguments, call, run, until

MANIFEST = TOP / "deploy/kubernetes/holdfast.yaml"
OLDEST_KUBERNETES = "1.31"
BUILDER_TOOLS = {"rustup": "true", "bash": 'test -x "$1" && install -D /prebuilt target/trained/holdfast', "strip": 'cp "$4" "$3"'}


def build(site: Site, base: str) -> str:
    builder = site.container(base)
    run("strip", "-o", site.dir / "prebuilt", site.binary)
    run("buildah", "copy", builder, site.dir / "prebuilt", "/prebuilt")
    run("buildah", "copy", builder, "/etc/ssl/certs/ca-certificates.crt", "/etc/ssl/certs/")
    for tool, line in BUILDER_TOOLS.items():
        (site.dir / tool).write_text(f"#!/bin/sh\n{line}\n")
        run("buildah", "copy", "--chmod=755", builder, site.dir / tool, "/usr/local/bin/")
    image = f"localhost/holdfast-test-{os.getpid()}"
    run("buildah", "commit", builder, f"{image}-builder")
    site.callback(run, "buildah", "rmi", f"{image}-builder")
    stages = [f"--build-arg=BUILDER={image}-builder", f"--build-arg=BASE={base}"]
    run("buildah", "build", "--isolation=chroot", "--pull-never", *stages, "-f", TOP / "deploy/docker/Dockerfile", "-t", image, TOP)
    site.callback(run, "buildah", "rmi", image)
    return image


def configure(site: Site, files: dict[str, str], hosts: list[str]) -> None:
    """Writes /etc/holdfast. The members must be at `hosts`."""

    def moved(found: re.Match[str]) -> str:
        return f'{found[1]} = "{site.address(hosts.index(found[2]) + 1, found[1])}"'

    (site.dir / "config").mkdir(exist_ok=True)
    for name, text in files.items():
        (site.dir / "config" / name).write_text(re.sub(r'(api|admin|peer) = "(.*):\d+"', moved, text).replace("0.0.0.0", "127.0.0.1"))


def start(site: Site, name: str, container: str, folder: str, env: dict[str, str], command: list[str]) -> subprocess.Popen[bytes]:
    run("buildah", "copy", container, site.dir / "config", "/etc/holdfast")
    options = [f"--workingdir={folder}", *(f"--env={key}={value}" for key, value in env.items())]
    return site.start(name, "buildah", "run", "--isolation=chroot", *options, container, *command)


def ready(site: Site) -> None:
    until("all nodes", lambda: all(call(f"http://{site.address(node, 'admin')}/readyz")["ready"] for node in NODES))


def sell(site: Site) -> Any:
    ready(site)
    site.ask("sku", "create", "tee", "--stock", 10)
    return site.ask("buy", "tee", "--buyer", "ann", "--confirm")


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    process.wait(PATIENCE_SECONDS)


def compose_sells(site: Site, image: str) -> None:
    services = yaml.safe_load((TOP / "deploy/docker/compose.yaml").read_text())["services"]
    configure(site, {"cluster.toml": (TOP / "deploy/docker/cluster.toml").read_text()}, list(services))
    for name, service in services.items():
        start(site, name, site.container(image), service["working_dir"], service["environment"], ["holdfast", *service["command"].split()])
    assert sell(site)["status"] == "confirmed"
    print("ok: the services of the compose file sell")


def pods_sell_and_replace_a_lost_volume(site: Site, image: str) -> None:
    objects = {one["kind"]: one for one in yaml.safe_load_all(MANIFEST.read_text())}
    files, spec = objects["ConfigMap"]["data"], objects["StatefulSet"]["spec"]
    template = spec["template"]["spec"]["containers"][0]
    names = [f"holdfast-{spec['ordinals']['start'] + number}" for number in range(spec["replicas"])]
    hosts = [f"{name}.{spec['serviceName']}" for name in names]

    def new_pod(name: str, **more: str) -> subprocess.Popen[bytes]:
        env = {"POD": name, "HOLDFAST_CLUSTER_SECRET": "only-for-this-one-test", **more}
        assert set(env) <= {variable["name"] for variable in template["env"]}
        return start(site, name, site.container(image), template["workingDir"], env, template["command"])

    configure(site, files, hosts)
    pods = {name: new_pod(name, BOOTSTRAP="yes") for name in names}
    order = sell(site)
    stop(pods["holdfast-2"])
    empty = new_pod("holdfast-2")
    until("the pod with an empty volume to stay down", lambda: "instead of exiting with code 4" in site.log("holdfast-2"))
    assert empty.poll() is None
    stop(empty)
    configure(site, {"holdfast-2": "--node 4 --join --replace 2", "cluster.toml": files["cluster.toml"].replace("id = 2", "id = 4")}, hosts)
    new_pod("holdfast-2")
    ready(site)
    until("the order on the new volume", lambda: call(f"http://{site.address(2, 'api')}/v1/orders/{order['id']}")["status"] == "confirmed")
    print("ok: the pods sell; one with a lost volume stays down, and returns under a new id")


def main() -> None:
    args = arguments(__doc__, with_image=True)
    print(run("kubernetes-validate", "--strict", "-k", OLDEST_KUBERNETES, MANIFEST))
    with Site(args) as images:
        image = build(images, args.image)
        for check in (compose_sells, pods_sell_and_replace_a_lost_volume):
            with Site(args) as site:
                check(site, image)


if __name__ == "__main__":
    main()
