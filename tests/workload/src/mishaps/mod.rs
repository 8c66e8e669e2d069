//! Sales go wrong while they sell. Operators pause and resume a show, one of its goods, a shirt and a raffle, at once and at any nodes. The
//! raffle is put off and loses some buyers. In the end the show and the raffle are called off, and so is a festival.
//!
//! An attempt without an answer may take effect at any later time. So the judges take the acts from the audit log, and compare them with the
//! change feed and with all answers.
//!
//! | module | holds |
//! |---|---|
//! | `show` | buyers who hold and pay, and the refunds of a call-off |
//! | `festival` | a call-off with each kind of decision, also across an upgrade, and its end |
//! | `call_offs`, `refunds` | the calls that both make; the judge of what the cluster has refunded |
//! | `raffle` | a draw that is put off and loses buyers, and its judge |
//! | `hall` | a line in which one item is paused, and an entered order settles a place |
//! | `bots` | a line with tags and a notice, whose winner is removed |
//! | `halts` | the pauses and call-offs of the audit log |
//! | `judge` | orders, deadlines and payments against them |

mod bots;
mod call_offs;
mod festival;
mod hall;
mod halts;
mod judge;
mod raffle;
mod refunds;
mod show;

use std::cell::RefCell;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{OpenSku, SkuInfo, paths};
use serde_json::json;

pub(crate) use self::call_offs::await_done;
pub(crate) use self::festival::FESTIVAL;
use self::festival::Festival;
use self::halts::Halts;
use self::judge::Heard;
use self::raffle::Raffle;
use self::show::Show;
use crate::closing::Feed;
use crate::upgrade::is_upgraded;
use crate::ware::{audit, close};
use crate::{Actor, Request, keys};

/// A part of the name of each of its SKUs.
pub(crate) const MISHAP: &str = "-mishap-";

/// The length of a hold or an offer, in hundredths of a sale. Many pauses are longer.
const HOLD: u64 = 15;
const OPERATORS: u32 = 3;
/// Of each operator in one sale.
const PAUSES: u32 = 2;

#[derive(Debug)]
pub(crate) struct Mishaps {
    actor: Actor,
    heard: RefCell<Heard>,
    sales: RefCell<Vec<(Show, Raffle)>>,
    festivals: RefCell<Vec<Festival>>,
}

impl Mishaps {
    pub(crate) fn new(actor: &Actor) -> Self {
        Self { actor: actor.fork(), heard: RefCell::default(), sales: RefCell::default(), festivals: RefCell::default() }
    }

    /// A festival may wait for the upgrade, which must not delay the other sales.
    pub(crate) async fn play(&self) -> Result<()> {
        tokio::try_join!(Box::pin(self.play_shows()), Box::pin(self.play_festivals())).map(drop)
    }

    async fn play_festivals(&self) -> Result<()> {
        for number in 0..usize::MAX {
            let mut festival = Festival::open(&self.actor, number).await?;
            festival.play(&self.actor).await.with_context(|| format!("{festival:?}"))?;
            self.festivals.borrow_mut().push(festival);
            if !self.actor.turn(20..80).await {
                break;
            }
        }
        Ok(())
    }

    /// One sale after another.
    async fn play_shows(&self) -> Result<()> {
        loop {
            let name = format!("aside{MISHAP}{}", self.sales.borrow().len());
            let (show, mut raffle) = tokio::try_join!(Show::open(&self.actor, &name), Raffle::open(&self.actor, &name))?;
            let skus = [&show.sale, &show.goods[0], &show.goods[2], &raffle.sku].map(String::clone);
            let pauses = try_join_all((0..OPERATORS).map(|_| self.pause_some(&skus)));
            let hall = Box::pin(hall::play(&self.actor, self.sales.borrow().len()));
            let bots = Box::pin(bots::play(&self.actor, self.sales.borrow().len()));
            tokio::try_join!(Box::pin(show.play(self)), Box::pin(raffle.play(self)), hall, bots, pauses)?;
            self.sales.borrow_mut().push((show, raffle));
            if !self.actor.turn(0..50).await {
                return Ok(());
            }
        }
    }

    /// Every hold ends once nothing is paused. A late attempt may have paused a SKU again.
    pub(crate) async fn settle(&self) -> Result<()> {
        let festivals = self.festivals.borrow().clone();
        try_join_all(festivals.into_iter().map(|festival| festival.settle(&self.actor))).await?;
        let skus: Vec<String> =
            self.sales.borrow().iter().flat_map(|(show, raffle)| show.goods.iter().chain([&raffle.sku]).cloned()).collect();
        // A basket waits for all of its SKUs, so each pass resumes them all.
        let have_ended = async || {
            let mut held = Vec::new();
            for sku in &skus {
                let audit = self.actor.must(&audit(sku)).await?;
                if audit["held"] != 0 {
                    self.halt(paths::RESUME, sku).await?;
                    held.push(audit);
                }
            }
            ensure!(held.is_empty(), "I43: the holds do not end after their pauses: {held:?}");
            Ok(())
        };
        self.actor.eventually(have_ended).await
    }

    pub(crate) async fn check(&self, node: u64, feed: &Feed) -> Result<()> {
        let acts = keys::all_acts(&self.actor, node).await?;
        let (halts, end) = (Halts::of(&acts), (feed.end, feed.end_ms));
        let gaps = holdfast_client::oracle::Gaps::of(&self.actor.recorder.book().history, &feed.ledger);
        let mut seen = judge::judge(&self.heard.borrow(), &halts, (&feed.mishaps, gaps), end)?;
        let shows: Vec<String> = self.sales.borrow().iter().map(|(show, _)| show.sale.clone()).collect();
        for show in &shows {
            refunds::check_records(show, &feed.mishaps, &call_offs::records(&self.actor, node, show, feed.end).await?)?;
        }
        let festivals = self.festivals.borrow().clone();
        for festival in &festivals {
            seen.extend(festival.check(&self.actor, node, &acts, feed).await.with_context(|| format!("{festival:?}"))?);
        }
        self.actor.count_once(&seen);
        let raffles: Vec<Raffle> = self.sales.borrow().iter().map(|(_, raffle)| raffle.clone()).collect();
        for raffle in &raffles {
            raffle.check(&self.actor, node, &acts, feed).await.with_context(|| raffle.sku.clone())?;
        }
        Ok(())
    }

    async fn pause_some(&self, skus: &[String]) -> Result<()> {
        for _ in 0..PAUSES {
            let sku = self.actor.any(skus);
            self.actor.pause(0..35).await;
            if self.halt(paths::PAUSE, sku).await? {
                self.actor.prove("a pause");
                self.actor.pause(2..25).await;
                self.halt(paths::RESUME, sku).await?;
            }
        }
        Ok(())
    }

    /// Pauses, resumes or calls off. False if that is refused because of a call-off.
    async fn halt(&self, path: &str, sku: &str) -> Result<bool> {
        let request = Request::new("POST", paths::fill(path, sku)).admin();
        let answer = self.actor.insist_hastily(&request).await?;
        if path != paths::CALL_OFF && answer.is("sale-rule") && answer.body.contains("called-off") {
            return Ok(false);
        }
        let shown: SkuInfo = answer.expect(200).context(request.path)?;
        let verb = path.rsplit('/').next().unwrap_or_default();
        self.heard.borrow_mut().acts.push((format!("sku {verb} {sku}"), shown));
        Ok(true)
    }

    /// A stock job closes and opens a SKU that is called off, which must stay so.
    async fn close_and_open(&self, sku: &str) -> Result<()> {
        self.actor.must(&close(sku)).await?;
        let open = Request::new("POST", paths::fill(paths::OPEN, sku)).admin().keyed(sku);
        let was_upgraded = is_upgraded(&self.actor).await?;
        let mut answer = self.actor.insist_hastily(&open).await?;
        if answer.is("sale-rule") && answer.body.contains("called-off") {
            answer = self.actor.insist_hastily(&Request { body: json!(OpenSku::only_close()).to_string(), ..open }).await?;
        } else {
            ensure!(!was_upgraded, "I49: a plain opening in the call-off of {sku} gets {answer:?}");
        }
        let shown: SkuInfo = answer.expect(200)?;
        ensure!(shown.halt.is_some(), "I49: a stock job ends the call-off of {sku}");
        self.actor.count("a stock job after a call-off");
        Ok(())
    }

    /// The second one must keep the index of the first.
    async fn call_off(&self, sku: &str) -> Result<()> {
        self.halt(paths::CALL_OFF, sku).await?;
        self.halt(paths::CALL_OFF, sku).await.map(|_| self.actor.count("a call-off"))
    }
}
