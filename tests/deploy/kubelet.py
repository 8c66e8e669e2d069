"""Stands in for the kubelets, the DNS and a storage class: runs each pod's command in its own network and file system.

The "image" is this machine's /usr with the program under test. Only what the manifest uses is implemented.
"""

import base64
import http.client
import os
import shlex
import shutil
import signal
import ssl
import subprocess
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.error import HTTPError

from control_plane import OBJECTS, ControlPlane
from harness import Site, run

# The API server would pass `exec` on to a kubelet.
KUBECTL = """#!/bin/sh
[ "$1" = exec ] || exec {real} "$@"
shift
if [ "$1" = -i ]; then shift; else exec </dev/null; fi
pod=$1
shift 2
exec {folder}/"$pod" "$@"
"""


def replace(file: Path, content: bytes, mode: int = 0o644, group: int = 0) -> None:
    if not file.exists() or file.read_bytes() != content:
        draft = file.with_name(".draft")
        draft.write_bytes(content)
        os.chown(draft, 0, group)
        draft.chmod(mode)
        draft.rename(file)


class Pod:
    def __init__(self, site: Site, plane: ControlPlane, pod: Any, number: int) -> None:
        self.site, self.plane, self.number = site, plane, number
        self.name, self.spec = pod["metadata"]["name"], pod["spec"]
        (self.container,) = self.spec["containers"]
        self.folder = site.dir / f"pod-{number}"
        self.address = f"10.9.0.{number}"
        self.failures, self.ready, self.probed_at = 0, False, 0.0
        self.deleted_at: float | None = None
        self.signalled = False
        self.entry = site.dir / "exec" / self.name
        self.connect()
        self.write_entry()
        self.project()
        self.process = site.start(f"{self.name}-{number}", "setsid", self.entry, *self.container["command"])
        self.report()

    def connect(self) -> None:
        """Each pod gets a new address, as in a real cluster."""
        net = f"pod-{self.number}"
        run("ip", "netns", "add", net)
        run("ip", "link", "add", "name", net, "up", "master", "pods", "type", "veth", "peer", "name", "eth0", "netns", net)
        for words in (f"address add {self.address}/24 dev eth0", "link set eth0 up", "link set lo up"):
            run("ip", "-n", net, *words.split())

    def volume(self, name: str) -> Path:
        (volume,) = (one for one in self.spec["volumes"] if one["name"] == name)
        claim = volume.get("persistentVolumeClaim")
        folder = self.folder / name
        if claim:
            folder = self.site.dir / self.plane.all("persistentvolumeclaims")[claim["claimName"]]["spec"]["volumeName"]
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, self.spec["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        return folder

    def data(self, kind: str, name: str) -> dict[str, bytes]:
        data = self.plane.all(f"{kind.lower()}s").get(name, {}).get("data", {})
        return {key: base64.b64decode(value) if kind == "secret" else value.encode() for key, value in data.items()}

    def project(self) -> None:
        """Brings the files of ConfigMaps and Secrets up to date."""
        for volume in self.spec["volumes"]:
            for source in volume.get("projected", {}).get("sources", []):
                ((kind, wanted),) = source.items()
                data = self.data(kind, wanted["name"])
                assert data, f"{self.name} needs the {kind} {wanted['name']}"
                for item in wanted.get("items") or [{"key": key, "path": key} for key in data]:
                    mode, group = volume["projected"]["defaultMode"], self.spec["securityContext"]["fsGroup"]
                    replace(self.folder / volume["name"] / item["path"], data[item["key"]], mode, group)

    def environment(self) -> list[str]:
        found = ["PATH=/image:/usr/bin"]
        for variable in self.container["env"]:
            value = variable.get("value")
            for source, wanted in variable.get("valueFrom", {}).items():
                if source == "fieldRef":
                    value = {"metadata.name": self.name}[wanted["fieldPath"]]
                elif wanted["key"] in (data := self.data(source.removesuffix("KeyRef"), wanted["name"])):
                    value = data[wanted["key"]].decode()
                else:
                    assert wanted.get("optional"), f"{self.name} needs {wanted}"
            found += [] if value is None else [f"{variable['name']}={value}"]
        return found

    def write_entry(self) -> None:
        """Writes a script that runs its arguments in the pod. Its mounts are in a namespace that ends with the command."""
        root, user = self.folder / "root", self.spec["securityContext"]
        mounts = [(Path("/usr"), "/usr", "bind,ro"), (self.site.dir / "image", "/image", "bind,ro")]
        mounts += [(Path("/dev"), "/dev", "rbind"), (Path("/proc"), "/proc", "rbind")]
        for one in self.container["volumeMounts"]:
            mounts.append((self.volume(one["name"]), one["mountPath"], "bind,ro" if one.get("readOnly") else "bind"))
        for _, path, _ in mounts:
            Path(f"{root}{path}").mkdir(parents=True)
        for link in ("bin", "lib", "lib64"):
            (root / link).symlink_to(f"usr/{link}")
        (root / "etc/nsswitch.conf").write_text("hosts: files\n")
        (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        lines = [shlex.join(["mount", "-o", options, str(source), f"{root}{path}"]) for source, path, options in mounts]
        enter = ["unshare", f"--root={root}", f"--wd={self.container['workingDir']}", f"-S{user['runAsUser']}", f"-G{user['runAsGroup']}"]
        lines.append(f'exec {shlex.join([*enter, "/usr/bin/env", "-i", *self.environment()])} "$@"')
        outside = ["ip", "netns", "exec", f"pod-{self.number}", "sh", "-ec", "\n".join(lines), "-"]
        replace(self.entry, f'#!/bin/sh\nexec {shlex.join(outside)} "$@"\n'.encode(), 0o755)

    def answers_probe(self, probe: Any) -> bool:
        get, timeout = probe["httpGet"], probe["timeoutSeconds"]
        (port,) = (one["containerPort"] for one in self.container["ports"] if get["port"] in (one["name"], one["containerPort"]))
        connection = http.client.HTTPConnection(self.address, port, timeout=timeout)
        if get["scheme"] == "HTTPS":
            unverified = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            unverified.check_hostname, unverified.verify_mode = False, ssl.CERT_NONE
            connection = http.client.HTTPSConnection(self.address, port, timeout=timeout, context=unverified)
        with suppress(OSError, http.client.HTTPException):
            connection.request("GET", get["path"])
            return 200 <= connection.getresponse().status < 400
        return False

    def probe(self) -> None:
        probe = self.container["readinessProbe"]
        if time.monotonic() < self.probed_at + probe["periodSeconds"]:
            return
        self.probed_at = time.monotonic()
        self.project()
        self.failures = 0 if self.answers_probe(probe) else self.failures + 1
        ready = self.failures == 0 or (self.ready and self.failures < probe["failureThreshold"])
        if ready != self.ready:
            self.ready = ready
            self.report()

    def report(self) -> None:
        ready = {"type": "Ready", "status": str(self.ready), "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
        status = {"phase": "Running", "podIP": self.address, "podIPs": [{"ip": self.address}], "conditions": [ready]}
        self.plane.call("PATCH", f"{OBJECTS}/pods/{self.name}/status", {"status": status})

    def has_stopped(self) -> bool:
        """Takes the next step of a deletion: preStop, then SIGTERM."""
        self.deleted_at = self.deleted_at or time.monotonic()
        waited = time.monotonic() - self.deleted_at
        assert waited < self.spec["terminationGracePeriodSeconds"], f"{self.name} would be killed"
        if not self.signalled and waited >= self.container.get("lifecycle", {}).get("preStop", {}).get("sleep", {}).get("seconds", 0):
            self.signalled = True
            self.process.terminate()
        return self.process.poll() is not None

    def remove(self) -> None:
        self.entry.unlink()
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        with suppress(subprocess.TimeoutExpired):
            self.process.wait(10)
        run("ip", "netns", "delete", f"pod-{self.number}")


class Kubelet:
    """Follows the API server in a thread. A container that exits by itself is a failure of the test."""

    def __init__(self, site: Site, plane: ControlPlane) -> None:
        self.site, self.plane = site, plane
        self.pods: dict[str, Pod] = {}
        self.started = 0
        self.stop = threading.Event()
        for folder in ("image", "exec", "bin"):
            (site.dir / folder).mkdir()
        shutil.copy(site.program, site.dir / "image/holdfast")
        replace(site.dir / "bin/kubectl", KUBECTL.format(real=shutil.which("kubectl"), folder=site.dir / "exec").encode(), 0o755)
        os.environ["PATH"] = f"{site.dir / 'bin'}:{os.environ['PATH']}"
        for words in ("link add name pods type bridge", "address add 10.9.0.1/24 dev pods", "link set pods up"):
            run("ip", *words.split())
        self.thread = threading.Thread(target=self.follow)
        self.thread.start()

    def close(self) -> None:
        self.stop.set()
        self.thread.join()
        for pod in self.pods.values():
            pod.remove()

    def follow(self) -> None:
        try:
            while not self.stop.wait(0.25):
                self.provide_volumes()
                for name, pod in self.plane.all("pods").items():
                    self.sync(name, pod)
                self.publish_names()
        except BaseException:
            os.kill(os.getpid(), signal.SIGINT)
            raise

    def provide_volumes(self) -> None:
        for name, claim in self.plane.all("persistentvolumeclaims").items():
            if claim["status"]["phase"] == "Pending":
                uid, wanted = claim["metadata"]["uid"], claim["spec"]
                spec = {"capacity": wanted["resources"]["requests"], "accessModes": wanted["accessModes"], "hostPath": {"path": "/unused"}}
                spec["claimRef"] = {"namespace": "default", "name": name, "uid": uid}
                # It may exist already.
                with suppress(HTTPError):
                    self.plane.call("POST", "/api/v1/persistentvolumes", {"metadata": {"name": f"volume-{uid}"}, "spec": spec})

    def sync(self, name: str, pod: Any) -> None:
        running = self.pods.get(name)
        if "deletionTimestamp" in pod["metadata"]:
            if running and not running.has_stopped():
                return running.probe()
            if running:
                self.pods.pop(name).remove()
            with suppress(HTTPError):
                self.plane.call("DELETE", f"{OBJECTS}/pods/{name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": pod["metadata"]["uid"]}})
        elif running:
            assert running.process.poll() is None, f"{name} exited with {running.process.returncode}"
            running.probe()
        elif pod["spec"].get("nodeName"):
            self.started += 1
            self.pods[name] = Pod(self.site, self.plane, pod, 1 + self.started)
        return None

    def publish_names(self) -> None:
        for pod in self.pods.values():
            service = pod.spec["subdomain"]
            names = "".join(f"{address} {name}.{service}\n" for name, address in self.plane.endpoints(service))
            replace(pod.folder / "root/etc/hosts", f"127.0.0.1 localhost\n{names}".encode())

    def log(self, name: str) -> str:
        pod = self.pods.get(name)
        return self.site.log(f"{name}-{pod.number}") if pod else ""
