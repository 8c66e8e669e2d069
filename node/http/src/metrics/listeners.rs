//! The metrics of the listeners. The listeners start before the node's metrics recorder exists, so they keep their own numbers, and each
//! scrape copies those into the recorder.

use std::sync::{Arc, OnceLock};

use holdfast_node_listen::{ListenConfig, RequestMemory, Tls, TlsStatus};
use metrics::{Counter, Gauge};

use super::catalogue as c;
use super::catalogue::Metric;

/// The metrics of both listeners.
pub struct ListenerMetrics {
    sources: OnceLock<(RequestMemory, Option<Arc<Tls>>)>,
    memory: Gauge,
    memory_refusals: Counter,
    expiry: Gauge,
    unusable: Gauge,
    plain: Counter,
    failed: Counter,
    full: Counter,
    resumed: Counter,
}

impl ListenerMetrics {
    pub(super) fn new(counter: impl Fn(&Metric) -> Counter, gauge: impl Fn(&Metric) -> Gauge) -> Self {
        Self {
            sources: OnceLock::new(),
            memory: gauge(&c::REQUEST_MEMORY),
            memory_refusals: counter(&c::REQUEST_MEMORY_REFUSALS),
            expiry: gauge(&c::TLS_EXPIRY),
            unusable: gauge(&c::TLS_UNUSABLE),
            plain: counter(&c::TLS_PLAIN),
            failed: counter(&c::TLS_FAILED),
            full: counter(&c::TLS_FULL),
            resumed: counter(&c::TLS_RESUMED),
        }
    }

    /// Connects these metrics to the listeners' `config`, from which each scrape then reads the memory used by requests and the TLS status.
    /// Only the first call has an effect.
    pub fn follow(&self, config: &ListenConfig) {
        self.sources.get_or_init(|| (config.memory.clone(), config.tls.clone()));
    }

    /// The certificate of the listeners, if they have one.
    pub fn tls(&self) -> Option<TlsStatus> {
        self.sources.get()?.1.as_deref().map(Tls::status)
    }

    pub(super) fn refresh(&self) {
        let Some((memory, tls)) = self.sources.get() else { return };
        self.memory.set(memory.used_bytes() as f64);
        self.memory_refusals.absolute(memory.refusals());
        let Some(tls) = tls.as_deref().map(Tls::status) else { return };
        self.expiry.set((tls.expires.0 / 1_000) as f64);
        self.unusable.set(u8::from(tls.has_unusable_files));
        self.plain.absolute(tls.plain_connections);
        self.failed.absolute(tls.failed_handshakes);
        self.full.absolute(tls.full_handshakes);
        self.resumed.absolute(tls.resumed_handshakes);
    }
}
