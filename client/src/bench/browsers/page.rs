//! The requests of the shop page, with its pauses and retries. They follow `main.js`, `purchase.js` and `line.js` of the page.
//!
//! Unlike the page, a browser here makes one request at a time, has its token from the start, and rechecks no refusal.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use holdfast_api::{ProblemType, headers, paths};
use http::header::{ACCEPT_ENCODING, AUTHORIZATION, CONTENT_TYPE, ORIGIN, USER_AGENT};
use http::request::Builder;
use http::{Method, Request, StatusCode};
use serde_json::json;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::connection::{Body, Connection, Front, Reply};
use super::plan::Goods;
use super::site::Site;
use crate::bench::limits::SPREAD_WITHIN;

const LOOK_EVERY: Duration = Duration::from_secs(3);
const MOST_JITTER: Duration = Duration::from_secs(3);
const CALL_PATIENCE: Duration = Duration::from_secs(10);
/// For the document, which no script times out.
const LOAD_PATIENCE: Duration = Duration::from_secs(30);
const APPLY_WITHIN: Duration = Duration::from_secs(8);
const CLOCK_LASTS: Duration = Duration::from_mins(1);
const FIRST_BACKOFF: Duration = Duration::from_millis(250);
const LONGEST_ORDER_BACKOFF: Duration = Duration::from_secs(2);
const LONGEST_JOIN_BACKOFF: Duration = Duration::from_secs(10);
const JOIN_TRIES: u32 = 6;
/// How long a token outlasts its buyer's patience.
const TOKEN_MARGIN: Duration = Duration::from_mins(15);
const SETTINGS: &str = "/shop/page/settings.json";
const SEATS_SCRIPT: &str = "/shop/page/seats.js";

/// How a buyer's attempts have ended.
enum End {
    Succeeded,
    Refused(String),
    GaveUp,
}

#[expect(clippy::struct_excessive_bools, reason = "each part of the page loads or fails by itself")]
pub(super) struct Page<'a> {
    site: &'a Site,
    connection: Connection<'a>,
    number: u64,
    buyer: String,
    bearer: Option<String>,
    /// When the buyer wants to press the button.
    press: Instant,
    has_document: bool,
    has_settings: bool,
    has_seats_script: bool,
    has_hall: bool,
    has_holdings: bool,
    clock_set: Option<Instant>,
    /// The path of her hold.
    hold: Option<String>,
}

/// Checks that `front` serves the page and accepts a token. The error says what is wrong.
pub(super) async fn try_out(site: &Site, front: &Front) -> Result<(), String> {
    let mut page = Page::new(site, front, u64::MAX, site.opens);
    let known_by = Instant::now() + SPREAD_WITHIN;
    for pattern in [paths::SHOP, paths::HOLDINGS] {
        let path = paths::fill(pattern, &site.sku);
        let bearer = page.bearer.as_deref().filter(|_| pattern == paths::HOLDINGS);
        if pattern == paths::HOLDINGS && bearer.is_none() {
            break;
        }
        loop {
            let request = || finish(begin(Method::GET, &path, bearer), Bytes::new());
            let reply = page.connection.send(request, CALL_PATIENCE).await.map_err(|error| error.to_string())?;
            match reply.status {
                StatusCode::OK => break,
                // A follower may not have the SKU yet.
                _ if Instant::now() < known_by => sleep(FIRST_BACKOFF).await,
                StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => return Err("it refuses a token: check HOLDFAST_SHOP_KEY".to_owned()),
                _ => return Err(format!("it answers GET {path} with {}", reply.problem())),
            }
        }
    }
    Ok(())
}

impl<'a> Page<'a> {
    pub(super) fn new(site: &'a Site, front: &'a Front, number: u64, press: Instant) -> Self {
        let buyer = site.names.buyer(number);
        let bearer = site.signer.as_ref().map(|signer| signer.bearer(&buyer, site.cluster_ms(press + site.patience + TOKEN_MARGIN)));
        Self {
            site,
            connection: Connection::new(site, front),
            number,
            buyer,
            bearer,
            press,
            has_document: false,
            has_settings: false,
            has_seats_script: false,
            has_hall: false,
            has_holdings: false,
            clock_set: None,
            hold: None,
        }
    }

    /// Loads the page, waits for the time to press, buys, and looks once more.
    pub(super) async fn visit(&mut self) {
        let site = self.site;
        site.tally().counts.arrived += 1;
        let end = timeout_at(self.press + site.patience, self.wait_and_buy()).await.unwrap_or(End::GaveUp);
        self.count(&end);
        if !matches!(end, End::GaveUp) {
            self.look().await;
        }
    }

    /// Keeps looking, as a page that stays open does.
    pub(super) async fn stay(&mut self) {
        loop {
            sleep(jittered(LOOK_EVERY)).await;
            self.look().await;
        }
    }

    fn count(&self, end: &End) {
        let mut tally = self.site.tally();
        match end {
            End::Succeeded => {
                tally.counts.succeeded += 1;
                tally.waits.record(self.press.elapsed());
                tally.last_success = Some(Instant::now());
            }
            End::Refused(problem) => count_in(&mut tally.counts.refused, problem),
            End::GaveUp => tally.counts.gave_up += 1,
        }
        self.site.ended.fetch_add(1, Ordering::Relaxed);
    }

    async fn wait_and_buy(&mut self) -> End {
        let mut has_button = false;
        loop {
            has_button |= self.look().await;
            let next = Instant::now() + jittered(LOOK_EVERY);
            if has_button && self.press <= next {
                break;
            }
            sleep_until(next).await;
        }
        sleep_until(self.press).await;
        self.site.pressed.fetch_add(1, Ordering::Relaxed);
        self.buy().await
    }

    /// Reads what the page still lacks, and what may have changed. Returns whether it can show the button. A buyer whose document does
    /// not load reloads it at her next look.
    async fn look(&mut self) -> bool {
        let site = self.site;
        let of_sku = |pattern| paths::fill(pattern, &site.sku);
        self.has_document = self.has_document || self.fetch(&of_sku(paths::SHOP), false, LOAD_PATIENCE).await;
        if !self.has_document {
            return false;
        }
        self.has_settings = self.has_settings || self.read(SETTINGS).await;
        if self.clock_set.is_none_or(|set| set.elapsed() >= CLOCK_LASTS) {
            self.set_clock().await;
        }
        let has_sale =
            self.read(&of_sku(paths::AVAILABILITY)).await && (site.goods != Goods::Line || self.read(&of_sku(paths::LINE)).await);
        if !has_sale {
            return false;
        }
        if let Some(hall) = &site.hall {
            self.has_seats_script = self.has_seats_script || self.read(SEATS_SCRIPT).await;
            if self.has_seats_script {
                self.has_hall = self.has_hall || self.read(hall).await;
                self.read(&of_sku(paths::MAP)).await;
            }
        }
        self.has_holdings = self.has_holdings || self.bearer.is_none() || self.fetch(&of_sku(paths::HOLDINGS), true, CALL_PATIENCE).await;
        if let Some(hold) = self.hold.clone() {
            self.fetch(&hold, true, CALL_PATIENCE).await;
        }
        self.has_settings
    }

    async fn buy(&mut self) -> End {
        let site = self.site;
        let is_join = site.goods == Goods::Line;
        let path = if is_join { paths::fill(paths::LINE, &site.sku) } else { paths::ORDERS.to_owned() };
        let body = if is_join {
            json!({ "buyer": self.buyer, "quantity": 1 })
        } else {
            json!({ "buyer": self.buyer, "lines": [{ "sku": &*site.sku, "quantity": 1 }] })
        };
        let body = Bytes::from(body.to_string());
        let key = (!is_join).then(|| site.names.key(self.number));
        for tries in 0..if is_join { JOIN_TRIES } else { u32::MAX } {
            let reply = self.post(&path, key.as_deref(), &body).await;
            match &reply {
                Some(reply) if reply.status.is_success() => {
                    self.hold = reply.answer().order_id().filter(|_| !is_join).map(|id| paths::fill(paths::ORDER, id));
                    return End::Succeeded;
                }
                Some(reply) if is_final(reply) => return End::Refused(reply.problem().to_owned()),
                _ => {}
            }
            sleep(jittered(backoff(is_join, tries, reply.and_then(|reply| reply.answer().retry_after())))).await;
            self.set_clock().await;
        }
        End::GaveUp
    }

    async fn post(&mut self, path: &str, key: Option<&str>, body: &Bytes) -> Option<Reply> {
        let origin = &self.connection.front.origin;
        let deadline = self.site.cluster_ms(Instant::now() + APPLY_WITHIN);
        let request = || {
            let head = begin(Method::POST, path, self.bearer.as_deref());
            let head = head.header(ORIGIN, origin).header(CONTENT_TYPE, headers::JSON).header(headers::APPLY_BEFORE, deadline);
            finish(key.iter().fold(head, |head, key| head.header(headers::IDEMPOTENCY_KEY, *key)), body.clone())
        };
        send(self.site, &mut self.connection, request, CALL_PATIENCE).await
    }

    async fn set_clock(&mut self) {
        if self.read(paths::TIME).await {
            self.clock_set = Some(Instant::now());
        }
    }

    async fn read(&mut self, path: &str) -> bool {
        self.fetch(path, false, CALL_PATIENCE).await
    }

    /// Returns whether the read succeeded.
    async fn fetch(&mut self, path: &str, is_own: bool, patience: Duration) -> bool {
        let bearer = self.bearer.as_deref().filter(|_| is_own);
        let request = || finish(begin(Method::GET, path, bearer).header(ACCEPT_ENCODING, "gzip, deflate, br"), Bytes::new());
        send(self.site, &mut self.connection, request, patience).await.is_some_and(|reply| reply.status.is_success())
    }
}

/// Sends a request, and counts how it ended.
async fn send(site: &Site, connection: &mut Connection<'_>, request: impl Fn() -> Request<Body>, patience: Duration) -> Option<Reply> {
    let reply = connection.send(request, patience).await;
    let counts = &mut site.tally().counts;
    match &reply {
        Ok(reply) if reply.status.is_success() => counts.served += 1,
        Ok(reply) => count_in(&mut counts.problems, reply.problem()),
        Err(error) => count_in(&mut counts.problems, error.name()),
    }
    reply.ok()
}

fn count_in(counts: &mut BTreeMap<String, u64>, name: &str) {
    *counts.entry(name.to_owned()).or_default() += 1;
}

fn begin(method: Method, path: &str, bearer: Option<&str>) -> Builder {
    let head = Request::builder().method(method).uri(path).header(USER_AGENT, "Mozilla/5.0 (compatible; holdfast-bench)");
    bearer.iter().fold(head, |head, bearer| head.header(AUTHORIZATION, *bearer))
}

fn finish(head: Builder, body: Bytes) -> Request<Body> {
    head.body(Body::new(body)).expect("paths are encoded, and the headers are visible ASCII")
}

/// Whether the page stops asking. A proxy's own error says nothing about the order.
fn is_final(reply: &Reply) -> bool {
    let passes = |kind| matches!(kind, ProblemType::KeyInProgress | ProblemType::NotOpen);
    reply.status.as_u16() < 429 && reply.answer().problem().is_some_and(|kind| !passes(kind))
}

/// The least pause after a failed attempt. `asked` is the node's `retry_after_ms`.
fn backoff(is_join: bool, earlier: u32, asked: Option<Duration>) -> Duration {
    let doubled = FIRST_BACKOFF.saturating_mul(2_u32.saturating_pow(earlier));
    if is_join {
        asked.unwrap_or(doubled).min(LONGEST_JOIN_BACKOFF)
    } else {
        doubled.min(LONGEST_ORDER_BACKOFF).max(asked.unwrap_or_default())
    }
}

fn jittered(least: Duration) -> Duration {
    least + least.min(MOST_JITTER).mul_f64(rand::random())
}
