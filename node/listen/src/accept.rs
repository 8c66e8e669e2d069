//! Accepts connections, and drains them on shutdown.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::give_way::GiveWay;
use crate::limits::{ACCEPT_PAUSE, FULL_WARNING_EVERY, IDLE_AFTER, ROOM_MADE_WITHIN};
use crate::room::{ConnectionState, Room};
use crate::signal::Signal;
use crate::socket::Socket;
use crate::tls::Handshakes;
use crate::{FastPath, ListenConfig, Ordinary, connection, refusal, with_peer};

/// Serves connections of `listener` until `shutdown` is cancelled, then finishes the requests in progress.
///
/// `fast` gets each request first, and `router` those that `fast` does not serve.
///
/// At `config.max_connections`, a new connection evicts one that is idle or serves a read. If there is none, it gets `503 overloaded` and
/// is closed. Left in the kernel's queue, the client would have to wait for its own timeout.
///
/// Returns when the last connection has ended, or closes the remaining ones after `config.drain_timeout`.
pub async fn serve<S: Ordinary, F: FastPath>(listener: TcpListener, router: S, fast: F, config: ListenConfig, shutdown: CancellationToken) {
    let mut acceptor = Acceptor {
        connections: Arc::new(Semaphore::new(config.max_connections)),
        refusals: Arc::new(Semaphore::new(config.max_refusals)),
        handshakes: Arc::new(Handshakes::new()),
        room: Room::new(config.grace),
        give_way: GiveWay::new(),
        warned: None,
        tasks: TaskTracker::new(),
        finish: Signal::default(),
        cut: Signal::default(),
        shutdown,
        config: Arc::new(config),
    };
    loop {
        let accepted = tokio::select! {
            biased;
            () = acceptor.shutdown.cancelled() => break,
            () = acceptor.config.leaving.cancelled() => break,
            () = acceptor.config.dismissal.began() => {
                acceptor.dismiss();
                continue;
            }
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, peer)) => acceptor.admit(stream, peer.ip(), &router, &fast),
            Err(error) => pause_after(&error).await,
        }
    }
    // Closed before the drain, so that new connections of a load balancer fail at once and go to another node.
    drop(listener);
    acceptor.finish.announce();
    acceptor.shutdown.cancelled().await;
    acceptor.drain().await;
}

/// The state that the accept loop shares with its connections.
struct Acceptor {
    connections: Arc<Semaphore>,
    refusals: Arc<Semaphore>,
    handshakes: Arc<Handshakes>,
    room: Room,
    give_way: Arc<GiveWay>,
    /// When the log last said that the listener is full.
    warned: Option<Instant>,
    tasks: TaskTracker,
    finish: Signal,
    cut: Signal,
    shutdown: CancellationToken,
    config: Arc<ListenConfig>,
}

/// The permit of a new connection: a regular one, or a spare one if the listener is full.
enum Entry {
    Place(OwnedSemaphorePermit),
    /// A permit above the limit. If another connection is being evicted for this one, also the semaphore to wait on.
    Spare(OwnedSemaphorePermit, Option<Arc<Semaphore>>),
}

impl Entry {
    /// Returns the connection with a regular permit, or refuses it and returns `None`.
    async fn into_place(self, stream: TcpStream, takes_tls: bool) -> Option<(TcpStream, OwnedSemaphorePermit)> {
        let (_spare, places) = match self {
            Self::Place(place) => return Some((stream, place)),
            Self::Spare(spare, places) => (spare, places),
        };
        // Boxed to keep every connection's future small.
        Box::pin(async {
            if let Some(places) = places
                && let Ok(Ok(place)) = timeout(ROOM_MADE_WITHIN, places.acquire_owned()).await
            {
                return Some((stream, place));
            }
            refusal::turn_away(stream, takes_tls).await;
            None
        })
        .await
    }
}

impl Acceptor {
    fn admit<S: Ordinary, F: FastPath>(&mut self, stream: TcpStream, peer: IpAddr, router: &S, fast: &F) {
        let Some(entry) = self.entry(&stream) else { return };
        let (config, router, fast) = (Arc::clone(&self.config), router.clone(), fast.clone());
        let (mut finish, cut, handshakes) = (self.finish.subscribe(), self.cut.subscribe(), Arc::clone(&self.handshakes));
        let activity = self.room.activity();
        let serving = async move {
            let Some((stream, place)) = entry.into_place(stream, config.tls.is_some()).await else { return };
            ConnectionState::Waiting.note();
            // Awaited outside the `match`, which would keep this future's memory until the connection ends.
            let opened = Socket::open(stream, &config, &handshakes, &mut finish).await;
            match opened {
                Ok(stream) => connection::run(stream, router, fast, config, finish, cut).await,
                Err(error) => tracing::debug!(%error, "a connection closed before its first request"),
            }
            drop(place);
        };
        let task = self.tasks.spawn(Arc::clone(&activity).of(self.give_way.queued(with_peer(peer, serving))));
        self.room.add(activity, task.abort_handle());
    }

    fn entry(&mut self, stream: &TcpStream) -> Option<Entry> {
        if let Ok(place) = Arc::clone(&self.connections).try_acquire_owned() {
            return Some(Entry::Place(place));
        }
        self.warn_if_due(stream);
        let spare = Arc::clone(&self.refusals).try_acquire_owned().ok()?;
        Some(Entry::Spare(spare, self.room.make().then(|| Arc::clone(&self.connections))))
    }

    /// Warns from time to time that the listener is full. Refused TLS clients get no response, so only the log shows the cause.
    fn warn_if_due(&mut self, stream: &TcpStream) {
        if self.warned.is_none_or(|at| at.elapsed() >= FULL_WARNING_EVERY)
            && let Ok(listener) = stream.local_addr()
        {
            self.warned = Some(Instant::now());
            tracing::warn!(
                %listener,
                most = self.config.max_connections,
                "a listener is full, and closes idle connections or refuses new ones: see http.max_connections and http.max_admin_connections"
            );
        }
    }

    /// Closes the open connections gracefully, without interrupting a request. Later connections get a new signal.
    fn dismiss(&mut self) {
        let (finish, shutdown) = (std::mem::take(&mut self.finish), self.shutdown.clone());
        finish.announce();
        self.tasks.spawn(async move {
            shutdown.run_until_cancelled(sleep(IDLE_AFTER)).await;
            finish.send();
        });
    }

    async fn drain(self) {
        self.finish.send();
        self.tasks.close();
        if timeout(self.config.drain_timeout, self.tasks.wait()).await.is_err() {
            tracing::warn!(connections = self.tasks.len(), "closed connections that did not finish within the drain timeout");
            self.cut.send();
            self.tasks.wait().await;
        }
    }
}

/// Pauses after errors that pass by themselves, such as too many open files. Without the pause the loop would spin.
async fn pause_after(error: &io::Error) {
    if !matches!(error.kind(), io::ErrorKind::ConnectionAborted | io::ErrorKind::ConnectionReset) {
        tracing::warn!(%error, "cannot accept a connection");
        sleep(ACCEPT_PAUSE).await;
    }
}
