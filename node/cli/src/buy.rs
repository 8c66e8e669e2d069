//! `holdfast buy`: places an order.

use std::time::Duration;

use clap::Args;
use holdfast_client::api::{Consistency, Entered, Metadata, NewLine, PaymentMethod, ProblemType, Rule, Seating, parse_metadata};
use holdfast_client::{Client, ClientError, IdempotencyKey, OrderDraft};
use thiserror::Error;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::order::amounts::Amounts;
use crate::seats::{self, Journey, Names, read_names};
use crate::values::{read_key, read_line, read_millis, read_word};
use crate::{order, output};

const METADATA_EXAMPLE: &str = r#"write a JSON object in single quotes, for example '{"channel":"web"}'"#;

/// Why the value of `--metadata` is invalid.
#[derive(Debug, Error)]
enum MetadataError {
    #[error("it is not an object: {METADATA_EXAMPLE}")]
    NoObject,
    #[error("it is not JSON, {0}: {METADATA_EXAMPLE}")]
    NoJson(serde_json::Error),
}

/// Place an order, or replace one.
#[derive(Debug, Args)]
#[allow(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct BuyArgs {
    /// What to buy: one or more SKUs, each with a number of units (1 if omitted).
    #[arg(required = true, value_name = "SKU[:UNITS]", value_parser = read_line)]
    lines: Vec<(String, Option<u32>)>,
    /// Id of the buyer.
    #[arg(long)]
    buyer: String,
    /// The seats to buy, all or none, separated by commas. They go to the SKUs in the order given, so name SKUs with seats first. Default:
    /// the best seats side by side.
    #[arg(long, value_name = "SEATS", value_parser = read_names)]
    seats: Vec<Names>,
    /// Accept seats that are not side by side, if there are no others.
    #[arg(long, conflicts_with = "seats")]
    apart: bool,
    #[command(flatten)]
    journey: Journey,
    /// Confirm the order at once instead of holding it.
    #[arg(long)]
    confirm: bool,
    /// How long to hold this order, in milliseconds or as a time such as 10m. 0 confirms it at once. At most the --max-hold-ttl-ms of each
    /// of its SKUs. Default: the hold of its SKUs.
    #[arg(long, value_name = "MS", value_parser = read_millis, conflicts_with = "confirm")]
    hold_ttl_ms: Option<u64>,
    /// Your own number of the order, up to 200 characters. `holdfast order list --reference` finds the order by it.
    #[arg(long, value_name = "TEXT")]
    reference: Option<String>,
    /// What else to note on the order: a JSON object of up to 1 KiB, for example '{"channel":"web"}'.
    #[arg(long, value_name = "JSON", value_parser = read_metadata)]
    metadata: Option<Metadata>,
    /// Place the order in the presale of this name. Ignored unless that presale is running. Do not use it with a buyer's token, because the
    /// token already names the presale.
    #[arg(long, value_name = "NAME")]
    presale: Option<String>,
    /// With --confirm and --seats: sell blocked seats. Each seat must be blocked, or belong to the order that this one replaces. With
    /// --pass, --payment or --paid-with, seats that are on sale are accepted too.
    #[arg(long, requires = "confirm")]
    house: bool,
    /// With --confirm, for staff: exempt the order from these rules of the sale, separated by commas: hours, limit,
    /// presale or line (the queue). It can never exceed the stock or get a taken seat.
    #[arg(long, value_name = "RULE", value_parser = read_word::<Rule>, value_delimiter = ',', requires = "confirm")]
    pass: Vec<Rule>,
    /// With --confirm, for staff: the id of the order's payment. It is refused if another order of the buyer has it, or refunds it.
    #[arg(long, value_name = "ID", requires = "confirm")]
    payment: Option<String>,
    /// With --confirm, for staff: how the order was paid: cash, card, transfer or other.
    #[arg(long, value_name = "HOW", value_parser = read_word::<PaymentMethod>, requires = "confirm")]
    paid_with: Option<PaymentMethod>,
    #[command(flatten)]
    amounts: Amounts,
    /// With --confirm, for staff: end the buyer's place in the queue of this sale. Default: an entered order lowers it by its own units.
    #[arg(long, requires = "confirm")]
    settle_place: bool,
    #[command(flatten)]
    replacement: Replacement,
    /// Idempotency key. Repeating the command with the same key never orders twice. Random if omitted.
    #[arg(long, value_name = "KEY", value_parser = read_key)]
    key: Option<IdempotencyKey>,
    #[command(flatten)]
    endpoints: Endpoints,
}

// The options for replacing an existing order.
#[derive(Debug, Args)]
#[allow(clippy::struct_excessive_bools, reason = "each is a flag")]
struct Replacement {
    /// Replace this order atomically: the buyer has either the old order or the new one. List everything that the new order contains.
    /// A paid order is replaced at once with --confirm, and otherwise when you confirm the new hold with its surcharge.
    #[arg(long, value_name = "ID")]
    replaces: Option<String>,
    /// With --replaces: refuse if the old order is paid by now.
    #[arg(long, requires = "replaces", conflicts_with = "confirm")]
    if_held: bool,
    /// With --replaces: the number of units that you saw in the old order. The replacement is refused if some were returned since. A paid
    /// order that has returned units needs it.
    #[arg(long, value_name = "N", requires = "replaces")]
    if_units: Option<u64>,
    /// With --replaces: also replace an order that is older than the cluster's cancel window.
    #[arg(long, requires = "replaces")]
    any_age: bool,
    /// With --replaces and --confirm: the units that the buyer gives up do not go back on sale.
    #[arg(long, requires = "replaces", requires = "confirm")]
    no_restock: bool,
    /// With --replaces and --confirm: the house seats that the buyer gives up go on public sale. Default: they are blocked again.
    #[arg(long, requires = "replaces", requires = "confirm", conflicts_with = "no_restock")]
    restock: bool,
}

impl BuyArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints.json
    }
}

/// Places the order and shows it.
pub(crate) async fn run(args: BuyArgs) -> Result<(), Failure> {
    let endpoints = args.endpoints.clone();
    let advice = args.presale.as_ref().map(|name| format!("`holdfast presale list` shows whether the presale {name} runs."));
    let client = endpoints.client()?;
    let lines = lines(&client, &args).await?;
    let placed = client.place_info(&mut draft(args, lines)).await.map_err(|mut error| {
        if let (ClientError::Refused(problem), Some(advice), false) = (&mut error, advice, endpoints.json)
            && problem.kind() == Some(ProblemType::NotOpen)
        {
            problem.detail = format!("{} {advice}", problem.detail).into();
        }
        error
    })?;
    if endpoints.json { output::json(&placed.order) } else { order::show(&placed.order) }
}

/// Builds the order lines. `--from` and `--to` go only to the SKUs that are trains, and `--apart` only to SKUs with seats. An option that
/// suits none of the SKUs is put on every line, so that the cluster refuses the order and the option is not silently ignored.
async fn lines(client: &Client, args: &BuyArgs) -> Result<Vec<NewLine<'static>>, Failure> {
    let Journey { from, to } = &args.journey;
    let must_ask = args.lines.len() > 1 && (args.apart || from.is_some() || to.is_some());
    let mut lines = Vec::new();
    for line in seats::deal(&args.lines, &args.seats)? {
        let seating = if must_ask { client.availability_info(&line.sku, Consistency::Local).await?.seating } else { None };
        lines.push((line, seating));
    }
    let is_train = |seating: Option<&Seating>| seating.is_some_and(|seating| !seating.stops.is_empty());
    let has_train = lines.iter().any(|(_, seating)| is_train(seating.as_ref()));
    let has_seats = lines.iter().any(|(_, seating)| seating.is_some());
    let lines = lines.into_iter().map(|(dealt, seating)| {
        let mut line = NewLine::new(dealt.sku, dealt.quantity);
        line.seats = dealt.seats.into_iter().map(Into::into).collect();
        line.apart = args.apart && (seating.is_some() || !has_seats);
        if is_train(seating.as_ref()) || !has_train {
            (line.from, line.to) = (from.clone().map(Into::into), to.clone().map(Into::into));
        }
        line
    });
    Ok(lines.collect())
}

fn draft(args: BuyArgs, lines: Vec<NewLine<'static>>) -> OrderDraft {
    let mut draft = lines.into_iter().fold(OrderDraft::new(args.buyer), OrderDraft::with_line);
    if args.confirm {
        draft = draft.confirmed();
    }
    if let Some(ms) = args.hold_ttl_ms {
        draft = draft.held_for(Duration::from_millis(ms));
    }
    if let Some(reference) = args.reference {
        draft = draft.reference(reference);
    }
    if let Some(metadata) = args.metadata {
        draft = draft.metadata(metadata);
    }
    if let Some(presale) = args.presale {
        draft = draft.presale(presale);
    }
    if args.house {
        draft = draft.house();
    }
    if !args.pass.is_empty() || args.payment.is_some() || args.paid_with.is_some() || args.settle_place {
        let mut entered = Entered::passing(Rule::ALL.iter().copied().filter(|rule| args.pass.contains(rule)));
        (entered.payment, entered.paid_with, entered.settle_place) = (args.payment, args.paid_with, args.settle_place);
        draft = draft.entered(entered);
    }
    let (paid, value) = if args.replacement.replaces.is_some() { args.amounts.of_exchange() } else { (args.amounts.paid(), None) };
    if let Some(paid) = paid {
        draft = draft.paid(paid);
    }
    if let Some(value) = value {
        draft = draft.value(value);
    }
    if let Some(id) = args.replacement.replaces {
        draft = draft.replacing(id);
    }
    if args.replacement.if_held {
        draft = draft.if_held();
    }
    if let Some(units) = args.replacement.if_units {
        draft = draft.if_units(units);
    }
    if args.replacement.any_age {
        draft = draft.any_age();
    }
    if args.replacement.no_restock {
        draft = draft.without_restock();
    }
    if args.replacement.restock {
        draft = draft.with_restock();
    }
    draft.under(args.key.unwrap_or_else(IdempotencyKey::random))
}

fn read_metadata(text: &str) -> Result<Metadata, MetadataError> {
    parse_metadata(text).map_err(|error| if error.is_data() { MetadataError::NoObject } else { MetadataError::NoJson(error) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_object_is_metadata() {
        assert_eq!(read_metadata(r#" {"channel": "web", "n": [1]} "#).unwrap().len(), 2);
        for text in ["[1]", "null", r#""web""#] {
            assert!(read_metadata(text).unwrap_err().to_string().starts_with("it is not an object: write"), "{text}");
        }
        // Without single quotes around the JSON, a shell strips its double quotes.
        assert!(read_metadata("{channel:web}").unwrap_err().to_string().starts_with("it is not JSON"));
    }
}
