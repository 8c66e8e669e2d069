//! The address at the other end of a connection.
//!
//! It belongs to the connection's task, in which all handlers run. So it costs a request nothing until a handler asks for it.

use std::net::IpAddr;

tokio::task_local! {
    static PEER: IpAddr;
}

/// Runs `serving` as the task of a connection from `address`.
pub fn with_peer<F: Future>(address: IpAddr, serving: F) -> impl Future<Output = F::Output> {
    PEER.scope(address, serving)
}

/// The peer of the connection that this task serves.
pub fn peer() -> Option<IpAddr> {
    PEER.try_with(|address| *address).ok()
}
