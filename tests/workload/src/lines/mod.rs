//! What all sales by line share: the terms, the draw, and a buyer who joins and waits for the result.
//!
//! In a line that *lapses* nobody pays for an offer, and each expires at once. Any other line has offers that last, and a pace so slow that
//! faults come between them.
//!
//! | module | holds |
//! |---|---|
//! | `queue`, `fairness` | a line of one SKU; its judge |
//! | `choices` | a line over a sale |
//! | `offers` | winners who change their offers |
//! | `phases` | a line for each phase of a sale |

mod choices;
mod fairness;
mod offers;
mod phases;
mod queue;

use anyhow::{Result, ensure};
use holdfast_client::api::{Board, LineBoard, LinePlace, PlaceStatus, RollPage, Time};
use holdfast_client::draw::Examiner;
use holdfast_client::oracle::Step;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

pub(crate) use self::choices::Choices;
pub(crate) use self::phases::Phases;
pub(crate) use self::queue::Queue;
use crate::buyer::change;
use crate::limits::{LONG_HOLD_MS, PLACE_READ_EVERY};
use crate::{Actor, Answer, Request};

/// How long an offer is held in a line that lapses.
const LAPSES_AFTER_MS: u64 = 300;

/// The offers that a line with a pace can make in the length of a sale.
const PACE: u64 = 35;

/// What decides the order of a line. Each has all that the one before has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Turns {
    Arrival,
    Draw,
    Beacon,
    /// The beacon has a format.
    Format,
}

#[derive(Debug)]
pub(crate) struct Line {
    pub(crate) sku: String,
    /// `None` for the SKU's own line.
    presale: Option<&'static str>,
    turns: Turns,
    lapses: bool,
}

/// A buyer with an acknowledged place.
#[derive(Debug)]
pub(crate) struct Joiner {
    /// As it was last shown.
    pub(crate) shown: LinePlace,
    token: Option<String>,
    /// Whether every attempt to join was answered. If not, one may arrive late and undo a leave or a release.
    pub(crate) is_settled: bool,
}

impl Line {
    /// Odd ones are drawn.
    pub(crate) fn new(actor: &Actor, name: &str, number: u64, lapses: bool) -> Self {
        let turns = if number % 2 == 1 { *actor.any(&[Turns::Draw, Turns::Beacon, Turns::Format, Turns::Format]) } else { Turns::Arrival };
        Self { sku: format!("aside-{name}-{number}"), presale: None, turns, lapses }
    }

    fn path(&self) -> String {
        format!("/v1/skus/{}/line", self.sku)
    }

    /// The path of an operator's call or a read. `end` is empty, or such as `/roll`.
    fn path_to(&self, end: &str) -> String {
        format!("{}{end}{}", self.path(), self.presale.map_or_default(|name| format!("?presale={name}")))
    }

    fn offer_ms(&self) -> u64 {
        if self.lapses { LAPSES_AFTER_MS } else { LONG_HOLD_MS }
    }

    pub(crate) async fn set(&self, actor: &Actor, max_quantity: u32) -> Result<()> {
        let set = async || {
            let mut terms = json!({ "order": "arrival", "max_quantity": max_quantity });
            if !self.lapses {
                terms["per_second"] = (PACE * 1_000 / actor.share_ms(100)).max(5).into();
            }
            if self.turns >= Turns::Draw {
                // Some buyers come too late.
                let at = Time(actor.now_ms().await? + actor.share_ms(if self.lapses { 35 } else { 60 }));
                (terms["order"], terms["draw_at"], terms["any_name"]) = ("draw".into(), json!(at), true.into());
            }
            if self.turns >= Turns::Beacon {
                terms["beacon"] = "the lottery".into();
            }
            if self.turns == Turns::Format {
                terms["beacon_format"] = if self.lapses { "ascending:3" } else { "decimal:0" }.into();
            }
            let set = actor.insist(&Request::with("PUT", self.path(), &terms).admin()).await?;
            // A fault may have lasted beyond the time of the draw.
            ensure!(set.is_ok() || set.status == 500 || self.turns == Turns::Arrival, "the line is not set: {set:?}");
            Ok(set)
        };
        actor.eventually(set).await?.expect::<Value>(200).map(drop)
    }

    /// Returns when the line serves. Enters the beacon's number once the list is frozen, and then returns the board from before.
    pub(crate) async fn draw(&self, actor: &Actor) -> Result<Option<Board>> {
        let mut frozen = None;
        if self.turns >= Turns::Beacon {
            frozen = Some(self.board_when(actor, None, |board| board.draw.iter().any(|draw| draw.roll.is_some())).await?.board);
            actor.pause(0..15).await;
            let number = format!("{}{}", if self.lapses { "4 8 " } else { "" }, actor.number(9..100));
            let drawn = actor.insist(&Request::post(self.path_to("/draw"), &json!({ "beacon": number })).admin()).await?;
            ensure!(drawn.is_ok() || !drawn.is_first, "the line is not drawn: {drawn:?}");
        }
        match self.board_when(actor, None, |board| board.draw.iter().all(|draw| draw.seed.is_some())).await?.board.draw {
            None => actor.prove("first come"),
            Some(draw) if draw.drawn > Some(1) => actor.prove("a draw"),
            Some(_) => actor.count("a fault kept the buyers out of a draw"),
        }
        Ok(frozen)
    }

    /// A board may be a second old.
    async fn board_when(&self, actor: &Actor, node: Option<u64>, holds: impl Fn(&Board) -> bool) -> Result<LineBoard> {
        let request = Request::get(self.path_to("")).at(node);
        let read = async || {
            let shown: LineBoard = actor.get(&request).await?;
            ensure!(holds(&shown.board), "I20: the line does not get on: {shown:?}");
            Ok(shown)
        };
        actor.eventually(read).await
    }

    /// Reads the board at index `from` or later, and the roll, and recomputes the draw. `frozen` is the board from before its number.
    async fn examine(&self, actor: &Actor, node: Option<u64>, from: u64, frozen: Option<&Board>) -> Result<(LineBoard, RollPage)> {
        let shown = self.board_when(actor, node, |board| board.index >= from).await?;
        let page: RollPage = actor.get(&Request::get(self.path_to("/roll")).at(node)).await?;
        if self.turns >= Turns::Draw {
            let mut examiner = Examiner::new(&shown)?;
            frozen.map_or(Ok(()), |frozen| examiner.compare(&frozen.clone().into()))?;
            examiner.read(&page)?;
            examiner.finish()?;
        }
        Ok((shown, page))
    }

    /// Waits for a buyer to come, and returns their request. Every other one has a token, if the run has keys and a token allows it.
    pub(crate) async fn arrival(&self, actor: &Actor, number: u32, mut wish: Value) -> Request {
        actor.pause(0..70).await;
        let buyer = self.buyer(number);
        let token = actor.token(&buyer, None).filter(|_| number.is_multiple_of(2) && wish["confirm"] != true);
        wish["buyer"] = buyer.into();
        Request::post(self.path(), &wish).by(token.as_deref())
    }

    fn buyer(&self, number: u32) -> String {
        format!("{}-buyer-{number}", self.sku)
    }
}

impl Joiner {
    pub(crate) async fn join(actor: &Actor, request: &Request) -> Result<Self> {
        let answer = actor.insist(request).await?;
        Ok(Self { shown: answer.expect(202)?, token: request.credential.clone(), is_settled: answer.is_first })
    }

    /// A request for its place.
    pub(crate) fn request(&self, method: &str) -> Request {
        Request::new(method, format!("/v1/places/{}", self.shown.place.id)).by(self.token.as_deref())
    }

    /// Reads the place until it is served, or final at `from` or later. `waits` gets each read that shows it as waiting.
    pub(crate) async fn learn_result(&mut self, actor: &Actor, from: u64, waits: impl Fn(&LinePlace)) -> Result<()> {
        self.watch(actor, from, waits).await?;
        let place = &self.shown.place;
        ensure!(matches!(place.status, PlaceStatus::Served | PlaceStatus::Waiting), "a place has ended without an order: {place:?}");
        Ok(())
    }

    /// The same for a place that may end without an order.
    async fn watch(&mut self, actor: &Actor, from: u64, waits: impl Fn(&LinePlace)) -> Result<()> {
        let began = Instant::now();
        loop {
            self.shown = actor.get(&self.request("GET")).await?;
            let LinePlace { place, is_final, .. } = &self.shown;
            let is_waiting = place.status == PlaceStatus::Waiting;
            if is_waiting {
                waits(&self.shown);
            }
            if place.status == PlaceStatus::Served || place.index >= from && (*is_final || !is_waiting) {
                return Ok(());
            }
            ensure!(!actor.driver.is_overdue(began), "I17: neither served nor final: {:?}", self.shown);
            sleep(PLACE_READ_EVERY).await;
        }
    }

    fn decision(&self) -> Step {
        if self.is_settled && self.shown.place.ticket.is_multiple_of(3) { Step::Release } else { Step::Confirm }
    }

    /// Pays for its offer, if it has one. A third of the buyers give it back instead.
    pub(crate) async fn decide(&self, actor: &Actor) -> Result<Option<Answer>> {
        let Some(order) = &self.shown.place.order else { return Ok(None) };
        let answer = actor.insist(&change(&order.id, self.decision(), &json!({}))).await?;
        answer.expect::<Value>(200).map(|_| Some(answer))
    }
}
