//! Makes the orders and confirms that `tests/sdk/rush.py` sends as lines of JSON, and prints what the client made of each.
//!
//! Its first argument is the api addresses, with commas. `tests/sdk/joined_faults.py` describes the lines.

use std::error::Error;
use std::io::{Write, stdin, stdout};

use holdfast_client::api::OrderInfo;
use holdfast_client::{Client, ClientConfig, ClientError, IdempotencyKey, OrderDraft};
use serde_json::{Value, json};

fn main() -> Result<(), Box<dyn Error>> {
    let api = std::env::args().nth(1).ok_or("name the api addresses")?;
    let (runtime, client) = (tokio::runtime::Runtime::new()?, Client::new(ClientConfig::with_api(api.split(',')))?);
    for line in stdin().lines() {
        runtime.spawn(report(client.clone(), serde_json::from_str(&line?)?));
    }
    Ok(())
}

async fn report(client: Client, mut job: Value) -> std::io::Result<()> {
    let (outcome, answer) = match perform(&client, &job).await {
        Ok(order) => ("ok", json!(order)),
        Err(ClientError::Refused(problem)) => ("refused", json!(problem)),
        Err(ClientError::Unavailable { .. }) => ("unavailable", json!({})),
        Err(ClientError::Unknown { .. }) => ("unknown", json!({})),
        Err(ClientError::Protocol { .. }) => ("protocol", json!({})),
        Err(ClientError::Usage { .. }) => ("usage", json!({})),
    };
    (job["outcome"], job["answer"]) = (outcome.into(), answer);
    writeln!(stdout(), "{job}")
}

async fn perform(client: &Client, job: &Value) -> Result<OrderInfo, ClientError> {
    let text = |field: &str| job[field].as_str().unwrap_or_default();
    if text("asked") == "confirm" {
        return client.confirm_payment(text("id"), &format!("pay-{}", text("id"))).await;
    }
    let draft = OrderDraft::new(text("buyer")).line(text("sku"), 1).reference(text("reference"));
    let key = IdempotencyKey::new(text("key")).map_err(|error| ClientError::Usage { detail: error.to_string() })?;
    Ok(client.place_info(&mut draft.under(key)).await?.order)
}
