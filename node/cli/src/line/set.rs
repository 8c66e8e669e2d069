//! `holdfast line set`: creates or changes a line.

use clap::Args;
use holdfast_client::api::{BeaconFormat, LineBoard, LineOrder, LineSettings, Problem, ProblemType, SkuKind, Time};
use holdfast_client::{Client, ClientError};
use holdfast_node_access::drand::{self, Round};

use crate::endpoints::Endpoints;
use crate::output::{self, word};
use crate::values::{read_time, read_word};

#[derive(Debug, Args)]
pub(super) struct SetArgs {
    /// Name of the SKU, or of a sale that is in no other.
    sku: String,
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
    #[arg(long, value_name = "MS", value_parser = crate::values::read_millis)]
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
    /// Allow a draw outside mode `keys`, although one person can then join under many names.
    #[arg(long)]
    any_name: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl SetArgs {
    pub(super) async fn send(self) -> Result<LineBoard, ClientError> {
        let client = self.endpoints.admin_client()?;
        let (mut line, old_round) = match client.line_board(&self.sku).await {
            Err(error) if error.problem().and_then(Problem::kind) == Some(ProblemType::NoLine) => (LineSettings::default(), None),
            board => board.map(|board| (board.settings(), Round::of(&board)))?,
        };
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
        line.any_name = self.any_name;
        let board = client.put_line(&self.sku, &line).await?;
        if let Some(warning) = late_draw(&self.sku, board.board.opens_at, Round::of(&board).map(Round::time).or(line.draw_at)) {
            output::warning(&warning);
        }
        warn_without_limit(&client, &self.sku).await;
        Ok(board)
    }
}

/// Warns if the draw is after the sale's opening. That is likely a typo, and the time cannot change once a buyer has joined.
fn late_draw(name: &str, opens_at: Option<Time>, draw_at: Option<Time>) -> Option<String> {
    let (opens_at, draw_at) = opens_at.zip(draw_at).filter(|(opens_at, draw_at)| draw_at > opens_at)?;
    Some(format!(
        "warning: the opening of {name} is at {opens_at}, but nobody gets a unit before the draw at {draw_at}. Until somebody has \
         joined you can move the draw: holdfast line set {} --draw-at TIME",
        word(name)
    ))
}

/// Warns if a sale has no limit per buyer. Without one, a winner can join and win again once the cluster has forgotten the first win.
async fn warn_without_limit(client: &Client, name: &str) {
    if client.sku_info(name).await.is_ok_and(|sku| sku.kind == SkuKind::Sale && sku.per_buyer_limit.is_none()) {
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
        let warning = |opens_at: Option<u64>, draw_at: Option<u64>| late_draw("a cap", opens_at.map(Time), draw_at.map(Time));
        assert!(warning(Some(5), Some(6)).unwrap().ends_with("holdfast line set 'a cap' --draw-at TIME"));
        assert_eq!([warning(Some(5), Some(5)), warning(None, Some(6)), warning(Some(5), None)], [None, None, None]);
    }
}
