//! The server side of the peer network: accepts connections, completes the handshake, then serves the connection's one purpose.

mod append;
mod calls;
mod control;
mod snapshot;

use std::sync::{Arc, OnceLock, PoisonError, RwLock};
use std::time::Duration;

use futures_util::future::BoxFuture;
use holdfast_inventory::{DiskId, NodeId};
use holdfast_storage::{OrderLog, Snapshots};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use crate::health::alarm::Alarm;
use crate::health::sync_times::SyncTimes;
use crate::members::{Dialer, Gate, HandshakeError, Peer, Purpose, respond};
use crate::pings::Pings;
use crate::store::machine::Consensus;
use crate::store::stores::Stores;
use crate::system::net::{Listener, Source, Stream, tune};
use crate::wire::{self, Admitted, BootstrapInfo, Connection, JoinRequest, JoinResponse, MemberAnswer, MemberRequest, WireError};
use crate::{MemberError, Service, Timing, limits};

/// Answers requests about the members, once the node runs.
pub(crate) trait Members: Send + Sync {
    /// Handles a membership request as the leader. Any node handles those that only ask about itself.
    fn lead(&self, request: MemberRequest) -> BoxFuture<'static, MemberAnswer>;

    /// Has the leader give a new node its member record, or record the new addresses of a member that moved.
    fn admit(&self, node: NodeId, disk: DiskId, request: JoinRequest) -> BoxFuture<'static, Result<Admitted, MemberError>>;
}

/// The openraft instance, and the timing data that serving it needs.
pub(crate) struct Running {
    pub(crate) consensus: Consensus,
    pub(crate) syncs: SyncTimes,
    pub(crate) timing: Timing,
    pub(crate) pings: Arc<Pings>,
}

/// The state that all incoming peer connections share.
pub(crate) struct Host {
    pub(crate) gate: Arc<Gate>,
    dialer: Dialer,
    pub(crate) service: Arc<dyn Service>,
    pub(crate) orders: OrderLog,
    pub(crate) snapshots: Snapshots,
    pub(crate) alarm: Alarm,
    /// Cancelled to stop serving peers.
    pub(crate) stopping: CancellationToken,
    /// Empty until consensus runs. Until then only founders of a cluster and starting nodes get answers.
    running: OnceLock<Running>,
    /// The handler of membership requests. Empty until the node has started.
    pub(crate) members: OnceLock<Box<dyn Members>>,
    pub(crate) bootstrap: RwLock<BootstrapInfo>,
}

impl Host {
    pub(crate) fn new(dialer: &Dialer, service: Arc<dyn Service>, stores: &Stores, alarm: Alarm, bootstrap: BootstrapInfo) -> Self {
        Self {
            gate: Arc::clone(&dialer.gate),
            dialer: dialer.clone(),
            service,
            orders: stores.orders.clone(),
            snapshots: stores.snapshots.clone(),
            alarm,
            stopping: CancellationToken::new(),
            running: OnceLock::new(),
            members: OnceLock::new(),
            bootstrap: RwLock::new(bootstrap),
        }
    }

    /// Starts serving connections of every purpose, now that consensus runs.
    pub(crate) fn open(&self, running: Running) {
        self.running.get_or_init(|| running);
    }
}

/// Accepts connections until the host stops. When it returns, no connection is left, so consensus gets no more requests. Dropping the
/// future ends all connections.
pub(crate) async fn serve(listener: Listener, host: Arc<Host>) {
    let mut connections = JoinSet::new();
    host.stopping.run_until_cancelled(accept(listener, &host, &mut connections)).await;
    let finished = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(Duration::from_millis(limits::STOP_RESPONSES_MS), finished).await.is_err() {
        connections.shutdown().await;
    }
}

async fn accept(listener: Listener, host: &Arc<Host>, connections: &mut JoinSet<()>) {
    let permits = Arc::new(Semaphore::new(limits::MAX_CONNECTIONS));
    loop {
        while connections.try_join_next().is_some() {}
        let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
        match listener.accept().await {
            Ok((stream, source)) => {
                let host = Arc::clone(host);
                connections.spawn(async move {
                    if let Err(error) = serve_connection(stream, source, &host).await {
                        tracing::debug!(%error, "peer connection ended");
                    }
                    drop(permit);
                });
            }
            Err(error) => {
                // Probably no file descriptors are left; others may be closed during the pause.
                tracing::warn!(%error, "cannot accept a peer connection");
                tokio::time::sleep(Duration::from_millis(limits::ACCEPT_PAUSE_MS)).await;
            }
        }
    }
}

async fn serve_connection(stream: Stream, source: Source, host: &Arc<Host>) -> Result<(), HandshakeError> {
    tune(&stream, Duration::from_millis(limits::UNACKNOWLEDGED_MS)).map_err(WireError::Io)?;
    let hello = wire::within(Duration::from_millis(limits::CONNECT_MS), async {
        let mut connection = host.dialer.tls.accept(stream).await.map_err(WireError::Io)?;
        let peer = respond(&mut connection, &host.dialer, host.running.get().is_some()).await?;
        Ok::<_, HandshakeError>((connection, peer))
    });
    let Some(greeted) = host.stopping.run_until_cancelled(hello).await else { return Ok(()) };
    let (connection, peer) = greeted?;
    if peer.purpose.needs_admission() {
        host.dialer.names.saw(peer.node, source);
    }
    Ok(dispatch(connection, peer, host).await?)
}

async fn dispatch(mut connection: Connection, peer: Peer, host: &Arc<Host>) -> Result<(), WireError> {
    let (stopping, running) = (&host.stopping, host.running.get().ok_or(WireError::Closed));
    match peer.purpose {
        // An inquiry may ask what this node remembers of the caller's disk. This caller has a different disk than the member with its id,
        // so those memories do not apply to it: close the connection.
        Purpose::Inquiry if host.gate.knows_other_disk(peer.node, peer.start.disk) => Ok(()),
        Purpose::Inquiry => stopping.run_until_cancelled(control::serve_inquiry(connection, peer.node, running?)).await.unwrap_or(Ok(())),
        Purpose::Join => {
            let request: JoinRequest = wire::receive(&mut connection).await?;
            let response = stopping.run_until_cancelled(admit(&peer, request, host)).await;
            wire::send(&mut connection, &JoinResponse(response.unwrap_or(Err(MemberError::NoLeader)))).await
        }
        Purpose::Bootstrap => {
            let _theirs: BootstrapInfo = wire::receive(&mut connection).await?;
            let own = host.bootstrap.read().unwrap_or_else(PoisonError::into_inner).clone();
            wire::send(&mut connection, &own).await
        }
        // `append::serve` and `control::serve` watch `stopping` themselves, so that they stop between requests to openraft, never during
        // one.
        Purpose::Append => append::serve(connection, &running?.consensus, stopping).await,
        Purpose::Control => control::serve(connection, peer.node, running?, stopping).await,
        Purpose::Snapshot => {
            let served = stopping.run_until_cancelled(snapshot::serve(connection, &running?.consensus, &host.snapshots)).await;
            served.unwrap_or(Ok(()))
        }
        Purpose::Forward => {
            running?;
            stopping.run_until_cancelled(calls::serve(connection, NodeId(peer.node), host)).await.unwrap_or(Ok(()))
        }
    }
}

async fn admit(peer: &Peer, request: JoinRequest, host: &Host) -> Result<Admitted, MemberError> {
    let members = host.members.get().ok_or(MemberError::NoLeader)?;
    members.admit(NodeId(peer.node), DiskId(peer.start.disk), request).await
}
