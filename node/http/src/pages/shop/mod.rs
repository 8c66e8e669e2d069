//! The shop page. Its sources are modules, but a buyer gets one file.
//!
//! So a crowd makes one request each, no cache mixes two builds, a shop's saved copy outlasts an upgrade, and a proxy that answers every
//! path under `/shop/` with the page, as `shop.conf` does, needs no change. Joining is plain: the modules follow each other without their
//! `import` lines. An import therefore has one line and renames nothing, and no two modules declare the same name.
//!
//! The modules in `seats` are joined likewise, into a script that the page loads only for a SKU with a plan.

use std::sync::LazyLock;

use axum::response::Response;

use super::{HTML, SCRIPT, file};

/// Each stands behind those whose values it uses while it loads.
const MODULES: &[&str] = &[
    include_str!("texts/en.js"),
    include_str!("texts/de.js"),
    include_str!("texts/zh.js"),
    include_str!("texts/table.js"),
    include_str!("clock.js"),
    include_str!("store.js"),
    include_str!("dom.js"),
    include_str!("settings.js"),
    include_str!("language.js"),
    include_str!("colour.js"),
    include_str!("session.js"),
    include_str!("calls.js"),
    include_str!("shuffle.js"),
    include_str!("state.js"),
    include_str!("sale.js"),
    include_str!("orders.js"),
    include_str!("seating.js"),
    include_str!("refusals.js"),
    include_str!("purchase.js"),
    include_str!("line.js"),
    include_str!("holdings.js"),
    include_str!("proof.js"),
    include_str!("button-moments.js"),
    include_str!("line-moments.js"),
    include_str!("moments.js"),
    include_str!("picker.js"),
    include_str!("announce.js"),
    include_str!("view.js"),
    include_str!("main.js"),
];

const SEAT_MODULES: &[&str] = &[
    include_str!("../console/ui/seat-plan.js"),
    include_str!("dom.js"),
    include_str!("seats/texts.js"),
    include_str!("seats/style.js"),
    include_str!("seats/advice.js"),
    include_str!("seats/choice.js"),
    include_str!("seats/parts.js"),
    include_str!("seats/journey.js"),
    include_str!("seats/list.js"),
    include_str!("seats/picture.js"),
    include_str!("seats/start.js"),
];

/// Imports and comments.
const LEFT_OUT: [&str; 5] = ["import ", "//", "/**", "* ", "*/"];

/// A shop's pictures may lie on another host.
const POLICY: &str = "default-src 'self' 'unsafe-inline'; img-src 'self' https: data:; base-uri 'none'; frame-ancestors 'self'";
const CACHED: &str = "max-age=300";

static PAGE: LazyLock<String> = LazyLock::new(|| {
    let script = joined(MODULES);
    include_str!("page.html")
        .replace(r#"<link rel="stylesheet" href="page.css">"#, concat!("<style>\n", include_str!("page.css"), "</style>"))
        .replace(r#"<script type="module" src="main.js">"#, &format!("<script type=\"module\">\n{script}\n"))
});

static SEATS: LazyLock<String> = LazyLock::new(|| joined(SEAT_MODULES));

fn joined(modules: &[&str]) -> String {
    let is_code = |line: &&str| !line.is_empty() && !LEFT_OUT.iter().any(|start| line.trim_start().starts_with(start));
    modules.iter().flat_map(|module| module.lines()).filter(is_code).collect::<Vec<_>>().join("\n")
}

/// The file for a path behind `/shop/`. No SKU's page has a second segment.
pub(super) fn find(path: &str) -> Option<Response> {
    let sku = path.strip_suffix('/').unwrap_or(path);
    match path {
        // A shop's proxy answers this itself.
        "page/settings.json" => Some(file("application/json", "{}", POLICY, CACHED)),
        "page/line.js" => Some(file(SCRIPT, include_str!("../line.js"), POLICY, CACHED)),
        "page/seats.js" => Some(file(SCRIPT, SEATS.as_str(), POLICY, CACHED)),
        _ if sku.is_empty() || sku.contains('/') => None,
        _ => Some(file(HTML, PAGE.as_str(), POLICY, CACHED)),
    }
}
