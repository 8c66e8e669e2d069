//! The entry point of requests that the fast path does not serve.
//!
//! A request for a single order goes directly to its handler, because routing would be a measurable part of its cost. All other requests go
//! through the router. Reads are [queued](crate::readers) here, so that orders have priority.

use std::convert::Infallible;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::Router;
use axum::body::{Body, HttpBody as _};
use axum::response::Response;
use futures_util::FutureExt;
use holdfast_api::paths;
use holdfast_node_listen::{note_shop, set_urgent};
use http::{Method, Request};
use tokio::time::Instant;
use tower_service::Service;

use crate::gate::Gate;
use crate::limits::LARGE_ANSWER_BYTES;
use crate::orders::{CREATE_ORDER, create};
use crate::port::Port;
use crate::readers::Readers;
use crate::reply::reroute;
use crate::request::origin;
use crate::request::{asked, head};
use crate::router;
use crate::spec::{Listener, Permission};

/// The service of one listener.
pub struct Front<P> {
    gate: Arc<Gate<P>>,
    /// Which listener this is. [`Listener::Both`] stands for the api listener.
    listener: Listener,
    readers: Arc<Readers>,
    /// A separate queue for health checks and the clock. If they waited behind a crowd of reads, a load balancer would take the node out
    /// of service, and a shop that reads the time first would confirm late.
    probes: Arc<Readers>,
    router: Router,
}

impl<P> Clone for Front<P> {
    fn clone(&self) -> Self {
        let (readers, probes) = (Arc::clone(&self.readers), Arc::clone(&self.probes));
        Self { gate: Arc::clone(&self.gate), listener: self.listener, readers, probes, router: self.router.clone() }
    }
}

impl<P: Port> Front<P> {
    /// The service of the api listener.
    pub fn api(gate: &Arc<Gate<P>>) -> Self {
        Self::new(Listener::Both, gate)
    }

    /// The service of the admin listener.
    pub fn admin(gate: &Arc<Gate<P>>) -> Self {
        Self::new(Listener::Admin, gate)
    }

    fn new(listener: Listener, gate: &Arc<Gate<P>>) -> Self {
        Self {
            gate: Arc::clone(gate),
            listener,
            readers: Arc::new(Readers::new()),
            probes: Arc::new(Readers::new()),
            router: router::of(listener, gate),
        }
    }
}

impl<P: Port> Service<Request<Body>> for Front<P> {
    type Response = Response;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        // The router is always ready.
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        set_urgent(is_urgent(self.listener, request.method(), request.uri().path()));
        if is_confirm(request.method(), request.uri().path()) {
            note_shop();
        }
        if reroute::is_wanted(&request) {
            if self.listener == Listener::Both && self.gate.turn_away_if_stranded() {
                return Box::pin(async { Ok(reroute::redirect()) });
            }
            return Box::pin(self.serve(request).map(|answer| answer.map(reroute::replace)));
        }
        if !request.method().is_safe() {
            return self.serve(request);
        }
        let readers = if [paths::READYZ, paths::LIVEZ, paths::TIME].contains(&request.uri().path()) { &self.probes } else { &self.readers };
        let (gate, readers, listener, uri) = (Arc::clone(&self.gate), Arc::clone(readers), self.listener, request.uri().clone());
        let answer = self.serve(request);
        Box::pin(async move {
            let Ok(answer) = readers.in_turns(answer).await;
            if let Some(bytes) = answer.body().size_hint().exact().filter(|bytes| *bytes > LARGE_ANSWER_BYTES)
                && is_for_the_public(listener, uri.path())
                && let Err(reply) = readers.pace(bytes).await
            {
                return Ok(gate.respond(Err(reply)));
            }
            Ok(answer)
        })
    }
}

/// Whether an overloaded listener serves the request first: a step of an order or a place, a health check, the clock, or the work of staff.
fn is_urgent(listener: Listener, method: &Method, path: &str) -> bool {
    match path {
        paths::ORDERS | paths::ORDERS_BATCH => false,
        paths::READYZ | paths::LIVEZ | paths::TIME => true,
        _ => listener == Listener::Admin || (!method.is_safe() && (path.starts_with(paths::ORDERS) || path.starts_with("/v1/places/"))),
    }
}

fn is_confirm(method: &Method, path: &str) -> bool {
    method == Method::POST && path.starts_with(paths::ORDERS) && (path.ends_with("/confirm") || path.ends_with("/confirms"))
}

/// Whether the general public can read this path. Only such reads are subject to the bandwidth limit on large responses. So a crowd that
/// exhausts the limit does not delay operators' metrics or exports.
fn is_for_the_public(listener: Listener, path: &str) -> bool {
    listener == Listener::Both || router::find(listener, &Method::GET, path).is_none_or(|call| call.may == Permission::Anyone)
}

impl<P: Port> Front<P> {
    fn serve(&mut self, request: Request<Body>) -> <Self as Service<Request<Body>>>::Future {
        if request.method().is_safe() || !request.uri().path().starts_with(paths::ORDERS) {
            return self.check(request);
        }
        let (gate, began) = (Arc::clone(&self.gate), Instant::now());
        Box::pin(self.check(request).inspect(move |_| gate.request_seconds().record(began.elapsed())))
    }

    fn check(&mut self, request: Request<Body>) -> <Self as Service<Request<Body>>>::Future {
        let gate = Arc::clone(&self.gate);
        let checked = head::check(&request)
            .and_then(|()| gate.check_host(&request))
            .and_then(|()| origin::check(self.listener, gate.names(), &request));
        if let Err(reply) = checked {
            return Box::pin(async move { Ok(gate.respond(Err(reply))) });
        }
        if gate.must_verify(&request) {
            let mut front = self.clone();
            return Box::pin(async move {
                let call = router::find(front.listener, request.method(), request.uri().path());
                match gate.verified(call, request).await {
                    Ok(request) => front.route(gate, request).await,
                    Err(reply) => Ok(gate.respond(Err(reply))),
                }
            });
        }
        self.route(gate, request)
    }

    fn route(&mut self, gate: Arc<Gate<P>>, request: Request<Body>) -> <Self as Service<Request<Body>>>::Future {
        if request.method() == Method::POST
            && request.uri().path() == paths::ORDERS
            && request.uri().query().is_none()
            && !asked::has_tags(&request)
        {
            let listener = self.listener;
            return match gate.enter(&CREATE_ORDER, request.headers()) {
                Ok(caller) => Box::pin(async move { Ok(caller.guarded(create::serve(&caller, listener, request)).await) }),
                Err(reply) => Box::pin(async move { Ok(gate.respond(Err(reply))) }),
            };
        }
        if asked::says_more(&request) {
            let (listener, mut router) = (self.listener, self.router.clone());
            return Box::pin(async move {
                let answer = async {
                    let request = match router::find(listener, request.method(), request.uri().path()) {
                        Some(call) => asked::understood(call, request, gate.limits().max_body_bytes)
                            .await
                            .inspect_err(|reply| gate.refuse(call, reply)),
                        None => Ok(request),
                    };
                    match request {
                        Ok(request) => router.call(request).map(|Ok(answer)| answer).await,
                        Err(reply) => gate.respond(Err(reply)),
                    }
                };
                Ok(gate.guarded(answer).await)
            });
        }
        let answer = self.router.call(request);
        Box::pin(async move { Ok(gate.guarded(answer.map(|Ok(answer)| answer)).await) })
    }
}
