//! Finds the columns of a sheet of seats. Options such as `--row-column` come first, then the headings in `BASIC`, then those in `USUAL`.

use clap::Args;
use thiserror::Error;

use crate::output::word;
use crate::sheet::Row;
use crate::sheet::cells::{shown, shown_list};
use crate::sheet::header::folded;
use crate::sheet::limits::HEADER_WITHIN_ROWS;

// The kinds of columns in a sheet of seats. Each is an index into `Header::columns`, `OPTIONS`, `BASIC` and `USUAL`.
pub(super) const ROW: usize = 0;
pub(super) const SEATS: usize = 1;
pub(super) const FIRST: usize = 2;
pub(super) const LAST: usize = 3;
pub(super) const ZONE: usize = 4;
pub(super) const CATEGORY: usize = 5;
pub(super) const STEP: usize = 6;
pub(super) const STATUS: usize = 7;

const OPTIONS: [&str; 8] = ["row", "seat", "from", "to", "zone", "category", "step", "status"];

/// The headings that release 0.3.0 knew, [`folded`] and separated by spaces. Do not add any: that would change the plans of files already
/// imported.
const BASIC: [&str; 8] = [
    "row rows rownumber rowname",
    "seats seat seatnumbers seatrange",
    "from first firstseat fromseat",
    "to last lastseat toseat",
    "zone section block coach",
    "category pricecategory class",
    "",
    "",
];
/// Further headings in the shop page's languages: English, German and Chinese. If a sheet has two headings with the same meaning, the one
/// listed first here wins.
const USUAL: [&str; 8] = [
    "rowno rownr rowlabel reihe reihen reihennummer 排 排号 排数 行 行号 table tables tisch 桌 桌号",
    "seatnumber seatno seatnr seatnum seatname seatlabel platz platznummer platznr sitz sitzplatz sitznummer 座 座号 座位 座位号 plätze sitze sitzplätze",
    "seatfrom startseat seatstart lowseat firstseatnumber start von vonplatz platzvon ersterplatz 起始座位 起始座号 起始号 开始座号",
    "seatto endseat seatend highseat lastseatnumber end bis bisplatz platzbis letzterplatz 结束座位 结束座号 结束号 终止座号",
    "sectionname area sector carriage car bereich sektor abschnitt wagen 区域 区 分区 车厢",
    "pricelevel pricezone priceband pricetier pricegroup pricecode pricescale kategorie preiskategorie preisgruppe preisstufe platzgruppe \
     klasse 票档 价位 价格等级 票价等级 类别 席别",
    "step stepsize seatstep increment incrementby seatincrement inc incr interval countby schritt schrittweite 步长 间隔",
    "status seatstatus state availability available forsale onsale sellable active verfügbar 状态 座位状态 可售",
];
/// Plural headings, under which `12` may mean twelve seats instead of seat 12.
const PLURALS: &str = "seats seatnumbers seatrange plätze sitze sitzplätze";

/// Two columns of a sheet have the same meaning, so the user must choose one.
#[derive(Debug, Error)]
pub(super) enum AmbiguousColumns {
    #[error("the column {} means the same as another one: choose with --{}-column", shown(.heading), .option)]
    Twice { heading: String, option: &'static str },
    #[error("seats are either in the column seats, or in from and to: choose with --seat-column or --from-column")]
    SeatsAndRange,
}

#[derive(Clone, Debug, Default, Args)]
#[allow(clippy::struct_field_names, reason = "they are the names of the options")]
pub(super) struct Columns {
    /// Heading of the column with the rows.
    #[arg(long, value_name = "HEADING")]
    row_column: Option<String>,
    /// Heading of the column with the seats: one on each line, or lists such as 1..12.
    #[arg(long, value_name = "HEADING", conflicts_with_all = ["from_column", "to_column"])]
    seat_column: Option<String>,
    /// Heading of the column with the first seat of each line.
    #[arg(long, value_name = "HEADING")]
    from_column: Option<String>,
    /// Heading of the column with the last seat of each line.
    #[arg(long, value_name = "HEADING")]
    to_column: Option<String>,
    /// Heading of the column with the zones, sections or coaches.
    #[arg(long, value_name = "HEADING")]
    zone_column: Option<String>,
    /// Heading of the column with the categories or price levels.
    #[arg(long, value_name = "HEADING")]
    category_column: Option<String>,
    /// Heading of the column with the step from one seat's number to the next, such as 2.
    #[arg(long, value_name = "HEADING")]
    step_column: Option<String>,
    /// Heading of the column that says which seats are not for sale.
    #[arg(long, value_name = "HEADING")]
    status_column: Option<String>,
}

/// Which rules parse a sheet. A file that is valid under the basic rules always uses those, so that its plan ids do not change.
#[derive(Clone, Copy)]
pub(super) enum Reading<'a> {
    /// The rules of release 0.3.0: one line for each row of seats, and only the basic headings.
    Basic,
    Full(&'a Columns),
}

pub(super) struct Header {
    pub(super) line: u64,
    pub(super) headings: Vec<String>,
    pub(super) columns: [Option<usize>; 8],
    pub(super) is_full: bool,
    /// For each entry of `columns`, whether the user chose it with an option such as `--row-column`.
    is_named: [bool; 8],
}

impl Columns {
    fn all(&self) -> [Option<&String>; 8] {
        let Self { row_column, seat_column, from_column, to_column, zone_column, category_column, step_column, status_column } = self;
        [row_column, seat_column, from_column, to_column, zone_column, category_column, step_column, status_column].map(Option::as_ref)
    }

    pub(super) fn names_any(&self) -> bool {
        self.all().iter().any(Option::is_some)
    }
}

impl<'a> Reading<'a> {
    fn named(self) -> [Option<&'a String>; 8] {
        if let Self::Full(columns) = self { columns.all() } else { [None; 8] }
    }

    pub(super) fn no_header(self) -> String {
        let named: Vec<String> = self.named().into_iter().flatten().cloned().collect();
        let also = if named.is_empty() { String::new() } else { format!(", together with {}", shown_list(&named, "; ")) };
        format!(
            "none of the first {HEADER_WITHIN_ROWS} lines has the headings row and seats, or row, from and to{also}: name other headings \
             with --row-column and --seat-column"
        )
    }
}

pub(super) fn is_among(words: &str, text: &str) -> bool {
    words.split_whitespace().any(|word| word == text)
}

impl Header {
    pub(super) fn find<'a>(rows: impl Iterator<Item = Row<'a>>, reading: Reading<'_>) -> Option<Self> {
        rows.take(HEADER_WITHIN_ROWS).find_map(|row| Self::of(row, reading))
    }

    fn of(row: Row<'_>, reading: Reading<'_>) -> Option<Self> {
        let (named, is_full) = (reading.named(), matches!(reading, Reading::Full(_)));
        let cells: Vec<String> = row.cells.iter().map(|cell| folded(cell)).collect();
        let free =
            |columns: &[Option<usize>; 8], word: &str| (0..cells.len()).find(|at| cells[*at] == word && !columns.contains(&Some(*at)));
        let mut columns = [None; 8];
        for (part, name) in named.iter().enumerate().filter_map(|(part, name)| Some((part, (*name)?))) {
            columns[part] = Some(free(&columns, &folded(name))?);
        }
        for table in [BASIC, USUAL].into_iter().take(if is_full { 2 } else { 1 }) {
            // Seats are given either in one column, or as first and last seat. Once one form is chosen, ignore headings of the other.
            let before = columns;
            for part in [ROW, FIRST, LAST, SEATS, ZONE, CATEGORY, STEP, STATUS] {
                let has_other_form = match part {
                    SEATS => before[FIRST].or(before[LAST]).is_some() || (table == USUAL && columns[FIRST].and(columns[LAST]).is_some()),
                    FIRST | LAST => before[SEATS].is_some(),
                    _ => false,
                };
                if columns[part].is_none() && !has_other_form {
                    columns[part] = table[part].split_whitespace().find_map(|word| free(&columns, word));
                }
            }
        }
        let is_header = matches!(columns, [Some(_), Some(_), ..] | [Some(_), _, Some(_), Some(_), ..]);
        is_header.then(|| Self { line: row.line, headings: row.cells, columns, is_full, is_named: named.map(|name| name.is_some()) })
    }

    pub(super) fn used(&self) -> impl Iterator<Item = usize> {
        self.columns.into_iter().flatten()
    }

    pub(super) fn heading(&self, part: usize) -> &str {
        self.columns[part].map_or("", |column| &self.headings[column])
    }

    pub(super) fn has_coaches(&self) -> bool {
        is_among("coach carriage car wagen 车厢", &folded(self.heading(ZONE)))
    }

    /// Whether a lone value such as `12` in the seat column may mean seat 12, rather than twelve seats.
    pub(super) fn may_list_seats(&self) -> bool {
        self.is_full && self.columns[SEATS].is_some() && (self.is_named[SEATS] || !is_among(PLURALS, &folded(self.heading(SEATS))))
    }

    /// Returns notes for the user about unused columns. Fails if an unused column's heading means the same as a used column's, unless an
    /// option such as `--row-column` has chosen between the two.
    pub(super) fn unread_columns(&self) -> Result<Vec<String>, AmbiguousColumns> {
        let unread =
            self.headings.iter().enumerate().filter(|(column, heading)| !heading.is_empty() && self.used().all(|used| used != *column));
        let unread: Vec<String> = unread.map(|(_, heading)| heading.clone()).collect();
        let part_of = |table: [&str; 8], heading: &str| table.iter().position(|words| is_among(words, &folded(heading)));
        let is_chosen =
            |part: usize| if (SEATS..=LAST).contains(&part) { self.is_named[SEATS..=LAST].contains(&true) } else { self.is_named[part] };
        if let Some((second, part)) =
            unread.iter().find_map(|heading| Some((heading, part_of(BASIC, heading).filter(|part| !is_chosen(*part))?)))
        {
            return Err(AmbiguousColumns::Twice { heading: second.clone(), option: OPTIONS[part] });
        }
        if matches!(self.columns, [_, Some(_), Some(_), ..] | [_, Some(_), _, Some(_), ..]) {
            return Err(AmbiguousColumns::SeatsAndRange);
        }
        let offers = unread.iter().filter_map(|heading| {
            let part = part_of(USUAL, heading).filter(|part| *part >= ZONE && self.columns[*part].is_none())?;
            Some(format!("To read the {0} from {1}, add --{0}-column {2}.", OPTIONS[part], shown(heading), word(heading)))
        });
        let all = (!unread.is_empty()).then(|| format!("Columns that were not read: {}.", shown_list(&unread, "; ")));
        Ok(all.into_iter().chain(offers.take(OPTIONS.len())).collect())
    }
}
