//! A node that answers by a script and remembers its requests.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, Method, Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use holdfast_client::api::{Problem, ProblemType, headers};

/// The cluster time that every scripted node reports.
pub(crate) const NOW_MS: u64 = 1_000_000;

/// What the node does with one request. `GET /v1/time` is answered outside the script.
#[derive(Clone, Debug)]
pub(crate) enum Step {
    /// Sends this response.
    Answer { status: u16, headers: Vec<(&'static str, String)>, body: String },
    /// Reads the request and closes the connection.
    Lose,
    /// Reads the request and never answers.
    Hang,
    /// Waits until the semaphore is closed, and then acts as the inner `Step`.
    Held(Arc<Semaphore>, Box<Step>),
}

/// A received request.
#[derive(Clone, Debug)]
pub(crate) struct Seen {
    pub(crate) method: Method,
    pub(crate) target: String,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl Seen {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    pub(crate) fn key(&self) -> &str {
        self.header(headers::IDEMPOTENCY_KEY)
    }
}

/// The node. Stops listening when dropped.
pub(crate) struct Node {
    pub(crate) url: String,
    seen: Arc<Mutex<Vec<Seen>>>,
    task: JoinHandle<()>,
}

struct Script {
    step: Box<dyn Fn(&Seen) -> Step + Send + Sync>,
    time: Step,
    seen: Arc<Mutex<Vec<Seen>>>,
}

/// A queue of scripted responses. The last one is repeated forever.
pub(crate) struct Steps(Mutex<VecDeque<Step>>);

impl Steps {
    pub(crate) fn new(steps: impl IntoIterator<Item = Step>) -> Self {
        Self(Mutex::new(steps.into_iter().collect()))
    }

    pub(crate) fn next(&self) -> Step {
        let mut steps = self.0.lock().unwrap();
        if steps.len() > 1 { steps.pop_front() } else { steps.front().cloned() }.unwrap_or(Step::Lose)
    }
}

impl Node {
    /// Starts a node that gives the scripted responses `steps` in turn, and then repeats the last one forever.
    pub(crate) async fn start(steps: impl IntoIterator<Item = Step>) -> Self {
        Self::start_with_time(steps, time()).await
    }

    /// Like `start`, with `time` as the response to `GET /v1/time`.
    pub(crate) async fn start_with_time(steps: impl IntoIterator<Item = Step>, time: Step) -> Self {
        let steps = Steps::new(steps);
        Self::answering(move |_| steps.next(), time).await
    }

    /// Starts a node that calls `step` with each request to choose its response.
    pub(crate) async fn answering(step: impl Fn(&Seen) -> Step + Send + Sync + 'static, time: Step) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let seen = Arc::default();
        let script = Arc::new(Script { step: Box::new(step), time, seen: Arc::clone(&seen) });
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let script = Arc::clone(&script);
                let service = service_fn(move |request| serve(Arc::clone(&script), request));
                tokio::spawn(hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service));
            }
        });
        Self { url, seen, task }
    }

    /// The requests that the node has received, oldest first, except `GET /v1/time`.
    pub(crate) fn seen(&self) -> Vec<Seen> {
        self.seen.lock().unwrap().clone()
    }

    /// Waits until the node has received at least `requests` requests.
    pub(crate) async fn sees(&self, requests: usize) {
        let wait = async {
            while self.seen.lock().unwrap().len() < requests {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(20), wait).await.unwrap();
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn serve(script: Arc<Script>, request: Request<Incoming>) -> Result<Response<Full<Bytes>>, io::Error> {
    let (parts, body) = request.into_parts();
    let target = parts.uri.path_and_query().unwrap().to_string();
    let body = body.collect().await.map_err(io::Error::other)?.to_bytes();
    let mut step = if target == "/v1/time" {
        script.time.clone()
    } else {
        let seen = Seen { method: parts.method, target, headers: parts.headers, body };
        script.seen.lock().unwrap().push(seen.clone());
        (script.step)(&seen)
    };
    if let Step::Held(gate, then) = step {
        drop(gate.acquire().await);
        step = *then;
    }
    match step {
        Step::Answer { status, headers, body } => {
            let mut response = Response::builder().status(status);
            for (name, value) in headers {
                response = response.header(name, value);
            }
            Ok(response.body(Full::from(body)).unwrap())
        }
        Step::Lose | Step::Held(..) => Err(io::Error::other("lost by the script")),
        Step::Hang => Ok(std::future::pending::<Result<_, Infallible>>().await.unwrap()),
    }
}

/// The usual answer to `GET /v1/time`.
pub(crate) fn time() -> Step {
    answer(200, &format!(r#"{{"now_ms":{NOW_MS},"error_bound_ms":5}}"#))
}

/// An answer without headers.
pub(crate) fn answer(status: u16, body: &str) -> Step {
    Step::Answer { status, headers: Vec::new(), body: body.to_owned() }
}

/// An accepted order.
pub(crate) fn accepted() -> Step {
    answer(201, &order("o-1"))
}

/// An order's JSON.
pub(crate) fn order(id: &str) -> String {
    format!(
        r#"{{"id":"{id}","status":"held","buyer":"b","lines":[{{"sku":"tee-m","quantity":1}}],"created_at":"2026-11-20T12:00:00.000Z","node":1,"index":7}}"#
    )
}

/// An error response without the header `Holdfast-Stamp`.
pub(crate) fn problem(kind: ProblemType) -> Step {
    with_headers(&Problem::new(kind, "by the script"), Vec::new())
}

/// An error response with the cluster time `stamp_ms` in the header `Holdfast-Stamp`.
pub(crate) fn stamped(kind: ProblemType, stamp_ms: u64) -> Step {
    with_headers(&Problem::new(kind, "by the script"), vec![(headers::HOLDFAST_STAMP, stamp_ms.to_string())])
}

/// An error response with this body and these headers.
pub(crate) fn with_headers(problem: &Problem, headers: Vec<(&'static str, String)>) -> Step {
    Step::Answer { status: problem.status, headers, body: serde_json::to_string(problem).unwrap() }
}
