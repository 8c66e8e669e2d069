//! Lets TLS handshakes take turns, so that a wave of new connections does not stop the node.
//!
//! Answering a client's hello takes about a millisecond on a thread that also serves orders and consensus. Thousands in a row would
//! delay those for seconds, and cause an election. So only a few are answered between two rounds of the other tasks.
//!
//! A turn covers no wait for the client, so slow clients cannot use the turns up. It therefore leaves out the work for later messages: the
//! key exchange of TLS 1.2, and a second hello from the rare client that first offered no key that the node can use.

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

use crate::limits::HANDSHAKES_AT_ONCE;

/// The turns of one listener, in the order in which the hellos were complete. So a wave of buyers does not keep operators out.
#[derive(Debug)]
pub(crate) struct Handshakes(pub(crate) Semaphore);

impl Handshakes {
    pub(crate) const fn new() -> Self {
        Self(Semaphore::const_new(HANDSHAKES_AT_ONCE))
    }

    /// The turn must come before `deadline`, which then moves by the time of that wait. Otherwise an overloaded node would sign only for
    /// clients that have no time left to answer.
    pub(crate) async fn accept(
        &self,
        stream: TcpStream,
        settings: Arc<ServerConfig>,
        deadline: Instant,
    ) -> io::Result<TlsStream<TcpStream>> {
        let hello = timeout_at(deadline, LazyConfigAcceptor::new(Acceptor::default(), stream)).await??;
        let queued = Instant::now();
        let turn = timeout_at(deadline, self.0.acquire()).await?.map_err(io::Error::other)?;
        // Otherwise clients that give up and connect again could keep the node busy with those that have left.
        if has_left(&hello.io) {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        // This call does the work: it exchanges the keys and signs.
        let rest = hello.into_stream(settings);
        // Tokio runs other tasks and looks at the sockets before it resumes this one. It does not promise that, so a test checks it.
        tokio::task::yield_now().await;
        drop(turn);
        timeout_at(deadline + queued.elapsed(), rest).await?
    }
}

/// Asks the kernel, because the runtime may not have looked at this socket yet.
fn has_left(client: &TcpStream) -> bool {
    let peeked = SockRef::from(client).peek(&mut [MaybeUninit::uninit()]);
    peeked.map_or_else(|error| error.kind() != io::ErrorKind::WouldBlock, |bytes| bytes == 0)
}
