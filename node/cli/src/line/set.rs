//! `holdfast line set`: creates or changes a line.

use clap::Args;
use holdfast_client::api::{Board, LineOrder, Problem, ProblemType, SetLine, Time};
use holdfast_client::{Client, ClientConfig, ClientError};

use crate::endpoints::Endpoints;
use crate::values::{read_time, read_word};

#[derive(Debug, Args)]
pub(super) struct SetArgs {
    /// Name of the SKU.
    sku: String,
    /// `arrival` or `draw`. Default: `draw` with --draw-at, otherwise `arrival`.
    #[arg(long, value_parser = read_word::<LineOrder>)]
    order: Option<LineOrder>,
    /// Everyone who joins before this time has the same chance, for example 2026-11-20T11:30:00Z.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    draw_at: Option<Time>,
    /// Names a public number that is due at least ten minutes after --draw-at, and shows how it is spelled. Default: the line draws itself.
    #[arg(long, value_name = "TEXT")]
    beacon: Option<String>,
    /// How long units are held for a buyer whose turn has come, in milliseconds. Default: the hold of the SKU.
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
    pub(super) async fn send(self) -> Result<Board, ClientError> {
        // The settings are read where they are written: --api may be a cache, or left at its default.
        let config = self.endpoints.config();
        let client = Client::new(ClientConfig { api: config.admin.clone(), ..config })?;
        let old = match client.board(&self.sku).await {
            Err(error) if error.problem().and_then(Problem::kind) == Some(ProblemType::NoLine) => SetLine::default(),
            board => board?.settings(),
        };
        let order = self.order.or(self.draw_at.map(|_| LineOrder::Draw)).unwrap_or(old.order);
        let settings = SetLine {
            order,
            draw_at: self.draw_at.or(old.draw_at.filter(|_| order == LineOrder::Draw)),
            beacon: self.beacon.or(old.beacon.filter(|_| order == LineOrder::Draw)),
            offer_ttl_ms: self.offer_ttl_ms.or(old.offer_ttl_ms),
            per_second: self.per_second.or(old.per_second).filter(|places| *places > 0),
            max_quantity: self.max_quantity.or(old.max_quantity),
            max_places: self.max_places.or(old.max_places),
            any_name: self.any_name,
        };
        client.set_line(&self.sku, &settings).await
    }
}
