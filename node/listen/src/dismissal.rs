//! Makes the clients of a listener connect again, while the listener goes on serving.
//!
//! A TCP load balancer or a Kubernetes Service chooses a node only for a new connection. So during a dismissal every response closes its
//! connection. Idle connections are closed a moment after it starts: busy ones have closed by then, so no request is in transit. A proxy
//! that reroutes each request keeps its new connections, because reconnecting would only cost it handshakes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tokio::sync::Notify;

use crate::current;

/// Whether a listener is making its clients reconnect. Clones share the state.
#[derive(Clone, Debug, Default)]
pub struct Dismissal(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    is_on: AtomicBool,
    began: Notify,
}

impl Dismissal {
    /// Switches the dismissal on or off.
    pub fn set(&self, is_on: bool) {
        if !self.0.is_on.swap(is_on, Ordering::Relaxed) && is_on {
            self.0.began.notify_one();
        }
    }

    /// Whether the response to the request in progress is the last of its connection.
    pub(crate) fn ends_connection(&self) -> bool {
        self.0.is_on.load(Ordering::Relaxed) && !current::can_be_rerouted()
    }

    /// Waits until the dismissal is next switched on. Cancel safe.
    pub(crate) async fn began(&self) {
        self.0.began.notified().await;
    }
}
