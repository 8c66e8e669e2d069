//! Lets TLS handshakes take turns, so that a wave of new connections does not stop the node.
//!
//! Answering a client's hello takes up to a millisecond on a thread that also serves orders and consensus. Thousands in a row would
//! delay those for seconds, and cause an election. So only a few are answered between two rounds of the other tasks.
//!
//! A permit is not held while waiting for the client, so slow clients cannot use the permits up. The work for later messages is therefore
//! not limited: the key exchange of TLS 1.2, and the rare second hello.

use std::io;
use std::mem::MaybeUninit;
use std::sync::Arc;

use rustls::ServerConfig;
use rustls::server::Acceptor;
use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

use crate::backlog::Backlog;
use crate::limits::HANDSHAKES_AT_ONCE;

/// The handshake permits of one listener, granted first come first served. Each listener has its own, so that buyers cannot lock out
/// operators.
#[derive(Debug)]
pub(crate) struct Handshakes {
    pub(crate) turns: Semaphore,
    pub(crate) backlog: Backlog,
}

impl Handshakes {
    pub(crate) fn new() -> Self {
        Self { turns: Semaphore::new(HANDSHAKES_AT_ONCE), backlog: Backlog::default() }
    }

    /// Performs a handshake. The permit must come before `deadline`, which is then extended by the time spent queuing. Otherwise an
    /// overloaded node would do the work only for clients that are about to time out.
    pub(crate) async fn accept(
        &self,
        stream: TcpStream,
        settings: Arc<ServerConfig>,
        deadline: Instant,
    ) -> io::Result<TlsStream<TcpStream>> {
        let hello = timeout_at(deadline, LazyConfigAcceptor::new(Acceptor::default(), stream)).await??;
        let queued = Instant::now();
        let waiting = self.backlog.join();
        let turn = timeout_at(deadline, self.turns.acquire()).await?.map_err(io::Error::other)?;
        drop(waiting);
        // Skip clients that have disconnected. Otherwise timeouts and reconnects could keep the node busy with dead connections.
        if has_left(&hello.io) {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        // This call does the work: it exchanges the keys and signs.
        let rest = hello.into_stream(settings);
        // Tokio runs other tasks and polls the sockets before it resumes this one. It does not promise that, so a test checks it.
        tokio::task::yield_now().await;
        drop(turn);
        timeout_at(deadline + queued.elapsed(), rest).await?
    }
}

/// Whether the client has disconnected. Asks the kernel, because the runtime may not have polled this socket yet.
fn has_left(client: &TcpStream) -> bool {
    let peeked = SockRef::from(client).peek(&mut [MaybeUninit::uninit()]);
    peeked.map_or_else(|error| error.kind() != io::ErrorKind::WouldBlock, |bytes| bytes == 0)
}
