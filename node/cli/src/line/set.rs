//! `holdfast line set`: creates or changes a line.

use clap::Args;
use holdfast_client::api::{BeaconFormat, LineBoard, LineOrder, LineSettings, SkuInfo, SkuKind, Time, TimeError, WaitingListSettings};
use holdfast_client::{Client, LineName};
use holdfast_node_access::drand::{self, Round};

use super::which::{WhichLine, arguments};
use crate::boards::board_if_running;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, word};
use crate::values::{OrNone, or_none, read_millis, read_time, read_word};

const SELL_OUT: &str = "sell-out";

#[derive(Debug, Args)]
pub(super) struct SetArgs {
    #[command(flatten)]
    line: WhichLine,
    /// `arrival` or `draw`. Default: `draw` with --draw-at, otherwise `arrival`.
    #[arg(long, value_parser = read_word::<LineOrder>)]
    order: Option<LineOrder>,
    /// Everyone who joins before this time has the same chance, for example 2026-11-20T11:30:00Z.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    draw_at: Option<Time>,
    /// `drand` lets the round of drand's quicknet decide that is due ten minutes after --draw-at. Any other text describes a public number
    /// that you will enter, which must not be known before then. Default: the cluster draws without a public number.
    #[arg(long, value_name = "TEXT")]
    beacon: Option<String>,
    /// Take the beacon's number in one spelling only: ascending:N (N whole numbers), decimal:N (N digits behind the point), digits:N or
    /// hex:N.
    #[arg(long, value_name = "FORMAT")]
    beacon_format: Option<BeaconFormat>,
    /// How long units are held for a buyer whose turn has come: milliseconds, or a time such as 10m. Default: the hold of the SKU.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    offer_ttl_ms: Option<u64>,
    /// Most places to serve in a second. Default: 0, no limit.
    #[arg(long, value_name = "PLACES")]
    per_second: Option<u32>,
    /// Most units that one place may ask for, up to 16. Default: 1.
    #[arg(long, value_name = "UNITS")]
    max_quantity: Option<u32>,
    /// Most tickets to give out, up to 50,000,000. Default: 1,000,000.
    #[arg(long, value_name = "PLACES")]
    max_places: Option<u32>,
    /// Buyers can join from this time on. Default: `none`, at once.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| or_none(text, read_time))]
    joins_at: Option<OrNone<Time>>,
    /// What a buyer gets who waits for the best that is left: goods or sales, best first. She gets no other goods.
    #[arg(long, value_name = "SKU", num_args = 1..)]
    ranking: Vec<String>,
    /// Rank all goods in order of creation, which is the default.
    #[arg(long, conflicts_with = "ranking")]
    no_ranking: bool,
    /// Turn into a waiting list, in which only buyers who ask to stay keep their places: at the `sell-out`, or not before a time. `none`
    /// removes a list that has not begun.
    #[arg(long, value_name = "WHEN", num_args = 0..=1, default_missing_value = SELL_OUT, value_parser = read_list)]
    waiting_list: Option<OrNone<Option<Time>>>,
    /// How long an offer of the waiting list is held, if that is longer than --offer-ttl-ms: milliseconds, or a time such as 1h.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    waiting_list_offer_ttl_ms: Option<u64>,
    /// Allow a raffle outside mode `keys`, although one person can then join under many names.
    #[arg(long)]
    any_name: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl SetArgs {
    pub(super) async fn send(self) -> Result<LineBoard, Failure> {
        let (client, name) = (self.endpoints.admin_client()?, self.line.name());
        let old = board_if_running(&client, name).await?;
        let (mut line, old_round) = old.map_or_else(|| (LineSettings::default(), None), |board| (board.settings(), Round::of(&board)));
        line.waiting_list = self.list(line.waiting_list)?;
        line.order = self.order.or(self.draw_at.map(|_| LineOrder::Draw)).unwrap_or(line.order);
        let is_draw = line.order == LineOrder::Draw;
        let wants_round = match self.beacon.as_deref() {
            Some(beacon) => beacon == drand::SHORTHAND && self.beacon_format.is_none() && line.beacon != self.beacon,
            None => old_round.is_some() && self.draw_at.is_some_and(|at| Some(at) != line.draw_at),
        };
        if let Some(beacon) = self.beacon.as_deref().filter(|_| line.beacon != self.beacon) {
            // A round and another beacon do not inherit each other's format.
            line.beacon_format = Round::named(beacon).map(|_| drand::FORMAT).or(line.beacon_format.filter(|_| old_round.is_none()));
        }
        line.draw_at = self.draw_at.or(line.draw_at.filter(|_| is_draw));
        line.beacon = self.beacon.or(line.beacon.take().filter(|_| is_draw));
        line.beacon_format = self.beacon_format.or(line.beacon_format.filter(|_| is_draw));
        // The client chooses the round.
        if wants_round && line.draw_at.is_some() {
            (line.beacon, line.beacon_format) = (Some(drand::SHORTHAND.to_owned()), None);
        }
        line.offer_ttl_ms = self.offer_ttl_ms.or(line.offer_ttl_ms);
        line.per_second = self.per_second.or(line.per_second).filter(|places| *places > 0);
        line.max_quantity = self.max_quantity.or(line.max_quantity);
        line.max_places = self.max_places.or(line.max_places);
        line.joins_at = self.joins_at.map_or(line.joins_at, |time| time.0);
        if self.no_ranking || !self.ranking.is_empty() {
            line.ranking = self.ranking;
        }
        line.any_name = self.any_name;
        let board = client.put_line(name, &line).await?;
        if let Some(warning) = late_draw(name, board.board.opens_at, Round::of(&board).map(Round::time).or(line.draw_at)) {
            output::warning(&warning);
        }
        warn_without_limit(&client, name).await;
        warn_of_presales(&client, name.sku).await;
        Ok(board)
    }

    /// The waiting list after the change.
    fn list(&self, old: Option<WaitingListSettings>) -> Result<Option<WaitingListSettings>, Failure> {
        let opens_at = self.waiting_list.map_or(old.map(|list| list.opens_at), |when| when.0);
        if opens_at.is_none() && self.waiting_list_offer_ttl_ms.is_some() {
            return Err(Failure::usage("the queue has no waiting list: add --waiting-list"));
        }
        Ok(opens_at.map(|opens_at| {
            let mut list = old.unwrap_or_default();
            (list.opens_at, list.offer_ttl_ms) = (opens_at, self.waiting_list_offer_ttl_ms.or(list.offer_ttl_ms));
            list
        }))
    }
}

/// Parses when a waiting list begins. The inner `None` is the sell-out.
fn read_list(text: &str) -> Result<OrNone<Option<Time>>, TimeError> {
    or_none(text, |text| (text != SELL_OUT).then(|| read_time(text)).transpose())
}

/// Warns of each presale whose orders would pass the line of its sale. The change is made already, so a failed read is ignored.
pub(crate) async fn warn_of_presales(client: &Client, sale: &str) {
    let board = board_if_running(client, sale.into()).await.ok().flatten();
    for presale in board.map_or_default(|board| board.presales_without_line) {
        output::warning(&format!(
            "warning: the presale {presale} has no queue, so its quickest buyers win. To give it one: holdfast line set {}",
            arguments(LineName::new(sale, Some(&presale)))
        ));
    }
}

/// Warns if the draw is after the sale's opening. That is likely a typo, and the time cannot change once a buyer has joined.
fn late_draw(line: LineName<'_>, opens_at: Option<Time>, draw_at: Option<Time>) -> Option<String> {
    let (opens_at, draw_at) = opens_at.zip(draw_at).filter(|(opens_at, draw_at)| draw_at > opens_at)?;
    Some(format!(
        "warning: the opening is at {opens_at}, but nobody gets a unit before the draw at {draw_at}. Until somebody has \
         joined you can move the draw: holdfast line set {} --draw-at TIME",
        arguments(line)
    ))
}

/// Warns if a sale has no limit per buyer. Without one, a winner can join and win again.
async fn warn_without_limit(client: &Client, LineName { sku: name, presale, .. }: LineName<'_>) {
    let of_presale = |sku: &SkuInfo| sku.presales.iter().find(|it| Some(it.name.as_str()) == presale).and_then(|it| it.per_buyer_limit);
    if client.sku_info(name).await.is_ok_and(|sku| sku.kind == SkuKind::Sale && sku.per_buyer_limit.or(of_presale(&sku)).is_none()) {
        let way_out = format!("holdfast sale set {} --per-buyer-limit UNITS", word(name));
        output::warning(&format!(
            "warning: {name} has no limit per buyer, so a winner can later join and win again. To prevent that: {way_out}"
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_draw_after_the_opening_is_warned_of() {
        let line = LineName::new("a cap", Some("fans"));
        let warning = |opens_at: Option<u64>, draw_at: Option<u64>| late_draw(line, opens_at.map(Time), draw_at.map(Time));
        assert!(warning(Some(5), Some(6)).unwrap().ends_with("holdfast line set 'a cap' --presale fans --draw-at TIME"));
        assert_eq!([warning(Some(5), Some(5)), warning(None, Some(6)), warning(Some(5), None)], [None, None, None]);
    }
}
