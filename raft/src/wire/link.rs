//! A socket, plain or with TLS, that closes when its peer has restarted.
//!
//! A machine that loses power closes no connection. A node that waits for a response would wait until the operating system gives up, some
//! seconds, or for as long as installing a snapshot may take. Meanwhile the peer is back and gets no entries. A handshake with a later
//! incarnation of the peer shows that the process behind older connections is gone, so they are closed. While a peer stays away, the
//! operating system (see `net`) and the time limit of each use end its connections.

use std::collections::BTreeMap;
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::{Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::TlsStream;
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};

use super::records::Records;
use crate::system::net::Stream;

/// The latest incarnation of each peer that this process has seen, so that connections to earlier incarnations can be closed.
#[derive(Debug, Default)]
pub(crate) struct PeerStarts(Mutex<BTreeMap<u64, Start>>);

#[derive(Debug)]
struct Start {
    incarnation: u64,
    /// Cancelled when a later start is recorded.
    replaced: CancellationToken,
}

impl PeerStarts {
    /// Records that `node` has authenticated with `incarnation`, and ends connections to earlier starts. The returned token is cancelled
    /// when a later start is recorded.
    pub(crate) fn record(&self, node: u64, incarnation: u64) -> CancellationToken {
        let mut starts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let latest = starts.entry(node).or_insert_with(|| Start { incarnation, replaced: CancellationToken::new() });
        if latest.incarnation < incarnation {
            latest.replaced.cancel();
            *latest = Start { incarnation, replaced: CancellationToken::new() };
        }
        if latest.incarnation > incarnation {
            // Two handshakes raced, and the one with the older incarnation arrived here last.
            let replaced = CancellationToken::new();
            replaced.cancel();
            return replaced;
        }
        latest.replaced.clone()
    }

    /// Ends all connections to `node`, which was removed.
    pub(crate) fn end(&self, node: u64) {
        if let Some(latest) = self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&node) {
            latest.replaced.cancel();
        }
    }
}

/// A value that both ends of one TLS connection have, and no other connection has.
pub(crate) type Exporter = [u8; 32];

/// One end of a connection.
pub(crate) struct Link {
    transport: Transport,
    /// Cancellation of any of these tokens ends the connection. Empty until the handshake is complete.
    ends: Vec<Pin<Box<WaitForCancellationFutureOwned>>>,
}

enum Transport {
    Plain(Stream),
    Tls(Box<TlsStream<Records<Stream>>>, Exporter),
}

trait Socket: AsyncRead + AsyncWrite + Unpin {}

impl<T: AsyncRead + AsyncWrite + Unpin> Socket for T {}

impl Link {
    pub(crate) fn new(stream: Stream) -> Self {
        Self { transport: Transport::Plain(stream), ends: Vec::new() }
    }

    pub(super) fn encrypted(stream: TlsStream<Records<Stream>>, exporter: Exporter) -> Self {
        Self { transport: Transport::Tls(Box::new(stream), exporter), ends: Vec::new() }
    }

    /// The TLS exporter value, which binds the handshake to this connection. `None` without TLS.
    pub(crate) fn exporter(&self) -> Option<Exporter> {
        match &self.transport {
            Transport::Plain(_) => None,
            Transport::Tls(_, exporter) => Some(*exporter),
        }
    }

    /// Once `end` is cancelled, reads and writes fail as if the peer had reset the connection.
    pub(crate) fn end_with(&mut self, end: CancellationToken) {
        self.ends.push(Box::pin(end.cancelled_owned()));
    }

    /// Sets how long to wait for the rest of a TLS record. A longer wait suits connections that are costly to restart.
    pub(crate) fn wait_for_records(&mut self, patience: Duration) {
        if let Transport::Tls(tls, _) = &mut self.transport {
            tls.get_mut().0.patience = patience;
        }
    }

    /// Polls the socket, and fails instead of waiting if the connection has been ended.
    fn poll_socket<T>(
        &mut self,
        cx: &mut Context<'_>,
        poll: impl FnOnce(Pin<&mut dyn Socket>, &mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        let socket: &mut dyn Socket = match &mut self.transport {
            Transport::Plain(stream) => stream,
            Transport::Tls(tls, _) => &mut **tls,
        };
        let polled = poll(Pin::new(socket), cx);
        if polled.is_pending() && self.ends.iter_mut().any(|end| end.as_mut().poll(cx).is_ready()) {
            return Poll::Ready(Err(io::ErrorKind::ConnectionReset.into()));
        }
        polled
    }
}

#[allow(clippy::redundant_closure_for_method_calls, reason = "a path to a method of `dyn Socket` has one lifetime, the closure any")]
impl AsyncWrite for Link {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_socket(cx, |socket, cx| socket.poll_write(cx, bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_socket(cx, |socket, cx| socket.poll_flush(cx))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_socket(cx, |socket, cx| socket.poll_shutdown(cx))
    }
}

impl AsyncRead for Link {
    /// If the connection has been ended, first returns the bytes that have already arrived, and only then reports the reset.
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match self.poll_socket(cx, |socket, cx| socket.poll_read(cx, into)) {
            // Treat an end without TLS's `close_notify` as a normal end, because a peer that drops its connection sends none. Truncation is
            // still detected: frames have lengths, and the end of a connection never counts as a response.
            Poll::Ready(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof => Poll::Ready(Ok(())),
            read => read,
        }
    }
}

#[cfg(test)]
#[cfg(not(feature = "simulation"))]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::{TcpListener, TcpStream};

    use super::*;

    async fn pair() -> (Link, TcpStream) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (near, far) = tokio::join!(TcpStream::connect(listener.local_addr().unwrap()), listener.accept());
        (Link::new(near.unwrap()), far.unwrap().0)
    }

    #[tokio::test]
    async fn a_later_start_of_a_peer_ends_connections_to_an_earlier_one() {
        let starts = PeerStarts::default();
        let (mut old, mut silent) = pair().await;
        old.end_with(starts.record(2, 7));
        let (mut other, _open) = pair().await;
        other.end_with(starts.record(3, 1));
        silent.write_all(b"last").await.unwrap();

        let (mut new, mut answering) = pair().await;
        new.end_with(starts.record(2, 8));
        let mut last = [0; 4];
        old.read_exact(&mut last).await.unwrap();
        assert_eq!(old.read_u8().await.unwrap_err().kind(), io::ErrorKind::ConnectionReset, "its other end is open and silent");
        answering.write_all(b"a").await.unwrap();
        assert_eq!(new.read_u8().await.unwrap(), b'a');
        let waiting = tokio::time::timeout(Duration::from_millis(20), other.read_u8());
        assert!(waiting.await.is_err(), "another peer's connection stays open");
    }

    #[tokio::test]
    async fn a_later_start_ends_a_blocked_write() {
        let starts = PeerStarts::default();
        let (mut old, _silent) = pair().await;
        old.end_with(starts.record(2, 7));
        let writing = tokio::spawn(async move {
            loop {
                if let Err(error) = old.write_all(&vec![0; 64 << 10]).await {
                    return error.kind();
                }
            }
        });
        starts.record(2, 8);
        assert_eq!(writing.await.unwrap(), io::ErrorKind::ConnectionReset);
    }

    #[test]
    fn recording_a_start_again_ends_nothing_and_an_earlier_one_is_replaced_at_once() {
        let starts = PeerStarts::default();
        let replaced = starts.record(2, 7);
        assert!(!starts.record(2, 7).is_cancelled() && !replaced.is_cancelled());
        assert!(starts.record(2, 6).is_cancelled() && !replaced.is_cancelled());
    }
}
