//! The shop page. Its sources are JavaScript modules, which are bundled into one HTML file.
//!
//! With one file, each buyer makes one request, no cache mixes two builds, and a shop's saved copy still works after an upgrade. A proxy
//! can also answer every path under `/shop/` with the page, as `shop.conf` does. The modules in `seats` become a second file, which the
//! page loads only for a SKU with a seating plan. The translations are a third.
//!
//! `.ci/bundle` makes these files with esbuild. They are checked in, so that Cargo alone builds the program.

use axum::response::Response;

use super::{HTML, SCRIPT, file};

/// The Content Security Policy. It allows images, styles and fonts from any HTTPS host, because a shop may keep them elsewhere.
const POLICY: &str = "default-src 'self' 'unsafe-inline'; img-src 'self' https: data:; style-src 'self' 'unsafe-inline' https:; \
                      font-src 'self' https: data:; base-uri 'none'; frame-ancestors 'self'";
const CACHED: &str = "max-age=300";

/// Returns the file for `path`, the part of the URL after `/shop/`. A single segment is a SKU's name, and gets the shop page.
pub(super) fn find(path: &str) -> Option<Response> {
    let sku = path.strip_suffix('/').unwrap_or(path);
    match path {
        // Empty settings. A shop that configures the page serves this path from its own proxy.
        "page/settings.json" => Some(file("application/json", "{}", POLICY, CACHED)),
        "page/texts.js" => Some(file(SCRIPT, include_str!("dist/texts.js"), POLICY, CACHED)),
        // The `shop.conf` of 0.6.0 and earlier does not forward `texts.js`, so the page finds the translations here too.
        "page/line.js" => Some(file(SCRIPT, concat!(include_str!("../line.js"), include_str!("dist/texts.js")), POLICY, CACHED)),
        "page/seats.js" => Some(file(SCRIPT, include_str!("dist/seats.js"), POLICY, CACHED)),
        _ if sku.is_empty() || sku.contains('/') => None,
        _ => Some(file(HTML, include_str!("dist/page.html"), POLICY, CACHED)),
    }
}
