//! The options that say what was paid, and amounts as text.

use clap::Args;
use holdfast_client::api::limits::MAX_AMOUNT;
use holdfast_client::api::{LineAmount, Paid, PaidLine};
use thiserror::Error;

use crate::output;
use crate::values::read_line;

/// Why an argument is no amount, or no price.
#[derive(Debug, Error)]
enum AmountError {
    #[error("write a whole number of your smallest unit of money, such as 1250 for 12.50")]
    Amount,
    #[error("write SKU:UNITS=AMOUNT, such as tee-m:2=5000 for two units at 25.00")]
    Price,
}

#[derive(Debug, Args)]
pub(crate) struct Amounts {
    /// What all units of one SKU cost, in your smallest unit of money, such as tee-m:2=5000. Repeat it for each SKU of the order. Refund
    /// records then have amounts.
    #[arg(long, value_name = "SKU:UNITS=AMOUNT", value_parser = read_price)]
    price: Vec<PaidLine>,
    /// The whole payment, with any fee. Default: the sum of the prices. For an exchange it is the surcharge, which has no default.
    #[arg(long, value_name = "AMOUNT", value_parser = read_amount)]
    paid: Option<u64>,
}

impl Amounts {
    /// What was paid for an order, if the options say so.
    pub(crate) fn paid(&self) -> Option<Paid> {
        let sum = self.price.iter().map(|line| line.amount).reduce(u64::saturating_add);
        self.paid.or(sum).map(|amount| Paid::new(amount, self.price.clone()))
    }

    /// The surcharge of an exchange, and the value of its lines.
    pub(crate) fn of_exchange(&self) -> (Option<Paid>, Option<Vec<PaidLine>>) {
        (self.paid.map(|amount| Paid::new(amount, Vec::new())), (!self.price.is_empty()).then(|| self.price.clone()))
    }
}

/// Formats priced lines as `--price` takes them.
pub(super) fn prices(lines: &[LineAmount]) -> String {
    lines.iter().map(|line| format!("{}:{}={}", output::word(&line.sku), line.quantity, line.amount)).collect::<Vec<_>>().join(" ")
}

fn read_amount(text: &str) -> Result<u64, AmountError> {
    text.trim().parse().ok().filter(|amount| *amount <= MAX_AMOUNT).ok_or(AmountError::Amount)
}

/// The units have no default: a payment for other units than the order has would be refused and refunded.
fn read_price(text: &str) -> Result<PaidLine, AmountError> {
    let (line, amount) = text.rsplit_once('=').ok_or(AmountError::Price)?;
    let Ok((sku, Some(units))) = read_line(line) else { return Err(AmountError::Price) };
    Ok(PaidLine::new(sku, units, read_amount(amount)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_price_needs_its_units_and_a_whole_amount() {
        assert_eq!(read_price("a=b:c:2=50").unwrap(), PaidLine::new("a=b:c", 2, 50));
        for wrong in ["tee=50", "tee:2", ":2=50", "tee:2=12.50", "tee:2=-1", "tee:2=10000000000000"] {
            assert!(read_price(wrong).is_err(), "{wrong}");
        }
    }
}
