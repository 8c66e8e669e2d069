//! A line for one unit, which a bot wins. The merchant finds the bots by their tag, removes them, releases the offer and posts a notice.

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{LineBoard, PlacePage, PlaceStatus, TagGroups, paths};
use holdfast_client::oracle::Step;
use serde_json::json;

use super::raffle::is_refused_as_removed;
use crate::buyer::change;
use crate::limits::LONG_HOLD_MS;
use crate::lines::Joiner;
use crate::{Actor, Request, Ware};

const TAGS: [&str; 3] = ["farm", "farm", "home"];
const NOTICE: &str = "Bots were removed.";

pub(super) async fn play(actor: &Actor, number: usize) -> Result<()> {
    let sku = format!("aside-bots-{number}");
    let path = |path| paths::fill(path, &sku);
    actor.create(&Ware::goods(&sku, 1, LONG_HOLD_MS)).await?;
    actor.must(&Request::with("PUT", path(paths::LINE), &json!({ "order": "arrival" })).admin()).await?;
    let joins = [0, 1, 2].map(|at: usize| Request::post(path(paths::LINE), &json!({ "buyer": format!("{sku}-{at}"), "tag": TAGS[at] })));
    for join in &joins {
        Joiner::join(actor, join).await?;
    }
    let find = async || {
        let page: PlacePage = actor.get(&Request::get(format!("{}?tag=farm", path(paths::PLACES))).admin()).await?;
        ensure!(page.places.iter().map(|shown| shown.place.ticket).eq([0, 1]), "I6: the bots' tag has {page:?}");
        Ok(page.places)
    };
    let bots = actor.eventually(find).await?;
    let buyers: Vec<&str> = bots.iter().map(|bot| &*bot.place.buyer).collect();
    actor.must(&Request::post(path(paths::REMOVALS), &json!({ "buyers": buyers })).admin()).await?;
    actor.must(&change(bots[0].order_id.as_ref().context("I18: the first has no offer")?, Step::Release, &json!({}))).await?;
    actor.must(&Request::with("PUT", path(paths::NOTICE), &json!({ "text": NOTICE })).admin()).await?;
    actor.pause(0..40).await;
    for join in &joins[..2] {
        let answer = actor.insist(join).await?;
        ensure!(is_refused_as_removed(&answer), "I46: {join:?} of a removed bot gets {answer:?}");
    }
    let fan = Joiner::join(actor, &joins[2]).await?.shown.place;
    ensure!((fan.ticket, fan.status) == (2, PlaceStatus::Served), "I18: the bot's unit does not reach {fan:?}");
    let is_shown = async || {
        let board: LineBoard = actor.get(&Request::get(path(paths::LINE))).await?;
        ensure!(board.notice.as_ref().is_some_and(|notice| notice.text == NOTICE), "I6: the notice is lost: {board:?}");
        let left: TagGroups = actor.get(&Request::get(path(paths::TAGS)).admin()).await?;
        ensure!(left.groups.iter().map(|group| (&*group.tag, group.served)).eq([("home", 1)]), "I46: the groups are {left:?}");
        Ok(())
    };
    actor.eventually(is_shown).await?;
    actor.count("a served bot kept out");
    Ok(())
}
