//! `holdfast settings`: shows and changes the settings that all nodes share.

use clap::{Args, Subcommand};
use holdfast_client::api::{CapacityUse, ClusterSettings, PatchSettings};
use serde_json::{Map, Value};
use thiserror::Error;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::values::{DurationError, read_duration_as_millis, read_millis};

/// The settings that can change, as the API names them.
const NAMES: [&str; 9] = [
    "max_orders",
    "max_orders_per_buyer",
    "max_skus",
    "cancel_window_ms",
    "default_hold_ttl_ms",
    "max_hold_ttl_ms",
    "max_plans_bytes",
    "max_maps_bytes",
    "max_erased_orders",
];

const BYTE_UNITS: [(&str, u64); 3] = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];

/// Why an argument is not `NAME=VALUE` of a setting.
#[derive(Debug, PartialEq, Eq, Error)]
enum ChangeError {
    #[error("write NAME=VALUE, for example max_skus=2000000")]
    NoValue,
    #[error("{typed} is not a setting that can change. These are: {}", NAMES.map(short).join(", "))]
    UnknownName { typed: String },
    #[error("{value:?} is not a size: write a whole number of bytes, KiB, MiB or GiB")]
    Size { value: String },
    #[error("{value:?} is not a whole number")]
    Number { value: String },
    #[error(transparent)]
    Duration(#[from] DurationError),
}

/// Show or change the capacities and times of the cluster, while it sells.
///
/// The values in the configuration file apply only when a cluster is created.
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
    /// `max_orders`, `max_orders_per_buyer`, `max_skus` or `max_erased_orders` with a number; `max_plans_bytes` or `max_maps_bytes` with a
    /// size such as `512MiB`; `cancel_window`, `default_hold_ttl` or `max_hold_ttl` with a time such as 7d.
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

/// Runs the subcommand, and prints the resulting settings.
pub(crate) async fn run(args: SettingsArgs) -> Result<(), Failure> {
    let settings = match &args.command {
        SettingsCommand::Show(endpoints) => endpoints.client()?.settings().await,
        SettingsCommand::Set(set) => set.endpoints.patient_client()?.patch_settings(&patch(&set.changes)?).await,
    };
    let settings = settings?;
    if args.json() { output::json(&settings) } else { show(&settings) }?;
    for warning in settings.capacities.iter().filter_map(CapacityUse::sentence) {
        output::warning(&format!("warning: {warning}"));
    }
    Ok(())
}

/// Reads `NAME=VALUE`. The name may also be written as in the configuration file.
fn read_change(text: &str) -> Result<(&'static str, u64), ChangeError> {
    let (typed, value) = text.split_once('=').ok_or(ChangeError::NoValue)?;
    let (typed, value) = (typed.trim().replace('-', "_"), value.trim());
    let bare = typed.strip_prefix("orders.").or(typed.strip_prefix("stock.")).unwrap_or(&typed);
    let Some(name) = NAMES.into_iter().find(|name| *name == bare || short(name) == bare) else {
        return Err(ChangeError::UnknownName { typed });
    };
    let value = if name.ends_with("_bytes") {
        read_bytes(value).ok_or_else(|| ChangeError::Size { value: value.to_owned() })?
    } else if name == short(name) {
        value.replace('_', "").parse().map_err(|_| ChangeError::Number { value: value.to_owned() })?
    } else if name == bare {
        read_millis(value)?
    } else {
        // Require a unit: a bare number could mean seconds or days.
        read_duration_as_millis(value)?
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
    let newer =
        [settings.max_plans_bytes.map(bytes), settings.max_maps_bytes.map(bytes), settings.max_erased_orders.map(|most| most.to_string())];
    let newer = NAMES[changeable.len()..].iter().zip(newer).filter_map(|(name, value)| Some([(*name).to_owned(), value?, String::new()]));
    let changeable = NAMES.into_iter().zip(changeable).map(|(name, (value, note))| row(name, value, note));
    let rows: Vec<_> =
        changeable.chain(newer).chain(settings.fixed.iter().map(|(name, value)| row(name, *value, "fixed".to_owned()))).collect();
    output::table(["SETTING", "VALUE", "NOTE"], &rows)?;
    if !settings.capacities.is_empty() {
        let row = |capacity: &CapacityUse| [capacity.name.clone(), capacity.used.to_string(), capacity.limit.to_string()];
        output::line("")?;
        output::table(["CAPACITY", "USED", "LIMIT"], &settings.capacities.iter().map(row).collect::<Vec<_>>())?;
    }
    // An order stays in memory until both its cancel window and its idempotency key have expired.
    let kept_ms = settings.cancel_window_ms.max(settings.fixed.get("idempotency_ttl_ms").copied().unwrap_or(0)).max(1);
    let a_day = u128::from(settings.max_orders) * 86_400_000 / u128::from(kept_ms);
    output::line(&format!("The cluster can confirm {a_day} orders a day, sustained."))
}

/// Formats a duration in the largest unit that divides it, in the syntax of `settings set`.
fn time(ms: u64) -> String {
    let units = [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000)];
    let (unit, size) = units.into_iter().find(|(_, size)| ms > 0 && ms.is_multiple_of(*size)).unwrap_or(("ms", 1));
    format!("{}{unit}", ms / size)
}

/// Parses a number of bytes, with or without a binary unit.
fn read_bytes(text: &str) -> Option<u64> {
    let (number, size) = BYTE_UNITS.iter().find_map(|(unit, size)| Some((text.strip_suffix(unit)?, *size))).unwrap_or((text, 1));
    number.trim_end().replace('_', "").parse::<u64>().ok()?.checked_mul(size)
}

fn bytes(bytes: u64) -> String {
    let (unit, size) = BYTE_UNITS.into_iter().find(|(_, size)| bytes.is_multiple_of(*size)).unwrap_or(("", 1));
    format!("{}{unit}", bytes / size)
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
    fn a_size_is_read_as_it_is_shown() {
        assert_eq!(read_change("max_maps_bytes=512 MiB"), Ok(("max_maps_bytes", 512 << 20)));
        for size in [1, 1_000, 3 << 10, 1_536 << 20, 1 << 40] {
            assert_eq!(read_change(&format!("max_plans_bytes={}", bytes(size))), Ok(("max_plans_bytes", size)));
        }
        for bad in ["", "MiB", "1MB", "1.5GiB", "-1", "99999999999GiB"] {
            assert!(read_change(&format!("max_maps_bytes={bad}")).is_err(), "{bad}");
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
