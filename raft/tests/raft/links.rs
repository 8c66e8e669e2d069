//! What passes between nodes: encryption, a rotation of the secret, a distant member and its lag.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use holdfast_inventory::NodeId;
use holdfast_raft::Timing;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

use crate::harness::{CALM, Cluster, eventually};

const FAR: NodeId = NodeId(3);

/// A TCP proxy in front of a node, which delays the node's traffic and keeps a copy of it.
#[derive(Default)]
struct Tap {
    delay: Duration,
    connections: AtomicUsize,
    bytes: Mutex<Vec<u8>>,
}

impl Tap {
    /// Puts a proxy in front of node [`FAR`], through which the other nodes reach it. Call this before the cluster starts.
    async fn before_far(cluster: &mut Cluster, delay: Duration) -> Arc<Self> {
        let (tap, listener) = (Arc::new(Self { delay, ..Self::default() }), TcpListener::bind("127.0.0.1:0").await.unwrap());
        let target = std::mem::replace(&mut cluster.members.get_mut(&FAR).unwrap().peer, listener.local_addr().unwrap().to_string());
        let own = Arc::clone(&tap);
        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                own.connections.fetch_add(1, Ordering::SeqCst);
                let Ok(far) = TcpStream::connect(&target).await else { continue };
                let ((near_in, near_out), (far_in, far_out)) = (near.into_split(), far.into_split());
                tokio::spawn(Arc::clone(&own).pass(near_in, far_out));
                tokio::spawn(Arc::clone(&own).pass(far_in, near_out));
            }
        });
        tap
    }

    async fn pass(self: Arc<Self>, mut from: OwnedReadHalf, mut to: OwnedWriteHalf) {
        let mut piece = vec![0; 64 << 10];
        while let Ok(read @ 1..) = from.read(&mut piece).await {
            self.bytes.lock().unwrap().extend(&piece[..read]);
            sleep(self.delay).await;
            if to.write_all(&piece[..read]).await.is_err() {
                return;
            }
        }
    }

    fn saw(&self, text: &str) -> bool {
        self.bytes.lock().unwrap().windows(text.len()).any(|bytes| bytes == text.as_bytes())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_a_secret_no_text_is_on_the_wire() {
    for secret in ["", "a secret for tests"] {
        let mut cluster = Cluster::new(3);
        cluster.secret = secret.into();
        let tap = Tap::before_far(&mut cluster, Duration::ZERO).await;
        cluster.start_all(true).await;
        cluster.founded().await;
        cluster.everyone_has(cluster.create_sku("a-telling-name").await).await;
        assert_eq!([tap.saw("HOLDFAST"), tap.saw("a-telling-name")], [secret.is_empty(); 2]);
        let links = cluster.node(3).links();
        assert_eq!((links.is_encrypted, links.accepts_other_secret), (!secret.is_empty(), false));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_gets_entries_at_every_step_of_a_rotation() {
    let mut cluster = Cluster::started(3).await;
    let (old, new) = (cluster.secret.clone(), String::from("the secret from now on"));
    for (step, secrets) in [(old.clone(), Some(new.clone())), (new.clone(), Some(old)), (new, None)].into_iter().enumerate() {
        (cluster.secret, cluster.other_secret) = secrets;
        for id in [1, 2, 3].map(NodeId) {
            cluster.stop(id).await;
            let started = cluster.try_start(id, false).await.unwrap();
            assert_eq!(started.node.links().accepts_other_secret, step < 2);
            cluster.everyone_has(cluster.create_sku(&format!("sku-{step}-{id}")).await).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_distant_member_keeps_its_connections_and_lags_only_while_it_is_down() {
    let (mut cluster, one_way) = (Cluster::new(3), Duration::from_millis(40));
    cluster.timing = Timing { heartbeat_ms: 20, election_min_ms: 2 * CALM.election_min_ms, election_max_ms: 2 * CALM.election_max_ms };
    let tap = Tap::before_far(&mut cluster, one_way).await;
    cluster.start_all(true).await;
    cluster.founded().await;
    let leader = cluster.running[&cluster.leader().await].node.clone();
    let lag = |id: NodeId| leader.status().members[&id].lag_ms.map(Duration::from_millis);
    let round_trip = eventually("a round trip", || leader.links().round_trips.get(&FAR).copied()).await;
    assert!(round_trip >= 2 * one_way && leader.links().sync.is_some(), "{:?}", leader.links());

    // Allow six new connections: each of the two other voters may still open three idle ones for later use.
    let (before, quiet) = (tap.connections.load(Ordering::SeqCst), Duration::from_millis(1_500));
    sleep(quiet).await;
    assert!(tap.connections.load(Ordering::SeqCst) - before <= 6, "heartbeats that take longer than their interval reconnect");

    cluster.stop(FAR).await;
    assert_eq!(lag(FAR), Some(Duration::ZERO), "it is down, but lacks nothing");
    let began = Instant::now();
    cluster.create_sku("first").await;
    assert!(lag(FAR).unwrap() <= began.elapsed(), "the quiet time before the entry does not count");
    sleep(quiet / 5).await;
    cluster.create_sku("second").await;
    assert!(lag(FAR).unwrap() >= quiet / 5, "the oldest entry counts");
    eventually("no lag of the others", || [1, 2].iter().all(|id| lag(NodeId(*id)) == Some(Duration::ZERO)).then_some(())).await;
}
