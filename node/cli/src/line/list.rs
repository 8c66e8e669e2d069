//! `holdfast line list` and `export`: the places of a line, by ticket.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{LinePlace, PlacePage, PlaceStatus, PlacesQuery, TicketFate};

use super::show::{choices, status};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::MAX_LISTED_PLACES;
use crate::output::{self, or_dash};
use crate::seats;
use crate::spreadsheet::{Cell, Target};
use crate::values::read_word;

const HEADINGS: [&str; 14] =
    ["place", "status", "buyer", "sku", "units", "ticket", "rank", "fate", "by", "order", "result", "choices", "goods", "seats"];

#[derive(Debug, Args)]
struct Which {
    /// Name of the SKU.
    sku: String,
    /// Only places with this status: waiting, served, left or over_limit.
    #[arg(long, value_parser = read_word::<PlaceStatus>)]
    #[allow(clippy::doc_markdown, reason = "clap shows it as help")]
    status: Option<PlaceStatus>,
}

#[derive(Debug, Args)]
pub(super) struct ListArgs {
    #[command(flatten)]
    which: Which,
    /// Only the latest place of this buyer.
    #[arg(long)]
    buyer: Option<String>,
    /// Begin at this ticket.
    #[arg(long, value_name = "TICKET")]
    from: Option<u32>,
    /// Most places to list.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=i64::from(MAX_LISTED_PLACES)))]
    limit: u32,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    #[command(flatten)]
    which: Which,
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl Which {
    /// Reads the page that `query` asks for, and moves the query to the next one.
    async fn page(&self, client: &Client, query: &mut PlacesQuery, limit: u32) -> Result<Vec<LinePlace>, Failure> {
        (query.status, query.limit) = (self.status, Some(limit.min(MAX_PAGE)));
        let page = client.places(&self.sku, query).await.map_err(Failure::of_newer_call)?;
        query.from = page.next;
        Ok(page.places)
    }
}

impl ListArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let (mut query, mut found) = (PlacesQuery::default(), PlacePage::default());
        (query.buyer, query.from) = (self.buyer, Some(self.from.unwrap_or(0)));
        while let left @ 1.. = self.limit.saturating_sub(u32::try_from(found.places.len()).unwrap_or(u32::MAX))
            && query.from.is_some()
        {
            found.places.extend(self.which.page(client, &mut query, left).await?);
        }
        found.next = query.from;
        if self.endpoints.json {
            return output::json(&found);
        }
        let row = |shown: &LinePlace| {
            let place = &shown.place;
            [
                place.ticket.to_string(),
                or_dash(place.rank),
                output::buyer(&place.buyer),
                place.quantity.to_string(),
                place.id.clone(),
                status(shown),
                choices(shown),
            ]
        };
        let rows: Vec<_> = found.places.iter().map(row).collect();
        output::lines(&output::trimmed_table_lines(["TICKET", "RANK", "BUYER", "UNITS", "PLACE", "STATUS", "CHOICES"], &rows))?;
        found.next.map_or(Ok(()), |next| output::line(&format!("There may be more places: continue with --from {next}")))
    }
}

impl ExportArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let (mut export, mut query) = (self.target.begin(&HEADINGS, self.endpoints.json)?, PlacesQuery::default());
        loop {
            for shown in self.which.page(client, &mut query, MAX_PAGE).await? {
                let (place, status) = (&shown.place, shown.place.status.to_string());
                let (fate, by) = (shown.fate.map(|fate| fate.to_string()), shown.by.map(|by| by.to_string()));
                let choices = (!shown.choices.is_empty()).then(|| shown.choices.join(", "));
                let seats = (!shown.seats.is_empty()).then(|| seats::list(&shown.seats));
                let [fate, by, order, choices, goods, seats] = [&fate, &by, &shown.order_id, &choices, &shown.goods, &seats]
                    .map(|text| text.as_deref().map_or(Cell::Empty, Cell::Text));
                let [id, status, buyer, sku] = [&place.id, &status, &place.buyer, &place.sku].map(|text| Cell::Text(text));
                let numbers = [Some(place.quantity), Some(place.ticket), place.rank];
                let [units, ticket, rank] = numbers.map(|number| number.map_or(Cell::Empty, |number| Cell::Number(number.into())));
                export.record(
                    &shown,
                    [[id, status, buyer, sku, units, ticket, rank, fate, by, order, Cell::Text(result(&shown)), choices, goods, seats]],
                )?;
            }
            if query.from.is_none() || export.is_unread() {
                return export.finish("place");
            }
        }
    }
}

/// What the shop's mail should tell the buyer.
fn result(shown: &LinePlace) -> &'static str {
    match shown.place.status {
        _ if shown.erased => "erased",
        PlaceStatus::Served if shown.fate == Some(TicketFate::Expired) => "expired",
        PlaceStatus::Served if shown.fate == Some(TicketFate::Returned) => "returned",
        PlaceStatus::Served => "won",
        PlaceStatus::Waiting if !shown.is_final => "waiting",
        PlaceStatus::Waiting | PlaceStatus::OverLimit => "lost",
        PlaceStatus::Left => "left",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_place_that_still_has_its_order_has_won() {
        const PLACE: &str =
            r#""id":"p","status":"served","sku":"cap","buyer":"ann","quantity":1,"confirm":false,"ticket":0,"receipt":"","index":1"#;
        for (fate, said) in [("held", "won"), ("paid", "won"), ("served", "won"), ("expired", "expired"), ("returned", "returned")] {
            assert_eq!(result(&serde_json::from_str(&format!(r#"{{{PLACE},"fate":"{fate}"}}"#)).unwrap()), said);
        }
    }
}
