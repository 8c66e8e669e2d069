//! Names the differences between an order of the file and the order that the cluster has for it.

use holdfast_api::{Channel, LineInfo, OrderInfo, OrderStatus};

use super::choices::Choices;
use super::entry::{Action, Entry};
use super::group::{ERASED, GUEST};
use crate::order::show;
use crate::output::{or_dash, word};
use crate::seats;

/// What differs, as a word to count by, and a description.
pub(super) type Difference = (&'static str, String);

/// `first` is the order that was entered, and `last` the newest of its replacements. So an exchange that the merchant has repeated here is
/// no difference.
pub(super) fn differences(entry: &Entry, (first, last): (&OrderInfo, &OrderInfo), choices: &Choices) -> Vec<Difference> {
    let lines: Vec<LineInfo> = last.lines.iter().filter(|line| choices.takes(&line.sku)).cloned().collect();
    match (entry.action, last.status) {
        (Action::Unpaid, OrderStatus::Confirmed) if !lines.is_empty() => {
            let advice = if last.channel == Some(Channel::Import) && last.replaces.is_none() {
                format!("`holdfast order take-back {}` ends it without a refund", last.id)
            } else {
                format!("`holdfast order cancel {}` ends it, with a webhook that your shop must not refund again", last.id)
            };
            vec![("status", format!("it is no longer paid in the file, but confirmed here: {advice}"))]
        }
        (Action::Wrong, OrderStatus::Confirmed) => vec![("unclear", entry.note.clone())],
        (Action::Outside, OrderStatus::Confirmed) => of_lines(&[], &lines),
        (Action::New, OrderStatus::Confirmed) => [of_lines(&entry.lines, &lines), of_fields(entry, first, last)].concat(),
        (Action::New, status) => vec![("status", format!("it is paid in the file, but {status} here"))],
        _ => Vec::new(),
    }
}

fn of_lines(file: &[LineInfo], here: &[LineInfo]) -> Vec<Difference> {
    let mut found = Vec::new();
    for (lines, others, place) in [(file, here, "in the file"), (here, file, "here")] {
        let only: Vec<LineInfo> = lines.iter().filter(|line| others.iter().all(|other| other.sku != line.sku)).cloned().collect();
        found.extend((!only.is_empty()).then(|| ("items", format!("{} is only {place}", show::lines(&only)))));
    }
    for (line, own) in file.iter().filter_map(|line| Some((line, here.iter().find(|own| own.sku == line.sku)?))) {
        let mut compare = |what: &'static str, of: fn(&LineInfo) -> String| {
            let (file, here) = (of(line), of(own));
            found.extend((file != here).then(|| (what, format!("{what} of {}: {file} in the file, {here} here", word(&line.sku)))));
        };
        compare("units", |line| line.quantity.to_string());
        compare("seats", |line| {
            let mut names = line.seats.clone();
            names.sort();
            seats::list(&names)
        });
        compare("journey", |line| format!("{} to {}", or_dash(line.from.as_ref()), or_dash(line.to.as_ref())));
    }
    found
}

/// Compares only what the file states. An erased order has nothing to compare.
fn of_fields(entry: &Entry, first: &OrderInfo, last: &OrderInfo) -> Vec<Difference> {
    let mut found = Vec::new();
    let mut compare = |what: &'static str, file: Option<String>, of: fn(&OrderInfo) -> Option<String>| {
        let is_same = file == of(last) || what != "buyer" && file == of(first);
        if let Some(file) = file.filter(|_| !is_same && !first.erased && !last.erased) {
            found.push((what, format!("{what}: {file} in the file, {} here", or_dash(of(last).or_else(|| of(first))))));
        }
    };
    let is_made_up =
        entry.buyer.starts_with(ERASED) || entry.buyer.strip_prefix(GUEST) == Some(&*entry.id) && last.buyer.starts_with(GUEST);
    compare("buyer", (!is_made_up).then_some(entry.buyer.clone()), |order| Some(order.buyer.clone()));
    compare("payment", entry.payment.clone(), |order| order.payment.clone());
    compare("date", entry.placed_at.map(|at| at.to_string()), |order| Some(order.placed_at.unwrap_or(order.created_at).to_string()));
    compare("reference", entry.own_reference().cloned(), |order| order.reference.clone());
    let metadata = entry.metadata.as_ref().and_then(|metadata| serde_json::to_string(metadata).ok());
    compare("metadata", metadata, |order| serde_json::to_string(order.metadata.as_ref()?).ok());
    found
}
