//! Prints an order as text.

use holdfast_client::api::{LineInfo, OrderInfo, RefundRecord};
use holdfast_node_export::refunds::in_words;
use serde_json::Value;

use super::amounts::prices;
use crate::failure::Failure;
use crate::{output, seats};

/// Prints an order as text, with the refund that the call has made due.
pub(crate) fn show(order: &OrderInfo) -> Result<(), Failure> {
    with_refunds(order, order.refund.as_deref().map_or_default(std::slice::from_ref))
}

pub(super) fn with_refunds(order: &OrderInfo, refunds: &[RefundRecord]) -> Result<(), Failure> {
    let mut fields = vec![
        ("order", order.id.clone()),
        ("status", order.status.to_string()),
        ("buyer", output::buyer(&order.buyer)),
        ("lines", lines(&order.lines)),
    ];
    fields.extend(seated(&order.lines).map(|seats| ("seats", seats)));
    fields.extend([
        ("created", order.created_at.to_string()),
        ("expires", output::or_dash(order.expires_at)),
        ("node", order.node.to_string()),
        ("index", order.index.to_string()),
    ]);
    let retired: Vec<_> = order.retired.iter().map(|sku| output::word(sku)).collect();
    fields.extend((!retired.is_empty()).then(|| ("retired", retired.join(" "))));
    fields.extend(order.channel.map(|channel| ("channel", channel.to_string())));
    fields.extend(order.taken_back.then(|| ("taken back", "yes".to_owned())));
    fields.extend(order.placed_at.map(|at| ("placed", at.to_string())));
    fields.extend(order.reference.clone().map(|reference| ("reference", reference)));
    fields.extend(order.payment.clone().map(|payment| ("payment", payment)));
    fields.extend(order.paid.as_ref().map(|paid| ("paid", paid.amount.to_string())));
    fields.extend(order.paid_with.map(|method| ("paid with", method.to_string())));
    let mut priced = order.paid.iter().map(|paid| &paid.lines).chain([&order.value]);
    fields.extend(priced.rfind(|lines| !lines.is_empty()).map(|lines| ("prices", prices(lines))));
    fields.extend(order.replaces.clone().map(|id| (if order.pending_exchange { "exchange for" } else { "replaces" }, id)));
    fields.extend(order.replaced_by.clone().map(|id| ("replaced by", id)));
    fields.extend(order.metadata.as_ref().map(|metadata| ("metadata", Value::from(metadata.clone()).to_string())));
    for refund in refunds {
        let other = if refund.order == order.id { String::new() } else { format!(" It belongs to the order {}.", refund.order) };
        fields.push(("refund", in_words(refund) + &other));
    }
    output::fields(&fields)
}

/// Formats order lines as `SKU:QUANTITY`, the syntax of `holdfast buy`.
pub(super) fn lines(lines: &[LineInfo]) -> String {
    lines.iter().map(|line| format!("{}:{}", output::word(&line.sku), line.quantity)).collect::<Vec<_>>().join(" ")
}

/// Like [`lines`], but marks the lines of `retired` SKUs, because a new SKU may have the same name by now.
pub(super) fn marked_lines(all: &[LineInfo], retired: &[String]) -> String {
    all.chunks(1).map(|one| lines(one) + if retired.contains(&one[0].sku) { " (retired)" } else { "" }).collect::<Vec<_>>().join(" ")
}

/// Formats an order's links in its chain of replacements, as "replaces ID, replaced by ID".
pub(super) fn links(replaces: Option<&String>, replaced_by: Option<&String>) -> String {
    let links = [replaces.map(|id| format!("replaces {id}")), replaced_by.map(|id| format!("replaced by {id}"))];
    links.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Formats the seats and journey of each order line, prefixed by the SKU if there are several lines. If the seating plan was removed, only
/// the journey is known.
pub(super) fn seated(lines: &[LineInfo]) -> impl Iterator<Item = String> {
    lines.iter().filter(|line| !line.seats.is_empty() || line.from.is_some()).map(|line| {
        let sku = if lines.len() > 1 { format!("{}: ", output::word(&line.sku)) } else { String::new() };
        let journey = line.from.as_ref().zip(line.to.as_ref()).map(|(from, to)| format!(" from {from} to {to}"));
        let seats = if line.seats.is_empty() { "(plan removed)".to_owned() } else { seats::list(&line.seats) };
        format!("{sku}{seats}{}", journey.unwrap_or_default())
    })
}
