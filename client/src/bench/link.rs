//! The two halves of a connection, plain or with TLS.

use std::io;
use std::sync::Arc;

use holdfast_api::paths::TIME;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, WriteHalf};
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::limits::{CONNECT_WITHIN, WARM_UP_HEAD_BYTES};
use super::target::Target;
use crate::trust::explained;

/// The half that receives answers.
pub(super) type Incoming = Box<dyn AsyncRead + Unpin + Send>;

/// The half that sends requests.
pub(super) enum Outgoing {
    Plain(OwnedWriteHalf),
    Tls(Mutex<WriteHalf<TlsStream<TcpStream>>>),
}

/// Connects once.
pub(super) async fn connect(target: &Target) -> io::Result<(Incoming, Outgoing)> {
    let mut stream = timeout(CONNECT_WITHIN, TcpStream::connect(target.address)).await??;
    stream.set_nodelay(true)?;
    let Some((settings, name)) = &target.tls else {
        warm_up(target, &mut stream).await?;
        let (read, write) = stream.into_split();
        return Ok((Box::new(read), Outgoing::Plain(write)));
    };
    let handshake = Box::pin(TlsConnector::from(Arc::clone(settings)).connect(name.clone(), stream));
    let mut stream = timeout(CONNECT_WITHIN, handshake).await?.map_err(|error| io::Error::other(explained(&error)))?;
    warm_up(target, &mut stream).await?;
    let (read, write) = tokio::io::split(stream);
    Ok((Box::new(read), Outgoing::Tls(Mutex::new(write))))
}

async fn warm_up(target: &Target, stream: &mut (impl AsyncRead + AsyncWrite + Unpin)) -> io::Result<()> {
    if !target.warms_up {
        return Ok(());
    }
    stream.write_all(format!("HEAD {TIME} HTTP/1.1\r\nHost: {}\r\n\r\n", target.host).as_bytes()).await?;
    stream.flush().await?;
    let mut head = Vec::with_capacity(WARM_UP_HEAD_BYTES);
    while !head.ends_with(b"\r\n\r\n") {
        if head.len() >= WARM_UP_HEAD_BYTES || timeout(CONNECT_WITHIN, stream.read_buf(&mut head)).await?? == 0 {
            return Err(io::Error::other("its first request got no valid answer"));
        }
    }
    Ok(())
}

impl Outgoing {
    /// Writes as many bytes as the socket takes without waiting, and returns their number. With TLS it writes nothing, because a TLS write
    /// needs a flush, which may wait.
    pub(super) fn try_write(&self, bytes: &[u8]) -> usize {
        match self {
            Self::Plain(write) => write.try_write(bytes).unwrap_or(0),
            Self::Tls(_) => 0,
        }
    }

    pub(super) async fn write_all(&self, bytes: &[u8]) -> io::Result<()> {
        match self {
            Self::Plain(write) => write_plain(write, bytes).await,
            Self::Tls(write) => {
                let mut write = write.lock().await;
                write.write_all(bytes).await?;
                write.flush().await
            }
        }
    }
}

async fn write_plain(write: &OwnedWriteHalf, mut rest: &[u8]) -> io::Result<()> {
    while !rest.is_empty() {
        write.writable().await?;
        match write.try_write(rest) {
            Ok(written) => rest = &rest[written..],
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
