//! A sale with a line for each phase, all set in advance: a presale of some goods, and the public sale, which ends as a waiting list. Then
//! paid orders are cancelled, and the line is ended and set again. A fault may outlast a whole phase.
//!
//! An unanswered call may arrive late. So a line is ended only if the call that set it was answered at once, and is set again only if the
//! call that ended it was.
//!
//! | module | holds |
//! |---|---|
//! | `buyer` | what a buyer does, and which answers she must get |
//! | `judge` | the feed against the terms and the places |

mod buyer;
mod judge;

use std::ops::Range;

use anyhow::{Result, ensure};
use futures_util::future::{join_all, try_join_all};
use holdfast_client::api::{LineBoard, OrderInfo, SaleState, Time, paths};
use holdfast_client::oracle::Step;
use serde_json::{Value, json};

use self::buyer::Buyer;
use super::{Line, Turns};
use crate::buyer::change;
use crate::closing::Feed;
use crate::limits::LONG_HOLD_MS;
use crate::{Actor, Answer, Request, Ware};

const PRESALE: &str = "fans";

/// The end of the name and the stock of all goods. The presale does not sell the last.
const GOODS: [(&str, u32); 3] = [("-front", 3), ("-middle", 4), ("-back", 6)];

/// The most units of the sale and of its presale.
const CAPACITY: u32 = 11;
const PRESALE_UP_TO: u32 = 5;

/// The same for one buyer. A place may ask for the lower number.
const LIMIT: u32 = 3;
const PRESALE_LIMIT: u32 = 2;

/// The first buyers are fans.
const BUYERS: u32 = 16;
const FANS: u32 = 7;

/// Further buyers, who order without joining.
const PUSHERS: u32 = 8;

/// Orders that are cancelled for the waiting list, and again for the last line.
const CANCELS: usize = 2;

/// Names a line of the sale.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Period {
    Presale,
    Public,
    /// After the public line has ended.
    Again,
}

/// The terms of one line. Times are milliseconds of cluster time.
#[derive(Debug)]
struct Terms {
    period: Period,
    line: Line,
    joins_at: u64,
    draw_at: Option<u64>,
    hours: Range<u64>,
    /// What it sells, best first, each with its stock.
    goods: Vec<(String, u32)>,
    ceiling: u32,
    limit: u32,
}

#[derive(Debug)]
pub(crate) struct Phases {
    sku: String,
    is_presale_drawn: bool,
    /// `None` if the run ended before the upgrade, or a fault outlasted the time of a draw.
    sold: Option<Sold>,
}

/// What the buyers and the merchant of one sale have heard.
#[derive(Debug)]
struct Sold {
    /// By period.
    terms: [Terms; 3],
    buyers: Vec<Buyer>,
    /// The last board of the public line.
    public: LineBoard,
    /// An index between the end of that line and the beginning of the next.
    ended: Option<u64>,
}

impl Phases {
    pub(crate) async fn open(actor: &Actor, number: u64) -> Result<Self> {
        let sku = format!("aside-phases-{number}");
        let mut wares = vec![Ware::sale(&sku, CAPACITY.into()).limit(LIMIT)];
        wares.extend(GOODS.map(|(end, stock)| Ware::goods(format!("{sku}{end}"), stock.into(), LONG_HOLD_MS).under(&sku)));
        actor.stock(&wares).await?;
        Ok(Self { sku, is_presale_drawn: number % 2 == 1, sold: None })
    }

    pub(crate) async fn play(&mut self, actor: &Actor) -> Result<()> {
        while !self.is_upgraded(actor).await? {
            actor.count("a presale's line refused before the upgrade");
            if !actor.turn(5..25).await {
                return Ok(());
            }
        }
        let terms = self.draw_terms(actor, actor.now_ms().await?);
        let Some(may_end) = self.set_phases(actor, &terms).await? else {
            actor.count("a fault outlasted the time of a draw");
            return Ok(());
        };
        let coming = try_join_all((0..BUYERS).map(|number| Buyer::come(actor, &terms, number)));
        let (buyers, _) = tokio::join!(coming, join_all((BUYERS..BUYERS + PUSHERS).map(|number| push_in(actor, &terms[1], number))));
        let (buyers, line) = (buyers?, &terms[1].line);

        let shown = line.board_when(actor, None, |_| true).await?;
        let has_list = shown.waiting_list.is_some_and(|list| list.began_at.is_some());
        ensure!(has_list || shown.board.available + shown.board.held > 0, "I54: no waiting list follows the sell-out: {shown:?}");
        let mut paid = actor.shuffled(buyers.iter().filter(|buyer| buyer.is_settled).flat_map(|buyer| buyer.paid.clone()));
        let from = cancel_some(actor, &mut paid).await?.max(shown.board.index);
        // The roll may come from a node that is behind.
        let (public, _) = actor.eventually(async || line.examine(actor, None, from, None).await).await?;

        let sold = self.sold.insert(Sold { terms, buyers, public, ended: None });
        if may_end { Box::pin(sold.sell_again(actor, &mut paid)).await } else { Ok(()) }
    }

    /// Asks for the line of a presale that never exists, so that a late attempt changes nothing.
    async fn is_upgraded(&self, actor: &Actor) -> Result<bool> {
        let path = format!("{}?presale=none", paths::fill(paths::LINE, &self.sku));
        let answer = actor.insist(&Request::with("PUT", path, &json!({ "order": "arrival" })).admin()).await?;
        let problem: Value = serde_json::from_str(&answer.body)?;
        ensure!(problem["rule"] == "level" || problem["rule"] == "unknown-presale", "the line of an unknown presale gets {answer:?}");
        Ok(problem["rule"] != "level")
    }

    /// Each phase opens before its draw. The presale also opens before its queue can be joined, and ends before the public sale.
    fn draw_terms(&self, actor: &Actor, now_ms: u64) -> [Terms; 3] {
        let at = |percent: u64| now_ms + actor.share_ms(percent);
        let ranking = actor.shuffled(GOODS.map(|(end, stock)| (format!("{}{end}", self.sku), stock)));
        let terms = |period: Period, draw_at: Option<u64>| Terms {
            period,
            line: Line {
                sku: self.sku.clone(),
                presale: (period == Period::Presale).then_some(PRESALE),
                turns: if draw_at.is_some() { Turns::Draw } else { Turns::Arrival },
                lapses: false,
            },
            joins_at: at(30),
            draw_at,
            hours: at(75)..u64::MAX,
            goods: ranking.clone(),
            ceiling: CAPACITY,
            limit: LIMIT,
        };
        let mut presale = Terms {
            joins_at: at(if self.is_presale_drawn { 10 } else { 35 }),
            hours: at(25)..at(65),
            ceiling: PRESALE_UP_TO,
            limit: PRESALE_LIMIT,
            ..terms(Period::Presale, self.is_presale_drawn.then_some(at(35)))
        };
        presale.goods.retain(|(goods, _)| !goods.ends_with(GOODS[2].0));
        [presale, terms(Period::Public, actor.one_in(2).then_some(at(80))), terms(Period::Again, None)]
    }

    /// Returns whether the public line was set at the first attempt. `None` if it is too late for a draw.
    async fn set_phases(&self, actor: &Actor, [presale, public, _]: &[Terms; 3]) -> Result<Option<bool>> {
        let told = json!({
            "name": PRESALE, "opens_at": Time(presale.hours.start), "closes_at": Time(presale.hours.end), "goods": presale.names(),
            "up_to": presale.ceiling, "per_buyer_limit": presale.limit,
        });
        let hours = json!({ "opens_at": Time(public.hours.start), "presales": [told], "any_name": true });
        let patch = Request::with("PATCH", paths::fill(paths::SKU, &self.sku), &hours).admin();
        actor.must(&Request { if_match: Some("*".into()), ..patch }).await?;
        let ranking = public.names();
        let (early, own) = tokio::try_join!(presale.set(actor, &ranking), public.set(actor, &ranking))?;
        for answer in [&early, &own] {
            ensure!(answer.is_ok() || answer.body.contains("\"/draw_at\""), "a line is not set: {answer:?}");
        }
        Ok((early.is_ok() && own.is_ok()).then_some(own.is_first))
    }

    /// The node still proves the presale's draw, and its feed shows a fair sale.
    pub(crate) async fn check(&self, actor: &Actor, node: u64, feed: &Feed) -> Result<()> {
        let Some(sold) = &self.sold else { return Ok(()) };
        let line = &sold.terms[0].line;
        line.board_when(actor, Some(node), |board| board.state == SaleState::Closed).await?;
        let (presale, _) = line.examine(actor, Some(node), feed.end, None).await?;
        let mut seen = judge::judge(sold, &presale, &feed.aside)?;
        seen.extend(presale.board.draw.filter(|draw| draw.drawn > Some(1)).map(|_| "a draw verified after its presale"));
        actor.count_once(&seen);
        Ok(())
    }
}

impl Terms {
    fn names(&self) -> Vec<&str> {
        self.goods.iter().map(|(goods, _)| goods.as_str()).collect()
    }

    async fn set(&self, actor: &Actor, ranking: &[&str]) -> Result<Answer> {
        let mut terms = json!({ "order": "arrival", "max_quantity": PRESALE_LIMIT, "joins_at": Time(self.joins_at), "ranking": ranking });
        if let Some(at) = self.draw_at {
            (terms["order"], terms["draw_at"], terms["any_name"]) = ("draw".into(), json!(Time(at)), true.into());
        }
        if self.period == Period::Public {
            terms["waiting_list"] = json!({});
        }
        actor.insist(&Request::with("PUT", self.line.path_to(""), &terms).admin()).await
    }
}

impl Sold {
    /// Ends the public line and sets another. Some of the old buyers join it, and more units come back.
    async fn sell_again(&mut self, actor: &Actor, paid: &mut Vec<String>) -> Result<()> {
        let terms = &self.terms[2];
        let end = actor.insist(&Request::new("DELETE", terms.line.path()).admin()).await?;
        let ended: LineBoard = end.expect(200)?;
        if !end.is_first {
            return Ok(());
        }
        self.ended = Some(ended.board.index);
        let next: LineBoard = terms.set(actor, &terms.names()).await?.expect(200)?;
        ensure!(ended.board.ended && !next.board.ended && next.number > ended.number, "I54: {ended:?} is followed by {next:?}");
        let returning = self.buyers.iter_mut().step_by(3).map(|buyer| buyer.enter(actor, terms));
        for joiner in try_join_all(returning).await?.into_iter().flatten() {
            ensure!(joiner.shown.line_number == next.number, "I54: {joiner:?} is not in the new line");
        }
        cancel_some(actor, paid).await.map(drop)
    }
}

/// Orders without a place. The feed shows what came of it.
async fn push_in(actor: &Actor, terms: &Terms, number: u32) {
    actor.pause(15..90).await;
    let (buyer, lines) = (terms.line.buyer(number), json!([{ "sku": actor.any(&terms.goods).0, "quantity": 1 }]));
    let order = Request::post(paths::ORDERS, &json!({ "buyer": buyer, "lines": lines, "confirm": true, "presale": PRESALE })).keyed(&buyer);
    if actor.attempt(actor.driver.pick(actor), &order).await.is_ok_and(|answer| answer.is("in-line")) {
        actor.count("an order past a line refused");
    }
}

/// Returns an index by which the orders are cancelled.
async fn cancel_some(actor: &Actor, paid: &mut Vec<String>) -> Result<u64> {
    let mut index = 0;
    for id in paid.split_off(paid.len().saturating_sub(CANCELS)) {
        index = actor.get::<OrderInfo>(&change(&id, Step::Cancel, &json!({ "any_age": true }))).await?.index;
    }
    Ok(index)
}
