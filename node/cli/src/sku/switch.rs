//! `holdfast sku close` and `sku open`, of one SKU or of thousands.

use std::cell::Cell;
use std::future::ready;

use clap::Args;
use futures_util::{StreamExt, stream};
use holdfast_client::api::{OpenSku, ProblemType, SaleState, SkuInfo};
use holdfast_client::{Client, ClientError};

use super::{list, open, show};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::{SWITCHES_AT_ONCE, WARNED_SKUS};
use crate::output::{self, counted, word};
use crate::progress::Progress;

#[derive(Debug, Args)]
pub(super) struct SwitchArgs {
    /// Names of the SKUs. With several, the output is a list.
    #[arg(required = true, value_name = "SKU")]
    skus: Vec<String>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
pub(super) struct OpenArgs {
    #[command(flatten)]
    pub(super) switch: SwitchArgs,
    /// Succeed also if a SKU stays paused or called off, as a job that counts stock needs. Default: the command then fails.
    #[arg(long)]
    only_close: bool,
    /// Also end a call-off. Its returned units go on sale, and waiting buyers get offers. Cancelled orders stay cancelled, and their refunds
    /// stay due. Orders that are not cancelled yet stay valid.
    #[arg(long, conflicts_with = "only_close")]
    end_call_off: bool,
}

impl OpenArgs {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        let asked = if self.end_call_off { OpenSku::end_call_off() } else { OpenSku::only_close() };
        self.switch.run(client, Some(asked), !self.only_close).await
    }
}

impl SwitchArgs {
    /// Closes the SKUs, unless `opens` says how to open them. With `refuses_halts` it fails if one stays paused or called off.
    pub(super) async fn run(self, client: &Client, opens: Option<OpenSku>, refuses_halts: bool) -> Result<(), Failure> {
        let (done, failed) = if let [name] = &self.skus[..] {
            let sku = switch(client, name, opens).await?;
            show(&sku, self.endpoints.json)?;
            (vec![sku], Vec::new())
        } else {
            let (done, failed) = self.several(client, opens).await;
            list::show(&done, self.endpoints.json)?;
            (done, failed)
        };
        let is_refused = |sku: &SkuInfo| refuses_halts && open::own_halt(sku).is_some();
        let mut shut = done.iter().filter(|sku| opens.is_some() && sku.state != SaleState::Open && !is_refused(sku));
        for sku in shut.by_ref().take(WARNED_SKUS) {
            open::warn(client, sku.clone()).await;
        }
        if let more @ 1.. = shut.count() {
            output::warning(&format!("warning: further SKUs that are not on sale: {more}"));
        }
        let mut causes: Vec<String> = Vec::new();
        let failures = failed.len();
        for (name, error) in failed.into_iter().take(WARNED_SKUS) {
            causes.push(format!("{}: {}", word(name), Failure::from(error).detail().trim_end_matches('.')));
        }
        causes.extend((failures > WARNED_SKUS).then(|| format!("{} more failed", failures - WARNED_SKUS)));
        let halted: Vec<&SkuInfo> = done.iter().filter(|sku| is_refused(sku)).collect();
        for sku in halted.iter().copied().take(WARNED_SKUS) {
            causes.push(open::why_shut(client, sku.clone()).await);
        }
        causes.extend((halted.len() > WARNED_SKUS).then(|| format!("{} more stay paused or called off", halted.len() - WARNED_SKUS)));
        if failures == 0 {
            return if causes.is_empty() { Ok(()) } else { Err(Failure::Failed(causes.join("; "))) };
        }
        let (causes, all) = (causes.join(". "), counted(self.skus.len() as u64, "SKU"));
        Err(Failure::Failed(format!("{causes}. Done: {} of {all}. Repeat the command for the others", done.len())))
    }

    /// Opens or closes several SKUs. It continues after an unknown name, but starts no request after any other failure.
    async fn several(&self, client: &Client, opens: Option<OpenSku>) -> (Vec<SkuInfo>, Vec<(&str, ClientError)>) {
        let progress = Progress::of_items(if opens.is_some() { "opening" } else { "closing" }, Some(self.skus.len() as u64));
        let (mut done, mut failed, is_broken) = (Vec::new(), Vec::new(), Cell::new(false));
        let names = stream::iter(&self.skus).take_while(|_| ready(!is_broken.get()));
        let mut answers = names.map(|name| async move { (name, switch(client, name, opens).await) }).buffered(SWITCHES_AT_ONCE);
        while let Some((name, answer)) = answers.next().await {
            progress.add(1);
            match answer {
                Ok(sku) => done.push(sku),
                Err(error) => {
                    let is_unknown = error.problem().is_some_and(|problem| problem.kind() == Some(ProblemType::UnknownSku));
                    is_broken.set(is_broken.get() || !is_unknown);
                    failed.push((name.as_str(), error));
                }
            }
        }
        (done, failed)
    }
}

async fn switch(client: &Client, name: &str, opens: Option<OpenSku>) -> Result<SkuInfo, ClientError> {
    match opens {
        None => client.stop_sku(name).await,
        Some(asked) => open::open(client, name, asked).await,
    }
}
