//! The search parameter `q` of an order list. It matches a substring of an order's texts, the end of its id, or a seat. There is no index,
//! because that would cost every order a write. So each request scans a limited number of orders, and reports how many.

use std::collections::HashMap;
use std::io;

use holdfast_api::limits::{MAX_CHAIN_ORDERS, MAX_PAGE};
use holdfast_inventory::{OrderRef, Seating, SkuId, Stamp, Status};
use holdfast_storage::{ListPage, Query, StoredOrder};

use crate::app::App;
use crate::limits::{MAX_SEARCH_CHARS, MIN_SEARCHED_ID_CHARS, SEARCHED_LISTS, SEARCHED_REPLACED_ORDERS};
use crate::port::Port;
use crate::reply::Reply;
use crate::request::text::{folded, normalized};

/// Words such as "row" that the shop page shows around a seat's name, in English and German. A search for a seat ignores them.
const SEAT_WORDS: [&str; 10] = ["section", "coach", "row", "seat", "seats", "block", "wagen", "reihe", "platz", "platze"];
const CHINESE_SEAT_WORDS: [&str; 5] = ["座位", "号车厢", "区", "排", "座"];

/// The text of a search.
#[derive(Clone)]
pub(super) struct Needle {
    folded: String,
    /// The search text as it is compared with seat names. `CHINESE_SEAT_WORDS` are removed, and a list such as "seats 3, 4" is cut after
    /// its first seat.
    seat: String,
}

/// How many orders a search has scanned, and back to which time.
#[derive(Clone, Copy, Default)]
pub(super) struct Searched {
    pub(super) orders: u64,
    pub(super) back_to: Option<Stamp>,
}

impl Needle {
    pub(super) fn new(text: &str) -> Result<Self, Reply> {
        let text = normalized(text.trim());
        if text.chars().count() > MAX_SEARCH_CHARS || text.contains(char::is_control) || folded(&text).is_empty() {
            let detail = format!("Search for 1 to {MAX_SEARCH_CHARS} characters, without control characters.");
            return Err(Reply::malformed_at("query/q", detail));
        }
        let folded = folded(&text);
        let list = ["seats ", "platze ", "排 "].iter().find_map(|word| folded.rfind(word));
        let end = list.and_then(|at| Some(at + folded[at..].find(',')?)).unwrap_or(folded.len());
        let seat = CHINESE_SEAT_WORDS.iter().fold(folded[..end].to_owned(), |text, word| text.replace(word, " "));
        Ok(Self { folded, seat })
    }

    /// Like [`OrderLog::list`](holdfast_storage::OrderLog::list), with only the orders that match.
    pub(super) fn list<P: Port>(&self, app: &App<P>, asked: &Query) -> io::Result<Option<(ListPage, Searched)>> {
        let (mut found, mut searched, mut plans) = (ListPage::default(), Searched::default(), HashMap::new());
        let mut query = Query { limit: MAX_PAGE as usize, ..asked.clone() };
        let mut reads = 0;
        for _ in 0..SEARCHED_LISTS {
            let Some(page) = app.port.orders().list(&query)? else { return Ok(None) };
            (found.next, found.lost, query.before) = (page.next, page.lost, page.next);
            for stored in page.orders {
                let at = stored.order.at;
                searched = Searched { orders: searched.orders + 1, back_to: Some(stored.order.created) };
                let is_own = self.is_in_texts(&stored) || self.is_id(app, &stored) || self.is_seat(app, &stored, &mut plans);
                if is_own || self.is_earlier_payment(app, &stored, asked.buyer.is_some(), &mut reads)? {
                    found.orders.push(stored);
                }
                if found.orders.len() == asked.limit || reads >= SEARCHED_REPLACED_ORDERS {
                    return Ok(Some((ListPage { next: Some(at), ..found }, searched)));
                }
            }
            if found.next.is_none() {
                break;
            }
        }
        Ok(Some((found, searched)))
    }

    fn is_in_texts(&self, StoredOrder { order, options, refused, .. }: &StoredOrder) -> bool {
        let texts = [Some(&*order.buyer), options.reference(), options.payment()].into_iter().flatten();
        texts.chain(refused.iter().map(|payment| &**payment)).any(|text| self.is_in(text))
    }

    fn is_in(&self, text: &str) -> bool {
        folded(text).contains(&self.folded)
    }

    fn is_id<P: Port>(&self, app: &App<P>, stored: &StoredOrder) -> bool {
        let may_be = self.folded.len() >= MIN_SEARCHED_ID_CHARS && self.folded.bytes().all(|byte| byte.is_ascii_alphanumeric());
        may_be && app.id_codec().is_ok_and(|id_codec| id_codec.order_id(stored.order.at).ends_with(&self.folded))
    }

    /// Whether the search text matches the payment id of an earlier order in the chain of `stored`. `of_one_buyer` means that the list is
    /// limited to one buyer. The search then stops at an order of another buyer, so as not to reveal that buyer's payment id.
    fn is_earlier_payment<P: Port>(&self, app: &App<P>, stored: &StoredOrder, of_one_buyer: bool, reads: &mut usize) -> io::Result<bool> {
        let mut next = paid_predecessor(stored);
        for _ in 0..MAX_CHAIN_ORDERS {
            let Some(at) = next else { break };
            *reads += 1;
            let Some(old) = app.port.orders().order(at)?.filter(|old| !of_one_buyer || old.order.buyer == stored.order.buyer) else {
                break;
            };
            if old.options.payment().is_some_and(|payment| self.is_in(payment)) {
                return Ok(true);
            }
            next = paid_predecessor(&old);
        }
        Ok(false)
    }

    fn is_seat<P: Port>(&self, app: &App<P>, stored: &StoredOrder, plans: &mut HashMap<SkuId, Option<Seating>>) -> bool {
        stored.options.seats().iter().any(|seated| {
            let seating = plans.entry(seated.map).or_insert_with(|| app.names.seating(seated.map, || app.port.inventory()));
            seating.as_ref().is_some_and(|seating| seating.names(&seated.seats).iter().any(|name| self.ends(&folded(name))))
        })
    }

    /// Whether a seat's name ends with the searched words. `a 12`, `a12` and `row a, seat 12` match `stalls-a-12`, but not `aa-12` or
    /// `a-120`.
    fn ends(&self, name: &str) -> bool {
        let ends = |name: &[&str], wanted: &[&str]| !wanted.is_empty() && name.ends_with(wanted);
        let (mut name, mut wanted) = (words(name), words(&self.seat));
        if ends(&name, &words(&self.folded)) {
            return true;
        }
        // Remove words such as "row" from both sides, because a seat's name can have them too, as in `Front Row-7`.
        for words in [&mut name, &mut wanted] {
            words.retain(|word| !SEAT_WORDS.contains(word));
        }
        ends(&name, &wanted)
    }
}

/// The paid order that this one has replaced.
fn paid_predecessor(stored: &StoredOrder) -> Option<OrderRef> {
    stored.options.replaces().filter(|_| stored.accepted_status == Status::Confirmed || stored.options.pending().is_some())
}

/// Splits text into runs of letters and runs of digits.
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
