//! Two members of one cluster, for the tests of their connections.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_inventory::NodeId;
use holdfast_storage::{ClusterId, DataDir, OpenMode, Roster};
use tempfile::TempDir;
use tokio::net::{TcpListener, TcpStream};

use super::dial::Dialer;
use super::gate::Gate;
use super::handshake::{Call, HandshakeError, Peer, initiate, respond};
use super::hello::Purpose;
use super::proof::ClusterKeys;
use super::vetting::Vetting;
use crate::Timing;
use crate::health::alarm::Alarm;
use crate::wire::{self, Connection, Tls, WireError};

/// The cluster secret with which a node authenticates itself, and the second secret that it also accepts during a rotation.
pub(crate) type Secrets = (&'static str, Option<&'static str>);

/// Nodes 1 and 2, whose disks exist as long as this value does. Each has already verified that the other is not a copy.
pub(crate) struct Pair {
    pub(crate) gates: [Arc<Gate>; 2],
    _disks: [TempDir; 2],
}

impl Pair {
    pub(crate) fn new() -> Self {
        Self::with([("a secret of some length", None); 2])
    }

    pub(crate) fn with(secrets: [Secrets; 2]) -> Self {
        Self::of([ClusterId(9); 2], secrets)
    }

    /// Two nodes with the given cluster ids and secrets.
    pub(crate) fn of(clusters: [ClusterId; 2], secrets: [Secrets; 2]) -> Self {
        let disks = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let dirs = disks.each_ref().map(|disk| DataDir::open(disk.path(), OpenMode::Create).unwrap());
        let mut nodes = [1, 2].map(NodeId).into_iter().zip(&dirs).map(|(node, dir)| dir.start(node).unwrap()).collect::<Vec<_>>();
        let members: BTreeMap<_, _> = nodes.iter().map(|identity| (identity.node, identity.disk)).collect();
        let mut gates = nodes.iter_mut().zip(&dirs).zip(secrets).zip(clusters).map(|(((identity, dir), (own, other)), cluster)| {
            dir.set_roster(identity, Roster { cluster, members: members.clone() }).unwrap();
            let (keys, vetting) = (ClusterKeys::new("test", own, other), Vetting::new(None, Timing::default()));
            Arc::new(Gate::new(identity, keys, dir.peers(identity).unwrap(), vetting, Alarm::new()))
        });
        let gates = [gates.next().unwrap(), gates.next().unwrap()];
        for (gate, other) in gates.iter().zip(gates.iter().rev()) {
            gate.vetting.pass(other.node(), other.identity().start());
        }
        Self { gates, _disks: disks }
    }

    /// Runs both sides of a handshake in which node 1 calls node 2 and offers `protocol`. Returns both results, the caller's first.
    pub(crate) async fn hello(&self, [near, far]: &mut [Connection; 2], protocol: u16) -> [Result<Peer, HandshakeError>; 2] {
        let [own, other] = &self.gates;
        // Each side hangs up when its hello fails.
        let ended = async |connection: &mut Connection, result: Result<Peer, HandshakeError>| {
            if result.is_err() {
                drop(futures_util::SinkExt::close(connection).await);
            }
            result
        };
        let calling = async {
            let call = Call { to: 2, purpose: Purpose::Control, is_configured_elsewhere: false, is_at_source: false };
            let result = initiate(near, own, call, protocol).await;
            ended(near, result).await
        };
        let answering = async {
            let result = respond(far, &without_addresses(other), true).await;
            ended(far, result).await
        };
        tokio::join!(Box::pin(calling), Box::pin(answering)).into()
    }

    /// The dialer of node 1, and the listener at which it looks for node 2.
    pub(crate) async fn dialer(&self) -> (Dialer, TcpListener) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses = [(2, listener.local_addr().unwrap().to_string())].into();
        (Dialer::new(Arc::clone(&self.gates[0]), Tls::new().unwrap(), Arc::default(), addresses), listener)
    }

    /// Accepts the next connection as node 2, and runs that side of the handshake.
    pub(crate) async fn answer(&self, listener: &TcpListener) -> Result<Connection, HandshakeError> {
        let stream = listener.accept().await.unwrap().0;
        let mut connection = Tls::new().unwrap().accept(stream).await.map_err(WireError::Io)?;
        respond(&mut connection, &without_addresses(&self.gates[1]), true).await?;
        Ok(connection)
    }
}

fn without_addresses(gate: &Arc<Gate>) -> Dialer {
    Dialer::new(Arc::clone(gate), Tls::new().unwrap(), Arc::default(), BTreeMap::new())
}

async fn sockets() -> [TcpStream; 2] {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (near, far) = tokio::join!(TcpStream::connect(listener.local_addr().unwrap()), listener.accept());
    [near.unwrap(), far.unwrap().0]
}

/// Both ends of a plain connection, the caller's first.
pub(crate) async fn plain() -> [Connection; 2] {
    sockets().await.map(wire::connection)
}

/// Both ends of a TLS connection, the caller's first.
pub(crate) async fn encrypted() -> [Connection; 2] {
    let ([near, far], tls) = (sockets().await, Tls::new().unwrap());
    let (near, far) = tokio::join!(tls.connect(near), tls.accept(far));
    [near.unwrap(), far.unwrap()]
}
