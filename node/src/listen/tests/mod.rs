//! Tests of connections, with clients that behave well and badly.

mod badly;
mod fast;
mod memory;
mod mixed;
mod tls;

use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, DuplexStream, duplex};
use tokio::time::timeout;

use super::signal::Signal;
use super::{FastPath, ListenConfig, Ordinary, connection};
use crate::config::HttpSection;

const SOON: Duration = Duration::from_secs(10);

fn bounds() -> ListenConfig {
    ListenConfig::api(&HttpSection::default())
}

/// Reads until the server closes the connection.
async fn rest(stream: &mut (impl AsyncRead + Unpin)) -> String {
    let mut received = Vec::new();
    // A reset also closes the connection: only the bytes before it matter.
    let _ended = timeout(SOON, stream.read_to_end(&mut received)).await.expect("the server closes the connection");
    String::from_utf8(received).unwrap()
}

/// The client's end of a connection in memory.
pub(crate) fn connect<S: Ordinary, F: FastPath>(router: S, fast: F) -> DuplexStream {
    let (client, server) = duplex(1 << 20);
    tokio::spawn(async move {
        let (finish, cut) = (Signal::default(), Signal::default());
        connection::run(server, router, fast, Arc::new(bounds()), finish.subscribe(), cut.subscribe()).await;
    });
    client
}
