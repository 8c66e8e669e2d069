//! The command says what is left to do if a node fails it.

use axum::Router;
use axum::http::StatusCode;
use axum::routing::{get, post};
use holdfast_api::paths;

use super::*;
use crate::fake_node::client_of;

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

#[tokio::test]
async fn units_of_orders_that_no_list_had_are_a_failure() {
    const AUDIT: &str = r#"{"sku":"gig","stock":8,"pool":5,"slices":[],"held":1,"confirmed":2,"conserved":true,"index":9,"digest":"0"}"#;
    let client = client_of(Router::new().route(paths::AUDIT, get(|| async { AUDIT }))).await;
    let job = Job { client: &client, sku: "gig", goods: &[], retired: &[], whole_orders: false, met_old_order: Cell::new(false) };
    let said = job.check_nothing_is_left().await.unwrap_err().to_string();
    assert!(said.contains("still have 3 units"), "{said}");
}
