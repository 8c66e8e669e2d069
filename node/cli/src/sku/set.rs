//! `holdfast sku set` and `sale set`: change the settings of a SKU, and its stock.

use clap::Args;
use holdfast_client::api::limits::MAX_STOCK;
use holdfast_client::api::{LateConfirm, Problem, ProblemType, SkuInfo, SkuKind, SkuPatch, Time};
use holdfast_client::{Client, ClientError};

use super::stock::{OR_CLOSE, Setter, way_to_reopen};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::limits::PATCH_ATTEMPTS;
use crate::output::{self, counted, word};
use crate::values::{OrNone, or_none, read_limit, read_millis, read_stock, read_time, read_word};

#[derive(Debug, Args)]
#[command(mut_group("Rules", |group| group.required(true).args(["hold_ttl_ms", "max_hold_ttl_ms", "late_confirm"])))]
pub(super) struct SetArgs {
    /// Name of the SKU.
    sku: String,
    #[command(flatten)]
    rules: Rules,
    /// How long new orders are held: milliseconds, or a time such as 10m. 0 confirms orders at once.
    #[arg(long, value_name = "MS", value_parser = read_millis)]
    hold_ttl_ms: Option<u64>,
    /// Longest hold that a single order may ask for: milliseconds, a time such as 3d, or `none` for the default.
    #[arg(long, value_name = "MS", value_parser = |text: &str| or_none(text, read_millis))]
    max_hold_ttl_ms: Option<OrNone<u64>>,
    /// What a confirm does after the hold has expired: refuse, or reacquire the units if there are still enough. The flag alone means
    /// reacquire.
    #[arg(long, value_name = "RULE", value_parser = read_word::<LateConfirm>, num_args = 0..=1, default_missing_value = "reacquire")]
    late_confirm: Option<LateConfirm>,
    /// Refuse the change unless the settings still have this version, which `holdfast sku show` prints.
    #[arg(long, value_name = "VERSION", conflicts_with_all = ["stock", "if_stock", "close_if_short"])]
    if_version: Option<u64>,
    #[command(flatten)]
    pub(super) endpoints: Endpoints,
}

// The options that `sku set` and `sale set` share.
#[derive(Debug, Args)]
pub(crate) struct Rules {
    /// Display title. An empty text removes it.
    #[arg(long)]
    title: Option<String>,
    /// All units that may ever be sold, including those that are held or sold already. A sale, or a SKU in a sale, also takes `none` for no
    /// limit.
    #[arg(long, value_name = "UNITS", value_parser = read_stock)]
    stock: Option<OrNone<u64>>,
    /// With --stock: refuse the change unless this is the stock now, or `none` for no limit. Selling never changes a stock.
    #[arg(long, value_name = "UNITS", value_parser = read_stock, requires = "stock")]
    if_stock: Option<OrNone<u64>>,
    /// With --stock: if orders have more units than that, remove all free units and close it, instead of refusing.
    #[arg(long, requires = "stock")]
    close_if_short: bool,
    /// Most units that one buyer may order, or `none` for no limit.
    #[arg(long, value_name = "UNITS", value_parser = read_limit)]
    per_buyer_limit: Option<OrNone<u32>>,
    /// Start of the sale, for example 2026-11-20T12:00:00Z, or `none`.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| or_none(text, read_time))]
    opens_at: Option<OrNone<Time>>,
    /// End of the sale, or `none`.
    #[arg(long, value_name = "TIME", value_parser = |text: &str| or_none(text, read_time))]
    closes_at: Option<OrNone<Time>>,
    /// The plan that pages draw for the whole venue, or `none`. `holdfast plan add --picture` prints the id.
    #[arg(long, value_name = "ID", value_parser = |text: &str| or_none(text, str::parse::<String>))]
    picture: Option<OrNone<String>>,
}

/// A new stock, new settings, or both.
pub(crate) struct Change {
    stock: Option<OrNone<u64>>,
    if_stock: Option<OrNone<u64>>,
    close_if_short: bool,
    settings: SkuPatch,
}

impl SetArgs {
    pub(super) fn has_stock(&self) -> bool {
        self.rules.stock.is_some()
    }

    pub(super) async fn send(self, client: &Client) -> Result<SkuInfo, Failure> {
        let mut change = Change::from(self.rules);
        let settings = &mut change.settings;
        (settings.hold_ttl_ms, settings.late_confirm) = (self.hold_ttl_ms, self.late_confirm);
        settings.max_hold_ttl_ms = self.max_hold_ttl_ms.map(|hold| hold.0);
        match self.if_version {
            Some(version) => Ok(client.change_sku(&self.sku, version, settings).await?),
            None => change.send(client, &self.sku).await,
        }
    }
}

impl Change {
    /// Sets the stock, and then the settings. If the settings came first, a new opening time could put the old stock on sale.
    pub(crate) async fn send(self, client: &Client, sku: &str) -> Result<SkuInfo, Failure> {
        let Some(OrNone(stock)) = self.stock else { return patch(client, sku, &self.settings).await };
        self.set_stock(client, sku, stock).await?;
        let rest = if self.settings == SkuPatch::default() {
            client.sku_info(sku).await.map_err(Failure::from)
        } else {
            patch(client, sku, &self.settings).await
        };
        rest.map_err(|failure| Failure::Failed(format!("the stock of {sku} is set, but then: {}", failure.detail())))
    }

    /// Sets the stock. `None` means unlimited.
    async fn set_stock(&self, client: &Client, sku: &str, stock: Option<u64>) -> Result<(), Failure> {
        let read = client.audit_info(sku).await?;
        let number = |units: Option<u64>| units.unwrap_or(if read.unlimited { read.stock } else { MAX_STOCK });
        let (from, to) = (self.if_stock.as_ref().map_or(read.stock, |seen| number(seen.0)), number(stock));
        let ordered = read.held + read.confirmed;
        let refused = |reason: String| Err(Failure::Failed(format!("{reason}. Nothing was changed")));
        match stock {
            _ if read.seating.is_some() => {
                return refused(format!("the stock of {sku} is its seats: use `holdfast sku block` or `unblock`"));
            }
            None if read.unlimited && from == to => return Ok(()),
            None if read.kind != SkuKind::Sale && read.sale.is_none() => {
                return refused(format!("{sku} is in no sale, so it needs a stock"));
            }
            _ if to < ordered && !self.close_if_short => {
                return refused(format!("orders have {} of {sku}, and --stock must include them. {OR_CLOSE}", counted(ordered, "unit")));
            }
            _ => {}
        }
        let setter = Setter { close_if_short: self.close_if_short, is_strict: self.if_stock.is_some() };
        let set = setter
            .set(client, sku, from, to, &format!("stock set to {to}"))
            .await
            .map_err(|failure| explained(failure, stock.is_none()))?;
        if set > to {
            let short = format!("orders have {} of {sku}, which is {} too many", counted(set, "unit"), set - to);
            output::warning(&format!("warning: {short}. Its stock is now {set}, and it is closed. {}", way_to_reopen(&word(sku))));
        }
        Ok(())
    }
}

fn explained(failure: Failure, lifts_limit: bool) -> Failure {
    let is_too_high =
        |problem: &Problem| problem.kind() == Some(ProblemType::AdjustmentRefused) || problem.pointer.as_deref() == Some("/stock");
    match failure {
        Failure::Client(ClientError::Unknown { detail, .. }) => {
            Failure::Failed(format!("the outcome is unknown: {}. Repeat the command: it does nothing twice", detail.trim_end_matches('.')))
        }
        Failure::Client(ClientError::Refused(problem)) if lifts_limit && is_too_high(&problem) => {
            Failure::Failed("this cluster has a lower stock.max_stock than the default: give that number as --stock".into())
        }
        other => other,
    }
}

/// Changes these settings, and retries if another setting changes concurrently.
pub(crate) async fn patch(client: &Client, sku: &str, changes: &SkuPatch) -> Result<SkuInfo, Failure> {
    patch_by(client, sku, |_| Ok(changes.clone())).await
}

/// Reads the SKU, computes a patch from it with `changes`, and applies that. Retries after a concurrent change.
pub(crate) async fn patch_by(
    client: &Client,
    sku: &str,
    changes: impl Fn(&SkuInfo) -> Result<SkuPatch, Failure>,
) -> Result<SkuInfo, Failure> {
    let attempt = async || {
        let present = client.sku_info(sku).await?;
        Ok(client.change_sku(sku, present.version, &changes(&present)?).await?)
    };
    for _ in 1..PATCH_ATTEMPTS {
        match attempt().await {
            Err(Failure::Client(ClientError::Refused(problem))) if problem.kind() == Some(ProblemType::VersionStale) => {}
            outcome => return outcome,
        }
    }
    attempt().await
}

impl From<Rules> for Change {
    fn from(rules: Rules) -> Self {
        let mut settings = SkuPatch::default();
        settings.title = rules.title.map(|title| Some(title).filter(|title| !title.is_empty()));
        settings.per_buyer_limit = rules.per_buyer_limit.map(|limit| limit.0);
        (settings.opens_at, settings.closes_at) = (rules.opens_at.map(|time| time.0), rules.closes_at.map(|time| time.0));
        settings.picture = rules.picture.map(|id| id.0);
        Self { stock: rules.stock, if_stock: rules.if_stock, close_if_short: rules.close_if_short, settings }
    }
}

#[cfg(test)]
mod tests {
    use clap::Subcommand as _;

    use crate::Command;

    #[test]
    fn any_one_change_is_enough_and_a_sale_has_no_holds() {
        let mut program = Command::augment_subcommands(clap::Command::new("holdfast"));
        let mut parses = |line: &str| program.try_get_matches_from_mut(format!("holdfast {line}").split(' ')).is_ok();
        for line in ["sku set a --hold-ttl-ms 1", "sku set a --stock 1 --late-confirm refuse", "sale set a --stock none --title t"] {
            assert!(parses(line), "{line}");
        }
        for line in [
            "sku set a",
            "sale set a",
            "sku set a --stock 1 --if-version 1",
            "sale set a --hold-ttl-ms 1",
            "sku create a",
            "sku set a --if-stock 1",
            "sku set a --close-if-short --if-version 1",
        ] {
            assert!(!parses(line), "{line}");
        }
    }
}
