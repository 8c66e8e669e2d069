//! A client for tests, connected to a fake node that the test defines as a router.

use std::time::Duration;

use axum::Router;
use holdfast_client::{Client, ClientConfig};
use tokio::net::TcpListener;

pub(crate) async fn client_of(node: Router) -> Client {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async { axum::serve(listener, node).await });
    let config = ClientConfig::with_api([url.clone()]).and_admin([url]);
    Client::new(ClientConfig { retry_for: Duration::from_millis(100), ..config }).unwrap()
}
