//! The rows of exports. The command line and the admin listener both write them, so a file of the console equals that of a command.
//!
//! Promise: no cell of CSV is a formula, whichever separator a spreadsheet assumes.
//!
//! The crate calls no cluster and writes no file. It turns pages of the API into cells, and the events of a sale into its report.
//!
//! | module | holds |
//! |---|---|
//! | `orders`, `payments`, `places`, `refunds`, `stock` | the headings and rows of each export |
//! | `report` | the sums of a sale, and their rows |
//! | `csv` | cells as text |

pub mod csv;
mod limits;
pub mod orders;
pub mod payments;
pub mod places;
pub mod refunds;
pub mod report;
pub mod stock;

use std::borrow::Cow;

use holdfast_api::Time;

/// A value in a row.
#[derive(Clone, Debug)]
pub enum Cell<'a> {
    /// Stays text, whatever it looks like.
    Text(Cow<'a, str>),
    /// A count, or an amount of money.
    Number(u64),
    /// An instant, which is written in UTC.
    Time(Time),
    /// No value.
    Empty,
}

impl<'a> Cell<'a> {
    /// A cell with this text.
    pub fn text(text: impl Into<Cow<'a, str>>) -> Self {
        Self::Text(text.into())
    }

    fn amount(amount: Option<u64>) -> Self {
        amount.map_or(Self::Empty, Self::Number)
    }

    fn optional(text: Option<impl Into<Cow<'a, str>>>) -> Self {
        text.map_or(Self::Empty, Self::text)
    }
}

/// Names between commas, as `--seats` takes them. A name's own comma is written `\,`.
pub fn name_list(names: &[String]) -> String {
    names.iter().map(|name| name.replace(',', "\\,")).collect::<Vec<_>>().join(", ")
}
