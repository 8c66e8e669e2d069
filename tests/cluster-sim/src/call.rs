//! Calls of buyers and operators. Each call has its own connection, with one frame for the request and one for the answer.

use std::io;
use std::time::Duration;

use axum::body::Body;
use bytes::Bytes;
use futures_util::{SinkExt, StreamExt};
use holdfast_node_server::simulated::SimulatedNode;
use holdfast_raft::simulated::Stream;
use holdfast_workload::closing::THE_END;
use holdfast_workload::{Answer, Missed, Request};
use http_body_util::BodyExt;
use tokio::sync::mpsc;
use tokio_util::codec::{Framed, LengthDelimitedCodec};

use crate::cluster::host;
use crate::limits::MAX_FRAME_BYTES;
use crate::{network, secrets};

/// Sends a request once. Without a credential of its own it has the root key.
pub(crate) async fn ask(node: u64, request: &Request, within: Duration) -> Result<Answer, Missed> {
    let deadline = tokio::time::Instant::now() + within;
    let connecting = tokio::time::timeout_at(deadline, network::connect_api(host(node)));
    let Ok(Ok(stream)) = connecting.await else { return Err(Missed::NotSent) };
    let exchange = tokio::time::timeout_at(deadline, exchange(stream, request));
    exchange.await.ok().and_then(Result::ok).ok_or(Missed::Unknown)
}

fn to_http(call: &Request) -> Result<http::Request<Body>, http::Error> {
    let request = http::Request::builder().method(call.method.as_str()).uri(&call.path).header("host", "localhost");
    let key = call.credential.clone().unwrap_or_else(secrets::root_key);
    let headers = call.headers().chain((!key.is_empty()).then(|| ("authorization", format!("Bearer {key}"))));
    headers.fold(request, |request, (name, value)| request.header(name, value)).body(Body::from(call.body.clone()))
}

fn framed(stream: Stream) -> Framed<Stream, LengthDelimitedCodec> {
    Framed::new(stream, LengthDelimitedCodec::builder().max_frame_length(MAX_FRAME_BYTES).new_codec())
}

async fn exchange(stream: Stream, call: &Request) -> io::Result<Answer> {
    let mut connection = framed(stream);
    connection.send(Bytes::from(serde_json::to_vec(call)?)).await?;
    let answer = connection.next().await.ok_or(io::ErrorKind::UnexpectedEof)??;
    Ok(serde_json::from_slice(&answer)?)
}

/// Answers calls with `node` while its host runs.
pub(crate) async fn serve(node: SimulatedNode, mut calls: mpsc::Receiver<Stream>) {
    while let Some(stream) = calls.recv().await {
        let node = node.clone();
        tokio::spawn(async move {
            // The caller may have disconnected.
            drop(attend(&node, stream).await);
        });
    }
}

async fn attend(node: &SimulatedNode, stream: Stream) -> io::Result<()> {
    let mut connection = framed(stream);
    let call: Request = serde_json::from_slice(&connection.next().await.ok_or(io::ErrorKind::UnexpectedEof)??)?;
    let request = to_http(&call).map_err(io::Error::other)?;
    let response = if call.is_admin { node.admin(request).await } else { node.api(request).await };
    let (head, body) = response.into_parts();
    // The feed never ends by itself.
    let body = gather(body, call.path.starts_with("/v1/events").then_some(THE_END)).await?;
    let answer = Answer::new(head.status.as_u16(), |name| head.headers.get(name)?.to_str().ok(), &body);
    connection.send(Bytes::from(serde_json::to_vec(&answer)?)).await
}

async fn gather(mut body: Body, until: Option<&str>) -> io::Result<Vec<u8>> {
    let mut gathered = Vec::new();
    while let Some(frame) = body.frame().await {
        let searched = gathered.len();
        if let Ok(data) = frame.map_err(io::Error::other)?.into_data() {
            gathered.extend_from_slice(&data);
        }
        let is_enough = |until: &str| String::from_utf8_lossy(&gathered[searched.saturating_sub(until.len())..]).contains(until);
        if until.is_some_and(is_enough) {
            break;
        }
    }
    Ok(gathered)
}
