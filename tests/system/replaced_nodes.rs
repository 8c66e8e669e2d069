//! What the webhook sender, the backup, the shop and the operator notice while members are replaced or lost.

use std::fs;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result, ensure};
use holdfast_tests::cluster::Cluster;
use holdfast_tests::command_line::{self, Said};
use holdfast_tests::http::{self, Call};
use holdfast_tests::keys::{self, Keys, SECRET_FILE};
use holdfast_tests::limits::{READY_WITHIN, STOPPED_WITHIN};
use holdfast_tests::process::{Process, Signal};
use holdfast_tests::turn::Turn;
use holdfast_tests::wait;
use serde_json::json;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;

/// A cluster that asks for keys, and sells the SKU `tee`.
pub(crate) struct Shop {
    pub(crate) cluster: Cluster,
    pub(crate) keys: Keys,
}

impl Shop {
    pub(crate) async fn open(turn: &Turn) -> Result<Self> {
        let mut cluster = Cluster::prepare(turn, crate::options().set("access", "secret_file", SECRET_FILE))?;
        fs::write(cluster.dir().join(SECRET_FILE), "a".repeat(64))?;
        cluster.start_all().await?;
        let keys = Keys::require(&cluster.options().program, cluster.dir(), cluster.admin(1)).await?;
        let shop = Self { cluster, keys };
        shop.done(1, "sku create tee --stock 1000").await?;
        Ok(shop)
    }

    pub(crate) async fn enter(&self, by: u64, line: &str) -> Result<Said> {
        command_line::enter(&self.cluster, by, &self.keys.operator, line).await
    }

    pub(crate) async fn done(&self, by: u64, line: &str) -> Result<String> {
        let said = self.enter(by, line).await?;
        ensure!(said.code == Some(0), "{line}: {said:?}");
        Ok(said.stdout)
    }

    async fn buy(&self, at: u64, buyer: &str) -> Result<()> {
        let order = json!({ "buyer": buyer, "lines": [{ "sku": "tee", "quantity": 1 }], "confirm": true });
        let call = Call::post("/v1/orders", &order).header("idempotency-key", buyer).key(&self.keys.shop);
        let answer = http::definite(self.cluster.api(at), &call, READY_WITHIN).await?;
        ensure!(answer.status < 300, "{:?}", answer.json());
        Ok(())
    }

    /// Starts a program that is given only the address of node 1.
    async fn start(&self, role: &str, line: &str) -> Result<Process> {
        let file = self.cluster.dir().join(format!("{role}.key"));
        if !file.exists() {
            fs::write(&file, keys::create(self.cluster.admin(1), &self.keys.operator, role, role).await?)?;
        }
        let words: Vec<&str> = line.split(' ').collect();
        let mut command = command_line::against(&self.cluster.options().program, &[self.cluster.node(1)], &words);
        command.current_dir(self.cluster.dir()).env("HOLDFAST_KEY", fs::read_to_string(file)?);
        Process::start(command, &self.cluster.dir().join(format!("{role}.log")))
    }

    pub(crate) async fn start_both(&self, hooks: SocketAddr) -> Result<[Process; 2]> {
        let sender = format!("webhook --url http://{hooks}/ --secret-file secret --cursor cursor --from 0");
        Ok([self.start("viewer", &sender).await?, self.start("backup", "backup --follow kept --every 1s").await?])
    }

    /// Sells one unit, and waits until the receiver and the backup have that order.
    pub(crate) async fn sell(&self, at: u64, buyer: &str, received: &Mutex<String>) -> Result<()> {
        self.buy(at, buyer).await?;
        let logs = || ["viewer.log", "backup.log"].map(|log| fs::read_to_string(self.cluster.dir().join(log)).unwrap_or_default()).concat();
        wait::until(buyer, READY_WITHIN, async || received.lock().ok()?.contains(buyer).then_some(())).await.with_context(logs)?;
        let index = self.enter(at, "sku audit tee --json").await?.json()?["index"].as_u64();
        // The newest entries may be idle ones, which a backup leaves for later. This one is not.
        self.done(at, "sku open tee").await?;
        let has_it =
            async || (self.enter(at, "restore kept --check --json").await.ok()?.json().ok()?["index"].as_u64() >= index).then_some(());
        wait::until("the backup", READY_WITHIN, has_it).await.with_context(logs)
    }
}

/// Accepts every webhook. Returns its address, and all that it has read.
pub(crate) async fn receiver() -> Result<(SocketAddr, Arc<Mutex<String>>)> {
    let (listener, received) = (TcpListener::bind("127.0.0.1:0").await?, Arc::new(Mutex::new(String::new())));
    let (address, all) = (listener.local_addr()?, Arc::clone(&received));
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut request = Vec::new();
            while !request.ends_with(b"}") && stream.read_buf(&mut request).await.is_ok_and(|read| read > 0) {}
            all.lock().unwrap_or_else(PoisonError::into_inner).push_str(&String::from_utf8_lossy(&request));
            drop(stream.write_all(b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n").await);
        }
    });
    Ok((address, received))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_sender_and_the_backup_outlast_every_node_and_find_the_new_ones_after_a_restart() -> Result<()> {
    let turn = Turn::share().await?;
    let (mut shop, (hooks, received)) = (Shop::open(&turn).await?, receiver().await?);
    fs::write(shop.cluster.dir().join("secret"), "QUJD".repeat(8))?;
    let programs = shop.start_both(hooks).await?;
    shop.sell(1, "buyer-of-1", &received).await?;
    for old in 1..=3 {
        let new = shop.cluster.add()?;
        shop.cluster.join(new, &["--vote"])?;
        shop.cluster.ready(new).await?;
        shop.done(new, &format!("member promote {new}")).await?;
        shop.buy(new, &format!("early-at-{new}")).await?;
        shop.done(new, &format!("member remove {old}")).await?;
        shop.cluster.left(old, STOPPED_WITHIN).await?;
        shop.sell(new, &format!("buyer-of-{new}"), &received).await?;
    }
    for mut program in programs {
        program.signal(Signal::TERM)?;
        ensure!(program.wait(STOPPED_WITHIN).await?.success());
    }
    shop.buy(4, "meanwhile").await?;
    let _programs = shop.start_both(hooks).await?;
    shop.sell(5, "afterwards", &received).await?;
    for buyer in ["early-at-4", "early-at-5", "early-at-6", "meanwhile"] {
        wait::until(buyer, READY_WITHIN, async || received.lock().ok()?.contains(buyer).then_some(())).await?;
    }
    let checked = shop.done(4, "restore kept --check").await?;
    ensure!(checked.matches("can restore:").count() == 1 && !checked.contains(".missing"), "{checked}");
    shop.cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_alone_serves_a_shop_stays_until_the_shop_calls_another_or_the_node_is_down() -> Result<()> {
    let turn = Turn::share().await?;
    let mut shop = Shop::open(&turn).await?;
    for _ in 0..2 {
        let new = shop.cluster.add()?;
        shop.cluster.join(new, &[])?;
        shop.cluster.ready(new).await?;
    }
    let refuses = async |shop: &Shop, node: u64| {
        let said = shop.enter(1, &format!("member remove {node}")).await?;
        let names_key = said.stderr.contains(&format!("key shop calls node {node} and no other"));
        ensure!(said.code == Some(1) && names_key && said.stderr.contains("addresses of the other nodes"), "{said:?}");
        anyhow::Ok(())
    };
    shop.buy(4, "ann").await?;
    // A new policy does not make the node forget its callers.
    shop.done(4, "key create other --role shop").await?;
    refuses(&shop, 4).await?;
    shop.buy(5, "bob").await?;
    shop.done(1, "member remove 4").await?;
    shop.cluster.left(4, STOPPED_WITHIN).await?;
    refuses(&shop, 5).await?;
    let successor = shop.cluster.add()?;
    shop.cluster.join(successor, &["--replace", "5"])?;
    ensure!(shop.cluster.left(successor, READY_WITHIN).await? != Some(0));
    let log = fs::read_to_string(shop.cluster.log(successor))?;
    ensure!(log.contains("key shop calls node 5 and no other"), "{log}");
    shop.cluster.kill(5).await?;
    shop.done(1, "member remove 5").await?;
    shop.cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_majority_the_commands_say_so_and_name_the_ways_out() -> Result<()> {
    let turn = Turn::share().await?;
    let mut shop = Shop::open(&turn).await?;
    let survivor = shop.enter(1, "member list --json").await?.json()?["leader"].as_u64().context("a leader")?;
    let dead: Vec<u64> = (1..=3).filter(|id| *id != survivor).collect();
    for id in &dead {
        shop.cluster.kill(*id).await?;
    }
    let lack = format!("node {survivor} reaches 1 of 3 voters and needs 2");
    let list =
        wait::until("the list", READY_WITHIN, async || shop.done(survivor, "member list").await.ok().filter(|list| list.contains(&lack)));
    let list = list.await?;
    ensure!(!list.contains(" leader ") && !list.contains(" yes ") && list.matches("silent").count() == 2, "{list}");
    let said = shop.enter(survivor, &format!("member remove {} --no-spare", dead[0])).await?;
    let ways = [lack, format!("Start or reconnect node {} or node {}", dead[0], dead[1]), "restore".into()];
    ensure!(said.code == Some(1) && ways.iter().all(|way| said.stderr.contains(way)), "{said:?}");
    shop.cluster.spawn(dead[1])?;
    shop.cluster.ready(dead[1]).await?;
    shop.done(survivor, &format!("member remove {} --no-spare", dead[0])).await?;
    shop.cluster.end().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_joins_with_a_wrong_peer_address_says_so_and_can_correct_it() -> Result<()> {
    let mut cluster = Cluster::shared(crate::options()).await?;
    let new = cluster.add()?;
    let mut members = cluster.members().to_vec();
    // It listens at the right address, and names another one.
    members.last_mut().context("the new member")?.peer.set_ip([127, 0, 0, 2].into());
    cluster.configure(new, &cluster.options().clone().set("cluster", "bind_host", "127.0.0.1"), &members)?;
    cluster.join(new, &[])?;
    let says = async || {
        let readiness = http::call(cluster.admin(new), &Call::get("/readyz")).await.ok()?.json().ok()?.to_string();
        readiness.contains("check its own peer address").then_some(())
    };
    wait::until("the cause", READY_WITHIN, says).await?;
    cluster.kill(new).await?;
    cluster.show_members(new, cluster.members())?;
    cluster.spawn(new)?;
    cluster.ready(new).await?;
    cluster.end().await
}
