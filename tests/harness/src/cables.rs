//! Hosts on a network of their own, and the cable of each host, which can be pulled.
//!
//! Each host is a network namespace, joined to the others by a bridge in one more namespace. Packets of a pulled cable are lost, as on a real
//! network. A proxy between nodes cannot show this: it acknowledges what it holds back, and delivers everything at the end.
//!
//! A namespace lives as long as its process, which ends with the test. The network disappears with it, and with the interface of this machine
//! that leads there. Needs root, `ip`, `unshare` and `nsenter`. Without them a test prints that it was skipped, and passes.

use std::net::Ipv4Addr;
use std::process::Stdio;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpStream;
use tokio::process::{Child, Command};

use crate::command_line::tool;
use crate::options::Host;

/// Networks for measurements between hosts (RFC 2544), which are not in use elsewhere. Each [`Cables`] takes sixteen addresses.
const NETWORKS: [u8; 2] = [198, 18];
const PREFIX: u32 = 28;

/// Until a host answers on a new network.
const REACHED_WITHIN: Duration = Duration::from_secs(5);

/// A port on which no host listens.
const CLOSED_PORT: u16 = 9;

/// Hosts joined by cables. Dropping it removes the network when the last process on it has ended.
#[derive(Debug)]
pub struct Cables {
    switch: Namespace,
    hosts: Vec<(Ipv4Addr, Namespace)>,
}

/// A network namespace, and the process that keeps it.
#[derive(Debug)]
struct Namespace {
    id: u32,
    /// Its input ends with the test, and it with its input.
    _process: Child,
}

impl Namespace {
    async fn create() -> Result<Namespace> {
        let mut command = Command::new("unshare");
        command.args(["--net", "sh", "-c", "echo made; exec cat"]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = command.kill_on_drop(true).spawn().context("unshare")?;
        let id = process.id().context("unshare has ended")?;
        let mut said = String::new();
        BufReader::new(process.stdout.take().context("no output")?).read_line(&mut said).await?;
        ensure!(said == "made\n", "unshare: {}", process.wait_with_output().await.map(|left| left.status)?);
        Ok(Namespace { id, _process: process })
    }

    /// Runs `ip` in it.
    async fn ip(&self, arguments: &str) -> Result<()> {
        let mut command = Command::new("nsenter");
        tool(command.arg(self.path()).arg("ip").args(arguments.split(' '))).await
    }

    fn path(&self) -> String {
        format!("--net=/proc/{}/ns/net", self.id)
    }
}

impl Cables {
    /// Joins this many hosts, and this machine.
    pub async fn join(hosts: u8) -> Result<Cables> {
        static MADE: AtomicU32 = AtomicU32::new(0);
        let [first, second] = NETWORKS;
        let (third, fourth) = (rand::random(), rand::random::<u8>() & 0xf0);
        let address = |host: u8| Ipv4Addr::new(first, second, third, fourth + 1 + host);
        let switch = Namespace::create().await?;
        switch.ip("link add switch type bridge").await?;
        switch.ip("link set switch up").await?;
        let own = format!("hf{}x{}", std::process::id(), MADE.fetch_add(1, Ordering::Relaxed));
        tool(Command::new("ip").args(["link", "add", &own, "type", "veth", "peer", "name", "port0", "netns", &switch.id.to_string()]))
            .await?;
        tool(Command::new("ip").args(["address", "add", &format!("{}/{PREFIX}", address(0)), "dev", &own])).await?;
        tool(Command::new("ip").args(["link", "set", &own, "up"])).await?;
        let mut cables = Cables { switch, hosts: Vec::new() };
        cables.switch.ip("link set port0 master switch up").await?;
        for host in 1..=hosts {
            let namespace = Namespace::create().await?;
            cables.switch.ip(&format!("link add port{host} type veth peer name cable netns {}", namespace.id)).await?;
            cables.switch.ip(&format!("link set port{host} master switch up")).await?;
            namespace.ip(&format!("address add {}/{PREFIX} dev cable", address(host))).await?;
            namespace.ip("link set cable up").await?;
            namespace.ip("link set lo up").await?;
            cables.hosts.push((address(host), namespace));
        }
        for (address, _) in &cables.hosts {
            ensure!(is_reached(*address, REACHED_WITHIN).await, "no packet reaches {address}: does a firewall of this machine drop it?");
        }
        Ok(cables)
    }

    /// The hosts, in order.
    pub fn hosts(&self) -> Vec<Host> {
        let enter = |namespace: &Namespace| vec!["nsenter".to_owned(), namespace.path(), "--".to_owned()];
        self.hosts.iter().map(|(address, namespace)| Host { address: (*address).into(), enter: enter(namespace) }).collect()
    }

    /// From now on all packets to and from a host are lost. The first host is 1.
    pub async fn pull(&self, host: u64) -> Result<()> {
        self.switch.ip(&format!("link set port{host} nomaster")).await
    }

    /// Puts the cable back.
    pub async fn plug(&self, host: u64) -> Result<()> {
        self.switch.ip(&format!("link set port{host} master switch")).await
    }
}

/// Whether a host answers, if only with a refusal.
async fn is_reached(address: Ipv4Addr, within: Duration) -> bool {
    let asked = tokio::time::timeout(within, TcpStream::connect((address, CLOSED_PORT))).await;
    matches!(asked, Ok(Err(error)) if error.kind() == std::io::ErrorKind::ConnectionRefused)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::skip::not_run;

    #[tokio::test]
    async fn a_host_is_reached_only_with_its_cable() {
        let cables = match Cables::join(2).await {
            Ok(cables) => cables,
            Err(reason) => return not_run(&format!("this machine makes no network: {reason:#}")).unwrap(),
        };
        let [(first, _), (second, _)] = &cables.hosts[..] else { panic!("two hosts") };
        let moment = Duration::from_millis(100);
        cables.pull(1).await.unwrap();
        assert!(!is_reached(*first, moment).await && is_reached(*second, REACHED_WITHIN).await);
        cables.plug(1).await.unwrap();
        assert!(is_reached(*first, REACHED_WITHIN).await);
    }
}
