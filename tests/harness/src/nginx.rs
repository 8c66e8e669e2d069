//! An nginx that runs `deploy/nginx/holdfast.conf` in front of a cluster.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tempfile::TempDir;
use tokio::process::Command;

use crate::http::{self, Call};
use crate::limits::LOG_TAIL_LINES;
use crate::process::{Process, tail};
use crate::{ports, skip, wait};

/// From its start until nginx answers.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// Where Debian installs it. Only root has this directory on the path.
const PLACES: [&str; 2] = ["nginx", "/usr/sbin/nginx"];

/// One process without workers, so that nothing is left when it is killed.
const MAIN: &str = "daemon off; master_process off; pid nginx.pid; error_log stderr warn;
events { worker_connections 900; }
http {
    access_log off;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
    include holdfast.conf;
}
";

/// A running nginx.
#[derive(Debug)]
pub struct Nginx {
    /// Where it listens.
    pub address: SocketAddr,
    _process: Process,
    _dir: TempDir,
}

impl Nginx {
    /// Starts it with the output of `holdfast deploy nginx`. `None`, with a printed reason, if there is no nginx.
    pub async fn start(servers: &str) -> Result<Option<Nginx>> {
        let Some(program) = program().await else {
            skip::not_run("no nginx is installed")?;
            return Ok(None);
        };
        let (dir, address) = (TempDir::with_prefix("holdfast-nginx-")?, ports::free(1)?[0]);
        std::fs::write(dir.path().join("nginx.conf"), MAIN)?;
        std::fs::write(dir.path().join("holdfast.conf"), configuration(address)?)?;
        std::fs::write(dir.path().join("holdfast-servers.conf"), servers)?;
        let mut command = Command::new(program);
        command.arg("-p").arg(dir.path()).args(["-c", "nginx.conf"]);
        let log = dir.path().join("nginx.log");
        let process = Process::start(command, &log)?;
        let answers = async || http::call(address, &Call::get("/v1/time")).await.is_ok_and(|answer| answer.status == 200).then_some(());
        wait::until("nginx to answer", ANSWERS_WITHIN, answers).await.with_context(|| tail(&log, LOG_TAIL_LINES))?;
        Ok(Some(Nginx { address, _process: process, _dir: dir }))
    }
}

/// The file that users get, with the address of this test.
fn configuration(address: SocketAddr) -> Result<String> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../deploy/nginx/holdfast.conf");
    let text = std::fs::read_to_string(file)?;
    ensure!(text.contains("listen 80 "), "the configuration listens elsewhere");
    Ok(text.replace("listen 80 ", &format!("listen {address} ")))
}

async fn program() -> Option<&'static str> {
    for place in PLACES {
        if Command::new(place).arg("-v").output().await.is_ok_and(|said| said.status.success()) {
            return Some(place);
        }
    }
    None
}
