//! The shop page. Its sources are modules, but a buyer gets one file.
//!
//! So a crowd makes one request each, no cache mixes two builds, a shop's saved copy outlasts an upgrade, and a proxy that answers every
//! path under `/shop/` with the page, as `shop.conf` does, needs no change. The modules in `seats` become a second file, which the page
//! loads only for a SKU with a plan.
//!
//! `.ci/bundle` makes both files with esbuild. They are checked in, so that Cargo alone builds the program.

use axum::response::Response;

use super::{HTML, SCRIPT, file};

/// A shop's pictures may lie on another host.
const POLICY: &str = "default-src 'self' 'unsafe-inline'; img-src 'self' https: data:; base-uri 'none'; frame-ancestors 'self'";
const CACHED: &str = "max-age=300";

/// The file for a path behind `/shop/`. No SKU's page has a second segment.
pub(super) fn find(path: &str) -> Option<Response> {
    let sku = path.strip_suffix('/').unwrap_or(path);
    match path {
        // A shop's proxy answers this itself.
        "page/settings.json" => Some(file("application/json", "{}", POLICY, CACHED)),
        "page/line.js" => Some(file(SCRIPT, include_str!("../line.js"), POLICY, CACHED)),
        "page/seats.js" => Some(file(SCRIPT, include_str!("dist/seats.js"), POLICY, CACHED)),
        _ if sku.is_empty() || sku.contains('/') => None,
        _ => Some(file(HTML, include_str!("dist/page.html"), POLICY, CACHED)),
    }
}
