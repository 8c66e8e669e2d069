//! A sale by line beside the others. Buyers join; some leave, lower their quantity or are removed, and some try to buy past the line.
//! Nobody pays, so every offer expires and every buyer who stays must be served in the end.

mod judge;

use std::cell::RefCell;
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_client::api::{LineBoard, Place, RollPage, TicketFate, Time};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

pub(crate) use self::judge::is_of_the_line;
use self::judge::{Fate, Heard};
use crate::call::{Call, Missed};
use crate::cluster::{Cluster, host};
use crate::directory::Directory;
use crate::limits::{ASKED_WITHIN, ATTEMPT_WITHIN, JOINERS, LINE_UNITS, OFFER_MS, RETRY_PAUSE_MS};
use crate::trace;

const SKU: &str = "lined";
const LINE: &str = "/v1/skus/lined/line";

pub(crate) struct LineSale<'a> {
    directory: &'a Directory,
    /// How long buyers come.
    load: Duration,
    is_drawn: bool,
    has_beacon: bool,
    /// Whether its beacon has a format. Then the line has had the safeguards from its beginning.
    has_format: bool,
    random: RefCell<SmallRng>,
    heard: RefCell<Vec<Heard>>,
}

impl<'a> LineSale<'a> {
    pub(crate) fn new(directory: &'a Directory, seed: u64, load: Duration) -> Self {
        let mut random = SmallRng::seed_from_u64(!seed);
        let kind = random.random_range(0..4);
        Self {
            directory,
            load,
            is_drawn: kind > 0,
            has_beacon: kind > 1,
            has_format: kind > 2,
            random: random.into(),
            heard: RefCell::default(),
        }
    }

    /// The request body that creates its SKU.
    pub(crate) fn creation() -> Value {
        json!({ "sku": SKU, "stock": LINE_UNITS, "hold_ttl_ms": OFFER_MS })
    }

    /// Sets the line, which raises the cluster's level.
    pub(crate) async fn open(&self) -> Option<LineBoard> {
        let mut terms = json!({ "order": "arrival", "max_quantity": 3 });
        if self.is_drawn {
            let at = Time((Cluster::true_time() + self.load / 3).as_millis().try_into().ok()?);
            terms = json!({ "order": "draw", "draw_at": at, "any_name": true, "max_quantity": 3 });
        }
        if self.has_beacon {
            terms["beacon"] = "the lottery".into();
        }
        if self.has_format {
            terms["beacon_format"] = "ascending:3".into();
        }
        self.ask(&Call::put(LINE, &terms).admin()).await.ok()
    }

    /// Lets all buyers come, and enters the beacon's number meanwhile.
    pub(crate) async fn run(&self) {
        let draw = async {
            sleep(self.load / 2).await;
            self.draw().await;
        };
        tokio::join!(join_all((0..JOINERS).map(|number| self.come(number))), draw);
    }

    /// Board and roll, once nobody waits and all offers have expired.
    pub(crate) async fn at_rest(&self) -> Option<(LineBoard, RollPage)> {
        let shown: LineBoard = self.ask(&Call::get(LINE)).await.ok()?;
        let board = &shown.board;
        if board.draw.as_ref().is_some_and(|draw| draw.seed.is_none()) {
            self.draw().await;
            return None;
        }
        let is_current = self.heard.borrow().iter().all(|heard| heard.place.index <= board.index);
        let board = Some(board).filter(|board| is_current && board.waiting == 0 && board.held == 0)?;
        let page: RollPage = self.ask(&Call::get(format!("{LINE}/roll"))).await.ok()?;
        // Another node may be a moment behind.
        let is_over = page.record.iter().all(|told| !matches!(told.fate, TicketFate::Held | TicketFate::Aside | TicketFate::Waiting));
        (is_over && page.record.len() == board.joined as usize).then_some((shown, page))
    }

    async fn draw(&self) -> Option<LineBoard> {
        let call = Call::post(format!("{LINE}/draw"), &json!({ "beacon": "4 8 15" })).admin();
        if self.has_beacon { self.ask(&call).await.ok() } else { None }
    }

    async fn come(&self, number: u32) {
        let (part, quantity) = (self.number(0..1_000), self.number(0..4).max(1));
        sleep(self.load * u32::try_from(part).unwrap_or_default() / 1_000).await;
        let buyer = format!("joiner-{number}");
        if number.is_multiple_of(6) {
            let order = Call::post("/v1/orders", &json!({ "buyer": buyer, "lines": [{ "sku": SKU, "quantity": 1 }] }))
                .header("idempotency-key", "past");
            // The feed shows what came of it.
            drop(self.ask::<Value>(&order).await);
        }
        let Some((mut place, is_only)) = self.join(&buyer, quantity).await else { return };
        let fate = if number.is_multiple_of(5) {
            let left = self.ask::<Place>(&Call::delete(format!("/v1/places/{}", place.id))).await;
            // A join that is still under way would bring the buyer back.
            if left.is_ok() && is_only { Fate::Left } else { Fate::Unknown }
        } else if number % 7 == 2 {
            let removed = self.ask::<Place>(&Call::delete(format!("{LINE}/places?buyer={buyer}"))).await;
            if removed.is_ok_and(|removed| removed.ticket == place.ticket) { Fate::Removed } else { Fate::Unknown }
        } else if number % 4 == 3 && quantity > 1 {
            let lowered = self.ask::<Place>(&Call::patch(format!("/v1/places/{}", place.id), &json!({ "quantity": 1 }))).await;
            lowered.map_or(Fate::Unknown, |lowered| {
                place = lowered;
                Fate::Stays
            })
        } else {
            Fate::Stays
        };
        trace::log(format_args!("{buyer} has ticket {} at index {}: {fate:?}", place.ticket, place.index));
        self.heard.borrow_mut().push(Heard { place, fate });
    }

    /// The place, and whether no other attempt may have reached a node.
    async fn join(&self, buyer: &str, quantity: u64) -> Option<(Place, bool)> {
        let call = Call::post(LINE, &json!({ "buyer": buyer, "quantity": quantity }));
        let (until, mut is_only) = (Instant::now() + ASKED_WITHIN, true);
        while Instant::now() < until {
            match self.ask(&call).await {
                Ok(place) => return Some((place, is_only)),
                Err(missed) => is_only &= missed == Missed::NotSent,
            }
            sleep(Duration::from_millis(self.number(RETRY_PAUSE_MS))).await;
        }
        None
    }

    /// One attempt at any node. A problem counts as an unknown outcome.
    async fn ask<T: DeserializeOwned>(&self, call: &Call) -> Result<T, Missed> {
        let node = self.directory.draw(&mut self.random.borrow_mut());
        let answer = call.ask(&host(node), ATTEMPT_WITHIN).await?;
        serde_json::from_str(&answer.body).ok().filter(|_| answer.status < 300).ok_or(Missed::Unknown)
    }

    fn number(&self, range: std::ops::Range<u64>) -> u64 {
        self.random.borrow_mut().random_range(range)
    }
}
