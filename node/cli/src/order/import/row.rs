//! Parses a single row of a file of orders.

use std::hash::{BuildHasher as _, RandomState};

use holdfast_api::limits::{MAX_METADATA_BYTES, MAX_QUANTITY, MAX_TEXT_CHARS};
use holdfast_api::{LineInfo, Metadata, Time, parse_metadata};
use holdfast_inventory::check_visible;
use holdfast_node_export::csv;
use jiff::tz::TimeZone;
use unicode_normalization::UnicodeNormalization as _;

use super::columns::{Header, Hints, Part};
use super::dates::{DateError, Dates};
use super::limits::TELEPHONE_DIGITS;
use super::signs::{Meaning, Role, is_partial, is_set};
use crate::output::word;
use crate::seats::{self, read_names};
use crate::sheet::cells::{self, FORMULA_ERRORS, flag, is_digits, shown};
use crate::sheet::encoding::is_decoded_twice;
use crate::sheet::header::folded;
use crate::sheet::{Doubt, Row};

// Known statuses, in lower case without spaces. Ambiguous ones such as `processing` are in neither list.
pub(super) const PAID: &str = "paid confirmed completed complete bezahlt";
pub(super) const UNPAID: &str = "held released expired cancelled canceled refunded pending pendingpayment unpaid notpaid failed voided \
                                 draft storniert erstattet unbezahlt";
/// What databases and programs write for an empty cell.
const NOTHING: [&str; 5] = ["null", "nan", "n/a", "\\N", "-"];
const RETIRED: &str = "its SKU was retired, and another may have the name now: if it is the same, empty the cell under \"retired\"";
const TELEPHONE: &str = "its buyer is a telephone number, and keeps only + and the digits: your shop must name her so too";

/// A row of an order.
pub(super) struct OrderRow {
    pub(super) line: u64,
    /// Whether the row's status means "paid". `None` if the status cell is empty, and an error if the status is unknown.
    pub(super) status: Result<Option<bool>, String>,
    /// The same, but false if `--unpaid-if` leaves the row out.
    pub(super) is_paid: Result<Option<bool>, String>,
    /// The parsed cells. An error is ignored if the row is unpaid.
    pub(super) content: Result<Content, String>,
    /// A hash of the cells, to detect duplicate rows.
    pub(super) digest: u64,
    pub(super) kind: Kind,
    pub(super) role: Role,
    /// For each `--unpaid-if`: whether it leaves the row out, or `None` if its cell is empty.
    pub(super) unpaid: Vec<Option<bool>>,
    pub(super) other_id: Option<String>,
    /// The id of the payment, even if `content` is an error.
    pub(super) payment: Option<String>,
}

impl OrderRow {
    /// Whether `--unpaid-if` leaves it out.
    pub(super) fn is_marked(&self) -> bool {
        self.unpaid.contains(&Some(true))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Item,
    /// Its units are negative: the buyer has returned them.
    Return,
    /// It has 0 units.
    Removed,
    /// `--sale` or `--where` leaves its item out. It may still have the order's buyer and status.
    Outside,
    /// It only gives details of the whole order.
    Details,
}

pub(super) struct Content {
    pub(super) buyer: Option<String>,
    pub(super) reference: Option<String>,
    pub(super) payment: Option<String>,
    pub(super) replaces: Option<String>,
    pub(super) placed_at: Option<Time>,
    pub(super) metadata: Option<Metadata>,
    /// The order line that the row adds or returns.
    pub(super) item: Option<LineInfo>,
    /// How many of its units `--subtract` takes away.
    pub(super) cancelled: u32,
    pub(super) note: Option<String>,
}

pub(super) struct Reader<'a> {
    pub(super) header: &'a Header,
    pub(super) hints: &'a Hints,
    pub(super) dates: Dates,
    pub(super) now: Time,
    pub(super) hasher: RandomState,
}

impl<'a> Reader<'a> {
    pub(super) fn new(header: &'a Header, hints: &'a Hints, now: Time) -> Self {
        let dates = Dates::new(if header.is_own { Some(TimeZone::UTC) } else { hints.time_zone.clone() }, hints.date_order);
        Self { header, hints, dates, now, hasher: RandomState::new() }
    }

    /// The order's id, with numbers normalized. Programs turn `00123` into `123` or `123.0`, and a file that was saved again must not
    /// import its orders twice.
    pub(super) fn id(&self, row: &Row<'_>) -> Result<Option<String>, String> {
        Ok(self.text(row, Part::Id)?.map(|id| plain_number(&id).filter(|_| !self.header.is_own).unwrap_or(id)))
    }

    /// Parses a row. Fails only if the dates need an option such as `--time-zone`. Other errors are stored in the result.
    pub(super) fn read(&self, row: &Row<'_>) -> Result<OrderRow, DateError> {
        let cell = [Part::Date, Part::Created].into_iter().map(|part| self.cell(row, part)).find(|cell| !cell.is_empty());
        let (kind, status, unpaid) = (self.kind(row), self.status(row), self.header.signs.unpaid(row));
        let is_marked = unpaid.contains(&Some(true));
        let content = match cell.map(|cell| self.dates.read(cell)).transpose() {
            Ok(Some(time)) if time > self.now => Err(format!("its time {time} is in the future: check --date-column and --time-zone")),
            Ok(time) if is_marked && kind != Kind::Return => self.details(row, time),
            Ok(time) => self.content(row, kind, time),
            Err(error @ DateError::Malformed(_)) => Err(error.to_string()),
            Err(error) => return Err(error),
        };
        let (role, other_id) = (self.header.signs.role(row), self.header.other_id.and_then(|at| plain_number(row.cell(at))));
        let payment = self.visible(row, Part::Payment, "payment").unwrap_or_default();
        Ok(OrderRow {
            line: row.line,
            is_paid: if is_marked { Ok(Some(false)) } else { status.clone() },
            status,
            content,
            digest: self.hasher.hash_one(&row.cells),
            kind,
            role,
            unpaid,
            other_id,
            payment,
        })
    }

    /// Whether `--sale` or `--where` leaves the row's item out.
    pub(super) fn is_outside(&self, row: &Row<'_>) -> bool {
        let choices = &self.hints.choices;
        let is_foreign = || self.text(row, Part::Sku).is_ok_and(|sku| !choices.takes(&sku.unwrap_or_default()));
        !self.header.signs.is_chosen(row) || choices.scope.is_some() && is_foreign()
    }

    fn kind(&self, row: &Row<'_>) -> Kind {
        let is_undone = || ["pending", "failed"].contains(&folded(self.cell(row, Part::Status)).as_str());
        match cells::units(self.cell(row, Part::Units), self.hints.decimal_mark) {
            _ if [Part::Sku, Part::Units, Part::Seats].into_iter().all(|part| self.cell(row, part).is_empty()) => Kind::Details,
            _ if self.is_outside(row) => Kind::Outside,
            Ok(0) => Kind::Removed,
            Ok(..0) if !is_undone() => Kind::Return,
            _ => Kind::Item,
        }
    }

    pub(super) fn cell<'r>(&self, row: &'r Row<'_>, part: Part) -> &'r str {
        row.cell(self.header.column(part))
    }

    /// Whether the row's status means "paid". `None` if its cell is empty.
    pub(super) fn status(&self, row: &Row<'_>) -> Result<Option<bool>, String> {
        let cell = self.cell(row, Part::Status);
        if cell.is_empty() {
            return Ok(self.header.column(Part::Status).is_none().then_some(true));
        }
        let status = folded(cell);
        let is_named = |statuses: &[String]| statuses.iter().any(|named| folded(named) == status);
        let is_among = |words: &str| words.split_whitespace().any(|word| word == status);
        let is_answer = |answer: &str| flag(cell) == answer && folded(self.header.heading(Part::Status)) == "paid";
        if is_named(&self.hints.unpaid) {
            Ok(Some(false))
        } else if is_named(&self.hints.paid) || is_among(PAID) || is_answer("1") {
            Ok(Some(true))
        } else if is_among(UNPAID) || is_answer("0") {
            Ok(Some(false))
        } else {
            Err(format!("is the status {} paid? Add {}", shown(cell), status_options(cell)))
        }
    }

    fn content(&self, row: &Row<'_>, kind: Kind, placed_at: Option<Time>) -> Result<Content, String> {
        if kind != Kind::Outside && !matches!(self.cell(row, Part::Retired), "" | "unknown") {
            return Err(RETIRED.to_owned());
        }
        let (choices, headings) = (&self.hints.choices, &self.header.headings);
        let mark = |meaning| self.header.signs.marks(row, meaning).first().copied().filter(|_| kind != Kind::Return);
        if let Some(at) = mark(Meaning::Unknown) {
            let (cell, heading, option) = (shown(row.cell(at)), shown(&headings[at]), self.header.signs.options(row, at, &headings[at]));
            return Err(format!("it has {cell} under {heading}: add {option}"));
        }
        // The cell may be filled only in the first row of an order. This matters only if another row of the order is chosen.
        if self.header.signs.is_undecided(row) && self.text(row, Part::Sku)?.is_some_and(|sku| choices.takes(&sku)) {
            return Err("its cell for --where is empty: fill it, or leave the row out with --sale".to_owned());
        }
        let details = self.details(row, placed_at)?;
        let item = if matches!(kind, Kind::Item | Kind::Return) { self.item(row, kind == Kind::Return)? } else { None };
        let units = item.as_ref().map_or(0, |item| item.quantity);
        let cancelled = if matches!(kind, Kind::Item | Kind::Details) { self.cancelled(row, units)? } else { 0 };
        let note = mark(Meaning::Paid).map(|at| format!("it counts as paid, but has a value under {}", shown(&headings[at])));
        Ok(Content { item, cancelled, note: note.or(details.note), ..details })
    }

    /// What a row says about its whole order.
    fn details(&self, row: &Row<'_>, placed_at: Option<Time>) -> Result<Content, String> {
        let has_id_as_reference = self.header.column(Part::Reference).is_none() && !self.header.is_own;
        let (buyer, choices) = (self.buyer(row)?, &self.hints.choices);
        let is_shortened = buyer.is_some() && telephone(cells::unguarded(self.cell(row, Part::Buyer))).is_some();
        Ok(Content {
            buyer: buyer.map(|buyer| if choices.lowercase_buyers { buyer.to_ascii_lowercase() } else { buyer }),
            reference: self.text(row, if has_id_as_reference { Part::Id } else { Part::Reference })?,
            payment: self.visible(row, Part::Payment, "payment")?,
            replaces: self.text(row, Part::Replaces)?,
            placed_at,
            metadata: self.metadata(row)?,
            item: None,
            cancelled: 0,
            note: is_shortened.then(|| TELEPHONE.to_owned()),
        })
    }

    pub(super) fn buyer(&self, row: &Row<'_>) -> Result<Option<String>, String> {
        let buyer = self.visible(row, Part::Buyer, "buyer");
        let buyer = buyer.or_else(|fault| self.whole(row, Part::Buyer)?.and_then(|text| telephone(&text)).map(Some).ok_or(fault))?;
        Ok(buyer.filter(|buyer| !self.hints.choices.guests || buyer != "0"))
    }

    /// The sum of the columns of `--subtract`. Some shops write cancelled units as negative numbers.
    fn cancelled(&self, row: &Row<'_>, units: u32) -> Result<u32, String> {
        let mut sum = 0;
        for at in self.header.signs.subtracted.iter().filter(|at| is_set(row.cell(**at))) {
            let heading = || shown(&self.header.headings[*at]);
            let read = cells::units(row.cell(*at), self.hints.decimal_mark).map_err(|error| format!("under {}, {error}", heading()))?;
            sum = u32::try_from(read.unsigned_abs()).unwrap_or(u32::MAX).saturating_add(sum);
            if sum > units {
                return Err(format!("it has {units} units, but {sum} to subtract with those under {}", heading()));
            }
        }
        Ok(sum)
    }

    fn item(&self, row: &Row<'_>, is_return: bool) -> Result<Option<LineInfo>, String> {
        let seats = self.whole(row, Part::Seats)?.map(|cell| read_names(&cell)).transpose().map_err(|error| error.to_string())?;
        let (seats, units) = (seats::all(seats.as_slice()), self.cell(row, Part::Units));
        let Some(sku) = self.text(row, Part::Sku)? else {
            return if seats.is_empty() && units.is_empty() {
                Ok(None)
            } else {
                Err("the row has no SKU: see --sku-column, or leave such rows out with --sale".to_owned())
            };
        };
        let quantity = match units {
            "" if self.hints.one_unit_per_row => 1,
            "" if seats.is_empty() => return Err("the row has no units".to_owned()),
            "" => i64::try_from(seats.len()).unwrap_or(i64::MAX),
            units => cells::units(units.strip_prefix('+').unwrap_or(units), self.hints.decimal_mark).map_err(|error| error.to_string())?,
        };
        let fitting = u32::try_from(if is_return { quantity.saturating_neg() } else { quantity })
            .ok()
            .filter(|quantity| (1..=MAX_QUANTITY).contains(quantity));
        let quantity = fitting.ok_or_else(|| format!("a row must have 1 to {MAX_QUANTITY} units, not {quantity}"))?;
        if !seats.is_empty() && seats.len() != quantity as usize {
            return Err(format!("its units are {quantity}, but its seats {}: write one comma between two seats", seats.len()));
        }
        let mut item = LineInfo::new(sku.replace('\u{a0}', " "), quantity);
        (item.seats, item.from, item.to) = (seats, self.text(row, Part::From)?, self.text(row, Part::To)?);
        Ok(Some(item))
    }

    pub(super) fn metadata(&self, row: &Row<'_>) -> Result<Option<Metadata>, String> {
        let Some(text) = self.whole(row, Part::Metadata)? else { return Ok(None) };
        let fits = |metadata: &Metadata| serde_json::to_string(metadata).is_ok_and(|text| text.len() <= MAX_METADATA_BYTES);
        let wrong = || format!("{} is no JSON object of up to {MAX_METADATA_BYTES} bytes: see --metadata-column", shown(&text));
        parse_metadata(&text).ok().filter(fits).map(Some).ok_or_else(wrong)
    }

    /// Reads the id of a buyer or a payment, which must be visible ASCII.
    pub(super) fn visible(&self, row: &Row<'_>, part: Part, what: &str) -> Result<Option<String>, String> {
        let Some(text) = self.whole(row, part)? else { return Ok(None) };
        check_visible(&text).map_err(|error| format!("the {what} {} {error}: see --{what}-column", shown(&text)))?;
        Ok(Some(text))
    }

    pub(super) fn text(&self, row: &Row<'_>, part: Part) -> Result<Option<String>, String> {
        match self.whole(row, part)? {
            Some(text) if text.chars().count() > MAX_TEXT_CHARS || text.contains(char::is_control) => {
                Err(format!("{} must be one line of up to {MAX_TEXT_CHARS} characters", shown(&text)))
            }
            text => Ok(text),
        }
    }

    /// Returns the text of a cell, or `None` if the cell is empty. Fails if the text is truncated, or a spreadsheet has corrupted it.
    fn whole(&self, row: &Row<'_>, part: Part) -> Result<Option<String>, String> {
        let (Some(column), cell @ [_, ..]) = (self.header.column(part), self.cell(row, part).as_bytes()) else { return Ok(None) };
        let (is_ascii, cell) = (cell.is_ascii(), row.cell(column));
        let damaged = |how: &str| Err(format!("{} under {} {how}", shown(cell), shown(self.header.heading(part))));
        // Holdfast's export quotes every cell, and spreadsheets do not. So a quoted row has not been altered by a spreadsheet.
        let is_verbatim = self.header.is_own && row.written.is_none_or(|written| written.text.starts_with('"'));
        match row.doubt(column) {
            _ if row.is_cut(column) => return damaged("is too long"),
            Some(Doubt::Error | Doubt::Uncalculated) => return damaged("is a formula without a result"),
            Some(Doubt::Date | Doubt::NumberAsName) => return damaged("may not be what was entered: format the column as text"),
            None if is_verbatim => {}
            None if part != Part::Sku && NOTHING.iter().any(|word| word.eq_ignore_ascii_case(cell)) => return Ok(None),
            None if cells::is_rounded(cell) => return damaged("is a number that a spreadsheet has rounded: export the file again"),
            None if FORMULA_ERRORS.contains(&cell) => return damaged("is the error of a formula"),
            None if ["\"", "''", "〃", "”", "ditto"].contains(&cell) => return damaged("is a ditto mark: write the value"),
            None if !is_ascii && (cell.contains(char::REPLACEMENT_CHARACTER) || is_decoded_twice(cell)) => {
                return damaged("is garbled by a wrong encoding: try another --encoding");
            }
            None => {}
        }
        let text = match row.written {
            Some(_) if self.header.is_own => csv::unguarded(cell),
            None if self.header.is_own => cell.to_owned(),
            _ => {
                cells::unguarded(cell.strip_suffix(".0").filter(|digits| is_digits(digits) && part != Part::Sku).unwrap_or(cell)).to_owned()
            }
        };
        Ok(Some(if is_ascii || part == Part::Metadata { text } else { text.nfc().collect() }).filter(|text| !text.is_empty()))
    }
}

/// The options that settle an unknown status. An order with a partial refund still has paid units.
pub(super) fn status_options(status: &str) -> String {
    let named = word(status);
    if is_partial(status) {
        format!("--paid {named}, after you have lowered the units of partly refunded orders")
    } else {
        format!("--paid {named} or --unpaid {named}")
    }
}

/// A telephone number with spaces as a buyer's name, which can have none: its `+` and its digits. `None` for any other text.
pub(super) fn telephone(text: &str) -> Option<String> {
    // Phones put invisible marks of direction around a number.
    let is_gap = |c: char| c.is_whitespace() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2010}'..='\u{2013}');
    if !text.contains(is_gap) || !text.chars().all(|c| c.is_ascii_digit() || is_gap(c) || "+-()./".contains(c)) {
        return None;
    }
    let number: String = text.replace("(0)", "").chars().filter(|c| c.is_ascii_digit() || *c == '+').collect();
    let digits = number.strip_prefix('+').unwrap_or(&number);
    (is_digits(digits) && TELEPHONE_DIGITS.contains(&digits.len())).then_some(number)
}

/// Normalizes a whole number: removes a `#`, leading zeros and thousands separators, and converts full-width digits. `None` if `text` is
/// not such a number.
pub(super) fn plain_number(text: &str) -> Option<String> {
    let text: String = if text.is_ascii() { text.to_owned() } else { text.nfkc().collect() };
    let groups: Vec<&str> = text.strip_prefix('#').unwrap_or(&text).split([' ', ',', '.', '\'']).collect();
    let is_grouped = groups.len() == 1 || (groups[0].len() <= 3 && groups[1..].iter().all(|group| group.len() == 3));
    (is_grouped && groups.iter().all(|group| is_digits(group))).then(|| format!("{:0>1}", groups.concat().trim_start_matches('0')))
}
