//! The shop page. Its sources are JavaScript modules, which are bundled into one HTML file.
//!
//! With one file, each buyer makes one request, no cache mixes two builds, and a shop's saved copy still works after an upgrade. A proxy
//! can also answer every path under `/shop/` with the page, as `shop.conf` does. The modules in `seats` and `proof` become a second
//! file, which the page loads only for a seating plan or to check a draw. The translations are a third.
//!
//! `.ci/bundle` makes these files with esbuild and terser. They are checked in, so that Cargo alone builds the program.

use std::sync::LazyLock;

use axum::response::Response;
use http::HeaderMap;

use super::{HTML, SCRIPT, file};
use crate::reply::compressed::Compressed;

/// The Content Security Policy. It allows images, styles and fonts from any HTTPS host, because a shop may keep them elsewhere.
const POLICY: &str = "default-src 'self' 'unsafe-inline'; img-src 'self' https: data:; style-src 'self' 'unsafe-inline' https:; \
                      font-src 'self' https: data:; base-uri 'none'; frame-ancestors 'self'";
const CACHED: &str = "max-age=300";

static PAGE: LazyLock<Compressed> = LazyLock::new(|| Compressed::new(include_str!("dist/page.html")));
static SEATS: LazyLock<Compressed> = LazyLock::new(|| Compressed::new(include_str!("dist/seats.js")));
static TEXTS: LazyLock<Compressed> = LazyLock::new(|| Compressed::new(include_str!("dist/texts.js")));

/// Returns the file for `path`, the part of the URL after `/shop/`. A single segment is a SKU's name, and gets the shop page.
pub(super) fn find(path: &str, request: &HeaderMap) -> Option<Response> {
    let sku = path.strip_suffix('/').unwrap_or(path);
    let (kind, content) = match path {
        // Empty settings. A shop that configures the page serves this path from its own proxy, or with `holdfast dev --shop`.
        "page/settings.json" => return Some(file("application/json", "{}", POLICY, CACHED)),
        "page/texts.js" => (SCRIPT, &TEXTS),
        "page/seats.js" => (SCRIPT, &SEATS),
        _ if sku.is_empty() || sku.contains('/') => return None,
        _ => (HTML, &PAGE),
    };
    Some(content.response(request, |body| file(kind, body, POLICY, CACHED)))
}
