//! `holdfast sku set`: changes the settings of a SKU.

use clap::Args;
use holdfast_client::api::{LateConfirm, PatchSku, ProblemType, Sku, Time};
use holdfast_client::{Client, ClientError};

use crate::endpoints::Endpoints;
use crate::limits::PATCH_ATTEMPTS;
use crate::values::{OrNone, or_none, read_limit, read_millis, read_time, read_word};

#[derive(Debug, Args)]
pub(super) struct SetArgs {
    /// Name of the SKU.
    sku: String,
    #[command(flatten)]
    changes: Changes,
    /// Refuse the change unless the settings still have this version, which `holdfast sku show` prints.
    #[arg(long, value_name = "VERSION")]
    if_version: Option<u64>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
struct Changes {
    /// Title for people. An empty text removes it.
    #[arg(long)]
    title: Option<String>,
    /// Most units that one buyer may order, or `none` for no limit.
    #[arg(long, value_name = "UNITS", value_parser = read_limit)]
    per_buyer_limit: Option<OrNone<u32>>,
    /// How long new orders are held: milliseconds, or a time such as 10m. 0 confirms orders at once.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    hold_ttl_ms: Option<u64>,
    /// Longest hold that a single order may ask for: milliseconds, a time such as 3d, or `none` for the hold of the SKU.
    #[arg(long, value_name = "MS", value_parser = |text: &str| or_none(text, read_millis))]
    max_hold_ttl_ms: Option<OrNone<u64>>,
    /// Start of the sale, for example 2026-11-20T12:00:00Z, or `none`.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| or_none(text, read_time))]
    opens_at: Option<OrNone<Time>>,
    /// End of the sale, or `none`.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| or_none(text, read_time))]
    closes_at: Option<OrNone<Time>>,
    /// What a confirm does after the hold has expired: refuse, or reacquire the units if there are still enough.
    #[arg(long, value_name = "RULE", value_parser = read_word::<LateConfirm>)]
    late_confirm: Option<LateConfirm>,
}

impl SetArgs {
    pub(super) async fn send(self, client: &Client) -> Result<Sku, ClientError> {
        let changes = PatchSku::from(self.changes);
        match self.if_version {
            Some(version) => client.patch_sku(&self.sku, version, &changes).await,
            None => patch(client, &self.sku, &changes).await,
        }
    }
}

/// Changes these settings, whatever has happened to the others.
pub(crate) async fn patch(client: &Client, sku: &str, changes: &PatchSku) -> Result<Sku, ClientError> {
    let attempt = async || client.patch_sku(sku, client.sku(sku).await?.version, changes).await;
    for _ in 1..PATCH_ATTEMPTS {
        match attempt().await {
            Err(ClientError::Refused(problem)) if problem.kind() == Some(ProblemType::VersionStale) => {}
            outcome => return outcome,
        }
    }
    attempt().await
}

impl From<Changes> for PatchSku {
    fn from(changes: Changes) -> Self {
        Self {
            title: changes.title.map(|title| Some(title).filter(|title| !title.is_empty())),
            per_buyer_limit: changes.per_buyer_limit.map(|limit| limit.0),
            hold_ttl_ms: changes.hold_ttl_ms,
            max_hold_ttl_ms: changes.max_hold_ttl_ms.map(|hold| hold.0),
            opens_at: changes.opens_at.map(|time| time.0),
            closes_at: changes.closes_at.map(|time| time.0),
            late_confirm: changes.late_confirm,
        }
    }
}
