//! The socket option that only Linux has. Other systems end a connection with unacknowledged bytes by their own, longer limit.

#[cfg(all(target_os = "linux", not(holdfast_portable)))]
pub(crate) use linux::limit_unacknowledged;
#[cfg(not(all(target_os = "linux", not(holdfast_portable))))]
pub(crate) use portable::limit_unacknowledged;

#[cfg(all(target_os = "linux", not(holdfast_portable)))]
mod linux {
    /// Ends the connection if the peer owes an acknowledgement for longer than `most`.
    pub(crate) fn limit_unacknowledged(socket: &socket2::Socket, most: std::time::Duration) -> std::io::Result<()> {
        socket.set_tcp_user_timeout(Some(most))
    }
}

#[cfg(any(test, not(all(target_os = "linux", not(holdfast_portable)))))]
mod portable {
    /// Does nothing, because only Linux has this socket option.
    #[allow(clippy::unnecessary_wraps, reason = "the signature of the other one")]
    pub(crate) fn limit_unacknowledged(_: &socket2::Socket, _: std::time::Duration) -> std::io::Result<()> {
        Ok(())
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::time::Duration;

    use socket2::{Domain, Socket, Type};

    #[test]
    fn only_linux_limits_unacknowledged_bytes() {
        let (socket, most) = (Socket::new(Domain::IPV4, Type::STREAM, None).unwrap(), Duration::from_secs(3));
        super::portable::limit_unacknowledged(&socket, most).unwrap();
        assert_eq!(socket.tcp_user_timeout().unwrap(), None);
        super::limit_unacknowledged(&socket, most).unwrap();
        assert_eq!(socket.tcp_user_timeout().unwrap(), cfg!(not(holdfast_portable)).then_some(most));
    }
}
