//! The gate: lets requests in or refuses them.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use axum::response::Response;
use holdfast_api::headers::HOLDFAST_REQUIRE;
use holdfast_api::{AccessSecret, ProblemType};
use holdfast_node_access::{Identity, Keyring, Mode, PolicyDoc, Refused, ReplacedKey, Role, Root};
use http::HeaderMap;
use http::header::AUTHORIZATION;
use http::request::Parts;

use super::caller::{Caller, Who};
use super::known_policy::{Demand, KnownPolicy};
use super::refusal::Refusal;
use super::shares::Shares;
use crate::app::{App, HttpLimits};
use crate::metrics::Metrics;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::origin::AdminNames;
use crate::spec::Guard;
use crate::spec::{Call, Permission};
use crate::throttle::Network;

/// The gate of a node. Both listeners share it.
pub struct Gate<P> {
    /// The node. Handlers get it from their [`Caller`].
    pub(super) app: Arc<App<P>>,
    pub(super) policy: KnownPolicy,
    pub(super) proxies: OnceLock<Vec<Network>>,
    pub(super) names: OnceLock<AdminNames>,
    pub(super) shares: Arc<Shares>,
    pub(super) is_stranded: AtomicBool,
    /// The number of requests that were served in mode `observe`, but that mode `keys` would have refused.
    would_refuse: AtomicU64,
    last_refused: Mutex<Option<(&'static Call, Refusal)>>,
}

impl<P: Port> Gate<P> {
    /// Creates the gate for the node that `port` gives access to. `root` is the node's access secret.
    pub fn new(port: P, metrics: Arc<Metrics>, limits: HttpLimits, root: Option<Root>) -> Arc<Self> {
        Self::with_policy(App::new(port, metrics, limits), KnownPolicy::new(root))
    }

    /// Like [`new`](Self::new), for a node that enforces mode `keys` whatever the cluster's mode is.
    pub fn requiring_keys(port: P, metrics: Arc<Metrics>, limits: HttpLimits, root: Root) -> Arc<Self> {
        Self::with_policy(App::new(port, metrics, limits), KnownPolicy::requiring_keys(root, Demand::Required))
    }

    /// Like [`requiring_keys`](Self::requiring_keys), but the node is ready only while the cluster's mode is `keys`.
    pub fn exposed(port: P, metrics: Arc<Metrics>, limits: HttpLimits, root: Root) -> Arc<Self> {
        Self::with_policy(App::new(port, metrics, limits), KnownPolicy::requiring_keys(root, Demand::Exposed))
    }

    fn with_policy(app: Arc<App<P>>, policy: KnownPolicy) -> Arc<Self> {
        let (proxies, shares, is_stranded) = (OnceLock::new(), Arc::default(), AtomicBool::new(false));
        let gate = Arc::new(Self {
            app,
            policy,
            proxies,
            names: OnceLock::new(),
            shares,
            is_stranded,
            would_refuse: AtomicU64::new(0),
            last_refused: Mutex::new(None),
        });
        // The gate owns the port, and the port stores this callback. So the callback refers to the gate weakly, to avoid a cycle.
        let asked = Arc::downgrade(&gate);
        let readiness = move || asked.upgrade().map_or_else(|| Err("the node is shutting down".to_owned()), |gate| gate.readiness());
        gate.app.port.report_readiness(Box::new(readiness));
        gate
    }

    /// Sets the proxies whose `X-Forwarded-For` is trusted. Only the first call has an effect.
    pub fn trust(&self, proxies: &[Network]) {
        self.proxies.get_or_init(|| proxies.to_vec());
    }

    /// The access mode that this node enforces, which decides whether callers need a key.
    pub fn enforced_mode(&self) -> Mode {
        self.policy.keyring(&self.app.port).mode()
    }

    /// Lets a request in, or refuses and counts it.
    pub(crate) fn enter(self: &Arc<Self>, call: &'static Call, headers: &HeaderMap) -> Result<Caller<P>, Reply> {
        let mut caller = self.admit(call, authorization(headers)).map_err(|refusal| self.deny(call, refusal))?;
        if self.app.port.restores().is_catching_up() && call.waits_for_catch_up() {
            let reply = Reply::catching_up();
            self.app.count_refused(call, &reply);
            return Err(reply);
        }
        caller.begin().map(|()| caller)
    }

    fn deny(&self, call: &Call, refusal: Refusal) -> Reply {
        let refusal = match self.policy.awaits_keys(&self.app.port) {
            Some(why) if self.app.port.has_recent_read_index() => Refusal::AwaitsKeys(why),
            Some(_) => Refusal::NoReadIndex,
            None => refusal,
        };
        self.app.metrics.access_refusals.add(refusal.label(), 1);
        // If the node has never had a read index, it is still catching up after its start. Tell the client that it is starting.
        let is_starting = matches!(refusal, Refusal::NoReadIndex) && self.app.port.fresh_as_of().is_none();
        let reply = if is_starting { Reply::starting() } else { refusal.reply() };
        self.app.count_refused(call, &reply);
        reply
    }

    /// Like [`enter`](Self::enter), for a request that the router has matched.
    pub(super) fn enter_route(self: &Arc<Self>, parts: &Parts) -> Result<Caller<P>, Reply> {
        let call = parts.extensions.get::<&Call>().ok_or_else(Reply::internal)?;
        if parts.headers.contains_key(HOLDFAST_REQUIRE) {
            let keyring = self.policy.keyring(&self.app.port);
            if keyring.mode() != Mode::Keys {
                return Err(Reply::new(ProblemType::Forbidden, "The proxy allows this call only while the cluster is in mode keys."));
            }
            // The proxy lets a request with a token bypass its cache, and relies on the node to check the token. So check it even for a
            // public endpoint, which normally ignores tokens.
            if call.may == Permission::Anyone {
                self.authorize(&keyring, call, authorization(&parts.headers)).map_err(|refusal| self.deny(call, refusal))?;
            }
        }
        self.enter(call, &parts.headers)
    }

    /// Authorizes a request without side effects, because the fast path may parse it several times. Call [`Caller::begin`] once before
    /// serving it.
    pub(crate) fn admit(self: &Arc<Self>, call: &'static Call, authorization: Option<&[u8]>) -> Result<Caller<P>, Refusal> {
        if self.policy.is_open(&self.app.port) {
            return Ok(Caller::new(self, Who::Open));
        }
        let version = self.app.port.policy_version();
        let keyring = self.policy.keyring(&self.app.port);
        let mode = keyring.mode();
        // Require a read index even in the modes `open` and `observe`: the rest of the cluster may have switched to mode `keys` meanwhile.
        if call.needs_read_index() && !self.app.port.has_recent_read_index() {
            return Err(Refusal::NoReadIndex);
        }
        if self.app.port.policy_version() != version {
            // The policy has changed since `keyring` was read, so `keyring` may be outdated despite the recent read index. Start again.
            return self.admit(call, authorization);
        }
        let is_enforced = call.is_enforced_in(mode);
        if call.guard == Guard::NamesCaller {
            let judged = self.authorize(&keyring, call, authorization);
            return Ok(Caller::new(self, Who::known(call, if is_enforced { judged? } else { judged.unwrap_or(Identity::Nobody) })));
        }
        if mode == Mode::Open && !is_enforced {
            let author = if call.guard == Guard::ChangesPolicy { self.authorize(&keyring, call, authorization).ok() } else { None };
            return Ok(Caller::new(self, author.map_or(Who::Open, |author| Who::known(call, author))));
        }
        if call.may == Permission::Anyone {
            return Ok(Caller::new(self, Who::Anyone));
        }
        let who = match self.authorize(&keyring, call, authorization) {
            judged if is_enforced => Who::known(call, judged?),
            Ok(identity) => Who::observed(call, identity, None),
            Err(refusal) => {
                // Mode `observe` serves this call, but treats the caller as anonymous. Staff are the exception: the audit log must
                // record their orders even if they come in a batch, which mode `keys` would refuse.
                let identity = self.identify(&keyring, authorization).ok();
                let staff = identity.filter(|identity| matches!(identity, Identity::Key { role: Role::Merchant | Role::Door, .. }));
                Who::observed(call, staff.unwrap_or(Identity::Nobody), Some(refusal))
            }
        };
        Ok(Caller::new(self, who))
    }

    fn authorize(&self, keyring: &Keyring, call: &Call, authorization: Option<&[u8]>) -> Result<Identity, Refusal> {
        let identity = self.identify(keyring, authorization).map_err(Refusal::Credential)?;
        if call.may.allows(&identity) { Ok(identity) } else { Err(Refusal::of(&identity, call.may)) }
    }

    pub(super) fn identify(&self, keyring: &Keyring, authorization: Option<&[u8]>) -> Result<Identity, Refused> {
        match keyring.identify(authorization, self.app.port.credential_time().0) {
            Err(Refused::NotYet | Refused::TooLong) => keyring.identify(authorization, self.app.port.latest_credential_time().0),
            judged => judged,
        }
    }

    /// The keys that a rotation has replaced, and that callers still use at this node.
    pub fn replaced_keys(&self) -> Vec<ReplacedKey> {
        self.policy.keyring(&self.app.port).replaced_in_use(self.app.port.credential_time().0)
    }

    /// The time since each shop's last call at this node, by the name of its key.
    pub fn shop_keys_idle_ms(&self) -> BTreeMap<String, u64> {
        self.policy.keyring(&self.app.port).shop_keys_idle_ms(self.app.port.credential_time().0)
    }

    /// Counts a request that mode `keys` would have refused.
    pub(super) fn observe(&self, call: &'static Call, refusal: Refusal) {
        self.app.metrics.access_refusals.add(refusal.label(), 1);
        self.would_refuse.fetch_add(1, Ordering::Relaxed);
        // Do not wait for the lock: any recent example will do.
        if let Ok(mut last) = self.last_refused.try_lock() {
            *last = Some((call, refusal));
        }
    }

    /// The number of requests since this node started that mode `keys` would have refused.
    pub(super) fn would_refuse(&self) -> u64 {
        self.would_refuse.load(Ordering::Relaxed)
    }

    /// Compares this node's access secret with the secret that the policy `document` expects, and returns the result.
    pub(super) fn secret(&self, document: &PolicyDoc) -> AccessSecret {
        Keyring::new(document, self.policy.root.as_ref()).secret()
    }

    /// A readable description of the latest request that mode `keys` would have refused.
    pub(super) fn last_refused(&self) -> Option<String> {
        let last = *self.last_refused.lock().unwrap_or_else(PoisonError::into_inner);
        last.map(|(call, refusal)| format!("{} {}: {}", call.method, call.path, refusal.reason()))
    }

    /// Returns `Ok` if this node can serve now, and otherwise the reason why it cannot.
    pub(super) fn readiness(&self) -> Result<(), String> {
        self.app.port.readiness()?;
        self.policy.flaw(&self.app.port).map_or(Ok(()), |flaw| Err(flaw.to_owned()))
    }
}

/// Functions that need no authenticated caller, because they reveal none of the node's data.
impl<P: Port> Gate<P> {
    /// See [`App::respond`].
    pub(crate) fn respond(&self, outcome: Result<Response, Reply>) -> Response {
        self.app.respond(outcome)
    }

    /// See [`App::guarded`].
    pub(crate) fn guarded(&self, handler: impl Future<Output = Response>) -> impl Future<Output = Response> {
        self.app.guarded(handler)
    }

    /// The histogram of response times for write requests under `/v1/orders`.
    pub(crate) fn request_seconds(&self) -> &crate::metrics::Times {
        &self.app.metrics.request_seconds
    }

    /// Configured bounds of the handlers.
    pub(crate) fn limits(&self) -> &HttpLimits {
        &self.app.limits
    }

    /// Counts a request that was refused before it reached its handler.
    pub(crate) fn refuse(&self, call: &Call, reply: &Reply) {
        self.app.count_refused(call, reply);
    }

    /// The node itself, for tests of what lies behind the gate.
    #[cfg(test)]
    pub(crate) fn app(&self) -> &Arc<App<P>> {
        &self.app
    }
}

/// The value of `Authorization`. Several such headers yield an empty value, which is invalid.
fn authorization(headers: &HeaderMap) -> Option<&[u8]> {
    let mut values = headers.get_all(AUTHORIZATION).iter();
    let first = values.next()?;
    Some(if values.next().is_none() { first.as_bytes() } else { b"" })
}
