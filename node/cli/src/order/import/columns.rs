//! The options that describe a file of orders, and the detection of its columns.
//!
//! A column is found by a common heading or by an option. If two columns match, the user must choose.

use clap::Args;
use encoding_rs::Encoding;
use jiff::tz::TimeZone;

use super::choices::Choices;
use super::dates::DateOrder;
use super::signs::Signs;
use crate::sheet::cells::{DecimalMark, shown, shown_list};
use crate::sheet::header::{BUYER_HEADINGS, Mismatch, folded};
use crate::sheet::{Row, encoding};
use crate::values::read_zone;

#[derive(Clone, Debug, Default, Args)]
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
    pub(super) all_paid: bool,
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
    #[command(flatten)]
    pub(super) choices: Choices,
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
    ("buyer", "buyer", BUYER_HEADINGS),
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
/// The headings that identify Shopify's export. Its `Name` is the order's number, and its `Id` is only in the first row of an order.
const SHOPIFY_MARKS: [&str; 3] = ["name", "financialstatus", "lineitemsku"];

#[derive(Debug)]
pub(super) struct Header {
    pub(super) line: u64,
    pub(super) headings: Vec<String>,
    /// The number of columns, up to the last one with a heading.
    pub(super) width: usize,
    /// Whether `holdfast order export` or the restore of an older release has written the file.
    pub(super) is_own: bool,
    pub(super) is_payment_named: bool,
    /// The column `Id` of Shopify's export, by which release 0.6.0 has imported its orders.
    pub(super) other_id: Option<usize>,
    pub(super) signs: Signs,
    /// What is wrong with this row as a header.
    faults: Vec<String>,
    columns: [Option<usize>; 16],
    /// For each part, the further columns whose headings match.
    rivals: [Vec<usize>; 16],
}

impl Part {
    /// The option that names its column.
    pub(super) fn option(self) -> String {
        format!("--{}-column", PARTS[self as usize].0)
    }
}

impl Hints {
    /// The options that name columns, in the order of [`Part`].
    pub(super) fn columns(&mut self) -> [&mut Option<String>; 12] {
        [
            &mut self.id_column,
            &mut self.status_column,
            &mut self.buyer_column,
            &mut self.sku_column,
            &mut self.units_column,
            &mut self.seats_column,
            &mut self.from_column,
            &mut self.to_column,
            &mut self.reference_column,
            &mut self.payment_column,
            &mut self.date_column,
            &mut self.metadata_column,
        ]
    }

    pub(super) fn named(&self) -> [Option<&str>; 16] {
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
    /// Reads any row as a header. Where several columns match, it takes the first.
    pub(super) fn of(row: Row<'_>, hints: &Hints) -> Self {
        let cells: Vec<String> = row.cells.iter().map(|cell| folded(cell)).collect();
        let is_own = OWN_MARKS.iter().all(|mark| cells.iter().any(|cell| cell == mark));
        let mut named = hints.named().map(|named| named.map(folded));
        let is_other_id = |cell: &String| cell != "id" && PARTS[Part::Id as usize].2.split(' ').any(|word| word == cell);
        let is_shopify = SHOPIFY_MARKS.iter().all(|mark| cells.iter().any(|cell| cell == mark)) && !cells.iter().any(is_other_id);
        if is_shopify {
            named[Part::Id as usize].get_or_insert_with(|| "name".to_owned());
        }
        // Newer exports of Shopify have a `Payment ID` too. The older column gives each order the same payment in all of them.
        if is_shopify && cells.iter().any(|cell| cell == "paymentreference") {
            named[Part::Payment as usize].get_or_insert_with(|| "paymentreference".to_owned());
        }
        let found: [Vec<usize>; 16] = std::array::from_fn(|part| {
            let (_, own, usual) = PARTS[part];
            let fits = |cell: &String| match &named[part] {
                Some(named) => named == cell,
                None if is_own => cell == own,
                None => usual.split(' ').any(|word| word == cell) && !named.iter().flatten().any(|named| named == cell),
            };
            (0..cells.len()).filter(|at| !cells[*at].is_empty() && fits(&cells[*at])).collect()
        });
        let mut faults = Self::faults(&row, &found, &named, hints);
        let columns = found.each_ref().map(|found| found.first().copied());
        Self {
            line: row.line,
            width: cells.iter().rposition(|heading| !heading.is_empty()).unwrap_or(0) + 1,
            is_own,
            is_payment_named: hints.payment_column.is_some(),
            other_id: cells.iter().position(|cell| is_shopify && cell == "id"),
            signs: Signs::of(&row.cells, &columns, columns[Part::Units as usize], &hints.choices, &mut faults),
            faults,
            columns,
            rivals: found.map(|found| found.into_iter().skip(1).collect()),
            headings: row.cells,
        }
    }

    /// Fails with everything that is wrong with the header.
    pub(super) fn check(&self) -> Result<(), Mismatch> {
        if self.faults.is_empty() {
            return Ok(());
        }
        let reason =
            format!("line {} has {}. Its headings are {}", self.line, self.faults.join(". It has "), shown_list(&self.headings, ", "));
        Err(Mismatch { closeness: (self.used().count(), self.headings.len()), reason })
    }

    fn faults(row: &Row<'_>, found: &[Vec<usize>; 16], named: &[Option<String>; 16], hints: &Hints) -> Vec<String> {
        let is_named = |part: usize| named[part].as_ref().is_some_and(|named| !named.is_empty());
        let has = |part: Part| !found[part as usize].is_empty() || is_named(part as usize);
        let mut faults = Vec::new();
        for (part, (found, (word, ..))) in found.iter().zip(PARTS).enumerate() {
            if found.is_empty() && is_named(part) {
                faults.push(format!("no column for --{word}-column"));
            } else if found.len() > 1 {
                let headings: Vec<String> = found.iter().map(|at| row.cells[*at].clone()).collect();
                let option = if word.is_empty() { String::new() } else { format!("choose with --{word}-column, or ") };
                faults.push(format!("several columns that may mean the same, {}: {option}rename one", shown_list(&headings, "; ")));
            }
        }
        let are_all_guests = hints.choices.guests && hints.buyer_column.is_some();
        let has_units = has(Part::Units) || has(Part::Seats) || hints.one_unit_per_row;
        let others = [
            (!has(Part::Id), "no usual heading for the order's id: add --id-column"),
            (!has(Part::Buyer) && !are_all_guests, "no usual heading for the buyer: add --buyer-column, or --buyer-column '' --guests"),
            (!has(Part::Sku), "no usual heading for the SKU: add --sku-column"),
            (has(Part::Status) && hints.all_paid, "a column of statuses: leave out --all-paid, and name further statuses with --paid"),
            (!has(Part::Status) && !hints.all_paid, "no column of statuses: name it with --status-column, or add --all-paid"),
            (has(Part::Units) && hints.one_unit_per_row, "a column of units: leave out --one-unit-per-row"),
            (!has_units, "no column of units: name it with --units-column, or add --one-unit-per-row"),
            (row.is_too_wide, "too many columns"),
        ];
        faults.extend(others.into_iter().filter(|(applies, _)| *applies).map(|(_, fault)| fault.to_owned()));
        faults
    }

    pub(super) fn column(&self, part: Part) -> Option<usize> {
        self.columns[part as usize]
    }

    /// All columns whose headings match.
    pub(super) fn candidates(&self, part: Part) -> Vec<usize> {
        self.column(part).into_iter().chain(self.rivals[part as usize].iter().copied()).collect()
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
        unread.filter(|(at, _)| !self.is_own && !self.signs.reads(*at)).map(|(_, heading)| heading.clone()).collect()
    }
}
