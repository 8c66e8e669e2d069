//! Which line a command means: a SKU's own, or that of one of its presales.

use clap::Args;
use holdfast_client::LineName;

use crate::output::word;

#[derive(Clone, Debug, Args)]
pub(super) struct WhichLine {
    /// Name of the SKU, or of a sale that is in no other.
    pub(super) sku: String,
    /// The queue of this presale, instead of the SKU's own.
    #[arg(long, value_name = "NAME")]
    pub(super) presale: Option<String>,
}

impl WhichLine {
    pub(super) fn name(&self) -> LineName<'_> {
        LineName::new(&self.sku, self.presale.as_deref())
    }
}

/// The arguments that name a line in a command.
pub(super) fn arguments(line: LineName<'_>) -> String {
    format!("{}{}", word(line.sku), line.presale.map_or_default(|name| format!(" --presale {name}")))
}
