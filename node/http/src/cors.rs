//! Lets the pages of listed origins call the api listener (CORS).
//!
//! It wraps both the fast path and the router, so it also covers problems, event streams and the responses of a starting node. It does
//! nothing if no origins are configured. Otherwise every response gets `Vary: Origin`, so that no cache serves it to another origin.
//!
//! Requests from listed origins do not use the fast path. Cookies are not allowed, because no endpoint reads them.

use std::convert::Infallible;
use std::future::{Future, ready};
use std::pin::Pin;
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll};

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use holdfast_node_listen::{FastPath, Parsed, Throttled};
use http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS,
    ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_METHOD, ORIGIN, VARY,
};
use http::{HeaderValue, Method, Request, StatusCode};
use tower_service::Service;

use crate::fast::plain_head;
use crate::limits::PREFLIGHT_KEPT;
use crate::reply::direct;
use crate::request::listed_origin::{FromListedPage, Origin};
use crate::spec::response_headers;

const METHODS: HeaderValue = HeaderValue::from_static("GET, HEAD, POST, PATCH, DELETE");

/// The headers that a page may send. A test compares them with the endpoint definitions. The TypeScript SDK of 0.8.0 sends
/// `Holdfast-Metadata`, which has no effect, and a browser would refuse its request if this list lacked it.
const REQUEST_HEADERS: HeaderValue = HeaderValue::from_static(
    "Authorization, Content-Type, Cache-Control, Idempotency-Key, Apply-Before, Last-Event-ID, Holdfast-Solution, Holdfast-Metadata, \
     Signature, Signature-Input, Content-Digest, X-Request-Id, Traceparent, Tracestate",
);

/// The response headers that a page may read: all that the API documents, and those by which a client detects a proxy.
static EXPOSED: LazyLock<Option<HeaderValue>> =
    LazyLock::new(|| [&response_headers::names()[..], &direct::EVIDENCE].concat().join(", ").try_into().ok());

/// Adds CORS to the fast path or the router of the api listener.
#[derive(Clone, Debug)]
pub struct Cors<T> {
    origins: Arc<[Origin]>,
    way: T,
}

impl<T> Cors<T> {
    /// Wraps the service `way`, and allows requests from `origins`.
    pub fn new(origins: &[Origin], way: T) -> Self {
        Self { origins: origins.into(), way }
    }

    fn lists(&self, origin: &[u8]) -> bool {
        self.origins.iter().any(|listed| listed.is(origin))
    }

    /// The request's `Origin`, if it has exactly one and that is listed.
    fn listed(&self, request: &Request<Body>) -> Option<HeaderValue> {
        let mut values = request.headers().get_all(ORIGIN).iter();
        values.next().filter(|origin| values.next().is_none() && self.lists(origin.as_bytes())).cloned()
    }
}

type Answering = Pin<Box<dyn Future<Output = Result<Response, Infallible>> + Send>>;

impl<S: Service<Request<Body>, Response = Response, Error = Infallible, Future = Answering>> Service<Request<Body>> for Cors<S> {
    type Response = Response;
    type Error = Infallible;
    type Future = Answering;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.way.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Answering {
        if self.origins.is_empty() {
            return self.way.call(request);
        }
        let origin = self.listed(&request);
        if origin.is_some() {
            if request.method() == Method::OPTIONS && request.headers().contains_key(ACCESS_CONTROL_REQUEST_METHOD) {
                return Box::pin(ready(Ok(marked(preflight(), origin))));
            }
            request.extensions_mut().insert(FromListedPage);
        }
        let answer = self.way.call(request);
        Box::pin(async move { answer.await.map(|answer| marked(answer, origin)) })
    }
}

impl<F: FastPath> FastPath for Cors<F> {
    type Request = F::Request;
    type Answer = F::Answer;

    #[inline]
    fn parse(&self, bytes: &[u8]) -> Parsed<F::Request> {
        let parsed = self.way.parse(bytes);
        if self.origins.is_empty() || !plain_head::lines(&bytes[..parsed.bytes()], "origin").any(|origin| self.lists(origin)) {
            return parsed;
        }
        Parsed::NotFast
    }

    fn answer(&self, request: F::Request) -> impl Future<Output = F::Answer> + Send {
        self.way.answer(request)
    }

    #[inline]
    fn throttled(&self, answer: &F::Answer) -> Option<Throttled> {
        self.way.throttled(answer)
    }

    #[inline]
    fn write(&self, answer: F::Answer, last: bool, out: &mut Vec<u8>) {
        let start = out.len();
        self.way.write(answer, last, out);
        if !self.origins.is_empty()
            && let Some(status_line) = out[start..].iter().position(|byte| *byte == b'\n')
        {
            let at = start + status_line + 1;
            out.splice(at..at, *b"vary: Origin\r\n");
        }
    }
}

/// The response to a preflight request. Unknown paths get it too, so that the page can then read their `not-found` problem.
fn preflight() -> Response {
    let kept = HeaderValue::from(PREFLIGHT_KEPT.as_secs());
    let headers =
        [(ACCESS_CONTROL_ALLOW_METHODS, METHODS), (ACCESS_CONTROL_ALLOW_HEADERS, REQUEST_HEADERS), (ACCESS_CONTROL_MAX_AGE, kept)];
    (StatusCode::NO_CONTENT, headers).into_response()
}

/// Adds `Vary: Origin` to a response, and the CORS headers if `origin` is given.
fn marked(mut answer: Response, origin: Option<HeaderValue>) -> Response {
    let headers = answer.headers_mut();
    headers.append(VARY, HeaderValue::from_static("Origin"));
    if let Some(origin) = origin {
        headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        headers.extend(EXPOSED.clone().map(|names| (ACCESS_CONTROL_EXPOSE_HEADERS, names)));
    }
    answer
}
