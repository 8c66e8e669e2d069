//! `holdfast limit`: shows and changes the rate limits on orders.

use clap::{ArgAction, Args, Subcommand};
use holdfast_client::api::{AccessMode, Limits, OrderRate, PatchLimits};
use thiserror::Error;

use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output;
use crate::values::read_seconds;

/// The error for an argument that is neither a valid value nor `off`. `wanted` describes a valid value.
#[derive(Debug, PartialEq, Eq, Error)]
#[error("write {wanted}, or `off`")]
struct NeitherValueNorOff {
    wanted: &'static str,
}

/// Show and change the rate limits and other bot protection for new orders.
///
/// All limits are off until they are set. A change holds on every node at once, also in the middle of a sale.
#[derive(Debug, Args)]
pub(crate) struct LimitArgs {
    #[command(subcommand)]
    command: LimitCommand,
}

#[derive(Debug, Subcommand)]
enum LimitCommand {
    /// Show all limits.
    List(Endpoints),
    /// Limit the orders of each buyer.
    Buyer(RateArgs),
    /// Limit the orders from each IP address. Orders sent with an API key are exempt. Behind a proxy, set `http.trusted_proxies` first.
    Address(RateArgs),
    /// Limit the orders sent with each API key.
    Key(RateArgs),
    /// Refuse a buyer's order while the node is processing another order of the same buyer.
    OneAtATime(SwitchArgs),
    /// Exempt an order from the rate limits per buyer and per address if its sender solves a puzzle.
    Puzzle(PuzzleArgs),
    /// Sell a SKU only to buyers whose token has at least this standing.
    Standing(StandingArgs),
}

/// A value, or `off`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct OrOff<T>(Option<T>);

#[derive(Debug, Args)]
struct RateArgs {
    /// Orders in a time, such as 10/60s, 500/s or 3/1h; or `off`.
    #[arg(value_parser = read_rate)]
    rate: OrOff<OrderRate>,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct SwitchArgs {
    /// `on` or `off`.
    #[arg(value_parser = read_switch, action = ArgAction::Set, required = true)]
    switch: bool,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct PuzzleArgs {
    /// Difficulty from 1 to 32, where 20 takes about a million hashes; or `off`.
    #[arg(value_parser = read_number)]
    bits: OrOff<u32>,
    #[command(flatten)]
    endpoints: Endpoints,
}

#[derive(Debug, Args)]
struct StandingArgs {
    /// Name of the SKU.
    sku: String,
    /// The least standing, or `off`.
    #[arg(value_parser = read_number)]
    least: OrOff<u32>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl LimitArgs {
    pub(crate) fn json(&self) -> bool {
        self.asked().0.json
    }

    /// The nodes to contact, and the change of limits to request. The change is `None` for `limit list`, which only reads.
    fn asked(&self) -> (&Endpoints, Option<PatchLimits>) {
        let same = PatchLimits::default();
        let (endpoints, patch) = match &self.command {
            LimitCommand::List(endpoints) => return (endpoints, None),
            LimitCommand::Buyer(args) => (&args.endpoints, PatchLimits { buyer: Some(args.rate.0), ..same }),
            LimitCommand::Address(args) => (&args.endpoints, PatchLimits { address: Some(args.rate.0), ..same }),
            LimitCommand::Key(args) => (&args.endpoints, PatchLimits { key: Some(args.rate.0), ..same }),
            LimitCommand::OneAtATime(args) => (&args.endpoints, PatchLimits { one_at_a_time: Some(args.switch), ..same }),
            LimitCommand::Puzzle(args) => (&args.endpoints, PatchLimits { puzzle_bits: Some(args.bits.0), ..same }),
            LimitCommand::Standing(args) => (&args.endpoints, PatchLimits { standing: [(args.sku.clone(), args.least.0)].into(), ..same }),
        };
        (endpoints, Some(patch))
    }
}

pub(crate) async fn run(args: LimitArgs) -> Result<(), Failure> {
    let (endpoints, patch) = args.asked();
    let client = endpoints.patient_client()?;
    let limits = match patch {
        Some(patch) => client.patch_limits(&patch).await,
        None => client.limits().await,
    };
    let limits = limits?;
    if endpoints.json {
        return output::json(&limits);
    }
    output::fields(&fields(&limits))?;
    let needs_keys = limits.key.is_some() || !limits.standing.is_empty();
    if needs_keys && client.access_info().await.is_ok_and(|access| access.mode != AccessMode::Keys) {
        output::line("note: callers can avoid the limits of key and standing until you run `holdfast access keys`")?;
    }
    Ok(())
}

fn fields(limits: &Limits) -> [(&'static str, String); 6] {
    let standings: Vec<_> = limits.standing.iter().map(|(sku, least)| format!("{least} for {}", output::word(sku))).collect();
    [
        ("buyer", limits.buyer.map(|rate| rate.to_string())),
        ("address", limits.address.map(|rate| rate.to_string())),
        ("key", limits.key.map(|rate| rate.to_string())),
        ("one-at-a-time", limits.one_at_a_time.then(|| "on".to_owned())),
        ("puzzle", limits.puzzle_bits.map(|bits| output::counted(bits.into(), "bit"))),
        ("standing", (!standings.is_empty()).then(|| standings.join(", "))),
    ]
    .map(|(name, value)| (name, value.unwrap_or_else(|| "off".to_owned())))
}

fn read_rate(text: &str) -> Result<OrOff<OrderRate>, NeitherValueNorOff> {
    let rate = text.split_once('/').and_then(|(orders, time)| {
        let time = if time.len() == 1 { read_seconds(&format!("1{time}")) } else { read_seconds(time) };
        Some(OrderRate { orders: orders.parse().ok()?, seconds: time.ok()?.try_into().ok()? })
    });
    or_off(text, rate, "orders in a time, such as 10/60s")
}

fn read_number(text: &str) -> Result<OrOff<u32>, NeitherValueNorOff> {
    or_off(text, text.parse().ok(), "a whole number")
}

fn read_switch(text: &str) -> Result<bool, NeitherValueNorOff> {
    or_off(text, (text == "on").then_some(()), "`on`").map(|read| read.0.is_some())
}

fn or_off<T>(text: &str, value: Option<T>, wanted: &'static str) -> Result<OrOff<T>, NeitherValueNorOff> {
    if value.is_some() || text == "off" { Ok(OrOff(value)) } else { Err(NeitherValueNorOff { wanted }) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_is_orders_in_a_time() {
        for (text, orders, seconds) in [("10/60s", 10, 60), ("500/s", 500, 1), ("3/2h", 3, 7_200)] {
            assert_eq!(read_rate(text), Ok(OrOff(Some(OrderRate { orders, seconds }))));
        }
        assert_eq!(read_rate("off"), Ok(OrOff(None)));
        for bad in ["", "10", "10/", "10/6", "/s", "-1/s", "1.5/s", "1/1500ms", "1/4000000000d", "on"] {
            assert!(read_rate(bad).unwrap_err().to_string().contains("such as 10/60s"), "{bad}");
        }
    }
}
