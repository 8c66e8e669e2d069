//! Network and random numbers of a simulation that runs on one thread. No build of the product contains them.

use std::cell::RefCell;
use std::fmt;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
pub(crate) use holdfast_storage::simulated::random;
use rand::SeedableRng;
pub(crate) use rand::rngs::SmallRng as Rng;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{Mutex, mpsc};

/// A byte stream that can serve as a simulated connection.
pub trait Socket: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Socket for T {}

/// A simulated connection.
pub type Stream = Box<dyn Socket>;

/// Connects the nodes of a simulation.
pub trait Network {
    /// Connects the node that is running now to the listener at `address`.
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<Stream>>;

    /// Tells the simulation that the currently running node sends a pre-vote. It could not see that otherwise: a pre-vote changes no
    /// status, and TLS hides it on the wire.
    fn note_pre_vote(&self);
}

thread_local! {
    static NETWORK: RefCell<Option<Box<dyn Network>>> = const { RefCell::new(None) };
}

/// Sets the network of this thread.
pub fn begin(network: Box<dyn Network>) {
    NETWORK.set(Some(network));
}

/// See [`Network::note_pre_vote`].
pub(crate) fn note_pre_vote() {
    NETWORK.with_borrow(|network| network.iter().for_each(|network| network.note_pre_vote()));
}

/// The source address of a connection. A simulation has none.
pub(crate) type Source = ();

/// Replaces the resolver: the simulated network connects by name directly.
#[derive(Debug, Default)]
pub(crate) struct Names {}

#[allow(clippy::unused_self, reason = "the signatures of the other one")]
impl Names {
    pub(crate) fn saw(&self, _: u64, (): Source) {}

    pub(crate) fn elsewhere(&self, _: u64, _: &str) -> Option<String> {
        None
    }

    pub(crate) fn forget(&self, _: u64) {}

    pub(crate) async fn connect(&self, _: u64, address: &str) -> io::Result<Stream> {
        let connecting = NETWORK.with_borrow(|network| network.as_ref().map(|network| network.connect(address)));
        connecting.ok_or(io::ErrorKind::NetworkUnreachable)?.await
    }
}

/// Does nothing, because a simulated connection has no socket options.
#[allow(clippy::unnecessary_wraps, reason = "the signature of the other one")]
pub(crate) fn tune(_: &Stream, _: Duration) -> io::Result<()> {
    Ok(())
}

/// Accepts the connections that are sent into its channel.
#[derive(Clone)]
pub struct PeerListener(Listener);

/// The shared state inside a [`PeerListener`].
pub(crate) type Listener = Arc<Accepting>;

/// The receiving end of the channel through which a simulated listener gets its connections.
pub struct Accepting(Mutex<mpsc::Receiver<Stream>>);

impl fmt::Debug for PeerListener {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PeerListener")
    }
}

impl From<mpsc::Receiver<Stream>> for PeerListener {
    fn from(streams: mpsc::Receiver<Stream>) -> Self {
        Self(Arc::new(Accepting(Mutex::new(streams))))
    }
}

impl From<std::net::TcpListener> for PeerListener {
    /// A simulation cannot use a real socket, so no connection ever arrives.
    fn from(_: std::net::TcpListener) -> Self {
        mpsc::channel(1).1.into()
    }
}

impl PeerListener {
    #[allow(clippy::unnecessary_wraps, reason = "the signature of the other one")]
    pub(crate) fn listen(&self) -> io::Result<Listener> {
        Ok(Arc::clone(&self.0))
    }
}

impl Accepting {
    /// The next connection. Waits for ever when the simulation has ended.
    pub(crate) async fn accept(&self) -> io::Result<(Stream, Source)> {
        match self.0.lock().await.recv().await {
            Some(stream) => Ok((stream, ())),
            None => std::future::pending().await,
        }
    }
}

/// A generator that follows from the simulation's seed.
pub(crate) fn rng() -> Rng {
    Rng::seed_from_u64(random())
}
