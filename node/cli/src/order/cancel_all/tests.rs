//! The command says what is left to do if a node fails it.

use std::time::Duration;

use axum::Router;
use axum::http::StatusCode;
use axum::routing::{get, post};
use holdfast_api::paths;
use holdfast_client::ClientConfig;
use tokio::net::TcpListener;

use super::*;

async fn client_of(node: Router) -> Client {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, node).await });
    let config = ClientConfig::with_api([url.clone()]).and_admin([url]);
    Client::new(ClientConfig { retry_for: Duration::from_millis(100), ..config }).unwrap()
}

#[tokio::test]
async fn a_failure_after_the_close_says_that_the_sale_is_closed() {
    const SKU: &str = r#"{"sku":"gig","stock":8,"available":8,"held":0,"confirmed":0,"mode":"sliced","state":"closed","hold_ttl_ms":0,
                          "late_confirm":"refuse","version":1,"index":1}"#;
    let node = Router::new()
        .route(paths::SKU, get(|| async { SKU }))
        .route(paths::CLOSE, post(|| async { SKU }))
        .route(paths::ORDERS, get(|| async { StatusCode::SERVICE_UNAVAILABLE }));
    let client = client_of(node).await;
    for apply in [false, true] {
        let command = AllOrders { sku: Some("gig".into()), apply, whole_orders: false };
        let said = command.run(&client, false).await.unwrap_err().message(false);
        assert_eq!(said.contains("The sale of gig is closed. Repeat"), apply, "{said}");
    }
}
