//! Foresees what each order does to its buyer's waiting place in a line, so that the preview can name those places.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use clap::ValueEnum;
use holdfast_api::limits::MAX_PAGE;
use holdfast_api::{LineInfo, LinePlace, PlaceStatus, PlacesQuery};
use holdfast_client::{Client, ClientError};
use serde::{Deserialize, Serialize};

use super::entry::Entry;
use super::ledger::Ledger;

/// What an order takes of its buyer's waiting place.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Share {
    /// Its own units of the goods that the place has chosen.
    Lower,
    /// The whole place, whatever goods of that sale the order has.
    End,
}

/// A waiting place that an order lowers or ends.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Change {
    /// The SKU or sale that has the line.
    pub(super) sku: String,
    pub(super) ticket: u32,
    /// The units that it waits for, before and after the order. It ends at 0.
    pub(super) units: [u32; 2],
}

pub(super) struct Places {
    share: Share,
    /// The waiting places of each top sale that was read, by buyer.
    lines: HashMap<String, HashMap<String, Waiting>>,
    has_lowered: bool,
}

struct Waiting {
    ticket: u32,
    units: u32,
    /// Empty in the line of a single SKU.
    choices: Vec<String>,
    /// What its line gives to a place that has chosen a sale.
    ranking: Arc<[String]>,
}

impl Places {
    pub(super) fn new(share: Share) -> Self {
        Self { share, lines: HashMap::new(), has_lowered: false }
    }

    /// Records in a new order which places it changes.
    pub(super) async fn take(&mut self, client: &Client, ledger: &Ledger, entry: &mut Entry) -> Result<(), ClientError> {
        let mut by_sale = BTreeMap::<&str, Vec<&LineInfo>>::new();
        for (sale, line) in entry.lines.iter().filter_map(|line| Some((ledger.top(&line.sku)?, line))) {
            by_sale.entry(sale).or_default().push(line);
        }
        for (sale, lines) in by_sale {
            if !self.lines.contains_key(sale) {
                self.read(client, sale).await?;
            }
            entry.places.extend(self.change(ledger, sale, &entry.buyer, &lines));
        }
        let [lowers, ends] = [false, true].map(|ends| entry.places.iter().any(|change| (change.units[1] == 0) == ends));
        let notes = [(lowers, "it lowers its buyer's waiting place"), (ends, "it ends its buyer's waiting place")];
        notes.into_iter().filter(|(applies, _)| *applies).for_each(|(_, note)| entry.add_note(note));
        entry.settles_place = ends && self.share == Share::End;
        self.has_lowered |= lowers;
        Ok(())
    }

    /// What the merchant can do about the changed places.
    pub(super) fn remark(&self) -> Option<String> {
        self.has_lowered.then(|| "If these orders stand for their buyers' whole places, add --places end.".to_owned())
    }

    fn change(&mut self, ledger: &Ledger, sale: &str, buyer: &str, lines: &[&LineInfo]) -> Option<Change> {
        let place = self.lines.get_mut(sale)?.get_mut(buyer).filter(|place| place.units > 0)?;
        let chosen = lines.iter().filter(|line| place.could_get(&line.sku, ledger));
        let left = match chosen.map(|line| line.quantity).sum() {
            _ if self.share == Share::End => 0,
            0 => return None,
            units => place.units.saturating_sub(units),
        };
        Some(Change { sku: sale.to_owned(), ticket: place.ticket, units: [std::mem::replace(&mut place.units, left), left] })
    }

    /// An order changes only its buyer's place in the earliest phase that has not ended.
    async fn read(&mut self, client: &Client, sale: &str) -> Result<(), ClientError> {
        let (mut boards, mut waiting) = (crate::boards::running(client, sale).await?, HashMap::new());
        boards.retain(|shown| shown.closes_at.is_none_or(|at| shown.board.as_of_ms < at.0));
        boards.sort_by_key(|shown| shown.board.opens_at);
        for board in boards {
            let (mut query, ranking) = (PlacesQuery::default(), Arc::<[String]>::from(board.ranking));
            (query.presale, query.status, query.from, query.limit) = (board.presale, Some(PlaceStatus::Waiting), Some(0), Some(MAX_PAGE));
            while query.from.is_some() {
                let page = client.places(sale, &query).await?;
                for LinePlace { place, choices, .. } in page.places {
                    let ranking = Arc::clone(&ranking);
                    waiting.entry(place.buyer).or_insert(Waiting { ticket: place.ticket, units: place.quantity, choices, ranking });
                }
                query.from = page.next;
            }
        }
        self.lines.insert(sale.to_owned(), waiting);
        Ok(())
    }
}

impl Waiting {
    fn could_get(&self, goods: &str, ledger: &Ledger) -> bool {
        let is_under = |names: &[String]| ledger.path(goods).any(|sku| names.contains(&sku.sku));
        let is_ranked = self.ranking.is_empty() || is_under(&self.ranking);
        self.choices.is_empty() || self.choices.iter().any(|choice| choice == goods) || is_ranked && is_under(&self.choices)
    }
}
