//! `holdfast sku pause`, `resume` and `postpone`.

use clap::Args;
use holdfast_client::Client;
use holdfast_client::api::{LineOrder, Postpone, SaleState, SkuInfo, Time};

use super::{open, show};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, word};
use crate::values::read_time;

#[derive(Debug, Args)]
pub(super) struct PostponeArgs {
    /// Name of the SKU or the sale.
    sku: String,
    /// The new opening, such as 2027-03-14T19:30:00Z.
    #[arg(long, value_name = "TIME", value_parser = read_time)]
    to: Time,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

pub(super) async fn pause(client: &Client, name: &str, json: bool) -> Result<(), Failure> {
    let sku = client.pause_sku(name).await.map_err(Failure::of_newer_call)?;
    show(&sku, json)?;
    if let Some(closes_at) = sku.closes_at {
        output::warning(&format!("note: the pause does not move the closing time, {closes_at}"));
    }
    Ok(())
}

pub(super) async fn resume(client: &Client, name: &str, json: bool) -> Result<(), Failure> {
    let sku = client.unpause_sku(name).await.map_err(Failure::of_newer_call)?;
    show(&sku, json)?;
    if sku.stopped || sku.state == SaleState::Closed {
        open::warn(client, sku).await;
    }
    Ok(())
}

impl PostponeArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let sku = client.postpone_sku(&self.sku, &Postpone::to(self.to)).await.map_err(Failure::of_newer_call)?;
        show(&sku, self.endpoints.json)?;
        for presale in &sku.presales {
            output::warning(&format!("note: the presale {} now opens at {}", presale.name, presale.opens_at));
        }
        note_draw(client, &sku).await;
        if sku.stopped {
            output::warning(&format!(
                "warning: {0} is {1}. To let it open then: holdfast sku open {0}",
                word(&sku.sku),
                super::state(&sku)
            ));
        }
        Ok(())
    }
}

/// If the postponed sale has a pending draw, warns that the draw keeps its time. A failure to read the draw is ignored, because the sale is
/// already postponed.
async fn note_draw(client: &Client, sku: &SkuInfo) {
    let board = client.board(&sku.sku).await.ok().filter(|board| board.order == LineOrder::Draw && !board.ended);
    if let Some(draw) = board.and_then(|board| board.draw).filter(|draw| draw.drawn.is_none()) {
        output::warning(&format!("note: the draw still closes at {}", draw.draw_at));
    }
}
