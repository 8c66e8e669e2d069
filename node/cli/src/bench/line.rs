//! `holdfast bench flash --line`: compares a sale with direct orders and the same sale with a draw.

use std::time::Duration;

use clap::Args;
use holdfast_client::api::limits::MAX_PLACES;
use holdfast_client::bench::line::{Comparison, Plan, Sale};

use crate::failure::Failure;
use crate::output::{self, or_dash};

#[derive(Debug, Args)]
pub(super) struct LineSale {
    /// Run the same sale twice: with direct orders at the opening, and with a raffle that the buyers join within --seconds.
    #[arg(long, conflicts_with_all = ["plateau", "requests", "stock", "threads", "check", "report", "hold_ms"])]
    line: bool,
    /// With --line: number of buyers.
    #[arg(long, default_value_t = 10_000, requires = "line", value_parser = clap::value_parser!(u32).range(10..=i64::from(MAX_PLACES)))]
    buyers: u32,
    /// With --line: units on sale. Default: one for 100 buyers.
    #[arg(long, requires = "line")]
    units: Option<u32>,
    /// With --line: run only the raffle, and skip the sale with direct orders.
    #[arg(long, requires = "line")]
    no_button: bool,
}

impl LineSale {
    /// The parameters for the benchmark that compares direct orders with a draw. `None` without `--line`.
    pub(super) fn plan(&self, seconds: u64, connections: usize) -> Option<Plan> {
        let (buyers, joining) = (self.buyers, Duration::from_secs(seconds));
        let units = self.units.unwrap_or(buyers.div_ceil(100));
        self.line.then_some(Plan { buyers, units, joining, connections, with_button: !self.no_button })
    }
}

/// Prints the figures of the sale with direct orders and the sale with a draw. Fails if either violated a guarantee.
pub(super) fn report(both: &Comparison, json: bool) -> Result<(), Failure> {
    if json {
        output::json(both)?;
    } else {
        let row = |what: &str, cell: fn(&Sale) -> String| [what.to_owned(), or_dash(both.button.as_ref().map(cell)), cell(&both.line)];
        let rows = [
            row("requests", |sale| sale.requests.to_string()),
            row("peak load, requests/s", |sale| sale.peak_per_second.to_string()),
            row("everybody has a true answer after", |sale| format!("{:.2} s", sale.answered_after_s)),
            row("quickest tenth among the winners", |sale| format!("{:.1} %", sale.quickest_tenth_percent)),
            row("processor time a buyer", |sale| or_dash(sale.cpu_us_per_buyer.map(|us| format!("{us:.0} µs")))),
            row("SKU", |sale| sale.sku.clone()),
        ];
        output::table([&format!("{} buyers, {}", both.buyers, output::counted(both.units.into(), "unit")), "button", "raffle"], &rows)?;
        both.notes.iter().try_for_each(|note| output::line(&format!("note: {note}")))?;
    }
    both.button.iter().chain([&both.line]).find_map(|sale| sale.violation.clone()).map_or(Ok(()), |found| Err(Failure::Unsound(found)))
}
