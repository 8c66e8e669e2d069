//! The bounds of a listener.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::{RequestMemory, Tls};
use crate::config::{HttpSection, duration};
use crate::limits::MAX_REFUSALS_IN_FLIGHT;

/// The bounds of a listener.
#[derive(Clone, Debug)]
pub struct ListenConfig {
    /// Maximum number of open connections.
    pub max_connections: usize,
    /// Maximum number of further connections that are being answered `overloaded`. More are closed without an answer.
    pub max_refusals: usize,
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
}

impl ListenConfig {
    /// The bounds of the api listener, without TLS. The admin listener differs only in its own connection limit, so that operators can
    /// connect while the api listener is full.
    pub fn api(http: &HttpSection) -> Self {
        Self {
            max_connections: http.max_connections as usize,
            max_refusals: MAX_REFUSALS_IN_FLIGHT,
            header_timeout: duration(http.header_timeout_ms),
            body_timeout: duration(http.body_timeout_ms),
            idle_timeout: duration(http.idle_timeout_ms),
            write_timeout: duration(http.write_timeout_ms),
            leaving: CancellationToken::new(),
            drain_timeout: duration(http.drain_timeout_ms),
            max_body_bytes: http.max_batch_body_bytes as usize,
            max_head_bytes: http.max_head_bytes as usize,
            memory: RequestMemory::new(usize::try_from(http.max_request_memory_bytes).unwrap_or(usize::MAX)),
            tls: None,
        }
    }
}
