//! Makes nginx send a write to another node, if this one is drained, stops, starts, or has been unready for a while.
//!
//! nginx decides by status code whether to retry. It must not retry a write after a 503, which can also mean that the write may have taken
//! effect. So a request with the header `Holdfast-Reroute` gets 403 instead of 503. A 403 always means "no effect", and nginx does not
//! count it as a failure of the node. The response has no body, because nginx would close the connection instead of reading it.

use axum::response::{IntoResponse as _, Response};
use holdfast_api::headers::HOLDFAST_REROUTE;
use http::{Request, StatusCode};

/// The header that redirects the request to the location `@reroute` in `deploy/nginx`.
const REDIRECT: (&str, &str) = ("x-accel-redirect", "@reroute");

/// A response extension that says: the request had no effect, and failed only because this node is not selling at present.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NotSelling;

/// Whether the request is a write from a proxy that can reroute it. Reads need no rerouting, because a proxy retries them after any 503.
pub(crate) fn is_wanted<B>(request: &Request<B>) -> bool {
    !request.method().is_safe() && request.headers().contains_key(HOLDFAST_REROUTE)
}

/// Replaces a response that is marked [`NotSelling`] with the redirect.
pub(crate) fn replace(response: Response) -> Response {
    if response.extensions().get::<NotSelling>().is_some() { redirect() } else { response }
}

/// The response that makes nginx try another node.
pub(crate) fn redirect() -> Response {
    (StatusCode::FORBIDDEN, [REDIRECT]).into_response()
}
