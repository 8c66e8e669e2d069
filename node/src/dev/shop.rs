//! `holdfast dev --shop`: serves the shop page and the user's own shop at one address, as nginx does in production.
//!
//! The page calls only its own host, also for its settings, the buyer's token and the checkout. So the base port passes `/shop/` and `/v1/`
//! on to the nodes, and everything else to the shop.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::http::uri::Authority;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use clap::Args;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_node_process::bounded_file;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net::TcpListener;

use super::layout::Layout;
use super::proxy::Proxy;
use crate::limits::DEV_MAX_SETTINGS_BYTES;

const SETTINGS: &str = "/shop/page/settings.json";

/// The options for trying the shop page with a real shop.
#[derive(Clone, Debug, Args)]
pub(super) struct ShopArgs {
    /// Serve the shop page at the base port, and pass all paths but /shop/ and /v1/ on to your shop at this address, such as
    /// localhost:3000. Add --keys if your shop signs buyers in.
    #[arg(long, value_name = "URL", value_parser = read_address, conflicts_with_all = ["demo", "test_clock"])]
    shop: Option<Authority>,
    /// Serve the shop page at the base port with these settings: prices, sign-in and checkout. A change needs no restart. Default: your
    /// shop serves /shop/page/settings.json.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["demo", "test_clock"])]
    shop_settings: Option<PathBuf>,
}

/// The server before it serves.
pub(super) struct Front {
    pub(super) listener: TcpListener,
    pub(super) args: ShopArgs,
}

struct Site {
    args: ShopArgs,
    nodes: Proxy,
    client: Client<HttpConnector, Body>,
}

fn read_address(text: &str) -> Result<Authority, &'static str> {
    let uri = text.parse::<Uri>().ok().filter(|uri| matches!(uri.scheme_str(), None | Some("http")) && matches!(uri.path(), "" | "/"));
    uri.and_then(|uri| uri.into_parts().authority).ok_or("write an address without a path or TLS, such as http://localhost:3000")
}

impl ShopArgs {
    /// Whether the base port is to serve the shop page. Checks the options, so that a mistake is reported before a node starts.
    pub(super) fn is_wanted(&self, base_port: u16) -> Result<bool, Failure> {
        if self.shop.as_ref().and_then(Authority::port_u16) == Some(base_port) {
            return Err(Failure::Usage("--shop names the base port: give your shop's own address, or another --base-port".into()));
        }
        self.settings().transpose().map_err(Failure::Failed)?;
        Ok(self.shop.is_some() || self.shop_settings.is_some())
    }

    fn settings(&self) -> Option<Result<Vec<u8>, String>> {
        let file = self.shop_settings.as_ref()?;
        let read = bounded_file::read(file, DEV_MAX_SETTINGS_BYTES).and_then(|bytes| {
            serde_json::from_slice::<serde_json::Map<_, _>>(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes))?;
            Ok(bytes)
        });
        Some(read.map_err(|error| format!("cannot read the settings in {}: {error}", file.display())))
    }
}

impl Front {
    /// Returns its address, and the server.
    pub(super) fn open(self, layout: &Layout) -> (String, impl Future<Output = std::io::Result<()>> + use<>) {
        let client = Client::builder(TokioExecutor::new()).build_http();
        let site = Arc::new(Site { args: self.args, nodes: Proxy::new(layout.members()), client });
        let server = axum::serve(self.listener, Router::new().fallback(answer).with_state(site));
        (format!("http://{}:{}", Ipv4Addr::LOCALHOST, layout.base_port()), server.into_future())
    }
}

async fn answer(State(site): State<Arc<Site>>, request: Request) -> Response {
    let path = request.uri().path();
    match (path == SETTINGS).then(|| site.args.settings()).flatten() {
        Some(Ok(settings)) => ([(CONTENT_TYPE, "application/json"), (CACHE_CONTROL, "no-store")], settings).into_response(),
        Some(Err(fault)) => {
            output::warning(&format!("warning: {fault}"));
            (StatusCode::INTERNAL_SERVER_ERROR, fault).into_response()
        }
        None => match &site.args.shop {
            Some(shop) if path == SETTINGS || !path.starts_with("/shop/") && !path.starts_with("/v1/") => site.pass(shop, request).await,
            _ => site.nodes.pass(request).await,
        },
    }
}

impl Site {
    /// Keeps the header `Host`, so that the shop's redirects and cookies stay at this address.
    async fn pass(&self, shop: &Authority, mut request: Request) -> Response {
        let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
        let Ok(uri) = format!("http://{shop}{path}").parse() else { return StatusCode::BAD_REQUEST.into_response() };
        *request.uri_mut() = uri;
        let browser = hyper::upgrade::on(&mut request);
        let Ok(mut response) = self.client.request(request).await else {
            return (StatusCode::BAD_GATEWAY, format!("Your shop at {shop} has not answered.")).into_response();
        };
        // A framework's development server reloads its pages through a WebSocket.
        if response.status() == StatusCode::SWITCHING_PROTOCOLS {
            let server = hyper::upgrade::on(&mut response);
            tokio::spawn(async move {
                let (browser, server) = tokio::try_join!(browser, server).ok()?;
                tokio::io::copy_bidirectional(&mut TokioIo::new(browser), &mut TokioIo::new(server)).await.ok()
            });
        }
        response.map(Body::new)
    }
}
