//! `holdfast sku remove`: removes a SKU. If buyers wait in its line, that requires `--drop-waiting`.

use clap::Args;
use holdfast_client::api::ProblemType;
use holdfast_client::{Client, LineName};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::{boards, output, seats};

#[derive(Debug, Args)]
pub(super) struct RemoveSkuArgs {
    /// Name of the SKU.
    sku: String,
    /// Remove it although buyers wait in its queue. They lose their places.
    #[arg(long)]
    drop_waiting: bool,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

impl RemoveSkuArgs {
    /// Removes the SKU. The cluster responds without a body, so there is no JSON to print.
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let before = client.sku_info(&self.sku).await.ok();
        if let Err(error) = client.remove_sku(&self.sku).await {
            // The refusal has `waiting` only if buyers in the SKU's line are the sole obstacle. So the code below never ends a line when
            // orders would prevent the removal anyway.
            let in_use = error.problem().filter(|problem| problem.kind() == Some(ProblemType::SkuInUse));
            match in_use.and_then(|problem| problem.waiting) {
                None => return Err(error.into()),
                Some(waiting) if !self.drop_waiting => return Err(Failure::would_drop(waiting, "removes the SKU")),
                Some(_) => {
                    for board in boards::running(client, &self.sku).await? {
                        client.end_line(LineName::of(&board)).await?;
                    }
                    client.remove_sku(&self.sku).await?;
                }
            }
        }
        before.iter().for_each(super::retire::warn_of_refunds);
        if self.endpoints.json {
            Ok(())
        } else {
            output::lines(&[vec![format!("{} was removed", self.sku)], seats::left_plans(&before)].concat())
        }
    }
}
