//! Lets TLS handshakes take turns, so that a wave of new connections does not stop the node.
//!
//! Answering a client's hello takes about a millisecond on a thread that also serves orders and consensus. Thousands in a row would
//! delay those for seconds, and cause an election. So only a few are answered between two rounds of the other tasks.
//!
//! A turn covers no wait for the client, so slow clients cannot use the turns up.

use std::io;
use std::mem::MaybeUninit;
use std::sync::Arc;

use rustls::ServerConfig;
use rustls::server::Acceptor;
use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

use crate::limits::HANDSHAKES_AT_ONCE;

/// The turns of one node, in the order in which the hellos were complete.
#[derive(Debug)]
pub(super) struct Handshakes(Semaphore);

impl Handshakes {
    pub(super) const fn new() -> Self {
        Self(Semaphore::const_new(HANDSHAKES_AT_ONCE))
    }

    /// Has no timeout.
    pub(super) async fn accept(&self, stream: TcpStream, settings: Arc<ServerConfig>) -> io::Result<TlsStream<TcpStream>> {
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let turn = self.0.acquire().await.map_err(io::Error::other)?;
        // Otherwise clients that give up and connect again could keep the node busy with those that have left.
        if has_left(&hello.io) {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        // This call exchanges the keys and signs.
        let rest = hello.into_stream(settings);
        // The runtime runs other tasks and looks at the sockets before it resumes this one.
        tokio::task::yield_now().await;
        drop(turn);
        rest.await
    }
}

/// Asks the kernel, because the runtime may not have looked at this socket yet.
fn has_left(client: &TcpStream) -> bool {
    SockRef::from(client)
        .peek(&mut [MaybeUninit::uninit()])
        .map_or_else(|error| error.kind() != io::ErrorKind::WouldBlock, |bytes| bytes == 0)
}
