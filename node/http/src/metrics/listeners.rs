//! The metrics of the listeners. The listeners start before the node's metrics recorder exists, so they keep their own numbers, and each
//! scrape copies those into the recorder.

use std::sync::OnceLock;

use holdfast_node_listen::{ListenConfig, NewcomerCounts, Tls, TlsStatus};
use metrics::{Counter, Gauge};

use super::catalogue as c;
use super::catalogue::Metric;

/// The metrics of both listeners.
pub struct ListenerMetrics {
    sources: OnceLock<ListenConfig>,
    memory: Gauge,
    memory_refusals: Counter,
    waiting: Gauge,
    shed: Counter,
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
            waiting: gauge(&c::CONNECTIONS_WAITING),
            shed: counter(&c::CONNECTIONS_SHED),
            expiry: gauge(&c::TLS_EXPIRY),
            unusable: gauge(&c::TLS_UNUSABLE),
            plain: counter(&c::TLS_PLAIN),
            failed: counter(&c::TLS_FAILED),
            full: counter(&c::TLS_FULL),
            resumed: counter(&c::TLS_RESUMED),
        }
    }

    /// Connects these metrics to the listeners' `config`, from which each scrape then reads them.
    /// Only the first call has an effect.
    pub fn follow(&self, config: &ListenConfig) {
        self.sources.get_or_init(|| config.clone());
    }

    /// The certificate of the listeners, if they have one.
    pub fn tls(&self) -> Option<TlsStatus> {
        self.sources.get()?.tls.as_deref().map(Tls::status)
    }

    pub(super) fn shed_connections(&self) -> u64 {
        self.sources.get().and_then(|config| config.newcomers.as_deref()).map_or(0, NewcomerCounts::shed)
    }

    pub(super) fn refresh(&self) {
        let Some(ListenConfig { memory, newcomers, tls, .. }) = self.sources.get() else { return };
        self.memory.set(memory.used_bytes() as f64);
        self.memory_refusals.absolute(memory.refusals());
        if let Some(newcomers) = newcomers {
            self.waiting.set(newcomers.waiting() as f64);
            self.shed.absolute(newcomers.shed());
        }
        let Some(tls) = tls.as_deref().map(Tls::status) else { return };
        self.expiry.set((tls.expires.0 / 1_000) as f64);
        self.unusable.set(u8::from(tls.has_unusable_files));
        self.plain.absolute(tls.plain_connections);
        self.failed.absolute(tls.failed_handshakes);
        self.full.absolute(tls.full_handshakes);
        self.resumed.absolute(tls.resumed_handshakes);
    }
}
