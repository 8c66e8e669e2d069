//! `q` of a list: finds orders by a part of their texts, or by a seat. No index helps, because each would cost every order a write. So a page
//! reads a bounded number of orders, and says how many.

use std::collections::HashMap;
use std::io;

use holdfast_api::limits::MAX_PAGE;
use holdfast_inventory::{Seating, SkuId, Stamp};
use holdfast_storage::{ListPage, Query, StoredOrder};

use crate::app::App;
use crate::limits::{MAX_SEARCH_CHARS, SEARCHED_LISTS};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::normalized;

/// The text of a search, in lower case.
#[derive(Clone)]
pub(super) struct Needle(String);

/// How far a page has looked.
#[derive(Clone, Copy, Default)]
pub(super) struct Searched {
    pub(super) orders: u64,
    pub(super) back_to: Option<Stamp>,
}

impl Needle {
    pub(super) fn new(text: &str) -> Result<Self, Reply> {
        let text = normalized(text.trim());
        if !(1..=MAX_SEARCH_CHARS).contains(&text.chars().count()) || text.contains(char::is_control) {
            let detail = format!("Search for 1 to {MAX_SEARCH_CHARS} characters, without control characters.");
            return Err(Reply::malformed_at("query/q", detail));
        }
        Ok(Self(lower(&text)))
    }

    /// Like [`OrderLog::list`](holdfast_storage::OrderLog::list), with only the orders that match.
    pub(super) fn list<P: Port>(&self, app: &App<P>, asked: &Query) -> io::Result<Option<(ListPage, Searched)>> {
        let (mut found, mut searched, mut plans) = (ListPage::default(), Searched::default(), HashMap::new());
        let mut query = Query { limit: MAX_PAGE as usize, ..asked.clone() };
        for _ in 0..SEARCHED_LISTS {
            let Some(page) = app.port.orders().list(&query)? else { return Ok(None) };
            (found.next, found.lost, query.before) = (page.next, page.lost, page.next);
            for stored in page.orders {
                let at = stored.order.at;
                searched = Searched { orders: searched.orders + 1, back_to: Some(stored.order.created) };
                if self.is_in_texts(&stored) || self.is_seat(app, &stored, &mut plans) {
                    found.orders.push(stored);
                }
                if found.orders.len() == asked.limit {
                    return Ok(Some((ListPage { next: Some(at), ..found }, searched)));
                }
            }
            if found.next.is_none() {
                break;
            }
        }
        Ok(Some((found, searched)))
    }

    fn is_in_texts(&self, StoredOrder { order, options, .. }: &StoredOrder) -> bool {
        [Some(&*order.buyer), options.reference(), options.payment()].into_iter().flatten().any(|text| lower(text).contains(&self.0))
    }

    fn is_seat<P: Port>(&self, app: &App<P>, stored: &StoredOrder, plans: &mut HashMap<SkuId, Option<Seating>>) -> bool {
        stored.options.seats().iter().any(|seated| {
            let seating = plans.entry(seated.map).or_insert_with(|| app.names.seating(seated.map, || app.port.inventory()));
            seating.as_ref().is_some_and(|seating| seating.names(&seated.seats).iter().any(|name| self.ends(&lower(name))))
        })
    }

    /// Whether a name ends with its words: `a 12` and `a12` end `stalls-a-12`, but not `aa-12` or `a-120`.
    fn ends(&self, name: &str) -> bool {
        let (name, wanted) = (words(name), words(&self.0));
        !wanted.is_empty() && name.ends_with(&wanted)
    }
}

/// Each character by itself: a Greek sigma must not depend on where a part ends.
fn lower(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    text.chars().flat_map(char::to_lowercase).map(|c| if c == 'ς' { 'σ' } else { c }).collect()
}

/// The runs of letters, and those of digits.
fn words(mut text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    while let Some(start) = text.find(char::is_alphanumeric) {
        let (rest, is_number) = (&text[start..], text[start..].starts_with(char::is_numeric));
        let (word, after) = rest.split_at(rest.find(|c: char| !c.is_alphanumeric() || c.is_numeric() != is_number).unwrap_or(rest.len()));
        words.push(word);
        text = after;
    }
    words
}
