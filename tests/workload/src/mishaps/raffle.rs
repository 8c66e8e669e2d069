//! A draw whose offers all lapse. Its sale is put off, and in the end called off. Some of its buyers are removed: half of them try to join
//! again, and the removal of the others is taken back, before the draw or after it.

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{
    Act, ChangeEvent, Draw, FeedChange, LineBoard, LinePlace, Place, PlaceStatus, RemovalResult, Removals, RollPage, SkuInfo, TicketFate,
    Time, paths,
};
use holdfast_client::draw::{Examiner, Shuffle};
use serde_json::json;

use super::{HOLD, Mishaps};
use crate::closing::Feed;
use crate::limits::{HOLDS_SWEPT_WITHIN_MS, LONG_HOLD_MS};
use crate::lines::Joiner;
use crate::{Actor, Answer, Request, Ware};

const STOCK: u64 = 3;
const BUYERS: usize = 12;
const REMOVED: usize = 6;

#[derive(Clone, Debug)]
pub(super) struct Raffle {
    pub(super) sku: String,
    /// As it was created: the opening, the closing time, and those of the presale.
    hours: [u64; 4],
    /// As it was set.
    draw: Draw,
    /// The opening that was asked for, and whether that was acknowledged.
    put_off: (u64, bool),
    entrants: Vec<Entrant>,
}

/// An acknowledged place.
#[derive(Clone, Debug)]
struct Entrant {
    place: Place,
    /// Whether a removal has found it without a live order.
    is_removed: bool,
    /// What taking that back did.
    undone: Option<RemovalResult>,
}

impl Raffle {
    pub(super) async fn open(actor: &Actor, name: &str) -> Result<Self> {
        let (sku, now_ms) = (format!("{name}-raffle"), actor.now_ms().await?);
        let hours = [now_ms + actor.share_ms(30), now_ms + LONG_HOLD_MS, now_ms, now_ms + actor.share_ms(20)];
        let presales = json!([{ "name": "fans", "opens_at": Time(hours[2]), "closes_at": Time(hours[3]) }]);
        let ware = Ware::goods(&sku, STOCK, actor.share_ms(HOLD)).with("presales", presales).with("any_name", true);
        actor.create(&ware.with("opens_at", json!(Time(hours[0]))).with("closes_at", json!(Time(hours[1])))).await?;
        // A fault may last beyond the time of the draw.
        let set = async || {
            let terms = json!({ "order": "draw", "draw_at": Time(actor.now_ms().await? + actor.share_ms(35)), "any_name": true });
            actor.get::<LineBoard>(&Request::with("PUT", line(&sku), &terms).admin()).await
        };
        let draw = actor.eventually(set).await?.board.draw.context("no draw")?;
        Ok(Self { sku, hours, draw, put_off: (0, false), entrants: Vec::new() })
    }

    pub(super) async fn play(&mut self, run: &Mishaps) -> Result<()> {
        let actor = &run.actor;
        let lasts = async {
            actor.pause(80..100).await;
            Ok(())
        };
        let (entrants, put_off, ()) = tokio::try_join!(self.come_and_go(actor), self.put_off(actor), lasts)?;
        (self.entrants, self.put_off) = (entrants, put_off);
        run.call_off(&self.sku).await?;
        let late = actor.insist(&self.joining(&format!("{}-late", self.sku))).await?;
        ensure!(late.is("closed"), "I45: a join after a call-off gets {late:?}");
        actor.count("a join refused after a call-off");
        Ok(())
    }

    fn joining(&self, buyer: &str) -> Request {
        Request::post(line(&self.sku), &json!({ "buyer": buyer }))
    }

    async fn put_off(&self, actor: &Actor) -> Result<(u64, bool)> {
        actor.pause(10..45).await;
        let to_ms = actor.now_ms().await?.max(self.hours[0]) + actor.share_ms(actor.number(8..25));
        let request = Request::post(paths::fill(paths::POSTPONE, &self.sku), &json!({ "opens_at": Time(to_ms) })).admin();
        let answer = actor.insist_hastily(&request).await?;
        ensure!(answer.is_ok() || answer.stamp >= Some(to_ms), "I44: the sale is not put off: {answer:?}");
        actor.count(if answer.is_ok() { "a sale put off" } else { "a fault outlasted the new opening" });
        Ok((to_ms, answer.is_ok()))
    }

    async fn come_and_go(&self, actor: &Actor) -> Result<Vec<Entrant>> {
        let join = async |number: usize| {
            actor.pause(0..18).await;
            Joiner::join(actor, &self.joining(&format!("{}-buyer-{number}", self.sku))).await
        };
        let mut joiners = try_join_all((0..BUYERS).map(join)).await?;
        // A buyer with an unanswered join may have a second ticket.
        joiners.sort_by_key(|joiner| !joiner.is_settled);
        let doomed = joiners.iter().filter(|joiner| joiner.is_settled).count().min(REMOVED);
        let mut all: Vec<Entrant> =
            joiners.into_iter().map(|joiner| Entrant { place: joiner.shown.place, is_removed: false, undone: None }).collect();
        let results = self.remove(actor, &all[..doomed], false).await?;
        for (entrant, result) in all.iter_mut().zip(results) {
            entrant.is_removed = result != RemovalResult::Served;
        }
        let (pardoned, barred) = all[..doomed].split_at_mut(doomed / 2);
        let join_again = async |entrant: &Entrant| {
            actor.pause(0..40).await;
            let answer = actor.insist(&self.joining(&entrant.place.buyer)).await?;
            ensure!(is_refused_as_removed(&answer), "I46: {entrant:?} joins again, and gets {answer:?}");
            actor.count("a removed buyer kept out");
            Ok(())
        };
        let undo = async {
            actor.pause(0..25).await;
            self.remove(actor, pardoned, true).await
        };
        let (results, _) = tokio::try_join!(undo, try_join_all(barred.iter().filter(|entrant| entrant.is_removed).map(join_again)))?;
        for (entrant, result) in pardoned.iter_mut().zip(results) {
            entrant.undone = Some(result);
            actor.count(if result == RemovalResult::Restored { "a removal taken back" } else { "a removal taken back late or twice" });
        }
        Ok(all)
    }

    async fn remove(&self, actor: &Actor, entrants: &[Entrant], undo: bool) -> Result<Vec<RemovalResult>> {
        use RemovalResult::{MayJoin, Removed, Restored, Served, Unchanged};
        if entrants.is_empty() {
            return Ok(Vec::new());
        }
        let buyers: Vec<&str> = entrants.iter().map(|entrant| &*entrant.place.buyer).collect();
        let request = Request::post(paths::fill(paths::REMOVALS, &self.sku), &json!({ "buyers": buyers, "undo": undo })).admin();
        let answer = actor.insist_hastily(&request).await?;
        let Removals { results, .. } = answer.expect(200)?;
        let is_right = |(entrant, result): (&Entrant, &RemovalResult)| match result {
            Removed | Served => !undo,
            Restored => entrant.is_removed,
            MayJoin => undo,
            Unchanged => !answer.is_first,
            _ => false,
        };
        ensure!(results.len() == entrants.len() && entrants.iter().zip(&results).all(is_right), "I46: {request:?} gets {answer:?}");
        Ok(results)
    }

    /// `acts` is the audit log.
    pub(super) async fn check(&self, actor: &Actor, node: u64, acts: &[Act], feed: &Feed) -> Result<()> {
        let done = |what: &str| {
            let begin = format!("{what} {}:", self.sku);
            acts.iter().filter(move |act| act.refused.is_none() && act.act.starts_with(&begin))
        };
        let shown: SkuInfo = actor.get(&Request::get(paths::fill(paths::SKU, &self.sku)).admin().at(node)).await?;
        let offers: Vec<(&ChangeEvent, u32)> = (feed.mishaps.iter())
            .filter_map(|event| match &event.change {
                FeedChange::PlaceServed { sku, ticket, .. } if *sku == self.sku => Some((event, *ticket)),
                _ => None,
            })
            .collect();
        self.check_hours(&shown, done("sku postpone").next(), &offers)?;

        let read_board = async || {
            let shown: LineBoard = actor.get(&Request::get(line(&self.sku)).at(node)).await?;
            ensure!(shown.board.index >= feed.end, "I20: the board stays behind: {shown:?}");
            Ok(shown)
        };
        let board = actor.eventually(read_board).await?;
        let draw = board.board.draw.as_ref().context("I44: the draw is gone")?;
        self.check_draw(draw, &feed.mishaps)?;
        let mut examiner = Examiner::new(&board)?;
        examiner.read(&actor.get::<RollPage>(&Request::get(format!("{}/roll", line(&self.sku))).at(node)).await?)?;
        examiner.finish()?;

        // A removal that arrives after it was taken back removes the buyers again.
        let restored = done("line restore").next().filter(|restore| done("line remove").all(|remove| remove.index < restore.index));
        let is_in_doubt = restored.is_none() && done("line restore").next().is_some();
        for entrant in self.entrants.iter().filter(|entrant| !(is_in_doubt && entrant.undone.is_some())) {
            let now = actor.get(&Request::get(format!("/v1/places/{}", entrant.place.id)).at(node)).await?;
            // A removal leaves a place that has had its offer as it is.
            let is_early = |offer: &ChangeEvent| done("line remove").all(|remove| offer.index < remove.index);
            let had_offer = offers.iter().any(|(offer, ticket)| *ticket == entrant.place.ticket && is_early(offer));
            let entrant = Entrant { is_removed: entrant.is_removed && !had_offer, ..entrant.clone() };
            entrant.check(&now, draw, restored, &offers, &feed.mishaps).with_context(|| format!("{entrant:?} is {now:?}"))?;
        }
        Ok(())
    }

    /// All hours that had not passed have moved together, and no offer was made before the opening.
    fn check_hours(&self, shown: &SkuInfo, put_off: Option<&Act>, offers: &[(&ChangeEvent, u32)]) -> Result<()> {
        let (to_ms, is_acknowledged) = self.put_off;
        ensure!(put_off.is_some() == is_acknowledged, "I27: the audit log has {put_off:?} for {:?}", self.put_off);
        let presale = shown.presales.first();
        let hours = [shown.opens_at, shown.closes_at, presale.map(|it| it.opens_at), presale.and_then(|it| it.closes_at)];
        let [opens, closes, begins, ends] = self.hours;
        let due = put_off.map_or(self.hours, |act| match (act.at.0, to_ms - opens.max(act.at.0)) {
            (now, by) if ends <= now => [to_ms, closes + by, begins, ends],
            (now, by) => [to_ms, closes + by, begins.max(now) + by, ends + by],
        });
        let due = due.map(|ms| Some(Time(ms)));
        ensure!(hours == due, "I44: the hours are {hours:?} instead of {due:?}");
        let opening = |index: u64| if put_off.is_some_and(|act| act.index <= index) { to_ms } else { self.hours[0] };
        let early = offers.iter().find(|(offer, _)| offer.at.0 < opening(offer.index));
        ensure!(early.is_none(), "I44: an offer comes before the opening: {early:?}");
        Ok(())
    }

    /// The draw was made at its time, with its secret.
    fn check_draw(&self, draw: &Draw, feed: &[ChangeEvent]) -> Result<()> {
        let Draw { draw_at, commitment, .. } = &self.draw;
        ensure!((&draw.draw_at, &draw.commitment) == (draw_at, commitment), "I44: {:?} has become {draw:?}", self.draw);
        let drawn = feed.iter().find(|event| matches!(&event.change, FeedChange::LineDrawn { sku, .. } if *sku == self.sku));
        let later = feed.iter().find(|event| event.at.0 > draw_at.0 + HOLDS_SWEPT_WITHIN_MS);
        let is_in_time = drawn.is_some_and(|drawn| drawn.at >= *draw_at && later.is_none_or(|later| drawn.index <= later.index));
        ensure!(is_in_time, "I44: the draw of {draw_at} is {drawn:?}");
        Ok(())
    }
}

impl Entrant {
    /// A removed buyer has got nothing. Any other still has the place, and was not overtaken.
    fn check(
        &self,
        now: &LinePlace,
        draw: &Draw,
        restored: Option<&Act>,
        offers: &[(&ChangeEvent, u32)],
        feed: &[ChangeEvent],
    ) -> Result<()> {
        let Self { place, is_removed, undone } = self;
        ensure!((now.place.ticket, &now.place.receipt) == (place.ticket, &place.receipt), "I44: a place has another ticket");
        let mut waits_from = place.index;
        if *is_removed {
            let restored = undone.map(|_| restored.context("I27: the audit log lacks that a removal was taken back")).transpose()?;
            // Outside the draw its turn decides, and only an answer tells of that.
            let is_back =
                |act: &&Act| if Some(place.ticket) < draw.drawn { act.at < draw.draw_at } else { now.fate != Some(TicketFate::Removed) };
            let Some(back) = restored.filter(is_back) else {
                let order = feed.iter().filter_map(|event| event.change.order()).find(|order| order.buyer == place.buyer);
                ensure!(order.is_none(), "I46: a removed buyer gets {order:?}");
                let is_out = (now.place.status, now.fate) == (PlaceStatus::Left, Some(TicketFate::Removed));
                ensure!(is_out && *undone != Some(RemovalResult::Restored), "I46: a removed place should be over, and be told so");
                return Ok(());
            };
            ensure!(*undone != Some(RemovalResult::MayJoin), "I46: a removal that is taken back in time loses the place");
            waits_from = back.index;
        }
        let (shuffle, served) = (Shuffle::of(draw).context("no seed")?, offers.iter().position(|(_, ticket)| *ticket == place.ticket));
        let mut before = offers[..served.unwrap_or(offers.len())].iter().filter(|(offer, _)| offer.index > waits_from);
        let passing = before.find(|(_, ticket)| shuffle.rank(*ticket) > shuffle.rank(place.ticket));
        ensure!(passing.is_none(), "I44: a place is overtaken by {passing:?}");
        let is_right = if served.is_some() {
            now.place.status == PlaceStatus::Served
        } else {
            now.place.status == PlaceStatus::Waiting && now.is_final
        };
        ensure!(is_right, "I44: a place is lost, or not final after the call-off");
        Ok(())
    }
}

fn line(sku: &str) -> String {
    format!("/v1/skus/{sku}/line")
}

pub(super) fn is_refused_as_removed(answer: &Answer) -> bool {
    answer.is("place-state") && answer.body.contains("\"rule\":\"removed\"")
}
