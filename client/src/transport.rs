//! One attempt: sends a request to one node and reads the answer, over pooled connections.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Body as _, Incoming};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::{Client as Connections, connect::HttpConnector};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout_at};

use crate::ClientConfig;
use crate::endpoints::Authority;
use crate::flow::Traffic;
use crate::limits::{IDLE_CONNECTIONS, IDLE_KEPT, MAX_ANSWER_BYTES, MAX_RESERVED_BYTES, STEPS_PART};
use crate::trust::explained;

/// An HTTP request without a host, so that each attempt can send it to a different node.
#[derive(Clone, Debug)]
pub(crate) struct NodeRequest {
    pub(crate) method: Method,
    /// Path and query.
    pub(crate) target: String,
    pub(crate) headers: Vec<(&'static str, String)>,
    /// The `Authorization` header, which is set anew for each attempt. It is marked as sensitive, so that `Debug` output hides it.
    pub(crate) authorization: Option<HeaderValue>,
    pub(crate) body: Option<Bytes>,
}

/// A node's answer.
#[derive(Clone, Debug)]
pub(crate) struct Reply {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

/// Why there is no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// Nothing was sent.
    NotSent(String),
    /// Something was sent, or may have been.
    NoAnswer(String),
}

/// Connections to the nodes. Limits attempts in flight and idle connections.
#[derive(Debug)]
pub(crate) struct Transport {
    connections: Connections<HttpsConnector<HttpConnector>, Full<Bytes>>,
    in_flight: Semaphore,
    /// Every attempt except a step of an existing order first needs one of these permits, of which there are fewer.
    unreserved: Semaphore,
}

impl Transport {
    pub(crate) fn new(config: &ClientConfig, tls: Arc<rustls::ClientConfig>) -> Self {
        let mut connector = HttpConnector::new();
        connector.enforce_http(false);
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(config.connect_timeout));
        let connections = Connections::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_KEPT)
            .pool_max_idle_per_host(IDLE_CONNECTIONS)
            .build(HttpsConnector::from((connector, tls)));
        let most = config.max_in_flight.clamp(1, Semaphore::MAX_PERMITS);
        Self { connections, in_flight: Semaphore::new(most), unreserved: Semaphore::new(most - most / STEPS_PART) }
    }

    /// Waits until another attempt may be in flight, first come first served.
    pub(crate) async fn turn(&self, traffic: Traffic, deadline: Instant) -> Result<[Option<SemaphorePermit<'_>>; 2], Fault> {
        let permits = async {
            let unreserved = if traffic == Traffic::Steps { None } else { self.unreserved.acquire().await.ok() };
            [unreserved, self.in_flight.acquire().await.ok()]
        };
        let turn = timeout_at(deadline, permits).await.ok();
        turn.ok_or_else(|| Fault::NotSent("too many requests of this client are in flight".into()))
    }

    /// Sends `request` to `node` and reads the whole answer, until `deadline`.
    pub(crate) async fn send(&self, node: &Authority, request: &NodeRequest, deadline: Instant) -> Result<Reply, Fault> {
        match timeout_at(deadline, self.exchange(node, request)).await {
            Ok(answer) => answer,
            Err(_) => Err(Fault::NoAnswer(format!("{node} did not answer in time"))),
        }
    }

    async fn exchange(&self, node: &Authority, request: &NodeRequest) -> Result<Reply, Fault> {
        let (parts, body) = self.open(node, request).await?.into_parts();
        let body = gather(body).await.map_err(|error| Fault::NoAnswer(format!("the answer of {node} was cut off: {error}")))?;
        Ok(Reply { status: parts.status, headers: parts.headers, body })
    }

    /// Sends `request` to `node`, and returns as soon as the response's headers arrive. It has no timeout, so the caller must add one.
    pub(crate) async fn open(&self, node: &Authority, request: &NodeRequest) -> Result<Response<Incoming>, Fault> {
        let request = build(node, request).map_err(|error| Fault::NotSent(format!("the request is invalid: {error}")))?;
        self.connections.request(request).await.map_err(|error| {
            let cause = std::error::Error::source(&error).map_or_else(String::new, |cause| format!(": {}", explained(cause)));
            if error.is_connect() {
                Fault::NotSent(format!("{node} cannot be reached{cause}"))
            } else {
                Fault::NoAnswer(format!("the connection to {node} broke{cause}"))
            }
        })
    }
}

/// Reads a response body of at most [`MAX_ANSWER_BYTES`] into one buffer. Keeping the chunks in a list instead could take many times the
/// body's size in memory, if the chunks are tiny.
pub(crate) async fn gather(body: Incoming) -> Result<Bytes, Box<dyn std::error::Error + Send + Sync>> {
    let announced = usize::try_from(body.size_hint().lower()).unwrap_or(0).min(MAX_RESERVED_BYTES);
    let (mut body, mut bytes) = (Limited::new(body, MAX_ANSWER_BYTES), Vec::with_capacity(announced));
    while let Some(frame) = body.frame().await {
        bytes.extend_from_slice(&frame?.into_data().unwrap_or_default());
    }
    Ok(bytes.into())
}

fn build(node: &Authority, request: &NodeRequest) -> Result<Request<Full<Bytes>>, http::Error> {
    let uri = node.url(&request.target);
    let mut builder = Request::builder().method(request.method.clone()).uri(uri);
    for (name, value) in &request.headers {
        builder = builder.header(*name, value.as_str());
    }
    if let Some(authorization) = &request.authorization {
        builder = builder.header(header::AUTHORIZATION, authorization);
    }
    if request.body.is_some() {
        builder = builder.header(header::CONTENT_TYPE, holdfast_api::headers::JSON);
    }
    builder.body(Full::new(request.body.clone().unwrap_or_default()))
}

impl Reply {
    /// A header as text, if it exists and is text.
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The cluster time in the header `Holdfast-Stamp`, which a node sets when the outcome of the request is certain.
    pub(crate) fn stamp_ms(&self) -> Option<u64> {
        self.header(holdfast_api::headers::HOLDFAST_STAMP)?.trim().parse().ok()
    }

    /// The pause that the header `Retry-After` asks for. `None` if the header is absent, or has a date instead of seconds.
    pub(crate) fn retry_after(&self) -> Option<Duration> {
        self.header("retry-after")?.trim().parse().ok().map(Duration::from_secs)
    }
}
