//! Prints an order as text.

use holdfast_client::api::{Line, OrderInfo};
use serde_json::Value;

use crate::failure::Failure;
use crate::output;

/// Prints an order as text.
pub(crate) fn show(order: &OrderInfo) -> Result<(), Failure> {
    let mut fields = vec![
        ("order", order.id.clone()),
        ("status", order.status.to_string()),
        ("buyer", output::buyer(&order.buyer)),
        ("lines", lines(&order.lines)),
        ("created", order.created_at.to_string()),
        ("expires", output::or_dash(order.expires_at)),
        ("node", order.node.to_string()),
        ("index", order.index.to_string()),
    ];
    let retired: Vec<_> = order.retired.iter().map(|sku| output::word(sku)).collect();
    fields.extend((!retired.is_empty()).then(|| ("retired", retired.join(" "))));
    fields.extend(order.reference.clone().map(|reference| ("reference", reference)));
    fields.extend(order.payment.clone().map(|payment| ("payment", payment)));
    fields.extend(order.metadata.as_ref().map(|metadata| ("metadata", Value::from(metadata.clone()).to_string())));
    output::fields(&fields)
}

/// The lines as `holdfast buy` takes them.
pub(super) fn lines(lines: &[Line]) -> String {
    lines.iter().map(|line| format!("{}:{}", output::word(&line.sku), line.quantity)).collect::<Vec<_>>().join(" ")
}
