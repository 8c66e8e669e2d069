//! The two halves of a connection, plain or with TLS.

use std::io;
use std::sync::Arc;

use tokio::io::{AsyncRead, AsyncWriteExt as _, WriteHalf};
use tokio::net::TcpStream;
use tokio::net::tcp::OwnedWriteHalf;
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::limits::CONNECT_WITHIN;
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
    let stream = timeout(CONNECT_WITHIN, TcpStream::connect(target.address)).await??;
    stream.set_nodelay(true)?;
    let Some((settings, name)) = &target.tls else {
        let (read, write) = stream.into_split();
        return Ok((Box::new(read), Outgoing::Plain(write)));
    };
    let handshake = Box::pin(TlsConnector::from(Arc::clone(settings)).connect(name.clone(), stream));
    let (read, write) = tokio::io::split(timeout(CONNECT_WITHIN, handshake).await?.map_err(|error| io::Error::other(explained(&error)))?);
    Ok((Box::new(read), Outgoing::Tls(Mutex::new(write))))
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
