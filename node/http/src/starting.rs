//! What a listener answers while its node starts.
//!
//! A start can take long, because the node waits for the other members. If the listener were silent meanwhile, clients would time out, and
//! a proxy would count the timeouts as failures of the node. So it answers with the problem `stale`, which makes a client of any version
//! repeat the request, at another node if the client knows one.

use std::convert::Infallible;
use std::future::{Future, pending, ready};
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use axum::body::Body;
use axum::response::Response;
use holdfast_api::{Health, paths};
use holdfast_node_listen::{FastPath, Parsed, Throttled, request_id};
use http::{Request, StatusCode};
use tower_service::Service;

use crate::front::Front;
use crate::limits::STARTING_RETRY_MS;
use crate::port::Port;
use crate::reply::{Reply, json_answer, reroute};

/// Lets a listener accept requests while its node starts. It is empty at first. Once the node has started, `open` puts in the `T` that
/// serves requests: the router or the fast path.
#[derive(Debug)]
pub struct Entrance<T>(Arc<OnceLock<T>>);

impl<T> Entrance<T> {
    /// Passes all further requests to `way`, which is the router or the fast path. Only the first call has an effect.
    pub fn open(&self, way: T) {
        self.0.get_or_init(|| way);
    }
}

impl<T> Default for Entrance<T> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<T> Clone for Entrance<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<P: Port> Service<Request<Body>> for Entrance<Front<P>> {
    type Response = Response;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match self.0.get() {
            Some(front) => front.clone().call(request),
            None if reroute::is_wanted(&request) => Box::pin(ready(Ok(reroute::redirect()))),
            None => Box::pin(ready(Ok(not_yet(request.uri().path())))),
        }
    }
}

impl<F: FastPath> FastPath for Entrance<F> {
    type Request = F::Request;
    type Answer = F::Answer;

    fn parse(&self, bytes: &[u8]) -> Parsed<F::Request> {
        self.0.get().map_or(Parsed::NotFast, |fast| fast.parse(bytes))
    }

    async fn answer(&self, request: F::Request) -> F::Answer {
        match self.0.get() {
            Some(fast) => fast.answer(request).await,
            // Cannot happen: `request` comes from `parse`, which returns no request until `open` has set the fast path.
            None => pending().await,
        }
    }

    fn throttled(&self, answer: &F::Answer) -> Option<Throttled> {
        self.0.get()?.throttled(answer)
    }

    fn write(&self, answer: F::Answer, last: bool, out: &mut Vec<u8>) {
        if let Some(fast) = self.0.get() {
            fast.write(answer, last, out);
        }
    }
}

fn not_yet(path: &str) -> Response {
    let health = Health { ready: false, reason: Some("the node is starting".to_owned()) };
    match path {
        paths::LIVEZ => json_answer(StatusCode::OK, &health),
        paths::READYZ => json_answer(StatusCode::SERVICE_UNAVAILABLE, &health),
        _ => Reply::starting()
            .with(|problem| {
                problem.retry_after_ms = Some(rand::random_range(STARTING_RETRY_MS));
                problem.request_id = Some(request_id());
            })
            .into_response(),
    }
}
