//! The service before Redis: the same requests and answers as the product's.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Result, bail};
use axum::Router;
use axum::body::Bytes;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::post;
use serde::Deserialize;

use super::replies::Reply;
use super::resp::Resp;
use crate::compare::bare::{JSON, Order, held};
use crate::compare::limits::BUYER_LIMIT;

/// What an order is, in Redis.
const ORDER: &str = include_str!("../../../order.redis.lua");

/// What a confirm is.
const CONFIRM: &str = include_str!("../../../confirm.redis.lua");

/// Sells from Redis.
#[derive(Debug)]
pub(super) struct Shop {
    redis: Resp,
    /// The hashes of the two scripts.
    order: String,
    confirm: String,
    limit: String,
}

#[derive(Debug, Deserialize)]
struct Paid<'a> {
    payment: &'a str,
}

/// Serves at `address` before the Redis at `redis`, on two workers, until the process is ended.
pub fn serve(address: &str, redis: SocketAddr) -> Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(async {
        let shop = Shop::connect(redis, false).await?;
        let routes =
            Router::new().route("/v1/orders", post(order)).route("/v1/orders/{id}/confirm", post(confirm)).with_state(Arc::new(shop));
        Ok(axum::serve(tokio::net::TcpListener::bind(address).await?, routes).await?)
    })
}

async fn order(State(shop): State<Arc<Shop>>, headers: HeaderMap, body: Bytes) -> Response {
    let (Ok(order), Some(key)) = (serde_json::from_slice::<Order<'_>>(&body), headers.get("idempotency-key")) else {
        return (StatusCode::BAD_REQUEST, [JSON], String::new()).into_response();
    };
    match shop.sell(&order, key.as_bytes(), &body).await {
        Ok(Reply::Number(number @ 1..)) => held(&order, &format!("{number:026}")).into_response(),
        Ok(Reply::Number(_)) => (StatusCode::CONFLICT, [JSON], String::new()).into_response(),
        other => (StatusCode::SERVICE_UNAVAILABLE, format!("{other:?}")).into_response(),
    }
}

async fn confirm(State(shop): State<Arc<Shop>>, Path(number): Path<u64>, body: Bytes) -> Response {
    let Ok(Paid { payment }) = serde_json::from_slice(&body) else {
        return (StatusCode::BAD_REQUEST, [JSON], String::new()).into_response();
    };
    match shop.confirm(number, payment).await {
        Ok(Reply::Text(order)) => {
            let fields = order.trim_start_matches('{');
            ([JSON], format!(r#"{{"id":"{number:026}","status":"confirmed","payment":"{payment}",{fields}"#)).into_response()
        }
        Ok(Reply::Number(_)) => (StatusCode::CONFLICT, [JSON], String::new()).into_response(),
        other => (StatusCode::SERVICE_UNAVAILABLE, format!("{other:?}")).into_response(),
    }
}

impl Shop {
    pub(super) async fn connect(redis: SocketAddr, is_durable: bool) -> Result<Shop> {
        let redis = Resp::connect(redis, is_durable).await?;
        let load = async |script: &str| match redis.ask(&[b"SCRIPT", b"LOAD", script.as_bytes()]).await? {
            Reply::Text(hash) => Ok(hash),
            other => bail!("the script is not taken: {other:?}"),
        };
        Ok(Shop { order: load(ORDER).await?, confirm: load(CONFIRM).await?, limit: BUYER_LIMIT.to_string(), redis })
    }

    pub(super) async fn confirm(&self, number: u64, payment: &str) -> Result<Reply> {
        self.redis.ask(&[b"EVALSHA", self.confirm.as_bytes(), b"1", format!("order:{number}").as_bytes(), payment.as_bytes()]).await
    }

    pub(super) async fn sell(&self, order: &Order<'_>, key: &[u8], record: &[u8]) -> Result<Reply> {
        let line = &order.lines[0];
        let known = [&b"key:"[..], order.buyer.as_bytes(), b":", key].concat();
        let (stock, counts) = (format!("stock:{}", line.sku), format!("counts:{}", line.sku));
        let quantity = line.quantity.to_string();
        let (of_buyer, of_reference) = (format!("buyer:{}", order.buyer), format!("reference:{}", order.reference.unwrap_or_default()));
        let keys: [&[u8]; 6] = [&known, stock.as_bytes(), counts.as_bytes(), b"number", of_buyer.as_bytes(), of_reference.as_bytes()];
        let values: [&[u8]; 4] = [quantity.as_bytes(), order.buyer.as_bytes(), self.limit.as_bytes(), record];
        let begin: [&[u8]; 3] = [b"EVALSHA", self.order.as_bytes(), b"6"];
        self.redis.ask(&[&begin[..], &keys, &values].concat()).await
    }
}
