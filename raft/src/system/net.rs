//! The sockets of peer connections: TCP, or those of a simulation.

#[cfg(feature = "simulation")]
pub use crate::system::simulated::PeerListener;
#[cfg(feature = "simulation")]
pub(crate) use crate::system::simulated::{Listener, Names, Source, Stream, tune};

#[cfg(not(feature = "simulation"))]
pub use tcp::PeerListener;
#[cfg(not(feature = "simulation"))]
pub(crate) use tcp::{Listener, Names, Source, Stream, tune};

#[cfg(not(feature = "simulation"))]
mod tcp {
    use std::io;
    pub(crate) use std::net::SocketAddr as Source;
    use std::time::Duration;

    use socket2::{SockRef, TcpKeepalive};
    pub(crate) use tokio::net::{TcpListener as Listener, TcpStream as Stream};

    use crate::limits;
    pub(crate) use crate::system::names::Names;
    use crate::system::platform;

    /// A bound socket that peers connect to.
    #[derive(Debug)]
    pub struct PeerListener(std::net::TcpListener);

    impl From<std::net::TcpListener> for PeerListener {
        fn from(bound: std::net::TcpListener) -> Self {
            Self(bound)
        }
    }

    impl PeerListener {
        /// Duplicates the socket as a Tokio listener.
        pub(crate) fn listen(&self) -> io::Result<Listener> {
            let own = self.0.try_clone()?;
            own.set_nonblocking(true)?;
            Listener::from_std(own)
        }
    }

    /// Disables Nagle's algorithm, and ends the connection if the peer has vanished: after `unacknowledged` if it owes an acknowledgement,
    /// otherwise by keepalive. Linux sends no keepalive probe while bytes are unacknowledged. It only retransmits them, at intervals that
    /// double: after a cut of 30 s, the next attempt may come 20 s later.
    pub(crate) fn tune(stream: &Stream, unacknowledged: Duration) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let (socket, idle) = (SockRef::from(stream), Duration::from_millis(limits::TCP_IDLE_MS));
        socket.set_tcp_keepalive(&TcpKeepalive::new().with_time(idle).with_interval(idle / 4))?;
        platform::limit_unacknowledged(&socket, unacknowledged)
    }
}
