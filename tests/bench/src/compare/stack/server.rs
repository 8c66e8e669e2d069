//! The processes of the usual stack.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use holdfast_harness::limits::READY_WITHIN;
use holdfast_harness::ports;
use holdfast_harness::process::Process;
use tempfile::TempDir;
use tokio::process::Command;

use super::replies::Reply;
use super::resp::Resp;
use crate::compare::cell::{Load, Measured, System};
use crate::compare::limits::{LADDER, STOCK};
use crate::compare::peer::{Peer, Site};
use crate::compare::recommended::LIMITED_SKU;
use crate::compare::subject::{Subject, listens};

/// Redis, as Debian has it in `redis-server`, and the service before it. Dropped: killed.
#[derive(Debug)]
pub struct Redis {
    /// The primary, and then its replicas.
    stores: Vec<Process>,
    shop: Process,
    pub(super) at: SocketAddr,
    pub(super) subject: Subject,
    _dir: TempDir,
}

impl Peer for Redis {
    const SYSTEM: System = System::Redis;
    const LADDER: &'static [u32] = &LADDER;

    async fn why_not() -> Option<String> {
        let told = Command::new("redis-server").arg("--version").output().await;
        told.err().map(|error| format!("redis-server is not installed (Debian: redis-server): {error}"))
    }

    async fn start(site: &Site<'_>) -> Result<Redis> {
        Redis::start_copies(site, 0, true).await
    }

    async fn measure(&self, clients: u32, seconds: u32) -> Result<Measured> {
        self.subject.measure(Load::Purchases(clients), seconds).await
    }

    async fn end(self) -> Result<()> {
        self.shop.kill().await?;
        for store in self.stores {
            store.kill().await?;
        }
        Ok(())
    }
}

impl Redis {
    /// Starts a primary and its replicas. Each syncs its append-only file before it answers if `syncs_always`, and otherwise once a second.
    pub(super) async fn start_copies(site: &Site<'_>, replicas: usize, syncs_always: bool) -> Result<Redis> {
        let dir = TempDir::with_prefix("holdfast-redis-")?;
        let found = ports::free(2 + replicas)?;
        let shop_at = found[0];
        let at = found[1];
        let mut stores = Vec::new();
        for address in &found[1..] {
            let port = address.port().to_string();
            let data = dir.path().join(&port);
            std::fs::create_dir(&data)?;
            let mut command = Command::new("redis-server");
            command.args(["--bind", "127.0.0.1", "--port", &port, "--daemonize", "no"]).arg("--dir").arg(&data);
            command.args(["--appendonly", "yes", "--appendfsync", if syncs_always { "always" } else { "everysec" }]);
            // Snapshots and rewrites of its file would only take time from it.
            command.args(["--save", "", "--auto-aof-rewrite-percentage", "0", "--repl-diskless-sync-delay", "0"]);
            if *address != at {
                command.args(["--replicaof", "127.0.0.1", &at.port().to_string()]);
            }
            stores.push(Process::start(command, &data.with_extension("log"))?);
            listens("redis", *address).await?;
        }
        let redis = Resp::connect(at, false).await?;
        let stock = redis.ask(&[b"SET", format!("stock:{LIMITED_SKU}").as_bytes(), STOCK.to_string().as_bytes()]).await?;
        ensure!(stock == Reply::Text("OK".into()), "the stock is not taken: {stock:?}");
        let following = redis.ask(&[b"WAIT", replicas.to_string().as_bytes(), READY_WITHIN.as_millis().to_string().as_bytes()]).await?;
        ensure!(following == Reply::Number(replicas.try_into()?), "not all replicas follow: {following:?}");
        let mut command = Command::new(site.program);
        command.args(["shop", &shop_at.to_string(), &at.to_string()]);
        let shop = Process::start(command, &dir.path().join("shop.log"))?;
        listens("the service before redis", shop_at).await.context("it does not start")?;
        let watched = stores.iter().map(|store| ("redis".to_owned(), store.id())).chain([("service".to_owned(), shop.id())]).collect();
        let subject = Subject { targets: vec![shop_at], watched };
        Ok(Redis { stores, shop, at, subject, _dir: dir })
    }
}
