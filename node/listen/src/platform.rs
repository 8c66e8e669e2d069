//! Socket options that only Linux has.

use std::io;
use std::time::Duration;

use tokio::net::TcpStream;

/// Lets the kernel close a connection whose client reads nothing for `timeout`, so that writes need no timer of their own.
#[cfg(all(target_os = "linux", not(holdfast_portable)))]
pub(crate) fn bound_writes(stream: &TcpStream, timeout: Duration) -> io::Result<()> {
    socket2::SockRef::from(stream).set_tcp_user_timeout(Some(timeout))
}

/// Other systems have no such option. A client that reads nothing keeps its connection, one of a bounded number, until it closes it.
#[cfg(not(all(target_os = "linux", not(holdfast_portable))))]
#[allow(clippy::unnecessary_wraps, reason = "as on Linux")]
pub(crate) fn bound_writes(_: &TcpStream, _: Duration) -> io::Result<()> {
    Ok(())
}
