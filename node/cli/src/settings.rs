//! `holdfast settings`: shows and changes the settings that all nodes share.

use clap::{Args, Subcommand};
use holdfast_client::api::{ClusterSettings, PatchSettings};
use serde_json::{Map, Value};

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::values::{read_duration, read_millis};

/// The settings that can change, as the API names them.
const NAMES: [&str; 6] = ["max_orders", "max_orders_per_buyer", "max_skus", "cancel_window_ms", "default_hold_ttl_ms", "max_hold_ttl_ms"];

/// Show or change the capacities and times of the cluster, while it sells.
///
/// The configuration file gives them only to a new cluster.
#[derive(Debug, Args)]
pub(crate) struct SettingsArgs {
    #[command(subcommand)]
    command: SettingsCommand,
}

#[derive(Debug, Subcommand)]
enum SettingsCommand {
    /// Show the settings, and how much of each capacity is used.
    Show(Endpoints),
    /// Change settings on all nodes: all of them or none. Those that you leave out stay as they are.
    Set(SetArgs),
}

#[derive(Debug, Args)]
struct SetArgs {
    /// `max_orders`, `max_orders_per_buyer` or `max_skus` with a number; `cancel_window`, `default_hold_ttl` or `max_hold_ttl` with a time
    /// such as 7d.
    #[arg(required = true, value_name = "NAME=VALUE", value_parser = read_change)]
    changes: Vec<(&'static str, u64)>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl SettingsArgs {
    pub(crate) fn json(&self) -> bool {
        let (SettingsCommand::Show(endpoints) | SettingsCommand::Set(SetArgs { endpoints, .. })) = &self.command;
        endpoints.json
    }
}

/// Prints the settings that the cluster has afterwards.
pub(crate) async fn run(args: SettingsArgs) -> Result<(), Failure> {
    let settings = match &args.command {
        SettingsCommand::Show(endpoints) => endpoints.client()?.settings().await,
        SettingsCommand::Set(set) => set.endpoints.patient_client()?.patch_settings(&patch(&set.changes)?).await,
    };
    let settings = settings.map_err(Failure::of_newer_call)?;
    if args.json() { output::json(&settings) } else { show(&settings) }?;
    for warning in warnings(&settings) {
        output::warning(&warning);
    }
    Ok(())
}

/// Reads `NAME=VALUE`. The name may also be written as in the configuration file.
fn read_change(text: &str) -> Result<(&'static str, u64), String> {
    let (typed, value) = text.split_once('=').ok_or("write NAME=VALUE, for example max_skus=2000000")?;
    let (typed, value) = (typed.trim().replace('-', "_"), value.trim());
    let bare = typed.strip_prefix("orders.").or(typed.strip_prefix("stock.")).unwrap_or(&typed);
    let Some(name) = NAMES.into_iter().find(|name| *name == bare || short(name) == bare) else {
        return Err(format!("{typed} is not a setting that can change. These are: {}", NAMES.map(short).join(", ")));
    };
    let value = if name == short(name) {
        value.replace('_', "").parse().map_err(|_| format!("{value:?} is not a whole number"))?
    } else if name == bare {
        read_millis(value)?
    } else {
        // A number without a unit may mean seconds or days.
        u64::try_from(read_duration(value)?.as_millis()).map_err(|error| error.to_string())?
    };
    Ok((name, value))
}

fn short(name: &str) -> &str {
    name.strip_suffix("_ms").unwrap_or(name)
}

fn patch(changes: &[(&str, u64)]) -> Result<PatchSettings, Failure> {
    let mut fields = Map::new();
    for &(name, value) in changes {
        if fields.insert(name.to_owned(), value.into()).is_some() {
            return Err(Failure::Usage(format!("{} is named twice", short(name))));
        }
    }
    serde_json::from_value(Value::Object(fields)).map_err(|error| Failure::Usage(format!("a value is too large: {error}")))
}

fn show(settings: &ClusterSettings) -> Result<(), Failure> {
    let changeable = [
        (settings.max_orders, format!("{} remembered now", settings.remembered_orders)),
        (settings.max_orders_per_buyer.into(), String::new()),
        (settings.max_skus.into(), format!("{} now", settings.skus)),
        (settings.cancel_window_ms, "older orders are cancelled with --any-age".to_owned()),
        (settings.default_hold_ttl_ms, String::new()),
        (settings.max_hold_ttl_ms, "can only rise".to_owned()),
    ];
    let row = |name: &str, value: u64, note: String| {
        [short(name).to_owned(), if name == short(name) { value.to_string() } else { time(value) }, note]
    };
    let changeable = NAMES.into_iter().zip(changeable).map(|(name, (value, note))| row(name, value, note));
    let rows: Vec<_> = changeable.chain(settings.fixed.iter().map(|(name, value)| row(name, *value, "fixed".to_owned()))).collect();
    output::table(["SETTING", "VALUE", "NOTE"], &rows)?;
    // An order is remembered for its key too.
    let kept_ms = settings.cancel_window_ms.max(settings.fixed.get("idempotency_ttl_ms").copied().unwrap_or(0)).max(1);
    let a_day = u128::from(settings.max_orders) * 86_400_000 / u128::from(kept_ms);
    output::line(&format!("The cluster can confirm {a_day} orders a day, sustained."))
}

/// In the largest unit that divides it, as `settings set` reads it.
fn time(ms: u64) -> String {
    let units = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000)];
    let (unit, size) = units.into_iter().find(|(_, size)| ms > 0 && ms.is_multiple_of(*size)).unwrap_or(("ms", 1));
    format!("{}{unit}", ms / size)
}

/// The capacities that are used up.
fn warnings(settings: &ClusterSettings) -> Vec<String> {
    let capacities = [
        ("max_orders", "orders", settings.remembered_orders, settings.max_orders),
        ("max_skus", "SKUs", settings.skus, settings.max_skus.into()),
    ];
    let full = capacities.into_iter().filter(|(_, _, used, most)| used >= most);
    full.map(|(name, what, ..)| {
        format!("warning: {name} is reached, so new {what} are refused. To raise it: holdfast settings set {name}=NUMBER")
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_read_as_the_table_the_api_and_the_file_write_it() {
        for text in ["cancel_window=1d", "cancel-window = 24h", "cancel_window_ms=86400000", "orders.cancel_window_ms=1d"] {
            assert_eq!(read_change(text), Ok(("cancel_window_ms", 86_400_000)), "{text}");
        }
        assert_eq!(read_change("stock.max_skus=2_000_000"), Ok(("max_skus", 2_000_000)));
        for ms in [0, 1, 90_000, 600_000, 2_592_000_000] {
            assert_eq!(read_change(&format!("max_hold_ttl={}", time(ms))), Ok(("max_hold_ttl_ms", ms)));
        }
    }

    #[test]
    fn what_is_ambiguous_or_cannot_change_is_refused() {
        for bad in ["cancel_window=30", "max_skus", "max_skus=", "max_skus=-1", "max_skus=1d", "max_skus_ms=1", "idempotency_ttl=1d"] {
            assert!(read_change(bad).is_err(), "{bad}");
        }
        assert!(patch(&[("max_skus", 1), ("max_skus", 2)]).is_err() && patch(&[("max_skus", u64::MAX)]).is_err());
        assert_eq!(serde_json::to_value(patch(&NAMES.map(|name| (name, 7))).unwrap()).unwrap().as_object().unwrap().len(), NAMES.len());
    }
}
