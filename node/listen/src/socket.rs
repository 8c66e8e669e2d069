//! An accepted connection, plain or with TLS.
//!
//! It is one type, so that the code of a connection is compiled once. A plain connection pays one branch for each read and write.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::Instant;
use tokio_rustls::server::TlsStream;

use crate::ListenConfig;
use crate::platform;
use crate::signal::SignalReceiver;
use crate::tls::Handshakes;

/// An accepted connection.
pub(crate) enum Socket {
    Plain(TcpStream),
    /// Boxed, because it has more than a kilobyte.
    Tls(Box<TlsStream<TcpStream>>),
}

impl Socket {
    /// Prepares a new connection for its first request. The first byte and the TLS handshake share one `header_timeout`.
    pub(crate) async fn open(
        stream: std::net::TcpStream,
        config: &ListenConfig,
        handshakes: &Handshakes,
        finish: &mut SignalReceiver,
    ) -> io::Result<Self> {
        let stream = TcpStream::from_std(stream)?;
        stream.set_nodelay(true)?;
        platform::bound_writes(&stream, config.write_timeout)?;
        let Some(tls) = &config.tls else { return Ok(Self::Plain(stream)) };
        // Boxed to keep every connection's future small.
        let accepted = Box::pin(tls.accept(stream, handshakes, Instant::now() + config.header_timeout));
        tokio::select! {
            biased;
            accepted = accepted => accepted,
            () = finish.wait() => Err(io::ErrorKind::ConnectionAborted.into()),
        }
    }
}

/// Calls a method of the stream inside.
macro_rules! inner {
    ($socket:ident.$method:ident($($argument:ident),*)) => {
        match $socket.get_mut() {
            Socket::Plain(stream) => Pin::new(stream).$method($($argument),*),
            Socket::Tls(stream) => Pin::new(stream).$method($($argument),*),
        }
    };
}

impl AsyncRead for Socket {
    #[inline]
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        inner!(self.poll_read(cx, buffer))
    }
}

impl AsyncWrite for Socket {
    #[inline]
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        inner!(self.poll_write(cx, bytes))
    }

    #[inline]
    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        inner!(self.poll_flush(cx))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        inner!(self.poll_shutdown(cx))
    }

    fn poll_write_vectored(self: Pin<&mut Self>, cx: &mut Context<'_>, slices: &[io::IoSlice<'_>]) -> Poll<io::Result<usize>> {
        inner!(self.poll_write_vectored(cx, slices))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }
}

impl Drop for Socket {
    /// Sends `close_notify` if that needs no wait. Without it, clients report the end of an idle connection as an error.
    fn drop(&mut self) {
        if let Self::Tls(stream) = self {
            drop(Pin::new(stream).poll_shutdown(&mut Context::from_waker(Waker::noop())));
        }
    }
}
