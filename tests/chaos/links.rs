//! Proxies on all links between nodes.
//!
//! Each node has a door: the address that its peers know, with a proxy behind it. A new node names its door when it joins, so members whose
//! configuration lacks it use the door too. The traffic is encrypted, so the source address of a connection tells which link it is: a
//! preloaded library gives each node its own.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::Result;
use holdfast_workload::half_broken::Handicap;
use holdfast_workload::limits::LARGEST_PACKET;
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;

use super::proxy::{Direction, FAIR, Proxy, Weather, pass_on};
use crate::cluster::{self, Cluster};
use crate::command_line::tool;

/// The address of all doors. Each has the port of its node, which listens at another address of this machine.
const DOORS: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 0, 2));

const LIBRARY: &str = include_str!("../support/surroundings.c");

/// The first byte of a connection with TLS.
const TLS_HANDSHAKE: u8 = 0x16;

/// All directed links of a cluster; none if its nodes reach each other without proxies. Dropping them cuts all nodes off.
#[derive(Debug, Default)]
pub struct Links {
    directions: Arc<Directions>,
    doors: Mutex<Vec<Proxy>>,
}

#[derive(Debug, Default)]
struct Directions {
    all: Mutex<BTreeMap<(u64, u64), Arc<Direction>>>,
    /// Encrypted and plain ones.
    connections: [AtomicU64; 2],
    /// The nodes that have made a plain one.
    plain_callers: Mutex<BTreeSet<u64>>,
}

impl Directions {
    fn all(&self) -> MutexGuard<'_, BTreeMap<(u64, u64), Arc<Direction>>> {
        self.all.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn between(&self, from: u64, to: u64) -> Arc<Direction> {
        Arc::clone(self.all().entry((from, to)).or_default())
    }
}

impl Links {
    /// Puts a proxy on every link of a cluster that has not started yet.
    pub async fn between(cluster: &Cluster) -> Result<Links> {
        build_library(cluster).await?;
        let (links, ids) = (Links::default(), cluster.ids());
        for &id in &ids {
            links.add(cluster, id, &ids).await?;
        }
        Ok(links)
    }

    /// Opens the door of node `id`, which has not started yet, and tells it those of the nodes in `members`.
    pub async fn add(&self, cluster: &Cluster, id: u64, members: &[u64]) -> Result<()> {
        for &other in members.iter().filter(|other| **other != id) {
            self.directions.between(id, other);
            self.directions.between(other, id);
        }
        let own = cluster.peer(id);
        let listener = TcpListener::bind(SocketAddr::new(DOORS, own.port())).await?;
        let directions = Arc::clone(&self.directions);
        let door = Proxy::serve(listener, move |near| let_in(near, own, id, Arc::clone(&directions)))?;
        self.doors.lock().unwrap_or_else(PoisonError::into_inner).push(door);
        let mut seen = cluster.members().to_vec();
        seen.retain(|member| member.id == id || members.contains(&member.id));
        for member in &mut seen {
            member.peer.set_ip(DOORS);
        }
        cluster.configure(id, &cluster.options().clone().set("cluster", "bind_host", own.ip().to_string()), &seen)
    }

    /// Sets the faults of each direction. Without a value from `weather` a direction works.
    pub fn set(&self, weather: impl Fn(u64, u64) -> Option<Weather>) {
        for ((from, to), direction) in &*self.directions.all() {
            direction.set(weather(*from, *to).unwrap_or_default());
        }
    }

    /// Gives all links of `node` this fault, and heals the others.
    pub fn handicap(&self, node: u64, handicap: Handicap) {
        self.handicap_links(node, |_| true, handicap);
    }

    /// The same for its links to the peers that `is_hit` accepts.
    pub fn handicap_links(&self, node: u64, is_hit: impl Fn(u64) -> bool, handicap: Handicap) {
        self.set(|from, to| {
            let weather = match handicap {
                Handicap::LosesLarge => Weather { loses_above: Some(LARGEST_PACKET), ..FAIR },
                Handicap::Deaf => Weather { is_cut: to == node, ..FAIR },
                Handicap::Mute => Weather { is_cut: from == node, ..FAIR },
                Handicap::PortClosed => Weather { is_closed: to == node, ..FAIR },
                Handicap::CannotDial => Weather { is_closed: from == node, ..FAIR },
                Handicap::Slow(round_trip) => Weather { delay: round_trip / 2, ..FAIR },
                Handicap::Thin(rate) => Weather { bytes_per_second: Some(rate), ..FAIR },
            };
            (from == node && is_hit(to) || to == node && is_hit(from)).then_some(weather)
        });
    }

    /// Removes all faults.
    pub fn heal(&self) {
        self.set(|_, _| None);
    }

    /// Number of encrypted and of plain connections since the start.
    pub fn connections(&self) -> [u64; 2] {
        self.directions.connections.each_ref().map(|count| count.load(Ordering::Relaxed))
    }

    /// The nodes that have made a plain connection. Remove those that were allowed to.
    pub fn plain_callers(&self) -> MutexGuard<'_, BTreeSet<u64>> {
        self.directions.plain_callers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Number of pieces held, delayed, broken off and changed on all links since the start.
    pub fn touched(&self) -> [u64; 4] {
        let mut sum = [0; 4];
        for direction in self.directions.all().values() {
            for (sum, count) in sum.iter_mut().zip(direction.touched().counts()) {
                *sum += count;
            }
        }
        sum
    }
}

/// Passes a connection on to node `to`, which listens at `target`, through the weather of its link.
async fn let_in(near: TcpStream, target: SocketAddr, to: u64, directions: Arc<Directions>) {
    let Some(from) = near.peer_addr().ok().and_then(|caller| cluster::caller(caller.ip())) else { return };
    let mut first = [0];
    if near.peek(&mut first).await.is_ok_and(|read| read > 0) {
        let is_plain = first != [TLS_HANDSHAKE];
        directions.connections[usize::from(is_plain)].fetch_add(1, Ordering::Relaxed);
        directions.plain_callers.lock().unwrap_or_else(PoisonError::into_inner).extend(is_plain.then_some(from));
        pass_on(near, target, directions.between(from, to), directions.between(to, from)).await;
    }
}

/// Builds the library that the nodes of `cluster` load from now on, with the C compiler that Rust links with.
async fn build_library(cluster: &Cluster) -> Result<()> {
    let source = cluster.library().with_extension("c");
    std::fs::write(&source, LIBRARY)?;
    tool(Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(cluster.library()).arg(source).arg("-ldl")).await
}
