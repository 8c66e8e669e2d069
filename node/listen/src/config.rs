//! The bounds of a listener.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use crate::limits::{IDLE_AFTER, MAX_REFUSALS_IN_FLIGHT};
use crate::{Dismissal, NewcomerCounts, RequestMemory, Tls};

/// The bounds of a listener.
#[derive(Clone, Debug)]
pub struct ListenConfig {
    /// Maximum number of open connections.
    pub max_connections: usize,
    /// Most connections above the limit that are being identified, evicted or answered `overloaded`. More are closed without a response.
    pub max_refusals: usize,
    /// A full listener evicts only connections that have been idle or serving a read for at least this long. With zero, an active client
    /// may lose a request in transit, whereas the new client would have got a clear refusal. A connection that is in use gets ten
    /// times as long, unless the new client is not part of the crowd.
    pub grace: Duration,
    /// With this, new connections wait while the node is behind with its work. Without it, each starts at once.
    pub newcomers: Option<Arc<NewcomerCounts>>,
    /// Time for the first byte of a connection, and for a request's head from its first byte.
    pub header_timeout: Duration,
    /// Time for the body of a request, from the end of its head.
    pub body_timeout: Duration,
    /// Time that a connection may be idle between requests.
    pub idle_timeout: Duration,
    /// Time that a client may leave its answer unread.
    pub write_timeout: Duration,
    /// Cancelled some time before the shutdown. The listener then accepts no connections, and each answer is the last of its
    /// connection. So clients go elsewhere before anything is refused.
    pub leaving: CancellationToken,
    /// Makes clients connect again, so that their balancer can choose another node.
    pub dismissal: Dismissal,
    /// Time for requests in progress after the shutdown of the listener.
    pub drain_timeout: Duration,
    /// Longest body of any request. Handlers may set a lower bound.
    pub max_body_bytes: usize,
    /// Longest head of a request.
    pub max_head_bytes: usize,
    /// The memory of all requests. Clones of this configuration share it.
    pub memory: RequestMemory,
    /// The certificate, if the listener takes TLS.
    pub tls: Option<Arc<Tls>>,
    /// The operator's word that no proxy in front of the listener repeats a write.
    pub proxy_never_repeats_writes: bool,
}

impl Default for ListenConfig {
    /// The bounds of the api listener unless configured, without TLS.
    fn default() -> Self {
        Self {
            max_connections: 16_384,
            max_refusals: MAX_REFUSALS_IN_FLIGHT,
            grace: IDLE_AFTER,
            newcomers: Some(Arc::default()),
            header_timeout: Duration::from_secs(5),
            body_timeout: Duration::from_secs(10),
            idle_timeout: Duration::from_secs(75),
            write_timeout: Duration::from_secs(30),
            leaving: CancellationToken::new(),
            dismissal: Dismissal::default(),
            drain_timeout: Duration::from_secs(10),
            max_body_bytes: 16 << 20,
            max_head_bytes: 16 << 10,
            memory: RequestMemory::new(256 << 20),
            tls: None,
            proxy_never_repeats_writes: false,
        }
    }
}
