//! Tests of connections, with clients that behave well and badly.

mod badly;
mod dismissed;
mod fast;
mod memory;
mod mixed;
mod newcomers;
mod room;
mod tls;

use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::time::timeout;

use crate::{ListenConfig, in_memory as connect};

const SOON: Duration = Duration::from_secs(10);

fn bounds() -> ListenConfig {
    ListenConfig::default()
}

/// Reads until the server closes the connection.
async fn rest(stream: &mut (impl AsyncRead + Unpin)) -> String {
    let mut received = Vec::new();
    // A reset also closes the connection: only the bytes before it matter.
    let _ended = timeout(SOON, stream.read_to_end(&mut received)).await.expect("the server closes the connection");
    String::from_utf8(received).unwrap()
}
