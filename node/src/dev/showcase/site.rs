//! The pages of the stand-in shop.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use holdfast_api::paths;
use holdfast_node_server::config::Member;
use serde_json::{Value, json};

use super::proxy::Proxy;
use super::sales::Sales;

const HTML: &str = "text/html; charset=utf-8";
const SVG: &str = "image/svg+xml";

const FILES: [(&str, &str, &str); 5] = [
    ("/demo/pay", HTML, include_str!("pages/pay.html")),
    ("/demo/pay.js", "text/javascript; charset=utf-8", include_str!("pages/pay.js")),
    ("/demo/style.css", "text/css; charset=utf-8", include_str!("pages/style.css")),
    ("/demo/shoe.svg", SVG, include_str!("pages/shoe.svg")),
    ("/demo/print.svg", SVG, include_str!("pages/print.svg")),
];

struct Site {
    sales: Sales,
    proxy: Proxy,
}

pub(super) fn router(members: &[Member], sales: Sales) -> Router {
    let console = members.first().map(|member| format!("http://{}{}", member.admin, paths::CONSOLE)).unwrap_or_default();
    let start = include_str!("pages/start.html").replace("{console}", &console);
    let files = FILES.into_iter().fold(Router::new(), |router, (path, kind, text)| router.route(path, get(async move || file(kind, text))));
    files
        .route("/", get(async move || file(HTML, start)))
        .route("/demo/draw", post(draw))
        .route("/shop/page/settings.json", get(settings))
        .fallback(async |State(site): State<Arc<Site>>, request: Request| site.proxy.pass(request).await)
        .with_state(Arc::new(Site { sales, proxy: Proxy::new(members) }))
}

fn file(kind: &'static str, content: impl IntoResponse) -> Response {
    ([(CONTENT_TYPE, kind), (CACHE_CONTROL, "no-store"), (CONTENT_SECURITY_POLICY, "default-src 'self' data:")], content).into_response()
}

async fn draw(State(site): State<Arc<Site>>) -> Response {
    match site.sales.open_draw().await {
        Ok(sku) => Redirect::to(&paths::fill(paths::SHOP, &sku)).into_response(),
        Err(failure) => (StatusCode::SERVICE_UNAVAILABLE, failure.to_string()).into_response(),
    }
}

async fn settings(State(site): State<Arc<Site>>) -> Json<Value> {
    let mut settings: Value = serde_json::from_str(include_str!("pages/settings.json")).unwrap_or_default();
    for sku in site.sales.draws().await {
        settings["skus"][sku] = json!({ "price": "€90", "picture": "/demo/print.svg", "colour": "#7c3aed" });
    }
    Json(settings)
}
