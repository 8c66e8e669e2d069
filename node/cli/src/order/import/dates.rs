//! Reads the time of an order as shops and spreadsheets write it. Neither a time zone nor the order of day and month is guessed.

use clap::ValueEnum;
use holdfast_api::{Time, TimeError};
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use thiserror::Error;
use unicode_normalization::UnicodeNormalization as _;

use crate::sheet::cells::{is_digits, shown};

/// The first letters of each month's name, in English and German.
const MONTHS: [&str; 12] = ["jan", "feb", "mar mär mrz", "apr", "may mai", "jun", "jul", "aug", "sep", "oct okt", "nov", "dec dez"];
/// The first letters of words to ignore in a date.
const FILLERS: &str = "mon tue wed thu fri sat sun st nd rd th t at of 年 月 日";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum DateOrder {
    Dmy,
    Mdy,
    Ymd,
}

#[derive(Debug, Error)]
pub(super) enum DateError {
    #[error("{} is no date: write it like 2026-11-20 12:00, or read no dates with --date-column ''", shown(.0))]
    Malformed(String),
    #[error("{} has no offset from UTC: name its zone, as in --time-zone Europe/Berlin or --time-zone UTC", shown(.0))]
    NoZone(String),
    #[error("{} may be read in two ways: add --date-order dmy, mdy or ymd", shown(.0))]
    Ambiguous(String),
}

/// How the dates of one column are read.
pub(super) struct Dates {
    zone: Option<TimeZone>,
    is_chosen: bool,
    /// The date formats (day first, month first or year first) that fit all dates seen so far.
    orders: Vec<DateOrder>,
}

/// A date without its time of day.
enum Day {
    Certain(Date),
    /// An ambiguous date such as `03/04/2026`: each format in which it is valid, with the date that it then means.
    Readings(Vec<(DateOrder, Date)>),
}

impl Dates {
    pub(super) fn new(zone: Option<TimeZone>, order: Option<DateOrder>) -> Self {
        Self { zone, is_chosen: order.is_some(), orders: order.map_or_else(|| DateOrder::value_variants().to_vec(), |order| vec![order]) }
    }

    /// Narrows down the column's date format from a cell such as `25/03/2026`. Call it for all cells before `read`. If cells contradict
    /// each other, no format is chosen, and ambiguous dates are refused.
    pub(super) fn survey(&mut self, cell: &str) {
        if !self.is_chosen
            && !cell.get(..4).is_some_and(is_digits)
            && let Some(Day::Readings(readings)) = self.day(split(&plain(cell)).0)
            && !readings.is_empty()
        {
            self.orders.retain(|order| readings.iter().any(|(valid, _)| valid == order));
        }
    }

    pub(super) fn read(&self, cell: &str) -> Result<Time, DateError> {
        if let Ok(time) = Time::read(cell) {
            return Ok(time);
        }
        let (text, malformed) = (plain(cell), || DateError::Malformed(cell.to_owned()));
        // A number of 10 digits is a Unix time in seconds, and one of 13 digits is in milliseconds.
        if let (10 | 13, Ok(number)) = (text.len(), text.parse::<u64>()) {
            return Ok(Time(if text.len() == 10 { number * 1_000 } else { number }));
        }
        let (day, clock) = split(&text);
        let date = match self.day(day).ok_or_else(malformed)? {
            Day::Certain(date) => date,
            Day::Readings(readings) => {
                let mut dates = readings.iter().filter(|(order, _)| self.orders.is_empty() || self.orders.contains(order));
                let (_, first) = dates.next().ok_or_else(malformed)?;
                dates.all(|(_, date)| date == first).then_some(*first).ok_or_else(|| DateError::Ambiguous(cell.to_owned()))?
            }
        };
        match Time::read(format!("{date}T{}", time_of_day(clock).ok_or_else(malformed)?).trim_end()) {
            Err(TimeError::NoOffset { local, .. }) => {
                let zone = self.zone.as_ref().ok_or_else(|| DateError::NoZone(cell.to_owned()))?;
                let instant = local.parse::<DateTime>().and_then(|local| zone.to_timestamp(local)).map_err(|_| malformed())?;
                instant.as_millisecond().try_into().map(Time).map_err(|_| malformed())
            }
            read => read.map_err(|_| malformed()),
        }
    }

    fn day(&self, text: &str) -> Option<Day> {
        let numbers: Vec<&str> = text.split(|c: char| !c.is_ascii_digit()).filter(|number| !number.is_empty()).collect();
        let words = text.split(|c: char| !c.is_alphabetic()).map(|word| word.to_lowercase().chars().take(3).collect::<String>());
        let words: Vec<String> = words.filter(|word| !word.is_empty() && FILLERS.split(' ').all(|filler| filler != word)).collect();
        match (&numbers[..], &words[..]) {
            ([first, second], [name]) => {
                let month = (MONTHS.iter().position(|names| names.split(' ').any(|known| known == name))? + 1).to_string();
                if first.len() == 4 { date(first, &month, second) } else { date(second, &month, first) }.map(Day::Certain)
            }
            ([all], []) if all.len() == 8 => date(&all[..4], &all[4..6], &all[6..]).map(Day::Certain),
            ([year, month, day], []) if year.len() == 4 => date(year, month, day).map(Day::Certain),
            ([a, b, c], []) => {
                let all = [(DateOrder::Dmy, date(c, b, a)), (DateOrder::Mdy, date(c, a, b)), (DateOrder::Ymd, date(a, b, c))];
                // A date with full stops, such as `03.04.2026`, begins with the day.
                let is_usual = |order| self.is_chosen || order == DateOrder::Dmy || !text.contains('.');
                Some(Day::Readings(all.into_iter().filter_map(|(order, date)| Some((order, date.filter(|_| is_usual(order))?))).collect()))
            }
            _ => None,
        }
    }
}

/// Normalizes full-width digits and unusual spaces to ASCII.
fn plain(cell: &str) -> String {
    cell.nfkc().collect()
}

/// Splits text into the date and the time of day.
fn split(text: &str) -> (&str, &str) {
    text.split_at(text.find(':').map_or(text.len(), |colon| text[..colon].trim_end_matches(|c: char| c.is_ascii_digit()).len()))
}

fn date(year: &str, month: &str, day: &str) -> Option<Date> {
    let century = [(2, 2_000), (4, 0)].into_iter().find(|(digits, _)| *digits == year.len())?.1;
    Date::new(century + year.parse::<i16>().ok()?, month.parse().ok()?, day.parse().ok()?).ok()
}

/// Converts a time of day to the 24-hour clock, and keeps its UTC offset.
fn time_of_day(text: &str) -> Option<String> {
    let Some((hour, rest)) = text.split_once(':') else { return Some("00:00".to_owned()) };
    let (hour, rest) = (hour.parse::<u8>().ok()?, rest.to_uppercase());
    let (minutes, rest) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && !":.,".contains(c)).unwrap_or(rest.len()));
    let halves = [("AM", 0), ("A.M.", 0), ("PM", 12), ("P.M.", 12)];
    let (hour, zone) = match halves.into_iter().find_map(|(word, hours)| Some((hours, rest.trim().strip_prefix(word)?))) {
        Some((hours, zone)) => ((1..=12).contains(&hour).then_some(hour % 12 + hours)?, zone),
        None => (hour, rest),
    };
    // Accept only offsets and UTC, because an abbreviation such as CST is ambiguous.
    let is_offset = matches!(zone.trim(), "" | "Z" | "UTC" | "GMT") || zone.trim().starts_with(['+', '-']);
    is_offset.then(|| format!("{hour:02}:{minutes} {}", zone.trim()))
}
