//! Prints an order as text.

use holdfast_client::api::{Line, Metadata, Order};
use serde_json::Value;

use crate::failure::Failure;
use crate::output;

/// Prints an order as text.
pub(crate) fn show(order: &Order) -> Result<(), Failure> {
    let mut fields = vec![
        ("order", order.id.clone()),
        ("status", order.status.to_string()),
        ("buyer", order.buyer.clone()),
        ("lines", lines(&order.lines)),
        ("created", order.created_at.to_string()),
        ("expires", output::or_dash(order.expires_at)),
        ("node", order.node.to_string()),
        ("index", order.index.to_string()),
    ];
    fields.extend(order.reference.clone().map(|reference| ("reference", reference)));
    fields.extend(order.metadata.as_ref().map(|metadata| ("metadata", json(metadata))));
    output::fields(&fields)
}

/// The lines as `holdfast buy` takes them.
pub(super) fn lines(lines: &[Line]) -> String {
    lines.iter().map(|line| format!("{}:{}", output::word(&line.sku), line.quantity)).collect::<Vec<_>>().join(" ")
}

/// Metadata in one line. Escapes all control characters: JSON may have some as they are, and they could manipulate the terminal.
fn json(metadata: &Metadata) -> String {
    let text = Value::from(metadata.clone()).to_string();
    text.chars().map(|c| if c.is_control() { format!("\\u{:04x}", u32::from(c)) } else { c.to_string() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_is_one_line_of_json_without_control_characters() {
        let metadata: Metadata = serde_json::from_str("{\"a\": \"ü\\n\u{9b}\"}").unwrap();
        let text = json(&metadata);
        assert_eq!(text, r#"{"a":"ü\n\u009b"}"#);
        assert_eq!(serde_json::from_str::<Metadata>(&text).unwrap(), metadata);
    }
}
