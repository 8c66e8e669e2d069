//! A line or a draw over a sale, whose buyers choose among its sizes. Some buy outright, the others let their offers expire, and one size
//! is restocked meanwhile. So some buyers lose, and must learn it.

use std::cell::RefCell;
use std::time::Duration;

use futures_util::future::join_all;
use holdfast_client::api::{AuditInfo, Event, LineBoard, LinePlace, Place, PlaceStatus, Time};
use holdfast_client::draw::Shuffle;
use holdfast_client::oracle::ChoiceLine;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::time::{Instant, sleep};

use crate::call::Call;
use crate::cluster::{Cluster, host};
use crate::directory::Directory;
use crate::limits::{ASKED_WITHIN, ATTEMPT_WITHIN, CHOOSERS, OFFER_MS, RETRY_PAUSE_MS};
use crate::progress::Progress;
use crate::shop::{NO_LIMIT, Ware, ware};
use crate::trace;

const DROP: Ware = Ware { is_sale: true, limit: Some(2), ..ware("drop", 6, 0) };
const WIDE: Ware = Ware { is_sale: true, sale: Some(DROP.sku), ..ware("wide", 3, 0) };
const SIZES: [Ware; 4] = [size("wide-41", 2, WIDE), size("wide-42", NO_LIMIT, WIDE), size("slim-41", 1, DROP), size("slim-42", 2, DROP)];

/// All its SKUs, each behind its sale.
pub(crate) const SKUS: [Ware; 6] = [DROP, WIDE, SIZES[0], SIZES[1], SIZES[2], SIZES[3]];

const LINE: &str = "/v1/skus/drop/line";

/// Makes the numbers drawn here independent of those for the rest of the plan.
const STREAM: u64 = 0x6368_6f69_6365_7300;

const fn size(sku: &'static str, stock: u64, sale: Ware) -> Ware {
    Ware { sale: Some(sale.sku), ..ware(sku, stock, OFFER_MS) }
}

pub(crate) struct SizeLine<'a> {
    directory: &'a Directory,
    progress: &'a Progress,
    /// How long buyers come.
    load: Duration,
    is_drawn: bool,
    random: RefCell<SmallRng>,
    heard: RefCell<ChoiceLine>,
    /// The ids of the places whose buyers stay.
    places: RefCell<Vec<String>>,
}

impl<'a> SizeLine<'a> {
    pub(crate) fn new(directory: &'a Directory, progress: &'a Progress, seed: u64, load: Duration) -> Self {
        let (mut random, mut heard) = (SmallRng::seed_from_u64(seed ^ STREAM), ChoiceLine::default());
        for ware in SKUS {
            heard.sku(ware.sku, ware.stock, ware.sale);
        }
        Self {
            directory,
            progress,
            load,
            is_drawn: random.random(),
            random: random.into(),
            heard: heard.into(),
            places: RefCell::default(),
        }
    }

    /// Sets the line. A draw draws itself.
    pub(crate) async fn open(&self) -> Option<LineBoard> {
        let mut terms = json!({ "order": "arrival", "max_quantity": 2 });
        if self.is_drawn {
            let at = Time((Cluster::true_time() + self.load / 2).as_millis().try_into().ok()?);
            terms = json!({ "order": "draw", "draw_at": at, "any_name": true, "max_quantity": 2 });
        }
        self.ask(&Call::put(LINE, &terms).admin()).await
    }

    /// Lets all buyers come, and restocks meanwhile.
    pub(crate) async fn run(&self) {
        tokio::join!(join_all((0..CHOOSERS).map(|number| self.come(number))), self.restock());
    }

    /// The board, once it is drawn and no offer is held. Every place that still waits must be final then.
    pub(crate) async fn at_rest(&self) -> Option<LineBoard> {
        let shown: LineBoard = self.ask(&Call::get(LINE)).await?;
        shown.board.draw.iter().all(|draw| draw.seed.is_some()).then_some(())?;
        let audit: AuditInfo = self.ask(&Call::get(format!("/v1/skus/{}/audit", DROP.sku)).admin()).await?;
        (audit.held == 0).then_some(())?;
        let places = self.places.borrow().clone();
        let read: Vec<bool> = join_all(places.iter().map(|id| self.read(id))).await.into_iter().collect::<Option<_>>()?;
        read.iter().all(|is_over| *is_over).then_some(shown)
    }

    /// Whether an event is judged here, and not by the oracle's ledger.
    pub(crate) fn concerns(&self, event: &Event) -> bool {
        self.heard.borrow().concerns(event)
    }

    /// Gives the number of served places, or the first violation.
    pub(crate) fn judge(&self, shown: &LineBoard, feed: &[Event]) -> Result<usize, String> {
        let shuffle = shown.board.draw.as_ref().and_then(Shuffle::of);
        let served = self.heard.borrow().judge(shuffle.as_ref(), feed);
        served
            .map(|served| served.len())
            .map_err(|violation| format!("{:?}: the line over a sale: {}", violation.invariant, violation.told))
    }

    async fn come(&self, number: u32) {
        let (buyer, quantity) = (format!("chooser-{number}"), self.number(0..3).max(1));
        let mut choices = SIZES.map(|size| size.sku).to_vec();
        choices.shuffle(&mut *self.random.borrow_mut());
        choices.truncate(self.number(0..5).max(1) as usize);
        self.heard.borrow_mut().wish(&buyer, quantity, &choices);
        sleep(self.load * self.number(0..700) / 1_000).await;
        let join = json!({ "buyer": buyer, "quantity": quantity, "choices": choices, "confirm": number.is_multiple_of(3) });
        let Some(place) = self.insist::<Place>(&Call::post(LINE, &join)).await else { return };
        trace::log(format_args!("{join} has ticket {} at index {}", place.ticket, place.index));
        if number % 8 == 7 {
            // Whatever comes of it, the feed must show a fair line for the others.
            return drop(self.ask::<Place>(&Call::delete(format!("/v1/places/{}", place.id))).await);
        }
        self.heard.borrow_mut().joined(&buyer, place.ticket, place.index);
        self.places.borrow_mut().push(place.id.clone());
        sleep(self.load * self.number(0..300) / 1_000).await;
        self.read(&place.id).await;
    }

    /// Reads a place, and returns whether its buyer knows the result.
    async fn read(&self, id: &str) -> Option<bool> {
        let LinePlace { place, is_final, .. } = self.ask(&Call::get(format!("/v1/places/{id}"))).await?;
        if place.status == PlaceStatus::Waiting {
            self.heard.borrow_mut().waits(&place.buyer, place.ticket, place.index, is_final);
            self.progress.count(if is_final { "choice-lost" } else { "choice-waits" });
        }
        Some(is_final || place.status == PlaceStatus::Served)
    }

    /// Adds a unit to the scarcest size, and later one to the sale. The feed shows what came of it.
    async fn restock(&self) {
        sleep(self.load / 2).await;
        for sku in [SIZES[2].sku, DROP.sku] {
            sleep(self.load / 5).await;
            let call = Call::post(format!("/v1/skus/{sku}/adjustments"), &json!({ "delta": 1, "reason": "found" }));
            self.insist::<serde_json::Value>(&call.header("idempotency-key", sku).admin()).await;
        }
    }

    async fn insist<T: DeserializeOwned>(&self, call: &Call) -> Option<T> {
        let until = Instant::now() + ASKED_WITHIN;
        while Instant::now() < until {
            if let Some(answer) = self.ask(call).await {
                return Some(answer);
            }
            let pause = self.random.borrow_mut().random_range(RETRY_PAUSE_MS);
            sleep(Duration::from_millis(pause)).await;
        }
        None
    }

    /// One attempt at any node. A problem counts as an unknown outcome.
    async fn ask<T: DeserializeOwned>(&self, call: &Call) -> Option<T> {
        let node = self.directory.draw(&mut self.random.borrow_mut());
        let answer = call.ask(&host(node), ATTEMPT_WITHIN).await.ok()?;
        serde_json::from_str(&answer.body).ok().filter(|_| answer.status < 300)
    }

    fn number(&self, range: std::ops::Range<u32>) -> u32 {
        self.random.borrow_mut().random_range(range)
    }
}
