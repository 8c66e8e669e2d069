//! The pages for browsers: the console, the shop page, and a landing page at `/`. Their files are compiled into the program.
//!
//! Pages are not API endpoints. They contain no data of the cluster, so they need no API key. They ignore query parameters, such as those
//! that newsletters add to links. The scripts in `tests/pages` test them in a browser.

mod console;
mod shop;

use axum::response::{IntoResponse, Redirect, Response};
use holdfast_api::paths;
use http::Method;
use http::header::{ACCEPT, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use http::request::Parts;

use crate::spec::Listener;

const HTML: &str = "text/html; charset=utf-8";
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// The Content Security Policy for a page with inline scripts and styles.
const ONE_FILE_POLICY: &str = "default-src 'self' 'unsafe-inline'; img-src 'self' data:; base-uri 'none'; frame-ancestors 'self'";

/// The page that a request asks for, if any.
pub(crate) fn find(listener: Listener, head: &Parts) -> Option<Response> {
    if head.method != Method::GET && head.method != Method::HEAD {
        return None;
    }
    let path = head.uri.path();
    if let Some(response) = path.strip_prefix("/shop/").and_then(|path| shop::find(path, &head.headers)) {
        return Some(response);
    }
    if let Some(response) = path.strip_prefix(paths::CONSOLE).filter(|_| listener == Listener::Admin).and_then(console::find) {
        return Some(response);
    }
    let is_lost = ["", "/shop", paths::CONSOLE].contains(&path.trim_end_matches('/')) && is_browser(head);
    is_lost.then(|| match listener {
        Listener::Admin => Redirect::temporary(paths::CONSOLE).into_response(),
        Listener::Both => file(HTML, include_str!("signpost.html"), ONE_FILE_POLICY, "no-store"),
    })
}

/// Whether the client accepts HTML. Other clients get `not-found` at `/`, so that a health check that calls `/` by mistake fails.
fn is_browser(head: &Parts) -> bool {
    head.headers.get(ACCEPT).and_then(|accept| accept.to_str().ok()).is_some_and(|accept| accept.contains("text/html"))
}

fn file(kind: &'static str, content: impl IntoResponse, policy: &'static str, cached: &'static str) -> Response {
    let headers = [(CONTENT_TYPE, kind), (CONTENT_SECURITY_POLICY, policy), (CACHE_CONTROL, cached), (X_CONTENT_TYPE_OPTIONS, "nosniff")];
    (headers, content).into_response()
}
