//! The options that describe a file of orders, and the detection of its columns.
//!
//! There is no special support for any shop's format. A column is found by a common heading or by an option. If two columns match, the user
//! must choose.

use clap::Args;
use encoding_rs::Encoding;
use jiff::tz::TimeZone;

use super::dates::{DateOrder, read_zone};
use crate::sku::import::cells::{DecimalMark, shown, shown_list};
use crate::sku::import::file::{Row, encoding};
use crate::sku::import::header::{Mismatch, folded};

#[derive(Debug, Default, Args)]
pub(super) struct Hints {
    /// Heading of the column with the id of each order. Default: Order, Order ID or the like.
    #[arg(long, value_name = "HEADING")]
    id_column: Option<String>,
    /// Heading of the column that says whether an order is paid. Default: Status or the like.
    #[arg(long, value_name = "HEADING")]
    status_column: Option<String>,
    /// Heading of the column with the buyers, as your shop names them to Holdfast. Default: Buyer, Customer, Email or the like.
    #[arg(long, value_name = "HEADING")]
    buyer_column: Option<String>,
    /// Heading of the column with the SKUs. Default: SKU or the like.
    #[arg(long, value_name = "HEADING")]
    sku_column: Option<String>,
    /// Heading of the column with the units. Default: Units, Quantity or the like, or else the number of seats.
    #[arg(long, value_name = "HEADING")]
    units_column: Option<String>,
    /// Heading of the column with the full names of the seats. Default: Seat or Seats. For this and the following columns, an empty heading
    /// ('') ignores the column.
    #[arg(long, value_name = "HEADING")]
    seats_column: Option<String>,
    /// Heading of the column with the stop at which a journey begins. Default: From.
    #[arg(long, value_name = "HEADING")]
    from_column: Option<String>,
    /// Heading of the column with the stop at which a journey ends. Default: To.
    #[arg(long, value_name = "HEADING")]
    to_column: Option<String>,
    /// Heading of the column with the references. Default: Reference, or else the order's id.
    #[arg(long, value_name = "HEADING")]
    reference_column: Option<String>,
    /// Heading of the column with the ids of the payments. Default: Payment, Transaction ID or the like.
    #[arg(long, value_name = "HEADING")]
    payment_column: Option<String>,
    /// Heading of the column with the time of each order. Default: Date, Created at or the like.
    #[arg(long, value_name = "HEADING")]
    date_column: Option<String>,
    /// Heading of the column with a JSON object for each order. Default: Metadata.
    #[arg(long, value_name = "HEADING")]
    metadata_column: Option<String>,
    /// A status of orders that are paid, besides paid, confirmed and completed. May be repeated.
    #[arg(long, value_name = "STATUS")]
    pub(super) paid: Vec<String>,
    /// A status of orders to leave out, besides pending, cancelled, refunded and the like. May be repeated.
    #[arg(long, value_name = "STATUS")]
    pub(super) unpaid: Vec<String>,
    /// The file has no statuses, and all its orders are paid.
    #[arg(long, conflicts_with_all = ["status_column", "paid", "unpaid"])]
    all_paid: bool,
    /// The file has no units, and each row is one ticket or item.
    #[arg(long, conflicts_with = "units_column")]
    pub(super) one_unit_per_row: bool,
    /// The zone of times that have no offset from UTC, such as Europe/Berlin.
    #[arg(long, value_name = "ZONE", value_parser = read_zone)]
    pub(super) time_zone: Option<TimeZone>,
    /// How to read 03/04/2026: dmy, mdy or ymd. Default: such dates are refused, unless other dates in the column reveal the format.
    #[arg(long, value_name = "ORDER", hide_possible_values = true)]
    pub(super) date_order: Option<DateOrder>,
    /// How to read the units 1.000 and 1,000: the decimal mark is a point or a comma. Default: such numbers are refused.
    #[arg(long, value_name = "MARK", hide_possible_values = true)]
    pub(super) decimal_mark: Option<DecimalMark>,
    /// The sheet of a workbook to read. Required if several have orders.
    #[arg(long, value_name = "NAME")]
    pub(super) sheet: Option<String>,
    /// Encoding of a CSV file without a byte-order mark, such as windows-1251 or gbk. Default: detected.
    #[arg(long, value_name = "NAME", value_parser = encoding::named)]
    pub(super) encoding: Option<&'static Encoding>,
}

/// What a column of the imported file contains. The last four variants occur only in Holdfast's own export.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Id,
    Status,
    Buyer,
    Sku,
    Units,
    Seats,
    From,
    To,
    Reference,
    Payment,
    Date,
    Metadata,
    Created,
    Retired,
    Replaces,
    ReplacedBy,
}

/// How to find the column of each [`Part`]: (the word in its `--…-column` option, its heading in Holdfast's export, the headings that other
/// shops use). Headings are [`folded`]: in lower case, without spaces and punctuation.
const PARTS: [(&str, &str, &str); 16] = [
    ("id", "order", "order orderid ordernumber orderno ordernr ordercode id bestellnummer"),
    ("status", "status", "status orderstatus paymentstatus financialstatus paid"),
    ("buyer", "buyer", "buyer buyerid customer customerid email emailaddress customeremail billingemail kunde"),
    ("sku", "sku", "sku itemsku lineitemsku productsku variantsku artikelnummer"),
    ("units", "units", "units quantity qty itemquantity lineitemquantity menge anzahl"),
    ("seats", "seats", "seat seats"),
    ("from", "from", "from"),
    ("to", "to", "to"),
    ("reference", "reference", "reference orderreference"),
    ("payment", "payment", "payment paymentid paymentreference transactionid"),
    ("date", "placedat", "date orderdate placedat createdat created datum"),
    ("metadata", "metadata", "metadata"),
    ("date", "createdat", ""),
    ("", "retired", ""),
    ("", "replaces", ""),
    ("", "replacedby", ""),
];
/// The headings that identify Holdfast's own export, of any release.
const OWN_MARKS: [&str; 7] = ["order", "status", "buyer", "sku", "units", "createdat", "expiresat"];
/// A column whose heading contains one of these may mark a paid order as refunded.
const REFUNDS: [&str; 4] = ["refund", "cancel", "storn", "erstatt"];

#[derive(Debug)]
pub(super) struct Header {
    pub(super) line: u64,
    pub(super) headings: Vec<String>,
    /// The number of columns, up to the last one with a heading.
    pub(super) width: usize,
    pub(super) separator: u8,
    /// Whether `holdfast order export` or a restore has written the file.
    pub(super) is_own: bool,
    pub(super) is_payment_named: bool,
    /// The indexes of the columns that are not imported, but whose headings mention refunds or cancellations.
    pub(super) refunds: Vec<usize>,
    columns: [Option<usize>; 16],
}

impl Hints {
    fn named(&self) -> [Option<&str>; 16] {
        let mut named = [None; 16];
        let first = [&self.id_column, &self.status_column, &self.buyer_column, &self.sku_column, &self.units_column, &self.seats_column];
        let rest = [&self.from_column, &self.to_column, &self.reference_column, &self.payment_column, &self.date_column];
        for (named, option) in named.iter_mut().zip(first.into_iter().chain(rest).chain([&self.metadata_column])) {
            *named = option.as_deref();
        }
        named[Part::Created as usize] = self.date_column.as_ref().map(|_| "");
        named
    }
}

impl Header {
    /// Finds the header: the first row that has all required headings. If there is none, the error describes the closest match.
    pub(super) fn find<'a>(rows: impl Iterator<Item = Row<'a>>, hints: &Hints) -> Result<Self, Mismatch> {
        let mut closest = Mismatch { closeness: (0, 0), reason: "the file is empty".into() };
        for row in rows {
            match Self::of(row, hints) {
                Ok(header) => return Ok(header),
                Err(mismatch) if mismatch.closeness > closest.closeness => closest = mismatch,
                Err(_) => {}
            }
        }
        Err(closest)
    }

    fn of(row: Row<'_>, hints: &Hints) -> Result<Self, Mismatch> {
        let cells: Vec<String> = row.cells.iter().map(|cell| folded(cell)).collect();
        let is_own = OWN_MARKS.iter().all(|mark| cells.iter().any(|cell| cell == mark));
        let named = hints.named().map(|named| named.map(folded));
        let found: [Vec<usize>; 16] = std::array::from_fn(|part| {
            let (_, own, usual) = PARTS[part];
            let fits = |cell: &String| match &named[part] {
                Some(named) => named == cell,
                None if is_own => cell == own,
                None => usual.split(' ').any(|word| word == cell) && !named.iter().flatten().any(|named| named == cell),
            };
            (0..cells.len()).filter(|at| !cells[*at].is_empty() && fits(&cells[*at])).collect()
        });
        if let Some(what) = Self::fault(&row, &found, &named, hints) {
            let closeness = (found.iter().filter(|found| !found.is_empty()).count(), row.cells.len());
            let reason = format!("line {} has {what}. Its headings are {}", row.line, shown_list(&row.cells, ", "));
            return Err(Mismatch { closeness, reason });
        }
        let columns = found.map(|found| found.first().copied());
        let is_of_refunds = |at: &usize| !columns.contains(&Some(*at)) && REFUNDS.iter().any(|word| cells[*at].contains(word));
        Ok(Self {
            line: row.line,
            width: cells.iter().rposition(|heading| !heading.is_empty()).unwrap_or(0) + 1,
            separator: row.written.map_or(b',', |written| written.separator),
            is_own,
            is_payment_named: hints.payment_column.is_some(),
            refunds: (0..cells.len()).filter(is_of_refunds).collect(),
            columns,
            headings: row.cells,
        })
    }

    fn fault(row: &Row<'_>, found: &[Vec<usize>; 16], named: &[Option<String>; 16], hints: &Hints) -> Option<String> {
        let has = |part: Part| !found[part as usize].is_empty();
        let lacks_named = |part: &usize| found[*part].is_empty() && named[*part].as_ref().is_some_and(|named| !named.is_empty());
        let missing = [Part::Id, Part::Buyer, Part::Sku].into_iter().filter(|part| !has(*part));
        let missing: Vec<String> = missing.map(|part| format!("--{}-column", PARTS[part as usize].0)).collect();
        let fault = if let Some(part) = (0..PARTS.len()).find(lacks_named) {
            format!("no column for --{}-column", PARTS[part].0)
        } else if !missing.is_empty() {
            format!("no usual heading for the order's id, the buyer or the SKU: add {}", missing.join(" and "))
        } else if let Some(part) = found.iter().position(|found| found.len() > 1) {
            let headings: Vec<String> = found[part].iter().map(|at| row.cells[*at].clone()).collect();
            let option = Some(PARTS[part].0).filter(|word| !word.is_empty()).map(|word| format!("choose with --{word}-column, or "));
            format!("several columns that may mean the same, {}: {}rename one", shown_list(&headings, "; "), option.unwrap_or_default())
        } else if has(Part::Status) == hints.all_paid {
            let unpaid = "a column of statuses: leave out --all-paid, and name further statuses with --paid";
            if hints.all_paid { unpaid } else { "no column of statuses: name it with --status-column, or add --all-paid" }.to_owned()
        } else if has(Part::Units) && hints.one_unit_per_row {
            "a column of units: leave out --one-unit-per-row".to_owned()
        } else if !(has(Part::Units) || has(Part::Seats) || hints.one_unit_per_row) {
            "no column of units: name it with --units-column, or add --one-unit-per-row".to_owned()
        } else {
            return row.is_too_wide.then(|| "too many columns".to_owned());
        };
        Some(fault)
    }

    pub(super) fn column(&self, part: Part) -> Option<usize> {
        self.columns[part as usize]
    }

    pub(super) fn heading(&self, part: Part) -> &str {
        self.column(part).map_or("", |column| &self.headings[column])
    }

    pub(super) fn used(&self) -> impl Iterator<Item = usize> {
        self.columns.into_iter().flatten()
    }

    /// Describes which column each field is read from.
    pub(super) fn method(&self) -> String {
        let read =
            PARTS.iter().zip(self.columns).filter_map(|((word, ..), at)| Some(format!("{word} from {}", shown(&self.headings[at?]))));
        if self.is_own { "an export of Holdfast".to_owned() } else { read.collect::<Vec<_>>().join(", ") }
    }

    pub(super) fn unread(&self) -> Vec<String> {
        let unread = self.headings.iter().enumerate().filter(|(at, heading)| !heading.is_empty() && !self.columns.contains(&Some(*at)));
        unread.filter(|_| !self.is_own).map(|(_, heading)| heading.clone()).collect()
    }
}
