//! `holdfast line list`, `export` and `tags`: the places of a line, by ticket or by tag.

use std::collections::BTreeSet;

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::limits::MAX_PAGE;
use holdfast_client::api::{LinePlace, PlacePage, PlaceStatus, PlacesQuery, TagGroup};
use holdfast_node_export::places;

use super::show::{choices, status};
use super::which::WhichLine;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::MAX_LISTED_PLACES;
use crate::output::{self, or_dash};
use crate::spreadsheet::Target;
use crate::values::read_word;

#[derive(Debug, Args)]
struct PlaceFilter {
    #[command(flatten)]
    line: WhichLine,
    /// Only places with this status: waiting, served, left or over_limit.
    #[arg(long, value_parser = read_word::<PlaceStatus>)]
    #[allow(clippy::doc_markdown, reason = "clap shows it as help")]
    status: Option<PlaceStatus>,
    /// Only places with this tag.
    #[arg(long)]
    tag: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct ListArgs {
    #[command(flatten)]
    which: PlaceFilter,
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
    which: PlaceFilter,
    #[command(flatten)]
    target: Target,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
pub(super) struct TagsArgs {
    #[command(flatten)]
    line: WhichLine,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

/// Each buyer who has a place with this tag.
pub(super) async fn buyers_with(client: &Client, line: &WhichLine, tag: &str) -> Result<Vec<String>, Failure> {
    let which = PlaceFilter { line: line.clone(), status: None, tag: Some(tag.to_owned()) };
    let (mut query, mut buyers) = (PlacesQuery::default(), BTreeSet::new());
    loop {
        buyers.extend(which.page(client, &mut query, MAX_PAGE).await?.into_iter().map(|shown| shown.place.buyer));
        if query.from.is_none() {
            return Ok(buyers.into_iter().collect());
        }
    }
}

impl TagsArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let found = client.line_tags(self.line.name()).await?;
        if self.endpoints.json {
            return output::json(&found);
        }
        let row = |group: &TagGroup| [group.tag.clone(), group.places.to_string(), group.waiting.to_string(), group.served.to_string()];
        output::table(["TAG", "PLACES", "WAITING", "SERVED"], &found.groups.iter().map(row).collect::<Vec<_>>())?;
        output::line(&format!("{} with a tag, not counting removed buyers", output::counted(found.tagged.into(), "place")))
    }
}

impl PlaceFilter {
    /// Reads the page that `query` asks for, and moves the query to the next one.
    async fn page(&self, client: &Client, query: &mut PlacesQuery, limit: u32) -> Result<Vec<LinePlace>, Failure> {
        (query.status, query.tag, query.limit) = (self.status, self.tag.clone(), Some(limit.min(MAX_PAGE)));
        query.presale.clone_from(&self.line.presale);
        let page = client.places(&self.line.sku, query).await?;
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
        let (mut export, mut query) = (self.target.begin(&places::HEADINGS, self.endpoints.json)?, PlacesQuery::default());
        loop {
            for shown in self.which.page(client, &mut query, MAX_PAGE).await? {
                export.record(&shown, [places::row(&shown)])?;
            }
            if query.from.is_none() || export.is_unread() {
                return export.finish("place");
            }
        }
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
            let place = serde_json::from_str(&format!(r#"{{{PLACE},"fate":"{fate}"}}"#)).unwrap();
            assert!(matches!(&places::row(&place)[10], holdfast_node_export::Cell::Text(result) if result == said), "{fate}");
        }
    }
}
