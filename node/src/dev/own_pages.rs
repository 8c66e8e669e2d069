//! The demo and the test clock ask for no key, so they refuse the pages of other sites as a node without keys does.

use axum::Router;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use holdfast_node_http::AdminNames;

/// Guards the routes of `router`, but not its fallback.
pub(super) fn only(router: Router) -> Router {
    router.route_layer(from_fn(refuse_other_sites))
}

async fn refuse_other_sites(request: Request, next: Next) -> Response {
    if !AdminNames::default().allows(&request) {
        return (StatusCode::FORBIDDEN, "A page of another site may have sent this. Call localhost, or an IP address.").into_response();
    }
    next.run(request).await
}
