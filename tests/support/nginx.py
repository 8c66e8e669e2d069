"""An nginx with a file of deploy/nginx in front of a cluster."""

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from harness import HOST, TOP, Cluster, until

MAIN = """daemon off; master_process off; pid PORT.pid; error_log nginx.log warn;
events { worker_connections 4000; }
http {
    access_log off;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
    include PORT-site.conf;
}
"""


@contextmanager
def in_front_of(cluster: Cluster, servers: str, tls_settings: str = "", file: str = "holdfast.conf", port: int = 0) -> Iterator[int]:
    """Yields its port. With `tls_settings` it calls the nodes by https."""
    port = port or cluster.base_port
    site = (TOP / "deploy/nginx" / file).read_text().replace("/var/cache", str(cluster.dir))
    assert "listen 80 " in site, "the configuration listens elsewhere"
    site = site.replace("listen 80 ", f"{tls_settings}listen {HOST}:{port} ")
    if tls_settings:
        site = site.replace("proxy_pass http://holdfast", "proxy_pass https://holdfast")
    main = MAIN.replace("PORT", str(port))
    for name, text in {f"{port}.conf": main, f"{port}-site.conf": site, "holdfast-servers.conf": servers}.items():
        (cluster.dir / name).write_text(text)
    (cluster.dir / f"{port}.pid").unlink(missing_ok=True)
    with subprocess.Popen([shutil.which("nginx") or "/usr/sbin/nginx", "-p", cluster.dir, "-c", f"{port}.conf"]) as process:
        try:
            until("nginx", (cluster.dir / f"{port}.pid").exists)
            yield port
        finally:
            process.kill()
