//! Accepts connections, and drains them on shutdown.
//!
//! The loop works in rounds, between which the node's other tasks run. A round accepts some connections, and starts those of the
//! [newcomers](crate::newcomers) for which the node has time.

use std::io;
use std::net::{IpAddr, TcpStream};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex};

use tokio::io::unix::{AsyncFd, AsyncFdReadyGuard};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::yield_now;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::activity::ConnectionState;
use crate::clients::Role;
use crate::give_way::GiveWay;
use crate::limits::{ACCEPT_PAUSE, ACCEPTS_A_ROUND, FULL_WARNING_EVERY, IDLE_AFTER, NEWCOMER_TICK};
use crate::newcomers::{Allowance, Budget, Load, Newcomer, Newcomers, Pace, processor_time};
use crate::room::Room;
use crate::signal::Signal;
use crate::socket::Socket;
use crate::software::Software;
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
    // Tokio's own `accept` registers each socket with the runtime, which a connection that never starts does not need.
    #[allow(deprecated, reason = "sound, because the listener owns its descriptor; the replacement needs `unsafe`")]
    let listener = match listener.into_std().and_then(AsyncFd::new) {
        Ok(listener) => listener,
        Err(error) => return tracing::error!(%error, "cannot accept connections"),
    };
    let mut acceptor = Acceptor {
        router,
        fast,
        connections: Arc::new(Semaphore::new(config.max_connections)),
        refusals: Arc::new(Semaphore::new(config.max_refusals)),
        handshakes: Arc::new(Handshakes::new()),
        room: Room::new(config.grace),
        give_way: GiveWay::new(),
        newcomers: Newcomers::new(),
        pace: Pace::new(config.tls.is_some()),
        displaced: 0,
        warned: None,
        tasks: TaskTracker::new(),
        finish: Signal::default(),
        cut: Signal::default(),
        shutdown,
        config: Arc::new(config),
    };
    let mut budget = Budget::new();
    let mut has_started = false;
    loop {
        let is_anybody_waiting = acceptor.newcomers.len() > 0;
        let may_accept = !is_anybody_waiting || budget.has_rest();
        let ready = tokio::select! {
            biased;
            () = acceptor.shutdown.cancelled() => break,
            () = acceptor.config.leaving.cancelled() => break,
            () = acceptor.config.dismissal.began() => {
                acceptor.dismiss();
                continue;
            }
            ready = listener.readable(), if may_accept => ready.map(Some),
            () = async {}, if is_anybody_waiting && has_started => Ok(None),
            () = sleep(NEWCOMER_TICK), if is_anybody_waiting => Ok(None),
        };
        let work = || {
            let accepted = ready.and_then(|ready| ready.map_or(Ok(()), |ready| acceptor.accept(ready)));
            has_started = acceptor.round();
            accepted
        };
        let accepted = if is_anybody_waiting { budget.charge(work) } else { work() };
        budget.charge_retries(std::mem::take(&mut acceptor.displaced));
        if let Err(error) = accepted {
            pause_after(&error).await;
        }
        yield_now().await;
    }
    // Closed before the drain, so that new connections of a load balancer fail at once and go to another node.
    drop(listener);
    acceptor.finish.announce();
    // Waiting clients have sent their requests, and get responses like all others.
    acceptor.start_waiting(Instant::now(), Allowance { anybody: usize::MAX, ..Allowance::default() });
    // Closes those above the limit.
    acceptor.newcomers = Newcomers::new();
    acceptor.shutdown.cancelled().await;
    acceptor.drain().await;
}

/// The state of the accept loop, and what it shares with its connections.
struct Acceptor<S, F> {
    router: S,
    fast: F,
    connections: Arc<Semaphore>,
    refusals: Arc<Semaphore>,
    handshakes: Arc<Handshakes>,
    room: Room,
    give_way: Arc<GiveWay>,
    newcomers: Newcomers,
    pace: Pace,
    /// Plain connections that this round has refused to make room for new ones.
    displaced: u32,
    /// When the log last said that the listener is full.
    warned: Option<Instant>,
    tasks: TaskTracker,
    finish: Signal,
    cut: Signal,
    shutdown: CancellationToken,
    config: Arc<ListenConfig>,
}

impl<S: Ordinary, F: FastPath> Acceptor<S, F> {
    fn accept(&mut self, mut ready: AsyncFdReadyGuard<'_, std::net::TcpListener>) -> io::Result<()> {
        let now = Instant::now();
        for _ in 0..ACCEPTS_A_ROUND {
            let Ok(accepted) = ready.try_io(|listener| listener.get_ref().accept()) else { break };
            let (stream, peer) = accepted?;
            stream.set_nonblocking(true)?;
            match self.with_permit(stream, peer.ip(), now) {
                Some(newcomer) if self.config.newcomers.is_some() => self.newcomers.add(newcomer),
                Some(newcomer) if newcomer.is_above_limit => self.turn_away(newcomer),
                Some(newcomer) => self.start(newcomer),
                None => {}
            }
        }
        Ok(())
    }

    /// Closes the connection if there is no permit even above the limit.
    fn with_permit(&mut self, stream: TcpStream, address: IpAddr, arrived: Instant) -> Option<Newcomer> {
        if let Ok(permit) = Arc::clone(&self.connections).try_acquire_owned() {
            return Some(Newcomer { stream, address, arrived, permit, is_above_limit: false });
        }
        self.warn_if_due(&stream);
        let mut spare = Arc::clone(&self.refusals).try_acquire_owned().ok();
        let has_room = spare.as_mut().is_some_and(|spare| self.room.make(spare));
        if !has_room && let Some(waiting) = self.newcomers.dispensable() {
            self.displaced += u32::from(self.shed(&waiting));
            return Some(Newcomer { stream, address, arrived, ..waiting });
        }
        Some(Newcomer { stream, address, arrived, permit: spare?, is_above_limit: !has_room })
    }

    /// Sorts, refuses and starts waiting connections. Returns whether it has started any.
    fn round(&mut self) -> bool {
        let now = Instant::now();
        while let Some((newcomer, software)) = self.newcomers.next_identified(now) {
            self.enqueue(newcomer, software);
        }
        for _ in 0..ACCEPTS_A_ROUND {
            let Some(newcomer) = self.newcomers.expired(now) else { break };
            self.shed(&newcomer);
        }
        let waiting = self.room.backlog().length() + self.give_way.length();
        let load = Load { waiting, handshakes: self.handshakes.backlog.length(), polls: self.give_way.take_calls() };
        let allowance = self.pace.allowance(now, processor_time, load);
        self.start_waiting(now, allowance)
    }

    /// On a full listener, clients that are not part of the crowd may keep half of the permits above the limit. Further ones evict a
    /// connection that is in use.
    fn enqueue(&mut self, mut newcomer: Newcomer, software: Software) {
        let role = self.room.clients().role(newcomer.address, software);
        if newcomer.is_above_limit && (role != Role::Stranger || self.room.is_rare(software)) {
            let may_keep = self.refusals.available_permits() >= self.config.max_refusals.div_ceil(2);
            newcomer.is_above_limit = !may_keep && !self.room.force(&mut newcomer.permit);
        }
        if newcomer.is_above_limit { self.turn_away(newcomer) } else { self.newcomers.enqueue(newcomer, software, role) }
    }

    fn start_waiting(&mut self, now: Instant, mut allowance: Allowance) -> bool {
        let mut has_started = false;
        while let Some(newcomer) = self.newcomers.next(now, &mut allowance) {
            has_started = true;
            // The request of a client that has reset its connection can still be read, but nobody would get the response.
            if matches!(newcomer.stream.take_error(), Ok(None)) {
                self.start(newcomer);
            } else {
                self.count_shed();
            }
        }
        if let Some(counts) = &self.config.newcomers {
            counts.waiting.store(self.newcomers.len(), Relaxed);
        }
        has_started
    }

    fn start(&mut self, Newcomer { stream, address, permit, .. }: Newcomer) {
        let (config, router, fast) = (Arc::clone(&self.config), self.router.clone(), self.fast.clone());
        let (mut finish, cut, handshakes) = (self.finish.subscribe(), self.cut.subscribe(), Arc::clone(&self.handshakes));
        let (activity, place) = (self.room.activity(), Arc::new(Mutex::new(permit)));
        let place_in_room = Arc::downgrade(&place);
        let serving = async move {
            ConnectionState::Waiting.note();
            // Awaited outside the `match`, which would keep this future's memory until the connection ends.
            let opened = Socket::open(stream, &config, &handshakes, &mut finish).await;
            match opened {
                Ok(stream) => connection::run(stream, router, fast, config, finish, cut).await,
                Err(error) => tracing::debug!(%error, "a connection closed before its first request"),
            }
            drop(place);
        };
        let task = self.tasks.spawn(Arc::clone(&activity).of(self.give_way.queued(with_peer(address, serving))));
        self.room.add(activity, task.abort_handle(), place_in_room);
    }

    fn turn_away(&self, Newcomer { stream, permit, .. }: Newcomer) {
        let takes_tls = self.config.tls.is_some();
        self.tasks.spawn(async move {
            refusal::turn_away(stream, takes_tls).await;
            drop(permit);
        });
    }

    /// Refuses a connection that will not get its turn. Returns whether it is a plain one.
    fn shed(&self, newcomer: &Newcomer) -> bool {
        self.count_shed();
        refusal::shed(&newcomer.stream)
    }

    fn count_shed(&self) {
        if let Some(counts) = &self.config.newcomers {
            counts.shed.fetch_add(1, Relaxed);
        }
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
