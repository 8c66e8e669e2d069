//! A line over a sale, whose buyers choose among its sizes. Some lose, and must learn it. Then more units arrive, and some win after all.
//! If it lapses, some buy outright, some leave, and the units arrive meanwhile. The oracle's [`ChoiceLine`] judges it.

use std::cell::RefCell;

use anyhow::{Context, Result, anyhow, ensure};
use futures_util::future::try_join_all;
use holdfast_client::api::{LinePlace, paths};
use holdfast_client::draw::Shuffle;
use holdfast_client::oracle::ChoiceLine;
use serde_json::json;

use super::{Joiner, Line};
use crate::closing::Feed;
use crate::{Actor, NO_LIMIT, Request, Ware};

/// The end of each SKU's name and of its sale's, and its stock in a line with a pace and in one that lapses. The first two are sales.
const SKUS: [(&str, Option<&str>, [u64; 2]); 6] = [
    ("", None, [12, 6]),
    ("-wide", Some(""), [6, 3]),
    ("-wide-41", Some("-wide"), [4, 2]),
    ("-wide-42", Some("-wide"), [4, NO_LIMIT]),
    ("-slim-41", Some(""), [1, 1]),
    ("-slim-42", Some(""), [7, 2]),
];
const SALES: usize = 2;

/// Most units of a place, and of a buyer.
const MOST: u32 = 2;

#[derive(Debug)]
pub(crate) struct Choices {
    line: Line,
    heard: RefCell<ChoiceLine>,
    /// Those who stay.
    buyers: Vec<Joiner>,
    /// Whether waiting buyers append choices, and winners change their offers.
    changes: bool,
}

impl Choices {
    pub(crate) async fn open(actor: &Actor, number: u64, changes: bool) -> Result<Self> {
        let line = Line::new(actor, if changes { "choosy" } else { "drop" }, number, !changes && actor.one_in(2));
        let (mut heard, mut wares) = (ChoiceLine::default(), Vec::new());
        let name = |end: &str| format!("{}{end}", line.sku);
        for (end, sale, stocks) in SKUS {
            let (sku, sale, stock) = (name(end), sale.map(name), stocks[usize::from(line.lapses)]);
            heard.sku(&sku, stock, sale.as_deref());
            let ware = if wares.len() < SALES { Ware::sale(sku, stock).limit(MOST) } else { Ware::goods(sku, stock, line.offer_ms()) };
            wares.push(sale.as_deref().into_iter().fold(ware, Ware::under));
        }
        if !line.lapses {
            heard.pace();
        }
        actor.stock(&wares).await?;
        line.set(actor, MOST).await?;
        Ok(Self { line, heard: heard.into(), buyers: Vec::new(), changes })
    }

    pub(crate) async fn play(&mut self, actor: &Actor) -> Result<()> {
        let coming = try_join_all((0..if self.line.lapses { 16 } else { 24 }).map(|number| self.come(actor, number)));
        let meanwhile = async {
            actor.pause(50..70).await;
            if self.line.lapses { self.restock(actor, 1).await } else { Ok(0) }
        };
        let (buyers, _, restocked_at) = tokio::try_join!(coming, self.line.draw(actor), meanwhile)?;
        let restocked_at = if self.line.lapses { restocked_at } else { self.restock(actor, MOST.into()).await? };
        self.buyers = try_join_all(buyers.into_iter().flatten().map(|buyer| self.follow(actor, buyer, restocked_at))).await?;
        actor.holds_end(&self.line.sku).await
    }

    async fn come(&self, actor: &Actor, number: u32) -> Result<Option<Joiner>> {
        let (line, buyer, quantity) = (&self.line, self.line.buyer(number), actor.number(0..=MOST).max(1));
        let mut choices = actor.shuffled(SKUS[SALES..].iter().map(|(end, ..)| format!("{}{end}", line.sku)));
        choices.truncate(actor.number(0..=choices.len()).max(1));
        self.heard.borrow_mut().wish(&buyer, quantity, &choices);
        let wish = json!({ "quantity": quantity, "choices": choices, "confirm": line.lapses && number.is_multiple_of(3) });
        let joiner = Joiner::join(actor, &line.arrival(actor, number, wish).await).await?;
        let LinePlace { place, choices: shown, .. } = &joiner.shown;
        ensure!((place.quantity, shown) == (quantity, &choices), "{buyer} wants {quantity} of {choices:?}: {joiner:?}");
        if line.lapses && number % 8 == 7 {
            // Whatever comes of it, the feed must show a fair line for the others.
            return actor.insist(&joiner.request("DELETE")).await.map(|_| None);
        }
        self.heard.borrow_mut().joined(&buyer, place.ticket, place.index);
        let joiner = if self.changes && actor.one_in(2) { self.append(actor, joiner).await? } else { joiner };
        self.follow(actor, joiner, 0).await.map(Some)
    }

    /// Adds other goods to the choices of a place, unless it is served first.
    async fn append(&self, actor: &Actor, mut buyer: Joiner) -> Result<Joiner> {
        actor.pause(0..40).await;
        let others = SKUS[SALES..].iter().map(|(end, ..)| format!("{}{end}", self.line.sku));
        let Some(added) = actor.shuffled(others).into_iter().find(|goods| !buyer.shown.choices.contains(goods)) else { return Ok(buyer) };
        let choices = [&buyer.shown.choices[..], std::slice::from_ref(&added)].concat();
        let change = Request::post(paths::fill(paths::PLACE_CHOICES, &buyer.shown.place.id), &json!({ "choices": choices }));
        let answer = actor.insist(&change.by(buyer.token.as_deref())).await?;
        if !answer.is("place-state") {
            buyer.shown = answer.expect(200)?;
            ensure!(buyer.shown.choices == choices, "I6: {choices:?} have become {buyer:?}");
            self.heard.borrow_mut().appended(&buyer.shown.place.buyer, &added, buyer.shown.place.index);
            actor.count("a choice appended");
        }
        Ok(buyer)
    }

    async fn follow(&self, actor: &Actor, mut buyer: Joiner, from: u64) -> Result<Joiner> {
        // A node that is behind may still show the place without an appended choice.
        let known = if self.changes { buyer.shown.place.index } else { 0 };
        let waits = |LinePlace { place, is_final, .. }: &LinePlace| {
            if place.index < known {
                return;
            }
            self.heard.borrow_mut().waits(&place.buyer, place.ticket, place.index, *is_final);
            actor.count(if *is_final { "a place read as lost" } else { "a place read as waiting" });
        };
        let choices = buyer.shown.choices.clone();
        buyer.learn_result(actor, from.max(known), waits).await?;
        ensure!(buyer.shown.choices == choices, "I6: {choices:?} have become {buyer:?}");
        if self.changes {
            let goods: Vec<String> = SKUS[SALES..].iter().map(|(end, ..)| format!("{}{end}", self.line.sku)).collect();
            buyer.change_offer(actor, (&goods, &[]), |_, _, _| {}).await?;
            buyer.decide_newest(actor).await?;
        } else if !self.line.lapses {
            buyer.decide(actor).await?;
        }
        Ok(buyer)
    }

    /// Adds units to the scarcest size and to the sale. Returns the index of the last.
    async fn restock(&self, actor: &Actor, units: i64) -> Result<u64> {
        let mut index = None;
        for sku in actor.shuffled(["-slim-41", ""].map(|end| format!("{}{end}", self.line.sku))) {
            actor.pause(0..20).await;
            index = actor.must(&actor.delivery(&sku, units, &sku)).await?["index"].as_u64();
        }
        index.context("an adjustment without an index")
    }

    /// The feed shows a fair sale. Where all places are known, the board adds up, and the node tells each buyer the same result.
    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        let shown = self.line.board_when(actor, Some(node), |board| board.index >= feed.end).await?;
        let (board, shuffle) = (&shown.board, shown.board.draw.as_ref().and_then(Shuffle::of));
        let winners = self.heard.borrow().judge(shuffle.as_ref(), &feed.aside);
        let winners = winners.map_err(|wrong| anyhow!("{:?}: {}", wrong.invariant, wrong.told))?;
        ensure!(shown.choices.len() == SKUS.len() - SALES, "the board lacks a choice: {shown:?}");
        if self.line.lapses {
            return Ok(());
        }
        let losers: Vec<&Joiner> = self.buyers.iter().filter(|buyer| !winners.contains(&buyer.shown.place.ticket)).collect();
        let counts = [board.joined, board.served, board.waiting].map(|count| count as usize);
        ensure!(counts == [self.buyers.len(), winners.len(), losers.len()], "the board differs from the feed: {shown:?}");
        for choice in &shown.choices {
            let waiting = losers.iter().filter(|loser| loser.shown.choices.contains(&choice.sku)).count();
            let is_true = choice.waiting as usize == waiting && choice.held == 0 && (choice.is_final || waiting == 0);
            ensure!(is_true, "I17: {waiting} buyers wait in vain for {choice:?}");
        }
        for buyer in &self.buyers {
            let (now, LinePlace { place, choices, .. }): (LinePlace, _) = (actor.get(&buyer.request("GET").at(node)).await?, &buyer.shown);
            // A place no longer shows a returned order that is forgotten.
            let goods = place.order.as_ref().and_then(|order| order.lines.first()).map(|line| &line.sku).or(buyer.shown.goods.as_ref());
            let is_same =
                (now.place.ticket, now.place.status, &now.choices, now.goods.as_ref()) == (place.ticket, place.status, choices, goods);
            ensure!(is_same && now.is_final != winners.contains(&place.ticket), "I6: {:?} has become {now:?}", buyer.shown);
        }
        Ok(())
    }
}
