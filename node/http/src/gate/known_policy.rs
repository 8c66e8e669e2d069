//! The policy that this node has applied, ready for look-ups.
//!
//! The first request after each change parses the replicated document. So every request is checked against the latest policy that the node
//! has applied.
//!
//! A node with `access.required` enforces mode `keys` whatever the document says. This is local configuration, because it must also work
//! while the state is empty or old: in a new cluster, on a joining node, and after a restore.
//!
//! A node off loopback does so too. But without `access.required`, callers of its cluster may still lack keys, as in an upgrade. So it is not
//! ready until the mode is `keys`, which sends those callers to other nodes, and it never sets that mode by itself.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};

use holdfast_api::{AccessSecret, Limits};
use holdfast_node_access::{Keyring, Mode, PolicyDoc, Root};

use crate::port::Port;

/// A sentinel that matches no policy version.
const NEVER: u64 = u64::MAX;

const OTHER_SECRET: &str = "this node cannot check keys, because it has another access secret than the cluster: copy the file from another \
                            node, or, if no node has it, run `holdfast access new-secret`";
const REPLACED_SECRET: &str = "this node cannot check keys, because its access secret was replaced: give it the new file, and restart it";
const NO_SECRET: &str = "this node cannot check keys, because it has no access secret: copy the file from another node and name it in \
                         access.secret_file";
const UNREADABLE: &str = "this node cannot read the access policy: it needs a newer build";
const AWAITS_KEYS: &str = "other machines can reach this node, so it serves only in mode keys: give the callers keys and run `holdfast access \
                           keys`, or set access.required = true";

/// When a node asks for keys. All but `ByMode` need an access secret.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Demand {
    /// When the policy says so.
    ByMode,
    /// Always, because it listens off loopback. It is ready only when the policy says so too.
    Exposed,
    /// Always, because of `access.required`.
    Required,
}

/// The applied policy.
pub(super) struct KnownPolicy {
    pub(super) root: Option<Root>,
    pub(super) demand: Demand,
    /// A policy version whose mode is `open`. While it is the current version, requests skip all access checks. A node with an access
    /// secret keeps this at [`NEVER`], because it needs a read index to rule out that the cluster has switched to mode `keys`.
    open_at: AtomicU64,
    /// A policy version that has no limits on orders. While it is the current version, orders need not lock `now` to look for limits.
    unlimited_at: AtomicU64,
    now: RwLock<Known>,
}

struct Known {
    version: u64,
    keyring: Arc<Keyring>,
    limits: Option<Arc<Limits>>,
    /// Why this node cannot enforce the policy.
    flaw: Option<&'static str>,
}

impl KnownPolicy {
    pub(super) fn new(root: Option<Root>) -> Self {
        let keyring = Arc::new(Keyring::new(&PolicyDoc::default(), root.as_ref()));
        let open_at = AtomicU64::new(if root.is_some() { NEVER } else { 0 });
        let now = RwLock::new(Known { version: 0, keyring, limits: None, flaw: None });
        Self { root, demand: Demand::ByMode, open_at, unlimited_at: AtomicU64::new(0), now }
    }

    /// Like `new`, for a node that requires API keys whatever the policy's mode is.
    pub(super) fn requiring_keys(root: Root, demand: Demand) -> Self {
        let flaw = (demand == Demand::Exposed).then_some(AWAITS_KEYS);
        let now = RwLock::new(Known { version: 0, keyring: Arc::new(Keyring::closed(Some(&root))), limits: None, flaw });
        Self { demand, now, ..Self::new(Some(root)) }
    }

    /// The policy that this node shows and changes: `document`, with its mode changed to `keys` if the node has `access.required`.
    pub(super) fn enforced(&self, document: PolicyDoc) -> PolicyDoc {
        match &self.root {
            Some(root) if self.demand == Demand::Required => document.with_keys_required(root),
            _ => document,
        }
    }

    /// Whether this node may change the policy from `stored` to `next`.
    pub(super) fn allows(&self, stored: &PolicyDoc, next: &PolicyDoc) -> bool {
        match self.demand {
            Demand::ByMode => true,
            Demand::Exposed => next.mode() == Mode::Keys || stored.mode() != Mode::Keys,
            Demand::Required => next.mode() == Mode::Keys,
        }
    }

    /// Why this node refuses callers that the cluster's mode would serve, if it does.
    pub(super) fn awaits_keys(&self, port: &impl Port) -> Option<&'static str> {
        if self.demand == Demand::Exposed { self.flaw(port).filter(|flaw| *flaw == AWAITS_KEYS) } else { None }
    }

    /// Whether the mode is `open`, and this node may rely on that without a read index.
    pub(super) fn is_open(&self, port: &impl Port) -> bool {
        self.open_at.load(Ordering::Acquire) == port.policy_version()
    }

    /// The keys of the policy.
    pub(super) fn keyring(&self, port: &impl Port) -> Arc<Keyring> {
        self.look(port, |known| Arc::clone(&known.keyring))
    }

    /// The policy's limits on orders. `None` if all limits are off.
    pub(super) fn limits(&self, port: &impl Port) -> Option<Arc<Limits>> {
        if self.unlimited_at.load(Ordering::Acquire) == port.policy_version() {
            return None;
        }
        self.look(port, |known| known.limits.clone())
    }

    /// Why this node cannot enforce the policy, if it cannot.
    pub(super) fn flaw(&self, port: &impl Port) -> Option<&'static str> {
        self.look(port, |known| known.flaw)
    }

    fn look<T>(&self, port: &impl Port, see: impl Fn(&Known) -> T) -> T {
        let version = port.policy_version();
        {
            let now = self.now.read().unwrap_or_else(PoisonError::into_inner);
            if now.version >= version {
                return see(&now);
            }
        }
        let mut now = self.now.write().unwrap_or_else(PoisonError::into_inner);
        if now.version < version {
            *now = self.read(port, &now.keyring);
            let is_open = now.keyring.mode() == Mode::Open && self.root.is_none();
            self.open_at.store(if is_open { now.version } else { NEVER }, Ordering::Release);
            self.unlimited_at.store(if now.limits.is_none() { now.version } else { NEVER }, Ordering::Release);
        }
        see(&now)
    }

    fn read(&self, port: &impl Port, earlier: &Keyring) -> Known {
        let policy = port.inventory().policy().clone();
        let (version, root) = (policy.version, self.root.as_ref());
        let (keyring, limits, flaw) = match PolicyDoc::read(&policy.bytes) {
            Ok(document) => {
                let awaits_keys = self.demand == Demand::Exposed && document.mode() != Mode::Keys;
                let document = match root {
                    Some(root) if self.demand != Demand::ByMode => document.with_keys_required(root),
                    _ => document,
                };
                let keyring = Keyring::new(&document, root).after(earlier);
                let flaw = lacks_secret(&keyring).or(awaits_keys.then_some(AWAITS_KEYS));
                (keyring, document.limits(), flaw)
            }
            Err(error) => {
                tracing::error!(version, %error, "the access policy cannot be read");
                (Keyring::closed(root), Limits::default(), Some(UNREADABLE))
            }
        };
        tracing::info!(version, mode = %keyring.mode(), "this node follows a new access policy");
        if let Some(flaw) = flaw {
            tracing::warn!("alarm: {flaw}");
        }
        // A stored `flaw` makes the node unready, so keep it only in mode `keys`. Otherwise the node can serve without checking keys.
        let flaw = flaw.filter(|_| keyring.mode() == Mode::Keys);
        Known { version, keyring: Arc::new(keyring), limits: (limits != Limits::default()).then(|| Arc::new(limits)), flaw }
    }
}

fn lacks_secret(keyring: &Keyring) -> Option<&'static str> {
    match keyring.secret() {
        _ if keyring.mode() == Mode::Open => None,
        AccessSecret::Right => None,
        AccessSecret::Other if keyring.is_replaced() => Some(REPLACED_SECRET),
        AccessSecret::Other => Some(OTHER_SECRET),
        AccessSecret::Absent => Some(NO_SECRET),
    }
}
