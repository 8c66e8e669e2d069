//! Binds the listeners. This happens before anything else starts, so that a port in use is reported at once.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use thiserror::Error;
use tokio::net::{TcpListener, TcpSocket, lookup_host};

use crate::limits::ACCEPT_BACKLOG;

/// An address that cannot be bound.
#[derive(Debug, Error)]
#[error("{what} cannot listen on {address}: {source}. Free the port, or change the address in the configuration")]
pub struct BindError {
    /// The listener: `api`, `admin` or `peer`.
    pub what: &'static str,
    /// The address.
    pub address: String,
    /// The error of the operating system.
    pub source: io::Error,
}

/// Listens on `address` (`host:port`). `host`, if given, replaces the host of the address.
pub async fn bind(what: &'static str, address: &str, host: Option<IpAddr>) -> Result<TcpListener, BindError> {
    let fail = |source| BindError { what, address: address.to_owned(), source };
    let resolved = resolve(address, host).await.map_err(fail)?;
    listen(resolved).map_err(fail)
}

async fn resolve(address: &str, host: Option<IpAddr>) -> io::Result<SocketAddr> {
    if let (Some(host), Some((_, port))) = (host, address.rsplit_once(':')) {
        let port = port.parse().map_err(|_| io::Error::new(io::ErrorKind::InvalidInput, "not a port"))?;
        return Ok(SocketAddr::new(host, port));
    }
    let mut found = lookup_host(address).await?;
    found.next().ok_or_else(|| io::Error::new(io::ErrorKind::AddrNotAvailable, "the name has no address"))
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = match if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() } {
        // Fall back to `0.0.0.0` for `::` if the kernel has no IPv6.
        Err(_) if address.ip() == Ipv6Addr::UNSPECIFIED => return listen((Ipv4Addr::UNSPECIFIED, address.port()).into()),
        socket => socket?,
    };
    // A restarted node can bind its port although old connections are still in TIME_WAIT.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(ACCEPT_BACKLOG)
}
