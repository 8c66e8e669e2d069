//! The caller of a request: its identity, and the handlers' only access to the node.

use std::ops::Deref;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::response::Response;
use holdfast_inventory as core;
use holdfast_node_access::{Identity, Role};
use http::request::Parts;

use super::admission::Gate;
use super::refusal::Refusal;
use super::shares::{Share, SharePermit};
use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;
use crate::spec::Call;

/// A request that was let in. Handlers take it as an argument, and it is their only way to the [`App`].
pub(crate) struct Caller<P> {
    pub(super) gate: Arc<Gate<P>>,
    pub(super) who: Who,
    /// Counts this request towards its buyer's limit on concurrent requests.
    pub(super) permit: Option<Arc<SharePermit>>,
}

/// Who made a request.
#[derive(Clone)]
pub(super) enum Who {
    /// Anybody, in mode `open`.
    Open,
    /// An unidentified caller of a public endpoint.
    Anyone,
    /// The holder of a key or a token.
    Known(Arc<Known>),
}

/// A caller's identity, and how the gate treats its request.
pub(super) struct Known {
    pub(super) identity: Identity,
    pub(super) call: &'static Call,
    /// Whether permissions are enforced. In mode `observe`, violations are only counted.
    pub(super) is_enforced: bool,
    /// Why mode `keys` would have refused the request.
    would_refuse: Option<Refusal>,
}

impl Who {
    pub(super) fn known(call: &'static Call, identity: Identity) -> Self {
        Self::Known(Arc::new(Known { identity, call, is_enforced: true, would_refuse: None }))
    }

    /// A caller in mode `observe`, which is served even if authorization has failed.
    pub(super) fn observed(call: &'static Call, identity: Identity, would_refuse: Option<Refusal>) -> Self {
        Self::Known(Arc::new(Known { identity, call, is_enforced: false, would_refuse }))
    }
}

impl<P: Port> Gate<P> {
    /// The caller of the work that the node does by itself.
    pub(crate) fn own_caller(self: &Arc<Self>) -> Caller<P> {
        Caller::new(self, Who::Open)
    }
}

impl<P: Port> Caller<P> {
    pub(super) fn new(gate: &Arc<Gate<P>>, who: Who) -> Self {
        Self { gate: Arc::clone(gate), who, permit: None }
    }

    /// The caller of work that this one has asked for, but that has other authors.
    pub(crate) fn unnamed(&self) -> Self {
        self.gate.own_caller()
    }

    /// Starts serving the request. Records it if mode `keys` would have refused it, and counts it towards its buyer's concurrency limit
    /// until `self` is dropped.
    pub(crate) fn begin(&mut self) -> Result<(), Reply> {
        let Who::Known(known) = &self.who else { return Ok(()) };
        if let Some(refusal) = known.would_refuse {
            self.gate.observe(known.call, refusal);
        }
        self.permit = self.take_share(Share::Request).inspect_err(|reply| self.count_refused(known.call, reply))?.map(Arc::new);
        Ok(())
    }

    /// See [`Gate::replaced_keys`].
    pub(crate) fn replaced_keys(&self) -> Vec<holdfast_node_access::ReplacedKey> {
        self.gate.replaced_keys()
    }

    /// The caller as the author of a command, for the audit log. `None` in mode `open` and on public endpoints, where
    /// callers are anonymous.
    pub(crate) fn author(&self) -> Option<core::Who> {
        match &self.who {
            Who::Open | Who::Anyone => None,
            Who::Known(known) => Some(match &known.identity {
                Identity::Key { name, .. } => core::Who::new(name),
                Identity::Nobody | Identity::Buyer { .. } => core::Who::anyone(),
            }),
        }
    }

    /// Adds the caller to `request` as its author.
    pub(crate) fn signed<'a>(&self, request: core::Request<'a>) -> core::Request<'a> {
        let Who::Known(known) = &self.who else { return request };
        let author = match &known.identity {
            Identity::Buyer { .. } => core::Author::Buyer,
            Identity::Key { name, role: Role::Operator | Role::Merchant | Role::Door } => core::Author::Operator(core::Who::new(name)),
            Identity::Key { .. } | Identity::Nobody => return request,
        };
        let mut options = request.options().clone();
        options.set(core::OrderOption::By(author));
        request.with(options)
    }

    /// The order option that makes the audit log record a sale of house seats or a write-off. `None` if `options` asks for neither, or if
    /// the request has no author.
    pub(crate) fn audit_option(&self, options: &core::OrderOptions) -> Option<core::OrderOption> {
        let is_recorded = options.is_house() || options.writes_off();
        is_recorded.then(|| self.author().map(core::OrderOption::Audited)).flatten()
    }

    /// Whether the caller's key has `role`, and the gate enforces its restrictions.
    pub(crate) fn is_limited_to(&self, role: Role) -> bool {
        self.is_enforced() && self.has_role(role)
    }

    pub(super) fn has_role(&self, wanted: Role) -> bool {
        matches!(self.identity_or_nobody(), Identity::Key { role, .. } if *role == wanted)
    }

    /// Returns `Ok` if this node can serve now, and otherwise the reason why it cannot.
    pub(crate) fn readiness(&self) -> Result<(), String> {
        self.gate.readiness()
    }
}

impl<P> Clone for Caller<P> {
    /// A clone does not count towards the buyer's concurrency limit, because it may outlive the request, for example in an event stream.
    fn clone(&self) -> Self {
        Self { gate: Arc::clone(&self.gate), who: self.who.clone(), permit: None }
    }
}

impl<P> Deref for Caller<P> {
    type Target = Arc<App<P>>;

    fn deref(&self) -> &Self::Target {
        &self.gate.app
    }
}

impl<P: Port> FromRequestParts<Arc<Gate<P>>> for Caller<P> {
    type Rejection = Response;

    async fn from_request_parts(parts: &mut Parts, gate: &Arc<Gate<P>>) -> Result<Self, Response> {
        gate.enter_route(parts).map_err(|reply| gate.respond(Err(reply)))
    }
}
