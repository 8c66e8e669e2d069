//! The pages for browsers: the console, the shop page, and a signpost at `/`. They are files that are compiled in.
//!
//! Pages are not calls. They contain nothing of the cluster, so they need no key, and they ignore the parameters that newsletters add to
//! links. The scripts in `tests/pages` try them in a browser.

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

/// For pages that are one file with their script and styles.
const ONE_FILE_POLICY: &str = "default-src 'self' 'unsafe-inline'; img-src 'self' data:; base-uri 'none'; frame-ancestors 'self'";

/// The page that a request asks for, if any.
pub(crate) fn find(listener: Listener, head: &Parts) -> Option<Response> {
    if head.method != Method::GET && head.method != Method::HEAD {
        return None;
    }
    let path = head.uri.path();
    if let Some(response) = path.strip_prefix("/shop/").and_then(shop::find) {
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

/// Other clients get `not-found`: a health check of `/` must not pass.
fn is_browser(head: &Parts) -> bool {
    head.headers.get(ACCEPT).and_then(|accept| accept.to_str().ok()).is_some_and(|accept| accept.contains("text/html"))
}

fn file(kind: &'static str, content: &'static str, policy: &'static str, cached: &'static str) -> Response {
    let headers = [(CONTENT_TYPE, kind), (CONTENT_SECURITY_POLICY, policy), (CACHE_CONTROL, cached), (X_CONTENT_TYPE_OPTIONS, "nosniff")];
    (headers, content).into_response()
}
