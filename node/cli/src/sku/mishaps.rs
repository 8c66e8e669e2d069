//! `holdfast sku pause`, `resume` and `postpone`.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{Postpone, SaleState, SkuInfo, Time};
use jiff::tz::TimeZone;

use super::{daylight, hours, open, show};
use crate::boards;
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, word};
use crate::values::{read_time, read_zone};

#[derive(Debug, Args)]
pub(super) struct PostponeArgs {
    /// Name of the SKU or the sale.
    sku: String,
    /// The new opening, such as 2027-03-14T19:30:00Z.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    to: Time,
    /// Keep the other times on the clocks of this zone, such as Europe/Berlin. Required if a change of daylight saving would shift one in
    /// this machine's zone.
    #[arg(long, value_name = "ZONE", value_parser = read_zone)]
    time_zone: Option<TimeZone>,
    /// Only show the times that would move.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
pub(super) struct ResumeArgs {
    /// Name of the SKU.
    sku: String,
    /// If the closing time or a presale of this SKU has ended during the pause, first move its hours by the pause's length. Repeat it for
    /// several SKUs. `sku show` lists the times. Without it, a terminal is asked.
    #[arg(long, value_name = "SKU")]
    extend: Vec<String>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

pub(super) async fn pause(client: &Client, name: &str, json: bool) -> Result<(), Failure> {
    let sku = client.pause_sku(name).await?;
    show(&sku, json)?;
    if let Some(sale) = &sku.sale {
        output::warning(&format!("note: while buyers wait for {name}, a queue also holds back the goods of {sale} that compete with it"));
    }
    hours::note_next_end(client, sku).await;
    Ok(())
}

impl ResumeArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        // A misspelled name must stop the command while the pause still lasts.
        for name in &self.extend {
            client.sku_info(name).await?;
        }
        let overrun = client.sku_info(&self.sku).await?.overrun;
        let mut extended = self.extend;
        if extended.is_empty() && !self.endpoints.json {
            extended = hours::ask(&overrun);
        }
        // The pause has gone on during the question.
        let overrun = if extended.is_empty() { overrun } else { client.sku_info(&self.sku).await?.overrun };
        let (moved, left): (Vec<_>, Vec<_>) = overrun.into_iter().partition(|time| extended.contains(&time.sku));
        hours::set(client, &moved).await?;
        let sku = client.unpause_sku(&self.sku).await?;
        show(&sku, self.endpoints.json)?;
        hours::note("moved", &moved);
        hours::offer(&left);
        if sku.stopped || sku.state == SaleState::Closed && left.is_empty() {
            open::warn(client, sku).await;
        }
        Ok(())
    }
}

impl PostponeArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut asked = Postpone::to(self.to);
        asked.dry_run = self.dry_run;
        let sku = daylight::postpone(client, &self.sku, &asked, self.time_zone.as_ref()).await?;
        show(&sku, self.endpoints.json)?;
        hours::note(if self.dry_run { "would move" } else { "moved" }, &sku.moved);
        note_lines(client, &sku).await;
        if sku.stopped {
            output::warning(&format!("warning: {} is {}. To let it open then: {}", word(&sku.sku), super::state(&sku), open::way(&sku)));
        }
        Ok(())
    }
}

/// Warns of the times in the lines of a postponed sale that do not move. A failure to read them is ignored, because the sale is already
/// postponed.
async fn note_lines(client: &Client, sku: &SkuInfo) {
    for shown in boards::running(client, &sku.sku).await.unwrap_or_default() {
        let of = shown.presale.as_ref().map_or_default(|name| format!(" of the presale {name}"));
        if let Some(at) = shown.joins_at.filter(|at| at.0 > shown.board.as_of_ms) {
            output::warning(&format!("note: buyers can still join the queue{of} from {at}"));
        }
        if let Some(draw) = shown.board.draw.filter(|draw| draw.drawn.is_none()) {
            output::warning(&format!("note: the raffle{of} still closes at {}", draw.draw_at));
        }
    }
}
