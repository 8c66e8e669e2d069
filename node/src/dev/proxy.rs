//! Passes a request on to the api listener of the first node that is up, as `shop.conf` does.

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use holdfast_api::headers::{HOLDFAST_DELIVERY, KEEP_ALIVE};
use holdfast_node_http::limits::MAX_BODY_BYTES;
use holdfast_node_server::config::Member;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;

pub(super) struct Proxy {
    nodes: Vec<String>,
    client: Client<HttpConnector, Body>,
}

impl Proxy {
    pub(super) fn new(members: &[Member]) -> Self {
        Self {
            nodes: members.iter().map(|member| member.api.clone()).collect(),
            client: Client::builder(TokioExecutor::new()).build_http(),
        }
    }

    /// A write that may have reached a node goes to no other. The page repeats it, and so knows of every attempt.
    pub(super) async fn pass(&self, request: Request) -> Response {
        let (head, body) = request.into_parts();
        let Ok(body) = to_bytes(body, MAX_BODY_BYTES).await else { return StatusCode::PAYLOAD_TOO_LARGE.into_response() };
        let path = head.uri.path_and_query().map_or("/", |path| path.as_str());
        for node in &self.nodes {
            let Ok(uri) = format!("http://{node}{path}").parse() else { return StatusCode::BAD_REQUEST.into_response() };
            let mut request = Request::from_parts(head.clone(), Body::from(body.clone()));
            *request.uri_mut() = uri;
            match self.client.request(request).await {
                Ok(mut answer) => {
                    let headers = answer.headers_mut();
                    headers.remove(CONNECTION);
                    headers.remove(KEEP_ALIVE);
                    headers.insert(HOLDFAST_DELIVERY, HeaderValue::from_static("once"));
                    return answer.map(Body::new);
                }
                Err(error) if error.is_connect() || head.method.is_safe() => {}
                Err(_) => break,
            }
        }
        (StatusCode::BAD_GATEWAY, "No node has answered.").into_response()
    }
}
