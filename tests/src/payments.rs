//! Two payments for one order, at two nodes at once: exactly one must be kept, and the other refunded.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use serde_json::json;

use crate::http::{self, Answer, Call};

/// An order, and the payment that it has kept.
#[derive(Debug)]
pub struct Paid {
    order: String,
    payment: String,
}

/// Holds one unit for `buyer` and pays twice. `send` repeats a call until its answer is definite; its number tells the two payments apart.
pub async fn pay_twice(sku: &str, buyer: &str, send: impl AsyncFn(usize, Call) -> Result<Answer>) -> Result<Paid> {
    let body = json!({ "buyer": buyer, "lines": [{ "sku": sku, "quantity": 1 }], "reference": buyer });
    let held = send(0, Call::post("/v1/orders", &body).header("idempotency-key", "cart")).await?.expect(201)?;
    let order = held["id"].as_str().context("the order has no id")?.to_owned();
    let payments = ["card", "wallet"].map(|kind| format!("{kind}-of-{buyer}"));
    let pay = async |number: usize| {
        send(number, Call::post(format!("/v1/orders/{order}/confirm"), &json!({ "payment": payments[number] }))).await
    };
    let first = tokio::try_join!(pay(0), pay(1))?;
    let kept = usize::from(first.0.status != 200);
    // Each notice comes once more.
    for (number, answer) in [(0, first.0), (1, first.1), (0, pay(0).await?), (1, pay(1).await?)] {
        let body = answer.json()?;
        let is_right =
            if number == kept { answer.status == 200 && body["payment"] == payments[kept] } else { body["refund_required"] == true };
        ensure!(is_right, "of two payments for {order} number {kept} must be kept, and number {number} hears {answer:?}");
    }
    Ok(Paid { order, payment: payments[kept].clone() })
}

impl Paid {
    /// Checks that this node shows the order as confirmed, with its payment.
    pub async fn ensure_kept_at(&self, api: SocketAddr) -> Result<()> {
        let read = http::definite(api, &Call::get(format!("/v1/orders/{}", self.order)), crate::limits::READY_WITHIN).await?.expect(200)?;
        ensure!(read["status"] == "confirmed" && read["payment"] == self.payment, "{self:?} is {read} at {api}");
        Ok(())
    }
}
