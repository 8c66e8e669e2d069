//! Adds headers from which a client can detect whether a response came through a proxy.
//!
//! A client can trust that a failed request had no effect only without a proxy, which may have tried another node first. A proxy passes
//! `Holdfast-Delivery` on, but drops `Keep-Alive` or `Connection` (RFC 9110, section 7.6.1). The listener adds `Connection`, because it
//! knows whether the connection stays open.

use holdfast_api::headers::{HOLDFAST_DELIVERY, KEEP_ALIVE};
use http::{HeaderMap, HeaderValue};

/// The standard headers from which a web page can detect a proxy.
pub(crate) const EVIDENCE: [&str; 3] = ["Connection", "Server", "Via"];

/// Adds the headers from which a client can tell that a response has not passed through a proxy.
pub(crate) fn mark(headers: &mut HeaderMap) {
    for name in [HOLDFAST_DELIVERY, KEEP_ALIVE] {
        headers.insert(name, HeaderValue::from_static("direct"));
    }
}

/// Writes the same headers as `mark`, for the fast path. Also writes `connection: keep-alive`, unless this is the connection's `last`
/// response, which gets `connection: close` elsewhere.
pub(crate) fn write_head(last: bool, out: &mut Vec<u8>) {
    out.extend_from_slice(b"\r\nholdfast-delivery: direct\r\nkeep-alive: direct");
    if !last {
        out.extend_from_slice(b"\r\nconnection: keep-alive");
    }
}
