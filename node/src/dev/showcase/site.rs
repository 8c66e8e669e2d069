//! The pages of the stand-in shop.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use holdfast_api::paths;
use holdfast_node_cli::failure::Failure;
use holdfast_node_server::config::Member;
use serde_json::{Value, json};
use tokio::net::TcpStream;

use super::premiere;
use super::sales::Sales;
use crate::dev::proxy::Proxy;

const HTML: &str = "text/html; charset=utf-8";
const SVG: &str = "image/svg+xml";
const SCRIPT: &str = "text/javascript; charset=utf-8";

/// In a frame, another site could trick the visitor into pressing the controls.
const POLICY: &str = "default-src 'self' data:; frame-ancestors 'none'";

const FILES: [(&str, &str, &str); 7] = [
    ("/", HTML, include_str!("pages/start.html")),
    ("/demo/pay", HTML, include_str!("pages/pay.html")),
    ("/demo/pay.js", SCRIPT, include_str!("pages/pay.js")),
    ("/demo/rush.js", SCRIPT, include_str!("pages/rush.js")),
    ("/demo/style.css", "text/css; charset=utf-8", include_str!("pages/style.css")),
    ("/demo/shoe.svg", SVG, include_str!("pages/shoe.svg")),
    ("/demo/print.svg", SVG, include_str!("pages/print.svg")),
];

struct Site {
    sales: Sales,
    proxy: Proxy,
    admins: Vec<String>,
}

pub(super) fn router(members: &[Member], sales: Sales) -> Router {
    let admins = members.iter().map(|member| member.admin.clone()).collect();
    let files = FILES.into_iter().fold(Router::new(), |router, (path, kind, text)| router.route(path, get(async move || file(kind, text))));
    files
        .route("/demo/console", get(console))
        .route("/demo/draw", post(draw))
        .route("/demo/presale", post(presale))
        .route("/shop/page/settings.json", get(settings))
        .fallback(async |State(site): State<Arc<Site>>, request: Request| site.proxy.pass(request).await)
        .with_state(Arc::new(Site { sales, proxy: Proxy::new(members), admins }))
}

fn file(kind: &'static str, content: impl IntoResponse) -> Response {
    ([(CONTENT_TYPE, kind), (CACHE_CONTROL, "no-store"), (CONTENT_SECURITY_POLICY, POLICY)], content).into_response()
}

/// Leads to the console of the first node that is up.
async fn console(State(site): State<Arc<Site>>) -> Response {
    for admin in &site.admins {
        if TcpStream::connect(admin).await.is_ok() {
            return Redirect::to(&format!("http://{admin}{}", paths::CONSOLE)).into_response();
        }
    }
    (StatusCode::BAD_GATEWAY, "No node has answered.").into_response()
}

async fn draw(State(site): State<Arc<Site>>) -> Response {
    lead_to(site.sales.open_draw().await.map(|sku| paths::fill(paths::SHOP, &sku)))
}

async fn presale(State(site): State<Arc<Site>>) -> Response {
    lead_to(premiere::gather_fans(&site.sales).await)
}

fn lead_to(page: Result<String, Failure>) -> Response {
    match page {
        Ok(page) => Redirect::to(&page).into_response(),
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
