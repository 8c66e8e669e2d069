#!/usr/bin/env python3
"""Types the manual's steps for nginx and certbot on a stock Debian, in a network and an /etc/nginx of its own.

Needs root, ip, the packages nginx-light, certbot and pebble, and http-message-signatures and requests from PyPI.
"""

import json
import os
import shutil
import socket
import ssl
import subprocess
from pathlib import Path

import requests
from harness import TOP, Site, arguments, blocks, call, isolate, run, until
from http_message_signatures import HTTPMessageSigner, HTTPSignatureKeyResolver, algorithms

SERVERS = Path("/etc/nginx/holdfast-servers.conf")
NOBODY = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]


class Secret(HTTPSignatureKeyResolver):
    def __init__(self, secret: str) -> None:
        self.secret = secret

    def resolve_private_key(self, key_id: str) -> bytes:
        return self.secret.encode()


def signed_order(key: str, authority: str) -> int:
    """The status of an order to nginx whose signature covers host and port."""
    name, secret = key.rsplit(".", 1)
    order = {"buyer": "ann", "lines": [{"sku": "demo", "quantity": 1}]}
    request = requests.Request("POST", f"http://{authority}/v1/orders", {"Host": authority, "Idempotency-Key": "cart"}, json=order).prepare()
    covered = ["@method", "@authority", "@path", "@query", "content-digest", "idempotency-key"]
    signer = HTTPMessageSigner(signature_algorithm=algorithms.HMAC_SHA256, key_resolver=Secret(secret))
    signer.sign(request, key_id=name, covered_component_ids=covered, body=request.body)
    request.url = "http://127.0.0.1/v1/orders"
    return requests.Session().send(request, timeout=10).status_code


def nginx_works_beside_the_default_site(site: Site) -> None:
    assert Path("/etc/nginx/sites-enabled/default").exists(), "nginx is not as Debian installs it"
    shutil.copytree("/etc/nginx", site.dir / "nginx", symlinks=True)
    run("mount", "--bind", site.dir / "nginx", "/etc/nginx")
    for folder in ("/var/log/nginx", "/var/lib/nginx", "/var/cache"):
        run("mount", "-t", "tmpfs", "none", folder)
    site.start("nginx", "nginx", "-g", "daemon off;")
    until("nginx", Path("/run/nginx.pid").exists)
    dev = site.dev()
    (site.dir / "holdfast").symlink_to(site.program)
    os.environ["PATH"] = f"{site.dir}:{os.environ['PATH']}"
    os.environ["HOLDFAST_ADMIN"] = f"http://{site.address(1, 'admin')}"
    os.environ["HOLDFAST_KEY"] = run("holdfast", "key", "root", "--secret-file", site.dir / "cluster/access.secret")
    key = run("holdfast", "key", "create", "shop", "--role", "shop")
    run("holdfast", "access", "keys")

    for page, heading, name in [
        ("docs/operating/load-balancer.md", "Set up nginx", "stock.internal"),
        ("docs/shop-page.md", "With nginx", "www.example.com"),
    ]:
        # The two files do not share an address.
        Path("/etc/nginx/conf.d/holdfast.conf").unlink(missing_ok=True)
        run("env", "-C", TOP, "sh", "-ec", blocks(page, heading)[0])
        until(f"nginx to serve {name}", lambda name=name: requests.get("http://127.0.0.1/v1/time", headers={"Host": name}, timeout=10).ok)
        until("the old workers to end", lambda name=name: signed_order(key, name) == 201)
        assert signed_order(key, f"{name}:8080") == 201
        assert "worker_connections 16384;" in run("nginx", "-T")
        print(f"ok: the steps of {page} work, and a signature may cover the port")
    assert "Welcome to nginx" in requests.get("http://127.0.0.1/", timeout=10).text

    dev.terminate()
    dev.wait()
    before = SERVERS.read_text()
    assert subprocess.run(["holdfast", "deploy", "nginx", "--out", SERVERS], capture_output=True, check=False).returncode != 0
    assert SERVERS.read_text() == before
    run("nginx", "-t")
    print("ok: without a cluster the list of nodes stays, and nginx can start")


def start_authority(site: Site) -> list[str]:
    """Starts pebble, Let's Encrypt's server for tests. Returns a certbot that uses it."""
    key, certificate = site.dir / "pebble.key", site.dir / "pebble.pem"
    names = ["-subj", "/CN=pebble", "-addext", "subjectAltName=IP:127.0.0.1"]
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-noenc", "-keyout", key, "-out", certificate, *names)
    config = {"listenAddress": "127.0.0.1:14000", "certificate": str(certificate), "privateKey": str(key)}
    (site.dir / "pebble.json").write_text(json.dumps({"pebble": config}))
    lenient = ["PEBBLE_VA_ALWAYS_VALID=1", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0"]
    site.start("pebble", "env", *lenient, "pebble", "-config", "pebble.json")
    until("pebble", lambda: socket.create_connection(("127.0.0.1", 14000)).close() is None)
    folders = [f"--{kind}-dir={site.dir / kind}" for kind in ("config", "work", "logs")]
    return ["env", f"REQUESTS_CA_BUNDLE={certificate}", "certbot", "--non-interactive", "--server=https://127.0.0.1:14000/dir", *folders]


def a_node_follows_certbot(site: Site) -> None:
    certbot, etc = start_authority(site), site.dir / "etc"
    etc.mkdir()
    site.dir.chmod(0o755)
    hook = f"--deploy-hook={TOP}/deploy/certbot/deploy-hook.sh {etc} nogroup"
    run(*certbot, "certonly", "--standalone", "--agree-tos", "--register-unsafely-without-email", "-d", "n1.example.com", hook)
    assert (etc / "key.pem").stat().st_mode & 0o777 == 0o640

    addresses = "".join(f'{listener} = "{site.address(1, listener)}"\n' for listener in ("api", "admin", "peer"))
    (etc / "cluster.toml").write_text(f'[[members]]\nid = 1\n{addresses}[tls]\ncertificate = "cert.pem"\nkey = "key.pem"\n')
    run("install", "-d", "-o", "nobody", site.dir / "data")
    program = shutil.copy(site.program, etc)
    site.start("node", *NOBODY, program, "serve", "--config=etc/cluster.toml", "--node=1", "--data=data/node", "--bootstrap")
    until("the node", lambda: call(f"http://{site.address(1, 'admin')}/readyz")["ready"])

    def served() -> str:
        return ssl.get_server_certificate(("127.0.0.1", int(site.address(1, "api").split(":")[1])))

    first, live = served(), site.dir / "config/live/n1.example.com/cert.pem"
    assert first == live.read_text()
    run(*certbot, "renew", "--force-renewal", "--no-random-sleep-on-renew")
    until("the renewed certificate", lambda: served() == live.read_text() != first)
    print("ok: a node that is not root serves certbot's first certificate, and the renewed one without a restart")


def main() -> None:
    args = arguments(__doc__).parse_args()
    isolate()
    for check in (nginx_works_beside_the_default_site, a_node_follows_certbot):
        with Site(args.holdfast, args.base_port) as site:
            check(site)


if __name__ == "__main__":
    main()
